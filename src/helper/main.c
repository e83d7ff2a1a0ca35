// SPDX-License-Identifier: Apache-2.0
/* nomad-helper performs the operations for which the client agent lacks privileges (message.h). It
 * runs in the host's mount namespace, so its mounts are visible to all processes. systemd starts it
 * on the agent's first request. From then on it also restores rules, interfaces and mounts that
 * others remove, whether or not the agent is running. */
#include <errno.h>
#include <fcntl.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/rtnetlink.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/inotify.h>
#include <sys/signalfd.h>
#include <sys/socket.h>

#include "base/log.h"
#include "base/program.h"
#include "helper/name_mounts.h"
#include "helper/network.h"
#include "helper/nft_listing.h"
#include "helper/socket_filter.h"
#include "helper/tmpfs.h"
#include "helper/volume.h"
#include "helper/workers.h"
#include "relay/fd_pass.h"

#define LISTEN_FD 3 /* SD_LISTEN_FDS_START */
/* A change notification triggers a repair, but no sooner than REPAIR_PAUSE after the previous one.
 * Without notifications, a repair runs every REPAIR_PERIOD. */
#define REPAIR_PAUSE (200 * NSEC_MSEC)
#define REPAIR_PERIOD (2 * NSEC_SEC)

enum source { REQUESTS, SIGNALS, NAME_FILES, FIREWALL, INTERFACES, SOURCES };

struct helper {
    const char *dir;
    char **argv;
    struct networks *networks; /* NULL while the kernel has no nf_tables. */
    struct list workers;
    struct pollfd sources[SOURCES];
    nsec_t repaired_at, repair_at; /* Both are monotonic. */
    struct err last_error;         /* The last repair's error, which is logged only once. */
};

static sigset_t block_sigterm(int how)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGTERM);
    sigprocmask(how, &set, NULL);
    return set;
}

static void send_response(int to, struct helper_response *x, int r, struct err *err)
{
    cleanup_buf struct buf out = {0};
    if (r < 0 && !*err->text)
        err_errno(err, r, "nomad-helper");
    x->answered = true;
    x->error = r;
    x->text = err->text;
    model_encode(&helper_response_schema, x, &out);
    if (!out.failed && send(to, out.p, out.n, MSG_NOSIGNAL) < 0)
        log_warn("helper", "an answer was not taken: %s", strerror(errno));
}

/* Returns the request's allocation if it needs a worker, and otherwise NULL. */
static const struct uuid *find_plugin_work(const struct helper *h, const struct helper_request *q)
{
    if (!h->networks || (q->verb != HELPER_ADD && q->verb != HELPER_REMOVE))
        return NULL;
    const struct uuid *alloc = &((const struct helper_network *)q->networks.items[0])->alloc;
    const bool has_plugins = q->plugins || workers_are_busy_with(&h->workers, alloc) ||
                             networks_have_plugins(h->networks, alloc);
    return has_plugins ? alloc : NULL;
}

/* Memory for secrets and the limits of volumes work without networks, so the helper runs on. */
static int open_networks(struct helper *h, struct err *err)
{
    return h->networks ? 0 : networks_new(h->dir, &h->networks, err);
}

static void handle_request(struct helper *h, struct str bytes, int passed_fd, int to)
{
    struct err err = {0};
    struct helper_request *q;
    cleanup_arena struct arena *a = arena_new(0);
    struct helper_response *x = a ? model_new(&helper_response_schema, a) : NULL;
    if (!x)
        return;
    int r = helper_request_read(a, bytes, &q, &err);
    const struct uuid *alloc = r == 0 ? find_plugin_work(h, q) : NULL;
    if (alloc)
        r = workers_fork(&h->workers, alloc);
    if (r > 0)
        return;
    const bool is_worker = alloc && r == 0;
    if (is_worker) {
        block_sigterm(SIG_UNBLOCK);
        /* A worker must not share the netlink sockets. */
        r = networks_new(h->dir, &h->networks, &err);
    }
    if (r == 0 && q->verb == HELPER_FILTER_SOCKET)
        r = socket_filter_forbid_connecting(passed_fd, &err);
    else if (r == 0)
        r = q->verb == HELPER_LIMIT_VOLUME ? volume_limit(q->volume, &x->used, &err)
            : q->directories.n             ? tmpfs_handle_request(q, &err)
                                           : open_networks(h, &err) ?: networks_handle(h->networks, q, a, x, &err);
    send_response(to, x, r, &err);
    if (is_worker)
        _exit(0);
}

