// SPDX-License-Identifier: Apache-2.0
/* What must hold at every moment, whatever breaks. */
#include <inttypes.h>

#include "tests/sim/raft/sim.h"

static struct node *node_of(struct replica *r)
{
    return container_of(r, struct node, r);
}

#define vec_upto(v, count)                                                                         \
    do {                                                                                           \
        while ((v)->n < (count)) {                                                                 \
            if (vec_reserve((v), (v)->n + 1) < 0)                                                  \
                abort();                                                                           \
            memset(&(v)->items[(v)->n++], 0, sizeof(*(v)->items));                                 \
        }                                                                                          \
    } while (0)

/* --- one history --- */

static struct seen seen_of(const struct raft_entry *e)
{
    struct seen x = {.term = e->term, .type = e->type};
    if (e->type == RAFT_ENTRY_COMMAND)
        memcpy(&x.value, e->data, sizeof(x.value));
    return x;
}

/* Log matching: one (index, term) has one content and one predecessor, whoever holds it. */
static void check_entry(struct sim *s, const struct node *n, const struct raft_entry *e)
{
    struct seen x = seen_of(e);
    x.prev_term = raft_term_at(n->r.raft, e->index - 1);
    bool known = e->index - 1 >= raft_log_index(n->r.raft);
    vec_upto(&s->log, e->index + 1);
    __typeof__(&s->log.items[0].s) at = &s->log.items[e->index].s;
    for (size_t i = 0; i < at->n; i++) {
        struct seen *o = &at->items[i];
        if (o->term != x.term)
            continue;
        if (o->value != x.value || o->type != x.type || (known && o->prev_term != x.prev_term))
            sim_fail(s, "log matching: node %zu has another entry %" PRIu64 " of term %" PRIu64,
                     sim_number(s, n), e->index, e->term);
        return;
    }
    if (known && vec_push(at, x) < 0)
        abort();
}

/* --- a server keeps its word --- */

/* Nothing that waits for the disk changes the log up to there. */
static bool on_disk(const struct replica *r, uint64_t index)
{
    for (size_t i = 0; i < r->jobs.n; i++) {
        const struct raft_persist *p = &r->jobs.items[i].persist;
        if (p->n_entries && p->entries[0]->index <= index)
            return false;
    }
    return true;
}

static void vouch(struct sim *s, struct node *n, uint64_t index)
{
    if (!on_disk(&n->r, index))
        sim_fail(s, "node %zu vouches for entry %" PRIu64 ", which is not on its disk",
                 sim_number(s, n), index);
    if (index > n->word.index) {
        n->word.index = index;
        n->word.index_term = raft_term_at(n->r.raft, index);
    }
}

static void vote(struct sim *s, struct node *n, uint64_t term, const struct uuid *candidate)
{
    if (n->word.vote_term == term && !uuid_eq(&n->word.vote, candidate))
        sim_fail(s, "node %zu votes twice in term %" PRIu64, sim_number(s, n), term);
    n->word.vote_term = term;
    n->word.vote = *candidate;
}

static void on_sent(void *ctx, struct replica *r, const struct raft_msg *m)
{
    struct node *n = node_of(r);
    /* These name the term somebody would stand in. */
    if (m->type == RAFT_MSG_PREVOTE || (m->type == RAFT_MSG_PREVOTE_REPLY && !m->reject))
        return;
    n->word.term = MAX(n->word.term, m->term);
    if (m->type == RAFT_MSG_VOTE)
        vote(ctx, n, m->term, &m->from);
    else if (m->type == RAFT_MSG_VOTE_REPLY && !m->reject)
        vote(ctx, n, m->term, &m->to);
    else if (m->type == RAFT_MSG_APPEND_REPLY && !m->reject)
        vouch(ctx, n, m->index);
}

/* --- leaders --- */

