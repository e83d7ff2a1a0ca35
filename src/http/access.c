// SPDX-License-Identifier: Apache-2.0
/* /v1/acl/...: tokens and roles. Policies are named objects (named.c). */
#include "http/endpoints.h"
#include "rpc/messages_access.h"
#include "rpc/messages_login.h"

static int prepare_bootstrap(struct http_request *req, void *args, struct http_response *resp)
{
    ((struct acl_bootstrap_args *)args)->c.auth_token = NULL; /* whatever the caller has */
    return 0;
}

/* The body is the object; its ID is that of the path, where there is one. */
static int read_object(struct http_request *req, const struct schema *s, const char *id_name,
                       const char *mismatch, struct objs *ret, struct http_response *resp)
{
    struct err err = {{0}};
    void *o;
    if (req->body.n == 0)
        return http_error(resp, 400, "Request body is empty");
    if (model_from_json_noting(s, req->arena, req->body, "", 0, &req->unknown, &o, &err) < 0)
        return http_error(resp, 400, "%s", err.text);
    const struct uuid *id = field_ptr(schema_field(s, str_of(id_name)), o);
    if (!isempty(req->id) && !streq(req->id, UUID_Z(id)))
        return http_error(resp, 400, "%s", mismatch);
    return objs_add(req->arena, ret, o) < 0 ? http_error(resp, 503, "out of memory") : 0;
}

static int prepare_token(struct http_request *req, void *args, struct http_response *resp)
{
    return read_object(req, &acl_token_schema, "AccessorID",
                       "ACL token accessor does not match request path",
                       &((struct tokens_args *)args)->tokens, resp);
}

static int prepare_role(struct http_request *req, void *args, struct http_response *resp)
{
    return read_object(req, &acl_role_schema, "ID", "ACL role ID does not match request path",
                       &((struct roles_args *)args)->roles, resp);
}

static int prepare_method(struct http_request *req, void *args, struct http_response *resp)
{
    struct objs *l = &((struct auth_methods_args *)args)->methods;
    const char *path_name = req->id;
    req->id = NULL; /* a name, not an ID */
    int r = read_object(req, &auth_method_schema, "Name", "", l, resp);
    struct auth_method *m = r == 0 ? l->items[0] : NULL;
    if (m && !isempty(path_name) && !isempty(m->name) && !streq(m->name, path_name))
        return http_error(resp, 400, "ACL auth-method name does not match request path");
    if (m && req->unknown.n) /* half a method is none */
        return http_error(resp, 400, "%s", json_unknown_text(req->arena, &req->unknown));
    if (m && isempty(m->name))
        m->name = path_name;
    return r;
}

static int prepare_method_delete(struct http_request *req, void *args, struct http_response *resp)
{
    return strs_add(req->arena, &((struct auth_names_args *)args)->names, req->id) < 0
               ? http_error(resp, 503, "out of memory")
               : 0;
}

static int prepare_rule(struct http_request *req, void *args, struct http_response *resp)
{
    return read_object(req, &binding_rule_schema, "ID",
                       "ACL binding rule ID does not match request path",
                       &((struct binding_rules_args *)args)->rules, resp);
}

static int add_id(struct http_request *req, struct uuids *l, struct http_response *resp)
{
    struct uuid id;
    if (uuid_parse(str_of(req->id), &id) < 0)
        return http_error(resp, 400, "\"%s\" is no ID", req->id);
    return uuids_add(req->arena, l, &id) < 0 ? http_error(resp, 503, "out of memory") : 0;
}

static int prepare_token_delete(struct http_request *req, void *args, struct http_response *resp)
{
    return add_id(req, &((struct token_ids_args *)args)->ids, resp);
}

static int prepare_role_delete(struct http_request *req, void *args, struct http_response *resp)
{
    return add_id(req, &((struct role_ids_args *)args)->ids, resp);
}

static int prepare_rule_delete(struct http_request *req, void *args, struct http_response *resp)
{
    return add_id(req, &((struct binding_ids_args *)args)->ids, resp);
}

static void print_method(struct json_writer *w, const void *reply)
{
    const struct auth_methods_reply *r = reply;
    jw_obj(w, &auth_method_schema, r->methods.n ? r->methods.items[0] : NULL);
}

static void print_rule(struct json_writer *w, const void *reply)
{
    const struct binding_rules_reply *r = reply;
    jw_obj(w, &binding_rule_schema, r->rules.n ? r->rules.items[0] : NULL);
}

static void print_token(struct json_writer *w, const void *reply)
{
    const struct tokens_reply *r = reply;
    jw_obj(w, &acl_token_schema, r->tokens.n ? r->tokens.items[0] : NULL);
}

static void print_role(struct json_writer *w, const void *reply)
{
    const struct roles_reply *r = reply;
    jw_obj(w, &acl_role_schema, r->roles.n ? r->roles.items[0] : NULL);
}

