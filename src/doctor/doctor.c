// SPDX-License-Identifier: Apache-2.0
#include "doctor/doctor.h"

#include <curl/curl.h>
#include <pthread.h>
#include <signal.h>

#include "doctor/probe.h"

/* The agent gets this PATH from systemd. The caller's may lack the firewall's programs. */
#define SERVICE_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
/* This limit catches system calls that have no timeout, as on a dead network file system. */
enum { STAGE_SECONDS = DOCTOR_PROBE_SECONDS + 2 };

static const struct probe {
    const char *check;
    void (*run)(struct doctor_report *r, const struct doctor_context *x);
    bool needs_config;
} probes[] = {
    {"systemd", probe_system, false},         {"disk", probe_disks, true},
    {"certificate", probe_certificate, true}, {"ports", probe_ports, true},
    {"firewall", probe_firewall, true},       {"server", probe_servers, true},
    {"resolver", probe_resolver, false},      {"service-dns", probe_service_dns, true},
};

/* A worker runs a probe, checks a driver or, with neither, fills in the context. */
struct worker {
    const char *check;
    const struct probe *probe;
    const struct driver *driver;
    const char *const *config_paths;
    struct doctor_context context;
    const char *skip_reason; /* If this is set, the worker has no thread. */
    struct doctor_report report;
    pthread_t thread;
    struct timespec deadline;
};

/* An abandoned thread may still use its memory, so none of it is freed. */
static struct doctor_report result;

static void *run_worker(void *user)
{
    struct worker *w = user;
    if (w->probe)
        w->probe->run(&w->report, &w->context);
    else if (w->driver)
        probe_driver(&w->report, &w->context, w->driver);
    else
        probe_agent(&w->report, w->config_paths, &w->context);
    return NULL;
}

static struct worker *start_worker(const struct worker *spec)
{
    struct worker *w = arena_memdup(result.arena, spec, sizeof(*spec));
    w->report.arena = arena_new(0);
    clock_gettime(CLOCK_MONOTONIC, &w->deadline);
    w->deadline.tv_sec += STAGE_SECONDS;
    if (!w->skip_reason && pthread_create(&w->thread, NULL, run_worker, w) != 0)
        w->skip_reason = "no thread can be started";
    return w;
}

static bool collect_findings(struct worker *w)
{
    const char *reason = w->skip_reason;
    if (!reason && pthread_clockjoin_np(w->thread, NULL, CLOCK_MONOTONIC, &w->deadline) != 0)
        reason = arena_printf(result.arena, "the check did not finish in %d s", STAGE_SECONDS);
    if (reason) {
        doctor_add(&result, w->check, DOCTOR_INCOMPLETE, "not checked: %s", reason);
        return false;
    }
    OBJS_FOR (struct doctor_finding, f, w->report.findings)
        if (objs_add(result.arena, &result.findings, f) < 0)
            abort();
    return true;
}

static void run_probes(const struct doctor_context *x)
{
    const char *no_config = x->config ? NULL : "it needs the configuration";
    size_t n_drivers, n = 0;
    const struct driver *const *drivers = driver_all(&n_drivers);
    struct worker **workers =
        arena_array(result.arena, struct worker *, ARRAY_LEN(probes) + n_drivers);
    for (const struct probe *p = probes; p < probes + ARRAY_LEN(probes); p++)
        workers[n++] = start_worker(&(struct worker){
            p->check, p, .context = *x, .skip_reason = p->needs_config ? no_config : NULL});
    if (no_config)
        workers[n++] = start_worker(&(struct worker){"driver", .skip_reason = no_config});
    for (size_t i = 0; x->config && x->config->client.enabled && i < n_drivers; i++)
        workers[n++] =
            start_worker(&(struct worker){"driver", .driver = drivers[i], .context = *x});
    for (size_t i = 0; i < n; i++)
        (void)collect_findings(workers[i]);
}

const struct doctor_report *doctor_run(const char *const *config_paths)
{
    static const struct doctor_context unknown;
    struct strs paths = {0};
    result.arena = arena_new(0);
    do
        (void)strs_add(result.arena, &paths, arena_strdup(result.arena, *config_paths));
    while (*config_paths++);
    setenv("PATH", SERVICE_PATH, 1);
    signal(SIGPIPE, SIG_IGN);
    curl_global_init(CURL_GLOBAL_DEFAULT); /* It is not thread-safe before curl 7.84. */
    struct worker *first = start_worker(&(struct worker){"config", .config_paths = paths.items});
    run_probes(collect_findings(first) ? &first->context : &unknown);
    return &result;
}
