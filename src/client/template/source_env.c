// SPDX-License-Identifier: Apache-2.0
/* The variables of a task that come from its tokens or `secret` blocks. A template that reads one
 * also reads the key "env NAME", whose answer is a hash of the value. It therefore follows that
 * credential like one of its own leases. */
#include <errno.h>

#include "client/task/attempt.h"
#include "client/template/parts.h"

static int add_differences(struct task_values *to, const struct smap *with,
                           const struct smap *without)
{
    for (size_t i = 0; i < with->n; i++) {
        const char *value = nonull(with->items[i].value);
        if (streq(value, nonull(smap_get(without, with->items[i].key))))
            continue;
        const char *name = arena_strdup(to->arena, with->items[i].key);
        const char *hash = arena_printf(to->arena, "\"%llx\"",
                                        (unsigned long long)hash_bytes(value, strlen(value), 1));
        if (!name || !hash || smap_push(to->arena, &to->map, name, hash) < 0)
            return -ENOMEM;
    }
    return 0;
}

int templates_find_credentials(struct task_templates *tt)
{
    if (!tt->tr->tokens.all.n && !tt->tr->task->secrets.n)
        return 0;
    cleanup_arena struct arena *scratch = arena_new(0), *a = arena_new(0);
    struct task_values found = {a};
    struct task_env with, without;
    int r = a && scratch ? task_env_omitting(tt->tr, OMIT_TEMPLATES, scratch, &with) : -ENOMEM;
    if (r == 0)
        r = task_env_omitting(tt->tr, OMIT_TEMPLATES | OMIT_CREDENTIALS, scratch, &without);
    if (r == 0)
        r = add_differences(&found, &with.env, &without.env);
    if (r == 0)
        r = add_differences(&found, &with.node, &without.node);
    if (r == 0)
        r = map_sort(a, &found.map);
    if (r == 0 && found.map.n) {
        arena_free(tt->credentials.arena);
        tt->credentials = (struct task_values){take_ptr(a), found.map};
    }
    return r;
}

/* The old value is about to expire, so the task is notified without a splay or a turn. */
static void answer(struct template_watch *w)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct task_templates *tt = templates_of(template_watch_asker(w)->tr);
    struct strs words = {0};
    if (!a || template_key_args(a, w->key, &words) < 0 || words.n != 2) {
        template_watch_trouble(w, "the name cannot be read");
        return;
    }
    w->old_until = w->own ? 0 : now_wall();
    w->valid_until = INT64_MAX;
    w->own = env_timer_free(w->own);
    template_watch_answer(w, str_of(smap_get(&tt->credentials.map, words.items[1]) ?: "null"));
}

static void first_answer_cb(void *user)
{
    answer(user);
}

static int begin(struct template_watch *w, struct err *err unused_arg)
{
    w->own = env_timer_new(w->place->env, w);
    if (!w->own)
        return -ENOMEM;
    env_timer_start(w->own, first_answer_cb, 0);
    return 0;
}

static void end(struct template_watch *w)
{
    env_timer_free(w->own);
}

static const char *const functions[] = {"env", NULL};
const struct template_source template_source_env = {functions, template_scope_of_task, begin, end,
                                                    answer};
