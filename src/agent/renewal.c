// SPDX-License-Identifier: Apache-2.0
#include "agent/renewal.h"

#include <errno.h>
#include <libgen.h>

#include "agent/certificate_files.h"
#include "agent/parts.h"
#include "agent/renewal_policy.h"
#include "base/log.h"
#include "base/write.h"
#include "net/blocking.h"
#include "rpc/messages_setup.h"
#include "server/keys/own_certificate.h"

#define REQUEST_TIMEOUT (15 * NSEC_SEC)

/* One attempt. It is allocated in its own arena, because the writing thread can outlive the agent.
 */
struct attempt {
    struct arena *arena;
    struct renewal *renewal;
    struct certificate_files old;
    const char *path, *directory, *certificate;
    struct issued_certificate issued;
    int write_result;
};

struct renewal {
    struct agent *agent;
    struct net_tick tick;
    struct issued_certificate current; /* This is zero until the files have been read. */
    bool needs_check;                  /* An attempt should run although no renewal is due. */
    nsec_t next_attempt; /* A monotonic time. While `call` is set, it is its deadline. */
    unsigned
        registration; /* The number of the node's registration, or 0 while it is disconnected. */
    unsigned failures;
    struct err last_error;
    struct rpc_call *call;         /* A client's request in flight. */
    struct blocking_call *writing; /* The write in progress. */
    uint64_t revocations_index;
};

static void free_attempt(void *ctx)
{
    arena_free(((struct attempt *)ctx)->arena);
}

/* `error` is NULL after a success. A pause follows even then, because a fast clock can make each
 * new certificate due at once. */
static void finish_attempt(struct attempt *t, const char *error)
{
    struct renewal *r = t->renewal;
    const struct retry_policy policy = renewal_retry_policy(r->current.validity);
    if (error && !streq(error, r->last_error.text) && !r->agent->stopping)
        log_warn("agent", "cannot renew the certificate, and will retry: %s", error);
    err_set(&r->last_error, 0, "%s", nonull(error));
    if (!error && !renewal_is_due(&r->current, now_wall()))
        r->failures = 0;
    r->next_attempt = now_mono() + retry_delay(&policy, &r->failures);
    r->needs_check |= error != NULL;
    free_attempt(t);
}

/* --- installing a new certificate --- */

static void write_certificate(void *ctx)
{
    struct attempt *t = ctx;
    t->write_result = write_file_durable(t->directory, t->path, str_of(t->certificate));
}

static void on_written(void *ctx)
{
    struct attempt *t = ctx;
    struct renewal *r = t->renewal;
    cleanup_buf struct buf until = {0};
    struct err err = {"out of memory"};
    r->writing = NULL;
    if (t->write_result < 0)
        err_errno(&err, t->write_result, "cannot write %s", t->path);
    if (t->write_result < 0 || agent_reload_tls(r->agent, r->agent->now, &err) < 0) {
        finish_attempt(t, err.text);
        return;
    }
    r->current = t->issued;
    time_format_rfc3339(&until, t->issued.validity.not_after);
    log_info("agent", "renewed the certificate; it is valid until %s", nonull(until.p));
    finish_attempt(t, NULL);
}

static void install_certificate(struct attempt *t, const char *certificate)
{
    static const struct blocking_ops ops = {write_certificate, on_written, free_attempt};
    struct renewal *r = t->renewal;
    struct err err;
    if (key_pair_verify_certificate(certificate, t->old.ca, t->old.csr, &t->issued, &err) < 0)
        finish_attempt(t, err.text);
    else if (!validity_contains(t->issued.validity, now_wall()))
        finish_attempt(t, "the clocks of this machine and the leader differ too much");
    else if (!(t->certificate = arena_strdup(t->arena, certificate)) ||
             !(r->writing = blocking_call_start(r->agent->loop, &ops, t)))
        finish_attempt(t, "out of memory");
}

/* --- obtaining one --- */

/* The call is forwarded to a server, so it finishes on the event loop. */
static void on_response(struct rpc_call *call)
{
    struct attempt *t = call->ctx;
    const struct setup_join_reply *reply = call->reply;
    t->renewal->call = NULL;
    if (call->cancelled)
        finish_attempt(t, "the servers did not respond");
    else if (call->code)
        finish_attempt(t, call->err.text);
    else if (isempty(reply->certificate))
        finish_attempt(t, NULL);
    else
        install_certificate(t, reply->certificate);
    rpc_call_free(call);
}

/* Servers that were recovered from an old snapshot may lack this client's record, and could not
 * revoke it. So a client also asks whenever it has reconnected or registered again. */
static void request_from_leader(struct attempt *t, bool is_due)
{
    struct renewal *r = t->renewal;
    if (!(r->call = rpc_call_new(r->agent->rpc, "Setup.Renew"))) {
        finish_attempt(t, "out of memory");
        return;
    }
    struct setup_renew_args *args = r->call->args;
    args->c.region = r->agent->config->region;
    args->certificate = t->old.certificate;
    args->csr = t->old.csr;
    args->name = r->agent->config->name;
    if (!is_due)
        args->unless_recorded = r->current.key_id;
    r->call->own = true;
    r->call->ctx = t;
    r->call->done = on_response;
    r->next_attempt = now_mono() + REQUEST_TIMEOUT;
    rpc_invoke(r->agent->rpc, r->call);
}

