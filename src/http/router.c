// SPDX-License-Identifier: Apache-2.0
#include "http/router.h"

#include <errno.h>

#include "http/ignored.h"
#include "jobspec/jobspec.h"

int http_error(struct http_response *resp, int status, const char *fmt, ...)
{
    va_list ap;
    buf_reset(&resp->body);
    va_start(ap, fmt);
    buf_vprintf(&resp->body, fmt, ap);
    va_end(ap);
    resp->status = status;
    resp->content_type = "text/plain; charset=utf-8";
    return -EINVAL;
}

/* Length of the literal text when the pattern matches, -1 otherwise. */
static int match(const char *pattern, struct str path, struct str *ret_id)
{
    size_t before = 0;
    if (pattern[1] == 'v' && (path.n < 5 || pattern[4] != path.p[4]))
        return -1; /* most differ right behind "/v1/" */
    while (pattern[before] == path.p[before] && pattern[before] && pattern[before] != '*')
        before++;
    *ret_id = str_n("", 0);
    if (pattern[before] != '*')
        return !pattern[before] && before == path.n ? (int)before + 1 : -1;
    struct str after = str_of(pattern + before + 1);
    if (path.n <= before + after.n || memcmp(path.p + path.n - after.n, after.p, after.n) != 0)
        return -1;
    *ret_id = str_n(path.p + before, path.n - before - after.n);
    return (int)(before + after.n);
}

static bool is_when(const struct uri *u, const char *when)
{
    const char *value = strchr(when, '=');
    for (size_t i = 0; value && i < u->n_params; i++)
        if (str_eqz(str_n(when, (size_t)(value - when)), u->params[i].key) &&
            streq(u->params[i].value, value + 1))
            return uri_has(u, u->params[i].key); /* This marks it as read. */
    return !value && uri_has(u, when);
}

const struct http_route *http_route(struct http_request *req, struct http_response *resp)
{
    const struct http_route *best = NULL;
    int most = -1;
    bool other_method = false;
    struct str path = str_of(req->uri.path), id, best_id = {0};
    for (const struct http_route *const *t = req->api->routes; *t; t++)
        for (const struct http_route *r = *t; r->pattern; r++) {
            int n = match(r->pattern, path, &id);
            if (n < most || n < 0 || (n == most && best) ||
                (r->when && !is_when(&req->uri, r->when)))
                continue;
            if (n > most)
                best = NULL, other_method = false;
            most = n;
            if (!(r->methods & req->method)) {
                other_method = true;
                continue;
            }
            best = r;
            best_id = id;
        }
    if (!best) {
        if (other_method)
            http_error(resp, 405, "Invalid method");
        else
            http_error(resp, 404, "Invalid path");
        return NULL;
    }
    req->id = arena_str(req->arena, best_id);
    return best;
}

unsigned http_json_flags(const struct http_request *req)
{
    const char *pretty = uri_param(&req->uri, "pretty");
    return JSONF_AGENT | (req->secrets ? JSONF_SECRETS : 0) |
           (pretty && !streq(pretty, "0") ? JSONF_PRETTY : 0);
}

static void finish_json(const struct http_request *req, struct http_response *resp)
{
    if (http_json_flags(req) & JSONF_PRETTY)
        buf_addc(&resp->body, '\n');
    resp->status = 200;
    resp->content_type = "application/json";
}

void http_json(const struct http_request *req, struct http_response *resp, const struct schema *s,
               const void *obj)
{
    model_json(s, obj, &resp->body, http_json_flags(req));
    finish_json(req, resp);
}

/* A parameter's text into the argument of any simple type. */
static int set_field(struct http_request *req, const struct field *f, void *args, const char *name,
                     const char *z, struct http_response *resp)
{
    void *p = field_ptr(f, args);
    bool b;
    switch ((enum ftype)f->type) {
    case FT_STR:
        *(const char **)p = z;
        return 0;
    case FT_BOOL:
        if (parse_bool(str_of(z), &b) < 0)
            return http_error(resp, 400, "Failed to parse value of \"%s\" (%s) as a bool", name, z);
        *(bool *)p = b;
        return 0;
    case FT_INT:
        if (parse_i64(str_of(z), p) < 0)
            return http_error(resp, 400, "error parsing %s: \"%s\" is no whole number", name, z);
        return 0;
    case FT_UINT:
        if (parse_u64(str_of(z), p) < 0)
            return http_error(resp, 400, "error parsing %s: \"%s\" is no whole number", name, z);
        return 0;
    case FT_UUID:
        if (uuid_parse(str_of(z), p) < 0 || isempty(z))
            return http_error(resp, 400, "%s: \"%s\" is no full id (36 characters)", name, z);
        return 0;
    default:
        assert(!"parameters are texts, numbers, ids or booleans");
        return -EINVAL;
    }
}

