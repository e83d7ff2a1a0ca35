// SPDX-License-Identifier: Apache-2.0
/* Performs the steps of a CSI mount, and interprets their results. */
#include <errno.h>

#include "client/csi/mount.h"
#include "drivers/command.h"

#define APPEARS_WITHIN (2 * NSEC_MIN)

static void fail_step(struct csi_mount *mount, int32_t code, const char *text)
{
    csi_retry_fail(&mount->retry, mount->record->claim, code, text);
}

/* --- files --- */

/* A lack of descriptors or memory says nothing about the mount, and a file server may return. */
static bool proves_death(const struct csi_mount *mount, const struct csi_file_work *w)
{
    if (w->is_absent)
        return now_mono() >= mount->awaited_until;
    return w->result != -EMFILE && w->result != -ENFILE && w->result != -ENOMEM &&
           w->result != -ETIMEDOUT;
}

static void finish_check(struct csi_mount *mount, const struct csi_file_work *w)
{
    mount->is_hanging = w->result == -ETIMEDOUT;
    if (w->result < 0) {
        mount->is_dead |= proves_death(mount, w);
        mount->is_staging_dead |= mount->is_dead && w->is_staging_dead;
        fail_step(mount, GRPC_INTERNAL, w->err.text);
        return;
    }
    struct csi_mount_record checked = *w->record;
    checked.claim = mount->record->claim;
    checked.boot_id = mount->record->boot_id;
    *mount->record = checked;
    mount->checked_at = now_mono();
    mount->may_be_fuse = w->may_be_fuse;
    mount->step = MOUNT_READY;
    csi_retry_clear(&mount->retry);
}

static void on_files_done(void *ctx, const struct csi_file_work *w)
{
    struct csi_mount *mount = ctx;
    mount->work = NULL;
    csi_wake_at(mount->manager, now_mono());
    if (w->action == CSI_FILES_CHECK) {
        finish_check(mount, w);
    } else if (w->result == 0) {
        mount->may_be_published &= mount->step != MOUNT_REMOVE_TARGET;
        mount->may_be_staged &= mount->step != MOUNT_REMOVE_STAGING;
        mount->retry.at = 0;
        mount->step++;
    } else if (w->action != CSI_FILES_MISS_TARGET) {
        fail_step(mount, GRPC_INTERNAL, w->err.text);
        mount->may_be_published |= mount->step == MOUNT_REMOVE_TARGET;
        mount->may_be_staged |= mount->step == MOUNT_REMOVE_STAGING;
        if (mount->step == MOUNT_REMOVE_TARGET || mount->step == MOUNT_REMOVE_STAGING)
            mount->step--;
    }
}

static void start_files(struct csi_mount *mount, enum csi_file_action action)
{
    struct client_env *env = mount->manager->env;
    struct arena *a = arena_new(0);
    struct csi_file_work *w = a ? arena_new_of(a, struct csi_file_work) : NULL;
    if (w)
        *w = (struct csi_file_work){a,
                                    action,
                                    arena_strdup(a, env->config.state_dir),
                                    model_copy(&csi_mount_record_schema, a, mount->record),
                                    on_files_done,
                                    mount};
    if (!w || !w->state_dir || !w->record)
        arena_free(a);
    else if (csi_files_start(env, w) == 0)
        mount->work = w;
    if (mount->work)
        return;
    fail_step(mount, GRPC_INTERNAL, "the agent lacks memory or threads");
    csi_wake_at(mount->manager, mount->retry.at);
}

/* --- calls --- */

static bool *flag_of_step(struct csi_mount *mount)
{
    return mount->step == MOUNT_STAGE     ? &mount->may_be_staged
           : mount->step == MOUNT_PUBLISH ? &mount->may_be_published
                                          : NULL;
}

/* After these codes, an earlier call may still be running. */
static bool is_inconclusive(int32_t code)
{
    return code == GRPC_ABORTED || code == GRPC_UNAVAILABLE || code == GRPC_DEADLINE_EXCEEDED ||
           code == GRPC_CANCELLED;
}

/* After a reboot, a plugin's complaint about a mount that is gone must not block the volume.
 */
static bool has_nothing_to_undo(const struct csi_mount *mount, int32_t code)
{
    return code == GRPC_NOT_FOUND ||
           (csi_mount_is_from_earlier_boot(mount) && !is_inconclusive(code));
}

