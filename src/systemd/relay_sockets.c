// SPDX-License-Identifier: Apache-2.0
#include "systemd/relay_sockets.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>

#include "base/dir.h"
#include "base/read.h"
#include "relay/fd_pass.h"
#include "systemd/relay_dir.h"

#define RESPONSE_TIMEOUT_MS 10000

int relay_socket_add(struct relay_socket *s, int fd, struct str content, struct err *err)
{
    cleanup_fd int dir_fd = -1;
    int r = relay_dir_open(s->dir, true, &dir_fd);
    if (r == 0)
        r = relay_dir_add(dir_fd, s->kind, content, s->id);
    if (r < 0)
        return err_errno(err, r, "log relay: %s", s->dir);
    r = relay_send(s->dir, s->id, fd, err, NULL);
    if (r < 0)
        (void)unlinkat(dir_fd, relay_file(s->id, s->kind).name, 0);
    return r;
}

int relay_socket_read(const struct relay_socket *s, struct buf *out)
{
    cleanup_fd int dir_fd = -1;
    const int r = relay_dir_open(s->dir, false, &dir_fd);
    if (r < 0)
        return r;
    cleanup_fd int fd = openat(dir_fd, relay_file(s->id, s->kind).name, O_RDONLY | O_CLOEXEC);
    return fd < 0 ? -errno : read_all(fd, RELAY_DESCRIPTOR_MAX, out);
}

void relay_sockets_list(const char *dir, const char *kind,
                        void (*cb)(void *user, const struct relay_socket *s), void *user)
{
    cleanup_dir DIR *listing = opendir(dir);
    for (const struct dirent *e; (e = dir_next(listing));) {
        struct relay_socket s = {dir, kind};
        if (!streq(e->d_name, relay_file(e->d_name, kind).name))
            continue;
        memcpy(s.id, e->d_name, RELAY_ID_LEN);
        cb(user, &s);
    }
}

/* Waits for the response unless `ret_fd` is NULL. */
static int send_request(const struct relay_socket *s, char verb, struct err *err, int *ret_fd)
{
    char text[RELAY_ID_LEN + 2];
    cleanup_fd int connection = -1;
    snprintf(text, sizeof(text), "%c%s", verb, s->id);
    const int r = relay_send(s->dir, text, -1, err, &connection);
    if (r < 0 || !ret_fd)
        return r;
    struct pollfd response = {.fd = connection, .events = POLLIN};
    (void)TEMP_FAILURE_RETRY(poll(&response, 1, RESPONSE_TIMEOUT_MS));
    if (fd_pass_receive(connection, text, sizeof(text), ret_fd) > 0)
        return 0;
    return err_set(err, -EIO, "the relay does not respond; run `systemctl restart " RELAY_UNIT "`");
}

int relay_socket_get(const struct relay_socket *s, struct err *err)
{
    int fd = -1;
    const int r = send_request(s, RELAY_GET, err, &fd);
    return r < 0 ? r : fd < 0 ? -ENOENT : fd;
}

/* If the request is lost with the relay, the next relay closes the socket for lack of a file. */
void relay_socket_close(const struct relay_socket *s, bool wait)
{
    cleanup_fd int none = -1, dir_fd = -1;
    struct err ignored;
    (void)send_request(s, RELAY_CLOSE, &ignored, wait ? &none : NULL);
    if (relay_dir_open(s->dir, false, &dir_fd) == 0)
        (void)unlinkat(dir_fd, relay_file(s->id, s->kind).name, 0);
}
