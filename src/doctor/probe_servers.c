// SPDX-License-Identifier: Apache-2.0
/* Contacts all servers at once on a private event loop, and resolves the host name meanwhile. No
 * request needs or carries a token. */
#include <limits.h>

#include "agent/listen.h"
#include "agent/parts.h"
#include "doctor/probe.h"
#include "net/remote.h"
#include "rpc/messages.h"
#include "rpc/wire.h"

struct name_lookup {
    struct net_lookup *request; /* NULL once it has ended. */
    enum lookup_result result;
};

struct session {
    struct arena *arena;
    const struct agent_config *config;
    uv_loop_t loop;
    uv_timer_t timeout;
    struct net *net;
    struct rpc_table *table;
    struct tls_config *tls; /* NULL without TLS, or if its files cannot be loaded. */
    struct rpc_wire *wire;
    struct name_lookup host_name;
};

/* The requests to one server. Each handle is NULL once its request has ended. */
struct contact {
    struct session *session;
    struct server_facts *facts;
    struct name_lookup lookup;
    struct net_stream *tcp; /* It sends nothing, and separates TCP errors from later ones. */
    struct rpc_call *call;
    struct rpc_ask *rpc;
    struct remote *http_client;
    struct remote_call *http;
};

static void on_resolved(void *ctx, const char *address, int r)
{
    if (!address)
        *(struct name_lookup *)ctx =
            (struct name_lookup){.result = r == 0 ? LOOKUP_FOUND : LOOKUP_FAILED};
}

static enum lookup_result finish_lookup(struct name_lookup *l)
{
    if (l->request)
        net_resolve_cancel(l->request);
    return l->result;
}

static void on_tcp_data(struct net_stream *s, const void *p, size_t n)
{
    net_took(s, n);
}

static void on_tcp_ended(struct net_stream *s, const struct err *why)
{
    struct contact *k = s->ctx;
    k->facts->is_connected = s->peer->connected;
    k->facts->tcp_error = why ? arena_strdup(k->session->arena, why->text) : NULL;
    k->tcp = net_reset(s);
}

static void on_leader(void *ctx, int r)
{
    struct contact *k = ctx;
    const struct session *s = k->session;
    const struct net_peer *peer = rpc_wire_peer_at(s->wire, k->facts->address);
    const struct text_reply *reply = k->call->reply;
    k->rpc = NULL;
    if (r < 0 || k->call->code || !reply)
        k->facts->rpc_error = arena_strdup(s->arena, k->call->err.text);
    else if (s->config->tls.rpc && s->config->tls.verify_server_hostname &&
             !(peer && tls_peer_is_server(peer)))
        k->facts->rpc_error = "its certificate is not that of a server";
    else
        k->facts->leader = arena_strdup(s->arena, nonull(reply->text));
}

static void on_http_response(void *user, int status, struct str body)
{
    struct contact *k = user;
    k->facts->date = status ? remote_response_date(k->http) : 0;
    k->facts->received = now_wall();
    k->http = NULL;
}

/* The server's certificate is not verified, because a wrong clock would make that fail. The request
 * has no secret, and only the Date header of the response is used. */
static void request_date(struct session *s, struct contact *k)
{
    const struct agent_config *c = s->config;
    const struct remote_config config = {
        .address = net_with_port(s->arena, doctor_host_of(s->arena, k->facts->address),
                                 (unsigned)c->ports.http),
        .ssl = c->tls.http,
        .skip_verify = true,
        .cert_file = s->tls ? c->tls.cert_file : NULL,
        .key_file = s->tls ? c->tls.key_file : NULL,
    };
    k->facts->sent = now_wall();
    k->http_client = remote_new(&s->loop, &config);
    if (k->http_client)
        (void)remote_send(k->http_client, &(struct remote_request){"GET", "/v1/status/leader"},
                          on_http_response, k, &k->http);
}

static void start_contact(struct session *s, struct contact *k)
{
    static const struct net_user tcp_user = {.data = on_tcp_data, .ended = on_tcp_ended};
    const char *address = k->facts->address;
    k->lookup.request = net_resolve(s->net, address, on_resolved, &k->lookup);
    k->tcp = net_dial(s->net, address);
    net_hand_over(k->tcp, &tcp_user, k);
    k->facts->lacks_key = s->config->tls.rpc && !s->tls;
    if (k->facts->lacks_key)
        return;
    k->call = rpc_call_new(s->table, "Status.Leader");
    if (!s->config->server.enabled)
        rpc_common_of(k->call)->region = s->config->region;
    rpc_common_of(k->call)->allow_stale = true;
    k->rpc = rpc_wire_ask(s->wire, address, s->config->region, k->call, on_leader, k);
}

