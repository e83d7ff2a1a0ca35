// SPDX-License-Identifier: Apache-2.0
/* nomad-dns: the node's DNS responder. It is a service of its own, so that names resolve while the
 * agent is stopped. systemd's descriptor store keeps its UDP sockets and its state, so a restart
 * loses neither datagrams nor services.
 *
 * Where there is no systemd, the agent starts it with --child and a connection as standard input.
 */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/child.h"
#include "base/log.h"
#include "base/program.h"
#include "dns/responder.h"
#include "relay/notify_fd.h"

#define STATE_NAME "state"
enum { FIRST_FD = 3, UPDATE_MAX = 256 << 20, NAME_SIZE = 32 };

static struct dns_responder responder = {.resolv_conf = "/etc/resolv.conf"};
static struct buf configuration; /* The last DNS_CONFIGURE message. */
static int state_fd = -1;
static bool is_child;

/* ---- the descriptor store ---- */

/* Returns the descriptor of that name that systemd has passed, only once, or -1. */
static int take_passed_fd(const char *name)
{
    static uint64_t taken;
    const char *names = "";
    const int n = MIN(notify_fd_received(&names), 64);
    for (int i = 0; i < n; i++, names += *names == ':') {
        const struct str one = str_n(names, strcspn(names, ":"));
        names += one.n;
        if (str_eqz(one, name) && !(taken >> i & 1)) {
            taken |= UINT64_C(1) << i;
            return FIRST_FD + i;
        }
    }
    return -1;
}

static const char *socket_name(struct dns_address address, int64_t port, char ret[NAME_SIZE])
{
    snprintf(ret, NAME_SIZE, "udp-%016llx",
             (unsigned long long)hash_bytes(&address, sizeof(address), (uint64_t)port));
    return ret;
}

/* The state is stored as the control messages that would recreate it. */
static void save_state(void)
{
    cleanup_buf struct buf state = {0};
    buf_add_str(&state, buf_str(&configuration));
    dns_catalog_save(&responder, &state);
    if (state_fd < 0 && (state_fd = memfd_create(STATE_NAME, MFD_CLOEXEC)) >= 0)
        notify_fd_store(STATE_NAME, state_fd);
    if (state.failed || pwrite(state_fd, state.p, state.n, 0) != (ssize_t)state.n ||
        ftruncate(state_fd, (off_t)state.n) < 0)
        log_warn("dns", "cannot save the state for a restart");
}

static _Noreturn void save_and_exit(void)
{
    save_state();
    _exit(0);
}

/* ---- configuration ---- */

static bool matches_endpoint(const struct dns_listener *l, const struct dns_endpoint *e)
{
    const struct dns_address address = dns_address_parse(e->address);
    return l->port == e->port && memcmp(&l->address, &address, sizeof(address)) == 0;
}

static void close_unless_listed(struct dns_listener *l, const struct objs *endpoints)
{
    char name[NAME_SIZE];
    OBJS_FOR (const struct dns_endpoint, e, *endpoints)
        if (matches_endpoint(l, e))
            return;
    notify_fd_remove(socket_name(l->address, l->port, name));
    dns_listener_close(l);
}

static void ensure_listener(struct arena *a, struct dns_endpoint *e)
{
    char name[NAME_SIZE];
    struct err err = {0};
    list_for_each (it, &responder.listeners) {
        struct dns_listener *l = list_item(it, struct dns_listener, node);
        if (matches_endpoint(l, e)) {
            l->forwards = e->forwards;
            return;
        }
    }
    socket_name(dns_address_parse(e->address), e->port, name);
    const int fd = dns_listen(&responder, e, take_passed_fd(name), &err);
    if (fd >= 0) {
        notify_fd_store(name, fd);
        return;
    }
    notify_fd_remove(name);
    e->error = arena_strdup(a, *err.text ? err.text : strerror(-fd));
}

