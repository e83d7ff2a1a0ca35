// SPDX-License-Identifier: Apache-2.0
/* The source for `secret` blocks whose provider is a plugin. Each secret is fetched once. The key
 * is "provider NAME secret BLOCK", which no template can request. */
#include <errno.h>

#include "base/retry.h"
#include "client/env/slot.h"
#include "client/task/task_runner.h"
#include "client/template/plugin.h"
#include "client/template/program.h"
#include "client/template/source.h"

struct plugin_watch {
    struct template_watch *watch;
    struct program_run *run; /* The run in progress. */
    struct slot *slot;
    struct client_timer *timer;
    unsigned failures;
};

static void fetch_secret(void *user);

static void retry_later(struct plugin_watch *p, const char *why)
{
    static const struct retry_policy policy = {NSEC_SEC, NSEC_MIN};
    env_timer_start(p->timer, fetch_secret, retry_delay_ms(&policy, &p->failures));
    p->slot = slot_release(p->slot);
    template_watch_set_error(p->watch, why);
}

static void on_plugin_done(void *user, int r, struct str out, const struct err *why)
{
    struct plugin_watch *p = user;
    cleanup_buf struct buf b = {0};
    struct err err = *why;
    p->run = NULL;
    p->slot = slot_release(p->slot);
    if (r == 0)
        r = plugin_read_secret(out, &b, &err);
    if (r < 0)
        retry_later(p, r == -ENOMEM ? "out of memory" : err.text);
    else
        template_watch_publish(p->watch, buf_str(&b)); /* This may free `p`. */
    if (b.p)
        explicit_bzero(b.p, b.n);
}

/* ---- running the plugin ---- */

static const struct secret_source *find_block(const struct template_watch *w)
{
    const char *name = strrchr(w->key, ' ') + 1;
    OBJS_FOR (const struct secret_source, s, template_watch_reader(w)->task->secrets)
        if (streq(s->name, name))
            return s;
    return NULL;
}

/* Builds the block's own `env`, plus the variables that identify the job to the plugin. */
static int fill_env(struct arena *a, const struct template_reader *reader, const struct smap *own,
                    struct strs *ret)
{
    struct task_env e = {0};
    int r = reader->tr ? task_runner_host_env(reader->tr, a, &e) : 0;
    for (size_t i = 0; r == 0 && i < own->n; i++) {
        const struct skv *v = &own->items[i];
        const char *value =
            reader->tr ? task_env_replace(&e, a, nonull(v->value)) : nonull(v->value);
        if (streq(v->key, "NOMAD_JOB_ID") || streq(v->key, "NOMAD_NAMESPACE"))
            continue;
        const char *line = value ? arena_printf(a, "%s=%s", v->key, value) : NULL;
        r = line ? strs_add(a, ret, line) : task_env_failure(&e);
    }
    const char *const facts[] = {"CPI_OPERATION=fetch",
                                 arena_printf(a, "NOMAD_JOB_ID=%s", nonull(reader->alloc->job_id)),
                                 arena_printf(a, "NOMAD_NAMESPACE=%s", nonull(reader->alloc->ns))};
    for (size_t i = 0; r == 0 && i < ARRAY_LEN(facts); i++)
        r = facts[i] ? strs_add(a, ret, facts[i]) : -ENOMEM;
    return r < 0 ? r : strs_add(a, ret, NULL);
}

static int start_plugin(struct plugin_watch *p, const struct secret_source *s, struct err *err)
{
    struct client_env *env = p->watch->context->env;
    cleanup_arena struct arena *a = arena_new(0);
    const char *const args[] = {s->provider, "fetch", s->path, NULL};
    struct program program = {.name = s->provider, .args = args, .timeout = SECRET_PLUGIN_TIMEOUT};
    struct strs vars = {0};
    int r = a ? plugin_find(a, env->config.common_plugin_dir, s->provider, &program.file, err)
              : -ENOMEM;
    if (r == 0)
        r = task_env_explain(fill_env(a, template_watch_reader(p->watch), &s->env, &vars), err);
    program.env = vars.items;
    return r < 0 ? r : program_start(env, &program, on_plugin_done, p, &p->run, err);
}

static void on_slot(void *user, const struct err *timeout unused_arg)
{
    fetch_secret(user);
}

/* A task may have thousands of blocks, so each environment is built only once the block has a
 * slot. */
static void fetch_secret(void *user)
{
    static const struct slot_limits limits = {"secret providers", .per_alloc = 8, .per_job = 16};
    struct plugin_watch *p = user;
    struct client_env *env = p->watch->context->env;
    const struct slot_request request = {.limits = &limits,
                                         .alloc = template_watch_reader(p->watch)->alloc};
    struct err err = {0};
    int r = p->slot ? 0 : slot_acquire(env, &request, on_slot, p, &p->slot);
    if (r == 0 && env_loop_is_behind(env)) {
        env_timer_start(p->timer, fetch_secret, 1);
    } else if (r == 0) {
        const struct secret_source *s = find_block(p->watch);
        r = s ? start_plugin(p, s, &err) : -ENOENT;
    }
    if (r < 0)
        retry_later(p, *err.text ? err.text : strerror(-r));
}

/* ---- starting and stopping ---- */

static void end_plugin_watch(struct template_watch *w)
{
    struct plugin_watch *p = w->state;
    program_cancel(p->run);
    slot_release(p->slot);
    env_timer_free(p->timer);
    free(p);
}

static int begin_plugin_watch(struct template_watch *w, struct err *err)
{
    const struct secret_source *s = find_block(w);
    int r = s ? plugin_check_request(s, &w->context->env->config.settings->options, err) : 0;
    if (r < 0)
        return r;
    struct plugin_watch *p = calloc(1, sizeof(*p));
    if (!p)
        return -ENOMEM;
    *p = (struct plugin_watch){.watch = w, .timer = env_timer_new(w->context->env, p)};
    if (!p->timer) {
        free(p);
        return -ENOMEM;
    }
    w->state = p;
    env_timer_start(p->timer, fetch_secret, 0);
    return 0;
}

static const char *const functions[] = {"provider", NULL};
const struct template_source template_source_plugin = {.functions = functions,
                                                       .scope = template_scope_of_task,
                                                       .begin = begin_plugin_watch,
                                                       .end = end_plugin_watch};
