// SPDX-License-Identifier: Apache-2.0
#include "fingerprint/util.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/read.h"

#define FILE_MAX (1 << 20)

int fp_read_bytes(const struct fingerprint_input *in, struct arena *a, const char *path,
                  struct str *ret)
{
    const char *full = arena_printf(a, "%s%s", nonull(in->root), path);
    cleanup_fd int fd = full ? open(full, O_RDONLY | O_CLOEXEC) : -1;
    if (fd < 0)
        return full ? -errno : -ENOMEM;
    cleanup_buf struct buf b = {0};
    const int r = read_all(fd, FILE_MAX - 1, &b);
    if (r < 0 && r != -EFBIG) /* A longer file is truncated. */
        return r;
    const char *z = arena_strndup(a, nonull(b.p), b.n);
    if (!z)
        return -ENOMEM;
    *ret = str_n(z, b.n);
    return 0;
}

int fp_read(const struct fingerprint_input *in, struct arena *a, const char *path, const char **ret)
{
    struct str s;
    int r = fp_read_bytes(in, a, path, &s);
    if (r == 0)
        *ret = s.p;
    return r;
}

const char *fp_line(const struct fingerprint_input *in, struct arena *a, const char *path)
{
    const char *z = "";
    if (fp_read(in, a, path, &z) < 0)
        return NULL;
    z += strspn(z, " \t");
    size_t n = strcspn(z, "\n");
    while (n > 0 && (z[n - 1] == ' ' || z[n - 1] == '\t'))
        n--;
    return n > 0 ? arena_strndup(a, z, n) : NULL;
}

int fp_read_int(const struct fingerprint_input *in, struct arena *a, const char *path, int64_t *ret)
{
    const char *z = "";
    int r = fp_read(in, a, path, &z);
    return r < 0 ? r : parse_i64(str_n(z, strspn(z, "-0123456789")), ret);
}

int fp_read_set(const struct fingerprint_input *in, struct arena *a, const char *path,
                struct cpuset *ret)
{
    const char *z = "";
    int r = fp_read(in, a, path, &z);
    return r < 0 ? r : cpuset_parse(str_of(z), ret);
}

bool fp_exists(const struct fingerprint_input *in, const char *path)
{
    char full[4096];
    struct stat st;
    snprintf(full, sizeof(full), "%s%s", nonull(in->root), path);
    return stat(full, &st) == 0;
}

const char *fp_value(struct arena *a, const char *text, const char *key, char separator)
{
    size_t len = strlen(key);
    for (const char *p = text; p && *p; p = strchr(p, '\n'), p = p ? p + 1 : NULL) {
        if (strncmp(p, key, len) != 0)
            continue;
        const char *q = p + len + strspn(p + len, " \t");
        if (*q != separator)
            continue;
        q += 1 + strspn(q + 1, " \t");
        size_t n = strcspn(q, "\n");
        if (n >= 2 && *q == '"' && q[n - 1] == '"') {
            q++;
            n -= 2;
        }
        return arena_strndup(a, q, n);
    }
    return NULL;
}

int fp_set(struct arena *a, struct node *n, const char *key, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    const char *v = arena_vprintf(a, fmt, ap);
    va_end(ap);
    return v ? smap_set(a, &n->attributes, key, v) : -ENOMEM;
}
