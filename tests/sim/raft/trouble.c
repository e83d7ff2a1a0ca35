// SPDX-License-Identifier: Apache-2.0
/* What happens to a cluster. */
#include <inttypes.h>

#include "tests/sim/raft/sim.h"

/* What it writes as a leader stays its own, and the others go on without it. When it is back, some
 * of that may still be on its way to the disk. */
static void cut_off(struct sim *s, struct node *n)
{
    size_t me = sim_number(s, n);
    s->back_at = s->now + 500 + sim_roll(s, 4000);
    if (sim_roll(s, 2))
        n->slow_until = s->back_at + 3000;
    memset(s->cut, 0, sizeof(s->cut));
    for (size_t i = 0; i < s->n; i++)
        s->cut[me][i] = s->cut[i][me] = i != me;
}

static void cut_sides(struct sim *s, uint64_t side, bool one_way)
{
    for (size_t a = 0; a < s->n; a++)
        for (size_t b = 0; b < s->n; b++) {
            bool differ = (side >> a & 1) != (side >> b & 1);
            s->cut[a][b] = differ && (!one_way || (side >> a & 1));
        }
    sim_note(s, "network cut: sides %" PRIx64 "%s", side, one_way ? ", one way" : "");
}

static void cut_network(struct sim *s)
{
    bool one_way = sim_roll(s, 3) == 0;
    cut_sides(s, sim_roll(s, UINT64_C(1) << s->n), one_way);
}

static void break_disk(struct sim *s, struct node *n)
{
    enum memfs_fault fault = MEMFS_EIO + (enum memfs_fault)sim_decide(s, 3);
    uint64_t operations_before = sim_decide(s, 12);
    if (!n->up || n->r.disk.fault_at)
        return;
    n->r.disk.fault = fault;
    n->r.disk.fault_at = n->r.disk.ops + 1 + operations_before;
}

static void hand_over(struct sim *s, struct node *n)
{
    struct raft_event ev = {.type = RAFT_EV_TRANSFER, .now = sim_clock(s)};
    if (sim_decide(s, 2))
        ev.to = s->nodes[sim_decide(s, s->n)].r.id;
    if (n->up)
        replica_event(&n->r, &ev);
}

static void crash(struct sim *s, struct node *n, bool power)
{
    uint64_t downtime = sim_downtime(&s->choices);
    if (n->up)
        sim_take_down(s, n, power, downtime);
}

static void black_out(struct sim *s)
{
    for (size_t i = 0; i < s->n; i++)
        if (sim_decide(s, 4))
            crash(s, &s->nodes[i], true);
}

static void break_something(struct sim *s)
{
    struct node *n = &s->nodes[sim_decide(s, s->n)];
    switch (sim_decide(s, 11)) {
    case 0:
    case 1:
        cut_network(s);
        break;
    case 2:
    case 3:
        memset(s->cut, 0, sizeof(s->cut));
        break;
    case 4:
    case 5:
        crash(s, n, sim_decide(s, 2));
        break;
    case 6:
        n->paused_until = s->now + sim_decide(s, 2500);
        sim_note(s, "node %zu sleeps until %" PRIu64, sim_number(s, n), n->paused_until);
        break;
    case 7:
        break_disk(s, n);
        break;
    case 8:
        hand_over(s, n);
        break;
    case 9:
        black_out(s);
        break;
    case 10:
        n->slow_until = s->now + sim_decide(s, 5000);
        break;
    }
}

/* Neither the latest committed set of servers nor a later one names it. */
static bool is_out(const struct sim *s, const struct node *n)
{
    for (size_t i = 0; i < s->n; i++) {
        const struct node *o = &s->nodes[i];
        uint64_t index = o->up ? raft_configuration_index(o->r.raft) : o->left_config_index;
        const struct raft_config *c = o->up ? raft_configuration(o->r.raft) : &o->left_config;
        if (index > s->config_index && raft_config_find(c, &n->r.id))
            return false;
    }
    return s->config_index && !raft_config_find(&s->config, &n->r.id);
}

