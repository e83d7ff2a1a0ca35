// SPDX-License-Identifier: Apache-2.0
/* Changes of named objects (model/kinds.h). */
#include "server/apply/object_rules.h"
#include "server/apply/references.h"

void fsm_object(struct fsm_apply *f)
{
    static const struct {
        const char *text;
        enum state_table table;
    } kinds[CMD_TYPE_MAX] = {
#define KIND(type, ID, text, ...) [CMD_##ID] = {text, TABLE_##ID},
        NAMED_KINDS(KIND)
#undef KIND
    };
    const struct strs *names = &f->cmd->named.names;
    enum state_table table = kinds[f->cmd->type].table;
    const struct object_rules *rules = &object_rules[table];
    for (size_t i = 0; i < names->n; i++) {
        if (!state_get_named(f->snap, table, names->items[i])) {
            fsm_refuse(f, 404, "%s \"%s\" not found", kinds[f->cmd->type].text, names->items[i]);
            return;
        }
        if (is_referenced(f->snap, table, names->items[i], f->cmd->version, &f->result->err)) {
            f->result->code = 409;
            return;
        }
    }
    OBJS_FOR (const void, o, f->cmd->named.objects)
        if (rules->is_sound && !rules->is_sound(f, o))
            return;
    for (size_t i = 0; i < names->n; i++)
        state_delete_named(f->st, table, names->items[i]);
    OBJS_FOR (const void, o, f->cmd->named.objects)
        state_upsert_object(f->st, table, o);
}
