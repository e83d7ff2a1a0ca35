// SPDX-License-Identifier: Apache-2.0
#include "server/apply/disk_rules.h"

#include <errno.h>

#include "model/migration.h"
#include "model/work.h"
#include "state/homes.h"
#include "state/instances.h"

uint64_t disk_epoch(const struct disk_context *c)
{
    return MAX(state_epoch(c->snap), c->node->create_index + 1);
}

/* --- reports --- */

/* What the servers know about the subject of a report. */
struct subject {
    const struct allocation *alloc; /* It is NULL if the servers do not know it. */
    const struct job *job;          /* It is NULL if no job can be the report's. */
    struct instance identity;
    const struct instance *record;
};

/* A later namespace of the same name belongs to somebody else. A later job is the report's only if
 * the servers have lost their state since, and not merely purged the earlier one. */
static const struct job *find_job(const struct disk_context *c,
                                  const struct instance_report *report)
{
    const struct job *j = state_get_job(c->snap, nonull(report->ns), nonull(report->job_id));
    const struct namespace *ns = j ? state_get_namespace(c->snap, j->ns) : NULL;
    const bool is_same_namespace =
        ns && (!report->ns_index || !report->epoch || report->ns_index == ns->create_index);
    const char *name =
        alloc_name_of(c->arena, report->job_id, report->task_group, alloc_name_index(report->name));
    const bool is_after_purge = j && report->epoch && report->epoch >= state_epoch(c->snap) &&
                                j->create_index > report->generation;
    return is_same_namespace && !is_after_purge && node_in_pool(c->node, j->node_pool) && name &&
                   streq(name, report->name)
               ? j
               : NULL;
}

static struct subject find_subject(const struct disk_context *c,
                                   const struct instance_report *report)
{
    struct subject s = {state_get_alloc(c->snap, &report->alloc_id)};
    if (s.alloc) {
        const struct job *j = state_get_job(c->snap, s.alloc->ns, s.alloc->job_id);
        s.identity = instance_of_alloc(s.alloc);
        if (j && j->create_index == s.alloc->job_create_index &&
            uuid_eq(&s.alloc->node_id, &c->node->id))
            s.job = j;
    } else if ((s.job = find_job(c, report))) {
        const bool everywhere = job_runs_everywhere(s.job);
        s.identity = (struct instance){s.job->create_index,
                                       s.job->ns,
                                       s.job->id,
                                       report->task_group,
                                       report->name,
                                       everywhere ? c->node->id : (struct uuid){{0}},
                                       !everywhere && report->is_canary};
    }
    s.record = s.job ? state_get_instance(c->snap, &s.identity) : NULL;
    return s;
}

static const struct disk *find_named(const struct disk_context *c, const struct subject *s,
                                     const struct instance_report *report)
{
    const struct disk *d = s->record ? instance_find_disk(s->record, &report->alloc_id) : NULL;
    return d && uuid_eq(&d->node_id, &c->node->id) ? d : NULL;
}

/* Returns whether the servers may never have released the copy, but have lost their record of it.
 * A copy from before the upgrade has no epoch. */
static bool is_unconfirmed(const struct disk_context *c, const struct subject *s,
                           const struct instance_report *report)
{
    const struct disk *current = s->record ? s->record->disk : NULL;
    if (report->disk_status < DISK_CURRENT || report->disk_status > DISK_UNKNOWN ||
        (current && uuid_eq(&current->source, &report->alloc_id) &&
         report->generation < current->generation))
        return false;
    return report->disk_status == DISK_UNKNOWN ||
           (report->epoch ? report->epoch != disk_epoch(c) : !s->alloc);
}

/* A required disk outlasts a stop of its job and a lower count. */
static bool wants_disk(const struct subject *s)
{
    const struct task_group *g = s->job ? job_find_group(s->job, s->identity.task_group) : NULL;
    const int64_t index = alloc_name_index(s->identity.name);
    return g && disk_is_taken_over(g->ephemeral_disk) && index >= 0 &&
           (disk_is_required(g->ephemeral_disk) || (!s->job->stop && index < g->count)) &&
           !s->identity.is_canary && !instance_has_finished(s->record, s->job);
}