/* An argument, or a field of one that is an object: "Fields.Resources". NULL: memory. */
static const struct field *arg_field(const struct rpc_call *call, struct str name, void **ret_obj)
{
    const char *dot = memchr(name.p, '.', name.n);
    size_t n = dot ? (size_t)(dot - name.p) : name.n;
    const struct field *f = schema_field(call->method->args, str_n(name.p, n));
    assert(f && (!dot || f->type == FT_OBJ)); /* a row names an argument its method does not have */
    *ret_obj = call->args;
    if (!dot)
        return f;
    void **sub = field_ptr(f, call->args);
    if (!*sub)
        *sub = model_new(f->sub, call->arena);
    *ret_obj = *sub;
    return *sub ? schema_field(f->sub, str_n(dot + 1, name.n - n - 1)) : NULL;
}

static int set_arg(struct http_request *req, struct rpc_call *call, struct str arg,
                   const char *name, const char *z, struct http_response *resp)
{
    void *obj;
    const struct field *f = arg_field(call, arg, &obj);
    return f ? set_field(req, f, obj, name, z, resp) : http_error(resp, 503, "out of memory");
}

/* "path=Path limit=Limit" */
static int set_params(const struct http_route *route, struct http_request *req,
                      struct rpc_call *call, struct http_response *resp)
{
    for (const char *p = nonull(route->params); *p;) {
        size_t n = strcspn(p, " ");
        const char *eq = memchr(p, '=', n);
        assert(eq);
        const char *name = arena_strndup(req->arena, p, (size_t)(eq - p));
        const char *z = uri_param(&req->uri, name);
        if (!isempty(z) &&
            set_arg(req, call, str_n(eq + 1, n - (size_t)(eq - p) - 1), name, z, resp) < 0)
            return -EINVAL;
        p += n + strspn(p + n, " ");
    }
    return 0;
}

#define MAX_WAIT (300 * NSEC_SEC)

static int set_blocking(struct http_request *req, struct rpc_common *c, struct http_response *resp)
{
    const char *wait = uri_param(&req->uri, "wait"), *index = uri_param(&req->uri, "index");
    if (!isempty(wait) && duration_parse(str_of(wait), &c->max_query_time) < 0)
        return http_error(resp, 400, "Invalid wait time");
    if (!isempty(index) && parse_u64(str_of(index), &c->min_query_index) < 0)
        return http_error(resp, 400, "Invalid index");
    c->max_query_time = MIN(MAX(c->max_query_time, 0), MAX_WAIT);
    return 0;
}

int http_switch(const struct http_request *req, const char *name, struct http_response *resp,
                bool *ret)
{
    const char *text = uri_param(&req->uri, name);
    if (isempty(text))
        *ret = text != NULL;
    else if (parse_switch(text, ret) < 0)
        return http_error(resp, 400, "Expect `true` or `false` for `%s` query string parameter",
                          name);
    return 0;
}

static int set_page(struct http_request *req, struct rpc_common *c, struct http_response *resp)
{
    const char *per_page = uri_param(&req->uri, "per_page");
    if (!isempty(per_page) && (parse_i64(str_of(per_page), &c->per_page) < 0 || c->per_page < 0 ||
                               c->per_page > INT32_MAX))
        return http_error(resp, 400, "Expect a number for `per_page` query string parameter");
    c->next_token = uri_param(&req->uri, "next_token");
    c->filter = uri_param(&req->uri, "filter");
    c->reverse = false;
    (void)parse_switch(nonull(uri_param(&req->uri, "reverse")), &c->reverse);
    return 0;
}

void http_place_call(const struct http_request *req, struct rpc_common *c)
{
    const char *region = uri_param(&req->uri, "region"), *ns = uri_param(&req->uri, "namespace");
    if (!isempty(region))
        c->region = region;
    else if (isempty(c->region))
        c->region = req->api->region;
    if (!isempty(ns))
        c->ns = ns;
    else if (isempty(c->ns))
        c->ns = "default";
    if (req->token)
        c->auth_token = req->token;
}

