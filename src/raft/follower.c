// SPDX-License-Identifier: Apache-2.0
#include "raft/internal.h"

/* Acknowledges only what was checked against this term's leader and is on our disk. */
void raft_ack(struct raft *r)
{
    if (uuid_is_zero(&r->leader) || r->role != RAFT_FOLLOWER)
        return;
    r->ack_due = r->persisted < r->verified;
    struct raft_msg m = {.type = RAFT_MSG_APPEND_REPLY,
                         .to = r->leader,
                         .term = r->hard.term,
                         .index = MIN(r->verified, r->persisted),
                         .round = r->round};
    raft_send(r, &m);
}

static void refuse(struct raft *r, const struct raft_msg *m)
{
    struct raft_msg reply = {.type = RAFT_MSG_APPEND_REPLY,
                             .to = m->from,
                             .term = r->hard.term,
                             .index = m->index,
                             .round = m->round,
                             .reject = true};
    reply.hint = raft_log_conflict(&r->log, m->index, m->index_term, &reply.hint_term);
    raft_send(r, &reply);
}

/* A sign of life that says nothing of our log. */
static void answer_busy(struct raft *r, uint64_t index, bool reject)
{
    struct raft_msg reply = {.type = RAFT_MSG_SNAPSHOT_REPLY,
                             .to = r->leader,
                             .term = r->hard.term,
                             .index = index,
                             .round = r->round,
                             .reject = reject};
    raft_send(r, &reply);
}

/* A new leader does not know yet how much of its log is committed, so its whole log counts. The
 * next leader may have a shorter one. */
static void update_catch_up(struct raft *r, const struct raft_msg *m)
{
    const bool was_silent = r->now - r->leader_contact > r->o.election_timeout;
    if (was_silent || (r->applied < r->catch_up && r->catch_up_term != m->term)) {
        r->catch_up = MAX(m->commit, m->index + m->n_entries);
        r->catch_up_term = m->term;
    }
}

/* True: the leader waits for an answer to this round, whatever else is going on. */
static bool follow(struct raft *r, const struct raft_msg *m)
{
    bool news = m->round > r->round;
    raft_become_follower(r, r->hard.term, &m->from);
    update_catch_up(r, m);
    r->leader_contact = r->now;
    r->leader_commit = m->commit;
    r->round = MAX(r->round, m->round);
    return news;
}

/* Adds what is missing; where a term differs, the rest of our log goes first. */
static void merge(struct raft *r, const struct raft_msg *m)
{
    for (size_t i = 0; i < m->n_entries && !r->failed; i++) {
        struct raft_entry *e = m->entries[i];
        uint64_t term;
        if (e->index <= r->log.base || (raft_log_term(&r->log, e->index, &term) && term == e->term))
            continue;
        if (e->index <= raft_log_last(&r->log)) {
            if (e->index <= r->commit) {
                raft_fail(r, -EUCLEAN);
                return;
            }
            raft_truncate(r, e->index);
        }
        raft_append(r, raft_entry_ref(e));
    }
}

void raft_on_append(struct raft *r, const struct raft_msg *m)
{
    if (r->role == RAFT_LEADER)
        return;
    bool awaited = follow(r, m);
    if (r->installing) {
        answer_busy(r, r->installing, false);
        return;
    }
    uint64_t term, last = m->index + m->n_entries;
    /* Below the base everything is committed, hence the same as the leader's. */
    if (m->index >= r->log.base &&
        !(raft_log_term(&r->log, m->index, &term) && term == m->index_term)) {
        refuse(r, m);
        return;
    }
    merge(r, m);
    r->verified = MAX(r->verified, last);
    r->verified = MIN(MAX(r->verified, r->log.base), raft_log_last(&r->log));
    r->commit = MAX(r->commit, MIN(m->commit, r->verified));
    if (m->n_entries == 0 || awaited || r->persisted >= r->verified)
        raft_ack(r);
    else
        r->ack_due = true;
}

/* False: our log reaches as far and agrees. */
static bool is_useful(const struct raft *r, uint64_t index, uint64_t index_term)
{
    uint64_t term;
    return index > r->commit && !(raft_log_term(&r->log, index, &term) && term == index_term);
}

void raft_on_snapshot(struct raft *r, const struct raft_msg *m)
{
    if (r->role == RAFT_LEADER)
        return;
    bool newest = m->round >= r->round;
    follow(r, m);
    uint64_t term;
    if (m->index > r->snap_index && m->index <= r->commit &&
        raft_log_term(&r->log, m->index, &term) && term != m->index_term) {
        raft_fail(r, -EUCLEAN);
        return;
    }
    if (r->installing || is_useful(r, m->index, m->index_term)) {
        if (newest)
            r->wanted =
                (struct raft_wanted){.from = m->from, .index = m->index, .term = m->index_term};
        answer_busy(r, m->index, false);
        return;
    }
    r->verified = MAX(r->verified, m->index);
    r->commit = MAX(r->commit, m->index);
    raft_ack(r);
}

struct raft_wanted raft_wanted_snapshot(const struct raft *r)
{
    bool useful = !r->installing && is_useful(r, r->wanted.index, r->wanted.term);
    return useful ? r->wanted : (struct raft_wanted){0};
}

void raft_on_fetched(struct raft *r, const struct raft_event *ev)
{
    struct raft_wanted w = r->wanted;
    if (ev->index != w.index || ev->term != w.term)
        return;
    r->wanted = (struct raft_wanted){0};
    if (ev->failed) {
        if (uuid_eq(&r->leader, &w.from) && r->role == RAFT_FOLLOWER)
            answer_busy(r, w.index, true);
    } else if (is_useful(r, w.index, w.term)) {
        r->installing = r->out->install = w.index;
        r->installing_term = r->out->install_term = w.term;
    }
}

void raft_on_installed(struct raft *r, const struct raft_event *ev)
{
    assert(ev->index == r->installing && ev->term == r->installing_term);
    raft_log_reset(&r->log, ev->index, ev->term);
    for (size_t i = 0; i < r->batches.n; i++)
        r->batches.items[i].last = 0;
    r->snap_index = ev->index;
    r->snap_term = ev->term;
    r->configs.n = 0;
    raft_adopt_config(r, 0, ev->config);
    r->persisted = r->commit = r->applied = ev->index;
    r->verified = ev->index; /* committed, so every later leader has it */
    r->installing = 0;
    raft_reset_election(r);
    raft_ack(r);
}
