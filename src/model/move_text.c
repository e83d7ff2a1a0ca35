// SPDX-License-Identifier: Apache-2.0
#include "model/move_text.h"

#include <errno.h>

#include "model/migration.h"

static const char *const wait_clauses[] = {
    [MOVE_WAIT_TURN] = "another move comes first",
    [MOVE_WAIT_LIMIT] = "the group's max_parallel allows no further instance to stop",
    [MOVE_WAIT_CLAIMS] = "CSI volumes still need the plugin",
    [MOVE_WAIT_USERS] = "other work still uses a volume",
    [MOVE_WAIT_VOLUME] = "a volume is not ready",
    [MOVE_WAIT_ROOM] = "no other node can take it",
    [MOVE_WAIT_TOGETHER] = "more instances have to stop together than max_parallel allows",
    [MOVE_WAIT_BLOCKED] = "a system job that the drain ignores uses a volume",
    [MOVE_WAIT_TRANSFER] = "the copy or the replacement has failed on another node",
};

const char *move_explain(const struct move *m, bool may_read)
{
    if (may_read && !isempty(m->reason))
        return m->reason;
    if (m->step == MOVE_PLANNED && m->wait == MOVE_WAIT_TURN && m->turned_back_at &&
        m->turned_back_at + REST_TIME > m->step_time)
        return "it has turned back, and pauses before the next attempt";
    if (m->leaves_volumes && m->step != MOVE_PLANNED && m->step != MOVE_ABANDONED &&
        m->step != MOVE_RETURNING && !uuid_is_zero(&m->target_id) &&
        !uuid_eq(&m->target_id, &m->source_id))
        return MOVE_TAKES_NAMESAKE;
    return m->step == MOVE_PLANNED && (size_t)m->wait < ARRAY_LEN(wait_clauses)
               ? wait_clauses[m->wait]
               : NULL;
}

const char *move_explain_cancellation(struct arena *a, const struct move *m)
{
    const struct alloc_metric *why = m->metrics;
    if (m->wait == MOVE_WAIT_LIMIT)
        return "too many other instances are down";
    if (why && why->quota_exhausted.n)
        return "its quota has no room for another instance";
    const char *rule =
        why && why->constraint_filtered.n ? why->constraint_filtered.items->key : NULL;
    return rule ? arena_printf(a, "its target is excluded by %s", rule) : "its target has no room";
}

const char *move_explain_excess(struct arena *a, const struct move_instance *i, int64_t count,
                                int64_t limit)
{
    if (limit < 1)
        return "its group has migrate.max_parallel = 0, so it stops at the drain's deadline";
    return arena_printf(
        a,
        "%lld instances of group \"%s\" of job \"%s\" have to stop together, but its "
        "migrate.max_parallel is %lld; raise that, or they stop at the drain's "
        "deadline",
        (long long)count, i->task_group, i->job_id, (long long)limit);
}

const char *move_explain_no_room(struct arena *a, const struct job *j, const struct task_group *g)
{
    return arena_printf(a,
                        "for group \"%s\" of job \"%s\": no node that can take the volume has "
                        "room for the group and meets its constraints",
                        g->name, j->id);
}

const char *move_explain_ignored_job(struct arena *a, const char *job_id)
{
    return arena_printf(
        a, "the drain ignores system job \"%s\", which uses it or a volume that goes with it",
        job_id);
}

const char *move_explain_restart(const struct move *m)
{
    return m->wait == MOVE_WAIT_LIMIT ? "a group's max_parallel has held it up"
                                      : "no other node can take it any more";
}

const char *move_explain_withdrawal(const struct move *m, const struct node *source,
                                    const char *known)
{
    if (m->cause != MOVE_DRAIN || !source || source->drain)
        return known ?: "it is no longer needed";
    if (source->last_drain && source->last_drain->status == DRAIN_COMPLETE)
        return m->reason ?: "the drain has ended without it";
    return "the drain was canceled";
}

const char *move_explain_stranding(struct arena *a, enum stranding cause, const char *node,
                                   const struct allocation *x)
{
    static const char *const fates[] = {
        [STRANDED_UNHEALTHY] = "is not healthy",
        [STRANDED_PREEMPTED] = "was preempted",
        [STRANDED_UNPLACED] = "has ended, and no other can start there",
    };
    if (cause == STRANDED_TARGET_DOWN)
        return "its target is down";
    if (cause != STRANDED_WITHOUT_DISK)
        return arena_printf(a, "its replacement on node %s %s", nonull(node), fates[cause]);
    const char *error = alloc_transfer_error(x), *detail = strstr(error, ": ");
    return arena_printf(a, MOVE_COPY_FAILED, nonull(node), detail ? detail + 2 : error);
}

const char *move_explain_no_return(struct arena *a, const char *failure, const struct move *back)
{
    const struct alloc_metric *m = back->metrics;
    if (m && m->constraint_filtered.n)
        return arena_printf(a, "%s, and it cannot return: its old node is excluded by %s",
                            nonull(failure), m->constraint_filtered.items->key);
    const char *why = back->wait == MOVE_WAIT_ROOM ? "its old node or its quota has no room"
                                                   : move_explain(back, true);
    return arena_printf(a, "%s, and %s cannot return%s%s", nonull(failure),
                        back->wait == MOVE_WAIT_VOLUME ? "its volume" : "it", why ? ": " : "",
                        nonull(why));
}

enum { LEFT_MAX = 20 }; /* At most this many volumes that stay are listed by name. */

int drain_note_left_volume(struct arena *a, const struct node *n, const struct volume *v,
                           const char *why, bool has_failed, struct drain_leftover_list *list)
{
    const char *key = DRAIN_LEFT "list truncated";
    if (++list->n <= LEFT_MAX)
        key = arena_printf(a, DRAIN_LEFT "%s (%.8s)", v->name, UUID_Z(&v->id));
    else
        why = arena_printf(a, "%zu more volumes; see `nomad volume status -node %.8s`",
                           list->n - LEFT_MAX, UUID_Z(&n->id));
    if (!key || !why || (has_failed && smap_set(a, &list->details, DRAIN_FAILED, "true") < 0))
        return -ENOMEM;
    return smap_set(a, &list->details, key, why);
}

int drain_note_other_copy(struct arena *a, const struct node *n, const struct host_volume *offer,
                          const struct volume *v, const struct node *own,
                          struct drain_leftover_list *list)
{
    if (v ? uuid_eq(&v->node_id, &n->id) : uuid_is_zero(&offer->id))
        return 0;
    if (!v)
        return drain_note_left_volume(a, n, &(struct volume){offer->id, .name = offer->name},
                                      "the servers have no record of it", false, list);
    if (!isempty(v->conflict))
        return drain_note_left_volume(a, n, v, v->conflict, true, list);
    const bool is_missing = volume_is_missing_on(v, own);
    const char *why = arena_printf(
        a, "its old copy has not been deleted, and the volume is %son node %s%s",
        is_missing ? "unavailable " : "", own ? nonull(own->name) : UUID_Z(&v->node_id),
        node_is_up(own) && !is_missing ? "" : ", so this may be the only copy");
    return drain_note_left_volume(a, n, v, why, is_missing, list);
}
