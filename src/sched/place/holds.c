// SPDX-License-Identifier: Apache-2.0
#include "sched/place/holds.h"

#include <errno.h>

#include "state/moves.h"

static void write_key(struct buf *key, uint64_t job_create_index, const char *name, bool is_canary,
                      const struct uuid *node)
{
    const uint64_t head[] = {job_create_index, is_canary};
    buf_add(key, head, sizeof(head));
    buf_add(key, node ?: &(struct uuid){{0}}, sizeof(*node));
    buf_addz(key, nonull(name));
}

struct hold *hold_find(const struct ledger *l, const struct job *j, const struct place_request *q)
{
    const bool is_per_node = job_runs_everywhere(j);
    cleanup_buf struct buf key = {0};
    if (!l->holds.n || (is_per_node && !q->node))
        return NULL;
    write_key(&key, j->create_index, q->name, q->canary && !is_per_node,
              is_per_node ? &q->node->id : NULL);
    return key.failed ? NULL : map_get(&l->holds, buf_str(&key));
}

static void drop_parts(struct ledger *l, struct hold *h)
{
    for (size_t i = 0; i < ARRAY_LEN(h->parts); i++)
        if (h->parts[i])
            ledger_undo_part(l, take_ptr(h->parts[i]));
}

/* The first part is the new allocation. The second is the stop or the room of the old one. */
static int claim_parts(struct ledger *l, struct hold *h, bool with_first)
{
    const struct reservation *r = h->reservation;
    struct allocation x = {.id = r->id,
                           .node_id = r->node_id,
                           .ns = r->ns,
                           .name = r->name,
                           .job_id = r->job_id,
                           .task_group = r->task_group,
                           .job = (struct job *)(uintptr_t)state_job_of_reservation(l->snap, r),
                           .resources = r->resources};
    const enum claim_kind kind =
        r->is_way_back && r->replaces_running ? CLAIM_MEMBER : CLAIM_PLACEMENT;
    h->is_member = x.job;
    if (with_first && !(h->parts[0] = ledger_claim_part(l, &x, x.job ? kind : CLAIM_ROOM)))
        return -ENOMEM;
    if (r->is_way_back                      ? with_first
        : r->replaces_running && with_first ? !x.job
                                            : !r->previous_resources)
        return 0;
    x.node_id = r->previous_node_id;
    x.resources = r->previous_resources ?: r->resources;
    x.client_status = ALLOC_RUNNING;
    h->parts[1] =
        ledger_claim_part(l, &x, r->replaces_running && with_first ? CLAIM_STOP : CLAIM_ROOM);
    return h->parts[1] ? 0 : -ENOMEM;
}

void hold_lift(struct ledger *l, struct hold *h)
{
    if (!uuid_is_zero(&h->placed))
        map_del(&l->used_holds, uuid_key(&h->placed));
    h->placed = (struct uuid){{0}};
    drop_parts(l, h);
}

/* Without memory, the hold stays lifted until its next change. */
static void on_claim_released(struct ledger *l, const struct uuid *placed)
{
    struct hold *h = map_get(&l->used_holds, uuid_key(placed));
    if (!h)
        return;
    hold_lift(l, h);
    (void)claim_parts(l, h, true);
}

int hold_restore(struct ledger *l, struct hold *h, const struct allocation *placed)
{
    if (!placed)
        return claim_parts(l, h, true);
    h->placed = placed->id;
    l->on_claim_released = on_claim_released;
    const bool keeps_way_back = !uuid_eq(&placed->node_id, &h->reservation->previous_node_id);
    return map_put(&l->used_holds, uuid_key(&h->placed), h, NULL)
               ?: keeps_way_back ? claim_parts(l, h, false)
                                 : 0;
}

int ledger_reservation(struct ledger *l, const struct reservation *r, bool exists)
{
    cleanup_buf struct buf key = {0};
    write_key(&key, r->job_create_index, r->name, r->is_canary,
              r->is_per_node ? &r->node_id : NULL);
    struct hold *h =
        key.failed ? NULL : map_get_or_create_str(&l->holds, buf_str(&key), sizeof(*h));
    if (!h)
        return -ENOMEM;
    if (!exists) {
        hold_lift(l, h);
        free(map_del(&l->holds, buf_str(&key)));
        return 0;
    }
    ledger_release(l, &r->id); /* The placer's answer has been claimed under this ID until now. */
    drop_parts(l, h);
    h->reservation = r;
    return claim_parts(l, h, uuid_is_zero(&h->placed));
}
