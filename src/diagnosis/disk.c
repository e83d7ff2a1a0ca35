// SPDX-License-Identifier: Apache-2.0
#include "diagnosis/disk.h"

#include "diagnosis/failure.h"
#include "model/migration.h"
#include "state/instances.h"

/* A node that is up usually hands over a disk within this time. */
#define HANDOVER_GRACE NSEC_MIN
enum { KEPT_CAUSES_MAX = 4 };

static const char *disk_command(struct diagnoser *d, const char *verb, const struct instance *i,
                                const struct disk *disk)
{
    return phrase(d, "%s %.8s", cause_command(d, verb, i->ns, i->job_id), UUID_Z(&disk->id));
}

/* --- required disks --- */

static bool is_required_by(const struct allocation *x, const struct disk *disk)
{
    const struct task_group *g = job_find_group(x->job, x->task_group);
    return disk->is_required || (g && disk_is_required(g->ephemeral_disk));
}

static void advise_release(struct diagnoser *d, struct cause *c, const struct instance *i)
{
    const struct disk *kept = i->kept.n ? i->kept.items[i->kept.n - 1] : NULL;
    if (!d->in.is_detailed)
        return;
    c->advice = phrase(d, "To start with an empty disk instead, give the data up with `%s`.",
                       disk_command(d, "disk release", i, i->disk));
    if (kept)
        c->advice = phrase(d, "To start with the copy that was kept last, run `%s`. %s",
                           disk_command(d, "disk restore", i, kept), c->advice);
}

/* Returns the event with which the node says that it cannot get the disk now, or NULL. */
static const struct task_event *find_wait_event(const struct allocation *x)
{
    const struct task_event *last = NULL;
    if (!x->task_states.n)
        return NULL;
    OBJS_FOR (const struct task_event, e, task_at(x, 0).state->events)
        if (!streq(e->type, "Alloc Unhealthy") && !streq(e->type, "Restarting") &&
            !streq(e->type, "Terminated"))
            last = e;
    const char *message = last ? nonull(last->display_message) : "";
    return has_prefix(message, ALLOC_AWAITS_DATA " of allocation") ||
                   has_prefix(message, ALLOC_TRANSFER_FAILED)
               ? last
               : NULL;
}

/* Returns NULL if only the disk's last user has yet to stop, which is a part of every move. */
static const char *obstacle_from_event(struct diagnoser *d, const struct allocation *x,
                                       const struct disk *disk, const struct task_event *e)
{
    const struct allocation *holder = state_get_alloc(d->in.snap, &disk->id);
    if (!e || (holder && holder != x && !alloc_client_terminal(holder)))
        return NULL;
    const char *reason = strstr(e->display_message, ": ");
    return phrase_quote(d, reason ? reason + 2 : e->display_message);
}

struct cause *disk_wait_cause(struct diagnoser *d, const struct allocation *x)
{
    const struct instance *i =
        x->client_status == ALLOC_PENDING ? state_instance_of(d->in.snap, x) : NULL;
    if (!i || !i->disk || !is_required_by(x, i->disk))
        return NULL;
    const struct node *n = state_get_node(d->in.snap, &i->disk->node_id);
    const struct task_event *e = find_wait_event(x);
    const bool is_away = !n || node_is_away(n);
    const char *why = !n ? "that node has been removed"
                      : is_away
                          ? phrase(d, "that node is %s", enum_text(&node_status_texts, n->status))
                          : obstacle_from_event(d, x, i->disk, e);
    if (!why)
        return NULL;
    struct cause *c =
        cause_new(d, CAUSE_DISK_REQUIRED,
                  "instance %s cannot start without its ephemeral disk %.8s on node \"%s\": %s",
                  nonull(i->name), UUID_Z(&i->disk->id), nonull(i->disk->node_name), why);
    c->time = e ? e->time : 0;
    if (!is_away && time_since(d, x, x->create_time) < HANDOVER_GRACE)
        c->health = DIAGNOSIS_PROGRESSING;
    cause_add_evidence(d, c, "it starts by itself as soon as it gets the data");
    advise_release(d, c, i);
    if (n && is_away)
        cause_suggest_for_node(d, c, "node why", n);
    if (!c->command)
        cause_suggest(d, c, "disk list", i->ns, i->job_id);
    return c;
}

bool disk_explain_absence(struct diagnoser *d, struct cause *c, const struct allocation *x)
{
    const struct task_group *g = job_find_group(x->job, x->task_group);
    const struct instance *i =
        g && disk_is_required(g->ephemeral_disk) ? state_instance_of(d->in.snap, x) : NULL;
    if (!i || !i->disk || !uuid_eq(&i->disk->id, &x->id))
        return false;
    cause_add_evidence(d, c,
                       "instance %s is not replaced, because it requires its ephemeral disk %.8s "
                       "on that node",
                       nonull(i->name), UUID_Z(&x->id));
    advise_release(d, c, i);
    return true;
}

