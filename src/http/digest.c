// SPDX-License-Identifier: Apache-2.0
#include "http/digest.h"

#include <errno.h>
#include <openssl/evp.h>
#include <stdio.h>

#include "base/base64.h"

int digest_text(struct http_upload *u, char ret[HTTP_DIGEST_MAX])
{
    struct str all;
    unsigned char sum[EVP_MAX_MD_SIZE];
    unsigned n = 0;
    cleanup_buf struct buf text = {0};
    int r = u->fd < 0 ? -ENOENT : upload_map(u, &all);
    if (r == 0 && EVP_Digest(nonull(all.p), all.n, sum, &n, EVP_sha256(), NULL) != 1)
        r = -ENOMEM;
    base64_encode(&text, str_n((const char *)sum, n));
    snprintf(ret, HTTP_DIGEST_MAX, "sha-256=%s", nonull(text.p));
    return r;
}
