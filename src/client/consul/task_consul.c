// SPDX-License-Identifier: Apache-2.0
#include "client/consul/task_consul.h"

#include <errno.h>
#include <stdio.h>

#include "base/log.h"
#include "client/task/task_runner.h"
#include "consul/consul.h"
#include "consul/login.h"

#define RETRY_MS 1000
#define RETRY_MAX_SHIFT 6
#define MANY_HOURS_MS (24 * 3600 * 1000)

struct task_consul {
    struct task_runner *tr;
    struct consul_call *call;
    struct client_timer *timer;
    unsigned failures;
    bool begins; /* the step waits */
};

static void ask(void *user);

/* ---- what the job says ---- */

const struct consul_access *task_consul_access(const struct allocation *al, const struct task *t)
{
    const struct task_group *g = al->job ? job_find_group(al->job, al->task_group) : NULL;
    return g ? task_consul(g, t) : NULL;
}

const struct identity *task_consul_identity(const struct allocation *al, const struct task *t)
{
    const struct consul_access *access = task_consul_access(al, t);
    const char *cluster = access ? access->cluster : CONSUL_CLUSTER;
    OBJS_FOR (const struct identity, i, t->identities)
        if (has_prefix(i->name, IDENTITY_CONSUL) &&
            streq(i->name + strlen(IDENTITY_CONSUL), cluster))
            return i;
    return NULL;
}

static const struct identity *identity_of(const struct task_runner *tr)
{
    return task_consul_identity(tr->home->alloc, tr->task);
}

/* ---- the token ---- */

static const struct token_record *token_of(const struct task_runner *tr)
{
    const struct token_record *token = token_find(&tr->tokens.all, TOKEN_CONSUL);
    return token && !isempty(token->jwt) ? token : NULL;
}

const char *task_consul_token(const struct task_runner *tr)
{
    const struct token_record *token = tr ? token_of(tr) : NULL;
    return token ? token->jwt : NULL;
}

static int write_file(struct task_runner *tr, struct err *err)
{
    return token_write_secret(tr, "consul", "secrets/consul_token", token_of(tr)->jwt, err);
}

/* ---- time ---- */

static void wait_ms(struct task_consul *t, uint64_t ms)
{
    if (!t->timer && !(t->timer = env_timer_new(t->tr->home->env, t)))
        return;
    env_timer_start(t->timer, ask, MIN(ms, (uint64_t)MANY_HOURS_MS));
}

/* Most tokens of Consul's do not end. */
static void wait_for_due(struct task_consul *t)
{
    const struct token_record *token = token_of(t->tr);
    if (!token || !token->until)
        return;
    nsec_t left = token_half(token) - now_wall();
    wait_ms(t, (uint64_t)(MAX(left, 0) / NSEC_MSEC));
}

/* ---- logging in ---- */

static void begun(struct task_consul *t, int r, struct step_failure *f)
{
    t->begins = false;
    if (r == 0)
        r = write_file(t->tr, &f->err);
    steps_went(&t->tr->steps, r, f);
}

static void failed(struct task_consul *t, int r, const char *why)
{
    struct step_failure f = {.note = NOTE_SETUP_FAILURE};
    char text[ERR_TEXT_MAX + 100];
    if (t->begins && r == -EACCES) {
        begun(t, err_set(&f.err, r, "Consul gives it no token: %s", why), &f);
        return;
    }
    snprintf(text, sizeof(text), "waiting for Consul: %s", why);
    if (t->failures == 0)
        task_runner_log(t->tr, LOGL_WARN, "%s", text);
    if (t->failures == 0 && t->begins) {
        task_runner_note(t->tr, &(struct task_note){.type = NOTE_SETUP, .text = text});
        task_changed(t->tr);
    }
    wait_ms(t, (uint64_t)RETRY_MS << MIN(t->failures, RETRY_MAX_SHIFT));
    t->failures++;
}

