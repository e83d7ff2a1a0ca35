// SPDX-License-Identifier: Apache-2.0
/* Implements `var lock`, which runs a child process while it holds a variable's lock. */
#include <errno.h>
#include <poll.h>
#include <sys/wait.h>

#include "cli/process_tree.h"
#include "cli/var_renewal.h"
#include "cli/var_supervisor.h"

#define RETRY_DELAY NSEC_SEC
#define DEFAULT_DURATION (15 * NSEC_SEC) /* This is the default of both the TTL and the delay. */
#define REQUEST_TIMEOUT_MAX (30 * NSEC_SEC)
#define NOT_ACQUIRED (-1)

struct lock_state {
    struct cli *c;
    struct variable *v;   /* This is the variable to write, with the lock. */
    struct variable bare; /* It has only the path and the lock, for renewals and the release. */
    nsec_t first_sent_at; /* The first request with the current ID was sent then; 0 before it. */
    nsec_t acquired_at;   /* The successful request was sent then. */
    int64_t max_retries;
};

static void log_verbose(struct cli *c, const char *what)
{
    if (flag_on(c, "verbose"))
        fprintf(stderr, "%s\n", what);
}

static void pause_for(nsec_t t)
{
    (void)poll(NULL, 0, (int)MIN(t / NSEC_MSEC, (nsec_t)INT32_MAX));
}

/* --- the lock --- */

static bool is_temporary(int result)
{
    return result < 0 || result >= 500 || result == 429;
}

static int send_release(struct lock_state *h)
{
    struct variable *out;
    return var_send(h->c, "PUT", var_url(h->c, h->v->path, "?lock-release"), &h->bare, &out);
}

/* The ID is chosen here and not by the servers, so that an acquisition can be repeated if its
 * response is lost. An ID in the variable's file is replaced, because all who use it would hold the
 * lock together. */
static void choose_lock_id(struct lock_state *h)
{
    struct uuid id;
    uuid_random(&id);
    h->v->lock->id = arena_strdup(h->c->arena, UUID_Z(&id));
    h->first_sent_at = lease_clock();
}

/* Returns the result of var_send(), which is 409 if another process holds the lock. */
static int acquire_lock(struct lock_state *h)
{
    struct variable_lock *lock = h->v->lock;
    struct variable *out;
    if (!h->first_sent_at)
        choose_lock_id(h);
    h->acquired_at = lease_clock();
    const int r = var_send(h->c, "PUT", var_url(h->c, h->v->path, "?lock-acquire"), h->v, &out);
    if (r)
        return r;
    if (!out || !out->lock || isempty(out->lock->id) || out->lock->ttl <= 0)
        return err_set(&h->c->err, -EPROTO, "the response has no lock");
    lock->id = out->lock->id;
    lock->ttl = MIN(lock->ttl, out->lock->ttl);
    lock->delay = MIN(lock->delay, out->lock->delay);
    /* If an earlier attempt has succeeded unnoticed, its expiry could release this lock too. */
    if (lease_clock() - h->first_sent_at < lease_schedule_of(lock->ttl, lock->delay).terminate)
        return 0;
    (void)send_release(h);
    h->first_sent_at = 0;
    return err_set(&h->c->err, -ESTALE, "the response came too late");
}

/* Returns 0, NOT_ACQUIRED, or 1 after printing an error. */
static int wait_for_lock(struct lock_state *h)
{
    struct cli *c = h->c;
    nsec_t wait = h->v->lock->ttl / 10 * 11;
    const char *backoff = flag_text(c, "backoff");
    if (!isempty(backoff) && (duration_parse(str_of(backoff), &wait) < 0 || wait <= 0))
        return fail(c, "-backoff must be a duration such as 10s, found \"%s\"", backoff);
    log_verbose(c, "Attempting to acquire lock");
    int64_t failures = 0, max_retries = h->max_retries;
    for (int r; (r = acquire_lock(h));) {
        if (r != 409 && (!is_temporary(r) || failures++ >= max_retries))
            return fail(c, "Lock error: %s", c->err.text);
        if (r == 409 && flag_on(c, "early-return")) {
            log_verbose(c, "The lock is held by another process");
            return NOT_ACQUIRED;
        }
        if (r == 409)
            failures = h->first_sent_at = 0;
        /* A standby outlasts an outage like any command that follows something. */
        if (r == 409 && !flag_text(c, "max-retry"))
            max_retries = FOLLOW_TIMEOUT / RETRY_DELAY;
        pause_for(r == 409 ? wait : RETRY_DELAY);
        cli_rediscover_agent(c);
    }
    return 0;
}

