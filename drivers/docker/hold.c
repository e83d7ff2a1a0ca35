// SPDX-License-Identifier: Apache-2.0
/* Runs the pause container that holds an allocation's network namespace, because dockerd cannot
 * join a namespace by its path. The image contains only nomad-pause and is imported into dockerd if
 * it is missing, so no registry is needed. A job may be able to take any name, so the holder runs
 * the image by the ID that the import has returned. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/file.h>

#include "base/read.h"
#include "drivers/docker/attendant.h"
#include "drivers/docker/backend.h"
#include "drivers/docker/sibling.h"
#include "drivers/podman/images.h"

#define BLOCK 512 /* The block size of a tar archive. */
enum { PROGRAM_MAX = 64 << 20, ID_SIZE = sizeof("sha256:") + 64 };

static int read_program(struct buf *ret, struct err *err)
{
    char path[PATH_MAX];
    sibling_find_program(DOCKER_PAUSE, path);
    cleanup_fd int fd = open(path, O_RDONLY | O_CLOEXEC);
    const int r = fd < 0 ? -errno : read_all(fd, PROGRAM_MAX, ret);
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

static int import_image(struct engine *e, char ret_id[ID_SIZE], struct err *err)
{
    cleanup_buf struct buf program = {0}, archive = {0}, response = {0};
    char path[128], digits[65];
    int r = read_program(&program, err);
    if (r < 0)
        return r;
    add_archive(&archive, buf_str(&program));
    snprintf(path, sizeof(path), "/images/create?fromSrc=-&repo=%s:" DOCKER_PAUSE_TAG,
             backend_of(e)->pause_repository);
    const struct engine_request q = {
        .method = "POST", .path = path, .type = "application/x-tar", .body = buf_str(&archive)};
    r = archive.failed ? -ENOMEM : engine_send(e, &q, &response, err);
    if (r != 200)
        return r < 0 ? r : err_wrap(err, -EIO, "image of " DOCKER_PAUSE);
    const char *status = strstr(nonull(response.p), "\"status\":\"sha256:");
    if (!status || sscanf(strchr(status, ':'), ":\"sha256:%64[0-9a-f]", digits) != 1)
        return err_set(err, -EIO, "%s has not imported the image of " DOCKER_PAUSE ": %.300s",
                       engine_name(e), nonull(response.p));
    snprintf(ret_id, ID_SIZE, "sha256:%s", digits);
    return 0;
}

/* Returns 1 if the engine has the recorded image. A job's manifest may have added annotations. */
static int check_image(struct engine *e, const char *id, struct err *err)
{
    char path[128];
    struct val annotations = val_null();
    cleanup_arena struct arena *a = arena_new(0);
    snprintf(path, sizeof(path), "/images/%s/json", id);
    int r = a ? engine_call(e, "GET", path, (struct str){0}, NULL, err) : -ENOMEM;
    if (r != 200)
        return MIN(r, 0);
    r = engine_is_podman(e) ? podman_get_inherited_annotations(e, id, a, &annotations, err) : 0;
    for (size_t i = 0; annotations.type == VAL_MAP && i < annotations.map.n; i++)
        if (!has_prefix(annotations.map.entries[i].key.p, "org.opencontainers.image."))
            return 0;
    return r < 0 ? r : 1;
}

/* The lock of the record keeps the holders that start together from importing an image each. */
static int provide_image(const struct docker_order *o, char ret_id[ID_SIZE], struct err *err)
{
    struct engine e = {.socket = o->socket, .timeout = NSEC_MIN};
    cleanup_fd int record = open(o->pause_record, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (record < 0 || flock(record, LOCK_EX) < 0)
        return err_errno(err, -errno, "%s", o->pause_record);
    ret_id[ID_SIZE - 1] = '\0';
    int r = read(record, ret_id, ID_SIZE - 1) == ID_SIZE - 1 && has_prefix(ret_id, "sha256:")
                ? check_image(&e, ret_id, err)
                : 0;
    if (r != 0)
        return MIN(r, 0);
    r = import_image(&e, ret_id, err);
    if (r == 0) /* Without the record, the next holder imports the image again. */
        (void)!pwrite(record, ret_id, ID_SIZE - 1, 0);
    return r;
}

int hold_run(const void *request)
{
    struct err err = {0};
    char id[ID_SIZE];
    const int r = provide_image(request, id, &err);
    if (r < 0)
        report_never_ran(engine_is_away(r) ? -EHOSTDOWN : r, err.text);
    return attendant_run_image(request, id);
}
