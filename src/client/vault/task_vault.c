// SPDX-License-Identifier: Apache-2.0
#include "client/vault/task_vault.h"

#include <errno.h>
#include <stdio.h>

#include "base/log.h"
#include "base/signals.h"
#include "client/task/task_runner.h"
#include "vault/vault.h"

#define RETRY_MS 1000
#define RETRY_MAX_SHIFT 6
#define MANY_HOURS_MS (24 * 3600 * 1000)

struct task_vault {
    struct task_runner *tr;
    struct vault *vault;
    struct remote_call *call;
    struct client_timer *timer;
    unsigned failures;
    bool begins; /* the step waits */
    bool last;   /* it cannot be renewed any more, or is refused: another one is needed */
};

static void ask(void *user);

/* ---- the token ---- */

static const struct token_record *token_of(const struct task_vault *t)
{
    const struct token_record *token = token_find(&t->tr->tokens.all, TOKEN_VAULT);
    return token && !isempty(token->jwt) ? token : NULL;
}

static bool is_valid(const struct token_record *token)
{
    return token && (!token->until || token->until > now_wall());
}

/* since 0: it is left to end, as the job or Vault says. */
static int keep(struct task_vault *t, const char *jwt, nsec_t lease, bool renewed)
{
    nsec_t now = now_wall();
    struct token_record token = {.name = TOKEN_VAULT,
                                 .jwt = jwt,
                                 .since = renewed ? now : 0,
                                 .until = lease ? now + MIN(lease, INT64_MAX - now) : 0};
    void *items[] = {&token};
    return tokens_take(&t->tr->tokens, &(struct objs){items, 1});
}

static int write_file(const struct task_vault *t, struct err *err)
{
    return t->tr->task->vault->disable_file
               ? 0
               : token_write_secret(t->tr, "vault", "secrets/vault_token", token_of(t)->jwt, err);
}

/* ---- time ---- */

static void wait_ms(struct task_vault *t, uint64_t ms)
{
    struct uuid dice;
    if (!t->timer && !(t->timer = env_timer_new(t->tr->home->env, t)))
        return;
    uuid_random(&dice);
    ms = MIN(ms, (uint64_t)MANY_HOURS_MS);
    env_timer_start(t->timer, ask, ms - ms * dice.b[0] / 4096); /* not all of a node at once */
}

static void wait_for_due(struct task_vault *t)
{
    const struct token_record *token = token_of(t);
    if (!token || !token->since || !token->until)
        return;
    nsec_t left = token->since + vault_due(token->until - token->since) - now_wall();
    wait_ms(t, (uint64_t)(MAX(left, 0) / NSEC_MSEC));
}

/* ---- answers ---- */

static void begun(struct task_vault *t, int r, struct step_failure *f)
{
    t->begins = false;
    if (r == 0)
        r = write_file(t, &f->err);
    steps_went(&t->tr->steps, r, f);
}

static void failed(struct task_vault *t, int r, const struct err *err)
{
    struct step_failure f = {.note = NOTE_SETUP_FAILURE};
    const char *cluster = t->tr->task->vault->cluster;
    char text[ERR_TEXT_MAX + 200];
    if (t->begins && r != -EAGAIN) {
        begun(t, err_set(&f.err, r, "Vault \"%s\" gives it no token: %s", cluster, err->text), &f);
        return;
    }
    if (t->failures == 0) {
        snprintf(text, sizeof(text), "waiting for Vault \"%s\": %s", cluster, err->text);
        task_runner_log(t->tr, LOGL_WARN, "%s", text);
        if (t->begins) {
            task_runner_note(t->tr, &(struct task_note){.type = NOTE_SETUP, .text = text});
            task_changed(t->tr);
        }
    }
    wait_ms(t, (uint64_t)RETRY_MS << MIN(t->failures, RETRY_MAX_SHIFT));
    t->failures++;
}

/* May end the attempt. */
static void tell_task(struct task_vault *t)
{
    static const char text[] = "Vault: new Vault token acquired";
    const struct vault_access *v = t->tr->task->vault;
    const struct task_note note = {.type = NOTE_RESTART_SIGNAL, .text = text};
    int sig;
    if (streq(v->change_mode, "restart"))
        task_runner_event(t->tr, &(struct task_fsm_event){.type = TFE_RESTART, .note = &note});
    else if (streq(v->change_mode, "signal") && signal_parse(v->change_signal, &sig) == 0 && sig)
        task_runner_signal(t->tr, sig, text);
}

static void on_token(void *user, int status, struct str body)
{
    struct task_vault *t = user;
    struct step_failure f = {.note = NOTE_SETUP_FAILURE};
    cleanup_arena struct arena *a = arena_new(0);
    struct vault_answer x;
    t->call = NULL;
    int r = a ? vault_read(a, status, body, &x, &f.err) : -ENOMEM;
    if (r == 0 && isempty(x.token))
        r = err_set(&f.err, -EINVAL, "the answer has no token");
    if (r == 0)
        r = keep(t, x.token, x.lease, x.renewable && !t->tr->task->vault->allow_token_expiration);
    if (r < 0) {
        failed(t, r, &f.err);
        return;
    }
    t->failures = 0;
    t->last = false;
    if (t->begins) {
        begun(t, 0, &f);
        return;
    }
    if (write_file(t, &f.err) < 0)
        task_runner_log(t->tr, LOGL_ERROR, "%s", f.err.text);
    (void)task_save(t->tr, NULL);
    wait_for_due(t);
    tell_task(t);
}