/* Only root can connect. The timeouts keep a stalled client from blocking the others. */
static void serve_connection(struct helper *h, int from, char *buffer)
{
    static const struct timeval timeout = {.tv_sec = 1};
    (void)setsockopt(from, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout));
    (void)setsockopt(from, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout));
    cleanup_fd int passed_fd = -1;
    const int got = fd_pass_receive(from, buffer, HELPER_MESSAGE_MAX, &passed_fd);
    if (got > 0)
        handle_request(h, str_n(buffer, (size_t)got), passed_fd, from);
}

/* ---- background repair ---- */

/* Only the fact that there are notifications matters, so some may be lost. */
static int netlink_subscribe(int protocol, uint32_t groups)
{
    const struct sockaddr_nl to = {.nl_family = AF_NETLINK, .nl_groups = groups};
    cleanup_fd int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, protocol);
    return fd >= 0 && bind(fd, (const struct sockaddr *)&to, sizeof(to)) == 0 ? take_fd(&fd) : -1;
}

static void open_sources(struct helper *h)
{
    const sigset_t signals = block_sigterm(SIG_BLOCK);
    const int fds[SOURCES] = {
        [REQUESTS] = LISTEN_FD,
        [SIGNALS] = signalfd(-1, &signals, SFD_CLOEXEC),
        [NAME_FILES] = inotify_init1(IN_NONBLOCK | IN_CLOEXEC),
        [FIREWALL] = netlink_subscribe(NETLINK_NETFILTER, 1U << (NFNLGRP_NFTABLES - 1)),
        [INTERFACES] = netlink_subscribe(NETLINK_ROUTE, RTMGRP_LINK | RTMGRP_IPV4_IFADDR |
                                                            1U << (RTNLGRP_IPV4_NETCONF - 1) |
                                                            1U << (RTNLGRP_IPV6_NETCONF - 1))};
    for (size_t i = 0; i < SOURCES; i++)
        h->sources[i] = (struct pollfd){.fd = fds[i], .events = POLLIN};
}

static bool tasks_are_running(void)
{
    static const char *const files[] = {"/sys/fs/cgroup/nomad.slice/cgroup.events",
                                        "/sys/fs/cgroup/unified/nomad.slice/cgroup.events"};
    char text[128] = "";
    for (size_t i = 0; i < ARRAY_LEN(files); i++) {
        cleanup_fd int fd = open(files[i], O_RDONLY | O_CLOEXEC);
        if (fd >= 0 && read(fd, text, sizeof(text) - 1) > 0 && strstr(text, "populated 1"))
            return true;
    }
    return false;
}

/* Tasks outlive the package, so only the running helper can tell when their networks may go. */
static bool is_uninstalled(void)
{
    return program_state() == PROGRAM_REMOVED && !tasks_are_running();
}

static void log_new_error(struct helper *h, int r, const struct err *err)
{
    if (r < 0 && !streq(err->text, h->last_error.text))
        log_warn("helper", "%s", err->text);
    h->last_error = r < 0 ? *err : (struct err){0};
}

/* Drains the socket and returns whether it had notifications. */
static bool discard_notifications(int fd)
{
    bool has_any = false;
    while (recv(fd, NULL, 0, MSG_TRUNC) >= 0 || errno == ENOBUFS)
        has_any = true;
    return has_any;
}

static void run_repair(struct helper *h)
{
    struct err err = {0};
    (void)discard_notifications(h->sources[FIREWALL].fd);
    if (discard_notifications(h->sources[INTERFACES].fd) && h->networks)
        networks_check_links(h->networks);
    name_mounts_update(h->dir, h->sources[NAME_FILES].fd);
    (void)workers_reap(&h->workers);
    const int r = open_networks(h, &err) ?: networks_repair(h->networks, &h->workers, &err);
    log_new_error(h, r, &err);
    h->repaired_at = now_mono();
    h->repair_at = h->repaired_at + (r > 0 ? REPAIR_PAUSE : REPAIR_PERIOD);
}