/* Both ways, and somebody is at home. */
static bool can_talk(const struct sim *s, size_t a, size_t b)
{
    const struct node *n = &s->nodes[b];
    return !s->cut[a][b] && !s->cut[b][a] && n->up && n->paused_until <= s->now;
}

/* It could talk with a majority of the voters within the last `ms`. */
static bool met_majority(const struct sim *s, const struct node *n, uint64_t ms)
{
    const struct raft_config *c = raft_configuration(n->r.raft);
    size_t met = 0;
    for (size_t i = 0; i < s->n; i++) {
        const struct raft_server *v = raft_config_find(c, &s->nodes[i].r.id);
        met += v && v->voter && s->now - n->met[i] <= ms;
    }
    return met > raft_config_voters(c) / 2;
}

/* By a change that is committed, as far as it knows. */
static bool was_removed(const struct node *n)
{
    const struct raft_server *me = raft_config_find(raft_configuration(n->r.raft), &n->r.id);
    return !(me && me->voter) &&
           raft_configuration_index(n->r.raft) <= raft_commit_index(n->r.raft);
}

static void keep_since(const struct sim *s, uint64_t *since, bool is_so)
{
    *since = is_so ? *since ? *since : s->now : 0;
}

/* Check-quorum: clients of a leader that nobody follows any more must learn it. */
void rules_look_around(struct sim *s)
{
    for (size_t i = 0; i < s->n; i++) {
        struct node *n = &s->nodes[i];
        bool leads = n->up && raft_role(n->r.raft) == RAFT_LEADER,
             awake = n->paused_until <= s->now;
        for (size_t k = 0; k < s->n && leads; k++)
            if (can_talk(s, i, k))
                n->met[k] = s->now;
        keep_since(s, &n->near_since, leads && awake && met_majority(s, n, 0));
        keep_since(s, &n->alone_since, leads && awake && !met_majority(s, n, 1500));
        if (n->alone_since && s->now - n->alone_since > 2000)
            sim_fail(s, "node %zu leads, and has met no majority for 3.5 s", i);
        keep_since(s, &n->out_since, leads && awake && was_removed(n));
        if (n->out_since && s->now - n->out_since > 100)
            sim_fail(s, "node %zu leads, and was removed", i);
    }
}

/* Pre-vote: nobody stands for election while a leader works. The votes for it may have been
 * promised up to four seconds ago. */
static void check_campaign(struct sim *s, const struct node *n)
{
    for (size_t i = 0; i < s->n && n->called_at != s->now; i++)
        if (s->nodes[i].near_since && s->now - s->nodes[i].near_since > 4000)
            sim_fail(s, "node %zu stands for election while node %zu leads", sim_number(s, n), i);
}

static void on_persist(void *ctx, struct replica *r, const struct raft_persist *p)
{
    struct node *n = node_of(r);
    if (p->hard_changed && uuid_eq(&p->hard.vote, &r->id))
        check_campaign(ctx, n);
    /* Only a later leader can release a server from what it said of its log. */
    if (p->truncate_from && n->word.index >= p->truncate_from) {
        n->word.index = p->truncate_from - 1;
        n->word.index_term = raft_term_at(r->raft, n->word.index);
    }
    for (size_t i = 0; i < p->n_entries; i++)
        check_entry(ctx, n, p->entries[i]);
}

/* A leader's snapshot may take the place of all its log. */
static void on_install(void *ctx, struct replica *r)
{
    struct node *n = node_of(r);
    n->word.index = n->word.index_term = 0;
    ((struct sim *)ctx)->installs++;
}

void rules_started(struct sim *s, struct node *n)
{
    const struct word *w = &n->word;
    const struct raft *r = n->r.raft;
    if (raft_term(r) < w->term)
        sim_fail(s, "node %zu spoke in term %" PRIu64 " and came back in term %" PRIu64,
                 sim_number(s, n), w->term, raft_term(r));
    if (n->r.found.term == w->vote_term && !uuid_eq(&n->r.found.vote, &w->vote))
        sim_fail(s, "node %zu came back without its vote of term %" PRIu64, sim_number(s, n),
                 w->vote_term);
    if (w->index_term && w->index > raft_log_index(r) && raft_term_at(r, w->index) != w->index_term)
        sim_fail(s, "node %zu came back without entry %" PRIu64 ", for which it vouched",
                 sim_number(s, n), w->index);
}

