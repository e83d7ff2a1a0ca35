// SPDX-License-Identifier: Apache-2.0
/* Validates `csi_plugin` blocks and the `volume` blocks of type "csi". */
#include "jobspec/validate.h"
#include "model/csi_rules.h"

/* Returns whose number the mode limits to one, or NULL. */
static const char *limited_users(const struct volume_request *v)
{
    if (streq(v->access_mode, VOLUME_READER))
        return "reader";
    if (streq(v->access_mode, VOLUME_WRITER))
        return "reader or writer";
    return streq(v->access_mode, CSI_MULTI_NODE_SINGLE_WRITER) && !v->read_only ? "writer" : NULL;
}

void validate_csi_volume(struct findings *f, const struct task_group *g,
                         const struct volume_request *v)
{
    const char *name = nonull(v->name);
    const struct mount_options *o = v->mount_options;
    if (isempty(v->source))
        find(f, "volume \"%s\": volume has an empty source", name);
    if (!csi_attachment_mode_is_valid(v->attachment_mode))
        find(f,
             "volume \"%s\": CSI volumes must have an attachment mode, which is " VOLUME_FILESYSTEM
             " or " VOLUME_BLOCK_DEVICE "; got \"%s\"",
             name, nonull(v->attachment_mode));
    if (!csi_access_mode_is_valid(v->access_mode))
        find(
            f,
            "volume \"%s\": CSI volumes must have an access mode, which is one of " CSI_ACCESS_MODES
            "; got \"%s\"",
            name, nonull(v->access_mode));
    if (streq(v->attachment_mode, VOLUME_BLOCK_DEVICE) && o &&
        (!isempty(o->fs_type) || o->mount_flags.n))
        find(f, "volume \"%s\": block devices cannot have mount options", name);
    if (csi_mode_is_read_only(v->access_mode) && !v->read_only)
        find(f, "volume \"%s\": %s volumes must be read-only", name, v->access_mode);
    if (g->count > 1 && !v->per_alloc && limited_users(v))
        find(f,
             "volume \"%s\": volume with %s access mode allows only one %s; use per_alloc or count "
             "= 1",
             name, v->access_mode, limited_users(v));
}

void warn_csi_volumes(struct findings *f, const struct job *j, const struct task_group *g)
{
    const bool is_everywhere = j->type == JOB_SYSTEM || j->type == JOB_SYSBATCH;
    for (size_t i = 0; i < g->volumes.n; i++) {
        const struct volume_request *v = g->volumes.items[i].value;
        if (volume_is_csi(v) && limited_users(v) &&
            (is_everywhere || (g->update && g->update->canary > 0)))
            find(f, "volume \"%s\" allows only one %s, so %s", nonull(v->name), limited_users(v),
                 is_everywhere ? "the group runs on one node at a time" : "a canary cannot start");
    }
}

static bool is_at_or_below(const char *path, const char *dir)
{
    size_t n = strlen(dir);
    while (n && dir[n - 1] == '/')
        n--;
    return !strncmp(path, dir, n) && (!path[n] || path[n] == '/');
}

void validate_csi_plugin(struct findings *f, const struct csi_plugin_config *c)
{
    static const char *const types[] = {"node", "controller", "monolith"};
    if (!c)
        return;
    if (isempty(c->id))
        find(f, "CSIPluginConfig must have a non-empty PluginID");
    else if (!csi_id_is_valid(c->id))
        find(f, "csi_plugin: an id has " CSI_ID_RULE);
    if (!text_in_array(nonull(c->type), types, ARRAY_LEN(types)))
        find(f,
             "CSIPluginConfig PluginType must be one of 'node', 'controller', or 'monolith', got: "
             "\"%s\"",
             nonull(c->type));
    if (is_at_or_below(nonull(c->base_dir), nonull(c->mount_dir)))
        find(f,
             "CSIPluginConfig StagePublishBaseDir must not be a subdirectory of MountDir, got: "
             "StagePublishBaseDir=\"%s\" MountDir=\"%s\"",
             nonull(c->base_dir), nonull(c->mount_dir));
    if (c->health_timeout < 0)
        find(f, "csi_plugin: health_timeout must not be negative");
}
