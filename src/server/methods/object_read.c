// SPDX-License-Identifier: Apache-2.0
/* The read handlers of object_endpoint.h. */
#include <errno.h>

#include "rpc/authorize.h"
#include "rpc/messages_object.h"
#include "server/access/access.h"
#include "server/apply/object_rules.h"
#include "server/methods/object_endpoint.h"

bool object_kind_is_enabled(const struct server *s, struct rpc_call *call)
{
    const struct object_context *context = call->method->context;
    return !context->kind->needs_acls || require_acls(s, call);
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(**(char **const *)a, **(char **const *)b);
}

int objects_with_prefix(struct arena *a, const struct snap *snap, const struct object_kind *kind,
                        const char *ns, const char *prefix, struct objs *ret)
{
    const char *const *builtin = object_rules[kind->table].builtin;
    struct state_iter it;
    int r = 0;
    if (kind->has_id)
        r = state_iter_uuid_prefix(&it, snap, kind->table, prefix);
    else if (kind->namespace_offset && !streq(ns, "*"))
        state_iter_id_prefix(&it, snap, kind->table, ns, prefix);
    else
        state_iter_all(&it, snap, kind->table);
    for (const void *object; r == 0 && (object = state_next(&it));) {
        const struct object_key key = object_key_of(kind, object);
        if (kind->has_id || (has_prefix(key.name, prefix) && !object_is_builtin(kind, key)))
            r = objs_add(a, ret, (void *)object);
    }
    for (size_t i = 0; r == 0 && builtin[i]; i++)
        if (has_prefix(builtin[i], prefix))
            r = objs_add(a, ret, (void *)state_get_named(snap, kind->table, builtin[i]));
    if (builtin[0] && ret->n > 1)
        qsort(ret->items, ret->n, sizeof(*ret->items), compare_names);
    return r;
}

static bool is_restricted(struct rpc_call *call)
{
    const struct object_context *context = call->method->context;
    return context->hooks->list_readable && !caller_may(call, CAP_MANAGEMENT, NULL, NULL);
}

/* Converts stored objects for the response. An object that the caller may not see is left out of a
 * list, and fails any other read. Returns 0, or an HTTP status. */
static int present_objects(struct server *s, struct rpc_call *call, const struct snap *snap,
                           enum object_op op, struct objs *objects)
{
    const struct object_context *context = call->method->context;
    const struct object_hooks *hooks = context->hooks;
    const bool restricted = is_restricted(call);
    struct strs readable = {0};
    size_t kept = 0;
    if (restricted &&
        hooks->list_readable(snap, call->arena, server_token_of(s, snap, call), &readable) < 0)
        return read_error(call, 503, "out of memory");
    OBJS_FOR (void, object, *objects) {
        const struct object_key key = object_key_of(context->kind, object);
        if (restricted && !strs_has(&readable, key.name ?: UUID_Z(&key.id))) {
            if (op != OBJECT_LIST)
                return read_error(call, 403, "Permission denied");
            continue;
        }
        const int status = hooks->present ? hooks->present(s, call, snap, op, &object) : 0;
        if (status)
            return status;
        objects->items[kept++] = object;
    }
    objects->n = kept;
    return 0;
}

static void keep_global_objects(const struct object_kind *kind, struct objs *objects)
{
    size_t kept = 0;
    OBJS_FOR (void, object, *objects)
        if (object_is_global(kind, object))
            objects->items[kept++] = object;
    objects->n = kept;
}

static int read_object_list(struct server *s, struct rpc_call *call, const struct snap *snap,
                            struct state_key *ret_key)
{
    const struct object_context *context = call->method->context;
    const struct object_kind *kind = context->kind;
    const struct rpc_common *common = rpc_common_of(call);
    struct objs *objects = &((struct object_list_reply *)call->reply)->objects;
    *ret_key = state_key_table(kind->table);
    const int r =
        objects_with_prefix(call->arena, snap, kind, common->ns, nonull(common->prefix), objects);
    if (r == -EINVAL)
        return read_error(call, 400, "invalid prefix \"%s\"", common->prefix);
    if (r < 0)
        return read_error(call, 503, "out of memory");
    if (kind->replication.global_offset && ((struct object_list_args *)call->args)->global_only)
        keep_global_objects(kind, objects);
    const enum page_order order =
        kind->namespace_offset ? PAGE_BY_NAMESPACE : context->hooks->order;
    return present_objects(s, call, snap, OBJECT_LIST, objects)
               ?: read_page(call, kind->stub_schema ?: kind->schema, order, objects);
}

int object_reply_with(struct server *s, struct rpc_call *call, const struct snap *snap,
                      const void *object)
{
    const struct object_context *context = call->method->context;
    void *shown = (void *)object;
    if (!object && context->hooks->hides_missing && is_restricted(call))
        return read_error(call, 403, "Permission denied");
    const int status = present_objects(s, call, snap, OBJECT_GET, &(struct objs){&shown, !!shown});
    ((struct object_reply *)call->reply)->object = status ? NULL : shown;
    return status;
}

static int read_object(struct server *s, struct rpc_call *call, const struct snap *snap,
                       struct state_key *ret_key)
{
    const struct object_context *context = call->method->context;
    const struct object_kind *kind = context->kind;
    const struct object_args *args = call->args;
    const struct object_key key = {kind->namespace_offset ? args->c.ns : NULL, nonull(args->name),
                                   args->id};
    *ret_key = context->hooks->watches_table ? state_key_table(kind->table)
               : kind->has_id                ? state_key_uuid(kind->table, STATE_BY_ID, &args->id)
                              : state_key_text(kind->table, STATE_BY_ID, key.ns, key.name);
    return object_reply_with(s, call, snap, state_get_object(snap, kind, key));
}

static int read_object_map(struct server *s, struct rpc_call *call, const struct snap *snap,
                           struct state_key *ret_key)
{
    const struct object_kind *kind = ((const struct object_context *)call->method->context)->kind;
    const struct object_keys_args *args = call->args;
    struct object_map_reply *reply = call->reply;
    struct objs found = {0};
    *ret_key = state_key_table(kind->table);
    for (size_t i = 0; i < object_keys_count(kind, &args->keys); i++) {
        const void *object =
            state_get_object(snap, kind, object_keys_at(kind, &args->keys, i, args->c.ns));
        if (object && objs_add(call->arena, &found, (void *)object) < 0)
            return read_error(call, 503, "out of memory");
    }
    const int status = present_objects(s, call, snap, OBJECT_GET_MANY, &found);
    for (size_t i = 0; !status && i < found.n; i++) {
        const char *key = object_key_text(kind, call->arena, object_key_of(kind, found.items[i]));
        if (!key || omap_set(call->arena, &reply->items, key, found.items[i]) < 0)
            return read_error(call, 503, "out of memory");
    }
    return status;
}

void object_handle_list(void *server, struct rpc_call *call)
{
    if (object_kind_is_enabled(server, call))
        server_read(server, call, read_object_list);
}

void object_handle_get(void *server, struct rpc_call *call)
{
    if (object_kind_is_enabled(server, call))
        server_read(server, call, read_object);
}

void object_handle_get_many(void *server, struct rpc_call *call)
{
    if (object_kind_is_enabled(server, call))
        server_read(server, call, read_object_map);
}
