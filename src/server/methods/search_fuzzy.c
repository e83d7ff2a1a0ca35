// SPDX-License-Identifier: Apache-2.0
/* Implements Search.FuzzySearch, a case-insensitive substring search of names. Objects without a
 * name match by ID prefix. Results are sorted by the position of the match, and then by length. */
#include <errno.h>
#include <stdlib.h>

#include "model/csi.h"
#include "rpc/messages_search.h"
#include "server/methods/search.h"

enum { FUZZY_MAX = 100, TEXT_MIN = 2, SCOPE_MAX = 4 };

/* The contexts that a response can contain. */
enum context {
    IN_JOBS,
    IN_GROUPS,
    IN_SERVICES,
    IN_TASKS,
    IN_IMAGES,
    IN_COMMANDS,
    IN_CLASSES,
    IN_ALLOCS,
    IN_NODES,
    IN_NODE_POOLS,
    IN_NAMESPACES,
    IN_PLUGINS,
    CONTEXTS
};
static const char *const names[] = {"jobs",   "groups",     "services",   "tasks",
                                    "images", "commands",   "classes",    "allocs",
                                    "nodes",  "node_pools", "namespaces", "plugins"};
static const char *const by_prefix[] = {"deployment", "evals", "volumes"};

struct hit {
    const char *name;
    size_t at;
    const char *scope[SCOPE_MAX]; /* The IDs of the enclosing objects, outermost first. */
};

struct fuzzy {
    const struct rpc_call *call;
    struct arena *arena;
    const char *text, *ns;
    struct hit *hits[CONTEXTS]; /* FUZZY_MAX each */
    size_t n[CONTEXTS];
    bool truncated[CONTEXTS], failed;
};

#define MATCH(f, context, name, ...)                                                               \
    match_name((f), (context), (name), (const char *[SCOPE_MAX]){__VA_ARGS__})

static void match_name(struct fuzzy *f, enum context c, const char *name, const char *const *scope)
{
    const char *at = isempty(name) ? NULL : strcasestr(name, f->text);
    if (!at)
        return;
    if (f->n[c] == FUZZY_MAX) {
        f->truncated[c] = true;
        return;
    }
    if (!f->hits[c] && !(f->hits[c] = arena_array(f->arena, struct hit, FUZZY_MAX))) {
        f->failed = true;
        return;
    }
    struct hit *h = &f->hits[c][f->n[c]++];
    *h = (struct hit){.name = name, .at = (size_t)(at - name)};
    memcpy(h->scope, scope, sizeof(h->scope));
}

/* ---- matching ---- */

/* Returns a string from the task's driver configuration, or NULL. */
static const char *config_text(const struct task *t, const char *key)
{
    const struct val *v = val_get(t->config, str_of(key));
    return v && v->type == VAL_STR ? v->s.p : NULL;
}

static void search_task(struct fuzzy *f, const struct job *j, const char *group,
                        const struct task *t)
{
    MATCH(f, IN_TASKS, t->name, j->ns, j->id, group);
    OBJS_FOR (const struct service, s, t->services)
        MATCH(f, IN_SERVICES, s->name, j->ns, j->id, group, t->name);
    MATCH(f, IN_IMAGES, config_text(t, "image"), j->ns, j->id, group, t->name);
    MATCH(f, IN_COMMANDS, config_text(t, "command"), j->ns, j->id, group, t->name);
    MATCH(f, IN_CLASSES, config_text(t, "class"), j->ns, j->id, group, t->name);
}

static void search_job(struct fuzzy *f, const void *o)
{
    const struct job *j = o;
    if ((!streq(f->ns, "*") && !streq(f->ns, j->ns)) ||
        !caller_may(f->call, CAP_READ_JOB, j->ns, NULL))
        return;
    MATCH(f, IN_JOBS, j->name, j->ns, j->id);
    OBJS_FOR (const struct task_group, g, j->task_groups) {
        MATCH(f, IN_GROUPS, g->name, j->ns, j->id);
        OBJS_FOR (const struct service, s, g->services)
            MATCH(f, IN_SERVICES, s->name, j->ns, j->id, g->name);
        OBJS_FOR (const struct task, t, g->tasks)
            search_task(f, j, g->name, t);
    }
}

