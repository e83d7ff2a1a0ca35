// SPDX-License-Identifier: Apache-2.0
/* A step: the signed identities of a task. Servers sign them when they are asked for,
 * and anew once half of their life is over. The record keeps them, so that neither a new agent nor
 * a start without servers needs others. */
#include <errno.h>
#include <stdio.h>

#include "base/log.h"
#include "base/signals.h"
#include "client/env/user.h"
#include "client/task/tokens.h"
#include "client/task/task_runner.h"
#include "rpc/messages_identity.h"

#define RETRY_MS 500
#define RETRY_MAX_SHIFT 6
#define BEGIN_MAX NSEC_MIN /* a start waits for servers that long */
#define MANY_HOURS_MS (24 * 3600 * 1000)

struct token_renewal {
    struct task_runner *tr;
    struct rpc_call *call;
    struct client_timer *timer;
    unsigned failures;
    nsec_t begun;   /* monotonic: the step waits since then; 0: the task runs */
    bool is_active; /* The step has begun and has not been undone. */
};

static void ask(void *user);

/* ---- what is there ---- */

static struct token_renewal *renewal_of(struct task_runner *tr)
{
    if (!tr->renewal && (tr->renewal = calloc(1, sizeof(*tr->renewal))))
        tr->renewal->tr = tr;
    return tr->renewal;
}

/* Nomad's servers send the default one with the allocation. */
static int take_given(struct token_renewal *t)
{
    const struct task *task = t->tr->task;
    struct token_record given = {.name = IDENTITY_DEFAULT,
                                 .jwt =
                                     smap_get(&t->tr->home->alloc->signed_identities, task->name),
                                 .since = now_wall()};
    void *items[] = {&given};
    return !isempty(given.jwt) && !token_find(&t->tr->tokens.all, IDENTITY_DEFAULT)
               ? tokens_take(&t->tr->tokens, &(struct objs){items, 1})
               : 0;
}

/* ---- for the task ---- */

/* `only`: token_record; NULL: all. */
static int write_files(struct token_renewal *t, const struct objs *only, struct err *err)
{
    struct task_runner *tr = t->tr;
    struct user_ids user = {0};
    const struct identity *i;
    int r = user_find(task_runner_user(tr), &user, err);
    for (size_t n = 0; r == 0 && (i = task_identity(tr->task, &n));) {
        const struct token_record *token = token_find(only ? only : &t->tr->tokens.all, i->name);
        if (token && i->file)
            r = token_write(tr->home, tr->task->name, i, token->jwt, &user,
                            driver_find(tr->task->driver)->own_image, err);
    }
    return r;
}

/* One restart for all of them, which is more than a signal. */
static void tell_task(struct token_renewal *t, const struct objs *news)
{
    const struct identity *i, *restart = NULL;
    char text[200];
    int sig;
    for (size_t n = 0; (i = task_identity(t->tr->task, &n));)
        if (streq(i->change_mode, "restart") && token_find(news, i->name))
            restart = i;
    if (restart) {
        snprintf(text, sizeof(text), "Identity[%s]: new token acquired", restart->name);
        const struct task_note note = {.type = NOTE_RESTART_SIGNAL, .text = text};
        task_runner_event(t->tr, &(struct task_fsm_event){.type = TFE_RESTART, .note = &note});
        return;
    }
    for (size_t n = 0; (i = task_identity(t->tr->task, &n));)
        if (streq(i->change_mode, "signal") && token_find(news, i->name) &&
            signal_parse(i->change_signal, &sig) == 0 && sig) {
            snprintf(text, sizeof(text), "Identity[%s]: new Identity token acquired", i->name);
            task_runner_signal(t->tr, sig, text);
        }
}

/* ---- asking ---- */

static void wait_for(struct token_renewal *t, nsec_t time)
{
    if (!t->timer && !(t->timer = env_timer_new(t->tr->home->env, t)))
        return;
    struct uuid dice;
    uuid_random(&dice);
    nsec_t left = MAX(time - now_wall(), 0);
    uint64_t ms = MIN((uint64_t)(left / NSEC_MSEC), (uint64_t)MANY_HOURS_MS);
    env_timer_start(t->timer, ask, ms + ms * dice.b[0] / 4096); /* not all of a node at once */
}

static void wait_for_next(struct token_renewal *t)
{
    nsec_t next = tokens_next(t->tr->task, &t->tr->tokens.all);
    if (next < INT64_MAX)
        wait_for(t, next);
}

static void begun(struct token_renewal *t, int r, struct step_failure *f)
{
    t->begun = 0;
    if (r == 0)
        r = write_files(t, NULL, &f->err);
    steps_went(&t->tr->steps, r, f);
}

static void failed(struct token_renewal *t, const char *why, bool is_refused)
{
    struct step_failure f = {.note = NOTE_SETUP_FAILURE};
    if (t->begun && tokens_last(t->tr->task, &t->tr->tokens.all, now_wall())) {
        begun(t, 0, &f);
        return;
    }
    if (t->begun && (is_refused || now_mono() - t->begun > BEGIN_MAX)) {
        begun(t, err_set(&f.err, -ETIMEDOUT, "no server has signed its identity: %s", why), &f);
        return;
    }
    if (t->failures == 0)
        log_warn("client", "alloc_id=%s task=%s: no identity yet: %s", UUID_Z(&t->tr->home->id),
                 t->tr->task->name, why);
    wait_for(t, now_wall() + (RETRY_MS * NSEC_MSEC << MIN(t->failures, RETRY_MAX_SHIFT)));
    t->failures++;
}