enum disk_status disk_status_of(const struct disk_context *c, const struct instance_report *report)
{
    const struct subject s = find_subject(c, report);
    const struct disk *d = find_named(c, &s, report);
    if (d && d != s.record->disk)
        return DISK_KEPT;
    if (d)
        return d->is_required ? DISK_REQUIRED : DISK_CURRENT;
    if (s.alloc && !alloc_terminal(s.alloc))
        return DISK_NONE;
    if (is_unconfirmed(c, &s, report))
        return wants_disk(&s) ? DISK_NONE : DISK_UNKNOWN;
    return DISK_RELEASED;
}

static void note_deletion(struct instance *i, const struct instance_report *report)
{
    if (i->disk && uuid_eq(&i->disk->id, &report->alloc_id)) {
        i->lost_id = report->alloc_id;
        i->loss = report->deletion;
    }
    instance_drop_disk(i, &report->alloc_id);
}

/* The newest copy wins, unless an allocation has been started with another one since, or is still
 * using it. A copy that only the snapshot knows of is kept only if its node reports it. */
static int recover_disk(const struct disk_context *c, const struct subject *s,
                        const struct instance_report *report, struct instance *i)
{
    const struct task_group *g = job_find_group(s->job, i->task_group);
    struct disk *d = (struct disk *)instance_find_disk(i, &report->alloc_id);
    const bool is_in_use = report->is_in_use && s->alloc && !alloc_terminal(s->alloc) &&
                           uuid_is_zero(&s->alloc->next_allocation);
    const struct disk *rival = i->disk;
    const bool is_displaceable =
        !rival || rival->is_recovered || rival->generation < snap_restored(c->snap);
    /* A kept copy can be younger than the disk with which its instance has gone on. */
    const uint64_t generation = report->was_passed_over ? 1 : report->generation;
    const bool wins =
        is_displaceable && (is_in_use || (!d && (!rival || rival->generation < generation)));
    const bool is_new = !d;
    if (is_new && !(d = arena_new_of(c->arena, struct disk)))
        return -ENOMEM;
    if (is_new)
        *d = (struct disk){report->alloc_id, c->node->id, c->node->name,
                           report->tasks,    generation,  .is_recovered = true};
    d->epoch = disk_epoch(c);
    if (!wins)
        return is_new ? instance_keep_disk(c->arena, i, d, DISK_LOSS_UNTRACKED, c->now) : 0;
    d->is_required |= g && disk_is_required(g->ephemeral_disk);
    d->is_recovered = !is_in_use;
    if (is_in_use)
        d->generation = snap_index(c->snap);
    const bool keeps_rival = rival && rival->epoch >= state_epoch(c->snap);
    return instance_replace_disk(c->arena, i, d, keeps_rival ? DISK_LOSS_DISPLACED : NULL, c->now);
}

/* Only the first report after a restore can bring a result, and only for the very same work. */
static bool recovers_result(const struct disk_context *c, const struct subject *s,
                            const struct instance_report *report)
{
    return !s->alloc && c->node->owes_instance_reports && job_type_is_batch(s->job->type) &&
           report->finished_job_index == job_work_index(s->job, s->identity.task_group) &&
           job_find_group(s->job, s->identity.task_group) && !instance_is_over(s->record, s->job);
}

int disk_apply_report(const struct disk_context *c, const struct instance_report *report,
                      struct instance **ret)
{
    const struct subject s = find_subject(c, report);
    const struct disk *named = find_named(c, &s, report);
    const bool is_deleted = named && !isempty(report->deletion);
    const bool is_recovered = isempty(report->deletion) && is_unconfirmed(c, &s, report) &&
                              (named ? named->epoch != disk_epoch(c) : wants_disk(&s));
    const bool has_finished = s.job && recovers_result(c, &s, report);
    const bool is_confirmed = named && named->epoch != disk_epoch(c);
    *ret = NULL;
    if (!is_deleted && !is_recovered && !has_finished && !is_confirmed)
        return 0;
    struct instance *i = model_copy(&instance_schema, c->arena, s.record ?: &s.identity);
    if (!i)
        return -ENOMEM;
    if (has_finished) {
        i->alloc_id = report->alloc_id;
        i->result = RESULT_FINISHED;
        i->stop_reason = STOP_NONE;
        i->job_version = s.job->version;
        i->job_modify_index = s.job->job_modify_index;
    } else if (is_deleted) {
        note_deletion(i, report);
    } else if (!is_recovered) {
        ((struct disk *)instance_find_disk(i, &report->alloc_id))->epoch = disk_epoch(c);
    } else if (recover_disk(c, &s, report, i) < 0) {
        return -ENOMEM;
    }
    *ret = i;
    return 0;
}

