// SPDX-License-Identifier: Apache-2.0
#include "client/task/credential.h"

#include <errno.h>

static struct credential *credential_of(struct lease *l)
{
    return container_of(l, struct credential, lease);
}

static int send_request(struct lease *l, enum lease_action action, struct err *err)
{
    struct credential *c = credential_of(l);
    if (task_keeps_credentials(c->tr) &&
        !(c->kind->is_left_to_expire && c->kind->is_left_to_expire(c)))
        return c->kind->request(c, action, err);
    l->state = LEASE_STOPPED;
    (void)task_outage_set_quietly(c->tr, c->kind->outage, NULL);
    return 0;
}

static void cancel_request(struct lease *l)
{
    struct credential *c = credential_of(l);
    if (c->call)
        c->kind->cancel(c);
    c->call = NULL;
}

static void end_wait(struct credential *c, int r, struct hook_failure *f)
{
    c->awaited_since = 0;
    if (r < 0)
        lease_stop(&c->lease);
    else
        r = c->kind->write_files(c->tr, &f->err);
    hooks_complete(&c->tr->hooks, r, f);
}

/* Returns whether a start continues although the issuer is unreachable. */
static bool can_start_without_issuer(const struct credential *c, nsec_t waited)
{
    return lease_is_valid(&c->lease) || (c->lease.has_credential && c->kind->accepts_expired &&
                                         c->kind->accepts_expired(c->tr, waited));
}

static void report_failure(struct credential *c, int r, const char *error)
{
    struct hook_failure f = {.note = NOTE_SETUP_FAILURE};
    struct err issuer, text;
    err_set(&issuer, 0, c->cluster ? "%s \"%s\"" : "%s%.0s", c->kind->issuer, nonull(c->cluster));
    const bool is_refused = r != -EAGAIN && r != -ENOMEM;
    const bool blocks_start =
        c->awaited_since && !can_start_without_issuer(c, now_mono() - c->awaited_since);
    if (blocks_start && is_refused) {
        end_wait(c, err_set(&f.err, r, "%s gives it no token: %s", issuer.text, error), &f);
        return;
    }
    err_set(&text, 0,
            blocks_start ? "waiting for %s: %s" : "%s does not renew the task's token: %s",
            issuer.text, error);
    task_outage_set(c->tr, c->kind->outage, text.text);
    if (c->awaited_since && !blocks_start)
        end_wait(c, 0, &f);
}

/* A revoked token is recorded as one that has expired long ago. Returns whether the record has
 * changed. */
static bool store_term(const struct credential *c)
{
    const struct lease *l = &c->lease;
    struct token_record *t = token_held(&c->tr->tokens.all, c->kind->token);
    if (!t || (l->action != LEASE_RENEW && l->has_credential && t->granted == l->term.granted))
        return false;
    t->granted = l->term.granted;
    if (l->action != LEASE_RENEW && l->has_credential)
        return true;
    t->until = l->has_credential ? l->term.until : 1;
    t->since = l->has_credential ? l->term.until - l->term.life : 1;
    t->is_final = !l->term.is_renewable;
    return true;
}

static void on_lease_result(struct lease *l, int r, const char *error)
{
    struct credential *c = credential_of(l);
    struct hook_failure f = {.note = NOTE_SETUP_FAILURE};
    c->call = NULL;
    if (error) {
        report_failure(c, r, error);
        return;
    }
    if (store_term(c) || l->action == LEASE_ACQUIRE)
        (void)task_save(c->tr, NULL);
    if (!lease_is_valid(l))
        return;
    task_outage_set(c->tr, c->kind->outage, NULL);
    /* A renewal may show that the token is near its maximum, so that its successor is due. */
    if (c->awaited_since && (l->action == LEASE_ACQUIRE || !lease_needs_replacement(l)))
        end_wait(c, 0, &f);
}

void credential_acquired(struct credential *c, const struct objs *tokens, bool announces)
{
    struct task_runner *tr = c->tr;
    struct lease_term term;
    struct err err;
    OBJS_FOR (struct token_record, t, *tokens)
        t->is_unannounced = announces;
    if (tokens_merge(&tr->tokens, tokens) < 0 || !c->kind->stored_term(tr, &term)) {
        lease_failed(&c->lease, -EAGAIN, "the response lacks a token");
        return;
    }
    if (!c->awaited_since && c->kind->write_files(tr, &err) < 0)
        task_runner_log(tr, LOGL_ERROR, "%s", err.text);
    tr->values_version++;
    hooks_tokens_changed(&tr->hooks);
    task_poll_soon(tr);
    lease_acquired(&c->lease, &term);
}

static void start_lease(struct credential *c)
{
    struct lease_term term;
    lease_start(&c->lease, c->kind->stored_term(c->tr, &term) ? &term : NULL);
}

static struct credential *find_or_start(struct task_runner *tr, const struct credential_kind *kind)
{
    static const struct lease_ops ops = {send_request, cancel_request, on_lease_result};
    struct credential *c = hooks_make_state(&tr->hooks, kind, sizeof(*c));
    if (!c || (!c->lease.timer && lease_init(&c->lease, tr->ctx->env, &ops) < 0))
        return NULL;
    c->kind = kind;
    c->tr = tr;
    if (c->lease.state == LEASE_STOPPED)
        start_lease(c);
    return c;
}

int credential_begin(struct task_runner *tr, const struct credential_kind *kind,
                     struct hook_failure *f)
{
    struct credential *c = find_or_start(tr, kind);
    if (!c)
        return -ENOMEM;
    if (!lease_needs_replacement(&c->lease) ||
        (c->lease.failures && can_start_without_issuer(c, 0)))
        return kind->write_files(tr, &f->err);
    c->awaited_since = now_mono();
    return HOOK_WAITS;
}

int credential_confirm(struct task_runner *tr, const struct credential_kind *kind)
{
    struct credential *c = hooks_state(&tr->hooks, kind);
    if (c->lease.failures)
        return 0;
    start_lease(c);
    c->awaited_since = now_mono();
    return HOOK_WAITS;
}

void credential_started(struct task_runner *tr, const struct credential_kind *kind)
{
    struct credential *c = find_or_start(tr, kind);
    const bool has_lost_files = tr->lost && tr->fsm.state == TFS_DEAD;
    struct err err;
    if (c && c->lease.has_credential && has_lost_files && kind->write_files(tr, &err) < 0)
        task_runner_log(tr, LOGL_ERROR, "%s", err.text);
    if (!c)
        task_runner_log(tr, LOGL_ERROR, "a token is not renewed: %s", strerror(ENOMEM));
}

void credential_cancel(struct task_runner *tr, const struct credential_kind *kind)
{
    struct credential *c = hooks_state(&tr->hooks, kind);
    c->awaited_since = 0;
    lease_stop(&c->lease);
}

void credential_release(struct task_runner *tr, const struct credential_kind *kind)
{
    struct credential *c = hooks_state(&tr->hooks, kind);
    if (c)
        lease_clear(&c->lease);
    hooks_drop_state(&tr->hooks, kind);
}

void credential_reload(struct task_runner *tr, const struct credential_kind *kind)
{
    struct credential *c = hooks_state(&tr->hooks, kind);
    if (c && c->lease.state == LEASE_HELD)
        start_lease(c);
}

void credential_verify_soon(struct task_runner *tr, const struct credential_kind *kind)
{
    struct credential *c = hooks_state(&tr->hooks, kind);
    if (c)
        lease_verify_soon(&c->lease);
}
