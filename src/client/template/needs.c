// SPDX-License-Identifier: Apache-2.0
/* Applies the result of a rendering to a template: the keys that it watches, and its variables. */
#include <errno.h>

#include "client/template/env_file.h"
#include "client/template/parts.h"
#include "rpc/envelope.h"
#include "template/template.h"

/* The variables count for all tasks of a group, because the checks of each are rebuilt whenever
 * one of them starts. */
enum { GROUP_VARIABLES_MAX = 200000 };

/* ---- keys ---- */

static const struct template_asker *who_asks(struct key_user *u)
{
    struct task_templates *tt = container_of(u, struct need, user)->of->all;
    tt->who = template_asker_of(tt->tr);
    return &tt->who;
}

static void have_news(struct one_template *o)
{
    o->last_news = now_mono();
    if (!o->first_news)
        o->first_news = o->last_news;
    templates_look_soon(o->all, 0);
}

static void on_trouble(struct key_user *u)
{
    const struct need *n = container_of(u, struct need, user);
    /* The stored last input can stand in for the key's value. */
    if (n->waits && n->of->has_stored_inputs && *template_key_trouble(u) &&
        !template_key_is_leased(u)) {
        n->of->falls_back = false;
        have_news(n->of);
    }
    templates_look_soon(n->of->all, 0);
}

static void on_news(struct key_user *u)
{
    struct one_template *o = container_of(u, struct need, user)->of;
    nsec_t until = template_key_watch(u)->old_until;
    if (until && (!o->told_until || until < o->told_until))
        one_template_set_deadline(o, until);
    o->has_new_lease |= template_key_is_leased(u);
    o->falls_back = false;
    need_answered(container_of(u, struct need, user));
    have_news(o);
}

static void need_free(struct need *n)
{
    if (n->user.of)
        map_del(&n->of->needs_by_key, str_of(template_key_name(&n->user)));
    n->of->all->n_needs--;
    need_forget_list(n);
    template_key_drop(&n->user);
    list_del(&n->node);
    free(n);
}

void one_template_rest(struct one_template *o)
{
    list_for_each_safe (it, &o->needs)
        need_free(list_item(it, struct need, node));
    map_free(&o->needs_by_key);
}

static struct need *find_need(const struct one_template *o, const char *key)
{
    return map_get(&o->needs_by_key, str_of(key));
}

static int want_key(struct one_template *o, const char *key, bool secret, struct err *err)
{
    struct need *known = find_need(o, key);
    if (known) {
        known->waits = true;
        return 0;
    }
    struct need *n = calloc(1, sizeof(*n));
    if (!n)
        return -ENOMEM;
    *n = (struct need){
        .user = {.who = who_asks, .news = on_news, .trouble = on_trouble, .secret = secret},
        .of = o,
        .waits = true};
    list_add_tail(&o->needs, &n->node);
    o->all->n_needs++;
    int r = template_key_use(o->all->tr->home->env->template_keys, key, &n->user, err);
    if (r == 0)
        r = map_put(&o->needs_by_key, str_of(template_key_name(&n->user)), n, NULL);
    if (r == 0)
        need_restore_list(n);
    if (r < 0)
        need_free(n);
    else if (template_key_answer(&n->user).p)
        on_news(&n->user);
    else
        on_trouble(&n->user);
    return r;
}

/* Returns how many of the keys are not watched yet. */
static size_t mark_used(struct one_template *o, const struct strs *keys)
{
    size_t unknown = 0;
    for (size_t i = 0; i < keys->n; i++) {
        struct need *n = find_need(o, keys->items[i]);
        if (n)
            n->used = true;
        unknown += !n;
    }
    return unknown;
}

/* Marks the keys that a rendering has asked for, and returns how many of them are new. */
static size_t mark_keys_of(struct one_template *o, const struct render_file *f)
{
    list_for_each (it, &o->needs)
        list_item(it, struct need, node)->used = false;
    mark_used(o, &f->used);
    return mark_used(o, &f->missing);
}

/* After a complete rendering, this ends the watches that it has not read. */
static void drop_unread_keys(struct one_template *o, const struct render_file *f)
{
    mark_keys_of(o, f);
    list_for_each_safe (it, &o->needs) {
        struct need *n = list_item(it, struct need, node);
        if (!n->used)
            need_free(n);
    }
}

/* An incomplete rendering may not have reached all keys that the template reads. Those stay
 * watched, which keeps their leases, unless the limit on keys would be exceeded. */
static int make_room_for_keys(struct one_template *o, const struct render_file *f, struct err *err)
{
    const size_t added = mark_keys_of(o, f);
    if (o->all->n_needs + added <= TEMPLATE_KEYS_MAX)
        return 0;
    list_for_each_safe (it, &o->needs)
        if (!list_item(it, struct need, node)->used)
            need_free(list_item(it, struct need, node));
    if (o->all->n_needs + added <= TEMPLATE_KEYS_MAX)
        return 0;
    return err_set(err, -E2BIG, "the task's templates read too many keys (the limit is %d)",
                   TEMPLATE_KEYS_MAX);
}

