// SPDX-License-Identifier: Apache-2.0
#include "vault/revoke.h"

#include <errno.h>

#include "base/log.h"
#include "base/uuid.h"

#define RETRY_MS 1000
#define RETRY_MAX_SHIFT 8
#define FOREVER (24 * NSEC_HOUR) /* for one that does not say when it is over */

struct revocation {
    uv_timer_t timer;
    struct list node;
    struct vault *vault;
    struct remote_call *call;
    char *token, *ns;
    nsec_t until;
    unsigned tries;
};

static void free_revocation(uv_handle_t *h)
{
    struct revocation *x = h->data;
    if (x->token)
        explicit_bzero(x->token, strlen(x->token));
    free(x->token);
    free(x->ns);
    free(x);
}

static void end(struct revocation *x)
{
    remote_cancel(x->call);
    list_del(&x->node);
    uv_close((uv_handle_t *)&x->timer, free_revocation);
}

static void try_now(uv_timer_t *timer);

static void try_later(struct revocation *x)
{
    struct uuid dice;
    const uint64_t ms = (uint64_t)RETRY_MS << MIN(x->tries, (unsigned)RETRY_MAX_SHIFT);
    uuid_random(&dice);
    if (x->tries++ == 0)
        log_warn("vault",
                 "a task's token of \"%s\" is not revoked yet; it is tried again until the "
                 "token is over",
                 vault_config_of(x->vault)->name);
    uv_timer_start(&x->timer, try_now, ms / 2 + ms * dice.b[0] / 256, 0);
}

static void on_revoked(void *user, int status, struct str body unused_arg)
{
    struct revocation *x = user;
    x->call = NULL;
    if (status == 0 || status == 429 || status >= 500)
        try_later(x);
    else /* 403: it was over before */
        end(x);
}

static void try_now(uv_timer_t *timer)
{
    struct revocation *x = timer->data;
    if (x->until <= now_wall())
        end(x);
    else if (vault_send(x->vault, &vault_ask_revoke_token, x->token, x->ns, on_revoked, x,
                        &x->call) < 0)
        try_later(x);
}

int revocations_add(struct revocations *r, struct vault *v, const char *token, const char *ns,
                    nsec_t until)
{
    struct revocation *x = calloc(1, sizeof(*x));
    if (!x)
        return -ENOMEM;
    *x = (struct revocation){.vault = v,
                             .token = strdup(token),
                             .ns = strdup(nonull(ns)),
                             .until = until ? until : now_wall() + FOREVER};
    x->timer.data = x;
    uv_timer_init(r->loop, &x->timer);
    list_add_tail(&r->all, &x->node);
    if (!x->token || !x->ns) {
        end(x);
        return -ENOMEM;
    }
    try_now(&x->timer);
    return 0;
}

void revocations_end(struct revocations *r)
{
    while (!list_empty(&r->all))
        end(list_item(r->all.next, struct revocation, node));
}
