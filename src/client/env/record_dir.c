// SPDX-License-Identifier: Apache-2.0
#include "client/env/record_dir.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/dir.h"
#include "base/hash.h"
#include "base/log.h"
#include "base/read.h"
#include "base/write.h"

/* ---- encoding ---- */

void record_serialize(const struct record_kind *k, const void *object, struct buf *out)
{
    cleanup_buf struct buf body = {0};
    model_encode(k->schema, object, &body);
    buf_addz(out, k->magic);
    buf_add_be32(out, k->version);
    buf_add_be32(out, (uint32_t)body.n);
    buf_add_be32(out, crc32c(0, body.p, body.n));
    buf_add_str(out, buf_str(&body));
    if (body.failed)
        out->failed = true;
}

static int check_header(const struct record_kind *k, struct reader *r, struct err *err)
{
    struct str magic;
    uint32_t version, size, crc;
    if (reader_bytes(r, 8, &magic) < 0 || !str_eqz(magic, k->magic))
        return err_set(err, -EBADMSG, "no %s", k->what);
    if (reader_be32(r, &version) < 0 || reader_be32(r, &size) < 0 || reader_be32(r, &crc) < 0)
        return err_set(err, -EBADMSG, "record is cut short");
    if (version > k->version)
        return err_set(err, -EPROTONOSUPPORT, "record has version %u, this agent knows %u", version,
                       k->version);
    if (reader_left(r) != size)
        return err_set(err, -EBADMSG, "record holds %zu bytes instead of %u", reader_left(r), size);
    if (crc32c(0, r->p, size) != crc)
        return err_set(err, -EBADMSG, "checksum of the record is wrong");
    return 0;
}

int record_deserialize(const struct record_kind *k, struct arena *a, struct str bytes, void **ret,
                       struct err *err)
{
    struct reader r = reader_of(bytes.p, bytes.n);
    int e = check_header(k, &r, err);
    if (e == 0 && (e = model_decode(k->schema, a, &r, ret)) < 0)
        err_errno(err, e, "%s cannot be decoded", k->what);
    return e;
}

/* ---- files ---- */

int records_write(const char *dir, const struct uuid *id, struct str bytes, bool sync,
                  struct err *err)
{
    char path[4200], tmp[4200];
    snprintf(path, sizeof(path), "%s/%s", dir, UUID_Z(id));
    snprintf(tmp, sizeof(tmp), "%s/.%s.tmp", dir, UUID_Z(id));
    const struct atomic_write how = {tmp, O_TRUNC | O_NOFOLLOW, .sync = sync ? fdatasync : NULL};
    int r = write_file_atomic(AT_FDCWD, path, bytes, &how);
    cleanup_fd int dfd = r < 0 || !sync ? -1 : open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (dfd >= 0 && fsync(dfd) < 0)
        r = -errno;
    return r < 0 ? err_errno(err, r, "cannot write record %s", path) : 0;
}

int records_remove(const char *dir, const struct uuid *id, struct err *err)
{
    char path[4200];
    snprintf(path, sizeof(path), "%s/%s", dir, UUID_Z(id));
    return unlink(path) < 0 && errno != ENOENT
               ? err_errno(err, -errno, "cannot remove record %s", path)
               : 0;
}

static int read_file(int dir, const char *name, struct buf *b)
{
    cleanup_fd int fd = openat(dir, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    struct stat st;
    if (fd < 0 || fstat(fd, &st) < 0)
        return -errno;
    return S_ISREG(st.st_mode) ? read_all(fd, b->n + (size_t)st.st_size, b) : -EINVAL;
}

static void quarantine_record(int dir, const char *name, const char *what, const struct err *err)
{
    char bad[512];
    snprintf(bad, sizeof(bad), "%s.bad", name);
    log_error("client", "%s %s is unreadable, set aside as %s: %s", what, name, bad, err->text);
    if (renameat(dir, name, dir, bad) < 0)
        log_error("client", "cannot rename %s: %m", name);
}

static void load_record(int dir, const char *name, const char *what, record_visit_cb cb, void *user)
{
    struct uuid id;
    struct err err = {0};
    cleanup_buf struct buf b = {0};
    if (strlen(name) != UUID_TEXT_LEN || uuid_parse(str_of(name), &id) < 0)
        return;
    int r = read_file(dir, name, &b);
    /* The power failed before the first unsynced write reached the disk. */
    if (r == 0 && b.n == 0) {
        unlinkat(dir, name, 0);
        return;
    }
    r = r < 0 ? err_errno(&err, r, "cannot read") : cb(user, &id, buf_str(&b), &err);
    if (r < 0)
        quarantine_record(dir, name, what, &err);
}

int records_each(const char *path, const char *what, record_visit_cb cb, void *user,
                 struct err *err)
{
    cleanup_dir DIR *dir = opendir(path);
    if (!dir)
        return errno == ENOENT ? 0 : err_errno(err, -errno, "cannot read %s", path);
    struct dirent *e;
    while ((e = dir_next(dir)))
        load_record(dirfd(dir), e->d_name, what, cb, user);
    return 0;
}
