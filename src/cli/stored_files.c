// SPDX-License-Identifier: Apache-2.0
#include "cli/stored_files.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "cli/internal.h"
#include "server/apply/restore.h"

const char *find_raft_directory(struct cli *c)
{
    static const char *const below[] = {"/server/raft", "/raft", ""};
    for (size_t i = 0; i < ARRAY_LEN(below); i++) {
        const char *dir = arena_printf(c->arena, "%s%s", c->args[0], below[i]);
        if (access(arena_printf(c->arena, "%s/MANIFEST", dir), F_OK) == 0)
            return dir;
        if (errno == EACCES) {
            fail(c, "Cannot read %s: %s", c->args[0], strerror(errno));
            return NULL;
        }
    }
    fail(c, "%s holds no state of a server", c->args[0]);
    return NULL;
}

int map_file(const char *path, struct str *ret, struct err *err)
{
    struct stat st;
    cleanup_fd int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0 || fstat(fd, &st) < 0)
        return err_errno(err, -errno, "%s", path);
    if (!S_ISREG(st.st_mode))
        return err_set(err, -EINVAL, "%s is not a regular file", path);
    if (st.st_size == 0)
        return err_set(err, -EBADMSG, "%s is empty", path);
    void *p = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
    if (p == MAP_FAILED)
        return err_errno(err, -errno, "%s", path);
    *ret = str_n(p, (size_t)st.st_size);
    return 0;
}

void unmap_file(struct str bytes)
{
    munmap((void *)(uintptr_t)bytes.p, bytes.n);
}

void snapshot_file_close(struct snapshot_file *f)
{
    state_unpin(f->state);
    state_reader_free(f->reader);
    unmap_file(f->bytes);
}

int snapshot_file_open(const char *path, uint64_t newest_format, struct snapshot_file *ret,
                       struct err *err)
{
    struct snapshot_file f = {0};
    struct raft_source *source = NULL;
    int r = map_file(path, &f.bytes, err);
    if (r < 0)
        return r;
    if (raft_source_bytes(&f.bytes, path, &f.info, &source, err) == 0)
        f.reader = restore_read(source, newest_format, err);
    raft_source_free(source);
    if (!f.reader) {
        snapshot_file_close(&f);
        return -EBADMSG;
    }
    f.state = state_reader_pin(f.reader);
    *ret = f;
    return 0;
}
