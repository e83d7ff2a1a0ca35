// SPDX-License-Identifier: Apache-2.0
/* The methods of the kinds in model/kinds.h. */
#include <errno.h>

#include "base/name.h"
#include "rpc/gate.h"
#include "rpc/messages_access.h"
#include "server/apply/object_rules.h"
#include "server/apply/references.h"
#include "server/await.h"
#include "server/methods/region_check.h"
#include "server/regions.h"
#include "server/server_parts.h"

enum { DESCRIPTION_MAX = 256, METHODS = 5 /* of each kind */ };

struct described { /* how all begin */
    const char *name, *description;
};
#define KIND(type, ...)                                                                            \
    _Static_assert(offsetof(struct type, name) == 0 &&                                             \
                       offsetof(struct type, description) == sizeof(char *),                       \
                   "named objects begin alike");
NAMED_KINDS(KIND)
#undef KIND

static const struct kind {
    const char *text;
    enum state_table table;
    enum command_type command;
    const struct schema *schema;
    const char *check_method;
} kinds[] = {
#define KIND(type, ID, text, table, entry, number, Type, Service, List, One, Many, ...)            \
    {text, TABLE_##ID, CMD_##ID, &type##_schema, Service ".CheckDelete" Many},
    NAMED_KINDS(KIND)
#undef KIND
};

static const struct kind *kind_of(const struct rpc_call *call)
{
    return &kinds[(call->method - object_methods) / METHODS];
}

/* Without access control there is nothing of what belongs to it. */
static bool is_on(const struct server *s, struct rpc_call *call)
{
    return !object_rules[kind_of(call)->table].access || access_is_on(s, call);
}

static bool is_fixed(enum state_table table, const char *name)
{
    const struct object_rules *r = &object_rules[table];
    for (size_t i = 0; i < ARRAY_LEN(r->fixed); i++)
        if (r->fixed[i] && streq(r->fixed[i], name))
            return true;
    return false;
}

/* --- reads --- */

/* Of policies one sees those of one's own token, and nobody's. */
static int hide_policies(struct server *s, struct rpc_call *call, const struct snap *snap,
                         struct objs *l)
{
    const struct acl_token *own = server_token_of(s, snap, call);
    struct strs names = {0};
    size_t kept = 0;
    if (kind_of(call)->table != TABLE_ACL_POLICIES || caller_may(call, CAP_MANAGEMENT, NULL, NULL))
        return 0;
    if (own && server_policies_of(snap, call->arena, own, &names) < 0)
        return -ENOMEM;
    for (size_t i = 0; i < l->n; i++) {
        const struct described *o = l->items[i];
        if (streq(o->name, "anonymous") || strs_has(&names, o->name))
            l->items[kept++] = l->items[i];
    }
    l->n = kept;
    return 0;
}

static int read_one(struct server *s, struct rpc_call *call, const struct snap *snap,
                    struct state_key *ret_key)
{
    const struct kind *k = kind_of(call);
    const struct object_args *args = call->args;
    *ret_key = state_key_text(k->table, STATE_BY_ID, NULL, nonull(args->name));
    void *one = (void *)state_get_named(snap, k->table, args->name);
    struct objs l = {&one, one != NULL};
    if (hide_policies(s, call, snap, &l) < 0)
        return read_error(call, 503, "out of memory");
    if (one && !l.n)
        return read_error(call, 403, "Permission denied");
    ((struct object_reply *)call->reply)->object = one;
    return 0;
}

static int by_name(const void *pa, const void *pb)
{
    const struct described *a = *(void *const *)pa, *b = *(void *const *)pb;
    return strcmp(a->name, b->name);
}

int server_named(struct arena *a, const struct snap *snap, enum state_table table,
                 const char *prefix, struct objs *ret)
{
    const char *const *fixed = object_rules[table].fixed;
    struct state_iter it;
    const struct described *o;
    int r = 0;
    for (size_t i = 0; r == 0 && fixed[i]; i++)
        if (has_prefix(fixed[i], prefix))
            r = objs_add(a, ret, (void *)state_get_named(snap, table, fixed[i]));
    state_iter_all(&it, snap, table);
    while (r == 0 && (o = state_next(&it)))
        if (!is_fixed(table, o->name) && has_prefix(o->name, prefix))
            r = objs_add(a, ret, (void *)o);
    if (ret->n > 1)
        qsort(ret->items, ret->n, sizeof(*ret->items), by_name);
    return r;
}

static int read_list(struct server *s, struct rpc_call *call, const struct snap *snap,
                     struct state_key *ret_key)
{
    enum state_table table = kind_of(call)->table;
    struct objs *l = &((struct object_list_reply *)call->reply)->objects;
    *ret_key = state_key_table(table);
    if (server_named(call->arena, snap, table, nonull(rpc_common_of(call)->prefix), l) < 0 ||
        hide_policies(s, call, snap, l) < 0)
        return read_error(call, 503, "out of memory");
    return read_page(call, kind_of(call)->schema, PAGE_AS_READ, l);
}

static void handle_get(void *impl, struct rpc_call *call)
{
    if (is_on(impl, call))
        server_read(impl, call, read_one);
}

static void handle_list(void *impl, struct rpc_call *call)
{
    if (is_on(impl, call))
        server_read(impl, call, read_list);
}

/* A region of Nomad's copies the namespaces of the authoritative region with this. */
static int read_namespace_set(struct server *s, struct rpc_call *call, const struct snap *snap,
                              struct state_key *ret_key)
{
    const struct strs *names = &((const struct access_names_args *)call->args)->names;
    struct access_map_reply *reply = call->reply;
    *ret_key = state_key_table(TABLE_NAMESPACES);
    for (size_t i = 0; i < names->n; i++) {
        const struct namespace *n = state_get_namespace(snap, nonull(names->items[i]));
        if (n && omap_set(call->arena, &reply->items, n->name, (void *)n) < 0)
            return read_error(call, 503, "out of memory");
    }
    return 0;
}

static void handle_namespace_set(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_namespace_set);
}