static void renew_on_server(struct attempt *t, bool is_due)
{
    struct agent *a = t->renewal->agent;
    struct strs names = {0};
    struct err err = {"out of memory"};
    const char *certificate;
    int r = renewal_server_names(t->arena, a->now, &names);
    for (size_t i = 0; i < names.n; i++)
        is_due |= !certificate_has_name(t->old.certificate, names.items[i]);
    if (r == 0 && !is_due)
        finish_attempt(t, NULL);
    else if (r < 0 || server_sign_own_certificate(a->server, t->arena, t->old.csr, names,
                                                  &certificate, &err) < 0)
        finish_attempt(t, err.text);
    else
        install_certificate(t, certificate);
}

/* The file differs from the certificate in use if loading it has failed before. */
static int load_files(struct attempt *t, struct err *err)
{
    struct agent *a = t->renewal->agent;
    nsec_t loaded_until, ca_until;
    char *directory = arena_strdup(t->arena, a->now->tls.cert_file);
    if (!directory || !(t->path = arena_strdup(t->arena, directory)))
        return err_set(err, -ENOMEM, "out of memory");
    t->directory = dirname(directory);
    int r = certificate_files_read(t->arena, a->now, &t->old, err);
    tls_config_ends(a->tls, &loaded_until, &ca_until);
    return r < 0 || loaded_until == t->old.issued.validity.not_after
               ? r
               : agent_reload_tls(a, a->now, err);
}

static void start_attempt(struct renewal *r)
{
    struct arena *arena = arena_new(0);
    struct attempt *t = arena ? arena_new_of(arena, struct attempt) : NULL;
    struct err err = {"out of memory"};
    if (!t) {
        arena_free(arena);
        return;
    }
    *t = (struct attempt){arena, r};
    r->needs_check = false;
    if (load_files(t, &err) < 0) {
        finish_attempt(t, err.text);
        return;
    }
    r->current = t->old.issued;
    const bool is_due = renewal_is_due(&r->current, now_wall());
    if (r->agent->server)
        renew_on_server(t, is_due);
    else if (is_due || r->registration)
        request_from_leader(t, is_due);
    else
        finish_attempt(t, NULL);
}

/* --- the agent's interface --- */

/* Polling the wall clock also covers a suspended machine and a corrected clock. */
static void on_renewal_tick(struct net_tick *tick, nsec_t now)
{
    struct renewal *r = container_of(tick, struct renewal, tick);
    if (r->agent->server)
        server_apply_revocations(r->agent->server, r->agent->tls, &r->revocations_index);
    const bool is_connected = !r->agent->server && client_has_servers(r->agent->client);
    const unsigned registration = is_connected ? client_registration_count(r->agent->client) : 0;
    r->needs_check |= registration && registration != r->registration;
    r->registration = registration;
    if (r->writing || now < r->next_attempt)
        return;
    if (r->call)
        rpc_cancel(r->call);
    else if (r->needs_check || renewal_is_due(&r->current, now_wall()))
        start_attempt(r);
}

int agent_start_renewal(struct agent *a)
{
    if (!a->config->tls.auto_renew)
        return 0;
    struct renewal *r = a->renewal = arena_new_of(a->arena, struct renewal);
    if (!r)
        return -ENOMEM;
    *r = (struct renewal){.agent = a, .tick.tick = on_renewal_tick, .needs_check = true};
    net_tick_add(a->net, &r->tick);
    on_renewal_tick(&r->tick, now_mono());
    return 0;
}

void agent_stop_renewal(struct agent *a)
{
    struct renewal *r = a->renewal;
    if (!r)
        return;
    net_tick_remove(&r->tick);
    if (r->call)
        rpc_cancel(r->call);
    r->writing = blocking_call_abandon(r->writing);
}

void agent_recheck_renewal(struct agent *a)
{
    if (!a->renewal)
        return;
    a->renewal->needs_check = true;
    if (!a->renewal->call)
        a->renewal->next_attempt = 0;
}

void agent_describe_renewal(const struct agent *a, nsec_t now, struct buf *out)
{
    const struct renewal *r = a->renewal;
    if (!r)
        return;
    const struct validity v = r->current.validity;
    if (!a->server && v.not_after && v.not_after <= now) {
        buf_addz(out, "the certificate expired on ");
        time_format_rfc3339(out, v.not_after);
        buf_addz(out, ": if this machine's clock is right, " REJOIN_HINT);
    } else if (r->last_error.text[0] && (renewal_is_overdue(v, now) || now < v.not_before)) {
        buf_printf(out, "the certificate cannot be renewed: %s", r->last_error.text);
    }
}
