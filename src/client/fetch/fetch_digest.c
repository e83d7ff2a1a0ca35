// SPDX-License-Identifier: Apache-2.0
#include <errno.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <strings.h>

#include "base/hex.h"
#include "client/fetch/parts.h"
#include "model/checksum.h"

#define CHUNK (1 << 18)

static int take(struct arena *a, const char *type, struct str hex, struct fetch_spec *s)
{
    s->digest_type = type;
    s->digest = arena_str(a, hex);
    return s->digest ? 0 : -ENOMEM;
}

int fetch_digest_parse(struct arena *a, const char *text, struct fetch_spec *s, struct err *err)
{
    struct checksum c;
    int r = checksum_parse(str_of(text), &c, err);
    if (r < 0)
        return r;
    if (c.type)
        return take(a, c.type, c.hex, s);
    s->digest_url = arena_str(a, c.url);
    return s->digest_url ? 0 : -ENOMEM;
}

/* ---- files of checksums ---- */

static bool is_name(struct str s, const char *name)
{
    const char *slash = memrchr(s.p, '/', s.n);
    return str_eqz(slash ? str_n(slash + 1, s.n - (size_t)(slash + 1 - s.p)) : s, name);
}

/* "SHA256 (name) = hex" */
static const char *bsd_line(struct str line, const char *name, struct str *ret_hex)
{
    const char *open = memchr(line.p, '(', line.n), *close = memrchr(line.p, ')', line.n);
    if (!open || !close || close < open || strncmp(close, ") = ", 4) != 0 ||
        !is_name(str_n(open + 1, (size_t)(close - open) - 1), name))
        return NULL;
    return checksum_type_at(str_n(close + 4, line.n - (size_t)(close + 4 - line.p)), ret_hex);
}

/* "hex  name", "hex *name" */
static const char *gnu_line(struct str line, const char *name, struct str *ret_hex)
{
    const char *type = checksum_type_at(line, ret_hex);
    size_t at = type ? ret_hex->n : line.n;
    while (at < line.n && strchr(" \t", line.p[at]))
        at++;
    at += at < line.n && line.p[at] == '*';
    return is_name(str_n(line.p + at, line.n - at), name) ? type : NULL;
}

int fetch_digest_find(struct arena *a, const char *text, const char *name, struct fetch_spec *s,
                      struct err *err)
{
    struct str hex;
    const char *type;
    for (const char *p = text; *(p += strspn(p, "\r\n"));) {
        struct str line = str_n(p, strcspn(p, "\r\n"));
        type = gnu_line(line, name, &hex);
        if (!type)
            type = bsd_line(line, name, &hex);
        if (type)
            return take(a, type, hex, s);
        p += line.n;
    }
    const char *only = text + strspn(text, " \t\r\n");
    type = checksum_type_at(str_of(only), &hex);
    if (type && !only[hex.n + strspn(only + hex.n, " \t\r\n")])
        return take(a, type, hex, s);
    return err_set(err, -ENOENT, "%s has no checksum for \"%s\"", s->digest_url, name);
}

/* ---- the check ---- */

static int hash_file(EVP_MD_CTX *ctx, int fd, char *buf, struct err *err)
{
    for (off_t at = 0;;) {
        ssize_t n = pread(fd, buf, CHUNK, at);
        if (n < 0 && errno != EINTR)
            return err_errno(err, -errno, "cannot read it");
        if (n == 0)
            return 0;
        if (n > 0 && EVP_DigestUpdate(ctx, buf, (size_t)n) != 1)
            return err_set(err, -EIO, "the digest cannot be computed");
        at += MAX(n, 0);
    }
}

int fetch_digest_check(int fd, const char *type, const char *want, struct err *err)
{
    unsigned char sum[EVP_MAX_MD_SIZE];
    char hex[2 * EVP_MAX_MD_SIZE + 1] = "";
    unsigned n = 0;
    const EVP_MD *md = EVP_get_digestbyname(type);
    EVP_MD_CTX *ctx = EVP_MD_CTX_new();
    cleanup_free char *buf = malloc(CHUNK);
    int r = ctx && buf ? 0 : -ENOMEM;
    if (r == 0 && (!md || EVP_DigestInit_ex(ctx, md, NULL) != 1))
        r = err_set(err, -EOPNOTSUPP, "digest \"%s\" is not available on this node", type);
    if (r == 0)
        r = hash_file(ctx, fd, buf, err);
    if (r == 0 && EVP_DigestFinal_ex(ctx, sum, &n) != 1)
        r = err_set(err, -EIO, "the digest cannot be computed");
    EVP_MD_CTX_free(ctx);
    hex_format(sum, n, hex);
    if (r < 0 || strcasecmp(hex, want) == 0)
        return r;
    return err_set(err, -EBADMSG, "checksums did not match for %s: expected %s, got %s", type, want,
                   hex);
}
