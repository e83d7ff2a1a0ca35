// SPDX-License-Identifier: Apache-2.0
/* Defines one claim's mount on this node. mounts.c decides whether a mount goes up or down, and
 * mount_steps.c performs its steps. */
#pragma once
#include "client/csi/files.h"
#include "client/csi/internal.h"

/* Each value names the step that is due. A success leads to the next value. */
enum mount_step {
    MOUNT_PREPARE,
    MOUNT_STAGE,
    MOUNT_PUBLISH,
    MOUNT_CHECK,
    MOUNT_READY, /* Only an expansion can be due. */
    MOUNT_UNPUBLISH,
    MOUNT_REMOVE_TARGET,
    MOUNT_UNSTAGE,
    MOUNT_REMOVE_STAGING,
    MOUNT_FORGET, /* A mount that is only being replaced begins again instead. */
    MOUNT_GONE,
};

struct csi_mount {
    struct list node;
    struct csi_manager *manager;
    struct arena *arena;
    struct csi_mount_record *record;
    enum mount_step step;
    struct csi_retry retry;
    struct csi_file_work *work; /* At most one of this and a call is in flight. */
    bool is_calling, is_first_call;
    bool may_be_staged, may_be_published;
    bool is_dead, is_staging_dead; /* The mount has to be replaced. */
    bool is_revoked, may_be_fuse, has_had_start;
    bool is_hanging; /* The last check has timed out. */
    nsec_t checked_at, unused_since;
    nsec_t awaited_until; /* A new mount has until then to appear. */
    uint64_t checked_recoveries;
    int64_t expanding_to, expanded_to;
};

/* Performs the step that is due. `x` is needed for calls, and `work` for those that mount. */
void csi_mount_start_step(struct csi_mount *mount, struct csi_local_instance *x,
                          const struct csi_assignment *work);

static inline bool csi_mount_step_is_call(enum mount_step step)
{
    return step == MOUNT_STAGE || step == MOUNT_PUBLISH || step == MOUNT_READY ||
           step == MOUNT_UNPUBLISH || step == MOUNT_UNSTAGE;
}

static inline bool csi_mount_is_from_earlier_boot(const struct csi_mount *mount)
{
    return !streq(mount->record->boot_id, mount->manager->boot_id);
}
