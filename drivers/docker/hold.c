// SPDX-License-Identifier: Apache-2.0
/* Runs the pause container that holds an allocation's network namespace, because dockerd cannot
 * join a namespace by its path. The image contains only nomad-pause and is imported into dockerd if
 * it is missing, so no registry is needed. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/read.h"
#include "drivers/docker/attendant.h"
#include "drivers/docker/backend.h"

#define BLOCK 512 /* The block size of a tar archive. */

static int read_program(struct buf *ret, struct err *err)
{
    char path[PATH_MAX];
    ssize_t n = readlink("/proc/self/exe", path, sizeof(path) - sizeof("/" DOCKER_PAUSE));
    path[MAX(n, 0)] = '\0';
    char *slash = strrchr(path, '/');
    if (slash)
        strcpy(slash, "/" DOCKER_PAUSE);
    cleanup_fd int fd = open(path, O_RDONLY | O_CLOEXEC);
    const int r = fd < 0 ? -errno : read_all(fd, SIZE_MAX, ret);
    return r < 0 ? err_errno(err, r, "%s", path) : 0;
}

/* Writes a ustar archive (POSIX.1-1988): a header and the file's bytes, padded to whole blocks. */
static void add_archive(struct buf *out, struct str program)
{
    static const char zero[2 * BLOCK];
    char head[BLOCK] = "pause";
    unsigned sum = 0;
    memcpy(head + 100, "0000755", 8);
    memcpy(head + 108, "0000000", 8);
    memcpy(head + 116, "0000000", 8);
    snprintf(head + 124, 12, "%011zo", program.n);
    memcpy(head + 136, "00000000000", 12);
    memset(head + 148, ' ', 8);
    head[156] = '0';
    memcpy(head + 257, "ustar", 6);
    head[263] = head[264] = '0'; /* its version */
    for (size_t i = 0; i < BLOCK; i++)
        sum += (unsigned char)head[i];
    snprintf(head + 148, 8, "%06o", sum);
    buf_add(out, head, BLOCK);
    buf_add_str(out, program);
    buf_add(out, zero, (BLOCK - program.n % BLOCK) % BLOCK);
    buf_add(out, zero, sizeof(zero));
}

static int import_pause_image(const char *socket, struct err *err)
{
    struct engine e = {.socket = socket, .timeout = NSEC_MIN};
    cleanup_buf struct buf program = {0}, archive = {0};
    struct engine_stream s;
    struct str piece;
    const char *repository = backend_of(&e)->pause_repository;
    char path[128];
    snprintf(path, sizeof(path), "/images/%s:" DOCKER_PAUSE_TAG "/json", repository);
    int r = engine_call(&e, "GET", path, (struct str){0}, NULL, err);
    if (r != 404)
        return MIN(r, 0);
    r = read_program(&program, err);
    if (r < 0)
        return r;
    add_archive(&archive, buf_str(&program));
    snprintf(path, sizeof(path), "/images/create?fromSrc=-&repo=%s:" DOCKER_PAUSE_TAG, repository);
    const struct engine_request q = {
        .method = "POST", .path = path, .type = "application/x-tar", .body = buf_str(&archive)};
    r = archive.failed ? -ENOMEM : engine_open(&e, &q, &s, err);
    if (r < 0)
        return r;
    bool bad = r != 200;
    while (!bad && (r = engine_read(&e, &s, &piece)) > 0)
        ;
    engine_close(&s);
    return bad ? err_wrap(err, -EIO, "image of " DOCKER_PAUSE) : r;
}

int hold_run(const void *request)
{
    const struct docker_order *o = request;
    struct err err = {0};
    int r = import_pause_image(o->socket, &err);
    if (r < 0)
        report_never_ran(engine_is_away(r) ? -EHOSTDOWN : r, err.text);
    return attendant_run(request);
}
