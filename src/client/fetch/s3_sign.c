// SPDX-License-Identifier: Apache-2.0
/* Signs GET requests with AWS Signature Version 4.
 *
 * CURLOPT_AWS_SIGV4 is not used. libcurl 7.76 leaves the x-amz headers unsigned, which S3 refuses,
 * and 8.14 signs "%2B" in a query as if it were "%20". */
#include <errno.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>
#include <time.h>

#include "base/hex.h"
#include "client/fetch/s3.h"

#define ALGORITHM "AWS4-HMAC-SHA256"
#define SHA256_OF_NOTHING "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

static void add_header_names(struct buf *out, const struct smap *headers)
{
    for (size_t i = 0; i < headers->n; i++)
        buf_printf(out, "%s%s", i ? ";" : "", headers->items[i].key);
}

/* The path and the query of `target` are canonical already, and the map is sorted. */
static int add_request_hash(struct buf *out, const char *target, const struct smap *headers)
{
    cleanup_buf struct buf request = {0};
    unsigned char digest[SHA256_DIGEST_LENGTH];
    const size_t path = strcspn(target, "?");
    buf_printf(&request, "GET\n%.*s\n%s\n", (int)path, target,
               target + path + (target[path] == '?'));
    for (size_t i = 0; i < headers->n; i++)
        buf_printf(&request, "%s:%s\n", headers->items[i].key, headers->items[i].value);
    buf_addc(&request, '\n');
    add_header_names(&request, headers);
    buf_addz(&request, "\n" SHA256_OF_NOTHING);
    if (request.failed || !SHA256((const unsigned char *)request.p, request.n, digest))
        return -ENOMEM;
    hex_encode(out, digest, SHA256_DIGEST_LENGTH);
    return out->failed ? -ENOMEM : 0;
}

static int add_signature(struct buf *out, const struct s3_session *s, const char *day,
                         const char *text)
{
    const char *const inputs[] = {day, s->spec->s3.region, "s3", "aws4_request", text};
    unsigned char digest[SHA256_DIGEST_LENGTH];
    cleanup_buf struct buf key = {0};
    buf_printf(&key, "AWS4%s", s->credentials.secret);
    for (size_t i = 0; i < ARRAY_LEN(inputs); i++) {
        if (key.failed || !HMAC(EVP_sha256(), key.p, (int)key.n, (const unsigned char *)inputs[i],
                                strlen(inputs[i]), digest, NULL))
            return -ENOMEM;
        buf_reset(&key);
        buf_add(&key, digest, sizeof(digest));
    }
    hex_encode(out, digest, SHA256_DIGEST_LENGTH);
    return out->failed ? -ENOMEM : 0;
}

static int set_header(struct arena *a, struct smap *headers, const char *name, struct str value)
{
    const char *copy = arena_str(a, value);
    return copy ? smap_set(a, headers, name, copy) : -ENOMEM;
}

static int add_authorization(const struct s3_session *s, struct arena *a, const char *url,
                             struct smap *headers)
{
    const char *host = strstr(url, "://") + strlen("://"), *target = host + strcspn(host, "/");
    cleanup_buf struct buf text = {0}, value = {0};
    const time_t now = now_wall() / NSEC_SEC;
    char day[16], stamp[32];
    struct tm utc;
    gmtime_r(&now, &utc);
    strftime(day, sizeof(day), "%Y%m%d", &utc);
    strftime(stamp, sizeof(stamp), "%Y%m%dT%H%M%SZ", &utc);
    const char *scope = arena_printf(a, "%s/%s/s3/aws4_request", day, s->spec->s3.region);
    if (!scope || set_header(a, headers, "host", str_n(host, (size_t)(target - host))) < 0 ||
        set_header(a, headers, "x-amz-date", str_of(stamp)) < 0)
        return -ENOMEM;
    buf_printf(&text, ALGORITHM "\n%s\n%s\n", stamp, scope);
    buf_printf(&value, ALGORITHM " Credential=%s/%s, SignedHeaders=", s->credentials.key_id, scope);
    add_header_names(&value, headers);
    buf_addz(&value, ", Signature=");
    if (add_request_hash(&text, target, headers) < 0 || add_signature(&value, s, day, text.p) < 0)
        return -ENOMEM;
    return set_header(a, headers, "Authorization", buf_str(&value));
}

int s3_sign(const struct s3_session *s, struct arena *a, const char *url, struct smap *headers)
{
    const struct s3_credentials *c = &s->credentials;
    if (smap_set(a, headers, "x-amz-content-sha256", SHA256_OF_NOTHING) < 0 ||
        (!isempty(c->token) && smap_set(a, headers, "x-amz-security-token", c->token) < 0))
        return -ENOMEM;
    return add_authorization(s, a, url, headers);
}
