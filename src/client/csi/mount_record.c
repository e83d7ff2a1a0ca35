// SPDX-License-Identifier: Apache-2.0
#include "client/csi/mount_record.h"

#include "model/table.h"
#include "systemd/volume_open.h"

#define B CHG_NONE
#define S struct csi_mount_record
MESSAGE(csi_mount_record_schema, "CSIMount",
        F(1, claim, "Claim", NULL, FT_OBJ, B, .sub = &csi_claim_schema),
        F(2, boot_id, "BootID", NULL, FT_STR, B), F(3, stages, "Stages", NULL, FT_BOOL, B),
        F(4, follows_links, "FollowsLinks", NULL, FT_BOOL, B),
        F(5, is_published, "Published", NULL, FT_BOOL, B),
        F(6, is_mount_point, "MountPoint", NULL, FT_BOOL, B), F(7, mode, "Mode", NULL, FT_UINT, B),
        F(8, rdev, "Device", NULL, FT_UINT, B), F(9, uid, "UID", NULL, FT_UINT, B),
        F(10, gid, "GID", NULL, FT_UINT, B));
#undef S

const struct record_kind csi_mount_record_kind = {"NOMADCSI", "record of a CSI mount", 1,
                                                  &csi_mount_record_schema};

const char *csi_base_dir(struct arena *a, const char *state_dir, const char *plugin_id,
                         enum csi_role role)
{
    return arena_printf(a, "%s/csi/%s/%s", state_dir, role == CSI_NODE ? "node" : "controller",
                        plugin_id);
}

/* Some plugins keep files beside these paths, so each has a parent of its own. */
const char *csi_staging_path(struct arena *a, const struct csi_claim *c)
{
    return arena_printf(a, "staging/%s/%s/mount", c->ns, c->volume_id);
}

const char *csi_target_path(struct arena *a, const struct csi_claim *c)
{
    return arena_printf(a, "per-alloc/%s/%s/%s-%s-%s", UUID_Z(&c->alloc_id), c->volume_id,
                        c->read_only ? "ro" : "rw", c->attachment_mode, c->access_mode);
}

const char *csi_host_path(struct arena *a, const char *state_dir, const struct csi_claim *c,
                          const char *path, bool follows_links)
{
    const char *base = csi_base_dir(a, state_dir, c->plugin_id, CSI_NODE);
    return base && path ? arena_concat(a, base, follows_links ? "/" : VOLUME_NOFOLLOW_MARK, path)
                        : NULL;
}
