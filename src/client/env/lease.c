// SPDX-License-Identifier: Apache-2.0
#include "client/env/lease.h"

#include <errno.h>

#include "base/retry.h"

#define LONGEST_SLEEP (10 * NSEC_MIN) /* A timer does not notice that the clock is set forward. */
#define VERIFY_MIN_INTERVAL (5 * NSEC_SEC)

struct lease_term lease_term_ending(nsec_t until, nsec_t life)
{
    return (struct lease_term){.until = until, .due = until ? until - life / 3 : 0, .life = life};
}

bool lease_is_valid(const struct lease *l)
{
    return l->has_credential && (!l->term.until || l->term.until > now_wall());
}

/* Returns the time until the credential is due, or INT64_MAX. */
static nsec_t time_until_due(const struct lease *l)
{
    return l->term.due ? MIN(l->term.due - now_wall(), l->due_mono - now_mono()) : INT64_MAX;
}

/* A credential whose renewals keep failing is replaced in the last twelfth of its life. */
bool lease_needs_replacement(const struct lease *l)
{
    if (!lease_is_valid(l))
        return true;
    return time_until_due(l) <= 0 &&
           (!l->term.is_renewable || l->term.until - now_wall() < l->term.life / 12);
}

static void timer_cb(void *user);

static void sleep_for(struct lease *l, enum lease_state state, nsec_t delay)
{
    l->state = state;
    delay = MIN(MAX(delay, 0), LONGEST_SLEEP);
    env_timer_start(l->timer, timer_cb, (uint64_t)((delay + NSEC_MSEC - 1) / NSEC_MSEC));
}

static nsec_t time_until_request(const struct lease *l)
{
    if (!lease_is_valid(l) && (l->term.due || !l->has_credential))
        return 0;
    return MIN(time_until_due(l), l->term.is_verifiable ? l->verify_at - now_mono() : INT64_MAX);
}

static void timer_cb(void *user)
{
    struct lease *l = user;
    struct err err = {0};
    const nsec_t left = time_until_request(l);
    if (left > 0) {
        sleep_for(l, LEASE_HELD, left);
        return;
    }
    const bool renews = l->term.is_renewable && (time_until_due(l) <= 0 || !l->requested_at);
    l->action = lease_needs_replacement(l) ? LEASE_ACQUIRE : renews ? LEASE_RENEW : LEASE_VERIFY;
    l->state = LEASE_REQUESTING;
    l->requested_at = now_wall();
    int r = l->ops->request(l, l->action, &err);
    if (r < 0)
        lease_failed(l, r, *err.text ? err.text : strerror(-r));
}

/* The jitter keeps leases that began together from becoming due at the same moment. */
static void set_term(struct lease *l, const struct lease_term *term)
{
    l->term = *term;
    l->has_credential = true;
    if (term->due)
        l->due_mono =
            now_mono() + MIN(term->due - now_wall(), INT64_MAX / 2) - jitter(term->life / 24);
}

/* The pause keeps an issuer that grants almost no time from being asked in a tight loop. */
static void finish_request(struct lease *l)
{
    l->failures = 0;
    l->verify_at = now_mono() + LEASE_VERIFY_INTERVAL - jitter(LEASE_VERIFY_INTERVAL / 8);
    if (l->action == LEASE_RENEW && !(l->term.granted & 1U << LEASE_RENEW))
        l->verify_at = now_mono(); /* The renewal may have been refused because of a revocation. */
    const nsec_t pause = l->action == LEASE_ACQUIRE ? 500 * NSEC_MSEC : 0;
    sleep_for(l, LEASE_HELD, MAX(time_until_request(l), pause));
    l->ops->report(l, 0, NULL);
}

void lease_acquired(struct lease *l, const struct lease_term *term)
{
    set_term(l, term);
    finish_request(l);
}

/* Near the issuer's maximum a renewal grants less than a full term. The replacement is still due a
 * third of a full term before the end. */
void lease_renewed(struct lease *l, nsec_t life, bool is_renewable)
{
    struct lease_term term =
        lease_term_ending(l->requested_at + MIN(life, INT64_MAX / 2), MAX(life, l->term.life));
    term.is_renewable = is_renewable && life > l->term.life / 2;
    term.is_verifiable = l->term.is_verifiable;
    term.granted = l->term.granted;
    set_term(l, &term);
    lease_verified(l);
}

void lease_verified(struct lease *l)
{
    l->term.granted |= 1U << l->action;
    finish_request(l);
}

void lease_failed(struct lease *l, int r, const char *error)
{
    /* Without a valid credential a task waits or fails, so retries are more frequent. */
    const struct retry_policy policy = {NSEC_SEC, (lease_is_valid(l) ? 30 : 8) * NSEC_SEC};
    if (l->action == LEASE_ACQUIRE || r == -EAGAIN || r == -ENOMEM) {
        nsec_t delay = retry_delay(&policy, &l->failures);
        if (lease_is_valid(l) && l->term.until) /* Fit several attempts in before the expiry. */
            delay = MIN(delay, MAX((l->term.until - now_wall()) / 4, policy.first / 2));
        sleep_for(l, LEASE_RETRYING, delay);
        l->ops->report(l, r, error);
        return;
    }
    /* A refusal may also mean that the credential is not allowed to make such requests. */
    if (r == -ENOENT || (r == -EACCES && l->term.granted & 1U << l->action))
        l->has_credential = false;
    else if (l->action == LEASE_RENEW)
        l->term.is_renewable = false;
    finish_request(l);
}

void lease_verify_soon(struct lease *l)
{
    if (l->state != LEASE_HELD || !l->term.is_verifiable)
        return;
    const nsec_t since = MAX(now_wall() - l->requested_at, 0);
    l->verify_at = MIN(l->verify_at, now_mono() + MAX(VERIFY_MIN_INTERVAL - since, 0));
    sleep_for(l, LEASE_HELD, time_until_request(l));
}

void lease_start(struct lease *l, const struct lease_term *term)
{
    lease_stop(l);
    *l = (struct lease){.ops = l->ops, .timer = l->timer};
    if (term)
        set_term(l, term);
    sleep_for(l, LEASE_HELD, time_until_request(l));
}

void lease_stop(struct lease *l)
{
    if (l->state == LEASE_REQUESTING)
        l->ops->cancel(l);
    if (l->timer)
        env_timer_stop(l->timer);
    l->state = LEASE_STOPPED;
}

int lease_init(struct lease *l, const struct client_env *env, const struct lease_ops *ops)
{
    *l = (struct lease){.ops = ops, .timer = env_timer_new(env, l)};
    return l->timer ? 0 : -ENOMEM;
}

void lease_clear(struct lease *l)
{
    lease_stop(l);
    l->timer = env_timer_free(l->timer);
}