static void on_answer(void *user, int status, struct str body)
{
    struct task_consul *t = user;
    struct step_failure f = {.note = NOTE_SETUP_FAILURE};
    cleanup_arena struct arena *a = arena_new(0);
    struct token_record token = {.name = TOKEN_CONSUL, .since = now_wall()};
    void *items[] = {&token};
    t->call = NULL;
    int r = a ? consul_login_read(a, status, body, &token.jwt, &token.until, &f.err) : -ENOMEM;
    if (r == 0)
        r = tokens_take(&t->tr->tokens, &(struct objs){items, 1});
    if (r < 0) {
        failed(t, r, r == -ENOMEM ? "out of memory" : f.err.text);
        return;
    }
    t->failures = 0;
    wait_for_due(t);
    if (t->begins) {
        begun(t, 0, &f);
        return;
    }
    (void)task_save(t->tr, NULL);
    if (write_file(t->tr, &f.err) < 0)
        task_runner_log(t->tr, LOGL_ERROR, "%s", f.err.text);
}

static void ask(void *user)
{
    struct task_consul *t = user;
    const struct client_env *env = t->tr->home->env;
    const struct identity *i = identity_of(t->tr);
    const struct token_record *shown = i ? token_find(&t->tr->tokens.all, i->name) : NULL;
    cleanup_buf struct buf body = {0};
    if (!env->consul || !shown) {
        failed(t, -EACCES, shown ? "this node's configuration names none" : "it has no identity");
        return;
    }
    const struct consul_login l = {env->config.consul_auth_method, shown->jwt, t->tr->task->name,
                                   UUID_Z(&env->node_id)};
    consul_login_write(&l, &body);
    const struct consul_access *access = task_consul_access(t->tr->home->alloc, t->tr->task);
    const struct consul_request r = {.method = "POST",
                                     .path = "/v1/acl/login",
                                     .body = buf_str(&body),
                                     .token = "",
                                     .ns = access && !isempty(access->ns) ? access->ns : NULL};
    if (body.failed || consul_begin(env->consul, &r, on_answer, t, &t->call) < 0)
        failed(t, -ENOMEM, "out of memory");
}

/* ---- the step ---- */

static struct task_consul *consul_of(struct task_runner *tr)
{
    if (!tr->consul && (tr->consul = calloc(1, sizeof(*tr->consul))))
        tr->consul->tr = tr;
    return tr->consul;
}

static int begin_consul(void *of, struct step_failure *f)
{
    struct task_runner *tr = of;
    if (!identity_of(tr))
        return 0;
    struct task_consul *t = consul_of(tr);
    const struct token_record *token = token_of(tr);
    if (!t)
        return -ENOMEM;
    if (token && (!token->until || token->until > now_wall())) {
        wait_for_due(t);
        return write_file(tr, &f->err);
    }
    t->begins = true;
    t->failures = 0;
    wait_ms(t, 0);
    return t->timer ? STEP_WAITS : -ENOMEM;
}

static void rest(struct task_consul *t)
{
    if (t->call)
        consul_cancel(take_ptr(t->call));
    if (t->timer)
        env_timer_stop(t->timer);
    t->begins = false;
}

static void cancel_consul(void *of)
{
    rest(((struct task_runner *)of)->consul);
}

static void started(void *of)
{
    struct task_runner *tr = of;
    if (identity_of(tr) && consul_of(tr))
        wait_for_due(tr->consul);
}

static int undo_consul(void *of, struct err *err unused_arg)
{
    struct task_runner *tr = of;
    if (tr->consul)
        rest(tr->consul);
    return 0;
}

static void leave(void *of)
{
    struct task_runner *tr = of;
    struct task_consul *t = take_ptr(tr->consul);
    if (!t)
        return;
    rest(t);
    env_timer_free(t->timer);
    free(t);
}

const struct step step_consul = {.name = "consul",
                                 .each = true,
                                 .begin = begin_consul,
                                 .cancel = cancel_consul,
                                 .started = started,
                                 .undo = undo_consul,
                                 .leave = leave};