/* The step after an undo verifies it. Some plugins fail to unpublish a target that is gone. */
static void on_response(void *ctx, const struct csi_response *r)
{
    struct csi_mount *mount = ctx;
    mount->is_calling = false;
    if (mount->step == MOUNT_PUBLISH) {
        mount->awaited_until = now_mono() + APPEARS_WITHIN;
        mount->checked_recoveries = mount->manager->recoveries;
    }
    if (r->code == GRPC_OK && mount->step == MOUNT_READY) {
        mount->expanded_to = mount->expanding_to;
        csi_retry_clear(&mount->retry);
    } else if (r->code == GRPC_OK ||
               (mount->step > MOUNT_READY && has_nothing_to_undo(mount, r->code))) {
        mount->step++;
    } else {
        fail_step(mount, r->code, r->message);
        /* The specification forbids a retry. The next mount or an update of the volume tries again.
         */
        if (mount->step == MOUNT_READY && r->code == GRPC_FAILED_PRECONDITION)
            mount->retry.at = INT64_MAX;
        if (mount->is_first_call && grpc_code_is_refusal(r->code))
            *flag_of_step(mount) = false;
        if (mount->step == MOUNT_UNPUBLISH && !is_inconclusive(r->code))
            start_files(mount, CSI_FILES_MISS_TARGET);
    }
}

/* Returns the path as the instance sees it, or NULL if memory is short. */
static const char *path_for(const struct csi_local_instance *x, struct arena *a,
                            const struct csi_claim *c, const char *path)
{
    if (!x->spec.has_own_root)
        return csi_host_path(a, x->manager->env->config.state_dir, c, path, true);
    path = path ? arena_printf(a, "/%s/%s", x->spec.config->base_dir, path) : NULL;
    return path ? path_clean(a, path) : NULL;
}

static void start_call(struct csi_mount *mount, struct csi_local_instance *x,
                       const struct csi_assignment *work)
{
    static const enum csi_method methods[] = {[MOUNT_STAGE] = CSI_NODE_STAGE,
                                              [MOUNT_PUBLISH] = CSI_NODE_PUBLISH,
                                              [MOUNT_READY] = CSI_NODE_EXPAND,
                                              [MOUNT_UNPUBLISH] = CSI_NODE_UNPUBLISH,
                                              [MOUNT_UNSTAGE] = CSI_NODE_UNSTAGE};
    const struct csi_claim *own = mount->record->claim, *c = work ? work->claim : own;
    cleanup_arena struct arena *a = arena_new(0);
    bool *flag = flag_of_step(mount);
    struct csi_claim_request r;
    csi_claim_request_init(&r, methods[mount->step], c, work ? work->volume : NULL);
    if (!a || !(r.request.target_path = path_for(x, a, own, csi_target_path(a, own))) ||
        (mount->record->stages &&
         !(r.request.staging_path = path_for(x, a, own, csi_staging_path(a, own))))) {
        csi_wake_at(mount->manager, now_mono() + NSEC_SEC);
        return;
    }
    mount->is_first_call = flag && !*flag;
    if (flag)
        *flag = true;
    mount->expanding_to = c->expand_to;
    mount->is_calling = true;
    csi_call_start(x, &r.request, on_response, mount);
}

void csi_mount_start_step(struct csi_mount *mount, struct csi_local_instance *x,
                          const struct csi_assignment *work)
{
    static const enum csi_file_action actions[] = {[MOUNT_PREPARE] = CSI_FILES_PREPARE,
                                                   [MOUNT_CHECK] = CSI_FILES_CHECK,
                                                   [MOUNT_REMOVE_TARGET] = CSI_FILES_REMOVE_TARGET,
                                                   [MOUNT_REMOVE_STAGING] =
                                                       CSI_FILES_REMOVE_STAGING,
                                                   [MOUNT_FORGET] = CSI_FILES_FORGET};
    if (mount->step == MOUNT_PREPARE)
        *mount->record = (struct csi_mount_record){mount->record->claim, mount->manager->boot_id,
                                                   x->info.node->stages, !x->spec.has_own_root};
    if (csi_mount_step_is_call(mount->step))
        start_call(mount, x, work);
    else
        start_files(mount, actions[mount->step]);
}
