// SPDX-License-Identifier: Apache-2.0
#include "client/alloc/alloc_holder.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/retry.h"
#include "client/env/proc_read.h"
#include "client/task/attempt.h"
#include "drivers/traits.h"

/* After this many errors, a new holder gives up entering the namespace, and an initial setup fails.
 * After twice as many, the waiting tasks fail. An unreachable daemon does not count as an error. */
enum { ERRORS_TOLERATED = 2 };
static const struct retry_policy retry = {250 * NSEC_MSEC, 5 * NSEC_SEC};

enum holder_phase {
    HOLDER_MISSING,
    HOLDER_STARTING,
    HOLDER_BACKOFF,
    HOLDER_CONNECTING, /* The network is being set up in its namespace. */
    HOLDER_RUNNING,
};

struct holder {
    enum holder_phase phase;
    struct unit_name unit;
    struct unit_watch *watch;
    struct client_timer *timer;
    alloc_holder_cb cb;
    bool is_moving; /* The tasks have been stopped because the network changes its namespace. */
    /* `errors` counts only the failures while the daemon was reachable. */
    unsigned failures, errors;
    char hostname[HOST_NAME_MAX + 1];
};
static const char state_key;

static struct holder *holder_of(const struct alloc_runner *ar)
{
    return hooks_state(&ar->hooks, &state_key);
}

static bool needs_holder(const struct task_runner *tr)
{
    return !streq(network_mode_of(tr->ctx->group), "host") &&
           driver_needs_holder(&tr->ctx->env->config.host, tr->task);
}

static struct task_runner *find_task(const struct alloc_runner *ar)
{
    for (size_t i = 0; i < ar->ctx.n_tasks; i++)
        if (needs_holder(&ar->ctx.tasks[i]))
            return &ar->ctx.tasks[i];
    return NULL;
}

/* After a reboot, tasks should not wait for the daemon merely because of a dead or poststop
 * task. */
static bool is_needed_now(const struct alloc_runner *ar)
{
    for (size_t i = 0; i < ar->ctx.n_tasks; i++) {
        const struct task_runner *tr = &ar->ctx.tasks[i];
        if (needs_holder(tr) && tr->fsm.state != TFS_DEAD &&
            !(ar->origin != ORIGIN_SERVERS && tr->fsm.state == TFS_WAIT &&
              alloc_task_role(tr->task) == ROLE_POSTSTOP))
            return true;
    }
    return false;
}

/* Until the allocation is set up, all its tasks wait. */
static void set_outage(struct alloc_runner *ar, const char *text)
{
    for (size_t i = 0; i < ar->ctx.n_tasks; i++) {
        struct task_runner *tr = &ar->ctx.tasks[i];
        if (tr->fsm.state != TFS_DEAD && (!text || needs_holder(tr) || !alloc_runner_is_set_up(ar)))
            task_outage_set(tr, OUTAGE_NETWORK, text);
    }
}

/* ---- the holder's process ---- */

static bool is_in_namespace(int pid, const char *path)
{
    char own[40];
    struct stat a, b;
    snprintf(own, sizeof(own), "/proc/%d/ns/net", pid);
    return stat(own, &a) == 0 && stat(path, &b) == 0 && a.st_ino == b.st_ino &&
           a.st_dev == b.st_dev;
}

/* Returns the holder's PID, or 0 if it has exited. The unit's own process, which is in the host's
 * network, may outlast it. */
static int find_process(const struct alloc_runner *ar, const struct holder *h)
{
    cleanup_buf struct buf path = {0}, text = {0};
    alloc_context_cgroup(&ar->ctx, h->unit.z, &path);
    buf_printf(&path, "/cgroup.procs");
    if (!path.failed && *h->unit.z)
        proc_read(path.p, PROC_LIST_MAX, &text);
    const int pid = atoi(nonull(text.p));
    return is_in_namespace(pid, "/proc/self/ns/net") ? 0 : pid;
}

static bool holds_network(const struct alloc_runner *ar, int pid)
{
    return ar->ctx.network && is_in_namespace(pid, ar->ctx.network->namespace_path);
}

/* The shims of earlier releases publish no name. Their containers have the job's, which every
 * hosts file has anyway, or the start of the ID that their scope is named after. */
static void read_hostname(struct alloc_runner *ar, struct holder *h)
{
    char link[PATH_MAX];
    cleanup_buf struct buf cgroup = {0};
    snprintf(link, sizeof(link), "%s/" DRIVER_HOSTNAMES "/%s", ar->ctx.env->config.run_dir,
             h->unit.z);
    const ssize_t n = readlink(link, h->hostname, sizeof(h->hostname) - 1);
    h->hostname[MAX(n, 0)] = '\0';
    h->hostname[strcspn(h->hostname, "\n")] = '\0';
    if (n < 0)
        alloc_context_cgroup(&ar->ctx, h->unit.z, &cgroup);
    if (has_suffix(nonull(cgroup.p), ".scope") && strrchr(cgroup.p, '-'))
        snprintf(h->hostname, sizeof(h->hostname), "%.12s", strrchr(cgroup.p, '-') + 1);
    ar->ctx.holder_name = h->hostname;
}

