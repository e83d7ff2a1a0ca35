// SPDX-License-Identifier: Apache-2.0
/* Keeps a mount for each claim of this node while its allocation exists. Mounting needs the
 * leader's confirmation. Unmounting depends only on the allocation, and works without servers. */
#include <errno.h>

#include "client/csi/mount.h"

/* An unused mount keeps a stopping plugin running for this long. After a reboot, nothing is
 * mounted any more, and its claim waits this long for a plugin to clean up. The record stays until
 * one has. */
#define UNDO_TIMEOUT (30 * NSEC_SEC)
/* Tasks that start together share one check. A new mount is often ready before its first task. */
#define FIRST_CHECK_VALIDITY (5 * NSEC_SEC)
#define CHECK_VALIDITY (100 * NSEC_MSEC)
#define FUSE_CHECK_INTERVAL (10 * NSEC_SEC)

#define FOR_EACH_MOUNT(mount, m)                                                                   \
    list_for_each (mount##_at, &(m)->mounts)                                                       \
        for (struct csi_mount * (mount) = list_item(mount##_at, struct csi_mount, node); mount;    \
             (mount) = NULL)

/* --- the set of mounts --- */

/* These texts become parts of paths. */
static bool is_valid_claim(const struct csi_claim *c)
{
    return c && csi_id_is_valid(c->plugin_id) && csi_id_is_valid(c->ns) &&
           csi_id_is_valid(c->volume_id) && csi_access_mode_is_valid(c->access_mode) &&
           csi_attachment_mode_is_valid(c->attachment_mode);
}

static struct csi_mount *add_mount(struct csi_manager *m, const struct csi_mount_record *record)
{
    cleanup_arena struct arena *a = is_valid_claim(record->claim) ? arena_new(0) : NULL;
    struct csi_mount *mount = a ? arena_new_of(a, struct csi_mount) : NULL;
    if (!mount || !(mount->record = model_copy(&csi_mount_record_schema, a, record)) ||
        map_put(&m->mounts_by_claim, uuid_key(&mount->record->claim->id), mount, NULL) < 0)
        return NULL;
    mount->record->claim->mount_options = NULL;
    mount->manager = m;
    mount->arena = take_ptr(a);
    list_add_tail(&m->mounts, &mount->node);
    return mount;
}

static void free_mount(struct csi_mount *mount)
{
    map_del(&mount->manager->mounts_by_claim, uuid_key(&mount->record->claim->id));
    list_del(&mount->node);
    csi_files_abandon(mount->work);
    csi_retry_clear(&mount->retry);
    arena_free(mount->arena);
}

void csi_mounts_free(struct csi_manager *m)
{
    list_for_each_safe (it, &m->mounts)
        free_mount(list_item(it, struct csi_mount, node));
    map_free(&m->mounts_by_claim);
}

int csi_mounts_load(void *manager, const struct uuid *id, struct str bytes, struct err *err)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct csi_mount_record *record = NULL;
    const int r =
        a ? record_deserialize(&csi_mount_record_kind, a, bytes, (void **)&record, err) : -ENOMEM;
    if (r < 0)
        return r;
    struct csi_mount *mount =
        record->claim && uuid_eq(&record->claim->id, id) ? add_mount(manager, record) : NULL;
    if (!mount)
        return err_set(err, -EBADMSG, "its claim is not valid");
    mount->may_be_staged = record->stages;
    mount->may_be_published = mount->has_had_start = true;
    /* A plugin may still count a mount that a reboot has removed, so that is undone first. */
    mount->is_dead = csi_mount_is_from_earlier_boot(mount);
    mount->record->is_published &= !mount->is_dead;
    mount->step = mount->record->is_published ? MOUNT_CHECK : MOUNT_PREPARE;
    return 0;
}

int csi_mounts_describe(const struct csi_manager *m, struct arena *a, struct objs *ret)
{
    FOR_EACH_MOUNT (mount, m) {
        struct csi_claim *c = model_copy(&csi_claim_schema, a, mount->record->claim);
        if (!c || objs_add(a, ret, c) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* --- the mounts of one volume, which share its staging directory --- */

struct siblings {
    bool is_busy;           /* One has a step in flight. */
    bool is_staged;         /* One has staged the volume. */
    struct csi_mount *heir; /* It will unstage the volume later, or is NULL. */
    const struct csi_mount
        *stale; /* It has to be undone before any other is mounted, or is NULL. */
};

static bool are_siblings(const struct csi_mount *a, const struct csi_mount *b)
{
    const struct csi_claim *x = a->record->claim, *y = b->record->claim;
    return a != b && streq(x->volume_id, y->volume_id) && streq(x->ns, y->ns) &&
           streq(x->plugin_id, y->plugin_id);
}

/* Another node may have written to the volume between two tenures. */
static struct siblings survey_siblings(const struct csi_mount *mount)
{
    struct siblings s = {0};
    FOR_EACH_MOUNT (other, mount->manager) {
        if (!are_siblings(mount, other))
            continue;
        s.is_busy |= other->step != MOUNT_CHECK && (other->work || other->is_calling);
        s.is_staged |= other->may_be_staged && other->step > MOUNT_STAGE &&
                       other->step <= MOUNT_READY && !other->is_dead;
        if (other->step > MOUNT_PREPARE || other->may_be_staged || other->may_be_published) {
            if (other->step <= MOUNT_UNSTAGE && other->record->stages)
                s.heir = other;
            if (other->is_staging_dead || other->step >= MOUNT_UNSTAGE ||
                other->record->claim->tenure != mount->record->claim->tenure)
                s.stale = other;
        }
    }
    return s;
}

/* --- going up --- */

static bool needs_expansion(const struct csi_mount *mount, const struct csi_claim *c)
{
    return c->step == CSI_MOUNTED && c->expand_to > mount->expanded_to;
}

/* FUSE mounts die with their plugin or their own daemon. A check would reset the back-off of an
 * expansion. */
static bool needs_check(const struct csi_mount *mount)
{
    const nsec_t due = mount->may_be_fuse && !mount->retry.failure
                           ? mount->checked_at + FUSE_CHECK_INTERVAL
                           : INT64_MAX;
    if (due <= now_mono() || mount->checked_recoveries != mount->manager->recoveries)
        return true;
    csi_wake_at(mount->manager, due);
    return false;
}

static void advance_up(struct csi_mount *mount, const struct csi_assignment *work,
                       struct csi_use use)
{
    struct csi_manager *m = mount->manager;
    if (mount->step == MOUNT_READY && needs_check(mount))
        mount->step = MOUNT_CHECK;
    if (mount->step == MOUNT_CHECK) {
        if (mount->checked_recoveries != m->recoveries)
            mount->awaited_until = 0;
        mount->checked_recoveries = m->recoveries;
        if (csi_retry_is_due(m, &mount->retry, work ? work->volume : NULL))
            csi_mount_start_step(mount, NULL, NULL);
        return;
    }
    if (!use.may_mount || !work || !work->volume ||
        (mount->step == MOUNT_READY && !needs_expansion(mount, work->claim)))
        return;
    const struct csi_claim *c = work->claim;
    struct csi_local_instance *x = csi_instances_find(m, c->plugin_id, CSI_NODE);
    if (!x || !csi_retry_is_due(m, &mount->retry, work->volume))
        return;
    const struct siblings s = survey_siblings(mount);
    if (s.is_busy || (s.stale && mount->step == MOUNT_PREPARE) ||
        csi_volume_is_busy(m, c->plugin_id, c->external_id) ||
        !csi_feed_is_fresh(&m->feeds[CSI_NODE]))
        return;
    if (mount->step == MOUNT_STAGE && (s.is_staged || !mount->record->stages)) {
        mount->may_be_staged = mount->record->stages;
        mount->step++;
    }
    if (mount->step == MOUNT_READY && (c->read_only || !x->info.node->expands))
        mount->expanded_to = c->expand_to;
    else
        csi_mount_start_step(mount, x, work);
}

/* --- going down --- */

static bool is_in_undo_timeout(const struct csi_mount *mount)
{
    if (!mount->unused_since || now_mono() >= mount->unused_since + UNDO_TIMEOUT)
        return false;
    csi_wake_at(mount->manager, mount->unused_since + UNDO_TIMEOUT);
    return true;
}

static void skip_needless_undos(struct csi_mount *mount, struct csi_mount *heir)
{
    if (mount->step == MOUNT_UNPUBLISH && !mount->may_be_published)
        mount->step = MOUNT_REMOVE_TARGET;
    if (mount->step != MOUNT_UNSTAGE)
        return;
    if (heir)
        heir->may_be_staged |= mount->may_be_staged;
    if (heir || !mount->record->stages) {
        mount->may_be_staged = false;
        mount->step = MOUNT_FORGET;
    } else if (!mount->may_be_staged) {
        mount->step = MOUNT_REMOVE_STAGING;
    }
}

/* An undo must not overtake a call that another instance is still working on. */
static bool may_undo_with(const struct csi_local_instance *x, const struct csi_claim *c)
{
    const nsec_t not_before = csi_instance_takes_over_at(x, CSI_NODE);
    if (now_mono() >= not_before)
        return !csi_volume_is_busy(x->manager, c->plugin_id, c->external_id);
    csi_wake_at(x->manager, not_before);
    return false;
}

static void advance_down(struct csi_mount *mount)
{
    struct csi_manager *m = mount->manager;
    const struct csi_claim *c = mount->record->claim;
    struct csi_local_instance *x = csi_instances_find(m, c->plugin_id, CSI_NODE);
    const struct siblings s = survey_siblings(mount);
    mount->step = MAX(mount->step, (enum mount_step)MOUNT_UNPUBLISH);
    mount->record->is_published = false;
    if (s.is_busy)
        return;
    skip_needless_undos(mount, s.heir);
    if (mount->step == MOUNT_FORGET && !mount->unused_since) {
        mount->is_dead = mount->is_staging_dead = false;
        mount->step = MOUNT_PREPARE;
        csi_wake_at(m, now_mono());
    } else if (csi_retry_is_due(m, &mount->retry, NULL) &&
               (!csi_mount_step_is_call(mount->step) || (x && may_undo_with(x, c)))) {
        csi_mount_start_step(mount, x, NULL);
    }
}

/* --- the pass --- */

/* Servers that have lost their state respond with a lower index, which proves nothing. */
static bool is_revoked(const struct csi_mount *mount, const struct csi_assignment *work)
{
    return work ? work->claim->step == CSI_DETACHING
                : mount->manager->feeds[CSI_NODE].index > mount->record->claim->step_index;
}

static void spread_dead_staging(const struct csi_mount *mount)
{
    FOR_EACH_MOUNT (other, mount->manager)
        if (are_siblings(mount, other) && !other->is_staging_dead &&
            (other->may_be_staged || other->step > MOUNT_PREPARE)) {
            other->is_dead = other->is_staging_dead = true;
            csi_wake_at(mount->manager, now_mono());
        }
}

static void advance_mount(struct csi_mount *mount)
{
    struct csi_manager *m = mount->manager;
    const struct csi_claim *c = mount->record->claim;
    const struct csi_assignment *work = csi_feed_find(&m->feeds[CSI_NODE], &c->id);
    const struct csi_use use = m->ops->find_use(m->env, c);
    if (!use.exists && !mount->unused_since) {
        mount->unused_since = now_mono();
        csi_retry_clear(&mount->retry);
    }
    if (mount->unused_since && mount->step == MOUNT_CHECK) /* The check may hang. */
        mount->work = csi_files_abandon(mount->work);
    if (!mount->unused_since && !mount->is_revoked && use.may_mount && is_revoked(mount, work)) {
        mount->is_revoked = true;
        m->ops->revoke(m->env, c);
    }
    if (mount->is_staging_dead)
        spread_dead_staging(mount);
    if (mount->work || mount->is_calling || (mount->is_revoked && !mount->unused_since))
        return;
    const bool is_open = !mount->unused_since && use.has_processes;
    if (is_open && csi_mount_is_from_earlier_boot(mount))
        return; /* Its tasks are about to find their units gone. */
    if (is_open && mount->is_dead)
        m->ops->restart_users(m->env, c);
    else if (mount->is_dead || mount->unused_since)
        advance_down(mount);
    else
        advance_up(mount, work, use);
}

void csi_mounts_advance(struct csi_manager *m)
{
    list_for_each_safe (it, &m->mounts)
        if (list_item(it, struct csi_mount, node)->step == MOUNT_GONE)
            free_mount(list_item(it, struct csi_mount, node));
    OBJS_FOR (const struct csi_assignment, work, m->feeds[CSI_NODE].assignments)
        if (work->volume && !map_get(&m->mounts_by_claim, uuid_key(&work->claim->id)) &&
            m->ops->find_use(m->env, work->claim).may_mount)
            (void)add_mount(m, &(struct csi_mount_record){work->claim, m->boot_id});
    FOR_EACH_MOUNT (mount, m)
        advance_mount(mount);
}

/* --- what others learn --- */

static bool is_usable(const struct csi_mount *mount)
{
    return mount->record->is_published && !mount->is_dead && !mount->is_revoked &&
           !mount->unused_since;
}

static const char *failure_of(const struct csi_mount *mount)
{
    const struct csi_mount *stale =
        mount->step == MOUNT_PREPARE && !mount->work ? survey_siblings(mount).stale : NULL;
    return stale ? stale->retry.failure : mount->retry.failure;
}

bool csi_mounts_report(struct csi_manager *m, const struct csi_claim *c, struct csi_report *report)
{
    const struct csi_mount *mount = map_get(&m->mounts_by_claim, uuid_key(&c->id));
    if (c->step == CSI_UNMOUNTING) {
        if (mount && mount->unused_since && csi_mount_is_from_earlier_boot(mount) &&
            !is_in_undo_timeout(mount))
            return true;
        report->failure = mount && mount->unused_since ? mount->retry.failure : NULL;
        return mount ? report->failure != NULL : !m->ops->find_use(m->env, c).has_processes;
    }
    if (!mount || mount->unused_since || (c->step != CSI_MOUNTING && c->step != CSI_MOUNTED))
        return false;
    if (!is_usable(mount) || mount->is_hanging) {
        report->failure = failure_of(mount);
        if (!report->failure && c->step == CSI_MOUNTED)
            report->failure = "the mount is gone, for example after a reboot";
        return report->failure;
    }
    if (c->step == CSI_MOUNTING)
        return true;
    report->expanded_to = c->expand_to;
    report->failure = needs_expansion(mount, c) ? mount->retry.failure : NULL;
    return c->expand_to && (report->failure || !needs_expansion(mount, c));
}

static bool is_claim_of(const struct csi_claim *c, const struct uuid *alloc_id,
                        const char *volume_id)
{
    return uuid_eq(&c->alloc_id, alloc_id) && streq(c->volume_id, volume_id);
}

static struct csi_mount *find_mount(const struct csi_manager *m, const struct uuid *alloc_id,
                                    const char *volume_id)
{
    FOR_EACH_MOUNT (mount, m)
        if (!mount->unused_since && is_claim_of(mount->record->claim, alloc_id, volume_id))
            return mount;
    return NULL;
}

const struct csi_mount_record *csi_manager_find_mount(const struct csi_manager *m,
                                                      const struct uuid *alloc_id,
                                                      const char *volume_id)
{
    const struct csi_mount *mount = find_mount(m, alloc_id, volume_id);
    return mount && is_usable(mount) ? mount->record : NULL;
}

int csi_manager_check_mount(struct csi_manager *m, const struct allocation *x,
                            const char *volume_id, bool is_new_start, struct err *err)
{
    struct csi_mount *mount = find_mount(m, &x->id, volume_id);
    const struct csi_feed *f = &m->feeds[CSI_NODE];
    if (is_new_start) {
        m->has_had_plugin = true;
        csi_wake_at(m, now_mono());
    }
    if (mount && is_usable(mount)) {
        const nsec_t validity = mount->has_had_start ? CHECK_VALIDITY : FIRST_CHECK_VALIDITY;
        mount->has_had_start = true;
        if (is_new_start && !mount->is_calling && now_mono() > mount->checked_at + validity)
            mount->step = MOUNT_CHECK;
        if (mount->is_hanging && mount->retry.failure)
            return err_set(err, -EINPROGRESS, "CSI volume \"%s\": %s", volume_id,
                           mount->retry.failure);
        return mount->step == MOUNT_READY ? 0 : -EINPROGRESS;
    }
    OBJS_FOR (const struct csi_assignment, work, f->assignments) {
        const struct csi_claim *c = work->claim;
        if (is_claim_of(c, &x->id, volume_id) && !csi_claim_is_ending(c))
            return isempty(c->failure)
                       ? -EAGAIN
                       : err_set(err, -EAGAIN, "CSI volume \"%s\": %s", volume_id, c->failure);
    }
    return f->index < x->create_index
               ? -EAGAIN
               : err_set(err, -ENODEV, "the claim on CSI volume \"%s\" has been released",
                         volume_id);
}

bool csi_manager_needs_plugin(struct csi_manager *m, const struct uuid *alloc_id,
                              bool awaits_all_users)
{
    FOR_EACH_MOUNT (mount, m) {
        const struct csi_claim *c = mount->record->claim;
        if (!csi_instances_depend_on(m, c->plugin_id, alloc_id) || uuid_eq(&c->alloc_id, alloc_id))
            continue;
        const struct csi_use use = m->ops->find_use(m->env, c);
        if (mount->unused_since ? is_in_undo_timeout(mount)
                                : awaits_all_users || !use.exists || use.is_stopping)
            return true;
    }
    return false;
}
