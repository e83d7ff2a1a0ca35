// SPDX-License-Identifier: Apache-2.0
/* Starts the responder and keeps a connection to it. */
#include <errno.h>
#include <stdio.h>
#include <sys/un.h>

#include "base/log.h"
#include "base/retry.h"
#include "client/dns/internal.h"
#include "systemd/socket_unit.h"

enum { REQUEST_MAX = 1 << 16, FAILURES_TOLERATED = 6 };

static const struct retry_policy retry = {50 * NSEC_MSEC, 10 * NSEC_SEC};
static const struct socket_unit unit = {
    .socket = DNS_SOCKET_UNIT,
    .service = "nomad-dns.service",
    .description = "Nomad DNS responder",
    .program = "nomad-dns",
    .type = "notify",
    .fd_store_max = 16,
    .restart_always = true,
    .is_stream = true,
    .file = DNS_CONTROL_SOCKET,
    .default_dir = "/run/nomad",
    .dir_mode = 0755,
};

static void start_responder(void *names);

static void retry_later(struct dns_manager *dm, const char *reason)
{
    env_timer_start(dm->retry, start_responder, retry_delay_ms(&retry, &dm->failures));
    if (dm->failures != FAILURES_TOLERATED)
        return;
    log_warn("client", "services have no DNS names on this machine: %s", reason);
    dm->options.listening(dm->options.env, NULL);
}

static void send_configuration(struct dns_manager *dm)
{
    if (dm->channel.stream && !dm->configuration.failed)
        net_write(dm->channel.stream, dm->configuration.p, dm->configuration.n);
}

static void open_channel(struct dns_manager *dm, int fd)
{
    if (dns_channel_open(&dm->channel, dm->net, fd) < 0)
        retry_later(dm, strerror(ENOMEM));
    else
        send_configuration(dm);
}

static void close_channel(struct dns_manager *dm)
{
    dns_channel_close(&dm->channel);
    dns_feed_unsubscribe_all(dm);
    dm->is_accepted = dm->has_discarded = false;
    if (dm->child.pid)
        (void)child_finish(&dm->child, NULL, NULL);
}

static void on_socket_started(void *names, int r, const struct err *why)
{
    struct dns_manager *dm = names;
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    struct err err;
    if (r < 0) {
        retry_later(dm, why->text);
        return;
    }
    snprintf(to.sun_path, sizeof(to.sun_path), "%s/" DNS_CONTROL_SOCKET,
             dm->options.env->config.run_dir);
    cleanup_fd int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd >= 0 && connect(fd, (const struct sockaddr *)&to, sizeof(to)) == 0) {
        open_channel(dm, take_fd(&fd));
        return;
    }
    err_errno(&err, -errno, "%s", to.sun_path);
    retry_later(dm, err.text);
}

static int start_child(struct dns_manager *dm, struct err *err)
{
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends) < 0)
        return err_errno(err, -errno, "socketpair");
    cleanup_fd int ours = ends[0], theirs = ends[1];
    const struct child_spec spec = {
        .argv = (const char *[]){dm->options.env->config.dns_responder, "--child", NULL},
        .env = (const char *[]){NULL},
        .input_fd = theirs,
        .stderr_mode = CHILD_STDERR_INHERIT,
        .own_group = true};
    const int r = child_start(&spec, &dm->child, err);
    if (r == 0)
        open_channel(dm, take_fd(&ours));
    return r;
}

static void start_responder(void *names)
{
    struct dns_manager *dm = names;
    const struct client_env *env = dm->options.env;
    const struct socket_unit_paths at = {env->config.run_dir, env->config.dns_responder};
    struct err err = {0};
    if ((dm->options.as_child
             ? start_child(dm, &err)
             : socket_unit_ensure(env->units, &unit, &at, on_socket_started, dm, &err)) < 0)
        retry_later(dm, err.text);
}

static void on_message(struct dns_channel *c, const struct dns_control *m)
{
    struct dns_manager *dm = container_of(c, struct dns_manager, channel);
    if (m->verb == DNS_SUBSCRIBE)
        dns_feed_subscribe(dm, nonull(m->ns), nonull(m->service));
    if (m->verb == DNS_UNSUBSCRIBE)
        dns_feed_unsubscribe(dm, nonull(m->ns), nonull(m->service));
    if (m->verb != DNS_LISTENING)
        return;
    dm->failures = 0;
    dm->is_accepted = true;
    dm->options.listening(dm->options.env, &m->endpoints);
}

static void on_drained(struct dns_channel *c)
{
    dns_feed_send_updates(container_of(c, struct dns_manager, channel));
}

static void on_closed(struct dns_channel *c)
{
    struct dns_manager *dm = container_of(c, struct dns_manager, channel);
    close_channel(dm);
    retry_later(dm, "nomad-dns has ended, or serves another agent (journalctl -u nomad-dns)");
}

struct dns_manager *dns_manager_new(const struct dns_manager_options *o)
{
    struct dns_manager *dm = calloc(1, sizeof(*dm));
    if (!dm)
        return NULL;
    *dm = (struct dns_manager){.options = *o,
                               .net = net_new(o->env->loop, 0),
                               .channel = {REQUEST_MAX, on_message, on_drained, on_closed},
                               .retry = env_timer_new(o->env, dm),
                               .handover.deadline = env_timer_new(o->env, dm)};
    list_init(&dm->unsent);
    if (!dm->net || !dm->retry || !dm->handover.deadline)
        return dns_manager_free(dm);
    env_timer_start(dm->retry, start_responder, 0);
    return dm;
}

struct dns_manager *dns_manager_free(struct dns_manager *dm)
{
    if (!dm)
        return NULL;
    if (dm->options.env->units)
        units_cancel(dm->options.env->units, dm);
    close_channel(dm);
    env_timer_free(dm->retry);
    env_timer_free(dm->handover.deadline);
    net_free(dm->net);
    buf_free(&dm->configuration);
    free(dm);
    return NULL;
}

void dns_manager_configure(struct dns_manager *dm, const struct objs *endpoints)
{
    const struct dns_control m = {.verb = DNS_CONFIGURE,
                                  .domain = dm->options.env->config.settings->names_domain,
                                  .endpoints = *endpoints};
    buf_reset(&dm->configuration);
    dns_control_encode(&m, &dm->configuration);
    send_configuration(dm);
}

void dns_manager_servers_up(struct dns_manager *dm)
{
    if (dm->channel.stream && !dm->has_discarded)
        dns_channel_send(&dm->channel, &(struct dns_control){.verb = DNS_DISCARD});
    dm->has_discarded = dm->channel.stream;
}

bool dns_manager_is_connected(const struct dns_manager *dm)
{
    return dm->is_accepted;
}