/* --- what is committed stays --- */

void rules_stopping(struct node *n)
{
    const struct raft *r = n->r.raft;
    if (!r)
        return;
    n->left.n = 0;
    n->left_base = raft_log_index(r);
    n->left_config = *raft_configuration(r);
    n->left_config_index = raft_configuration_index(r);
    for (uint64_t i = n->left_base; i <= raft_last_index(r); i++)
        if (vec_push(&n->left, raft_term_at(r, i)) < 0)
            abort();
}

static uint64_t last_index(const struct node *n)
{
    return n->r.raft ? raft_last_index(n->r.raft) : n->left_base + n->left.n - (n->left.n > 0);
}

/* 0: it has no such entry. What went into a snapshot is not asked for. */
static uint64_t term_at(const struct node *n, uint64_t index)
{
    if (n->r.raft)
        return raft_term_at(n->r.raft, index);
    return index - n->left_base < n->left.n ? n->left.items[index - n->left_base] : 0;
}

static uint64_t first_index(const struct node *n)
{
    return n->r.raft ? raft_log_index(n->r.raft) : n->left_base;
}

static bool may_vote_for(const struct node *voter, const struct node *candidate)
{
    uint64_t a = last_index(voter), b = last_index(candidate);
    uint64_t term_a = term_at(voter, a), term_b = term_at(candidate, b);
    return term_a < term_b || (term_a == term_b && a <= b);
}

static const struct raft_config *config_of(const struct node *n)
{
    return n->r.raft ? raft_configuration(n->r.raft) : &n->left_config;
}

/* Nobody without an entry that is applied could win an election, were there one now. */
static void check_committed(struct sim *s, const struct raft_entry *e)
{
    for (size_t i = 0; i < s->n; i++) {
        const struct node *c = &s->nodes[i];
        const struct raft_config *servers = config_of(c);
        const struct raft_server *self = raft_config_find(servers, &c->r.id);
        size_t votes = 0;
        if (e->index <= first_index(c) || term_at(c, e->index) == e->term || !self || !self->voter)
            continue;
        for (size_t k = 0; k < s->n; k++) {
            const struct raft_server *v = raft_config_find(servers, &s->nodes[k].r.id);
            votes += v && v->voter && may_vote_for(&s->nodes[k], c);
        }
        if (votes > raft_config_voters(servers) / 2)
            sim_fail(s, "entry %" PRIu64 " is applied, and node %zu could lead without it",
                     e->index, i);
    }
}

static void note_config(struct sim *s, const struct raft_entry *e)
{
    if (e->type != RAFT_ENTRY_CONFIG || e->index <= s->config_index)
        return;
    s->config_index = e->index;
    if (raft_config_decode(e->data, e->n, &s->config) < 0)
        sim_fail(s, "entry %" PRIu64 " names no servers", e->index);
}

/* State machine equality: every index is applied as the same entry by everyone, every time. */
static void on_applied(void *ctx, struct replica *r, const struct raft_entry *e)
{
    struct sim *s = ctx;
    struct node *n = node_of(r);
    struct seen x = seen_of(e);
    digest_history(s->now, &e->index, sizeof(e->index));
    vec_upto(&s->applied, e->index + 1);
    struct seen *o = &s->applied.items[e->index];
    if (!o->term)
        check_committed(s, e);
    else if (o->term != x.term || o->value != x.value || o->type != x.type)
        sim_fail(s,
                 "state: node %zu applied another entry %" PRIu64 " (term %" PRIu64 ", not %" PRIu64
                 ")",
                 sim_number(s, n), e->index, x.term, o->term);
    *o = x;
    note_config(s, e);
    vouch(s, n, e->index);
}

