// SPDX-License-Identifier: Apache-2.0
#include "base/path.h"

#include <string.h>

#include "base/str.h"

bool path_is_below(const char *path, const char *dir)
{
    size_t n = strlen(dir);
    while (n > 0 && dir[n - 1] == '/')
        n--;
    return *dir && strncmp(path, dir, n) == 0 && path[n] == '/';
}

bool path_is_within(const char *path, const char *dir)
{
    return streq(path, dir) || path_is_below(path, dir);
}

char *path_clean(struct arena *a, const char *path)
{
    char *out = arena_alloc(a, strlen(path) + 2);
    size_t n = 0;
    for (const char *p = path; out && *(p += strspn(p, "/"));) {
        size_t k = strcspn(p, "/");
        if (k == 2 && p[0] == '.' && p[1] == '.') {
            while (n > 0 && out[--n] != '/')
                ;
        } else if (!(k == 1 && *p == '.')) {
            out[n++] = '/';
            memcpy(out + n, p, k);
            n += k;
        }
        p += k;
    }
    if (out)
        out[n] = '\0';
    return out && n == 0 ? strcpy(out, "/") : out;
}
