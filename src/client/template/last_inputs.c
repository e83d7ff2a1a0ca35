// SPDX-License-Identifier: Apache-2.0
/* Stores the inputs of each template's last complete rendering, except for credentials. They let a
 * file get a new credential even if another input is missing or broken, or if the template is
 * rendered only once. They also let a restarted agent follow one source while another is
 * unreachable. */
#include "client/template/internal.h"
#include "model/table.h"

#include <errno.h>
#include <stdio.h>

enum { INPUT_BYTES_MAX = 1 << 20, KIND_SIZE = 32 };

struct stored_inputs {
    bool is_complete; /* False if the inputs were too large. */
    struct objs values;
    bool has_no_lease;
};

#define S struct stored_inputs
static const struct field inputs_fields[] = {
    F(1, is_complete, "IsComplete", NULL, FT_BOOL, CHG_NONE),
    F(2, values, "Answers", NULL, FT_OBJS, CHG_NONE, .sub = &render_value_schema),
    F(3, has_no_lease, "HasNoLease", NULL, FT_BOOL, CHG_NONE)};
static SCHEMA(stored_inputs_schema, "StoredInputs", inputs_fields);
#undef S

static const char *storage_name(const struct task_template *tpl, char ret[KIND_SIZE])
{
    snprintf(ret, KIND_SIZE, "inputs-%td", tpl - tpl->all->items);
    return ret;
}

bool value_is_token_file(const struct task_runner *tr, const struct render_value *x)
{
    OBJS_FOR (const struct token_record, t, tr->tokens.all)
        if (x->bytes && x->text.n && str_eqz(x->text, nonull(t->jwt)))
            return true;
    return false;
}

void task_template_store_inputs(struct task_template *tpl, const struct render_file *f)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct stored_inputs stored = {.is_complete = a};
    char kind[KIND_SIZE];
    const struct template_source *source = NULL;
    bool has_lease = false, mixes_sources = false;
    /* The agent pays for this memory, so a task without access to Vault gets the limit only once.
     */
    const size_t limit = INPUT_BYTES_MAX / (tpl->all->tr->task->vault ? 1 : tpl->all->n);
    size_t bytes = 0;
    OBJS_FOR (struct render_value, x, f->t.values) {
        const struct template_dep *n = map_get(&tpl->deps_by_key, str_of(x->key));
        const bool is_leased =
            n ? template_key_is_leased(&n->user) : value_is_token_file(tpl->all->tr, x);
        has_lease |= is_leased;
        const bool is_fixed_file = x->bytes && task_template_block(tpl)->once;
        if ((!n && !is_fixed_file) || is_leased || !stored.is_complete)
            continue;
        const struct template_source *own = n ? template_key_watch(&n->user)->source : source;
        mixes_sources |= source && source != own;
        source = own;
        bytes += x->text.n;
        stored.is_complete = bytes <= limit && objs_add(a, &stored.values, x) == 0;
    }
    if (has_lease)
        tpl->all->tr->leased_templates |= task_template_bit(tpl);
    const bool is_needed = has_lease || (mixes_sources && !task_template_block(tpl)->once);
    stored.has_no_lease = !has_lease;
    if (!is_needed && !tpl->has_stored_inputs)
        return;
    if (!is_needed || !stored.is_complete)
        stored = (struct stored_inputs){0};
    tpl->has_stored_inputs = stored.is_complete;
    task_values_store(tpl->all->tr, storage_name(tpl, kind), &stored_inputs_schema, &stored);
}

static const struct stored_inputs *load_inputs(const struct task_template *tpl, struct arena *a)
{
    char kind[KIND_SIZE];
    const struct stored_inputs *stored =
        task_values_load(tpl->all->tr, storage_name(tpl, kind), &stored_inputs_schema, a);
    return stored && stored->is_complete ? stored : NULL;
}

void task_template_restore_inputs(struct task_template *tpl)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct stored_inputs *stored = load_inputs(tpl, a);
    tpl->has_stored_inputs = stored;
    tpl->has_new_lease = stored && !stored->has_no_lease;
}

static bool is_unreachable(const struct template_dep *n)
{
    return n && !template_key_value(&n->user).p && *template_key_error(&n->user);
}

int task_template_add_last_inputs(const struct task_template *tpl, struct arena *a,
                                  struct render_file *f)
{
    const bool is_frozen = tpl->falls_back || (task_template_block(tpl)->once && tpl->marks.output);
    bool is_needed = is_frozen;
    list_for_each (it, &tpl->deps)
        is_needed |= is_unreachable(list_item(it, struct template_dep, node));
    const struct stored_inputs *stored =
        is_needed && tpl->has_stored_inputs ? load_inputs(tpl, a) : NULL;
    if (!stored)
        return 0;
    f->has_last_inputs = is_frozen;
    OBJS_FOR (struct render_value, x, stored->values)
        if ((is_frozen || is_unreachable(map_get(&tpl->deps_by_key, str_of(x->key)))) &&
            objs_add(a, &f->t.values, x) < 0)
            return -ENOMEM;
    return 0;
}
