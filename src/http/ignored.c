// SPDX-License-Identifier: Apache-2.0
#include "http/ignored.h"

enum { NAMES_MAX = 10, NAME_BYTES_MAX = 120 };

/* The router passes a prefix and the parameters of pages to every read, but only some methods use
 * them. test_accepted_input.py compares these rules with the behaviour of the routes. */
static bool is_list(const char *method)
{
    return (strstr(method, ".List") &&
            !list_has("Keyring.List Keyring.ListPublic Region.List", method)) ||
           streq(method, "Eval.Count");
}

static bool has_pages(const char *method)
{
    if (is_list(method))
        return !list_has("ServiceRegistration.List Scaling.ListPolicies", method);
    return has_suffix(method, ".Allocations") ||
           list_has("Job.Statuses Job.Diagnose ServiceRegistration.GetService", method);
}

static bool has_effect(const struct uri_param *p, const struct rpc_method *method)
{
    bool reverse;
    if (streq(p->key, "reverse") && !isempty(p->value) && parse_switch(p->value, &reverse) < 0)
        return false;
    if (list_has("filter per_page next_token reverse", p->key))
        return isempty(p->value) || has_pages(method->name);
    if (streq(p->key, "prefix"))
        return isempty(p->value) || is_list(method->name) ||
               streq(method->name, "Search.PrefixSearch");
    /* These are read when the response is written. */
    return p->was_read || streq(p->key, "pretty") ||
           (method->flags & RPC_STREAM && list_has("plain ws_handshake", p->key));
}

static void add_name(struct buf *list, size_t *count, const char *kind, struct str name)
{
    if (++*count > NAMES_MAX)
        return;
    buf_printf(list, "%s%s ", *count > 1 ? ", " : "ignored: ", kind);
    for (size_t i = 0; i < name.n && i < NAME_BYTES_MAX; i++)
        buf_addc(list, name.p[i] >= ' ' && name.p[i] <= '~' ? name.p[i] : '?');
    buf_addz(list, name.n > NAME_BYTES_MAX ? "..." : "");
}

const char *http_ignored_input(const struct http_request *req, const struct rpc_method *method)
{
    cleanup_buf struct buf list = {0};
    size_t count = 0;
    if (req->uri.malformed.n)
        add_name(&list, &count, "badly escaped parameter", req->uri.malformed);
    for (size_t i = 0; i < req->uri.n_params; i++)
        if (!has_effect(&req->uri.params[i], method))
            add_name(&list, &count, "parameter", str_of(req->uri.params[i].key));
    for (size_t i = 0; i < req->unknown.n; i++)
        if (!has_prefix(req->unknown.items[i], "Job.")) /* The job's warnings have those. */
            add_name(&list, &count, "field", str_of(req->unknown.items[i]));
    if (count > NAMES_MAX)
        buf_printf(&list, " and %zu more", count - NAMES_MAX);
    return count && !list.failed ? arena_str(req->arena, buf_str(&list)) : NULL;
}