void rules_leader(struct sim *s, struct node *n)
{
    uint64_t term = raft_term(n->r.raft);
    size_t me = sim_number(s, n) + 1;
    vec_upto(&s->leaders, term + 1);
    if (s->leaders.items[term] && s->leaders.items[term] != me)
        sim_fail(s, "election safety: nodes %zu and %zu both lead term %" PRIu64,
                 s->leaders.items[term] - 1, me - 1, term);
    s->leaders.items[term] = me;
    s->elections++;
    /* Leader completeness: whatever anybody applied is in its log, or in its snapshot. */
    for (uint64_t i = raft_log_index(n->r.raft); i < s->applied.n; i++) {
        const struct seen *x = &s->applied.items[i];
        if (x->term && raft_term_at(n->r.raft, i) != x->term)
            sim_fail(s,
                     "leader completeness: node %zu leads term %" PRIu64 " without entry %" PRIu64,
                     me - 1, term, i);
    }
}

/* --- at the end --- */

static bool holds(const struct replica *r, uint32_t value)
{
    for (size_t i = 0; i < r->values.n; i++)
        if (r->values.items[i] == value)
            return true;
    return false;
}

static void check_member(struct sim *s, const struct node *n, const struct replica *first,
                         size_t acked_before)
{
    const struct replica *r = &n->r;
    size_t common = MIN(first->values.n, r->values.n);
    if (first->values.n - common > 100 || r->values.n - common > 100)
        sim_fail(s, "node %zu stays behind", sim_number(s, n));
    if (common && memcmp(first->values.items, r->values.items, common * 4) != 0)
        sim_fail(s, "node %zu differs in state", sim_number(s, n));
    for (size_t i = 0; i < acked_before && !s->failure[0]; i++)
        if (!holds(r, s->acked.items[i]))
            sim_fail(s, "node %zu lacks the acknowledged %" PRIu32, sim_number(s, n),
                     s->acked.items[i]);
}

void rules_end(struct sim *s, size_t acked_before)
{
    const struct replica *first = NULL;
    if (s->acked.n <= acked_before)
        sim_fail(s, "no progress after all healed");
    for (size_t i = 0; i < s->n && !s->failure[0]; i++) {
        if (!raft_config_find(&s->config, &s->nodes[i].r.id))
            continue;
        first = first ? first : &s->nodes[i].r;
        check_member(s, &s->nodes[i], first, acked_before);
    }
}

/* --- what clients see --- */

static void on_acked(void *ctx, struct replica *r, uint32_t value)
{
    struct sim *s = ctx;
    s->known = MAX(s->known, r->applied);
    if (vec_push(&s->acked, value) < 0)
        abort();
}

/* `tag`: what some client had seen when the question was asked. */
static void on_read(void *ctx, struct replica *r, uint64_t tag)
{
    struct sim *s = ctx;
    if (r->applied < tag)
        sim_fail(s, "stale read: node %zu answers from entry %" PRIu64 ", %" PRIu64 " was seen",
                 sim_number(s, node_of(r)), r->applied, tag);
    s->known = MAX(s->known, r->applied);
    s->reads++;
}

void rules_watch(struct sim *s, struct node *n)
{
    n->r.ctx = s;
    n->r.persist_cb = on_persist;
    n->r.sent_cb = on_sent;
    n->r.applied_cb = on_applied;
    n->r.acked_cb = on_acked;
    n->r.read_cb = on_read;
    n->r.install_cb = on_install;
}

void rules_free(struct sim *s)
{
    for (size_t i = 0; i < s->n; i++)
        vec_free(&s->nodes[i].left);
    for (size_t i = 0; i < s->log.n; i++)
        vec_free(&s->log.items[i].s);
    vec_free(&s->log);
    vec_free(&s->leaders);
    vec_free(&s->applied);
    vec_free(&s->acked);
}
