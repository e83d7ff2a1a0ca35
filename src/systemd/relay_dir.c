// SPDX-License-Identifier: Apache-2.0
#include "systemd/relay_dir.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/stat.h>

#include "base/uuid.h"
#include "base/write.h"
#include "relay/fd_pass.h"

int relay_dir_open(const char *dir, bool make, int *ret)
{
    const char *path = isempty(dir) ? RELAY_DIR : dir;
    if (make && mkdir(path, 0700) < 0 && errno == ENOENT) {
        char parent[4096];
        snprintf(parent, sizeof(parent), "%.*s", (int)(strrchr(path, '/') - path), path);
        if (mkdir(parent, 0755) < 0 || mkdir(path, 0700) < 0)
            return -errno;
    }
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0)
        return -errno;
    *ret = fd;
    return 0;
}

int relay_dir_add(int dir_fd, const char *suffix, struct str content, char ret_id[RELAY_ID_LEN + 1])
{
    int r;
    do {
        struct uuid random;
        char temporary[RELAY_ID_LEN + 2];
        uuid_random(&random);
        snprintf(ret_id, RELAY_ID_LEN + 1, "%.*s", RELAY_ID_LEN, UUID_Z(&random));
        snprintf(temporary, sizeof(temporary), ".%s", ret_id);
        const struct atomic_write how = {temporary, O_EXCL | O_NOFOLLOW, RENAME_NOREPLACE};
        r = write_file_atomic(dir_fd, relay_file(ret_id, suffix).name, content, &how);
    } while (r == -EEXIST);
    return r;
}

int relay_send(const char *dir, const char *text, int fd, struct err *err, int *ret_connection)
{
    char path[PATH_MAX];
    struct fd_address to;
    snprintf(path, sizeof(path), "%s/%s", isempty(dir) ? RELAY_DIR : dir, RELAY_SOCKET);
    int r = fd_pass_address(path, &to);
    if (r < 0)
        return err_errno(err, r, "log relay: %s", path);
    cleanup_fd int s = fd_pass_connect(&to);
    r = s < 0 ? s : fd_pass_send(s, NULL, text, fd);
    if (r == -ENOENT || r == -ECONNREFUSED || r == -EAGAIN)
        return err_set(err, -ENOTCONN, "log relay: %s takes no streams%s", RELAY_SOCKET_UNIT,
                       r == -EAGAIN ? ", too many wait for the relay" : "");
    if (r < 0)
        return err_errno(err, r, "log relay: %s", path);
    if (ret_connection)
        *ret_connection = take_fd(&s);
    return 0;
}