static void replace_self(const struct helper *h)
{
    (void)fcntl(LISTEN_FD, F_SETFD, 0);
    program_exec_replacement(h->argv);
    (void)fcntl(LISTEN_FD, F_SETFD, FD_CLOEXEC);
}

/* Returns false when the helper is told to stop, or has been uninstalled. */
static bool await_request(struct helper *h)
{
    for (;;) {
        if (now_mono() >= h->repair_at && is_uninstalled())
            return false;
        if (now_mono() >= h->repair_at)
            run_repair(h);
        const nsec_t soon = h->repaired_at + REPAIR_PAUSE;
        const nfds_t n = h->repair_at <= soon ? FIREWALL : SOURCES;
        if (poll(h->sources, n, (int)(MAX(h->repair_at - now_mono(), 0) / NSEC_MSEC) + 1) <= 0)
            continue;
        if (h->sources[SIGNALS].revents)
            return false;
        if (n == SOURCES && (h->sources[FIREWALL].revents || h->sources[INTERFACES].revents))
            h->repair_at = soon;
        if (h->sources[NAME_FILES].revents)
            name_mounts_update(h->dir, h->sources[NAME_FILES].fd);
        if (!h->sources[REQUESTS].revents)
            continue;
        if (!workers_reap(&h->workers) && program_state() == PROGRAM_REPLACED)
            replace_self(h);
        return true;
    }
}

static int check_socket(void)
{
    int type;
    socklen_t n = sizeof(type);
    return getenv("LISTEN_FDS") && getsockopt(LISTEN_FD, SOL_SOCKET, SO_TYPE, &type, &n) == 0 &&
                   type == SOCK_SEQPACKET && fcntl(LISTEN_FD, F_SETFD, FD_CLOEXEC) == 0
               ? 0
               : -ENOTCONN;
}

/* Package scripts use this when the service has ended before it could clean up. */
static int uninstall_now(const char *dir)
{
    struct err err = {0};
    struct networks *networks = NULL;
    int r = tasks_are_running() ? err_set(&err, -EBUSY, "tasks are still running in nomad.slice")
                                : networks_new(dir, &networks, &err);
    if (r == 0)
        r = networks_uninstall(networks, &err);
    networks_free(networks);
    if (r < 0)
        fprintf(stderr, "nomad-helper: %s\n", *err.text ? err.text : strerror(-r));
    return r < 0;
}

int main(int argc, char **argv)
{
    struct err err = {0};
    struct helper h = {.dir = argc == 3 && streq(argv[1], "--dir") ? argv[2] : "/run/nomad",
                       .argv = argv};
    list_init(&h.workers);
    if (argc == 2 && streq(argv[1], NFT_LISTING_OPTION))
        return nft_print_ruleset() ? 0 : 1;
    if (argc == 2 && streq(argv[1], "--uninstall"))
        return uninstall_now(h.dir);
    if (argc != 1 && argc != 3) {
        fprintf(stderr,
                "usage: nomad-helper [--dir DIRECTORY | --uninstall | " NFT_LISTING_OPTION "]\n");
        return 2;
    }
    if (check_socket() < 0) {
        log_error("helper", "no socket: nomad-helper.socket starts this program");
        return 1;
    }
    open_sources(&h);
    char *buffer = malloc(HELPER_MESSAGE_MAX);
    while (buffer && await_request(&h)) {
        cleanup_fd int from = accept4(LISTEN_FD, NULL, NULL, SOCK_CLOEXEC);
        if (from >= 0)
            serve_connection(&h, from, buffer);
    }
    if (is_uninstalled() && open_networks(&h, &err) == 0)
        log_new_error(&h, networks_uninstall(h.networks, &err), &err);
    else if (h.networks)
        networks_suspend(h.networks);
    free(buffer);
    networks_free(h.networks);
}
