// SPDX-License-Identifier: Apache-2.0
#include "client/check/socket_guard.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>

enum { INTERVAL_MS = 50, BYTES_MAX = SOCKET_GUARD_MAX_KIB << 10 };

struct socket_guard {
    pthread_mutex_t lock; /* It protects the list, its items and `is_ending`. */
    pthread_cond_t changed;
    pthread_t thread;
    struct list sockets;
    bool is_started, is_ending;
};

/* libcurl may close the descriptor at any moment, so the socket is identified through a copy. */
static void shut_down_if_flooded(struct guarded_socket *s)
{
    if (probe_socket_received(&s->socket) < BYTES_MAX)
        return;
    cleanup_fd int fd = fcntl(s->socket.fd, F_DUPFD_CLOEXEC, 3);
    if (fd >= 0 && probe_socket_of(fd).cookie == s->socket.cookie)
        s->was_shut_down |= shutdown(fd, SHUT_RDWR) == 0;
}

static void *guard_main(void *arg)
{
    struct socket_guard *g = arg;
    pthread_mutex_lock(&g->lock);
    while (!g->is_ending) {
        list_for_each (it, &g->sockets)
            shut_down_if_flooded(list_item(it, struct guarded_socket, node));
        if (list_empty(&g->sockets))
            pthread_cond_wait(&g->changed, &g->lock);
        pthread_mutex_unlock(&g->lock);
        poll(NULL, 0, INTERVAL_MS);
        pthread_mutex_lock(&g->lock);
    }
    pthread_mutex_unlock(&g->lock);
    return NULL;
}

struct socket_guard *socket_guard_new(void)
{
    struct socket_guard *g = calloc(1, sizeof(*g));
    if (!g)
        return NULL;
    pthread_mutex_init(&g->lock, NULL);
    pthread_cond_init(&g->changed, NULL);
    list_init(&g->sockets);
    return g;
}

struct socket_guard *socket_guard_free(struct socket_guard *g)
{
    if (!g)
        return NULL;
    pthread_mutex_lock(&g->lock);
    g->is_ending = true;
    pthread_cond_signal(&g->changed);
    pthread_mutex_unlock(&g->lock);
    if (g->is_started)
        pthread_join(g->thread, NULL);
    pthread_cond_destroy(&g->changed);
    pthread_mutex_destroy(&g->lock);
    free(g);
    return NULL;
}

int socket_guard_add(struct socket_guard *g, struct guarded_socket *s, int fd)
{
    /* What the socket has buffered is still read after the shutdown. */
    if (setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &(int){2 * BYTES_MAX}, sizeof(int)) < 0)
        return -errno;
    const int r = g->is_started ? 0 : -pthread_create(&g->thread, NULL, guard_main, g);
    if (r < 0)
        return r;
    g->is_started = true;
    socket_guard_remove(g, s);
    s->socket = probe_socket_of(fd);
    if (!s->socket.cookie)
        return -errno;
    pthread_mutex_lock(&g->lock);
    list_add_tail(&g->sockets, &s->node);
    pthread_cond_signal(&g->changed);
    pthread_mutex_unlock(&g->lock);
    return 0;
}

void socket_guard_remove(struct socket_guard *g, struct guarded_socket *s)
{
    if (!s->socket.cookie)
        return;
    pthread_mutex_lock(&g->lock);
    list_del(&s->node);
    pthread_mutex_unlock(&g->lock);
    s->socket.cookie = 0;
}
