// SPDX-License-Identifier: Apache-2.0
#include "cli/node_names.h"

#include <strings.h>

enum { PREFIX_MIN = 2, SHORT_ID_LENGTH = 8 };

static bool has_id_prefix(const struct node_stub *n, const char *text)
{
    const size_t length = strlen(text);
    return length >= PREFIX_MIN && strncasecmp(UUID_Z(&n->id), text, length) == 0;
}

/* A full ID is never a name, not even after its node has been removed. */
static bool is_full_id(const char *text)
{
    struct uuid id;
    return *text && uuid_parse(str_of(text), &id) == 0;
}

static bool has_name(const struct node_stub *n, const char *text)
{
    return *text && streq(n->name, text) && !is_full_id(text);
}

bool node_matches(const struct node_stub *n, const char *text)
{
    return has_id_prefix(n, text) || has_name(n, text);
}

const struct node_stub *node_select(const struct objs *stubs, const char *text)
{
    const struct node_stub *by_id = NULL, *by_name = NULL;
    const bool may_be_id = !text[strspn(text, "0123456789abcdefABCDEF-")];
    size_t n_names = 0;
    OBJS_FOR (const struct node_stub, n, *stubs) {
        if (may_be_id && has_id_prefix(n, text)) {
            if (by_id)
                return NULL;
            by_id = n;
        } else if (has_name(n, text)) {
            by_name = n;
            n_names++;
        }
    }
    if (by_id)
        return n_names == 0 || strlen(text) >= SHORT_ID_LENGTH ? by_id : NULL;
    return n_names == 1 ? by_name : NULL;
}

int node_fail_selection(struct cli *c, const struct objs *stubs, const char *text)
{
    struct table t = {{0}};
    size_t matches = 0;
    bool is_prefix = false;
    OBJS_FOR (const struct node_stub, n, *stubs) {
        if (!node_matches(n, text))
            continue;
        if (matches++ == 0)
            table_head(&t, "ID|DC|Name|Class|Drain|Eligibility|Status");
        is_prefix |= has_id_prefix(n, text);
        table_row(&t, id_short(c, &n->id), n->datacenter, n->name, n->node_class,
                  n->drain ? "true" : "false", enum_text(&node_eligibility_texts, n->eligibility),
                  enum_text(&node_status_texts, n->status));
    }
    if (matches)
        return fail(c, "%s\n\n%s",
                    is_prefix ? "Prefix matched multiple nodes"
                              : "Name matched multiple nodes; use an ID instead",
                    table_format(c->arena, &t));
    if (strlen(text) < PREFIX_MIN)
        return fail(c, "Identifier must contain at least two characters.");
    return fail(c, "No node(s) with prefix \"%s\" found", text);
}

int find_node(struct cli *c, const char *text, struct node **ret)
{
    struct objs stubs = {0};
    const char *path =
        is_full_id(text) ? arena_printf(c->arena, "/v1/nodes?prefix=%s", text) : "/v1/nodes";
    if (*text && api_get_list(c, &node_stub_schema, path, &stubs))
        return fail_api(c, "querying node info");
    const struct node_stub *only = node_select(&stubs, text);
    if (!only)
        return node_fail_selection(c, &stubs, text);
    OBJS_FOR (const struct node_stub, n, stubs)
        if (n != only && has_name(n, text))
            fail(c,
                 "Warning: \"%s\" selects node %s by its ID. For the node with that name, use %s.",
                 text, node_label(c, UUID_Z(&only->id), only->name), UUID_Z(&n->id));
    path = arena_printf(c->arena, "/v1/node/%s", UUID_Z(&only->id));
    if (api_get(c, &node_schema, path, (void **)ret) || !*ret)
        return fail_api(c, "querying node info");
    return 0;
}

static const char *look_up_name(struct cli *c, struct node_names *names, const struct uuid *id)
{
    if (!names->is_loaded)
        *names = (struct node_names){api_try_list(c, &node_stub_schema, "/v1/nodes"), true};
    OBJS_FOR (const struct node_stub, n, names->stubs)
        if (uuid_eq(&n->id, id))
            return n->name;
    return NULL;
}

const char *node_name_of(struct cli *c, struct node_names *names, const struct uuid *id)
{
    if (uuid_is_zero(id))
        return NULL;
    const char *name = look_up_name(c, names, id);
    return name ? name : "<unknown>";
}

const char *node_label(struct cli *c, const char *text, const char *name)
{
    return isempty(name) ? arena_strdup(c->arena, text)
                         : arena_printf(c->arena, "%s (%s)", text, one_line(c->arena, name));
}

const char *node_label_of(struct cli *c, struct node_names *names, const char *text,
                          const struct uuid *id)
{
    return node_label(c, text, look_up_name(c, names, id));
}

bool node_has_name(struct cli *c, const char *id, const char *name)
{
    const struct objs stubs = api_try_list(c, &node_stub_schema, "/v1/nodes");
    OBJS_FOR (const struct node_stub, n, stubs)
        if (has_name(n, name) && (!id || streq(UUID_Z(&n->id), id)))
            return true;
    return false;
}
