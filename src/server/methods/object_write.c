// SPDX-License-Identifier: Apache-2.0
/* The write handlers of object_endpoint.h. */
#include "base/name.h"
#include "rpc/messages_object.h"
#include "server/apply/object_rules.h"
#include "server/apply/references.h"
#include "server/await.h"
#include "server/methods/object_endpoint.h"
#include "server/methods/region_check.h"
#include "server/regions/regions.h"
#include "server/write.h"

enum { DESCRIPTION_MAX = 256 };

static const struct object_kind *kind_of(const struct rpc_call *call)
{
    return ((const struct object_context *)call->method->context)->kind;
}

/* --- upserts --- */

/* Gives a new object its ID or the request's namespace, for which the caller was authorized. */
static bool complete_key(const struct object_upsert *u)
{
    const struct object_kind *kind = kind_of(u->call);
    const struct object_key key = object_key_of(kind, u->object);
    const char *ns = rpc_common_of(u->call)->ns;
    if (!isempty(key.ns) && !streq(key.ns, ns)) {
        rpc_fail(u->call, 400, "%s \"%s\" is not in the request's namespace \"%s\"", kind->text,
                 key.name, ns);
        return false;
    }
    if (kind->namespace_offset)
        memcpy((char *)u->object + kind->namespace_offset, &ns, sizeof(ns));
    if (kind->has_id && uuid_is_zero(&key.id))
        env_uuid(u->server->env, u->object);
    return true;
}

/* This is the default for the `prepare` hook. */
static void *prepare_object(const struct object_upsert *u)
{
    struct rpc_call *call = u->call;
    if (!complete_key(u))
        return NULL;
    const struct object_kind *kind = kind_of(call);
    const struct object_rules *rules = &object_rules[kind->table];
    const struct object_key key = object_key_of(kind, u->object);
    const struct field *description = schema_field(kind->schema, str_of("Description"));
    const char *name = nonull(object_key_text(kind, call->arena, key));
    const char *punctuation = rules->punctuation ?: "-_";
    const char *invalid = rules->validate ? rules->validate(u->object) : NULL;
    if (!name_is_valid(str_of(name), punctuation))
        rpc_fail(call, 400,
                 "invalid %s \"%s\": invalid name \"%s\". A name has 1 to %d characters, which are "
                 "letters, digits and any of \"%s\"",
                 kind->text, name, name, NAME_MAX_LENGTH, punctuation);
    else if (description &&
             strlen(nonull(*(char **)field_ptr(description, u->object))) > DESCRIPTION_MAX)
        rpc_fail(call, 400, "invalid %s \"%s\": description longer than %d", kind->text, name,
                 DESCRIPTION_MAX);
    else if (object_is_builtin(kind, key) && !rules->builtin_is_mutable)
        rpc_fail(call, 400, "modifying %s \"%s\" is not allowed", kind->text, name);
    else if (invalid)
        rpc_fail(call, 400, "%s", invalid);
    else if (rules->min_format && rules->min_format(u->object) > u->server->env->command_version)
        rpc_fail(call, 400, "not before all servers of the region are upgraded: %s \"%s\"",
                 kind->text, name);
    else if (rules->set_defaults && rules->set_defaults(call->arena, u->object) < 0)
        rpc_fail(call, 503, "out of memory");
    else
        return u->object;
    return NULL;
}

void object_reply_stored(struct server *s, struct rpc_call *call, const struct fsm_result *result)
{
    const struct object_context *context = call->method->context;
    struct object_list_reply *reply = call->reply;
    struct snap *snap = state_pin(s->state);
    size_t kept = 0;
    OBJS_FOR (void, sent, reply->objects) {
        void *shown =
            (void *)state_get_object(snap, context->kind, object_key_of(context->kind, sent))
                ?: sent;
        if (!context->hooks->present ||
            !context->hooks->present(s, call, snap, OBJECT_UPSERT, &shown))
            reply->objects.items[kept++] = shown;
    }
    reply->objects.n = kept;
    server_pin_reply(call, snap);
}

