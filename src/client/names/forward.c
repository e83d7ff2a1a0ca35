// SPDX-License-Identifier: Apache-2.0
/* Names of other domains, asked of the host's name servers, one after the other until one answers.
 * A socket for each question: its port is as hard to guess as the resolver's own. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "client/env/network_text.h"
#include "client/names/names_parts.h"

#define FORWARDED_MAX 500
#define PATIENCE_MS 2000 /* with each of them */
#define DNS_PORT 53

struct forward {
    struct list node;
    struct names *n;
    struct names_ask *a;
    struct buf question, resolv, answer;
    struct str servers; /* of resolv: not asked yet */
    struct client_timer *timer;
    uv_udp_t *udp;
    struct net_stream *tcp;
    char room[DNS_UDP_MAX + 1];
};

/* ---- the end ---- */

static void on_udp_closed(uv_handle_t *h)
{
    free(h);
}

static void hang_up(struct forward *f)
{
    if (f->udp)
        uv_close((uv_handle_t *)f->udp, on_udp_closed);
    f->udp = NULL;
    f->tcp = net_reset(f->tcp);
}

static void end(struct forward *f, const void *p, size_t n)
{
    struct names *names = f->n;
    struct names_ask *a = f->a;
    hang_up(f);
    list_del(&f->node);
    names->n_forwarded--;
    if (n > 0)
        a->answer(a, p, n);
    else
        names_reply(names, a, NULL, ns_r_servfail);
    env_timer_free(f->timer);
    buf_free(&f->question);
    buf_free(&f->resolv);
    buf_free(&f->answer);
    free(f);
}

/* ---- one server ---- */

static void on_room(uv_handle_t *h, size_t hint, uv_buf_t *ret)
{
    struct forward *f = h->data;
    *ret = uv_buf_init(f->room, sizeof(f->room));
}

static void on_datagram(uv_udp_t *u, ssize_t n, const uv_buf_t *b, const struct sockaddr *from,
                        unsigned flags)
{
    if (from && n > 2 && memcmp(b->base, ((struct forward *)u->data)->question.p, 2) == 0)
        end(u->data, b->base, (size_t)n);
}

static int ask_by_udp(struct forward *f, const struct sockaddr *at)
{
    uv_buf_t b = uv_buf_init(f->question.p, (unsigned)f->question.n);
    uv_udp_t *u = calloc(1, sizeof(*u));
    int r = u ? uv_udp_init(f->n->env->loop, u) : -ENOMEM;
    if (r < 0) {
        free(u);
        return r;
    }
    u->data = f;
    f->udp = u;
    r = uv_udp_connect(u, at);
    if (r == 0)
        r = uv_udp_recv_start(u, on_room, on_datagram);
    return r == 0 ? MIN(uv_udp_try_send(u, &b, 1, NULL), 0) : r;
}

static void on_data(struct net_stream *s, const void *p, size_t n)
{
    struct forward *f = s->ctx;
    buf_add(&f->answer, p, n);
    net_took(s, n);
    const unsigned char *b = (const void *)f->answer.p;
    if (!f->answer.failed && f->answer.n > 2 && f->answer.n >= 2u + ns_get16(b))
        end(f, b + 2, ns_get16(b));
}

static void next(void *user);

static void on_ended(struct net_stream *s, const struct err *why)
{
    next(s->ctx);
}

static int ask_by_tcp(struct forward *f, const char *server)
{
    static const struct net_user user = {on_data, NULL, on_ended};
    unsigned char head[2];
    char address[80];
    snprintf(address, sizeof(address), strchr(server, ':') ? "[%s]:%d" : "%s:%d", server, DNS_PORT);
    f->tcp = net_dial(f->n->net, address);
    if (!f->tcp)
        return -ENOMEM;
    net_hand_over(f->tcp, &user, f);
    ns_put16((unsigned)f->question.n, head);
    net_write(f->tcp, head, sizeof(head));
    net_write(f->tcp, f->question.p, f->question.n);
    return 0;
}

static int ask(struct forward *f, const char *server)
{
    struct sockaddr_storage at;
    if (uv_ip4_addr(server, DNS_PORT, (void *)&at) < 0 &&
        uv_ip6_addr(server, DNS_PORT, (void *)&at) < 0)
        return -EINVAL;
    return f->a->tcp ? ask_by_tcp(f, server) : ask_by_udp(f, (const void *)&at);
}

static void next(void *user)
{
    struct forward *f = user;
    struct str found;
    char server[64];
    for (hang_up(f); resolv_conf_next_server(&f->servers, &found); hang_up(f)) {
        snprintf(server, sizeof(server), STR_FMT, STR_ARG(found));
        buf_reset(&f->answer);
        if (!names_is_here(f->n, server) && ask(f, server) == 0) {
            env_timer_start(f->timer, next, PATIENCE_MS);
            return;
        }
    }
    end(f, NULL, 0);
}

static void read_servers(struct forward *f)
{
    cleanup_fd int fd = open(f->n->upstream, O_RDONLY | O_CLOEXEC);
    char *to = buf_reserve(&f->resolv, 4096);
    ssize_t n = fd < 0 || !to ? 0 : read(fd, to, 4096);
    f->resolv.n = (size_t)MAX(n, 0);
    f->servers = buf_str(&f->resolv);
}

void names_forward(struct names *n, struct names_ask *a)
{
    if (n->n_forwarded >= FORWARDED_MAX) /* The oldest is the least likely to get an answer. */
        end(list_item(n->forwarded.next, struct forward, node), NULL, 0);
    struct forward *f = calloc(1, sizeof(*f));
    if (f && !(f->timer = env_timer_new(n->env, f))) {
        free(f);
        f = NULL;
    }
    if (!f) {
        names_reply(n, a, NULL, ns_r_servfail);
        return;
    }
    f->n = n;
    f->a = a;
    buf_add_str(&f->question, a->raw);
    n->n_forwarded++;
    list_add_tail(&n->forwarded, &f->node);
    read_servers(f);
    next(f);
}

void names_forward_end(struct names *n)
{
    list_for_each_safe (it, &n->forwarded)
        end(list_item(it, struct forward, node), NULL, 0);
}
