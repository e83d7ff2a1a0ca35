// SPDX-License-Identifier: Apache-2.0
/* A file must get the successor of a credential even if another of its inputs is missing or broken,
 * or if it is rendered only once. So the other inputs of its last complete rendering are kept. */
#include "client/template/parts.h"
#include "model/table.h"

#include <stdio.h>

enum { INPUT_BYTES_MAX = 1 << 20, KIND_SIZE = 32 };

struct stored_inputs {
    bool is_complete; /* It is false if the inputs were too large. */
    struct objs answers;
};

#define S struct stored_inputs
static const struct field inputs_fields[] = {
    F(1, is_complete, "IsComplete", NULL, FT_BOOL, CHG_NONE),
    F(2, answers, "Answers", NULL, FT_OBJS, CHG_NONE, .sub = &render_answer_schema)};
static SCHEMA(stored_inputs_schema, "StoredInputs", inputs_fields);
#undef S

static const char *kind_of(const struct one_template *o, char ret[KIND_SIZE])
{
    snprintf(ret, KIND_SIZE, "inputs-%td", o - o->all->items);
    return ret;
}

void one_template_store_inputs(struct one_template *o, const struct render_file *f)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct stored_inputs stored = {.is_complete = a};
    char kind[KIND_SIZE];
    bool has_lease = false;
    size_t bytes = 0;
    OBJS_FOR (struct render_answer, x, f->t.answers) {
        const struct need *n = map_get(&o->needs_by_key, str_of(x->key));
        const bool is_leased = n && template_key_is_leased(&n->user);
        has_lease |= is_leased;
        if (!n || is_leased || !stored.is_complete)
            continue;
        bytes += x->text.n;
        stored.is_complete = bytes <= INPUT_BYTES_MAX && objs_add(a, &stored.answers, x) == 0;
    }
    if (!has_lease && !o->has_stored_inputs)
        return;
    if (!has_lease || !stored.is_complete)
        stored = (struct stored_inputs){0};
    o->has_stored_inputs = stored.is_complete;
    task_values_store(o->all->tr, kind_of(o, kind), &stored_inputs_schema, &stored);
}

const struct objs *one_template_load_inputs(const struct one_template *o, struct arena *a)
{
    char kind[KIND_SIZE];
    const struct stored_inputs *stored =
        o->all->tr->task->vault
            ? task_values_load(o->all->tr, kind_of(o, kind), &stored_inputs_schema, a)
            : NULL;
    return stored && stored->is_complete ? &stored->answers : NULL;
}
