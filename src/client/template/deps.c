// SPDX-License-Identifier: Apache-2.0
/* Applies the result of a rendering to a template: the keys that it watches, and its variables. */
#include <errno.h>

#include "client/template/env_file.h"
#include "client/template/internal.h"
#include "rpc/envelope.h"
#include "template/template.h"

/* The variables count for all tasks of a group, because the checks of each are rebuilt whenever
 * one of them starts. */
enum { GROUP_VARIABLES_MAX = 200000 };

/* ---- keys ---- */

static const struct template_reader *get_reader(struct key_user *u)
{
    struct task_templates *tt = container_of(u, struct template_dep, user)->tmpl->all;
    tt->reader = template_reader_of(tt->tr);
    return &tt->reader;
}

static void mark_changed(struct task_template *tpl)
{
    tpl->last_change = now_mono();
    if (!tpl->first_change)
        tpl->first_change = tpl->last_change;
    templates_schedule(tpl->all, 0);
}

static void on_key_error(struct key_user *u)
{
    const struct template_dep *n = container_of(u, struct template_dep, user);
    /* The stored last input can stand in for the key's value. */
    if (n->waits && n->tmpl->has_stored_inputs && *template_key_error(u) &&
        !template_key_is_leased(u)) {
        n->tmpl->falls_back = false;
        mark_changed(n->tmpl);
    }
    templates_schedule(n->tmpl->all, 0);
}

static void on_key_changed(struct key_user *u)
{
    struct task_template *tpl = container_of(u, struct template_dep, user)->tmpl;
    nsec_t until = template_key_watch(u)->old_until;
    if (until && (!tpl->notify_deadline || until < tpl->notify_deadline))
        task_template_set_deadline(tpl, until);
    tpl->has_new_lease |= template_key_is_leased(u);
    tpl->falls_back = false;
    template_dep_changed(container_of(u, struct template_dep, user));
    mark_changed(tpl);
}

static void dep_free(struct template_dep *n)
{
    if (n->user.key)
        map_del(&n->tmpl->deps_by_key, str_of(template_key_name(&n->user)));
    n->tmpl->all->n_deps--;
    template_dep_forget_list(n);
    template_key_drop(&n->user);
    list_del(&n->node);
    free(n);
}

void task_template_unwatch(struct task_template *tpl)
{
    list_for_each_safe (it, &tpl->deps)
        dep_free(list_item(it, struct template_dep, node));
    map_free(&tpl->deps_by_key);
}

static struct template_dep *find_dep(const struct task_template *tpl, const char *key)
{
    return map_get(&tpl->deps_by_key, str_of(key));
}

static int subscribe_key(struct task_template *tpl, const char *key, bool secret, struct err *err)
{
    struct template_dep *known = find_dep(tpl, key);
    if (known) {
        known->waits = true;
        return 0;
    }
    struct template_dep *n = calloc(1, sizeof(*n));
    if (!n)
        return -ENOMEM;
    *n = (struct template_dep){.user = {.reader = get_reader,
                                        .changed = on_key_changed,
                                        .error_changed = on_key_error,
                                        .secret = secret},
                               .tmpl = tpl,
                               .waits = true};
    list_add_tail(&tpl->deps, &n->node);
    tpl->all->n_deps++;
    int r = template_key_use(tpl->all->tr->ctx->env->template_keys, key, &n->user, err);
    if (r == 0)
        r = map_put(&tpl->deps_by_key, str_of(template_key_name(&n->user)), n, NULL);
    if (r == 0)
        template_dep_restore_list(n);
    if (r < 0)
        dep_free(n);
    else if (template_key_value(&n->user).p)
        on_key_changed(&n->user);
    else
        on_key_error(&n->user);
    return r;
}

/* Returns how many of the keys are not watched yet. */
static size_t mark_used(struct task_template *tpl, const struct strs *keys)
{
    size_t unknown = 0;
    for (size_t i = 0; i < keys->n; i++) {
        struct template_dep *n = find_dep(tpl, keys->items[i]);
        if (n)
            n->used = true;
        unknown += !n;
    }
    return unknown;
}

/* Marks the keys that a rendering has asked for, and returns how many of them are new. */
static size_t mark_keys_of(struct task_template *tpl, const struct render_file *f)
{
    list_for_each (it, &tpl->deps)
        list_item(it, struct template_dep, node)->used = false;
    mark_used(tpl, &f->used);
    return mark_used(tpl, &f->missing);
}

/* After a complete rendering, this ends the watches that it has not read. */
static void drop_unread_keys(struct task_template *tpl, const struct render_file *f)
{
    mark_keys_of(tpl, f);
    list_for_each_safe (it, &tpl->deps) {
        struct template_dep *n = list_item(it, struct template_dep, node);
        if (!n->used)
            dep_free(n);
    }
}

/* An incomplete rendering may not have reached all keys that the template reads. Those stay
 * watched, which keeps their leases, unless the limit on keys would be exceeded. */
static int enforce_key_limit(struct task_template *tpl, const struct render_file *f,
                             struct err *err)
{
    const size_t added = mark_keys_of(tpl, f);
    if (tpl->all->n_deps + added <= TEMPLATE_KEYS_MAX)
        return 0;
    list_for_each_safe (it, &tpl->deps)
        if (!list_item(it, struct template_dep, node)->used)
            dep_free(list_item(it, struct template_dep, node));
    if (tpl->all->n_deps + added <= TEMPLATE_KEYS_MAX)
        return 0;
    return err_set(err, -E2BIG, "the task's templates read too many keys (the limit is %d)",
                   TEMPLATE_KEYS_MAX);
}