static int want_missing_keys(struct one_template *o, const struct render_file *f, struct err *err)
{
    int r = make_room_for_keys(o, f, err);
    for (size_t i = 0, k = 0; r == 0 && i < f->missing.n; i++) {
        const char *key = f->missing.items[i];
        const bool secret = k < f->secret_keys.n && streq(f->secret_keys.items[k], key);
        k += secret;
        r = want_key(o, key, secret, err);
    }
    return r;
}

static bool has_refused_key(const struct one_template *o)
{
    list_for_each (it, &o->needs)
        if (template_key_is_refused(&list_item(it, struct need, node)->user))
            return true;
    return false;
}

static void drop_unleased_keys(struct one_template *o)
{
    list_for_each_safe (it, &o->needs)
        if (!template_key_is_leased(&list_item(it, struct need, node)->user))
            need_free(list_item(it, struct need, node));
}

/* Drops the refused keys, so that a later rendering asks for them again. Until then the template
 * cannot use its other keys, so it also drops those that have no lease. */
static void drop_refused_keys(struct one_template *o)
{
    list_for_each_safe (it, &o->needs) {
        struct need *n = list_item(it, struct need, node);
        if (template_key_is_refused(&n->user))
            need_free(n);
    }
    drop_unleased_keys(o);
}

int templates_check_refused_keys(struct task_templates *tt, struct err *err)
{
    const size_t before = tt->n_needs;
    for (size_t i = 0; i < tt->n; i++)
        if (has_refused_key(&tt->items[i]))
            drop_refused_keys(&tt->items[i]);
    return tt->n_needs == before
               ? 0
               : err_set(err, -E2BIG,
                         "the values that the namespace's templates watch on this node are too "
                         "large (the limit is %d MiB), or one of them exceeds %zu MiB",
                         TEMPLATE_WATCHED_MIB, RPC_MESSAGE_MAX >> 20);
}

/* ---- results ---- */

static int take_env(struct one_template *o, const struct render_file *f, struct err *err)
{
    const size_t others = o->all->env_bytes - o->env_bytes;
    if (others + f->output.n > RENDER_ENV_MAX)
        return err_set(err, -E2BIG, "the task's env templates are too large (the limit is %d MiB)",
                       RENDER_ENV_MAX >> 20);
    struct arena *a = arena_new(f->output.n);
    struct smap m = {0};
    int r = a ? env_file_parse(a, f->output, &m, err) : -ENOMEM;
    const size_t share = GROUP_VARIABLES_MAX / o->all->tr->home->n_tasks;
    const size_t variables = o->all->env_variables - o->env.n + m.n;
    if (r == 0 && variables > share)
        r = err_set(err, -E2BIG,
                    "the task's env templates have too many variables (the limit is %zu)", share);
    if (r < 0) {
        arena_free(a);
        return err_wrap(err, r, "error parsing env template \"%s\"", one_template_job(o)->dest);
    }
    arena_free(o->arena);
    o->arena = a;
    o->env = m;
    o->env_mark = f->marks.output;
    o->all->env_variables = variables;
    o->all->has_new_env = true;
    o->env_bytes = f->output.n;
    o->all->env_bytes = others + o->env_bytes;
    return 0;
}

/* A rendering with the last inputs says nothing of what the template reads now. */
static void take_file(struct one_template *o, const struct render_file *f)
{
    o->all->has_new_marks |= one_template_told(o).output && f->marks.output != o->marks.output;
    o->marks = f->marks;
    o->has_new_lease &= o->first_news != 0;
    o->is_broken &= f->has_last_inputs && !one_template_job(o)->once;
    o->reads_token_file = false;
    OBJS_FOR (const struct render_answer, x, f->t.answers)
        o->reads_token_file |= answer_is_token_file(o->all->tr, x);
    if (f->has_last_inputs)
        return;
    drop_unread_keys(o, f);
    one_template_store_inputs(o, f);
    if (one_template_job(o)->once)
        drop_unleased_keys(o);
}

void one_template_take_result(struct one_template *o, const struct render_file *f)
{
    struct err err = {0};
    int r = f->error ? err_set(&err, -EINVAL, "%s", f->error) : 0;
    list_for_each (it, &o->needs)
        list_item(it, struct need, node)->waits &= f->has_last_inputs && o->falls_back;
    if (r == 0 && f->missing.n)
        r = want_missing_keys(o, f, &err);
    if (r == 0 && f->marks.output && one_template_job(o)->envvars && f->marks.output != o->env_mark)
        r = take_env(o, f, &err);
    free(o->error);
    o->error = r < 0 ? strdup(*err.text ? err.text : strerror(-r)) : NULL;
    if (r == 0 && f->marks.output) {
        take_file(o, f);
    } else if (f->has_last_inputs || o->falls_back) {
        o->falls_back &= r == 0;
    } else if (o->has_new_lease && o->has_stored_inputs && !o->first_news) {
        o->falls_back = true;
        have_news(o);
    }
}
