// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/raft/rig.h"

const struct uuid me = {{1}}, two = {{2}}, three = {{3}};

struct raft_entry *rig_entry(uint64_t index, uint64_t term, const char *text)
{
    struct raft_entry *e = raft_entry_new(RAFT_ENTRY_COMMAND, text, strlen(text));
    e->index = index;
    e->term = term;
    return e;
}

struct raft_config rig_servers(size_t n)
{
    struct raft_config c = {.n = n};
    for (size_t i = 0; i < n; i++)
        c.servers[i] = (struct raft_server){.id = {{(uint8_t)(i + 1)}}, .voter = true};
    return c;
}

/* `terms`: one entry per character, '1' = term 1. */
void rig_start(struct rig *g, size_t n, uint64_t term, const char *terms)
{
    rig_restart(g, n, term, terms, 0);
}

void rig_restart(struct rig *g, size_t n, uint64_t term, const char *terms, uint64_t commit)
{
    struct raft_options o = {.id = me, .seed = 1};
    struct raft_boot b = {.hard = {.term = term}, .snap_config = rig_servers(n), .commit = commit};
    *g = (struct rig){0};
    b.n_entries = strlen(terms);
    b.entries = calloc(b.n_entries + 1, sizeof(*b.entries));
    for (size_t i = 0; i < b.n_entries; i++)
        b.entries[i] = rig_entry(i + 1, (uint64_t)(terms[i] - '0'), "old");
    assert_int_equal(raft_new(&o, &b, 0, &g->r), 0);
    free(b.entries);
}

void rig_end(struct rig *g)
{
    raft_out_clear(&g->out);
    raft_free(g->r);
}

int rig_step(struct rig *g, struct raft_event ev)
{
    raft_out_clear(&g->out);
    ev.now = g->now;
    return raft_step(g->r, &ev, &g->out);
}

void rig_tick(struct rig *g, nsec_t d)
{
    g->now += d;
    assert_int_equal(rig_step(g, (struct raft_event){.type = RAFT_EV_TICK}), 0);
}

void rig_persisted(struct rig *g, uint64_t seq)
{
    assert_int_equal(rig_step(g, (struct raft_event){.type = RAFT_EV_PERSISTED, .seq = seq}), 0);
}

int rig_receive(struct rig *g, struct raft_msg m)
{
    m.to = me;
    return rig_step(g, (struct raft_event){.type = RAFT_EV_MESSAGE, .msg = &m});
}

/* An append from `two` with entries of the given terms behind `prev`. */
int rig_append(struct rig *g, uint64_t term, uint64_t prev, uint64_t prev_term, uint64_t commit,
               const char *terms)
{
    struct raft_entry *e[16] = {0};
    struct raft_msg m = {.type = RAFT_MSG_APPEND,
                         .from = two,
                         .term = term,
                         .index = prev,
                         .index_term = prev_term,
                         .commit = commit,
                         .entries = e};
    for (; terms[m.n_entries]; m.n_entries++)
        e[m.n_entries] =
            rig_entry(prev + 1 + m.n_entries, (uint64_t)(terms[m.n_entries] - '0'), "new");
    int r = rig_receive(g, m);
    for (size_t i = 0; i < m.n_entries; i++)
        raft_entry_unref(e[i]);
    return r;
}

const struct raft_msg *rig_sent(const struct rig *g, enum raft_msg_type type, const struct uuid *to)
{
    for (size_t i = 0; i < g->out.n_msgs; i++)
        if (g->out.msgs[i].type == type && uuid_eq(&g->out.msgs[i].to, to))
            return &g->out.msgs[i];
    return NULL;
}

/* Makes the rig's server leader of its next term in a cluster of three; its no-op is not persisted.
 */
void rig_win(struct rig *g)
{
    rig_tick(g, 3 * NSEC_SEC);
    assert_non_null(rig_sent(g, RAFT_MSG_PREVOTE, &two));
    uint64_t term = raft_term(g->r);
    rig_receive(g,
                (struct raft_msg){.type = RAFT_MSG_PREVOTE_REPLY, .from = two, .term = term + 1});
    uint64_t seq = g->out.persist.seq;
    assert_int_equal(raft_role(g->r), RAFT_CANDIDATE);
    rig_persisted(g, seq);
    assert_non_null(rig_sent(g, RAFT_MSG_VOTE, &two));
    rig_receive(g, (struct raft_msg){.type = RAFT_MSG_VOTE_REPLY, .from = two, .term = term + 1});
    assert_int_equal(raft_role(g->r), RAFT_LEADER);
}

int rig_ack(struct rig *g, const struct uuid *from, uint64_t index)
{
    return rig_receive(g, (struct raft_msg){.type = RAFT_MSG_APPEND_REPLY,
                                            .from = *from,
                                            .term = raft_term(g->r),
                                            .index = index});
}

int rig_propose_config(struct rig *g, const struct raft_config *c)
{
    struct buf b = {0};
    raft_config_encode(c, &b);
    struct raft_entry *e = raft_entry_new(RAFT_ENTRY_CONFIG, b.p, b.n);
    buf_free(&b);
    struct raft_event ev = {.type = RAFT_EV_PROPOSE, .entries = &e, .n_entries = 1};
    int r = rig_step(g, ev);
    if (r < 0)
        raft_entry_unref(e);
    return r;
}
