// SPDX-License-Identifier: Apache-2.0
/* Applies the log entries that store and delete the objects of model/kinds.h. An entry is applied
 * completely or not at all. */
#include "server/apply/object_rules.h"
#include "server/apply/references.h"

static void *field_by_number(const struct command *c, uint16_t number)
{
    const struct field *f = c->record->fields;
    while (f->num != number)
        f++;
    return field_ptr(f, c);
}

struct objs *command_objects(const struct command *c, const struct object_kind *kind)
{
    assert(c->type == kind->entry);
    return field_by_number(c, kind->log.objects_field);
}

union object_keys *command_deleted_keys(const struct command *c, const struct object_kind *kind)
{
    assert(c->type == kind->entry);
    return field_by_number(c, kind->log.keys_field);
}

static struct object_key deleted_key(const struct command *c, const struct object_kind *kind,
                                     size_t i)
{
    return object_keys_at(kind, command_deleted_keys(c, kind), i,
                          kind->namespace_offset ? c->objects.ns : NULL);
}

static bool can_delete(struct fsm_apply *f, const struct object_kind *kind, struct object_key key)
{
    const struct object_rules *rules = &object_rules[kind->table];
    const char *text = nonull(object_key_text(kind, f->arena, key));
    const void *object = state_get_object(f->snap, kind, key);
    if (!object && rules->missing.format)
        fsm_refuse(f, rules->missing.status, rules->missing.format, text);
    else if (!object)
        fsm_refuse(f, 404, "%s \"%s\" not found", kind->text, text);
    else if (is_referenced(f->snap, kind->table, text, f->cmd->version, &f->result->err))
        f->result->code = 409;
    return !f->result->code;
}

static bool can_store(struct fsm_apply *f, const struct object_kind *kind, const void *object)
{
    const struct object_rules *rules = &object_rules[kind->table];
    const char *ns = object_key_of(kind, object).ns;
    if (!ns || state_get_namespace(f->snap, ns))
        return !rules->fits_state || rules->fits_state(f, object);
    fsm_refuse(f, 400, "namespace \"%s\" does not exist", ns);
    return false;
}

static bool check_changes(struct fsm_apply *f, const struct object_kind *kind)
{
    for (size_t i = 0; i < object_keys_count(kind, command_deleted_keys(f->cmd, kind)); i++)
        if (!can_delete(f, kind, deleted_key(f->cmd, kind, i)))
            return false;
    OBJS_FOR (const void, object, *command_objects(f->cmd, kind))
        if (!can_store(f, kind, object))
            return false;
    return true;
}

static void write_changes(struct fsm_apply *f, const struct object_kind *kind)
{
    for (size_t i = 0; i < object_keys_count(kind, command_deleted_keys(f->cmd, kind)); i++) {
        if (object_rules[kind->table].on_delete)
            object_rules[kind->table].on_delete(f, deleted_key(f->cmd, kind, i));
        state_delete_object(f->st, kind->table, deleted_key(f->cmd, kind, i));
    }
    OBJS_FOR (const void, object, *command_objects(f->cmd, kind))
        state_upsert_object(f->st, kind->table, object);
}

void fsm_object(struct fsm_apply *f)
{
    FOR_EACH_KIND (kind)
        if (kind->entry == f->cmd->type && !check_changes(f, kind))
            return;
    FOR_EACH_KIND (kind)
        if (kind->entry == f->cmd->type)
            write_changes(f, kind);
}