/* A conflict after a retry means that the earlier request has released the lock. */
static int release_lock(struct lock_state *h)
{
    log_verbose(h->c, "Releasing the lock");
    int r = send_release(h);
    for (int64_t retries = 0; is_temporary(r) && retries < h->max_retries; retries++) {
        pause_for(RETRY_DELAY);
        if ((r = send_release(h)) == 409)
            return 0;
    }
    return r ? fail(h->c, "Lock error: lock release: %s", h->c->err.text) : 0;
}

/* --- the command --- */

static const char *const *command_line(struct cli *c, const char **args)
{
    const char *text = args[0], *shell = getenv("SHELL");
    if (flag_text(c, "shell") && !flag_on(c, "shell"))
        return args;
    for (int i = 1; args[i]; i++)
        text = arena_printf(c->arena, "%s %s", text, args[i]);
    const char *const argv[] = {isempty(shell) ? "/bin/sh" : shell, "-c", text, NULL};
    return arena_memdup(c->arena, argv, sizeof(argv));
}

static struct supervisor_deadline deadline_of(const struct renewal *r)
{
    const nsec_t terminate_at = r->confirmed_at + r->schedule.terminate;
    const nsec_t early = r->is_lost ? MAX(terminate_at - lease_clock(), (nsec_t)0) : 0;
    return (struct supervisor_deadline){terminate_at - early,
                                        r->confirmed_at + r->schedule.kill - early};
}

static void read_supervisor(struct cli *c, struct supervisor *s)
{
    const struct supervisor_report before = s->report;
    supervisor_read(s);
    if (s->report.had_leftovers && !before.had_leftovers)
        (void)fail(c, "Warning: terminating the processes that the command has left behind");
    if (s->report.cannot_kill && !before.cannot_kill)
        (void)fail(c, "Lock error: a process of the command cannot be killed; waiting for it");
}

/* Renews the lock until no process of the command is left. Returns false if the lock was lost. */
static bool hold_lock(struct renewal *r, struct supervisor *s)
{
    while (!s->report.is_finished && !s->report.expired && !r->is_lost) {
        const nsec_t confirmed_at = r->confirmed_at;
        renewal_step(r, s->fd);
        if (r->is_lost || r->confirmed_at != confirmed_at)
            supervisor_set_deadline(s, deadline_of(r));
        read_supervisor(r->c, s);
    }
    const bool held = !s->report.expired && !r->is_lost;
    if (!held)
        (void)fail(r->c, "Lock error: the lock was lost: %s",
                   *r->err.text ? r->err.text : "no renewal was confirmed in time");
    while (!s->report.is_finished) {
        (void)poll(&(struct pollfd){s->fd, POLLIN}, 1, (int)(r->schedule.retry / NSEC_MSEC + 1));
        read_supervisor(r->c, s);
    }
    renewal_clear(r);
    return held;
}

static int run_command(struct lock_state *h, const char **args)
{
    struct renewal renewal = {.c = h->c,
                              .v = &h->bare,
                              .schedule = lease_schedule_of(h->v->lock->ttl, h->v->lock->delay),
                              .confirmed_at = h->acquired_at};
    struct supervisor supervisor;
    if (!process_tree_is_visible())
        (void)fail(h->c, "Warning: without /proc, the command's children cannot be terminated");
    const int r = supervisor_start(command_line(h->c, args), deadline_of(&renewal), &supervisor);
    if (r < 0) {
        (void)release_lock(h);
        return fail(h->c, "Lock error: %s", strerror(-r));
    }
    const bool held = hold_lock(&renewal, &supervisor);
    const int status = supervisor.report.status;
    if (held && release_lock(h))
        return 1;
    if (WIFEXITED(status) && WEXITSTATUS(status) == 0)
        return held ? 0 : 1;
    return WIFEXITED(status)
               ? fail(h->c, "Lock error: the command ended with exit code %d", WEXITSTATUS(status))
               : fail(h->c, "Lock error: the command was ended by signal %d", WTERMSIG(status));
}