/* In the reply's arena. */
static int read_reply(struct rpc_call *call, struct objs *ret, struct err *err)
{
    const struct sign_identities_reply *reply = call->reply;
    OBJS_FOR (const struct identity_rejection, x, reply->rejections)
        return err_set(err, -EPERM, "identity \"%s\": %s", nonull(x->of.identity),
                       nonull(x->reason));
    OBJS_FOR (const struct signed_identity, x, reply->signed_identities) {
        struct token_record *t = arena_new_of(call->arena, struct token_record);
        if (!t || objs_add(call->arena, ret, t) < 0)
            return -ENOMEM;
        *t = (struct token_record){x->of.identity, x->jwt, now_wall(), MAX(x->expiration, 0)};
    }
    return 0;
}

static void on_answer(struct client *c unused_arg, struct rpc_call *call, void *user)
{
    struct token_renewal *t = user;
    struct step_failure f = {.note = NOTE_SETUP_FAILURE};
    struct objs news = {0};
    t->call = NULL;
    int r = call->code ? -EIO : read_reply(call, &news, &call->err);
    if (r == 0)
        r = tokens_take(&t->tr->tokens, &news);
    if (r < 0) {
        failed(t, call->err.text, call->code == 400);
        return;
    }
    t->failures = 0;
    if (t->begun) {
        begun(t, 0, &f);
        return;
    }
    if (write_files(t, &news, &f.err) < 0)
        task_runner_log(t->tr, LOGL_ERROR, "%s", f.err.text);
    (void)task_save(t->tr, NULL);
    wait_for_next(t);
    tell_task(t, &news); /* which may end the attempt */
}

static int fill_call(struct token_renewal *t, struct rpc_call *call)
{
    struct sign_identities_args *args = call->args;
    const struct allocation *al = t->tr->home->alloc;
    struct strs due = {0};
    int r = tokens_due(call->arena, t->tr->task, &t->tr->tokens.all, now_wall(), &due);
    for (size_t i = 0; r == 0 && i < due.n; i++) {
        struct identity_handle *h = arena_new_of(call->arena, struct identity_handle);
        if (!h)
            return -ENOMEM;
        *h = (struct identity_handle){.alloc_id = t->tr->home->id,
                                      .identity = arena_strdup(call->arena, due.items[i]),
                                      .workload = arena_strdup(call->arena, t->tr->task->name),
                                      .type = WORKLOAD_TASK};
        r = objs_add(call->arena, &args->identities, h);
    }
    /* A server that does not know the allocation yet waits until it does. */
    args->c.min_query_index = al->create_index ? al->create_index - 1 : 0;
    args->c.allow_stale = true;
    return r;
}

static void ask(void *user)
{
    struct token_renewal *t = user;
    const struct client_env *env = t->tr->home->env;
    struct rpc_call *call = env->calls->begin(env->client, "Alloc.SignIdentities");
    if (!call || fill_call(t, call) < 0) {
        rpc_call_free(call);
        failed(t, "out of memory", false);
    } else if (((struct sign_identities_args *)call->args)->identities.n == 0) {
        rpc_call_free(call); /* the clock went back */
        wait_for_next(t);
    } else if (env->calls->send(env->client, call, on_answer, t)) {
        t->call = call;
    } else {
        failed(t, "out of memory", false);
    }
}

void task_renew_identities(struct task_runner *tr, nsec_t restored)
{
    struct token_renewal *t = tr->renewal;
    if (tokens_mark_due(tr->task, &tr->tokens.all, restored) && t && t->is_active && !t->call)
        wait_for(t, 0);
}

/* ---- the step ---- */

static int begin_identity(void *of, struct step_failure *f)
{
    struct task_runner *tr = of;
    if (!task_has_identities(tr->task))
        return 0;
    struct token_renewal *t = renewal_of(tr);
    if (!t || take_given(t) < 0)
        return -ENOMEM;
    t->is_active = true;
    if (tokens_next(tr->task, &t->tr->tokens.all) > now_wall())
        return write_files(t, NULL, &f->err);
    t->begun = now_mono();
    t->failures = 0;
    wait_for(t, 0);
    return t->timer ? STEP_WAITS : -ENOMEM;
}

static void rest(struct token_renewal *t)
{
    if (t->call)
        t->tr->home->env->calls->drop(take_ptr(t->call));
    if (t->timer)
        env_timer_stop(t->timer);
    t->begun = 0;
    t->is_active = false;
}

static void cancel_identity(void *of)
{
    rest(((struct task_runner *)of)->renewal);
}

/* An agent that finds the task renews what has become due meanwhile. */
static void started(void *of)
{
    struct task_runner *tr = of;
    if (!task_has_identities(tr->task) || !renewal_of(tr))
        return;
    tr->renewal->is_active = true;
    if (!tr->renewal->call)
        wait_for_next(tr->renewal);
}

static int undo_identity(void *of, struct err *err unused_arg)
{
    struct task_runner *tr = of;
    if (tr->renewal)
        rest(tr->renewal);
    return 0;
}

static void leave(void *of)
{
    struct task_runner *tr = of;
    struct token_renewal *t = take_ptr(tr->renewal);
    if (!t)
        return;
    rest(t);
    env_timer_free(t->timer);
    free(t);
}

const struct step step_identity = {.name = "identity",
                                   .each = true,
                                   .begin = begin_identity,
                                   .cancel = cancel_identity,
                                   .started = started,
                                   .undo = undo_identity,
                                   .leave = leave};