/* Returns whether a request is still pending. */
static bool advance_contact(struct contact *k)
{
    if (k->tcp && k->tcp->peer->connected) {
        k->facts->is_connected = true;
        k->tcp = net_close(k->tcp);
    }
    if (k->facts->is_connected && !k->facts->is_local && !k->facts->sent)
        request_date(k->session, k);
    return k->lookup.request || k->tcp || k->rpc || k->http;
}

static void finish_contact(struct contact *k)
{
    k->facts->lookup = finish_lookup(&k->lookup);
    net_reset(k->tcp);
    if (k->rpc)
        rpc_ask_cancel(k->rpc);
    rpc_call_free(k->call);
    remote_free(k->http_client);
}

static void on_timeout(uv_timer_t *timer)
{
    uv_stop(timer->loop);
}

static int open_session(struct session *s)
{
    const struct agent_config *c = s->config;
    const struct tls_options files = agent_tls_options(c);
    const int r = uv_loop_init(&s->loop);
    if (r < 0)
        return r;
    if (c->tls.rpc || c->tls.http)
        (void)tls_config_new(&files, &s->tls, NULL);
    s->net = net_new(&s->loop, 0);
    s->table = rpc_table_new(&s->loop);
    server_declare_methods(s->table);
    /* A server's peers may be in other regions, so on_leader() checks their names instead. */
    s->wire = rpc_wire_new(&(struct rpc_wire_options){
        .net = s->net,
        .table = s->table,
        .tls = c->tls.rpc ? s->tls : NULL,
        .verify_server_hostname = c->tls.verify_server_hostname && !c->server.enabled,
        .region = c->region});
    uv_timer_init(&s->loop, &s->timeout);
    return uv_timer_start(&s->timeout, on_timeout, DOCTOR_PROBE_TIMEOUT / NSEC_MSEC, 0);
}

/* A name lookup that hangs must not delay the result, so the loop gets only one more iteration. */
static void close_session(struct session *s)
{
    uv_close((uv_handle_t *)&s->timeout, NULL);
    rpc_wire_free(s->wire);
    net_free(s->net);
    rpc_table_free(s->table);
    tls_config_free(s->tls);
    uv_run(&s->loop, UV_RUN_NOWAIT);
    (void)uv_loop_close(&s->loop);
}

static void contact_servers(struct session *s, struct server_facts *servers, size_t n)
{
    struct contact *contacts = arena_array(s->arena, struct contact, n);
    for (size_t i = 0; i < n; i++) {
        contacts[i] = (struct contact){s, &servers[i]};
        start_contact(s, &contacts[i]);
    }
    for (bool is_pending = true; is_pending && uv_is_active((uv_handle_t *)&s->timeout);) {
        uv_run(&s->loop, UV_RUN_ONCE);
        is_pending = s->host_name.request;
        for (size_t i = 0; i < n; i++)
            is_pending |= advance_contact(&contacts[i]);
    }
    for (size_t i = 0; i < n; i++)
        finish_contact(&contacts[i]);
}

void probe_servers(struct doctor_report *r, const struct doctor_context *x)
{
    struct arena *a = r->arena;
    struct session *s = arena_new_of(a, struct session);
    struct server_facts *servers = arena_array(a, struct server_facts, x->servers.n + 1);
    char host_name[HOST_NAME_MAX + 1] = "";
    size_t n = 0;
    *s = (struct session){.arena = a, .config = x->config};
    const int error = open_session(s);
    if (error < 0) {
        doctor_add(r, "server", DOCTOR_INCOMPLETE, "not checked: %s", strerror(-error));
        return;
    }
    for (const struct needed_port *p = x->ports; p < x->ports + x->n_ports; p++)
        if (p->purpose == PORT_FOR_RPC && p->bound.n && x->agent_pid)
            servers[n++] = (struct server_facts){
                listen_advertised(a, streq(p->bound.items[0], "::") ? "::1" : NULL,
                                  p->bound.items[0], p->first),
                .is_local = true};
    for (size_t i = 0; i < x->servers.n; i++)
        servers[n++].address = x->servers.items[i];
    (void)gethostname(host_name, sizeof(host_name));
    s->host_name.request =
        net_resolve(s->net, net_with_port(a, host_name, 0), on_resolved, &s->host_name);
    contact_servers(s, servers, n);
    if (n || !x->hides_servers)
        judge_servers(r, x->config, servers, n);
    if (x->hides_servers && !x->servers.n)
        doctor_add_needs_root(r, "server", "read which servers the agent remembers");
    judge_skew(r, servers, n);
    judge_host_name(r, host_name, x->config->name, finish_lookup(&s->host_name));
    close_session(s);
}