/* Near the end of what its role allows, renewing adds less and less. */
static void on_renewed(void *user, int status, struct str body)
{
    struct task_vault *t = user;
    const struct token_record *token = token_of(t);
    cleanup_arena struct arena *a = arena_new(0);
    struct vault_answer x;
    struct err err = {0};
    t->call = NULL;
    int r = a ? vault_read(a, status, body, &x, &err) : -ENOMEM;
    if (r < 0 && r != -EAGAIN && r != -ENOMEM) {
        task_runner_log(t->tr, LOGL_INFO, "its token of Vault's is not renewed: %s", err.text);
        t->last = true;
        ask(t);
        return;
    }
    if (r == 0) {
        t->last = !x.renewable || (x.lease && x.lease < (token->until - token->since) / 2);
        r = keep(t, token->jwt, x.lease, true);
    }
    if (r < 0) {
        failed(t, r, &err);
        return;
    }
    t->failures = 0;
    (void)task_save(t->tr, NULL);
    wait_for_due(t);
}

/* ---- asking ---- */

static int ask_for_new(struct task_vault *t, struct arena *a, struct err *err)
{
    const struct vault_config *cf = vault_config_of(t->vault);
    const struct vault_access *v = t->tr->task->vault;
    const char *role = isempty(v->role) ? cf->role : v->role;
    char name[200];
    struct vault_ask q;
    int r;
    if (!vault_namespace_is_valid(v->ns))
        return err_set(err, -EINVAL, "\"%s\" is not the name of a namespace", v->ns);
    if (!isempty(cf->token)) {
        r = vault_ask_token(a, role, &v->policies, &q);
        if (r == -EINVAL)
            return err_set(err, r, "\"%s\" is not the name of a role", role);
        return r < 0 ? r : vault_send(t->vault, &q, cf->token, v->ns, on_token, t, &t->call);
    }
    snprintf(name, sizeof(name), IDENTITY_VAULT "%s", v->cluster);
    const struct token_record *identity = token_find(&t->tr->tokens.all, name);
    if (!identity)
        return err_set(err, -EINVAL, "the task has no identity \"%s\"", name);
    r = vault_ask_login(a, cf->method_path, role, identity->jwt, &q);
    return r < 0 ? r : vault_send(t->vault, &q, NULL, v->ns, on_token, t, &t->call);
}

static void ask(void *user)
{
    struct task_vault *t = user;
    cleanup_arena struct arena *a = arena_new(0);
    const struct token_record *token = token_of(t);
    struct err err = {0};
    int r = !a ? -ENOMEM
            : t->last || !is_valid(token)
                ? ask_for_new(t, a, &err)
                : vault_send(t->vault, &vault_ask_renew_token, token->jwt, t->tr->task->vault->ns,
                             on_renewed, t, &t->call);
    if (r < 0)
        failed(t, r, &err);
}

/* ---- the step ---- */

/* NULL: memory, or there is no such Vault here. */
static struct task_vault *vault_of(struct task_runner *tr)
{
    struct vault *v = vaults_find(tr->home->env->vaults, tr->task->vault->cluster);
    if (v && !tr->vault && (tr->vault = calloc(1, sizeof(*tr->vault)))) {
        tr->vault->tr = tr;
        tr->vault->vault = v;
    }
    return tr->vault;
}

static int begin_vault(void *of, struct step_failure *f)
{
    struct task_runner *tr = of;
    if (!tr->task->vault)
        return 0;
    struct task_vault *t = vault_of(tr);
    if (!t)
        return err_set(&f->err, -ENOENT, "this node's configuration has no Vault \"%s\"",
                       tr->task->vault->cluster);
    if (!t->last && is_valid(token_of(t)))
        return write_file(t, &f->err);
    t->begins = true;
    t->failures = 0;
    wait_ms(t, 0);
    return t->timer ? STEP_WAITS : -ENOMEM;
}

static void rest(struct task_vault *t)
{
    t->call = remote_cancel(t->call);
    if (t->timer)
        env_timer_stop(t->timer);
    t->begins = false;
}

static void cancel_vault(void *of)
{
    rest(((struct task_runner *)of)->vault);
}

static void started(void *of)
{
    struct task_runner *tr = of;
    if (tr->task->vault && vault_of(tr))
        wait_for_due(tr->vault);
}

static int undo_vault(void *of, struct err *err unused_arg)
{
    struct task_runner *tr = of;
    if (tr->vault)
        rest(tr->vault);
    return 0;
}

static void leave(void *of)
{
    struct task_runner *tr = of;
    struct task_vault *t = take_ptr(tr->vault);
    if (!t)
        return;
    rest(t);
    env_timer_free(t->timer);
    free(t);
}

const struct step step_vault = {.name = "vault",
                                .each = true,
                                .begin = begin_vault,
                                .cancel = cancel_vault,
                                .started = started,
                                .undo = undo_vault,
                                .leave = leave};
