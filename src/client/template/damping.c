// SPDX-License-Identifier: Apache-2.0
#include "client/template/damping.h"

#define WAIT_MARGIN (10 * NSEC_SEC)
#define WAIT_MAX (5 * NSEC_MIN)

/* Instances also come and go for reasons of their own, so a reader that is not among them needs
 * more evidence of a loop. */
static nsec_t end_of_wait(const struct damping *d, const struct damped_member *m)
{
    return m->returns >= (d->lists_reader ? 1 : 3)
               ? m->missing_since + MIN(2 * m->longest_absence + WAIT_MARGIN, WAIT_MAX)
               : 0;
}

static void update_member(struct damped_member *m, bool is_listed, nsec_t disrupted_at, nsec_t now)
{
    if (is_listed && m->missing_since) {
        m->returns += disrupted_at > m->returned_at;
        m->returned_at = now;
        m->longest_absence = MAX(m->longest_absence, now - m->missing_since);
    }
    m->missing_since = is_listed ? 0 : m->missing_since ?: now;
}

/* The old members and the IDs are both sorted, so one pass merges them. */
void damping_update(struct damping *d, const member_ids *ids, nsec_t now)
{
    typeof(d->members) merged = {0};
    if (vec_reserve(&merged, d->members.n + ids->n + 1) < 0)
        return;
    for (size_t old = 0, i = 0; old < d->members.n || i < ids->n;) {
        const bool is_new =
            old == d->members.n || (i < ids->n && ids->items[i] < d->members.items[old].id);
        struct damped_member m = {0};
        if (is_new)
            m.id = ids->items[i];
        else
            m = d->members.items[old++];
        const bool is_listed = i < ids->n && ids->items[i] == m.id;
        i += is_listed;
        update_member(&m, is_listed, d->disrupted_at, now);
        if (is_listed || now - m.missing_since < DAMPING_MEMORY)
            merged.items[merged.n++] = m;
    }
    vec_free(&d->members);
    d->members = merged;
}

nsec_t damping_deadline(const struct damping *d)
{
    nsec_t until = INT64_MAX;
    for (size_t i = 0; i < d->members.n; i++) {
        const struct damped_member *m = &d->members.items[i];
        if (!m->missing_since && !m->is_rendered && !m->returned_at)
            return 0; /* It is a new member. */
        if (m->missing_since && m->is_rendered)
            until = MIN(until, end_of_wait(d, m));
    }
    return until;
}

void damping_rendered(struct damping *d)
{
    for (size_t i = 0; i < d->members.n; i++)
        d->members.items[i].is_rendered = !d->members.items[i].missing_since;
}

struct damping *damping_free(struct damping *d)
{
    if (d)
        vec_free(&d->members);
    free(d);
    return NULL;
}
