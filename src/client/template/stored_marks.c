// SPDX-License-Identifier: Apache-2.0
/* A file is replaced some time before its task is notified. If the agent ends in between and the
 * value changes back, the record says that the task knows the right content, and only these marks
 * show that the file has another one. They also name the scripts that have ended with the agent.
 *
 * A thread replaces the file, and the agent may end before the event loop stores its marks. The
 * thread therefore first writes an intent. While that exists, the file's content is unknown. */
#include "client/env/memory_file.h"
#include "client/template/internal.h"
#include "model/table.h"

const char templates_state_key;

struct stored_marks {
    struct ints outputs;   /* render_marks.output of each template's file. */
    struct ints scripts;   /* Each template's awaits_script. */
    struct ints deadlines; /* Each template's notify_deadline. */
};

#define S struct stored_marks
static const struct field marks_fields[] = {
    F(1, outputs, "Outputs", NULL, FT_INTS, CHG_NONE),
    F(2, scripts, "Scripts", NULL, FT_INTS, CHG_NONE),
    F(3, deadlines, "Deadlines", NULL, FT_INTS, CHG_NONE),
};
static SCHEMA(stored_marks_schema, "StoredMarks", marks_fields);
#undef S

void templates_store_marks(struct task_templates *tt)
{
    cleanup_free int64_t *outputs = tt->has_new_marks ? calloc(3 * tt->n, sizeof(*outputs)) : NULL;
    if (!outputs)
        return;
    for (size_t i = 0; i < tt->n; i++) {
        outputs[i] = (int64_t)tt->items[i].marks.output;
        outputs[tt->n + i] = tt->items[i].awaits_script;
        outputs[2 * tt->n + i] = tt->items[i].notify_deadline;
    }
    task_values_store(tt->tr, "marks", &stored_marks_schema,
                      &(struct stored_marks){{outputs, tt->n},
                                             {outputs + tt->n, tt->n},
                                             {outputs + 2 * tt->n, tt->n}});
    tt->has_new_marks = false;
}

void task_template_set_deadline(struct task_template *tpl, nsec_t until)
{
    if (tpl->notify_deadline == until)
        return;
    tpl->notify_deadline = until;
    tpl->all->has_new_marks = true;
    templates_store_marks(tpl->all);
}

const char *task_template_intent_name(const struct task_template *tpl, struct arena *a)
{
    const char *task = tpl->all->tr->task->name;
    return arena_printf(a, ".intent-%td-%016llx", tpl - tpl->all->items,
                        (unsigned long long)hash_bytes(task, strlen(task), 1));
}

void task_template_clear_intent(const struct task_template *tpl, const struct render_file *f)
{
    if (f->has_intent && f->marks.output && tpl->marks.output == f->marks.output)
        memory_file_remove(&tpl->all->tr->ctx->dir, f->intent_name);
}

static bool has_intent(const struct task_template *tpl, struct arena *a)
{
    const char *name = a ? task_template_intent_name(tpl, a) : NULL;
    return name && memory_file_read(&tpl->all->tr->ctx->dir, name, &render_marks_schema, a);
}

bool templates_have_stored_marks(const struct task_runner *tr)
{
    cleanup_arena struct arena *a = arena_new(0);
    return task_values_load(tr, "marks", &stored_marks_schema, a);
}

void templates_restore_marks(struct task_templates *tt)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct stored_marks *stored = task_values_load(tt->tr, "marks", &stored_marks_schema, a);
    if (stored && (stored->outputs.n != tt->n || stored->scripts.n != tt->n))
        stored = NULL;
    for (size_t i = 0; i < tt->n; i++) {
        const struct render_marks seen = task_template_seen(&tt->items[i]);
        if ((!stored || (uint64_t)stored->outputs.items[i] == seen.output) &&
            !has_intent(&tt->items[i], a))
            tt->items[i].marks = seen;
        tt->items[i].awaits_script = stored && stored->scripts.items[i];
        if (stored && i < stored->deadlines.n)
            tt->items[i].notify_deadline = stored->deadlines.items[i];
        tt->scripts_due |= tt->items[i].awaits_script;
    }
}
