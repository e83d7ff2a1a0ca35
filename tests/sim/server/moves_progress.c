// SPDX-License-Identifier: Apache-2.0
/* Checks that a move in server_moves does not keep its services down while nothing happens. Such a
 * move ends by a timeout after five or ten minutes, so the checks at rest would accept it. */
#include "state/moves.h"
#include "tests/sim/server/moves.h"
#include "tests/sim/server/moves_hosts.h"

#define LONGEST_IDLE_TIME (2 * NSEC_MIN)

static bool was_up_since(const struct world *w, const struct uuid *node_id, nsec_t time)
{
    const struct host *h = world_find_host(w, node_id);
    return h && host_facts.down_at[h->number] < time;
}

/* Returns whether a transfer, a node's report or an operator has the next turn. A volume may
 * also have been deleted in the very last entry. */
static bool has_busy_volume(const struct snap *snap, const struct move *m)
{
    OBJS_FOR (const struct move_volume, each, m->volumes) {
        const struct volume *v = state_get_volume(snap, &each->id);
        if (!v || !isempty(v->unfinished) || v->unconfirmed)
            return true;
    }
    return false;
}

static const struct reservation *find_reservation(const struct snap *snap, const struct move *m)
{
    struct state_iter it;
    state_reservations_by_node(&it, snap, &m->target_id);
    for (const struct reservation *r; (r = state_next(&it));)
        if (uuid_eq(&r->owner_id, &m->id) && !r->is_per_node)
            return r;
    return NULL;
}

void moves_check_progress(struct host *h, const struct snap *snap)
{
    struct world *w = h->w;
    const nsec_t since = w->v.now - LONGEST_IDLE_TIME;
    struct state_iter it;
    for (size_t i = 0; i < HOSTS; i++)
        if (!w->hosts[i].alive)
            host_facts.down_at[i] = w->v.now;
    state_moves_by_source(&it, snap, &h->id);
    for (const struct move *m; (m = state_next(&it));) {
        if ((m->step != MOVE_COPYING && m->step != MOVE_STARTING) || !m->volumes.n ||
            MAX(m->step_time, host_facts.restored_at) > since ||
            !was_up_since(w, &m->source_id, since) || !was_up_since(w, &m->target_id, since) ||
            has_busy_volume(snap, m))
            continue;
        /* The last transfer may just have ended. */
        const struct move_volume *first = m->volumes.items[0];
        const struct volume *v = state_get_volume(snap, &first->id);
        const struct reservation *r =
            v && v->modify_time > since ? NULL : find_reservation(snap, m);
        if (r)
            world_fail(w, "moves: %s is down, and move %.8s has been idle for minutes while %s",
                       r->name, UUID_Z(&m->id), enum_text(&move_step_texts, m->step));
    }
}