/* --- disks without a job --- */

int disk_note_unclaimed(const struct disk_context *c, const struct instance_report *report,
                        struct objs *list)
{
    enum { DISKS_MAX = 256, BYTES_MAX = 2048 };
    const bool is_unclaimed =
        isempty(report->deletion) && disk_status_of(c, report) == DISK_UNKNOWN;
    size_t k = 0;
    while (k < list->n &&
           !uuid_eq(&((struct instance_report *)list->items[k])->alloc_id, &report->alloc_id))
        k++;
    if (is_unclaimed == (k < list->n) ||
        (is_unclaimed &&
         (list->n >= DISKS_MAX || model_encoded_size(&instance_report_schema, report) > BYTES_MAX)))
        return 0;
    struct objs changed = {0};
    for (size_t i = 0; i < list->n; i++)
        if (i != k && objs_add(c->arena, &changed, list->items[i]) < 0)
            return -ENOMEM;
    if (is_unclaimed && objs_add(c->arena, &changed, (void *)report) < 0)
        return -ENOMEM;
    *list = changed;
    return 1;
}

/* --- claims --- */

static const struct allocation *find_claimant(const struct disk_context *c, const struct uuid *id)
{
    const struct allocation *x = state_get_alloc(c->snap, id);
    const struct job *j = x ? state_get_job(c->snap, x->ns, x->job_id) : NULL;
    return j && j->create_index == x->job_create_index && uuid_eq(&x->node_id, &c->node->id) ? x
                                                                                             : NULL;
}

/* An allocation whose disk an operator has displaced is about to be replaced. Its directory has a
 * kept copy, and cannot take another disk. */
static bool may_claim(const struct disk_context *c, const struct allocation *x)
{
    if (!x || alloc_terminal(x) || x->client_status == ALLOC_UNKNOWN)
        return false;
    const struct instance *i = alloc_should_migrate(x) ? state_instance_of(c->snap, x) : NULL;
    const struct disk *own = i ? instance_find_disk(i, &x->id) : NULL;
    return !own || own == i->disk;
}

static bool requires_disk(const struct allocation *x, const struct disk *d)
{
    const struct task_group *g = job_find_group(x->job, x->task_group);
    return d->is_required || (g && disk_is_required(g->ephemeral_disk));
}

/* Returns why the allocation cannot get the disk from another node, or NULL. */
static const char *find_obstacle(const struct disk_context *c, const struct allocation *x,
                                 const struct disk *d)
{
    const struct node *from = state_get_node(c->snap, &d->node_id);
    if (!from || from->status == NODE_DOWN)
        return "its node is down";
    if (!alloc_wants_data(x) && !d->is_required)
        return DISK_NOT_MIGRATING;
    /* A node that may return gets a failing transfer's time, unless that prolongs an outage. */
    const struct allocation *holder = state_get_alloc(c->snap, &d->id);
    const bool was_serving = holder && alloc_has_started(holder) && alloc_end(holder) == END_NONE;
    return node_is_away(from) && (was_serving || requires_disk(x, d)) ? "its node is disconnected"
                                                                      : NULL;
}

/* Returns whether the allocation was stopped while its node was up, even if the node has not
 * reported its end. A drain also gives up those that were running when their node went away. */
static bool was_stopped_in_time(const struct disk_context *c, const struct allocation *x,
                                const struct node *n)
{
    return x->client_status == ALLOC_COMPLETE ||
           (snap_entry_version(c->snap) >= MOVE_FORMAT && x->client_status == ALLOC_LOST &&
            x->stop_time && x->stop_time < n->status_updated_at * NSEC_SEC);
}

/* A drain's transfer lasts until the deadline, whichever allocation or agent continues it. So does
 * the wait of a group that is never replaced. A node that has just sent the allocation's volumes is
 * about to report again. After a cancel, the wait lasts as long as the move keeps its home. */