const struct http_route http_access_routes[] = {
    {HTTP_WRITE, "/v1/acl/bootstrap", "ACL.Bootstrap", .flags = ROUTE_BODY | ROUTE_OPTIONAL,
     .prepare = prepare_bootstrap, .print = print_token},
    {HTTP_GET, "/v1/acl/policy/self", "ACL.ListPolicies", .show = "Policies"},
    {HTTP_GET, "/v1/acl/tokens", "ACL.ListTokens", .params = "global=GlobalOnly", .show = "Tokens"},
    {HTTP_WRITE, "/v1/acl/token", "ACL.UpsertTokens", .prepare = prepare_token,
     .print = print_token},
    {HTTP_GET, "/v1/acl/token/self", "ACL.GetTokenSelf", .show = "Token",
     .missing = "ACL token not found"},
    {HTTP_WRITE, "/v1/acl/token/onetime", "ACL.UpsertOneTimeToken"},
    {HTTP_WRITE, "/v1/acl/token/onetime/exchange", "ACL.ExchangeOneTimeToken", .flags = ROUTE_BODY},
    {HTTP_GET, "/v1/acl/token/*", "ACL.GetToken", .id = "AccessorID", .show = "Token",
     .missing = "ACL token not found"},
    {HTTP_WRITE, "/v1/acl/token/*", "ACL.UpsertTokens", .prepare = prepare_token,
     .print = print_token},
    {HTTP_DELETE, "/v1/acl/token/*", "ACL.DeleteTokens", .flags = ROUTE_NO_ANSWER,
     .prepare = prepare_token_delete},
    {HTTP_WRITE, "/v1/acl/identity/client-introduction-token", "ACL.CreateClientIntroductionToken",
     .flags = ROUTE_BODY | ROUTE_OPTIONAL},
    {HTTP_GET, "/v1/acl/roles", "ACL.ListRoles", .show = "ACLRoles"},
    {HTTP_WRITE, "/v1/acl/role", "ACL.UpsertRoles", .prepare = prepare_role, .print = print_role},
    {HTTP_GET, "/v1/acl/role/name/*", "ACL.GetRoleByName", .id = "RoleName", .show = "ACLRole",
     .missing = "ACL role not found"},
    {HTTP_GET, "/v1/acl/role/*", "ACL.GetRoleByID", .id = "RoleID", .show = "ACLRole",
     .flags = ROUTE_ANY_ID, .missing = "ACL role not found"},
    {HTTP_WRITE, "/v1/acl/role/*", "ACL.UpsertRoles", .prepare = prepare_role, .print = print_role},
    {HTTP_DELETE, "/v1/acl/role/*", "ACL.DeleteRolesByID", .flags = ROUTE_NO_ANSWER,
     .prepare = prepare_role_delete},
    {HTTP_GET, "/v1/acl/auth-methods", "ACL.ListAuthMethods", .show = "AuthMethods"},
    {HTTP_WRITE, "/v1/acl/auth-method", "ACL.UpsertAuthMethods", .prepare = prepare_method,
     .print = print_method},
    {HTTP_GET, "/v1/acl/auth-method/*", "ACL.GetAuthMethod", .id = "MethodName",
     .show = "AuthMethod", .missing = "ACL auth-method not found"},
    {HTTP_WRITE, "/v1/acl/auth-method/*", "ACL.UpsertAuthMethods", .prepare = prepare_method,
     .print = print_method},
    {HTTP_DELETE, "/v1/acl/auth-method/*", "ACL.DeleteAuthMethods", .flags = ROUTE_NO_ANSWER,
     .prepare = prepare_method_delete},
    {HTTP_GET, "/v1/acl/binding-rules", "ACL.ListBindingRules", .show = "ACLBindingRules"},
    {HTTP_WRITE, "/v1/acl/binding-rule", "ACL.UpsertBindingRules", .prepare = prepare_rule,
     .print = print_rule},
    {HTTP_GET, "/v1/acl/binding-rule/*", "ACL.GetBindingRule", .id = "ACLBindingRuleID",
     .show = "ACLBindingRule", .missing = "ACL binding rule not found", .flags = ROUTE_ANY_ID},
    {HTTP_WRITE, "/v1/acl/binding-rule/*", "ACL.UpsertBindingRules", .prepare = prepare_rule,
     .print = print_rule},
    {HTTP_DELETE, "/v1/acl/binding-rule/*", "ACL.DeleteBindingRules", .flags = ROUTE_NO_ANSWER,
     .prepare = prepare_rule_delete},
    {HTTP_WRITE, "/v1/acl/login", "ACL.Login", .flags = ROUTE_BODY, .show = "ACLToken"},
    {HTTP_WRITE, "/v1/acl/oidc/auth-url", "ACL.OIDCAuthURL", .flags = ROUTE_BODY},
    {HTTP_WRITE, "/v1/acl/oidc/complete-auth", "ACL.OIDCCompleteAuth", .flags = ROUTE_BODY,
     .show = "ACLToken"},
    {0},
};