/* --- writes --- */

static bool may_store(struct rpc_call *call, const struct kind *k, const struct described *o)
{
    const struct object_rules *rules = &object_rules[k->table];
    const char *punctuation = rules->punctuation ? rules->punctuation : "-_";
    const char *refusal = rules->refusal ? rules->refusal(o) : NULL;
    if (!name_is_valid(str_of(o->name), punctuation))
        rpc_fail(call, 400,
                 "invalid %s \"%s\": invalid name \"%s\". A name has 1 to %d characters, which are "
                 "letters, digits and "
                 "any of \"%s\"",
                 k->text, nonull(o->name), nonull(o->name), NAME_MAX_LENGTH, punctuation);
    else if (strlen(nonull(o->description)) > DESCRIPTION_MAX)
        rpc_fail(call, 400, "invalid %s \"%s\": description longer than %d", k->text, o->name,
                 DESCRIPTION_MAX);
    else if (is_fixed(k->table, o->name) && !rules->fixed_changes)
        rpc_fail(call, 400, "modifying %s \"%s\" is not allowed", k->text, o->name);
    else if (refusal)
        rpc_fail(call, 400, "%s", refusal);
    else
        return true;
    return false;
}

/* Servers that are still to be upgraded would leave something out. */
static bool all_servers_know(struct server *s, struct rpc_call *call, const struct kind *k,
                             const struct described *o)
{
    uint8_t (*version)(const void *) = object_rules[k->table].version;
    if (!version || version(o) <= s->env->command_version)
        return true;
    rpc_fail(call, 400, "not before all servers of the region are upgraded: %s \"%s\"", k->text,
             o->name);
    return false;
}

static void handle_upsert(void *impl, struct rpc_call *call)
{
    const struct kind *k = kind_of(call);
    const struct object_upsert_args *args = call->args;
    if (!is_on(impl, call))
        return;
    if (!args->objects.n) {
        rpc_fail(call, 400, "must specify at least one %s", k->text);
        return;
    }
    OBJS_FOR (struct described, o, args->objects) {
        int (*complete)(struct arena *, void *) = object_rules[k->table].complete;
        if (!may_store(call, k, o) || !all_servers_know(impl, call, k, o))
            return;
        if (complete && complete(call->arena, o) < 0) {
            rpc_fail(call, 503, "out of memory");
            return;
        }
    }
    struct command *c = server_command(impl, call, k->command);
    if (!c)
        return;
    c->named.objects = args->objects;
    server_write(impl, call, c, NULL);
}

/* Returns false after failing the call. */
static bool all_are_unused(struct server *s, struct rpc_call *call)
{
    const struct strs *names = &((const struct object_keys_args *)call->args)->names;
    cleanup_snap struct snap *snap = state_pin(s->state);
    struct err why;
    for (size_t i = 0; i < names->n; i++)
        if (is_referenced(snap, kind_of(call)->table, nonull(names->items[i]), COMMAND_VERSION,
                          &why)) {
            rpc_fail(call, 409, "%s", why.text);
            return false;
        }
    return true;
}