static bool waits_for_drain(const struct disk_context *c, const struct allocation *x,
                            const struct disk *d)
{
    const struct node *from = state_get_node(c->snap, &d->node_id);
    const struct task_group *g = job_find_group(x->job, x->task_group);
    const struct allocation *holder = state_get_alloc(c->snap, &d->id);
    const bool has_left = holder && alloc_has_left(holder);
    const bool has_sent =
        has_left && group_has_host_volume(g) && c->now < x->create_time + CLIENT_REPORT_TIME;
    const bool has_stopped = has_left && from && was_stopped_in_time(c, holder, from);
    const struct move *m =
        has_stopped && !from->drain ? state_move_of_alloc(c->snap, holder) : NULL;
    return from && alloc_wants_data(x) &&
           (has_sent || (m && m->cause == MOVE_DRAIN && m->keeps_home) ||
            (drain_has_time(from, c->now) && (has_stopped || group_forbids_replacement(g))));
}

/* Returns the last allocation that has had the instance's disk at its home, or NULL. One that ran
 * beside the healthy one, as beside a canary, has stopped before it and had other data. */
static const struct allocation *find_last_at_home(const struct disk_context *c,
                                                  const struct instance *i)
{
    const struct allocation *last = state_get_alloc(c->snap, &i->healthy_id);
    const struct node *home = last ? state_get_node(c->snap, &last->node_id) : NULL;
    struct state_iter it;
    if (!home || !state_node_is_home(c->snap, home, NULL, c->now))
        return NULL;
    const nsec_t left_at = last->stop_time ?: last->modify_time;
    state_allocs_by_node(&it, c->snap, &home->id);
    for (const struct allocation *x; (x = state_next(&it));)
        if (x->create_index > last->create_index && !(x->stop_time && x->stop_time < left_at) &&
            state_instance_of(c->snap, x) == i &&
            (alloc_has_started(x) || instance_find_disk(i, &x->id) ||
             uuid_eq(&i->disk->source, &x->id)))
            last = x;
    return last;
}

struct fallback {
    struct disk *disk;
    bool is_better; /* The current disk does not descend from it. */
};

/* The allocation may be NULL. Its node may have deleted the copy since. */
static struct fallback fall_back_to(const struct disk_context *c, const struct allocation *x,
                                    const struct instance *i, const struct allocation *old)
{
    if (!old || uuid_eq(&old->node_id, &i->disk->node_id))
        return (struct fallback){0};
    const struct disk *kept = instance_find_disk(i, &old->id);
    struct disk *d = kept ? model_copy(&disk_schema, c->arena, kept)
                          : disk_of_alloc(c->arena, old, old->create_index, i->disk->epoch);
    const bool is_ancestor = i->disk->origin <= old->create_index;
    if (d && !kept && is_ancestor)
        d->origin = i->disk->origin;
    const bool is_reachable = d && (uuid_eq(&d->node_id, &x->node_id) || !find_obstacle(c, x, d));
    return is_reachable ? (struct fallback){d, !is_ancestor} : (struct fallback){0};
}

/* A moved disk is provisional until its holder has been healthy. Returns the copy that the last
 * move has left behind, or else the one at the instance's home, if the allocation can get it. */
static struct fallback find_fallback(const struct disk_context *c, const struct allocation *x,
                                     const struct instance *i)
{
    const struct allocation *holder = i->disk ? state_get_alloc(c->snap, &i->disk->id) : NULL;
    if (!holder || x->job->type != JOB_SERVICE || holder == x ||
        snap_entry_version(c->snap) < MOVE_FORMAT || requires_disk(x, i->disk) ||
        alloc_was_healthy(holder) || uuid_eq(&i->healthy_id, &holder->id))
        return (struct fallback){0};
    const struct allocation *old = state_get_alloc(c->snap, &holder->previous_allocation);
    const bool has_copy = old && alloc_has_left(old) &&
                          (instance_find_disk(i, &old->id) || uuid_eq(&i->disk->source, &old->id));
    const struct fallback last = fall_back_to(c, x, i, has_copy ? old : NULL);
    const struct fallback at_home = fall_back_to(c, x, i, find_last_at_home(c, i));
    return at_home.is_better || !last.disk ? at_home : last;
}

/* An instance that has returned to its old disk does not wait long for its replacement's. */
static bool prefers_fallback(const struct disk_context *c, const struct allocation *x,
                             struct fallback f)
{
    return uuid_eq(&f.disk->node_id, &x->node_id) &&
           (f.is_better ||
            (alloc_transfer_error(x) && c->now >= alloc_transfer_failing_since(x) + REST_TIME));
}