/* A server that was removed for good may come back as another one, without its log. */
static bool wipe(struct sim *s, struct node *n)
{
    size_t me = sim_number(s, n);
    if (!is_out(s, n) || sim_roll(s, 2))
        return false;
    sim_note(s, "node %zu is wiped", me);
    crash(s, n, true);
    memfs_free(&n->r.disk);
    memfs_init(&n->r.disk, sim_roll(s, UINT64_MAX));
    n->r.bootstrap.n = 0;
    n->r.id.b[1]++;
    n->word = (struct word){0};
    n->left.n = 0;
    n->left_base = 0;
    return true;
}

/* Whatever it is now becomes something else. */
static void change_one(struct sim *s, const struct node *n, struct raft_config *c)
{
    struct raft_server *old = (struct raft_server *)raft_config_find(c, &n->r.id);
    bool leave = sim_roll(s, 3) == 0;
    if (!old)
        c->servers[c->n++] = (struct raft_server){.id = n->r.id, .voter = sim_roll(s, 4) == 0};
    else if (leave)
        *old = c->servers[--c->n];
    else
        old->voter = !old->voter;
}

/* The leader and whom it took in go on together, without whom it sent away; two leaders that change
 * servers at the same time meet different majorities this way. */
static void cut_between(struct sim *s, const struct node *leader, const struct node *changed)
{
    bool joined = raft_config_find(raft_configuration(leader->r.raft), &changed->r.id);
    uint64_t side = sim_roll(s, UINT64_C(1) << s->n) | UINT64_C(1) << sim_number(s, leader);
    uint64_t bit = UINT64_C(1) << sim_number(s, changed);
    cut_sides(s, leader == changed || joined ? side | bit : side & ~bit, false);
}

/* The operator adds, promotes, demotes and removes servers, one at a time, whatever goes on. */
static void change_servers(struct sim *s, struct node *n)
{
    if (wipe(s, n))
        return;
    for (size_t i = 0; i < s->n; i++) {
        struct node *leader = &s->nodes[i];
        if (!leader->up || raft_role(leader->r.raft) != RAFT_LEADER)
            continue;
        struct raft_config c = *raft_configuration(leader->r.raft);
        change_one(s, n, &c);
        int e = raft_config_voters(&c) ? replica_propose_config(&leader->r, sim_clock(s), &c) : -1;
        sim_note(s, "node %zu changes node %zu: %d, %zu voters of %zu", i, sim_number(s, n), e,
                 raft_config_voters(&c), c.n);
        s->changes += e >= 0;
        if (e >= 0 && s->settled < SETTLED && sim_roll(s, 3) == 0)
            cut_between(s, leader, n);
    }
}

/* One that does not know yet that its time is over, or `n`. */
static struct node *late_leader(struct sim *s, struct node *n)
{
    for (size_t i = 0; i < s->n; i++) {
        struct node *o = &s->nodes[i];
        if (o != n && o->up && raft_role(o->r.raft) == RAFT_LEADER)
            return o;
    }
    return n;
}

/* The worst moments are the first ones: nothing of its term is committed, another may still lead,
 * and the operator is at work already. */
void trouble_new_leader(struct sim *s, struct node *n)
{
    if (!s->chaos)
        return;
    s->choices = random_stream_fork(&s->ambushes);
    if (s->settled < SETTLED && sim_roll(s, 2))
        change_servers(s, &s->nodes[sim_roll(s, s->n)]);
    s->choices = random_stream_fork(&s->ambushes);
    if (sim_roll(s, 2))
        return;
    if (sim_roll(s, 4) == 0)
        cut_network(s);
    else
        cut_off(s, sim_roll(s, 3) ? late_leader(s, n) : n);
}

void trouble_make(struct sim *s)
{
    if (s->back_at == s->now)
        memset(s->cut, 0, sizeof(s->cut));
    if (random_stream_below(&s->faults, s->calm) == 0) {
        s->choices = random_stream_fork(&s->faults);
        break_something(s);
    }
    if (random_stream_below(&s->operator_actions, s->settled) == 0) {
        s->choices = random_stream_fork(&s->operator_actions);
        change_servers(s, &s->nodes[sim_decide(s, s->n)]);
    }
}
