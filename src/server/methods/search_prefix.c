// SPDX-License-Identifier: Apache-2.0
/* Search.PrefixSearch: what begins with these letters. */
#include <errno.h>

#include "model/csi.h"
#include "rpc/messages_search.h"
#include "server/methods/search.h"

enum search_by { BY_UUID, BY_JOB, BY_NAME, BY_NOTHING };

/* All that clients ask for; of the last ones there are none. */
static struct context {
    const char *name;
    enum state_table table;
    enum search_by by;
    size_t ns; /* where the object says its namespace; 0: it has none */
    enum capability need;
    const struct object_kind *kind; /* The row in model/kinds.def, or NULL. */
} contexts[10 + OBJECT_KINDS_MAX + 1] = {
    {"allocs", TABLE_ALLOCS, BY_UUID, offsetof(struct allocation, ns), CAP_READ_JOB},
    {"deployment", TABLE_DEPLOYMENTS, BY_UUID, offsetof(struct deployment, ns), CAP_READ_JOB},
    {"evals", TABLE_EVALS, BY_UUID, offsetof(struct evaluation, ns), CAP_READ_JOB},
    {"host_volumes", TABLE_VOLUMES, BY_UUID, offsetof(struct volume, ns), CAP_HOST_VOLUME_READ},
    {"jobs", TABLE_JOBS, BY_JOB, offsetof(struct job, ns), CAP_READ_JOB},
    {"nodes", TABLE_NODES, BY_UUID, 0, CAP_NODE_READ},
    {"plugins", TABLE_CSI_PLUGINS, BY_JOB, 0, CAP_PLUGIN_LIST},
    {"scaling_policy", STATE_TABLE_MAX, BY_NOTHING, 0, CAP_NONE},
    {"vars", TABLE_VARIABLES, BY_JOB, offsetof(struct variable, ns), CAP_LIST_VARIABLE},
    {"volumes", TABLE_CSI_VOLUMES, BY_JOB, offsetof(struct csi_volume, ns), CAP_CSI_LIST_VOLUME},
};
_Static_assert(offsetof(struct allocation, id) == 0 && offsetof(struct deployment, id) == 0 &&
                   offsetof(struct evaluation, id) == 0 && offsetof(struct node, id) == 0 &&
                   offsetof(struct volume, id) == 0,
               "what has a UUID begins with it");
_Static_assert(offsetof(struct job, id) == 0 && offsetof(struct variable, path) == 0 &&
                   offsetof(struct csi_volume, id) == 0 && offsetof(struct csi_plugin, id) == 0,
               "what has a name begins with it");

__attribute__((constructor)) static void add_object_contexts(void)
{
    struct context *c = contexts;
    while (c->name)
        c++;
    FOR_EACH_KIND (kind)
        if (kind->search_context)
            *c++ = (struct context){kind->search_context,
                                    kind->table,
                                    kind->has_id ? BY_UUID : BY_NAME,
                                    kind->namespace_offset,
                                    kind->methods[OBJECT_LIST].capability,
                                    kind};
}

/* Its prefix fits, but for jobs of all namespaces. -ENOMEM */
static int take(struct matches *m, const struct context *c, const void *o)
{
    const char *ns = c->ns ? *(char *const *)((const char *)o + c->ns) : m->ns;
    const char *name = c->by == BY_UUID ? "" : *(char *const *)o;
    const char *of = c->table == TABLE_NAMESPACES ? name : ns;
    if ((!streq(m->ns, "*") && !streq(m->ns, ns)) ||
        (c->by == BY_JOB && !has_prefix(name, m->prefix)) ||
        !caller_may(m->call, c->need, of, name))
        return 0;
    const char *id =
        arena_strdup(m->arena, c->by == BY_UUID ? UUID_Z((const struct uuid *)o) : name);
    if (!id)
        return -ENOMEM;
    m->items[m->n++] = val_str(str_of(id));
    return 0;
}

static int search(struct matches *m, const struct snap *snap, const struct context *c)
{
    struct state_iter it;
    struct objs named = {0};
    const void *o;
    int r = 0;
    if (!(m->items = arena_array(m->arena, struct val, MATCHES_MAX + 1)))
        return -ENOMEM;
    switch (c->by) {
    case BY_NOTHING:
        return 0;
    case BY_NAME:
        r = objects_with_prefix(m->arena, snap, c->kind, m->ns, m->prefix, &named);
        for (size_t i = 0; r == 0 && i < named.n && m->n <= MATCHES_MAX; i++)
            r = take(m, c, named.items[i]);
        return r;
    case BY_UUID:
        (void)state_iter_uuid_prefix(&it, snap, c->table, m->prefix);
        break;
    case BY_JOB:
        if (!c->ns || streq(m->ns, "*"))
            state_iter_all(&it, snap, c->table);
        else
            state_iter_id_prefix(&it, snap, c->table, m->ns, m->prefix);
    }
    while (r == 0 && m->n <= MATCHES_MAX && (o = state_next(&it)))
        r = take(m, c, o);
    return r;
}

int search_prefix(struct matches *m, const struct snap *snap, const char *context)
{
    for (size_t i = 0; contexts[i].name; i++)
        if (streq(contexts[i].name, context))
            return search(m, snap, &contexts[i]);
    return -ENOENT;
}

static int read_search(struct server *s, struct rpc_call *call, const struct snap *snap,
                       struct state_key *ret_key)
{
    struct search_args *args = call->args;
    struct search_reply *reply = call->reply;
    struct val_entry *found = arena_array(call->arena, struct val_entry, ARRAY_LEN(contexts));
    struct val_entry *cut = arena_array(call->arena, struct val_entry, ARRAY_LEN(contexts));
    bool all = isempty(args->context) || streq(args->context, "all");
    size_t n = 0;
    *ret_key = state_key_table(TABLE_JOBS);
    if (strlen(nonull(args->c.prefix)) > SEARCH_BYTES_MAX)
        return read_error(call, 400, "the search prefix is too long (the limit is %d bytes)",
                          SEARCH_BYTES_MAX);
    if (!found || !cut)
        return read_error(call, 503, "out of memory");
    for (size_t k = 0; contexts[k].name; k++) {
        struct matches m = {.call = call,
                            .arena = call->arena,
                            .ns = nonull(args->c.ns),
                            .prefix = nonull(args->c.prefix)};
        if (!all && !streq(args->context, contexts[k].name))
            continue;
        if (search(&m, snap, &contexts[k]) < 0)
            return read_error(call, 503, "out of memory");
        found[n].key = cut[n].key = str_of(contexts[k].name);
        found[n].value = (struct val){.type = VAL_LIST};
        found[n].value.list.items = m.items;
        found[n].value.list.n = MIN(m.n, (size_t)MATCHES_MAX);
        cut[n++].value = val_bool(m.n > MATCHES_MAX);
    }
    if (n == 0)
        return read_error(call, 400, "there is no search context \"%s\"", args->context);
    reply->matches = val_map_of(found, n);
    reply->truncations = val_map_of(cut, n);
    return 0;
}

void search_handle_prefix(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_search);
}
