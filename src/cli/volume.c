// SPDX-License-Identifier: Apache-2.0
/* Builds the requests and the output that several `volume` commands share. */
#include "cli/volume.h"

#include "cli/node_names.h"

const char *csi_volume_path(struct cli *c, const char *id, const char *suffix)
{
    return arena_printf(c->arena, "/v1/volume/csi/%s%s", url_escape(c, id), suffix);
}

struct csi_volume_view *csi_fetch_volume(struct cli *c, const char *id)
{
    struct csi_volume_view *view;
    if (api_get(c, &csi_volume_view_schema, csi_volume_path(c, id, ""), (void **)&view) || !view)
        fail_api(c, "querying CSI volume");
    return view;
}

const char *volume_path(struct cli *c, const struct uuid *id, const char *suffix)
{
    return arena_printf(c->arena, "/v1/volume/host/%s%s", UUID_Z(id), suffix);
}

const char *volume_request_body(struct cli *c, const char *key, const char *json)
{
    flag_warn_ignored(c, "policy-override", "because Sentinel policies are not supported");
    return arena_printf(c->arena, "{\"%s\":%s,\"PolicyOverride\":%s}", key, json,
                        flag_on(c, "policy-override") ? "true" : "false");
}

const char *volume_table(struct cli *c, const struct objs *l)
{
    struct table t = {{0}};
    struct node_names names = {0};
    table_head(&t, "ID|Name|Namespace|Plugin ID|Node ID|Node Pool|State|Node Name");
    OBJS_FOR (const struct volume, v, *l)
        table_row(&t, id_short(c, &v->id), v->name, v->ns, v->plugin_id, id_short(c, &v->node_id),
                  v->node_pool, v->state, node_name_of(c, &names, &v->node_id));
    return table_format(c->arena, &t);
}

void volume_print_warnings(struct cli *c, const char *warnings)
{
    if (!isempty(warnings))
        say("%s", colorize(c, arena_printf(c->arena, "[bold][yellow]Volume Warnings:\n%s[reset]\n",
                                           warnings)));
}

void volume_print_capabilities(struct cli *c, const struct objs *capabilities)
{
    struct table t = {{0}};
    table_head(&t, "Access Mode|Attachment Mode");
    OBJS_FOR (const struct volume_capability, x, *capabilities)
        table_row(&t, x->access_mode, x->attachment_mode);
    say_section(c, "Capabilities", table_format(c->arena, &t));
}
