// SPDX-License-Identifier: Apache-2.0
/* Defines the routes for CSI volumes, snapshots and plugins. */
#include "http/endpoints.h"
#include "rpc/messages_csi.h"

/* The header has the form "key=value,key=value". */
static int parse_secrets(struct http_request *req, void *args, struct http_response *resp)
{
    struct smap *to = &((struct csi_args *)args)->secrets;
    char *rest = arena_strdup(req->arena, nonull(req->csi_secrets));
    if (!rest)
        return http_error(resp, 503, "out of memory");
    for (char *value; (value = strsep(&rest, ","));) {
        const char *key = strsep(&value, "=");
        if (value && smap_set(req->arena, to, key, value) < 0)
            return http_error(resp, 503, "out of memory");
    }
    return 0;
}

/* A volume's namespace wins over the request's, which is often only the default. */
static int prepare_volumes(struct http_request *req unused_arg, void *p,
                           struct http_response *resp unused_arg)
{
    struct csi_args *args = p;
    const char *ns = args->c.ns;
    OBJS_FOR (struct csi_volume, v, args->volumes)
        args->c.ns = v->ns = isempty(v->ns) ? ns : v->ns;
    return 0;
}

static int prepare_removal(struct http_request *req, void *p, struct http_response *resp)
{
    struct csi_args *args = p;
    return strs_add(req->arena, &args->ids, req->id) < 0 ? http_error(resp, 503, "out of memory")
                                                         : parse_secrets(req, args, resp);
}

/* The name of a snapshot may contain slashes, so it cannot be a part of the path. */
static int prepare_unconfirmed_removal(struct http_request *req, void *p,
                                       struct http_response *resp)
{
    struct csi_args *args = p;
    args->is_unconfirmed = true;
    return strs_add(req->arena, &args->ids, nonull(uri_param(&req->uri, "id"))) < 0
               ? http_error(resp, 503, "out of memory")
               : 0;
}

static int prepare_snapshot_deletion(struct http_request *req, void *p, struct http_response *resp)
{
    struct csi_args *args = p;
    struct csi_snapshot *x = arena_new_of(req->arena, struct csi_snapshot);
    if (!x || objs_add(req->arena, &args->snapshots, x) < 0)
        return http_error(resp, 503, "out of memory");
    const int r = parse_secrets(req, args, resp);
    x->id = uri_param(&req->uri, "snapshot_id");
    x->plugin_id = uri_param(&req->uri, "plugin_id");
    x->secrets = args->secrets;
    return r;
}

#define CALLS_PLUGIN (ROUTE_SLOW | ROUTE_QUERY_META)
#define STORES .flags = CALLS_PLUGIN | ROUTE_BODY, .prepare = prepare_volumes
#define REMOVES .flags = (CALLS_PLUGIN | ROUTE_NO_ANSWER)

const struct http_route http_csi_routes[] = {
    {HTTP_WRITE, "/v1/volumes", "CSIVolume.Register", STORES},
    {HTTP_WRITE, "/v1/volume/csi/*/create", "CSIVolume.Create", STORES},
    {HTTP_DELETE, "/v1/volume/csi/*/delete", "CSIVolume.Delete", REMOVES,
     .prepare = prepare_removal},
    {HTTP_DELETE, "/v1/volume/csi/*/detach", "CSIVolume.Detach", .id = "VolumeID",
     .params = "node=NodeID force=Force", REMOVES},
    {HTTP_GET, "/v1/volume/csi/*", "CSIVolume.Get", .id = "ID", .show = "Volume",
     .missing = "volume not found"},
    {HTTP_WRITE, "/v1/volume/csi/*", "CSIVolume.Register", STORES},
    {HTTP_DELETE, "/v1/volume/csi/*", "CSIVolume.Deregister", .params = "force=Force", REMOVES,
     .prepare = prepare_removal},
    {HTTP_DELETE, "/v1/volumes/unconfirmed", "CSIVolume.Deregister", .params = "force=Force",
     REMOVES, .prepare = prepare_unconfirmed_removal},
    {HTTP_GET, "/v1/volumes/external", "CSIVolume.ListExternal", .params = "plugin_id=PluginID",
     .flags = CALLS_PLUGIN},
    {HTTP_GET, "/v1/volumes/snapshot", "CSIVolume.ListSnapshots", .params = "plugin_id=PluginID",
     .flags = CALLS_PLUGIN, .prepare = parse_secrets},
    {HTTP_WRITE, "/v1/volumes/snapshot", "CSIVolume.CreateSnapshot",
     .flags = CALLS_PLUGIN | ROUTE_BODY},
    {HTTP_DELETE, "/v1/volumes/snapshot", "CSIVolume.DeleteSnapshot", REMOVES,
     .prepare = prepare_snapshot_deletion},
    {HTTP_GET, "/v1/plugins", "CSIPlugin.List", .when = "type=csi", .show = "Plugins"},
    {HTTP_GET, "/v1/plugins", "CSIPlugin.List", .show = "Plugins"},
    {HTTP_GET, "/v1/plugin/csi/*", "CSIPlugin.Get", .id = "ID", .show = "Plugin",
     .missing = "plugin not found"},
    {0},
};