void disk_add_waiting_instances(struct diagnoser *d, struct cause *c, const struct node *n)
{
    struct state_iter it;
    state_instances_by_node(&it, d->in.snap, &n->id);
    for (const struct instance *i; d->in.is_detailed && (i = state_next(&it));) {
        const struct allocation *x = state_get_alloc(d->in.snap, &i->alloc_id);
        if (x && i->disk && !alloc_terminal(x) && is_required_by(x, i->disk))
            cause_add_evidence(d, c, "an instance of %s waits for its ephemeral disk on this node",
                               phrase_job(d, i->ns, i->job_id));
    }
}

/* --- kept copies --- */

static void add_expiry(struct diagnoser *d, struct cause *c, const struct disk *kept)
{
    cleanup_buf struct buf date = {0};
    const nsec_t expiry = disk_expiry(kept, state_get_node(d->in.snap, &kept->node_id));
    if (!expiry) {
        cause_add_evidence(d, c, "the copy expires %d hours after its node has returned",
                           (int)(DISK_KEEP_TIME / NSEC_HOUR));
        return;
    }
    time_format_rfc3339(&date, expiry / NSEC_SEC * NSEC_SEC);
    cause_add_evidence(d, c, "the copy expires at %s (%s)", nonull(date.p), phrase_due(d, expiry));
}

enum kept_kind {
    KEPT_LOST,    /* The instance has gone on without these data. */
    KEPT_OLDER,   /* A newer copy was reported after a restore. */
    KEPT_UNKNOWN, /* It was reported after a restore, and may be older or newer than the disk. */
};

/* A copy that had been kept before the restore has the generation 1. A claim gives the instance's
 * disk a new generation, which says nothing about the age of its data. */
static enum kept_kind classify_kept_copy(const struct instance *i, const struct disk *kept)
{
    if (kept->generation == 1)
        return KEPT_LOST;
    if (streq(kept->loss, DISK_LOSS_DISPLACED))
        return KEPT_OLDER;
    if (!streq(kept->loss, DISK_LOSS_UNTRACKED))
        return KEPT_LOST;
    return i->disk && i->disk->is_recovered && kept->generation < i->disk->generation
               ? KEPT_OLDER
               : KEPT_UNKNOWN;
}

static struct cause *kept_copy_cause(struct diagnoser *d, const struct instance *i,
                                     const struct disk *kept)
{
    const enum kept_kind kind = classify_kept_copy(i, kept);
    struct cause *c =
        kind == KEPT_LOST
            ? cause_new(
                  d, CAUSE_DISK_KEPT,
                  "instance %s went on without its ephemeral disk %.8s, which node \"%s\" keeps",
                  nonull(i->name), UUID_Z(&kept->id), nonull(kept->node_name))
            : cause_new(d, CAUSE_DISK_KEPT,
                        "node \"%s\" keeps %s copy %.8s of the ephemeral disk of instance %s",
                        nonull(kept->node_name), kind == KEPT_OLDER ? "an older" : "another",
                        UUID_Z(&kept->id), nonull(i->name));
    c->group = i->task_group;
    c->node_id = kept->node_id;
    c->node_name = kept->node_name;
    c->time = kept->lost_at;
    cause_add_evidence(d, c, "the reason at that time: %s", phrase_quote(d, kept->loss));
    add_expiry(d, c, kept);
    const struct job *j = state_get_job(d->in.snap, i->ns, i->job_id);
    const struct task_group *g = job_find_group(j, i->task_group);
    if (!g || !disk_is_taken_over(g->ephemeral_disk)) {
        c->advice = "A restore needs a version of the group with a sticky or migrating disk.";
        return c;
    }
    if (kind != KEPT_LOST) {
        c->advice = kind == KEPT_OLDER ? "A restore would take the instance back to older data."
                                       : phrase(d,
                                                "This copy may be older than the instance's "
                                                "present data. Look at both before you run `%s`.",
                                                disk_command(d, "disk restore", i, kept));
        cause_suggest(d, c, "disk list", i->ns, i->job_id);
        return c;
    }
    c->advice =
        instance_is_over(i, j)
            ? "A restore keeps these data for the job's next version."
            : "A restore restarts the instance with these data, and keeps its present ones.";
    c->command = disk_command(d, "disk restore", i, kept);
    return c;
}

void disk_add_kept_copies(struct diagnoser *d, const struct job *j, struct diagnosis *out)
{
    struct state_iter it;
    struct cause *last = NULL;
    int64_t n = 0;
    state_instances_by_job(&it, d->in.snap, j);
    for (const struct instance *i; d->in.is_detailed && (i = state_next(&it));)
        OBJS_FOR (const struct disk, kept, i->kept)
            if (!state_disk_is_missing(d->in.snap, kept) && n++ < KEPT_CAUSES_MAX)
                list_append(d, &out->causes, last = kept_copy_cause(d, i, kept));
    if (n > KEPT_CAUSES_MAX)
        cause_add_evidence(d, last, "the job has %lld kept copies, which `%s` shows", (long long)n,
                           cause_command(d, "disk list", j->ns, j->id));
}
