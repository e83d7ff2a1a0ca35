// SPDX-License-Identifier: Apache-2.0
/* Implements the `node meta` commands. */
#include "cli/verbs.h"

/* Converts -node-id to a query string, which is empty for the agent's own node. */
static int query_of_node(struct cli *c, const char **ret)
{
    const char *prefix = flag_text(c, "node-id");
    struct node *n;
    *ret = "";
    int r = prefix ? find_node(c, prefix, &n) : 0;
    if (r == 0 && prefix)
        *ret = arena_printf(c->arena, "?node_id=%s", UUID_Z(&n->id));
    return r;
}

static void print_meta(struct cli *c, const char *title, const struct val *meta)
{
    struct table t = {{0}};
    say("%s", colorize(c, title));
    for (size_t i = 0; meta && meta->type == VAL_MAP && i < meta->map.n; i++) {
        const struct val_entry *e = &meta->map.entries[i];
        table_row(&t, e->key.p, e->value.type == VAL_STR ? e->value.s.p : "<unset>");
    }
    say("%s", kv_format(c->arena, &t));
}

static int run_read(struct cli *c)
{
    const char *query;
    struct val v;
    int r = query_of_node(c, &query);
    if (r)
        return r;
    if (api_value(c, arena_printf(c->arena, "/v1/client/metadata%s", query), &v))
        return fail_api(c, "reading dynamic node metadata");
    if (flag_on(c, "json")) {
        say("%s", print_val(c, v));
        return 0;
    }
    print_meta(c, "[bold]All Meta[reset]", val_get(v, str_of("Meta")));
    print_meta(c, "\n[bold]Dynamic Meta[reset]", val_get(v, str_of("Dynamic")));
    print_meta(c, "\n[bold]Static Meta[reset]", val_get(v, str_of("Static")));
    return 0;
}

#define NODE_FLAG                                                                                  \
    {                                                                                              \
        "node-id", FLAG_TEXT, "<node>", "Target node (default the node of the agent at -address)"  \
    }
static const struct flag_def read_flags[] = {NODE_FLAG, JSON_FLAGS, {NULL}};

/* ---- apply ---- */

static size_t add_pairs(struct cli *c, struct val_entry *to)
{
    size_t n = 0;
    for (int i = 0; i < c->n_args; i++) {
        size_t key = strcspn(c->args[i], "=");
        const char *value = c->args[i] + key + (c->args[i][key] == '=');
        to[n++] = (struct val_entry){str_of(arena_strndup(c->arena, c->args[i], key)),
                                     val_str(str_of(value))};
    }
    return n;
}

static int run_apply(struct cli *c)
{
    const char *unset = "", *query;
    for (const char **keys = flag_list(c, "unset"); *keys; keys++)
        unset = arena_printf(c->arena, "%s,%s", unset, *keys);
    struct val_entry *all =
        arena_array(c->arena, struct val_entry, (size_t)c->n_args + strlen(unset) + 1);
    cleanup_buf struct buf body = {0};
    size_t n = add_pairs(c, all);
    for (const char *p = unset; *p; p += strspn(p, ",")) {
        size_t len = strcspn(p, ",");
        if (len)
            all[n++] = (struct val_entry){str_of(arena_strndup(c->arena, p, len)), val_null()};
        p += len;
    }
    if (!n)
        return fail(c, "Must specify -unset or at least 1 key=value pair");
    int r = query_of_node(c, &query);
    if (r)
        return r;
    struct val_entry meta = {str_of("Meta"), val_map_of(all, n)};
    val_to_json(val_map_of(&meta, 1), &body, 0);
    if (api_send(c, "POST", arena_printf(c->arena, "/v1/client/metadata%s", query), nonull(body.p),
                 NULL, NULL))
        return fail_api(c, "applying dynamic node metadata");
    return 0;
}

static const struct flag_def apply_flags[] = {
    NODE_FLAG,
    {"unset", FLAG_LIST, "<keys>", "Keys to remove, separated by commas; may be repeated"},
    {NULL}};

const struct cli_command node_meta_commands[] = {
    {"node meta read", "", 0, 0, read_flags, run_read, .synopsis = "Show the metadata of a node",
     .help = "Shows a node's effective metadata, followed by the dynamic values from `nomad node "
             "meta apply` and the static values from its configuration.",
     .example = "nomad node meta read -node-id=worker7"},
    {"node meta apply", "[<key>=<value>...]", 0, -1, apply_flags, run_apply,
     .synopsis = "Set or remove metadata of a node",
     .help = "Changes a node's dynamic metadata. The changes persist across agent restarts, and "
             "apply to constraints on ${meta.<key>} in later placements.",
     .example = "nomad node meta apply -node-id=worker7 rack=r12"},
    {NULL},
};