static int subscribe_missing(struct task_template *tpl, const struct render_file *f,
                             struct err *err)
{
    int r = enforce_key_limit(tpl, f, err);
    for (size_t i = 0, k = 0; r == 0 && i < f->missing.n; i++) {
        const char *key = f->missing.items[i];
        const bool secret = k < f->secret_keys.n && streq(f->secret_keys.items[k], key);
        k += secret;
        r = subscribe_key(tpl, key, secret, err);
    }
    return r;
}

static bool has_refused_key(const struct task_template *tpl)
{
    list_for_each (it, &tpl->deps)
        if (template_key_is_refused(&list_item(it, struct template_dep, node)->user))
            return true;
    return false;
}

static void drop_unleased_keys(struct task_template *tpl)
{
    list_for_each_safe (it, &tpl->deps)
        if (!template_key_is_leased(&list_item(it, struct template_dep, node)->user))
            dep_free(list_item(it, struct template_dep, node));
}

/* Drops the refused keys, so that a later rendering asks for them again. Until then the template
 * cannot use its other keys, so it also drops those that have no lease. */
static void drop_refused_keys(struct task_template *tpl)
{
    list_for_each_safe (it, &tpl->deps) {
        struct template_dep *n = list_item(it, struct template_dep, node);
        if (template_key_is_refused(&n->user))
            dep_free(n);
    }
    drop_unleased_keys(tpl);
}

int templates_check_refused_keys(struct task_templates *tt, struct err *err)
{
    const size_t before = tt->n_deps;
    for (size_t i = 0; i < tt->n; i++)
        if (has_refused_key(&tt->items[i]))
            drop_refused_keys(&tt->items[i]);
    return tt->n_deps == before
               ? 0
               : err_set(err, -E2BIG,
                         "the values that the namespace's templates watch on this node are too "
                         "large (the limit is %d MiB), or one of them exceeds %zu MiB",
                         TEMPLATE_WATCHED_MIB, RPC_MESSAGE_MAX >> 20);
}

/* ---- results ---- */

static int apply_env(struct task_template *tpl, const struct render_file *f, struct err *err)
{
    const size_t others = tpl->all->env_bytes - tpl->env_bytes;
    if (others + f->output.n > RENDER_ENV_MAX)
        return err_set(err, -E2BIG, "the task's env templates are too large (the limit is %d MiB)",
                       RENDER_ENV_MAX >> 20);
    struct arena *a = arena_new(f->output.n);
    struct smap m = {0};
    int r = a ? env_file_parse(a, f->output, &m, err) : -ENOMEM;
    const size_t share = GROUP_VARIABLES_MAX / tpl->all->tr->ctx->n_tasks;
    const size_t variables = tpl->all->env_variables - tpl->env.n + m.n;
    if (r == 0 && variables > share)
        r = err_set(err, -E2BIG,
                    "the task's env templates have too many variables (the limit is %zu)", share);
    if (r < 0) {
        arena_free(a);
        return err_wrap(err, r, "error parsing env template \"%s\"",
                        task_template_block(tpl)->dest);
    }
    arena_free(tpl->arena);
    tpl->arena = a;
    tpl->env = m;
    tpl->env_mark = f->marks.output;
    tpl->all->env_variables = variables;
    tpl->all->has_new_env = true;
    tpl->env_bytes = f->output.n;
    tpl->all->env_bytes = others + tpl->env_bytes;
    return 0;
}

/* A rendering with the last inputs says nothing of what the template reads now. */
static void apply_file(struct task_template *tpl, const struct render_file *f)
{
    tpl->all->has_new_marks |=
        task_template_seen(tpl).output && f->marks.output != tpl->marks.output;
    tpl->marks = f->marks;
    tpl->has_new_lease &= tpl->first_change != 0;
    tpl->is_broken &= f->has_last_inputs && !task_template_block(tpl)->once;
    tpl->reads_token_file = false;
    OBJS_FOR (const struct render_value, x, f->t.values)
        tpl->reads_token_file |= value_is_token_file(tpl->all->tr, x);
    if (f->has_last_inputs)
        return;
    drop_unread_keys(tpl, f);
    task_template_store_inputs(tpl, f);
    if (task_template_block(tpl)->once)
        drop_unleased_keys(tpl);
}

void task_template_apply(struct task_template *tpl, const struct render_file *f)
{
    struct err err = {0};
    int r = f->error ? err_set(&err, -EINVAL, "%s", f->error) : 0;
    list_for_each (it, &tpl->deps)
        list_item(it, struct template_dep, node)->waits &= f->has_last_inputs && tpl->falls_back;
    if (r == 0 && f->missing.n)
        r = subscribe_missing(tpl, f, &err);
    if (r == 0 && f->marks.output && task_template_block(tpl)->envvars &&
        f->marks.output != tpl->env_mark)
        r = apply_env(tpl, f, &err);
    free(tpl->error);
    tpl->error = r < 0 ? strdup(*err.text ? err.text : strerror(-r)) : NULL;
    if (r == 0 && f->marks.output) {
        apply_file(tpl, f);
    } else if (f->has_last_inputs || tpl->falls_back) {
        tpl->falls_back &= r == 0;
    } else if (tpl->has_new_lease && tpl->has_stored_inputs && !tpl->first_change) {
        tpl->falls_back = true;
        mark_changed(tpl);
    }
}