static void search_alloc(struct fuzzy *f, const void *o)
{
    const struct allocation *a = o;
    if ((streq(f->ns, "*") || streq(f->ns, a->ns)) &&
        caller_may(f->call, CAP_READ_JOB, a->ns, NULL) && strcasestr(nonull(a->name), f->text))
        MATCH(f, IN_ALLOCS, a->name, a->ns, arena_strdup(f->arena, UUID_Z(&a->id)));
}

static void search_plugin(struct fuzzy *f, const void *o)
{
    if (caller_may(f->call, CAP_PLUGIN_LIST, NULL, NULL))
        MATCH(f, IN_PLUGINS, ((const struct csi_plugin *)o)->id, NULL);
}

static void search_node(struct fuzzy *f, const void *o)
{
    const struct node *n = o;
    if (caller_may(f->call, CAP_NODE_READ, NULL, NULL) && strcasestr(nonull(n->name), f->text))
        MATCH(f, IN_NODES, n->name, arena_strdup(f->arena, UUID_Z(&n->id)));
}

static const struct {
    enum context context;
    enum state_table table;
    /* NULL for kinds that are matched only by name. */
    void (*look)(struct fuzzy *f, const void *o);
} sources[] = {
    {IN_JOBS, TABLE_JOBS, search_job},       {IN_ALLOCS, TABLE_ALLOCS, search_alloc},
    {IN_NODES, TABLE_NODES, search_node},    {IN_NODE_POOLS, TABLE_NODE_POOLS, NULL},
    {IN_NAMESPACES, TABLE_NAMESPACES, NULL}, {IN_PLUGINS, TABLE_CSI_PLUGINS, search_plugin},
};

static int search_table(struct fuzzy *f, const struct snap *snap, size_t source)
{
    struct state_iter it;
    struct objs named = {0};
    const void *o;
    if (!sources[source].look) {
        const bool scoped = sources[source].context == IN_NODE_POOLS;
        if (objects_with_prefix(f->arena, snap, scoped ? &node_pool_kind : &namespace_kind, "*", "",
                                &named) < 0)
            return -ENOMEM;
        for (size_t i = 0; i < named.n; i++) {
            const char *name = *(char *const *)named.items[i];
            if (scoped ? caller_may(f->call, CAP_READ_NODE_POOL, NULL, name)
                       : caller_may(f->call, CAP_ANY_IN_NAMESPACE, name, NULL))
                MATCH(f, sources[source].context, name, scoped ? name : NULL);
        }
        return 0;
    }
    state_iter_all(&it, snap, sources[source].table);
    while ((o = state_next(&it)))
        sources[source].look(f, o);
    return f->failed ? -ENOMEM : 0;
}

/* ---- the response: {"jobs": [{"ID": …, "Scope": […]}]} ---- */

static int best_first(const void *pa, const void *pb)
{
    const struct hit *a = pa, *b = pb;
    size_t na = strlen(a->name), nb = strlen(b->name);
    if (a->at != b->at)
        return a->at < b->at ? -1 : 1;
    return na != nb ? (na < nb ? -1 : 1) : strcmp(a->name, b->name);
}

static struct val list_of(struct val *items, size_t n)
{
    struct val v = {.type = VAL_LIST};
    v.list.items = items;
    v.list.n = n;
    return v;
}

static int match_val(struct arena *a, const char *id, const char *const *scope, struct val *ret)
{
    struct val_entry *e = arena_array(a, struct val_entry, 2);
    struct val *ids = arena_array(a, struct val, SCOPE_MAX);
    size_t n = 0;
    if (!e || !ids)
        return -ENOMEM;
    for (; scope && n < SCOPE_MAX && scope[n]; n++)
        ids[n] = val_str(str_of(scope[n]));
    e[0] = (struct val_entry){str_of("ID"), val_str(str_of(id))};
    e[1] = (struct val_entry){str_of("Scope"), list_of(ids, n)};
    *ret = val_map_of(e, n ? 2 : 1);
    return 0;
}

