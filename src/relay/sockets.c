// SPDX-License-Identifier: Apache-2.0
#include "relay/sockets.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>

#include "base/log.h"
#include "relay/fd_pass.h"
#include "relay/notify_fd.h"
#include "relay/notify_server.h"

/* Returns -ENOENT if the socket has no file. */
static int start_serving(struct sockets *all, const struct held_socket *s)
{
    if (faccessat(all->dir_fd, relay_file(s->id, RELAY_LISTENER).name, F_OK, 0) == 0)
        return 0;
    const int report_fd =
        openat(all->dir_fd, relay_file(s->id, RELAY_NOTIFY).name, O_RDWR | O_CLOEXEC);
    return report_fd < 0 ? -errno : notify_server_start(all->epoll_fd, s->fd, report_fd);
}

/* shutdown() also affects the copies that systemd and tasks still have, and wakes a notify_server.
 */
static void close_socket(struct sockets *all, struct held_socket *s)
{
    (void)unlinkat(all->dir_fd, relay_file(s->id, RELAY_LISTENER).name, 0);
    (void)unlinkat(all->dir_fd, relay_file(s->id, RELAY_NOTIFY).name, 0);
    (void)shutdown(s->fd, SHUT_RD);
    notify_fd_remove(s->id);
    map_del(&all->by_id, str_of(s->id));
    close(s->fd);
    free(s);
}

void sockets_add(struct sockets *all, const char *id, int fd, bool stored)
{
    struct held_socket *s = map_get(&all->by_id, str_of(id)) ? NULL : calloc(1, sizeof(*s));
    if (!s) {
        close(fd);
        return;
    }
    memcpy(s->id, id, RELAY_ID_LEN);
    s->fd = fd;
    if (!stored)
        notify_fd_store(id, fd);
    const int r =
        map_put(&all->by_id, str_of(s->id), s, NULL) < 0 ? -ENOMEM : start_serving(all, s);
    if (r == -ENOENT)
        close_socket(all, s);
    else if (r < 0)
        log_error("relay", "socket %s: %s", id, strerror(-r));
}

void sockets_respond(struct sockets *all, const char *request, int connection)
{
    struct held_socket *s = map_get(&all->by_id, str_of(request + 1));
    if (s && *request == RELAY_CLOSE)
        close_socket(all, take_ptr(s));
    (void)fd_pass_send(connection, NULL, request, s ? s->fd : -1);
}
