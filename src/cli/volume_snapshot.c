// SPDX-License-Identifier: Apache-2.0
/* Implements the `volume snapshot` commands, which need a volume plugin that supports snapshots. */
#include "cli/volume.h"

static const char *snapshot_table(struct cli *c, const struct objs *volumes)
{
    struct table t = {{0}};
    table_head(&t, "Snapshot|Volume ID|Volume Name|Size|Create Time");
    OBJS_FOR (const struct volume, v, *volumes)
        OBJS_FOR (const struct volume_snapshot, x, v->snapshots)
            table_row(&t, x->name, id_short(c, &v->id), v->name,
                      x->bytes < 0 ? "" : bytes_text(c, (double)x->bytes),
                      time_text(c, x->create_time));
    return table_format(c->arena, &t);
}

static int run_list(struct cli *c)
{
    struct volume *v;
    struct volume_view *view;
    int r = volume_find(c, c->args[0], &v);
    if (r)
        return r;
    if (api_get(c, &volume_view_schema, volume_path(c, &v->id, ""), (void **)&view))
        return fail_api(c, "querying host volume");
    void *one = view;
    const struct objs all = {&one, view != NULL};
    if (!view || !view->v.snapshots.n)
        say("No snapshots found");
    else
        say("%s", snapshot_table(c, &all));
    return 0;
}

/* Sends a request for the volume and the snapshot that the command's two arguments name. */
static int snapshot_request(struct cli *c, const char *method, const char *what, const char *error,
                            const char *done)
{
    struct volume *v;
    int r = volume_find(c, c->args[0], &v);
    if (r)
        return r;
    const char *more = arena_printf(c->arena, "/%s?name=%s", what, url_escape(c, c->args[1]));
    if (api_send(c, method, volume_path(c, &v->id, more), NULL, NULL, NULL))
        return fail_api(c, error);
    say("%s snapshot \"%s\" of volume \"%s\"", done, c->args[1], v->name);
    return 0;
}

static int run_create(struct cli *c)
{
    return snapshot_request(c, "PUT", "snapshot", "snapshotting volume", "Created");
}

static int run_delete(struct cli *c)
{
    return snapshot_request(c, "DELETE", "snapshot", "deleting snapshot", "Deleted");
}

static int run_restore(struct cli *c)
{
    return snapshot_request(c, "PUT", "restore", "restoring volume", "Restored");
}

const struct cli_command volume_snapshot_commands[] = {
    {"volume snapshot create", "<volume> <snapshot name>", 2, 2, verbose_flags, run_create,
     .synopsis = "Create a snapshot of a volume",
     .help = "Creates a named snapshot of a host volume. Its plugin must support snapshots.",
     .example = "nomad volume snapshot create database before-upgrade"},
    {"volume snapshot delete", "<volume> <snapshot name>", 2, 2, verbose_flags, run_delete,
     .synopsis = "Delete a snapshot of a volume",
     .help = "Deletes a snapshot. The volume's current data is not affected.",
     .example = "nomad volume snapshot delete database before-upgrade"},
    {"volume snapshot list", "<volume>", 1, 1, verbose_flags, run_list,
     .synopsis = "List the snapshots of a volume",
     .help = "Lists the snapshots of a host volume with their sizes and creation times.",
     .example = "nomad volume snapshot list database"},
    {"volume snapshot restore", "<volume> <snapshot name>", 2, 2, verbose_flags, run_restore,
     .synopsis = "Roll a volume back to a snapshot",
     .help = "Replaces a volume's data with a snapshot. No allocation may be using the volume.",
     .example = "nomad volume snapshot restore database before-upgrade"},
    {NULL},
};