/* ---- exit ---- */

static void ignore_result(void *user unused_arg, int r unused_arg, const struct err *err unused_arg)
{
}

static void remove_unit(struct alloc_runner *ar, struct holder *h)
{
    h->watch = unit_watch_free(h->watch);
    if (*h->unit.z)
        (void)units_reap(ar->ctx.env->units, h->unit.z, ignore_result, ar);
    *h->unit.z = '\0';
}

static void mark_missing(struct alloc_runner *ar, struct holder *h)
{
    h->watch = unit_watch_free(h->watch);
    h->phase = HOLDER_MISSING;
    task_poll_soon(ar->ctx.tasks);
}

static void on_ended(void *runner, const struct unit_exit *ex unused_arg,
                     const struct unit_state *state unused_arg)
{
    mark_missing(runner, holder_of(runner));
}

static void set_running(struct alloc_runner *ar, struct holder *h)
{
    h->phase = HOLDER_RUNNING;
    h->is_moving = false;
    h->failures = h->errors = 0;
    /* Without a watch, its end is noticed before the next start of a container. */
    (void)unit_watch_attach(ar->ctx.env->units, h->unit.z, true, NULL, on_ended, ar, &h->watch);
    set_outage(ar, NULL);
}

void alloc_holder_release(struct alloc_runner *ar)
{
    struct holder *h = holder_of(ar);
    if (!h)
        return;
    unit_watch_free(h->watch);
    env_timer_free(h->timer);
    ar->ctx.holder_name = NULL;
    hooks_drop_state(&ar->hooks, &state_key);
}

void alloc_holder_remove(struct alloc_runner *ar)
{
    struct holder *h = holder_of(ar);
    if (h)
        remove_unit(ar, h);
    alloc_holder_release(ar);
}

/* ---- start ---- */

static void start_unit(void *runner);

/* Returns false if the setup of the allocation is to fail. */
static bool retry_later(struct alloc_runner *ar, struct holder *h, int r, const struct err *why)
{
    const bool is_away = r == -EHOSTDOWN || r == -ECONNRESET || r == -ENOTCONN;
    struct err text;
    h->errors += !is_away;
    if (ar->hooks.undo_pending ||
        (!alloc_runner_is_set_up(ar) && (task_error_is_final(r) || h->errors > ERRORS_TOLERATED)))
        return false;
    err_set(&text, r, "Waiting for the container that holds the allocation's network: %s",
            *why->text ? why->text : strerror(-r));
    set_outage(ar, text.text);
    h->phase = HOLDER_BACKOFF;
    alloc_runner_delay_setup(ar);
    env_timer_start(h->timer, start_unit, retry_delay_ms(&retry, &h->failures));
    task_poll_soon(ar->ctx.tasks);
    return true;
}

/* The restarts are recorded before the network moves, so a new agent carries them out too. */
static void restart_tasks(struct alloc_runner *ar, struct holder *h)
{
    const struct task_note note = {.type = NOTE_RESTART_SIGNAL,
                                   .text = "The allocation's network is created again"};
    h->is_moving = true;
    for (size_t i = 0; i < ar->ctx.n_tasks; i++)
        task_runner_event(
            &ar->ctx.tasks[i],
            &(struct task_fsm_event){.type = TFE_RESTART, .note = &note, .no_delay = true});
}

static void on_started(void *runner, int r, const struct unit_state *state unused_arg,
                       const struct err *err)
{
    struct alloc_runner *ar = runner;
    struct holder *h = holder_of(ar);
    struct err why = r < 0 ? *err : (struct err){0};
    const int pid = r < 0 ? 0 : find_process(ar, h);
    if (r >= 0 && pid <= 0)
        r = err_set(&why, -ESRCH, "%s has ended", h->unit.z);
    if (r < 0) {
        if (!retry_later(ar, h, r, &why))
            h->cb(ar, r, &why);
        return;
    }
    const bool is_replacement = alloc_runner_is_set_up(ar);
    const bool has_network = is_replacement && !h->is_moving && holds_network(ar, pid);
    h->phase = HOLDER_CONNECTING;
    read_hostname(ar, h);
    if (is_replacement && !has_network)
        restart_tasks(ar, h);
    h->cb(ar, has_network ? 0 : pid, &why);
}

static struct unit_name new_unit_name(const struct alloc_runner *ar)
{
    struct uuid random;
    uint32_t nonce;
    uuid_random(&random);
    memcpy(&nonce, random.b, sizeof(nonce));
    return unit_name_service(&ar->ctx.id, str_of(HOLDER_UNIT), nonce | !nonce);
}

/* The daemon may refuse the privileges that are needed to enter a namespace. */
static const char *namespace_to_enter(const struct alloc_runner *ar, const struct holder *h)
{
    const char *path = ar->ctx.network ? ar->ctx.network->namespace_path : NULL;
    return path && h->errors < ERRORS_TOLERATED && access(path, F_OK) == 0 ? path : NULL;
}

