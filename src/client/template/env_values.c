// SPDX-License-Identifier: Apache-2.0
/* The variables that templates with `env = true` give to their task. */
#include <errno.h>

#include "client/template/internal.h"
#include "model/table.h"

struct stored_template {
    struct smap env;
    int64_t mark; /* During a restart the file is newer than the variables of the process. */
};
struct stored_templates {
    struct objs templates;
};

#define S struct stored_template
static const struct field template_fields[] = {F(1, env, "Env", NULL, FT_SMAP, CHG_NONE),
                                               F(2, mark, "Mark", NULL, FT_INT, CHG_NONE)};
static SCHEMA(stored_template_schema, "StoredTemplate", template_fields);
#undef S
#define S struct stored_templates
static const struct field templates_fields[] = {
    F(1, templates, "Templates", NULL, FT_OBJS, CHG_NONE, .sub = &stored_template_schema)};
static SCHEMA(stored_templates_schema, "StoredTemplates", templates_fields);
#undef S

static int append_copy(struct arena *a, const struct smap *from, struct smap *to)
{
    for (size_t i = 0; i < from->n; i++) {
        const char *key = arena_strdup(a, from->items[i].key);
        const char *value = arena_strdup(a, nonull(from->items[i].value));
        if (!key || !value || smap_push(a, to, key, value) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* If two templates set one variable, the later one counts. */
static int merge_variables(struct task_templates *tt, const struct stored_templates *stored)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct smap all = {0};
    int r = a ? 0 : -ENOMEM;
    OBJS_FOR (const struct stored_template, t, stored->templates)
        r = r ?: append_copy(a, &t->env, &all);
    if (r == 0)
        r = map_sort(a, &all);
    if (r == 0)
        task_values_set(tt->tr, &tt->tr->template_env, (struct task_values){take_ptr(a), all});
    return r;
}

static const struct stored_templates *load_stored_env(const struct task_templates *tt,
                                                      struct arena *a)
{
    const struct stored_templates *stored =
        task_values_load(tt->tr, "env", &stored_templates_schema, a);
    return stored && stored->templates.n == tt->n ? stored : NULL;
}

/* A running process never learns of a change with the mode "noop". */
int templates_publish_env(struct task_templates *tt)
{
    if (!tt->has_new_env)
        return 0;
    cleanup_arena struct arena *a = arena_new(0);
    struct stored_template *items = a ? arena_array(a, struct stored_template, tt->n) : NULL;
    struct stored_templates stored = {0};
    const struct stored_templates *old =
        tt->state > TEMPLATES_AWAITED ? load_stored_env(tt, a) : NULL;
    bool withholds = false;
    for (size_t i = 0; i < tt->n; i++) {
        if (task_template_block(&tt->items[i])->envvars && !tt->items[i].arena)
            return 0;
        if (!items || objs_add(a, &stored.templates, &items[i]) < 0)
            return -ENOMEM;
        items[i] = (struct stored_template){tt->items[i].env, (int64_t)tt->items[i].env_mark};
        const struct stored_template *known = old ? old->templates.items[i] : &items[i];
        if (known->mark != items[i].mark &&
            streq(task_template_block(&tt->items[i])->change_mode, "noop")) {
            items[i] = *known;
            withholds = true;
        }
    }
    task_values_store(tt->tr, "env", &stored_templates_schema, &stored);
    int r = merge_variables(tt, &stored);
    tt->has_new_env = r < 0 || withholds;
    return r;
}

void templates_restore_env(struct task_templates *tt)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct stored_templates *stored = load_stored_env(tt, a);
    if (!stored)
        return;
    for (size_t i = 0; i < tt->n; i++) {
        struct task_template *tpl = &tt->items[i];
        const struct stored_template *from = stored->templates.items[i];
        if (task_template_block(tpl)->envvars &&
            (!(tpl->arena = arena_new(0)) || append_copy(tpl->arena, &from->env, &tpl->env) < 0))
            return;
        tpl->env_mark = (uint64_t)from->mark;
        tt->env_variables += tpl->env.n;
    }
    tt->has_new_env = merge_variables(tt, stored) < 0;
}
