// SPDX-License-Identifier: Apache-2.0
/* `nomad agent`: flags, banner, signals. */
#include <errno.h>
#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <sys/resource.h>

#include "agent/log_outputs.h"
#include "agent/parts.h"
#include "agent/settings.h"
#include "base/core_dump.h"
#include "systemd/notify.h"

static void print_usage(void)
{
    cleanup_buf struct buf b = {0};
    buf_addz(&b, "Usage: nomad agent [options]\n\n  ");
    usage_add_wrapped(&b, AGENT_HELP, 2);
    buf_addz(&b, "\nOptions:\n");
    settings_usage(&b);
    buf_addz(&b, "\nExample:\n  " AGENT_EXAMPLE "\n");
    fputs(nonull(b.p), stdout);
}

int agent_configure(struct arena *a, int argc, char **argv, struct agent_config **ret,
                    struct err *err)
{
    struct agent_config *c = agent_config_new(a);
    int r = c ? agent_config_flags(a, c, argc, argv, err) : -ENOMEM;
    if (r)
        return r;
    c->argc = argc;
    c->argv = argv;
    if ((r = agent_config_finish(a, c, err)) < 0)
        return r;
    *ret = c;
    return 0;
}

static const char *joined(struct arena *a, const struct strs *l)
{
    const char *out = "";
    for (size_t i = 0; i < l->n; i++)
        out = arena_printf(a, "%s%s%s", out, i ? ", " : "", l->items[i]);
    return out;
}

static void banner(const struct agent *g)
{
    const struct agent_config *c = g->config;
    if (c->loaded.n == 0)
        printf("==> No configuration files loaded\n");
    else
        printf("==> Loaded configuration from %s\n", joined(g->arena, &c->loaded));
    printf("==> Starting Nomad agent...\n");
    printf("==> Nomad agent configuration:\n\n");
    printf("       Advertise Addrs: HTTP: %s; RPC: %s\n", g->http_addr, g->rpc_addr);
    printf("            Bind Addrs: HTTP: %s, port %lld\n", joined(g->arena, &g->http_addresses),
           (long long)c->ports.http);
    printf("                Client: %s\n", c->client.enabled ? "true" : "false");
    printf("              Data Dir: %s\n", c->data_dir);
    printf("             Log Level: %s\n", c->log_level);
    printf("                Region: %s (DC: %s)\n", c->region, c->datacenter);
    printf("                Server: %s\n", c->server.enabled ? "true" : "false");
    printf("               Version: %s (compatible with Nomad %s)\n\n", NOMAD_RELEASE,
           NOMAD_COMPATIBLE);
    printf("==> Nomad agent started! Log data will stream in below:\n\n");
    fflush(stdout);
}

struct running {
    struct agent *agent;
    const struct agent_config *config;
    uv_signal_t sig[3];
    bool leaves; /* was told to */
};

static void stop(struct running *r)
{
    for (size_t i = 0; i < ARRAY_LEN(r->sig); i++)
        if (!uv_is_closing((uv_handle_t *)&r->sig[i]))
            uv_close((uv_handle_t *)&r->sig[i], NULL);
    agent_stop(r->agent, r->leaves);
}

static void on_left(void *user)
{
    stop(user);
}

/* Nobody's keyboard sends SIGINT to a service: there it is how our unit and Nomad's say stop, so
 * that either setting counts. */
static bool leaves_on(const struct agent_config *c, int signum)
{
    bool terminate = signum == SIGTERM || notify_is_listened_to();
    return (signum == SIGINT && c->leave_on_interrupt) || (terminate && c->leave_on_terminate);
}

static void on_signal(uv_signal_t *h, int signum)
{
    struct running *r = h->data;
    if (signum == SIGHUP) {
        struct err err = {{0}};
        log_info("agent", "caught SIGHUP: reloading the configuration");
        (void)agent_reload(r->agent, &err); /* has said why not */
        return;
    }
    printf("==> Caught signal: %s\n==> Gracefully shutting down agent...\n",
           signum == SIGINT ? "interrupt" : "terminated");
    fflush(stdout);
    bool leave = leaves_on(r->config, signum);
    bool again = r->leaves;
    r->leaves |= leave;
    if (leave && !again) /* the next signal ends it at once */
        agent_leave(r->agent, on_left, r);
    else
        stop(r);
}