/* --- the command line --- */

static int set_duration(struct cli *c, const char *flag, nsec_t *ret)
{
    const char *text = flag_text(c, flag);
    return !isempty(text) && duration_parse(str_of(text), ret) < 0
               ? fail(c, "-%s must be a duration such as 30s, found \"%s\"", flag, text)
               : 0;
}

/* Parses "[path] [@file] command...". Sets `*ret` to the index of the command's first word. */
static int read_args(struct cli *c, struct variable **ret_v, int *ret)
{
    const char *path = NULL, *file = NULL;
    int i = 0;
    if (c->args[i][0] != '@' && !(path = var_path(c, c->args[i++])))
        return 1;
    if (i < c->n_args && c->args[i][0] == '@')
        file = c->args[i++] + 1;
    if (i == c->n_args)
        return fail(c, "Not enough arguments: a command to run is missing");
    *ret = i;
    return var_read_spec(c, file, path, ret_v);
}

static int run_lock(struct cli *c)
{
    struct lock_state h = {.c = c, .max_retries = 5};
    const char *retries = flag_text(c, "max-retry");
    int first = 0;
    if (!isempty(retries) && parse_i64(str_of(retries), &h.max_retries) < 0)
        return fail(c, "-max-retry must be a number, found \"%s\"", retries);
    if (read_args(c, &h.v, &first))
        return 1;
    if (!isempty(h.v->ns)) /* A renewal takes the namespace only from its URL. */
        c->ns = h.v->ns;
    if (!h.v->lock)
        h.v->lock = arena_new_of(c->arena, struct variable_lock);
    struct variable_lock *lock = h.v->lock;
    if (set_duration(c, "ttl", &lock->ttl) || set_duration(c, "delay", &lock->delay))
        return 1;
    lock->ttl = lock->ttl ? lock->ttl : DEFAULT_DURATION;
    lock->delay = lock->delay ? lock->delay : DEFAULT_DURATION;
    h.bare = (struct variable){.path = h.v->path, .ns = h.v->ns, .lock = lock};
    /* A later response would leave too little time for the first renewal. */
    c->timeout_ms = (long)(MIN(MAX(lock->ttl / 2, NSEC_SEC), REQUEST_TIMEOUT_MAX) / NSEC_MSEC);
    const int r = wait_for_lock(&h);
    if (r)
        return r == NOT_ACQUIRED ? 0 : r;
    log_verbose(c, "Variable locked");
    return run_command(&h, c->args + first);
}

static const struct flag_def lock_flags[] = {
    {"ttl", FLAG_TEXT, "<duration>",
     "Time after which the lock expires unless renewed (default 15s)"},
    {"delay", FLAG_TEXT, "<duration>", "Time before an expired lock is available (default 15s)"},
    {"max-retry", FLAG_TEXT, "<number>",
     "Retries after errors when acquiring or releasing the lock (default 5, and 60 while waiting "
     "for another holder)"},
    {"early-return", FLAG_BOOL, NULL, "Exit with 0 immediately if the lock is already held"},
    {"backoff", FLAG_TEXT, "<duration>", "Delay between attempts (default 1.1 times the TTL)"},
    {"shell", FLAG_BOOL, NULL, "Run the command with $SHELL -c (default true)"},
    {"verbose", FLAG_BOOL, NULL, "Report progress on standard error"},
    {NULL},
};

const struct cli_command var_lock_commands[] = {
    {"var lock", "<path> | @<file> [@<file>] <command>...", 2, -1, lock_flags, run_lock,
     .flags_first = true, .synopsis = "Run a command while holding a lock",
     .help =
         "Waits for the lock of a variable, runs a command, and releases the lock when the "
         "command exits. If the lock is lost, the command and all its descendants are terminated "
         "before another caller can acquire it. The variable's items are kept, unless a file has "
         "items that replace them. Options must come "
         "before the path.",
     .example = "nomad var lock -ttl=30s locks/backup ./backup.sh"},
    {NULL},
};
