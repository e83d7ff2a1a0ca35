// SPDX-License-Identifier: Apache-2.0
#include <errno.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <strings.h>

#include "base/hex.h"
#include "base/text.h"
#include "base/text_file.h"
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
    s->digest_type = s->digest = s->digest_url = NULL; /* It replaces a checksum of either form. */
    if (c.type)
        return take(a, c.type, c.hex, s);
    s->digest_url = arena_str(a, c.url);
    return s->digest_url ? 0 : -ENOMEM;
}

/* ---- files of checksums ---- */

/* Removes the last component from a path, and returns it. It skips "." and empty components. */
static struct str take_last_component(struct str *path)
{
    while (path->n) {
        const char *slash = memrchr(path->p, '/', path->n), *from = slash ? slash + 1 : path->p;
        const struct str last = str_n(from, (size_t)(path->p + path->n - from));
        path->n = slash ? (size_t)(slash - path->p) : 0;
        if (last.n && !str_eqz(last, "."))
            return last;
    }
    return str_of("");
}

/* Says how well a name in a list fits a file, or returns 0 if it does not. The path relative to the
 * list is best. Otherwise each common component at the end counts, and a name without any other
 * directory breaks a tie. A name that contradicts the path below the list is another file's. */
static size_t rank_name(struct str name, struct str path, struct str list_dir)
{
    size_t common = 0;
    for (struct str part; (part = take_last_component(&name)).n; common++) {
        const bool is_below_list = path.n > list_dir.n && path.p[list_dir.n] == '/' &&
                                   str_eq(str_n(path.p, list_dir.n), list_dir);
        if (!str_eq(part, take_last_component(&path)))
            return is_below_list ? 0 : 2 * common;
    }
    return common == 0 ? 0 : str_eq(path, list_dir) ? SIZE_MAX : 2 * common + 1;
}

/* "SHA256 (name) = hex" */
static const char *bsd_line(struct str line, struct str *ret_name, struct str *ret_hex)
{
    const char *open = memchr(line.p, '(', line.n), *close = memrchr(line.p, ')', line.n);
    if (!open || !close || close < open || strncmp(close, ") = ", 4) != 0)
        return NULL;
    *ret_name = str_n(open + 1, (size_t)(close - open) - 1);
    return checksum_type_at(str_n(close + 4, line.n - (size_t)(close + 4 - line.p)), ret_hex);
}

/* "hex  name", "hex *name", "hex ?name" */
static const char *gnu_line(struct str line, struct str *ret_name, struct str *ret_hex)
{
    const char *type = checksum_type_at(line, ret_hex);
    size_t at = type ? ret_hex->n : line.n;
    while (at < line.n && strchr(" \t", line.p[at]))
        at++;
    at += at < line.n && strchr("*?", line.p[at]);
    *ret_name = text_trim_right(str_n(line.p + at, line.n - at));
    return type;
}

int fetch_digest_find(struct arena *a, const char *text, const char *path, struct fetch_spec *s,
                      struct err *err)
{
    struct str hex, name, file = str_of(path), list_dir = str_of(fetch_path_of(a, s->digest_url));
    const char *type;
    size_t best = 0;
    if (!list_dir.p)
        return -ENOMEM;
    (void)take_last_component(&list_dir);
    struct str list = str_of(text);
    (void)text_file_check("", &list, NULL); /* It removes a byte-order mark. */
    text = list.p;
    for (const char *p = text; *(p += strspn(p, " \t\r\n"));) {
        const struct str line = str_n(p, strcspn(p, "\r\n"));
        type = gnu_line(line, &name, &hex);
        if (!type)
            type = bsd_line(line, &name, &hex);
        const size_t rank = type ? rank_name(name, file, list_dir) : 0;
        if (rank > best && take(a, type, hex, s) < 0)
            return -ENOMEM;
        best = MAX(best, rank);
        p += line.n;
    }
    if (best)
        return 0;
    const char *only = text + strspn(text, " \t\r\n");
    type = checksum_type_at(str_of(only), &hex);
    /* sha256sum calls its standard input "-". */
    if (type && !only[hex.n + strspn(only + hex.n, " \t\r\n*-")])
        return take(a, type, hex, s);
    name = take_last_component(&file);
    return err_set(err, -ENOENT, "%s has no checksum for \"%.*s\"", s->digest_url, STR_ARG(name));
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

int fetch_check_server_digest(int fd, const struct server_digest *digest, struct err *err)
{
    const int r = fetch_digest_check(fd, digest->type, digest->hex, err);
    if (r == -EBADMSG)
        return err_wrap(err, r, "the download contradicts the server's X-Checksum header");
    return r == -EOPNOTSUPP ? 0 : r;
}