/* The entries of the Matches and Truncations maps. */
struct results {
    struct val_entry *found, *truncations;
    size_t n_found, n_truncations;
};

static void add_truncation(struct results *r, const char *context, bool cut)
{
    r->truncations[r->n_truncations++] = (struct val_entry){str_of(context), val_bool(cut)};
}

static int add_hits(struct fuzzy *f, enum context c, struct results *r)
{
    struct val *items = arena_array(f->arena, struct val, f->n[c] + 1);
    if (!items)
        return -ENOMEM;
    if (f->n[c] == 0)
        return 0;
    qsort(f->hits[c], f->n[c], sizeof(*f->hits[c]), best_first);
    for (size_t i = 0; i < f->n[c]; i++)
        if (match_val(f->arena, f->hits[c][i].name, f->hits[c][i].scope, &items[i]) < 0)
            return -ENOMEM;
    r->found[r->n_found++] = (struct val_entry){str_of(names[c]), list_of(items, f->n[c])};
    if (f->truncated[c])
        add_truncation(r, names[c], true);
    return 0;
}

static int add_prefixed(struct fuzzy *f, const struct snap *snap, const char *context,
                        struct results *r)
{
    struct matches m = {.call = f->call, .arena = f->arena, .ns = f->ns, .prefix = f->text};
    if (search_prefix(&m, snap, context) < 0)
        return -ENOMEM;
    size_t n = MIN(m.n, (size_t)MATCHES_MAX);
    for (size_t i = 0; i < n; i++)
        if (match_val(f->arena, m.items[i].s.p, NULL, &m.items[i]) < 0)
            return -ENOMEM;
    r->found[r->n_found++] = (struct val_entry){str_of(context), list_of(m.items, n)};
    add_truncation(r, context, m.n > MATCHES_MAX);
    return 0;
}

static int collect_matches(struct fuzzy *f, const struct snap *snap, const char *context,
                           struct results *r)
{
    bool all = isempty(context) || streq(context, "all");
    for (size_t i = 0; i < ARRAY_LEN(sources); i++) {
        const char *name = names[sources[i].context];
        if (!all && !streq(context, name))
            continue;
        add_truncation(r, name, false); /* A later entry for the key overrides this one. */
        if (search_table(f, snap, i) < 0)
            return -ENOMEM;
    }
    for (size_t c = 0; c < CONTEXTS; c++)
        if (add_hits(f, (enum context)c, r) < 0)
            return -ENOMEM;
    for (size_t i = 0; i < ARRAY_LEN(by_prefix); i++)
        if ((all || streq(context, by_prefix[i])) && add_prefixed(f, snap, by_prefix[i], r) < 0)
            return -ENOMEM;
    return 0;
}

static int read_fuzzy(struct server *s, struct rpc_call *call, const struct snap *snap,
                      struct state_key *ret_key)
{
    const struct fuzzy_args *args = call->args;
    struct search_reply *reply = call->reply;
    enum { KEYS = 2 * CONTEXTS + ARRAY_LEN(by_prefix) };
    struct fuzzy f = {
        .call = call, .arena = call->arena, .text = nonull(args->text), .ns = nonull(args->c.ns)};
    struct results r = {.found = arena_array(call->arena, struct val_entry, KEYS),
                        .truncations = arena_array(call->arena, struct val_entry, KEYS)};
    *ret_key = state_key_table(TABLE_JOBS);
    if (strlen(f.text) < TEXT_MIN)
        return read_error(call, 400, "fuzzy search query must be at least %d characters, got %zu",
                          TEXT_MIN, strlen(f.text));
    if (strlen(f.text) > SEARCH_BYTES_MAX)
        return read_error(call, 400, "the fuzzy search query is too long (the limit is %d bytes)",
                          SEARCH_BYTES_MAX);
    if (!r.found || !r.truncations || collect_matches(&f, snap, args->context, &r) < 0)
        return read_error(call, 503, "out of memory");
    reply->matches = val_map_of(r.found, r.n_found);
    reply->truncations = val_map_of(r.truncations, r.n_truncations);
    return 0;
}

void search_handle_fuzzy(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_fuzzy);
}
