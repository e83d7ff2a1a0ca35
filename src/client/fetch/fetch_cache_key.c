// SPDX-License-Identifier: Apache-2.0
/* Decides which downloads may be cached, and names their entries in the artifact cache. */
#include <errno.h>
#include <openssl/evp.h>
#include <stdio.h>

#include "base/hex.h"
#include "client/fetch/s3.h"

bool fetch_is_cacheable(const struct fetch_spec *s)
{
    return !s->git && isempty(s->local) &&
           (streq(s->digest_type, "sha256") || streq(s->digest_type, "sha512"));
}

/* Each string is hashed with its NUL, so that different requests cannot produce the same input. */
static void hash_string(EVP_MD_CTX *ctx, const char *text)
{
    EVP_DigestUpdate(ctx, nonull(text), strlen(nonull(text)) + 1);
}

int fetch_kept_name(const struct fetch_spec *s, char ret[FETCH_KEPT_NAME_MAX])
{
    unsigned char sum[EVP_MAX_MD_SIZE];
    unsigned len = 0;
    EVP_MD_CTX *ctx = EVP_MD_CTX_new();
    if (!ctx || EVP_DigestInit_ex(ctx, EVP_sha256(), NULL) != 1) {
        EVP_MD_CTX_free(ctx);
        return -ENOMEM;
    }
    if (fetch_is_s3(s)) {
        const struct s3_credentials c = s3_credentials_of(s);
        const char *const parts[] = {"s3",     s->s3.region, s->s3.version,
                                     c.key_id, c.secret,     c.token};
        for (size_t i = 0; i < ARRAY_LEN(parts); i++)
            hash_string(ctx, parts[i]);
    }
    hash_string(ctx, s->url);
    hash_string(ctx, s->insecure ? "insecure" : "");
    for (size_t i = 0; i < s->headers.n; i++) {
        hash_string(ctx, s->headers.items[i].key);
        hash_string(ctx, s->headers.items[i].value);
    }
    if (!isempty(s->scope)) /* Headers come in pairs, so one more text cannot be taken for them. */
        hash_string(ctx, s->scope);
    EVP_DigestFinal_ex(ctx, sum, &len);
    EVP_MD_CTX_free(ctx);
    int n = snprintf(ret, FETCH_KEPT_NAME_MAX, "%s-%s-", s->digest_type, s->digest);
    for (int i = 0; i < n; i++)
        if (ret[i] >= 'A' && ret[i] <= 'F')
            ret[i] = (char)(ret[i] - 'A' + 'a');
    hex_format(sum, len, ret + n);
    return 0;
}

bool fetch_is_kept_name(const char *name)
{
    const char *digest = strchr(name, '-');
    return has_prefix(name, "sha") && digest && strchr(digest + 1, '-');
}