static int set_common(struct http_request *req, struct rpc_call *call, struct http_response *resp)
{
    struct rpc_common *c = rpc_common_of(call);
    const char *prefix = uri_param(&req->uri, "prefix");
    http_place_call(req, c);
    if (!isempty(prefix))
        c->prefix = prefix;
    if (http_switch(req, "stale", resp, &c->allow_stale) < 0 ||
        http_switch(req, "consistent", resp, &c->consistent) < 0)
        return -EINVAL;
    c->min_query_index = 0;
    c->max_query_time = 0;
    if (call->method->flags & RPC_WRITE)
        return 0;
    return set_page(req, c, resp) < 0 ? -EINVAL : set_blocking(req, c, resp);
}

static int read_body(const struct http_route *route, struct http_request *req,
                     struct rpc_call *call, struct http_response *resp)
{
    struct err err = {{0}};
    if (!(route->flags & ROUTE_BODY))
        return 0;
    if (req->body.n == 0)
        return route->flags & ROUTE_OPTIONAL ? 0 : http_error(resp, 400, "Request body is empty");
    if (model_from_json_noting(call->method->args, call->arena, req->body, "", JSONF_REQUEST,
                               &req->unknown, &call->args, &err) < 0)
        return http_error(resp, 400, "%s", err.text);
    return 0;
}

static int set_id(const struct http_route *route, struct http_request *req, struct rpc_call *call,
                  struct http_response *resp)
{
    const struct field *f = schema_field(call->method->args, str_of(route->id));
    struct uuid id;
    const bool is_uuid = uuid_parse(str_of(req->id), &id) == 0;
    if (route->flags & ROUTE_ANY_ID && !is_uuid)
        return 0;
    if (f && f->type == FT_UUID && is_uuid && !field_is_empty(f, call->args) &&
        !uuid_eq(field_ptr(f, call->args), &id))
        return http_error(resp, 400, "%s in the body does not match the path", route->id);
    return set_arg(req, call, str_of(route->id), "id", req->id, resp);
}

static int fill(const struct http_route *route, struct http_request *req, struct rpc_call *call,
                struct http_response *resp)
{
    if (read_body(route, req, call, resp) < 0 || set_common(req, call, resp) < 0 ||
        set_params(route, req, call, resp) < 0)
        return -EINVAL;
    if (route->id && set_id(route, req, call, resp) < 0)
        return -EINVAL;
    return route->prepare ? route->prepare(req, call->args, resp) : 0;
}

struct rpc_call *http_prepare(const struct http_route *route, struct http_request *req,
                              struct http_response *resp)
{
    struct rpc_call *call = rpc_call_new(req->api->rpc, route->rpc);
    if (!call) {
        http_error(resp, 501, "not supported by this agent: %s", route->rpc);
        return NULL;
    }
    req->route = route;
    if (fill(route, req, call, resp) < 0)
        return rpc_call_free(call);
    req->warning = http_ignored_input(req, call->method);
    rpc_normalize(call, false);
    req->secrets = call->method->flags & RPC_SECRETS;
    return call;
}

static bool is_list(const struct field *f)
{
    return f->type == FT_OBJS || f->type == FT_STRS;
}

static void show_objects(const struct http_route *route, struct json_writer *w,
                         const struct field *f, const void *reply)
{
    const void *p = field_ptr(f, reply);
    if (f->type == FT_OBJ) {
        jw_obj(w, f->sub, *(void *const *)p);
        jw_obj_reopen(w);
        route->more(w, *(void *const *)p);
        jw_obj_end(w);
        return;
    }
    assert(f->type == FT_OBJS);
    jw_arr_begin(w);
    OBJS_FOR (void, o, *(const struct objs *)p) {
        jw_obj(w, f->sub, o);
        jw_obj_reopen(w);
        route->more(w, o);
        jw_obj_end(w);
    }
    jw_arr_end(w);
}

