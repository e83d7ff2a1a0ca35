// SPDX-License-Identifier: Apache-2.0
/* One rendering of what is due: from the job's words and the answers to a renderer and back. */
#include <errno.h>
#include <unistd.h>

#include "client/env/secrets.h"
#include "client/task/attempt.h"
#include "client/template/env_file.h"
#include "client/template/parts.h"
#include "rpc/envelope.h"
#include "template/template.h"

/* Linux gives a program 2 MiB for its arguments and environment, unless its stack is enlarged. */
/* The variables count for all tasks of a group, because the checks of each are rebuilt whenever
 * one of them starts. */
enum { ENV_BYTES_MAX = 2 << 20, GROUP_VARIABLES_MAX = 200000 };

/* Has all it needs: the task may be called off meanwhile, the allocation stays until it is done. */
struct round {
    struct env_work work;
    struct task_runner *tr; /* as long as there is an env */
    struct arena *a;
    struct render_job job;
    struct budget inputs;
    struct map answers; /* By key: all templates that read it share one copy. */
    size_t *which;      /* template of each file */
    round_cb done;
    bool is_final; /* Another attempt would end with the same error. */
    int error;
    struct err err;
};

static struct round *round_free(struct round *r)
{
    alloc_dir_free(&r->job.dir);
    map_free(&r->answers);
    arena_free(r->a);
    free(r);
    return NULL;
}

/* ---- keys ---- */

static const struct template_asker *who_asks(struct key_user *u)
{
    struct task_templates *tt = container_of(u, struct need, user)->of->all;
    const struct task_runner *tr = tt->tr;
    tt->who = (struct template_asker){.alloc = tr->home->alloc,
                                      .task = tr->task,
                                      .region = tr->home->env->config.region,
                                      .tokens = &tr->tokens.all,
                                      .tr = tt->tr};
    return &tt->who;
}

static void have_news(struct one_template *o)
{
    o->last_news = now_mono();
    if (!o->first_news)
        o->first_news = o->last_news;
    templates_look_soon(o->all, 0);
}

static void on_news(struct key_user *u)
{
    struct one_template *o = container_of(u, struct need, user)->of;
    nsec_t until = template_key_old_until(u);
    if (until && (!o->told_until || until < o->told_until))
        o->told_until = until;
    have_news(o);
}

static void need_free(struct need *n)
{
    if (n->user.of)
        map_del(&n->of->needs_by_key, str_of(template_key_name(&n->user)));
    n->of->all->n_needs--;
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
        .user = {.who = who_asks, .news = on_news, .secret = secret}, .of = o, .waits = true};
    list_add_tail(&o->needs, &n->node);
    o->all->n_needs++;
    int r = template_key_use(o->all->tr->home->env->template_keys, key, &n->user, err);
    if (r == 0)
        r = map_put(&o->needs_by_key, str_of(template_key_name(&n->user)), n, NULL);
    if (r < 0)
        need_free(n);
    else if (template_key_answer(&n->user).p)
        have_news(o);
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

/* After a complete rendering, this ends the repeatable watches that it has not read. They would
 * otherwise add up to the limits of the task and its namespace. */
static void drop_unread_keys(struct one_template *o, const struct render_file *f)
{
    mark_keys_of(o, f);
    list_for_each_safe (it, &o->needs) {
        struct need *n = list_item(it, struct need, node);
        if (!n->used && template_key_source(&n->user)->is_repeatable)
            need_free(n);
    }
}

/* Any other key that a template no longer reads stays watched, which keeps its lease, until its
 * place is needed for a new one. */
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

/* ---- what goes into it ---- */

/* Copies every string: an update frees the allocation or node while a thread is rendering. */
static int fill_env(struct task_runner *tr, struct arena *a, struct smap *ret)
{
    struct task_env e;
    int r = task_home_env(tr->home, tr, a, &e);
    for (int part = 0; r == 0 && part < 2; part++) {
        const struct smap *m = part ? &e.node : &e.env;
        for (size_t i = 0; r == 0 && i < m->n; i++) {
            const char *key = arena_strdup(a, m->items[i].key);
            const char *value = arena_strdup(a, nonull(m->items[i].value));
            r = key && value ? smap_push(a, ret, key, value) : -ENOMEM;
        }
    }
    return r < 0 ? r : map_sort(a, ret);
}