void object_handle_upsert(void *server, struct rpc_call *call)
{
    struct server *s = server;
    const struct object_context *context = call->method->context;
    const struct object_kind *kind = context->kind;
    const struct objs *sent = &((const struct object_upsert_args *)call->args)->objects;
    struct command *c =
        object_kind_is_enabled(s, call) ? server_command(s, call, kind->entry) : NULL;
    if (!c)
        return;
    if (!sent->n) {
        rpc_fail(call, 400, "must specify at least one %s", kind->text);
        return;
    }
    cleanup_snap struct snap *snap = state_pin(s->state);
    for (size_t i = 0; i < sent->n; i++) {
        const struct object_upsert u = {s, call, snap, c->now, i, sent->items[i]};
        void *object = (context->hooks->prepare ?: prepare_object)(&u);
        if (!object)
            return;
        if (objs_add(call->arena, command_objects(c, kind), object) < 0) {
            rpc_fail(call, 503, "out of memory");
            return;
        }
    }
    server_applied_cb applied =
        kind->methods[OBJECT_UPSERT].response.type ? object_reply_stored : NULL;
    if (applied)
        ((struct object_list_reply *)call->reply)->objects = *command_objects(c, kind);
    if (context->hooks->is_derived)
        server_write_derived(s, call, c, applied);
    else
        server_write(s, call, c, applied);
}

/* --- deletions --- */

static size_t count_keys(const struct rpc_call *call)
{
    return object_keys_count(kind_of(call), &((const struct object_keys_args *)call->args)->keys);
}

static struct object_key key_at(const struct rpc_call *call, size_t i)
{
    const struct object_keys_args *args = call->args;
    return object_keys_at(kind_of(call), &args->keys, i, args->c.ns);
}

/* Returns false after failing the call. */
static bool all_are_unused(struct server *s, struct rpc_call *call)
{
    const struct object_kind *kind = kind_of(call);
    cleanup_snap struct snap *snap = state_pin(s->state);
    struct err why;
    for (size_t i = 0; i < count_keys(call); i++) {
        const char *key = nonull(object_key_text(kind, call->arena, key_at(call, i)));
        if (is_referenced(snap, kind->table, key, COMMAND_VERSION, &why)) {
            rpc_fail(call, 409, "%s", why.text);
            return false;
        }
    }
    return true;
}

/* The authoritative region calls this in the other regions. */
void object_handle_check_delete(void *server, struct rpc_call *call)
{
    if (!object_kind_is_enabled(server, call) || !all_are_unused(server, call))
        return;
    if (rpc_reply(call))
        rpc_finish(call);
    else
        rpc_fail(call, 503, "out of memory");
}

static void write_deletion(struct server *s, struct rpc_call *call)
{
    const struct object_keys_args *args = call->args;
    struct command *c = server_command(s, call, kind_of(call)->entry);
    if (!c)
        return;
    *command_deleted_keys(c, kind_of(call)) = args->keys;
    if (kind_of(call)->namespace_offset)
        c->objects.ns = args->c.ns;
    server_write(s, call, c, NULL);
}

static void delete_if_unused(void *server, struct rpc_call *call)
{
    const struct object_kind *kind = kind_of(call);
    const char *method = kind->methods[OBJECT_CHECK_DELETE].name;
    if (!all_are_unused(server, call))
        return;
    struct region_check check = {call, kind->table, method, .unused_cb = write_deletion};
    if (method && can_be_referenced(kind->table) &&
        regions_copying(server, call->arena, &check.regions) < 0)
        rpc_fail(call, 503, "out of memory");
    else if (check.regions.n)
        region_check_start(server, &check);
    else
        write_deletion(server, call);
}

static uint64_t any_namespace_is_emptying(const struct rpc_call *call, const struct snap *snap)
{
    for (size_t i = 0; kind_of(call) == &namespace_kind && i < count_keys(call); i++)
        if (namespace_is_emptying(snap, key_at(call, i).name))
            return 1;
    return 0;
}

void object_handle_delete(void *server, struct rpc_call *call)
{
    const struct object_kind *kind = kind_of(call);
    const char *builtin_error = object_rules[kind->table].builtin_delete_error;
    size_t i = 0;
    if (!object_kind_is_enabled(server, call))
        return;
    while (i < count_keys(call) && !object_is_builtin(kind, key_at(call, i)))
        i++;
    if (!count_keys(call))
        rpc_fail(call, 400, "must specify at least one %s to delete", kind->text);
    else if (i == count_keys(call))
        server_await(server, call, TABLE_ALLOCS, any_namespace_is_emptying, PURGE_WAIT,
                     delete_if_unused);
    else if (builtin_error)
        rpc_fail(call, 400, "%s", builtin_error);
    else
        rpc_fail(call, 400, "deleting %s \"%s\" is not allowed", kind->text, key_at(call, i).name);
}