static void show_field(const struct http_route *route, const struct http_request *req,
                       const struct rpc_call *call, struct http_response *resp)
{
    const struct field *f = schema_field(call->method->reply, str_of(route->show));
    struct json_writer w = json_writer(&resp->body, http_json_flags(req));
    assert(f);
    if (route->missing && field_is_empty(f, call->reply)) {
        http_error(resp, 404, "%s", route->missing);
        return;
    }
    if (route->flags & ROUTE_FIRST) {
        const struct objs *list = field_ptr(f, call->reply);
        jw_obj(&w, f->sub, list->n ? list->items[0] : NULL);
    } else if (is_list(f) && field_is_empty(f, call->reply)) {
        jw_arr_begin(&w);
        jw_arr_end(&w);
    } else if (route->more && !field_is_empty(f, call->reply)) {
        show_objects(route, &w, f, call->reply);
    } else {
        jw_field(&w, f, call->reply);
    }
    finish_json(req, resp);
}

static void print_reply(const struct http_route *route, const struct http_request *req,
                        const struct rpc_call *call, struct http_response *resp)
{
    struct json_writer w = json_writer(&resp->body, http_json_flags(req));
    const struct field *f =
        route->missing ? schema_field(call->method->reply, str_of(route->show)) : NULL;
    if (f && field_is_empty(f, call->reply)) {
        http_error(resp, 404, "%s", route->missing);
        return;
    }
    route->print(&w, call->reply);
    finish_json(req, resp);
}

static bool show_text(const struct rpc_call *call, struct http_response *resp)
{
    const struct field *f = schema_field(call->method->reply, str_of("Text"));
    const char *text = f ? *(const char **)field_ptr(f, call->reply) : NULL;
    if (isempty(text))
        return false;
    buf_addz(&resp->body, text);
    resp->status = 200;
    resp->content_type = "text/plain; version=0.0.4; charset=utf-8";
    return true;
}

/* Of a job, among the warnings about it. */
static void add_unknown(const struct http_request *req, const struct rpc_call *call)
{
    const struct field *f = schema_field(call->method->reply, str_of("Warnings"));
    struct strs of_job = {0};
    for (size_t i = 0; f && i < req->unknown.n; i++)
        if (has_prefix(req->unknown.items[i], "Job."))
            strs_add(call->arena, &of_job, req->unknown.items[i]);
    const char *text = json_unknown_text(call->arena, &of_job);
    if (!text)
        return;
    const char **warnings = field_ptr(f, call->reply);
    *warnings = job_warnings_add(call->arena, *warnings, text);
}

void http_answer_head(const struct rpc_call *call, struct http_response *resp)
{
    const struct rpc_meta *m = call->reply;
    resp->index = m->index;
    resp->last_contact = m->last_contact;
    resp->known_leader = m->known_leader;
    resp->next_token = m->next_token;
    /* What comes from no table has none. */
    resp->has_index = m->index > 0 || call->method->flags & RPC_BLOCKING;
    resp->has_meta = resp->has_index && !(call->method->flags & RPC_WRITE);
}

void http_answer(const struct http_route *route, const struct http_request *req,
                 const struct rpc_call *call, struct http_response *resp)
{
    if (call->code) {
        http_error(resp, call->code, "%s", call->err.text);
        return;
    }
    /* Objects that share a job each repeat it in the text. Lists of summaries do not. */
    enum { ANSWER_MAX_MIB = 256 };
    resp->body.max = route->flags & ROUTE_SHARED && !route->more ? 0 : ANSWER_MAX_MIB << 20;
    http_answer_head(call, resp);
    if (route->flags & ROUTE_QUERY_META)
        resp->has_index = resp->has_meta = true;
    if (route->flags & ROUTE_NO_ANSWER)
        resp->status = 200;
    else if (route->flags & ROUTE_TEXT && show_text(call, resp))
        return;
    else if (route->print)
        print_reply(route, req, call, resp);
    else if (route->show)
        show_field(route, req, call, resp);
    else {
        add_unknown(req, call);
        http_json(req, resp, call->method->reply, call->reply);
    }
    if (route->status && resp->status == 200)
        resp->status = route->status(call->reply);
    if (resp->status == 204) {
        buf_reset(&resp->body);
        resp->content_type = NULL;
    }
    if (route->flags & ROUTE_HEALTH &&
        field_is_empty(schema_field(call->method->reply, str_of("Healthy")), call->reply))
        resp->status = 429;
    resp->body.max = 0;
    if (resp->body.is_full)
        http_error(resp, 400, "the answer is too large (the limit is %d MiB)", ANSWER_MAX_MIB);
    else if (resp->body.failed)
        http_error(resp, 500, "out of memory");
}
