// SPDX-License-Identifier: Apache-2.0
#include "agent/certificate_files.h"

#include <errno.h>

#include "client/env/alloc_file.h"
#include "server/keys/aead.h"

enum { PEM_MAX = 1 << 20 };

int certificate_files_read(struct arena *a, const struct agent_config *c,
                           struct certificate_files *ret, struct err *err)
{
    cleanup_buf struct buf ca = {0}, certificate = {0}, csr = {0};
    cleanup_secret struct buf key = {0};
    struct certificate_files files;
    int r;
    if ((r = plain_file_read(c->tls.ca_file, PEM_MAX, &ca, err)) < 0 ||
        (r = plain_file_read(c->tls.cert_file, PEM_MAX, &certificate, err)) < 0 ||
        (r = plain_file_read(c->tls.key_file, PEM_MAX, &key, err)) < 0 ||
        (r = key_pair_make_csr(key.p, &csr, err)) < 0 ||
        (r = key_pair_verify_certificate(certificate.p, ca.p, csr.p, &files.issued, err)) < 0)
        return r;
    files.ca = arena_strdup(a, ca.p);
    files.certificate = arena_strdup(a, certificate.p);
    files.csr = arena_strdup(a, csr.p);
    if (!files.ca || !files.certificate || !files.csr)
        return err_set(err, -ENOMEM, "out of memory");
    *ret = files;
    return 0;
}
