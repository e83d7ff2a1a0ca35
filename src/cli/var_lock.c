// SPDX-License-Identifier: Apache-2.0
/* Implements `var lock`, which runs a child process while it holds a variable's lock. */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <sys/wait.h>

#include "cli/var.h"
#include "base/pidfd.h"

#define RETRY_DELAY NSEC_SEC

struct lock_state {
    struct cli *c;
    struct variable *v; /* Includes the lock once it is acquired. */
    nsec_t ttl, renewed;
    int64_t failures, max_failures;
};

static volatile sig_atomic_t child;

static void forward_signal(int signal)
{
    if (child > 0)
        (void)kill(child, signal);
}

static void log_verbose(struct cli *c, const char *what)
{
    if (flag_on(c, "verbose"))
        fprintf(stderr, "%s\n", what);
}

static void pause_for(nsec_t t)
{
    (void)poll(NULL, 0, (int)(t / NSEC_MSEC));
}

/* --- the lock --- */

/* Returns the result of var_send(), which is 409 if another process holds the lock. */
static int acquire_lock(struct lock_state *h)
{
    struct variable *out;
    int r = var_send(h->c, "PUT", var_url(h->c, h->v->path, "?lock-acquire"), h->v, &out);
    if (r)
        return r;
    if (!out || !out->lock)
        return err_set(&h->c->err, -EPROTO, "the response has no lock");
    h->v->lock = out->lock;
    h->ttl = out->lock->ttl;
    h->renewed = now_mono();
    return 0;
}

static int wait_for_lock(struct lock_state *h)
{
    struct cli *c = h->c;
    nsec_t wait = h->v->lock->ttl / 10 * 11;
    const char *backoff = flag_text(c, "backoff");
    if (!isempty(backoff) && (duration_parse(str_of(backoff), &wait) < 0 || wait <= 0))
        return fail(c, "-backoff must be a duration such as 10s, found \"%s\"", backoff);
    log_verbose(c, "Attempting to acquire lock");
    for (int r; (r = acquire_lock(h));) {
        if (r != 409 && (r >= 0 && r < 500))
            return fail(c, "Lock error: %s", c->err.text);
        if (r != 409 && h->failures++ >= h->max_failures)
            return fail(c, "Lock error: %s", c->err.text);
        if (r == 409 && flag_on(c, "early-return")) {
            log_verbose(c, "The lock is held by another process");
            return -1;
        }
        pause_for(r == 409 ? wait : RETRY_DELAY);
    }
    h->failures = 0;
    return 0;
}

/* Returns false if the lock is lost. Server errors are tolerated until the TTL or the retries run
 * out. */
static bool renew_lock(struct lock_state *h)
{
    struct variable *out;
    int r = var_send(h->c, "PUT", var_url(h->c, h->v->path, "?lock-renew"), h->v, &out);
    if (r == 0) {
        h->renewed = now_mono();
        h->failures = 0;
        return true;
    }
    return (r < 0 || r >= 500) && h->failures++ < h->max_failures &&
           now_mono() - h->renewed < h->ttl;
}

static int release_lock(struct lock_state *h)
{
    struct variable *out, bare = {.path = h->v->path, .ns = h->v->ns, .lock = h->v->lock};
    log_verbose(h->c, "Releasing the lock");
    int r = var_send(h->c, "PUT", var_url(h->c, h->v->path, "?lock-release"), &bare, &out);
    return r ? fail(h->c, "Lock error: lock release: %s", h->c->err.text) : 0;
}

/* --- the child process --- */

static pid_t start_child(struct cli *c, const char **args)
{
    const char *text = args[0], *shell = getenv("SHELL");
    bool with_shell = !flag_text(c, "shell") || flag_on(c, "shell");
    for (int i = 1; with_shell && args[i]; i++)
        text = arena_printf(c->arena, "%s %s", text, args[i]);
    shell = isempty(shell) ? "/bin/sh" : shell;
    pid_t pid = fork();
    if (pid != 0)
        return pid;
    if (with_shell)
        execl(shell, shell, "-c", text, (char *)NULL);
    else
        execvp(args[0], (char *const *)(uintptr_t)args);
    fprintf(stderr, "%s: %s\n", with_shell ? shell : args[0], strerror(errno));
    _exit(127);
}

/* Renews the lock until the child exits, and terminates the child if the lock is lost. */
static int supervise_child(struct lock_state *h, pid_t pid)
{
    cleanup_fd int fd = pidfd_open(pid, 0);
    struct pollfd end = {.fd = fd, .events = POLLIN};
    bool held = true;
    int status = 0;
    while (poll(&end, 1, (int)((h->failures ? RETRY_DELAY : h->ttl / 2) / NSEC_MSEC)) <= 0) {
        if (errno == EINTR && held && now_mono() - h->renewed < h->ttl / 2)
            continue;
        if (!held) {
            (void)kill(pid, SIGKILL);
        } else if (!(held = renew_lock(h))) {
            fprintf(stderr, "Lock error: the lock was lost: %s\n", h->c->err.text);
            (void)kill(pid, SIGTERM);
            h->ttl = h->v->lock->delay; /* After the delay, another process may get the lock. */
        }
    }
    while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
        ;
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
    struct lock_state h = {.c = c, .max_failures = 5};
    const char *retries = flag_text(c, "max-retry");
    int first = 0;
    if (!isempty(retries) && parse_i64(str_of(retries), &h.max_failures) < 0)
        return fail(c, "-max-retry must be a number, found \"%s\"", retries);
    if (read_args(c, &h.v, &first))
        return 1;
    if (!h.v->lock) {
        h.v->lock = arena_new_of(c->arena, struct variable_lock);
        h.v->lock->ttl = h.v->lock->delay = 15 * NSEC_SEC;
    }
    if (set_duration(c, "ttl", &h.v->lock->ttl) || set_duration(c, "delay", &h.v->lock->delay))
        return 1;
    int r = wait_for_lock(&h);
    if (r)
        return r < 0 ? 0 : r;
    log_verbose(c, "Variable locked");
    signal(SIGINT, forward_signal);
    signal(SIGTERM, forward_signal);
    child = start_child(c, c->args + first);
    if (child < 0) {
        (void)release_lock(&h);
        return fail(c, "Lock error: %s", strerror(errno));
    }
    return supervise_child(&h, child);
}

static const struct flag_def lock_flags[] = {
    {"ttl", FLAG_TEXT, "<duration>",
     "Time after which the lock expires unless renewed (default 15s)"},
    {"delay", FLAG_TEXT, "<duration>", "Time before an expired lock is available (default 15s)"},
    {"max-retry", FLAG_TEXT, "<number>", "Maximum consecutive retries after errors (default 5)"},
    {"early-return", FLAG_BOOL, NULL, "Exit with 0 immediately if the lock is already held"},
    {"backoff", FLAG_TEXT, "<duration>", "Delay between attempts (default 1.1 times the TTL)"},
    {"shell", FLAG_BOOL, NULL, "Run the command with $SHELL -c (default true)"},
    {"verbose", FLAG_BOOL, NULL, "Report progress on standard error"},
    {NULL},
};

const struct cli_command var_lock_commands[] = {
    {"var lock", "<path> | @<file> [@<file>] <command>...", 2, -1, lock_flags, run_lock,
     .flags_first = true, .synopsis = "Run a command while holding a lock",
     .help = "Waits for the lock of a variable, runs a command, and releases the lock when the "
             "command exits. The command is terminated if the lock is lost. The variable's items "
             "are kept. Options must come before the path.",
     .example = "nomad var lock -ttl=30s locks/backup ./backup.sh"},
    {NULL},
};
