// SPDX-License-Identifier: Apache-2.0
/* Implements the `volume snapshot` commands for CSI. Only the storage system records snapshots. */
#include "cli/csi.h"

static int compare_newest_first(const void *pa, const void *pb)
{
    const struct csi_snapshot *a = *(void *const *)pa, *b = *(void *const *)pb;
    if (a->create_time != b->create_time)
        return a->create_time < b->create_time ? 1 : -1;
    return strcmp(nonull(a->id), nonull(b->id));
}

static void print_snapshots(struct cli *c, const struct objs *snapshots)
{
    struct table t = {{0}};
    if (!snapshots->n)
        return;
    qsort(snapshots->items, snapshots->n, sizeof(*snapshots->items), compare_newest_first);
    table_head(&t, "Snapshot ID|Volume ID|Size|Create Time|Ready?");
    OBJS_FOR (const struct csi_snapshot, s, *snapshots) {
        const char *source = nonull(s->external_source_id);
        const bool has_time = s->create_time > 0 && s->create_time < INT64_MAX / NSEC_SEC;
        table_row(
            &t, s->id, flag_on(c, "verbose") ? source : arena_printf(c->arena, "%.12s", source),
            bytes_text(c, (double)s->size), time_text(c, has_time ? s->create_time * NSEC_SEC : 0),
            s->is_ready ? "true" : "false");
    }
    say("%s", table_format(c->arena, &t));
}

int csi_create_snapshot(struct cli *c, const char *volume_id, const char *name)
{
    struct csi_snapshot s = {.source_id = volume_id, .name = name};
    struct csi_reply *reply;
    if (csi_read_pairs(c, "secret", &s.secrets) || csi_read_pairs(c, "parameter", &s.parameters))
        return 1;
    const char *body = arena_printf(c->arena, "{\"Snapshots\":[%s]}",
                                    format_compact_json(c, &csi_snapshot_schema, &s));
    if (api_send(c, "PUT", "/v1/volumes/snapshot", body, &csi_snapshots_reply_schema,
                 (void **)&reply) ||
        !reply)
        return fail_api(c, "snapshotting volume");
    print_snapshots(c, &reply->items);
    return 0;
}

int csi_delete_snapshot(struct cli *c, const char *plugin_id, const char *id)
{
    if (csi_set_secrets_header(c))
        return 1;
    const char *path = arena_printf(c->arena, "/v1/volumes/snapshot?plugin_id=%s&snapshot_id=%s",
                                    url_escape(c, plugin_id), url_escape(c, id));
    return api_send(c, "DELETE", path, NULL, NULL, NULL) ? fail_api(c, "deleting snapshot") : 0;
}

int csi_list_snapshots(struct cli *c)
{
    const char *plugin;
    struct csi_reply *reply;
    if (csi_find_plugin(c, flag_text(c, "plugin"), &plugin) || csi_set_secrets_header(c))
        return 1;
    const char *path =
        arena_printf(c->arena, "/v1/volumes/snapshot?plugin_id=%s%s", url_escape(c, plugin),
                     flag_text(c, "per-page") ? "" : "&per_page=30");
    if (api_get(c, &csi_snapshots_reply_schema, list_path(c, path), (void **)&reply) || !reply)
        return fail(c, "Error querying CSI external snapshots for plugin \"%s\": %s", plugin,
                    c->err.text);
    print_snapshots(c, &reply->items);
    c->next_token = reply->m.next_token;
    say_next_page(c);
    return 0;
}