static bool has_refused_key(const struct one_template *o)
{
    list_for_each (it, &o->needs)
        if (template_key_is_refused(&list_item(it, struct need, node)->user))
            return true;
    return false;
}

/* Drops the refused keys, so that a later rendering asks for them again. Until then the template
 * cannot use its other keys, so it also drops the repeatable ones. It keeps its leases. */
static void drop_refused_keys(struct one_template *o)
{
    list_for_each_safe (it, &o->needs) {
        struct need *n = list_item(it, struct need, node);
        if (template_key_is_refused(&n->user) || template_key_source(&n->user)->is_repeatable)
            need_free(n);
    }
}

static int check_refused_keys(struct task_templates *tt, struct err *err)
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

static struct render_answer *copy_answer(struct round *r, const char *key, struct str json)
{
    struct render_answer *x = map_get(&r->answers, str_of(key));
    if (x || !(x = arena_new_of(r->a, struct render_answer)))
        return x;
    x->key = arena_strdup(r->a, key);
    x->text = str_n(arena_str(r->a, json), json.n);
    return x->key && x->text.p && map_put(&r->answers, str_of(x->key), x, NULL) == 0 ? x : NULL;
}

static int fill_answers(const struct one_template *o, struct round *r, struct objs *ret,
                        struct err *err)
{
    list_for_each (it, &o->needs) {
        const struct need *n = list_item(it, struct need, node);
        struct str json = template_key_answer(&n->user);
        if (!json.p)
            continue;
        if (!budget_hold(&r->inputs, json.n))
            return budget_error(&r->inputs, err, -E2BIG);
        struct render_answer *x = copy_answer(r, template_key_name(&n->user), json);
        if (!x || objs_add(r->a, ret, x) < 0)
            return -ENOMEM;
    }
    return 0;
}

static int find_path(const struct round *r, const struct task_env *host, const char *raw,
                     const char **ret, struct err *err)
{
    const char *path = task_env_replace(host, r->a, raw);
    int e = path ? task_path(&r->job.root, r->a, path, ret) : task_env_failure(host);
    return e == -EXDEV ? err_set(err, e, "template path \"%s\" escapes the alloc directory", path)
                       : e;
}

static int fill_file(const struct one_template *o, struct round *r, const struct task_env *host,
                     struct render_file *f, struct err *err)
{
    const struct template *t = one_template_job(o);
    unsigned perms = isempty(t->perms) ? 0644 : (unsigned)strtoul(t->perms, NULL, 8);
    *f = (struct render_file){.t = {.text = str_of(arena_strdup(r->a, nonull(t->data))),
                                    .left = arena_strdup(r->a, t->left_delim),
                                    .right = arena_strdup(r->a, t->right_delim),
                                    .strict = t->error_missing_key},
                              .own = {t->uid >= 0 ? (uid_t)t->uid : geteuid(),
                                      t->gid >= 0 ? (gid_t)t->gid : getegid(), perms & 07777},
                              .known = o->marks};
    int e = fill_answers(o, r, &f->t.answers, err);
    if (e == 0 && !isempty(t->source)) { /* read when it is rendered: as it is written there */
        f->source = arena_strdup(r->a, task_env_replace(host, r->a, t->source));
        e = f->source ? 0 : task_env_failure(host);
    }
    return e < 0 ? e : find_path(r, host, t->dest, &f->dest, err);
}

