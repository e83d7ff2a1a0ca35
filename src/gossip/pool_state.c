// SPDX-License-Identifier: Apache-2.0
/* Push/pull: two members tell each other all they know, on a connection. */
#include <errno.h>

#include "gossip/pool_impl.h"

/* The receiver of a state reads each time as that of a join, unless the member has left. If a
 * member that is still leaving were listed with the time of its leave message, the receiver would
 * discard that message as old and then report the member as failed. */
static uint64_t reported_status_time(const struct pool_member *m)
{
    return m->m.status == MEMBER_LEAVING ? m->status_time - 1 : m->status_time;
}

static void write_serf_state(const struct pool *p, struct buf *b)
{
    buf_addc(b, SERF_PUSH_PULL);
    msgpack_map(b, 6);
    msgpack_text(b, "LTime");
    msgpack_uint(b, p->clock);
    msgpack_text(b, "StatusLTimes");
    msgpack_map(b, p->members.n);
    size_t left = 0;
    for (size_t i = 0; i < p->members.n; i++) {
        msgpack_text(b, p->members.items[i]->m.name);
        msgpack_uint(b, reported_status_time(p->members.items[i]));
        left += p->members.items[i]->m.status == MEMBER_LEFT;
    }
    msgpack_text(b, "LeftMembers");
    msgpack_array(b, left);
    for (size_t i = 0; i < p->members.n; i++)
        if (p->members.items[i]->m.status == MEMBER_LEFT)
            msgpack_text(b, p->members.items[i]->m.name);
    msgpack_text(b, "EventLTime");
    msgpack_uint(b, p->event_clock);
    msgpack_text(b, "Events");
    msgpack_nil(b);
    msgpack_text(b, "QueryLTime");
    msgpack_uint(b, p->query_clock);
}

void pool_state(const struct pool *p, nsec_t now, bool join, struct buf *ret)
{
    cleanup_buf struct buf serf = {0};
    struct gossip_push_pull h = {.join = join};
    for (size_t i = 0; i < p->members.n; i++)
        h.nodes += !pool_is_stale(p, p->members.items[i], now);
    write_serf_state(p, &serf);
    h.user_bytes = serf.n;
    gossip_write(ret, GOSSIP_PUSH_PULL, &gossip_push_pull_schema, &h);
    for (size_t i = 0; i < p->members.n; i++)
        if (!pool_is_stale(p, p->members.items[i], now)) {
            struct gossip_alive a = pool_describe(p->members.items[i]);
            model_msgpack(&gossip_node_schema, &a, ret);
        }
    buf_add_str(ret, buf_str(&serf));
    ret->failed |= serf.failed;
}

void pool_look(struct buf *ret)
{
    gossip_write(ret, GOSSIP_PUSH_PULL, &gossip_push_pull_schema, &(struct gossip_push_pull){0});
}

/* The states of a message, and what is Serf's. */
struct their_state {
    struct gossip_alive **nodes;
    size_t n;
    struct str serf;
};

static int read_state(struct arena *a, struct str message, struct their_state *ret, struct err *err)
{
    struct reader r = reader_of(message.p + 1, message.n - 1);
    void *v;
    if (!a)
        return err_set(err, -ENOMEM, "out of memory");
    if (*message.p == GOSSIP_ERROR) {
        const struct gossip_error *e =
            pool_decode(&gossip_error_schema, a, str_n(message.p + 1, message.n - 1));
        return err_set(err, -EPERM, "refused: %s", e ? nonull(e->text) : "no reason given");
    }
    if (*message.p != GOSSIP_PUSH_PULL)
        return err_set(err, -EBADMSG, "an answer of type %d instead of a state", *message.p);
    if (model_from_msgpack(&gossip_push_pull_schema, a, &r, &v, err) < 0)
        return -EBADMSG;
    const struct gossip_push_pull *h = v;
    if (h->nodes > reader_left(&r))
        return err_set(err, -EBADMSG, "more members are announced than there is room for");
    if (h->nodes > LISTED_MAX)
        return err_set(err, -EPERM, "the state has too many members (the limit is %d)", LISTED_MAX);
    ret->nodes = arena_array(a, struct gossip_alive *, h->nodes + 1);
    if (!ret->nodes)
        return err_set(err, -ENOMEM, "out of memory");
    for (ret->n = 0; ret->n < h->nodes; ret->n++) {
        if (model_from_msgpack(&gossip_node_schema, a, &r, &v, err) < 0)
            return -EBADMSG;
        ret->nodes[ret->n] = v;
    }
    ret->serf = str_n((const char *)r.p, MIN(h->user_bytes, reader_left(&r)));
    return 0;
}