static void start_unit(void *runner)
{
    struct alloc_runner *ar = runner;
    struct holder *h = holder_of(ar);
    struct task_runner *tr = find_task(ar);
    struct err err = {0};
    remove_unit(ar, h);
    h->phase = HOLDER_STARTING;
    h->unit = new_unit_name(ar);
    struct attempt at = {.a = arena_new(0),
                         .stdin_fd = -1,
                         .name = h->unit,
                         .slice = unit_name_slice(&ar->ctx.id),
                         .namespace_path = namespace_to_enter(ar, h)};
    int r = ar->hooks.undo_pending ? -ECANCELED : at.a ? 0 : -ENOMEM;
    if (r == 0)
        r = attempt_translate(tr, &at, driver_find(tr->task->driver)->network, NULL, &err);
    if (r == 0)
        r = launch_seal(at.unit.order, &err, &at.stdin_fd);
    if (r == 0)
        r = attempt_complete(tr, &at, &err);
    if (r == 0)
        r = units_start(ar->ctx.env->units, &at.unit.spec, on_started, ar, &err);
    attempt_free(&at);
    if (r < 0)
        on_started(ar, r, NULL, &err);
}

int alloc_holder_start(struct alloc_runner *ar, alloc_holder_cb cb)
{
    if (!find_task(ar))
        return 0;
    struct holder *h = hooks_make_state(&ar->hooks, &state_key, sizeof(*h));
    if (!h || (!h->timer && !(h->timer = env_timer_new(ar->ctx.env, ar))))
        return -ENOMEM;
    if (!is_needed_now(ar))
        return 0;
    h->cb = cb;
    h->phase = HOLDER_BACKOFF;
    env_timer_start(h->timer, start_unit, 0);
    return HOOK_WAITS;
}

bool alloc_holder_finish(struct alloc_runner *ar, int r, const struct err *err)
{
    struct holder *h = holder_of(ar);
    if (h && r == 0 && h->phase == HOLDER_CONNECTING)
        set_running(ar, h);
    return h && r < 0 && alloc_runner_is_set_up(ar) && retry_later(ar, h, r, err);
}

void alloc_holder_interrupt(struct alloc_runner *ar)
{
    struct holder *h = holder_of(ar);
    if (h && h->phase == HOLDER_BACKOFF)
        env_timer_start(h->timer, start_unit, 0);
    if (h && h->phase == HOLDER_STARTING)
        (void)units_stop(ar->ctx.env->units, h->unit.z, ignore_result, ar);
}

/* ---- while the allocation runs ---- */

void alloc_holder_adopt(struct alloc_runner *ar, const struct unit_item *items, size_t n)
{
    struct holder *h = alloc_runner_is_set_up(ar) && find_task(ar)
                           ? hooks_make_state(&ar->hooks, &state_key, sizeof(*h))
                           : NULL;
    for (size_t i = 0; h && i < n; i++) {
        if (items[i].parts.kind != UNIT_NAME_SERVICE || !items[i].state.main_pid ||
            !uuid_eq(&items[i].parts.alloc, &ar->ctx.id) ||
            !has_prefix(items[i].parts.task, HOLDER_UNIT))
            continue;
        snprintf(h->unit.z, sizeof(h->unit.z), "%s", items[i].name);
        if (holds_network(ar, find_process(ar, h))) {
            read_hostname(ar, h);
            set_running(ar, h);
            return;
        }
        remove_unit(ar, h);
    }
}

bool alloc_holder_needs_replacement(struct alloc_runner *ar)
{
    const struct holder *h = holder_of(ar);
    if (!h || h->phase != HOLDER_MISSING || !alloc_runner_is_set_up(ar) || ar->ctx.env->stopping ||
        !units_is_up(ar->ctx.env->units) || !is_needed_now(ar))
        return false;
    if (*h->unit.z)
        set_outage(ar,
                   "The container that holds the allocation's network has ended, and is replaced");
    return true;
}

static int await_holder(void *owner, struct hook_failure *f)
{
    const struct task_runner *tr = owner;
    struct alloc_runner *ar = container_of(tr->ctx, struct alloc_runner, ctx);
    struct holder *h = holder_of(ar);
    if (!h || (!needs_holder(tr) && !h->is_moving))
        return 0;
    if (h->phase == HOLDER_RUNNING && !holds_network(ar, find_process(ar, h)))
        mark_missing(ar, h);
    if (h->phase == HOLDER_RUNNING)
        return 0;
    return h->errors > 2 * ERRORS_TOLERATED
               ? err_set(&f->err, -EIO,
                         "the container that holds the allocation's network cannot be started")
               : HOOK_WAITS;
}

static void stop_awaiting(void *owner unused_arg)
{
}

const struct hook hook_holder = {.name = "network",
                                 .per_attempt = true,
                                 .begin = await_holder,
                                 .retry = await_holder,
                                 .cancel = stop_awaiting};
