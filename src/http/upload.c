// SPDX-License-Identifier: Apache-2.0
#include "http/upload.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

int upload_open(struct http_upload *u, const char *dir)
{
    u->fd =
        dir ? open(dir, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600) : memfd_create("http", MFD_CLOEXEC);
    return u->fd < 0 ? -errno : 0;
}

int upload_add(struct http_upload *u, const void *p, size_t n)
{
    for (const char *at = p; n > 0;) {
        ssize_t k = write(u->fd, at, n);
        if (k < 0 && errno != EINTR)
            return -errno;
        if (k > 0) {
            at += k;
            n -= (size_t)k;
            u->n += (size_t)k;
        }
    }
    return 0;
}

int upload_map(struct http_upload *u, struct str *ret)
{
    if (u->n > 0 && !u->map) {
        void *p = mmap(NULL, u->n, PROT_READ, MAP_PRIVATE, u->fd, 0);
        if (p == MAP_FAILED)
            return -errno;
        u->map = p;
    }
    *ret = str_n(u->map, u->n);
    return 0;
}

void upload_free(struct http_upload *u)
{
    if (u->map)
        munmap(u->map, u->n);
    if (u->fd >= 0)
        close(u->fd);
    *u = HTTP_UPLOAD_NONE;
}
