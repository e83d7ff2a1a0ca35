// SPDX-License-Identifier: Apache-2.0
/* The routes of the kinds in model/kinds.h. */
#include <stdio.h>

#include "acl/rules.h"
#include "http/endpoints.h"
#include "jobspec/jobspec.h"
#include "rpc/messages.h"
#include "rpc/messages_object.h"

/* The body is the object. Its key must match the path, if the path has one. */
static int prepare_upsert(struct http_request *req, void *args, struct http_response *resp)
{
    const struct object_kind *kind = req->route->kind;
    struct object_upsert_args *a = args;
    struct err err = {{0}};
    void *o;
    if (req->body.n == 0)
        return http_error(resp, 400, "Request body is empty");
    if (model_from_json_noting(kind->schema, req->arena, req->body, "", 0, &req->unknown, &o,
                               &err) < 0 ||
        jobspec_refuse_fields(kind->schema, &req->unknown, &err) < 0)
        return http_error(resp, 400, "%s", err.text);
    if (kind == &namespace_kind && jobspec_no_pools(req->arena, req->body, o) < 0)
        return http_error(resp, 503, "out of memory");
    const char *key = object_key_text(kind, req->arena, object_key_of(kind, o));
    if (kind->http.merges && !kind->has_id && isempty(key))
        *(const char **)o = req->id;
    else if (!isempty(req->id) && !streq(req->id, key))
        return http_error(resp, 400, "%s does not match request path", kind->http.key_text);
    if (kind->http.merges && req->unknown.n)
        return http_error(resp, 400, "%s", json_unknown_text(req->arena, &req->unknown));
    return objs_add(req->arena, &a->objects, o) < 0 ? http_error(resp, 503, "out of memory") : 0;
}

static int prepare_delete(struct http_request *req, void *args, struct http_response *resp)
{
    struct object_key key = {.name = req->id};
    if (req->route->kind->has_id && uuid_parse(str_of(req->id), &key.id) < 0)
        return http_error(resp, 400, "\"%s\" is no ID", req->id);
    if (object_keys_add(req->route->kind, req->arena, &((struct object_keys_args *)args)->keys,
                        key) < 0)
        return http_error(resp, 503, "out of memory");
    return 0;
}

enum { ROUTES_PER_KIND = 5 };
struct http_route http_kind_routes[OBJECT_KINDS_MAX * ROUTES_PER_KIND + 1];

__attribute__((constructor)) static void build_kind_routes(void)
{
    static char patterns[NEXT_TABLE][64];
    struct http_route *route = http_kind_routes;
    FOR_EACH_KIND (kind) {
        const struct object_method *list = &kind->methods[OBJECT_LIST],
                                   *get = &kind->methods[OBJECT_GET],
                                   *upsert = &kind->methods[OBJECT_UPSERT];
        char *pattern = patterns[kind->table];
        snprintf(pattern, sizeof(patterns[0]), "%s/*", kind->http.object);
        *route++ = (struct http_route){
            HTTP_GET, kind->http.list, list->name, .show = list->response.field,
            .params = kind->replication.global_offset ? "global=GlobalOnly" : NULL};
        *route++ = (struct http_route){HTTP_GET,
                                       pattern,
                                       get->name,
                                       .id = get->request.field,
                                       .show = get->response.field,
                                       .missing = kind->http.not_found,
                                       .flags = kind->http.accepts_any_id ? ROUTE_ANY_ID : 0};
        *route++ = (struct http_route){HTTP_DELETE,
                                       pattern,
                                       kind->methods[OBJECT_DELETE].name,
                                       .flags = ROUTE_NO_ANSWER,
                                       .prepare = prepare_delete,
                                       .kind = kind};
        struct http_route write = {HTTP_WRITE,
                                   pattern,
                                   upsert->name,
                                   .show = upsert->response.field,
                                   .flags = upsert->response.field ? ROUTE_FIRST : ROUTE_NO_ANSWER,
                                   .prepare = prepare_upsert,
                                   .kind = kind};
        *route++ = write;
        write.pattern = kind->http.create;
        if (write.pattern)
            *route++ = write;
    }
}

static void add_parsed_rules(struct json_writer *w, const void *policy)
{
    jw_key(w, "RulesJSON");
    acl_write_rules_json(w, ((const struct acl_policy *)policy)->rules);
}

/* These routes add to the derived ones, and take precedence over them. */
const struct http_route http_object_routes[] = {
    {HTTP_GET, "/v1/acl/policy/*", "ACL.GetPolicy", .id = "Name", .show = "Policy",
     .missing = "ACL policy not found", .more = add_parsed_rules},
    {HTTP_GET, "/v1/quota-usages", "Quota.ListQuotaUsages", .show = "Usages"},
    {HTTP_GET, "/v1/quota/usage/*", "Quota.GetQuotaUsage", .id = "Name", .show = "Usage",
     .missing = "quota not found"},
    {HTTP_GET, "/v1/node/pool/*/nodes", "NodePool.ListNodes", .id = "Name",
     .params = "resources=Fields.Resources os=Fields.OS", .show = "Nodes"},
    {HTTP_GET, "/v1/node/pool/*/jobs", "NodePool.ListJobs", .id = "Name",
     .params = "meta=Fields.Meta", .show = "Jobs"},
    {0},
};