static int fill(struct task_templates *tt, struct round *r, struct err *err)
{
    struct task_runner *tr = tt->tr;
    const struct client_config *cf = &tr->home->env->config;
    struct task_env host;
    if (check_refused_keys(tt, err) < 0)
        return -E2BIG;
    r->inputs = render_input_budget();
    r->job.inputs = &r->inputs;
    r->job.program = cf->renderer;
    r->job.secrets_mb = secrets_limit_mb(tr->task);
    r->job.any_file = cf->templates.any_file;
    r->job.order = (struct render_order){.now = now_wall(), .denied = cf->templates.denied};
    r->job.files = arena_array(r->a, struct render_file, tt->n);
    r->which = arena_array(r->a, size_t, tt->n);
    int e = r->job.files && r->which ? task_runner_host_env(tr, r->a, &host) : -ENOMEM;
    if (e == 0)
        e = fill_env(tr, r->a, &r->job.order.env);
    if (e == 0)
        e = alloc_dir_of(cf->alloc_dir, cf->run_dir, &tr->home->id, &r->job.dir);
    r->job.root = task_runner_root(tr);
    r->job.root.alloc = r->job.dir.path;
    r->job.root.task = arena_strdup(r->a, tr->task->name);
    for (size_t i = 0; i < tt->n && e == 0; i++) {
        struct one_template *o = &tt->items[i];
        if (!o->due)
            continue;
        r->which[r->job.n] = i;
        e = fill_file(o, r, &host, &r->job.files[r->job.n++], err);
        o->first_news = o->last_news = 0;
    }
    return *err->text ? e : task_env_explain(e, err);
}

/* ---- what comes out ---- */

static int take_env(struct one_template *o, const struct render_file *f, struct err *err)
{
    const size_t others = o->all->env_bytes - o->env_bytes;
    if (others + f->output.n > ENV_BYTES_MAX)
        return err_set(err, -E2BIG, "the task's env templates are too large (the limit is %d MiB)",
                       ENV_BYTES_MAX >> 20);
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
    o->all->env_variables = variables;
    o->env_bytes = f->output.n;
    o->all->env_bytes = others + o->env_bytes;
    return 0;
}

static void take_file(struct one_template *o, const struct render_file *f)
{
    struct err err = {0};
    int r = 0;
    list_for_each (it, &o->needs)
        list_item(it, struct need, node)->waits = false;
    if (f->error)
        r = err_set(&err, -EINVAL, "%s", f->error);
    if (r == 0 && f->missing.n)
        r = want_missing_keys(o, f, &err);
    if (r == 0 && f->marks.output && one_template_job(o)->envvars)
        r = take_env(o, f, &err);
    free(o->error);
    o->error = r < 0 ? strdup(*err.text ? err.text : strerror(-r)) : NULL;
    if (r == 0 && f->marks.output) {
        o->marks = f->marks;
        drop_unread_keys(o, f);
    }
    if (r == 0 && f->marks.output && one_template_job(o)->once)
        one_template_rest(o);
}

static void on_rendered(struct env_work *w, struct client_env *env)
{
    struct round *r = container_of(w, struct round, work);
    struct task_runner *tr = env ? r->tr : NULL;
    struct task_templates *tt = tr ? tr->templates : NULL;
    if (tr) {
        tr->home->placements--;
        tr->home->ops->placed(tr->home);
    }
    if (tt && tt->round == r) { /* else called off, and perhaps begun anew */
        tt->round = NULL;
        for (size_t i = 0; r->error == 0 && i < r->job.n; i++)
            take_file(&tt->items[r->which[i]], &r->job.files[i]);
        r->done(tt, r->error, r->err.text, r->is_final);
    }
    round_free(r);
}

static void run(struct env_work *w)
{
    struct round *r = container_of(w, struct round, work);
    if (r->error == 0)
        r->error = render_run(r->a, &r->job, &r->err);
}

/* The inputs are copied only now, so a round that waits holds no memory. */
static void on_turn(struct env_work *w)
{
    struct round *r = container_of(w, struct round, work);
    struct task_templates *tt = r->tr->templates;
    r->error = tt && tt->round == r ? fill(tt, r, &r->err) : -ECANCELED;
    r->is_final = r->error < 0 && r->error != -ENOMEM;
}

int templates_render(struct task_templates *tt, round_cb done)
{
    struct round *r = calloc(1, sizeof(*r));
    if (!r)
        return -ENOMEM;
    *r = (struct round){
        .work = {.run = run, .done = on_rendered, .turn = on_turn}, .tr = tt->tr, .done = done};
    r->a = arena_new(0);
    if (!r->a) {
        round_free(r);
        return -ENOMEM;
    }
    tt->round = r;
    tt->tr->home->placements++;
    env_work_queue_fairly(tt->tr->home->env, &r->work, tt->tr->home->alloc->ns);
    return 0;
}
