// SPDX-License-Identifier: Apache-2.0
/* The routes of the kinds in model/kinds.h. */
#include <ctype.h>
#include <errno.h>

#include "acl/rules.h"
#include "http/endpoints.h"
#include "jobspec/jobspec.h"
#include "rpc/messages.h"

/* The body is the object; its name is that of the path, where there is one. */
static int prepare_upsert(struct http_request *req, void *args, const struct schema *s,
                          const char *text, struct http_response *resp)
{
    struct object_upsert_args *a = args;
    struct err err = {{0}};
    void *o;
    if (req->body.n == 0)
        return http_error(resp, 400, "Request body is empty");
    if (model_from_json_noting(s, req->arena, req->body, "", 0, &req->unknown, &o, &err) < 0 ||
        jobspec_refuse_fields(s, &req->unknown, &err) < 0)
        return http_error(resp, 400, "%s", err.text);
    if (s == &namespace_schema && jobspec_no_pools(req->arena, req->body, o) < 0)
        return http_error(resp, 503, "out of memory");
    const char *name = *(const char **)field_ptr(schema_field(s, str_of("Name")), o);
    if (!isempty(req->id) && !streq(req->id, name))
        return http_error(resp, 400, "%c%s name does not match request path", toupper(text[0]),
                          text + 1);
    return objs_add(req->arena, &a->objects, o) < 0 ? http_error(resp, 503, "out of memory") : 0;
}

#define KIND(type, ID, text, ...)                                                                  \
    static int prepare_##type(struct http_request *req, void *args, struct http_response *resp)    \
    {                                                                                              \
        return prepare_upsert(req, args, &type##_schema, text, resp);                              \
    }
NAMED_KINDS(KIND)
#undef KIND

static int prepare_delete(struct http_request *req, void *args, struct http_response *resp)
{
    struct object_keys_args *a = args;
    return strs_add(req->arena, &a->names, req->id) < 0 ? http_error(resp, 503, "out of memory")
                                                        : 0;
}

static void add_parsed_rules(struct json_writer *w, const void *policy)
{
    jw_key(w, "RulesJSON");
    acl_write_rules_json(w, ((const struct acl_policy *)policy)->rules);
}

#define UPSERT(PATTERN, METHOD, PREPARE)                                                           \
    {                                                                                              \
        HTTP_WRITE, PATTERN, METHOD, .flags = ROUTE_NO_ANSWER, .prepare = (PREPARE)                \
    }

const struct http_route http_object_routes[] = {
    {HTTP_GET, "/v1/acl/policy/*", "ACL.GetPolicy", .id = "Name", .show = "Policy",
     .missing = "ACL policy not found", .more = add_parsed_rules},
#define KIND(type, ID, text, table, entry, number, Type, Service, List, One, Many, Names, read,     \
             write, erase, many, one, none)                                                         \
    {HTTP_GET, "/v1/" many, Service "." List, .show = Many}, {HTTP_GET,           "/v1/" one "/*",  \
                                                              Service ".Get" One, .id = "Name",     \
                                                              .show = One,        .missing = none}, \
        UPSERT("/v1/" one "/*", Service ".Upsert" Many, prepare_##type),                            \
        {HTTP_DELETE, "/v1/" one "/*", Service ".Delete" Many, .flags = ROUTE_NO_ANSWER,            \
         .prepare = prepare_delete},
    NAMED_KINDS(KIND)
#undef KIND
        UPSERT("/v1/namespace", "Namespace.UpsertNamespaces", prepare_namespace),
    UPSERT("/v1/node/pools", "NodePool.UpsertNodePools", prepare_node_pool),
    UPSERT("/v1/quota", "Quota.UpsertQuotaSpecs", prepare_quota),
    {HTTP_GET, "/v1/quota-usages", "Quota.ListQuotaUsages", .show = "Usages"},
    {HTTP_GET, "/v1/quota/usage/*", "Quota.GetQuotaUsage", .id = "Name", .show = "Usage",
     .missing = "quota not found"},
    {HTTP_GET, "/v1/node/pool/*/nodes", "NodePool.ListNodes", .id = "Name",
     .params = "resources=Fields.Resources os=Fields.OS", .show = "Nodes"},
    {HTTP_GET, "/v1/node/pool/*/jobs", "NodePool.ListJobs", .id = "Name",
     .params = "meta=Fields.Meta", .show = "Jobs"},
    {0},
};