/* A hangup that comes before the agent is ready must not end it. */
static void ignore_signals(void)
{
    struct sigaction sa = {.sa_handler = SIG_IGN};
    sigaction(SIGPIPE, &sa, NULL);
    sigaction(SIGHUP, &sa, NULL);
}

/* A task takes two descriptors while it runs and nine while it starts: the usual soft limit of 1024
 * would end at a hundred tasks. Tasks are systemd's children and keep their own limit. */
static void raise_descriptor_limit(void)
{
    struct rlimit l;
    if (getrlimit(RLIMIT_NOFILE, &l) == 0 && l.rlim_cur < l.rlim_max) {
        l.rlim_cur = l.rlim_max;
        if (setrlimit(RLIMIT_NOFILE, &l) < 0)
            log_warn("agent", "cannot raise the limit of open files: %m");
    }
}

/* Threads share a heap, and freed memory goes back at a fixed mark: the default grows with the
 * largest block ever freed. */
static void keep_memory_small(void)
{
    mallopt(M_ARENA_MAX, 2);
    mallopt(M_MMAP_THRESHOLD, 32 * 1024);
    mallopt(M_TRIM_THRESHOLD, 128 * 1024);
}

/* Jobs can occupy ten threads on a client and three on a server. The rest write records and Raft's
 * snapshots. */
#define POOL_THREADS "16"

static void do_nothing(uv_work_t *w unused_arg)
{
}

/* libuv reads the size from the environment at the first use. Tasks must not inherit the variable,
 * because Node.js would obey it. */
static void start_thread_pool(uv_loop_t *loop)
{
    static const char variable[] = "UV_THREADPOOL_SIZE";
    static uv_work_t first;
    if (getenv(variable) || setenv(variable, POOL_THREADS, 0) < 0)
        return;
    (void)uv_queue_work(loop, &first, do_nothing, NULL);
    unsetenv(variable);
}

static int run(const struct agent_config *c)
{
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP};
    uv_loop_t loop;
    struct running r = {.config = c};
    struct err err = {{0}};
    log_set_level((enum log_level)log_level_of(c));
    log_outputs_start(c);
    ignore_signals();
    raise_descriptor_limit();
    disable_core_dumps();
    keep_memory_small();
    if (uv_loop_init(&loop) < 0)
        return 1;
    start_thread_pool(&loop);
    if (agent_start(&loop, c, &r.agent, &err) < 0) {
        fprintf(stderr, "==> Error starting agent: %s\n", err.text);
        notify_status("%s", err.text);
        fflush(stdout);
        _exit(1); /* at once: threads of the parts that did start run, and nothing was promised */
    }
    for (size_t i = 0; i < ARRAY_LEN(signals); i++) {
        uv_signal_init(&loop, &r.sig[i]);
        r.sig[i].data = &r;
        uv_signal_start(&r.sig[i], on_signal, signals[i]);
    }
    banner(r.agent);
    notify_ready(r.agent->status);
    uv_run(&loop, UV_RUN_DEFAULT);
    int code = r.agent->gave_up;
    agent_free(r.agent);
    uv_loop_close(&loop);
    uv_library_shutdown(); /* ends its threads, which would outlive main() */
    return code;
}

int agent_main(int argc, char **argv)
{
    struct arena *a = arena_new(0);
    struct agent_config *c;
    struct err err = {{0}};
    int r = a ? agent_configure(a, argc - 1, argv + 1, &c, &err) : -ENOMEM;
    if (r == 1)
        print_usage();
    else if (r < 0) {
        fprintf(stderr, "==> %s\n", err.text[0] ? err.text : "out of memory");
        notify_status("%.*s", (int)strcspn(err.text, "\n"), err.text);
    }
    int code = r == 1 ? 0 : r < 0 ? 1 : run(c);
    arena_free(a);
    return code;
}
