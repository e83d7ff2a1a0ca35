// SPDX-License-Identifier: Apache-2.0
/* Implements the `volume snapshot` commands, which need a volume plugin that supports snapshots. */
#include "cli/csi.h"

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
    struct any_volume v;
    struct volume_view *view;
    if (!c->n_args)
        return streq(flag_text(c, "type"), "host") ? wrong_arguments(c->cmd)
                                                   : csi_list_snapshots(c);
    if (flag_text(c, "plugin"))
        return fail(c, "Give either a host volume or -plugin");
    if (volume_find_argument(c, false, &v))
        return 1;
    if (v.csi)
        return fail(c, "CSI snapshots are listed by plugin; use -plugin instead of the volume");
    if (api_get(c, &volume_view_schema, volume_path(c, &v.host->id, ""), (void **)&view))
        return fail_api(c, "querying host volume");
    void *one = view;
    const struct objs all = {&one, view != NULL};
    if (!view || !view->v.snapshots.n)
        say("No snapshots found");
    else
        say("%s", snapshot_table(c, &all));
    return 0;
}

/* Sends a request for the host volume's snapshot that the command's second argument names. */
static int snapshot_request(struct cli *c, const struct volume *v, const char *method,
                            const char *what, const char *error, const char *done)
{
    const char *more = arena_printf(c->arena, "/%s?name=%s", what, url_escape(c, c->args[1]));
    if (api_send(c, method, volume_path(c, &v->id, more), NULL, NULL, NULL))
        return fail_api(c, error);
    say("%s snapshot \"%s\" of volume \"%s\"", done, c->args[1], v->name);
    return 0;
}

static int run_create(struct cli *c)
{
    struct any_volume v;
    if (volume_find_argument(c, true, &v))
        return 1;
    return v.csi ? csi_create_snapshot(c, v.csi->id, c->args[1])
                 : snapshot_request(c, v.host, "PUT", "snapshot", "snapshotting volume", "Created");
}

static int run_delete(struct cli *c)
{
    struct any_volume v;
    enum volume_type type;
    if (volume_type_from_flags(c, &type) ||
        (type == VOLUME_TYPE_ANY && volume_type_of_snapshot_owner(c, c->args[0], &type)))
        return 1;
    if (type == VOLUME_TYPE_CSI)
        return csi_delete_snapshot(c, c->args[0], c->args[1]);
    if (volume_find_argument(c, true, &v))
        return 1;
    if (v.csi)
        return fail(c, "To delete a CSI snapshot, give the plugin's ID instead of the volume");
    return snapshot_request(c, v.host, "DELETE", "snapshot", "deleting snapshot", "Deleted");
}

static int run_restore(struct cli *c)
{
    struct any_volume v;
    if (volume_find_argument(c, true, &v))
        return 1;
    if (v.csi)
        return fail(c, "A CSI volume cannot be rolled back; create a new volume with snapshot_id");
    return snapshot_request(c, v.host, "PUT", "restore", "restoring volume", "Restored");
}

static const struct flag_def create_flags[] = {
    VOLUME_TYPE_FLAG,
    CSI_SECRET_FLAG,
    {"parameter", FLAG_LIST, "<key=value>", "Parameter for the CSI plugin; may be repeated"},
    VERBOSE_FLAG,
    {NULL},
};

static const struct flag_def delete_flags[] = {
    VOLUME_TYPE_FLAG, CSI_SECRET_FLAG, VERBOSE_FLAG, {NULL}};
static const struct flag_def restore_flags[] = {VOLUME_TYPE_FLAG, VERBOSE_FLAG, {NULL}};

static const struct flag_def list_flags[] = {
    VOLUME_TYPE_FLAG,
    {"plugin", FLAG_TEXT, "<plugin>", "ID or prefix of the CSI plugin"},
    CSI_SECRET_FLAG,
    {"per-page", FLAG_TEXT, "<number>", "Number of CSI snapshots per page (default 30)"},
    {"page-token", FLAG_TEXT, "<token>", "Continue at the token from the previous page"},
    VERBOSE_FLAG,
    {NULL},
};

const struct cli_command volume_snapshot_commands[] = {
    {"volume snapshot create", "<volume> <snapshot name>", 2, 2, create_flags, run_create,
     .synopsis = "Create a snapshot of a volume",
     .help = "Creates a named snapshot of a host or CSI volume. Its plugin must support snapshots.",
     .example = "nomad volume snapshot create database before-upgrade"},
    {"volume snapshot delete", "<volume or plugin> <snapshot>", 2, 2, delete_flags, run_delete,
     .synopsis = "Delete a snapshot of a volume",
     .help = "Deletes a snapshot, given a host volume and the snapshot's name, or the IDs of a CSI "
             "plugin and the snapshot. The volume's current data is not affected.",
     .example = "nomad volume snapshot delete database before-upgrade"},
    {"volume snapshot list", "[<volume>]", 0, 1, list_flags, run_list,
     .synopsis = "List the snapshots of a volume or plugin",
     .help = "Lists the snapshots of a host volume with their sizes and creation times. Without an "
             "argument, lists those of a CSI plugin.",
     .example = "nomad volume snapshot list database"},
    {"volume snapshot restore", "<volume> <snapshot name>", 2, 2, restore_flags, run_restore,
     .synopsis = "Roll a host volume back to a snapshot",
     .help = "Replaces a volume's data with a snapshot. No allocation may be using the volume.",
     .example = "nomad volume snapshot restore database before-upgrade"},
    {NULL},
};