static void apply_configuration(const struct dns_control *m)
{
    cleanup_arena struct arena *a = arena_new(0);
    /* Without a domain it only forwards, and "invalid" has no names anywhere (RFC 6761). */
    const char *name = isempty(m->domain) || streq(m->domain, ".") ? "invalid" : m->domain;
    ldns_rdf *domain = a ? ldns_dname_new_frm_str(name) : NULL;
    buf_reset(&configuration);
    dns_control_encode(m, &configuration);
    list_for_each_safe (it, &responder.listeners)
        close_unless_listed(list_item(it, struct dns_listener, node), &m->endpoints);
    if (domain) {
        ldns_rdf_deep_free(responder.domain);
        responder.domain = domain;
    }
    OBJS_FOR (struct dns_endpoint, e, m->endpoints)
        if (domain)
            ensure_listener(a, e);
        else
            e->error = "client.names_domain is not a valid domain name";
    dns_channel_send(&responder.agent,
                     &(struct dns_control){.verb = DNS_LISTENING, .endpoints = m->endpoints});
}

static void on_message(struct dns_channel *agent, const struct dns_control *m)
{
    if (m->verb == DNS_UPDATE)
        dns_catalog_update(&responder, m);
    if (m->verb == DNS_DISCARD)
        dns_catalog_discard(&responder);
    responder.is_complete |= m->verb == DNS_COMPLETE;
    if (m->verb == DNS_CONFIGURE)
        apply_configuration(m);
    if ((m->verb == DNS_CONFIGURE || m->verb == DNS_DISCARD) && agent)
        save_state();
}

static void restore_state(void)
{
    cleanup_buf struct buf state = {0};
    cleanup_arena struct arena *a = arena_new(0);
    struct dns_control *m;
    state_fd = take_passed_fd(STATE_NAME);
    if (!a || state_fd < 0 || read_whole_fd(state_fd, UPDATE_MAX, &state) < 0)
        return;
    for (struct str rest = buf_str(&state); dns_control_decode(a, &rest, UPDATE_MAX, &m) > 0;)
        on_message(NULL, m);
}

/* ---- the agent ---- */

static void on_agent_gone(struct dns_channel *agent unused_arg)
{
    if (is_child)
        _exit(0);
    responder.disconnected_ms = uv_now(responder.loop);
    save_state();
}

/* After an upgrade, systemd starts the new program, which finds the connection still waiting. A
 * second agent on the machine is refused while the first is connected. */
static void on_agent(uv_poll_t *poll, int status unused_arg, int events unused_arg)
{
    int control;
    if (!responder.agent.stream && program_state() == PROGRAM_REPLACED)
        save_and_exit();
    const int fd = uv_fileno((uv_handle_t *)poll, &control) < 0
                       ? -1
                       : accept4(control, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd >= 0 && responder.agent.stream)
        close(fd);
    else if (fd >= 0 && dns_channel_open(&responder.agent, responder.net, fd) == 0)
        dns_catalog_resubscribe(&responder);
}

static void on_sigterm(uv_signal_t *handle unused_arg, int sig unused_arg)
{
    save_and_exit();
}

static bool await_agent(uv_poll_t *poll)
{
    if (is_child)
        return dns_channel_open(&responder.agent, responder.net, dup(STDIN_FILENO)) == 0;
    const int control = take_passed_fd("nomad-dns.socket");
    return control >= 0 && uv_poll_init(responder.loop, poll, control) == 0 &&
           uv_poll_start(poll, UV_READABLE, on_agent) == 0;
}

int main(int argc, char **argv)
{
    uv_poll_t control;
    uv_signal_t sigterm;
    is_child = argc == 2 && streq(argv[1], "--child");
    signal(SIGPIPE, SIG_IGN);
    responder.loop = uv_default_loop();
    responder.net = responder.loop ? net_new(responder.loop, 0) : NULL;
    responder.wire = ldns_buffer_new(DNS_UDP_MAX);
    responder.agent = (struct dns_channel){
        .message_max = UPDATE_MAX, .received = on_message, .closed = on_agent_gone};
    list_init(&responder.listeners);
    list_init(&responder.services_lru);
    list_init(&responder.forwarded);
    list_init(&responder.idle_upstreams);
    if (!responder.net || !responder.wire || !await_agent(&control)) {
        log_error("dns", "no socket: nomad-dns.socket starts this program");
        return 1;
    }
    responder.disconnected_ms = uv_now(responder.loop);
    restore_state();
    if (uv_signal_init(responder.loop, &sigterm) == 0)
        (void)uv_signal_start(&sigterm, on_sigterm, SIGTERM);
    notify_fd_text("READY=1");
    uv_run(responder.loop, UV_RUN_DEFAULT);
    return 1;
}