static int check(struct pool *p, const struct their_state *s, struct err *err)
{
    for (size_t i = 0; i < s->n; i++)
        if (s->nodes[i]->state < SWIM_DEAD && !pool_admits(p, s->nodes[i], err))
            return -EPERM;
    return 0;
}

int pool_check(struct pool *p, struct str message, struct err *err)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct their_state s;
    int r = read_state(a, message, &s, err);
    return r < 0 ? r : check(p, &s, err);
}

static void merge_serf(struct pool *p, nsec_t now, struct arena *a, struct str state)
{
    const struct serf_push_pull *s =
        state.n && *state.p == SERF_PUSH_PULL
            ? pool_decode(&serf_push_pull_schema, a, str_n(state.p + 1, state.n - 1))
            : NULL;
    if (!s || MAX(s->left.n, s->status_times.n) > LISTED_MAX)
        return;
    pool_witness(&p->clock, s->time - (s->time > 0));
    pool_witness(&p->event_clock, s->event_time - (s->event_time > 0));
    pool_witness(&p->query_clock, s->query_time - (s->query_time > 0));
    /* When somebody left is not told, only that it was after his last news. */
    for (size_t i = 0; i < s->left.n; i++) {
        struct serf_intent leave = {.node = s->left.items[i]};
        int64_t time = 0;
        imap_get(&s->status_times, leave.node, &time);
        leave.time = (uint64_t)time + 1;
        pool_leave_intent(p, now, &leave);
    }
    for (size_t i = 0; i < s->status_times.n; i++)
        if (!strs_has(&s->left, s->status_times.items[i].key))
            pool_join_intent(p,
                             &(struct serf_intent){.time = (uint64_t)s->status_times.items[i].value,
                                                   .node = s->status_times.items[i].key});
}

static void merge(struct pool *p, nsec_t now, struct arena *a, const struct their_state *s,
                  struct pool_out *out)
{
    for (size_t i = 0; i < s->n; i++) {
        const struct gossip_alive *n = s->nodes[i];
        /* Whom another one thinks dead is only suspected here: he may be the one cut off. */
        struct gossip_accusation about = {.incarnation = n->incarnation, .node = n->node};
        about.from = n->state == SWIM_LEFT ? n->node : p->self->m.name;
        if (n->state == SWIM_ALIVE)
            pool_alive(p, now, n, out);
        else if (n->state == SWIM_LEFT)
            pool_dead(p, now, &about);
        else
            pool_suspect(p, now, &about);
    }
    merge_serf(p, now, a, s->serf);
}

int pool_merge(struct pool *p, nsec_t now, struct str message, struct pool_out *out,
               struct err *err)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct their_state s;
    int r = read_state(a, message, &s, err);
    if (r == 0)
        r = check(p, &s, err);
    if (r == 0 && p->phase == POOL_MEMBER)
        merge(p, now, a, &s, out);
    return r;
}

int pool_accept(struct pool *p, nsec_t now, struct str message, struct buf *reply,
                struct pool_out *out, struct err *err)
{
    struct str body = str_n(message.p + 1, message.n - 1);
    cleanup_arena struct arena *a = arena_new(0);
    const struct gossip_ping *ping;
    if (*message.p == GOSSIP_PING) {
        ping = pool_decode(&gossip_ping_schema, a, body);
        if (ping && streq(ping->node, p->self->m.name))
            gossip_write(reply, GOSSIP_ACK, &gossip_ack_schema,
                         &(struct gossip_ack){.seq = ping->seq});
        return 0;
    }
    /* The state as it was before theirs came, and none for whom we do not want. */
    cleanup_buf struct buf ours = {0};
    pool_state(p, now, false, &ours);
    int r = pool_merge(p, now, message, out, err);
    if (r == -EPERM)
        gossip_write(reply, GOSSIP_ERROR, &gossip_error_schema,
                     &(struct gossip_error){.text = err->text});
    else if (r == 0)
        buf_add_str(reply, buf_str(&ours));
    return r;
}
