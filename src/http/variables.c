// SPDX-License-Identifier: Apache-2.0
/* Defines the routes for variables and for the root keyring. */
#include <errno.h>

#include "http/endpoints.h"
#include "rpc/messages_keyring.h"
#include "rpc/messages_variable.h"

/* --- variables --- */

static int read_variable(struct http_request *req, struct variable **ret,
                         struct http_response *resp)
{
    struct err err = {{0}};
    if (req->body.n == 0)
        return http_error(resp, 400, "Request body is empty");
    if (model_from_json_noting(&variable_schema, req->arena, req->body, "", 0, &req->unknown,
                               (void **)ret, &err) < 0)
        return http_error(resp, 400, "%s", err.text);
    (*ret)->path = req->id;
    return 0;
}

/* Sets *ret to "lock-acquire", "lock-release" or NULL. */
static int lock_operation(struct http_request *req, const char **ret, struct http_response *resp)
{
    bool acquire = uri_has(&req->uri, "lock-acquire"), release = uri_has(&req->uri, "lock-release"),
         renew = uri_has(&req->uri, "lock-renew");
    if (acquire + release + renew > 1)
        return http_error(resp, 400, "multiple lock operations");
    if (acquire + release + renew && !isempty(uri_param(&req->uri, "cas")))
        return http_error(resp, 400, "CAS can't be used with lock operations");
    *ret = acquire ? "lock-acquire" : release ? "lock-release" : NULL;
    return 0;
}

static int set_cas(struct http_request *req, struct variable_apply_args *a, const char *op,
                   struct http_response *resp)
{
    const char *cas = uri_param(&req->uri, "cas");
    if (isempty(cas))
        return 0;
    if (parse_u64(str_of(cas), &a->var->modify_index) < 0)
        return http_error(resp, 400, "can not parse cas: \"%s\" is no whole number", cas);
    a->op = op;
    return 0;
}

static int prepare_put(struct http_request *req, void *args, struct http_response *resp)
{
    struct variable_apply_args *a = args;
    if (lock_operation(req, &a->op, resp) < 0 || read_variable(req, &a->var, resp) < 0)
        return -EINVAL;
    if (a->op)
        return 0;
    if (!a->var->items.n)
        return http_error(resp, 400, "variable missing required Items object");
    a->op = "set";
    a->var->modify_index = 0;
    return set_cas(req, a, "cas", resp);
}

static int prepare_delete(struct http_request *req, void *args, struct http_response *resp)
{
    struct variable_apply_args *a = args;
    if (!(a->var = model_new(&variable_schema, req->arena)))
        return http_error(resp, 503, "out of memory");
    a->op = "delete";
    a->var->path = req->id;
    return set_cas(req, a, "delete-cas", resp);
}

static int prepare_renew(struct http_request *req, void *args, struct http_response *resp)
{
    struct variable_renew_args *a = args;
    const char *op;
    struct variable *v;
    if (lock_operation(req, &op, resp) < 0 || read_variable(req, &v, resp) < 0)
        return -EINVAL;
    a->lock_id = v->lock ? v->lock->id : NULL;
    return 0;
}

static void print_applied(struct json_writer *w, const void *reply)
{
    const struct variable_apply_reply *r = reply;
    jw_obj(w, &variable_schema, r->conflict ? r->conflict : r->output);
}

static int status_of_applied(const void *reply)
{
    const struct variable_apply_reply *r = reply;
    return r->conflict ? 409 : r->output ? 200 : 204;
}

/* --- keys --- */

static int prepare_rotate(struct http_request *req, void *args, struct http_response *resp)
{
    return http_switch(req, "full", resp, &((struct key_rotate_args *)args)->full);
}

const struct http_route http_variable_routes[] = {
    {HTTP_GET, "/v1/vars", "Variables.List", .show = "Data"},
    {HTTP_GET, "/v1/var/*", "Variables.Read", .id = "Path", .show = "Data",
     .missing = "variable not found"},
    {HTTP_WRITE, "/v1/var/*", "Variables.RenewLock", .when = "lock-renew", .id = "Path",
     .show = "VarMeta", .prepare = prepare_renew},
    {HTTP_WRITE, "/v1/var/*", "Variables.Apply", .prepare = prepare_put, .print = print_applied,
     .status = status_of_applied},
    {HTTP_DELETE, "/v1/var/*", "Variables.Apply", .prepare = prepare_delete, .print = print_applied,
     .status = status_of_applied},
    {HTTP_GET, "/v1/operator/keyring/keys", "Keyring.List", .show = "Keys"},
    {HTTP_WRITE, "/v1/operator/keyring/rotate", "Keyring.Rotate",
     .params = "algo=Algorithm publish_time=PublishTime", .prepare = prepare_rotate},
    {HTTP_DELETE, "/v1/operator/keyring/key/*", "Keyring.Delete", .id = "KeyID",
     .params = "force=Force"},
    {HTTP_GET, "/v1/operator/keyring/outer", "Keyring.ExportOuter"},
    {HTTP_WRITE, "/v1/operator/keyring/outer", "Keyring.ImportOuter", .flags = ROUTE_BODY},
    {0},
};