/* The authoritative region calls this in the other regions. */
static void handle_check_delete(void *impl, struct rpc_call *call)
{
    if (!is_on(impl, call) || !all_are_unused(impl, call))
        return;
    if (rpc_reply(call))
        rpc_finish(call);
    else
        rpc_fail(call, 503, "out of memory");
}

static void write_deletion(struct server *s, struct rpc_call *call)
{
    struct command *c = server_command(s, call, kind_of(call)->command);
    if (!c)
        return;
    c->named.names = ((const struct object_keys_args *)call->args)->names;
    server_write(s, call, c, NULL);
}

static void delete_if_unused(void *impl, struct rpc_call *call)
{
    const struct kind *k = kind_of(call);
    if (!all_are_unused(impl, call))
        return;
    struct region_check check = {call, k->table, k->check_method, .unused_cb = write_deletion};
    if (can_be_referenced(k->table) && regions_copying(impl, call->arena, &check.regions) < 0)
        rpc_fail(call, 503, "out of memory");
    else if (check.regions.n)
        region_check_start(impl, &check);
    else
        write_deletion(impl, call);
}

static uint64_t is_emptying(const struct rpc_call *call, const struct snap *snap)
{
    const struct strs *names = &((const struct object_keys_args *)call->args)->names;
    for (size_t i = 0; kind_of(call)->table == TABLE_NAMESPACES && i < names->n; i++)
        if (namespace_is_emptying(snap, nonull(names->items[i])))
            return 1;
    return 0;
}

static void handle_delete(void *impl, struct rpc_call *call)
{
    const struct kind *k = kind_of(call);
    const struct object_keys_args *args = call->args;
    if (!is_on(impl, call))
        return;
    if (!args->names.n) {
        rpc_fail(call, 400, "must specify at least one %s to delete", k->text);
        return;
    }
    for (size_t i = 0; i < args->names.n; i++)
        if (is_fixed(k->table, args->names.items[i])) {
            const char *text = object_rules[k->table].fixed_stays;
            if (text)
                rpc_fail(call, 400, "%s", text);
            else
                rpc_fail(call, 400, "deleting %s \"%s\" is not allowed", k->text,
                         args->names.items[i]);
            return;
        }
    server_await(impl, call, TABLE_ALLOCS, is_emptying, PURGE_WAIT, delete_if_unused);
}

#define READ_FLAGS (RPC_ANY_THREAD | RPC_BLOCKING)

#define READS(NAME, ARGS, REPLY, CAPABILITY, HANDLE, ...)                                          \
    {                                                                                              \
        NAME, &(ARGS), &(REPLY), READ_FLAGS, CAPABILITY, HANDLE, ON(__VA_ARGS__)                   \
    }
#define WRITES(NAME, ARGS, CAPABILITY, HANDLE, FIELD)                                              \
    {                                                                                              \
        NAME, &(ARGS), &index_reply_schema, RPC_WRITE | RPC_GLOBAL, CAPABILITY, HANDLE,            \
            ON(NAMED, FIELD)                                                                       \
    }
const struct rpc_method object_methods[] = {
#define KIND(type, ID, text, table, entry, number, Type, Service, List, One, Many, Names, read,    \
             write, erase, ...)                                                                    \
    READS(Service "." List, empty_args_schema, type##_list_reply_schema, read, handle_list, ROWS), \
        READS(Service ".Get" One, object_args_schema, type##_reply_schema, read, handle_get,       \
              NAMED, "Name"),                                                                      \
        WRITES(Service ".Upsert" Many, type##_upsert_args_schema, write, handle_upsert, Many),     \
        WRITES(Service ".Delete" Many, type##_delete_args_schema, erase, handle_delete, Names),    \
        {Service ".CheckDelete" Many,                                                              \
         &type##_delete_args_schema,                                                               \
         &index_reply_schema,                                                                      \
         0,                                                                                        \
         erase,                                                                                    \
         handle_check_delete,                                                                      \
         ON(NAMED, Names)},
    NAMED_KINDS(KIND)
#undef KIND
        READS("Namespace.GetNamespaces", namespace_set_args_schema, namespace_map_reply_schema,
              CAP_MANAGEMENT, handle_namespace_set, CLUSTER),
};
const size_t n_object_methods = ARRAY_LEN(object_methods);
_Static_assert(ARRAY_LEN(object_methods) == METHODS * ARRAY_LEN(kinds) + 1, "see kind_of()");