static struct disk_order order_for_disk(const struct disk_context *c, const struct allocation *x,
                                        const struct instance *i)
{
    struct disk *d = i->disk;
    const struct allocation *holder = state_get_alloc(c->snap, &d->id);
    const bool is_local = uuid_eq(&d->node_id, &x->node_id);
    struct disk_order o = {DISK_TAKE, d, requires_disk(x, d), .lost_id = i->lost_id,
                           .loss = i->loss};
    if (!is_local && (o.reason = find_obstacle(c, x, d))) {
        o.action = o.is_required || waits_for_drain(c, x, d) ? DISK_WAIT : DISK_GIVE_UP;
    } else if (!is_local && holder && !alloc_client_terminal(holder)) {
        o.action = DISK_WAIT;
        o.reason = alloc_terminal(holder) ? "it has yet to stop" : "it is back with its node";
    }
    if (is_local)
        return o;
    const struct fallback f = find_fallback(c, x, i);
    if (f.disk && (o.action == DISK_GIVE_UP || prefers_fallback(c, x, f)))
        return (struct disk_order){DISK_TAKE, f.disk};
    return o;
}

struct disk_order disk_order_for(const struct disk_context *c, const struct uuid *alloc_id)
{
    const struct allocation *x = find_claimant(c, alloc_id);
    const struct instance *i = x ? state_instance_of(c->snap, x) : NULL;
    const struct disk *own = i ? instance_find_disk(i, alloc_id) : NULL;
    const char *doubt = state_awaits_instance_reports(c->snap, c->now)
                            ? "nodes have yet to report their disks after the restore of a snapshot"
                            : NULL;
    if (own && own == i->disk)
        return (struct disk_order){DISK_OWN, i->disk, own->is_required, doubt};
    if (!may_claim(c, x))
        return (struct disk_order){DISK_WAIT, .reason = "the servers do not expect it to run"};
    if (doubt)
        return (struct disk_order){DISK_WAIT, .reason = doubt};
    if (i && i->disk)
        return order_for_disk(c, x, i);
    struct disk *lost = i && i->loss ? arena_new_of(c->arena, struct disk) : NULL;
    if (lost)
        lost->id = i->lost_id;
    return (struct disk_order){lost ? DISK_GIVE_UP : DISK_START, lost,
                               .reason = lost ? i->loss : NULL};
}

/* An allocation whose own directory has vanished claims its disk again, with a loss. */
int disk_apply_claim(const struct disk_context *c, const struct disk_claim *claim,
                     struct instance **ret)
{
    const struct allocation *x = find_claimant(c, &claim->alloc_id);
    const bool has_loss = !isempty(claim->loss);
    *ret = NULL;
    if (claim->is_query || !may_claim(c, x) || state_awaits_instance_reports(c->snap, c->now))
        return 0;
    const struct instance identity = instance_of_alloc(x);
    const struct instance *record = state_get_instance(c->snap, &identity) ?: &identity;
    struct disk *fallback = find_fallback(c, x, record).disk;
    const bool falls_back = fallback && uuid_eq(&claim->source, &fallback->id);
    const struct disk *source = falls_back ? fallback : record->disk;
    if (!uuid_eq(&claim->source, source ? &source->id : &record->lost_id) ||
        (source ? has_loss && requires_disk(x, source) : claim->is_takeover))
        return 0;
    struct instance *i = model_copy(&instance_schema, c->arena, record);
    struct disk *d = disk_of_alloc(c->arena, x, snap_index(c->snap), disk_epoch(c));
    const bool is_left_behind = has_loss && !claim->is_source_gone;
    if (!i || !d ||
        (falls_back &&
         instance_replace_disk(c->arena, i, fallback, "its move has failed", c->now) < 0) ||
        instance_replace_disk(c->arena, i, d, is_left_behind ? claim->loss : NULL, c->now) < 0)
        return -ENOMEM;
    const bool has_data = claim->is_takeover && !has_loss;
    d->source = has_data ? claim->source : (struct uuid){{0}};
    if (snap_entry_version(c->snap) >= MOVE_FORMAT)
        d->origin = has_loss ? x->create_index : has_data && source ? source->origin : 0;
    if (has_loss || !falls_back) {
        i->lost_id = has_loss ? claim->source : record->lost_id;
        i->loss = has_loss ? claim->loss : record->loss;
    }
    if (uuid_is_zero(&i->alloc_id))
        i->alloc_id = x->id;
    *ret = i;
    return 0;
}
