// SPDX-License-Identifier: Apache-2.0
/* Defines the record of a CSI mount, and where its files are. The record is written before the
 * first call for the mount and removed after the last, so the next agent can undo whatever exists.
 * It is not synced, because a power cut also ends the mount. The functions are pure, and return
 * NULL if memory is short. */
#pragma once
#include "client/env/record_dir.h"
#include "model/csi_rules.h"

struct csi_mount_record {
    struct csi_claim *claim; /* It has no mount options. */
    const char *boot_id;
    bool stages;        /* The plugin has NodeStageVolume. */
    bool follows_links; /* The plugin is not confined, so its target may be a symbolic link. */
    /* The rest describes the target after NodePublishVolume has succeeded. */
    bool is_published, is_mount_point;
    uint64_t mode, rdev, uid, gid;
};
extern const struct schema csi_mount_record_schema;
extern const struct record_kind csi_mount_record_kind;

/* Returns the host's directory that all instances of a plugin with this role share. */
const char *csi_base_dir(struct arena *a, const char *state_dir, const char *plugin_id,
                         enum csi_role role);
/* These return a path relative to that directory. */
const char *csi_staging_path(struct arena *a, const struct csi_claim *c);
const char *csi_target_path(struct arena *a, const struct csi_claim *c);
/* Returns a path below the base directory in the form that volume_open() takes. */
const char *csi_host_path(struct arena *a, const char *state_dir, const struct csi_claim *c,
                          const char *path, bool follows_links);
