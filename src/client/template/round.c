// SPDX-License-Identifier: Apache-2.0
/* Runs one round: it copies the inputs of the templates that are due, has them rendered on the
 * thread pool (renderer.h), and applies the results. */
#include <errno.h>
#include <unistd.h>

#include "client/env/secrets.h"
#include "client/task/attempt.h"
#include "client/task/systemd_credentials.h"
#include "client/template/internal.h"
#include "client/template/peer_env.h"

/* Holds copies of its inputs, because the hook may be cancelled meanwhile. The allocation stays
 * until the round is done. */
struct round {
    struct env_work work;
    struct task_runner *tr; /* Valid as long as the client exists. */
    struct arena *a;
    struct render_job job;
    struct budget inputs;
    struct map values; /* Indexed by key, so all templates that read a value share one copy. */
    size_t *which;     /* The template's index for each file of the job. */
    round_cb done;
    bool is_final; /* Another attempt would end with the same error. */
    int error;
    struct err err;
};

static struct round *round_free(struct round *r)
{
    render_abort(&r->job);
    alloc_dir_free(&r->job.dir);
    map_free(&r->values);
    arena_free(r->a);
    free(r);
    return NULL;
}

/* ---- inputs ---- */

/* Copies every string: an update frees the allocation or node while a thread is rendering. */
static int fill_env(struct task_runner *tr, struct arena *a, struct smap *ret)
{
    struct task_env e;
    int r = task_env_omitting(tr, OMIT_TEMPLATES, a, &e);
    if (r == 0)
        r = template_peer_env(&tr->ctx->env->config, tr->task, a, ret);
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

static int fill_watched(const struct task_templates *tt, struct arena *a, struct smap *ret)
{
    for (size_t i = 0; i < tt->credentials.map.n; i++) {
        const char *name = arena_strdup(a, tt->credentials.map.items[i].key);
        if (!name || smap_push(a, ret, name, "") < 0)
            return -ENOMEM;
    }
    return 0;
}

static struct render_value *copy_value(struct round *r, const char *key, struct str json)
{
    struct render_value *x = map_get(&r->values, str_of(key));
    if (x || !(x = arena_new_of(r->a, struct render_value)))
        return x;
    x->key = arena_strdup(r->a, key);
    x->text = str_n(arena_str(r->a, json), json.n);
    return x->key && x->text.p && map_put(&r->values, str_of(x->key), x, NULL) == 0 ? x : NULL;
}

static bool has_value(const struct objs *values, const char *key)
{
    OBJS_FOR (const struct render_value, x, *values)
        if (streq(x->key, key))
            return true;
    return false;
}

static int fill_values(const struct task_template *tpl, struct round *r, struct render_file *f,
                       struct err *err)
{
    struct objs *ret = &f->t.values;
    if (task_template_add_last_inputs(tpl, r->a, f) < 0)
        return -ENOMEM;
    list_for_each (it, &tpl->deps) {
        struct template_dep *n = list_item(it, struct template_dep, node);
        template_dep_rendered(n);
        struct str json = template_key_value(&n->user);
        if (!json.p || (f->has_last_inputs && has_value(ret, template_key_name(&n->user))))
            continue;
        if (!budget_hold(&r->inputs, json.n))
            return budget_error(&r->inputs, err, -E2BIG);
        struct render_value *x = copy_value(r, template_key_name(&n->user), json);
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
    return e == -EXDEV
               ? err_set(err, e, "template destination path escapes alloc directory: \"%s\"", path)
               : e;
}

static int fill_file(const struct task_template *tpl, struct round *r, const struct task_env *host,
                     struct render_file *f, struct err *err)
{
    const struct template *t = task_template_block(tpl);
    unsigned perms = isempty(t->perms) ? 0644 : (unsigned)strtoul(t->perms, NULL, 8);
    *f = (struct render_file){.t = {.text = str_of(arena_strdup(r->a, nonull(t->data))),
                                    .left = arena_strdup(r->a, t->left_delim),
                                    .right = arena_strdup(r->a, t->right_delim),
                                    .strict = t->error_missing_key},
                              .own = {t->uid >= 0 ? (uid_t)t->uid : geteuid(),
                                      t->gid >= 0 ? (gid_t)t->gid : getegid(), perms & 07777},
                              .known = tpl->marks};
    if (t->envvars && !(f->env_name = arena_strdup(r->a, nonull(t->dest))))
        return -ENOMEM;
    if ((tpl->marks.output || task_template_seen(tpl).output) &&
        !(f->intent_name = task_template_intent_name(tpl, r->a)))
        return -ENOMEM;
    int e = fill_values(tpl, r, f, err);
    if (e == 0 && !isempty(t->source)) { /* The renderer resolves this path and reads the file. */
        f->source = arena_strdup(r->a, task_env_replace(host, r->a, t->source));
        e = f->source ? 0 : task_env_failure(host);
    }
    return e < 0 ? e : find_path(r, host, t->dest, &f->dest, err);
}

static int fill_job(struct task_templates *tt, struct round *r, struct err *err)
{
    struct task_runner *tr = tt->tr;
    const struct client_config *cf = &tr->ctx->env->config;
    struct task_env host;
    if (templates_check_refused_keys(tt, err) < 0)
        return -E2BIG;
    r->inputs = render_input_budget();
    r->job.inputs = &r->inputs;
    r->job.program = cf->renderer;
    r->job.needs_libraries = tt->needs_libraries;
    r->job.secrets_mb = secrets_limit_mb(tr->task);
    r->job.any_file = cf->settings->template.disable_file_sandbox;
    r->job.request = (struct render_request){.now = now_wall(),
                                             .denied = cf->settings->template.function_denylist};
    r->job.files = arena_array(r->a, struct render_file, tt->n);
    r->which = arena_array(r->a, size_t, tt->n);
    int e = r->job.files && r->which ? task_runner_host_env(tr, r->a, &host) : -ENOMEM;
    if (e == 0)
        e = fill_env(tr, r->a, &r->job.request.env);
    if (e == 0)
        e = fill_watched(tt, r->a, &r->job.request.watched);
    if (e == 0)
        e = alloc_dir_of(cf->alloc_dir, cf->run_dir, &tr->ctx->id, &r->job.dir);
    r->job.root = task_runner_root(tr);
    r->job.root.alloc = r->job.dir.path;
    r->job.root.task = arena_strdup(r->a, tr->task->name);
    for (size_t i = 0; i < tt->n && e == 0; i++) {
        struct task_template *tpl = &tt->items[i];
        if (!tpl->due)
            continue;
        r->which[r->job.n] = i;
        e = fill_file(tpl, r, &host, &r->job.files[r->job.n++], err);
        tpl->first_change = tpl->last_change = 0;
    }
    return *err->text ? e : task_env_explain(e, err);
}

/* ---- running ---- */

static void apply_results(struct task_templates *tt, const struct round *r)
{
    for (size_t i = 0; i < r->job.n; i++)
        task_template_apply(&tt->items[r->which[i]], &r->job.files[i]);
    templates_store_marks(tt);
    for (size_t i = 0; i < r->job.n; i++)
        task_template_clear_intent(&tt->items[r->which[i]], &r->job.files[i]);
}

static void on_rendered(struct env_work *w, struct client_env *env)
{
    struct round *r = container_of(w, struct round, work);
    struct task_runner *tr = env ? r->tr : NULL;
    struct task_templates *tt = tr ? templates_of(tr) : NULL;
    if (tr) {
        tr->ctx->placements--;
        tr->ctx->ops->schedule(tr->ctx);
    }
    if (tt && tt->round == r) { /* Otherwise it was cancelled, and perhaps restarted. */
        tt->round = NULL;
        tt->needs_libraries |= r->job.needs_libraries;
        if (r->error == 0)
            apply_results(tt, r);
        systemd_credentials_refresh(tr);
        r->done(tt, r->error, r->err.text, r->is_final);
    }
    round_free(r);
}

static void run_round(struct env_work *w)
{
    struct round *r = container_of(w, struct round, work);
    const int e = r->error < 0 ? r->error : render_step(r->a, &r->job, &r->err);
    if (e == RENDER_WAITS)
        env_work_await(w, r->job.child.pidfd, r->job.child_deadline);
    else
        r->error = e;
}

/* The inputs are copied only now, so a round that waits holds no memory. */
static void prepare_round(struct env_work *w)
{
    struct round *r = container_of(w, struct round, work);
    struct task_templates *tt = templates_of(r->tr);
    r->error = tt && tt->round == r ? fill_job(tt, r, &r->err) : -ECANCELED;
    r->is_final = r->error < 0 && r->error != -ENOMEM;
}

int templates_render(struct task_templates *tt, round_cb done)
{
    struct round *r = calloc(1, sizeof(*r));
    if (!r)
        return -ENOMEM;
    *r = (struct round){.work = {.run = run_round, .done = on_rendered, .prepare = prepare_round},
                        .tr = tt->tr,
                        .done = done};
    r->a = arena_new(0);
    if (!r->a) {
        round_free(r);
        return -ENOMEM;
    }
    tt->round = r;
    tt->tr->ctx->placements++;
    env_work_queue_fairly(tt->tr->ctx->env, &r->work, tt->tr->ctx->alloc->ns);
    return 0;
}
