// SPDX-License-Identifier: Apache-2.0
#include "cli/var_supervisor.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/process_tree.h"
#include "cli/var_lease.h"

/* Processes that outlive the command, such as the `tee` of a process substitution, get a moment to
 * finish before SIGTERM, and a grace period before SIGKILL. */
#define LEFTOVER_LINGER NSEC_SEC
#define LEFTOVER_GRACE (5 * NSEC_SEC)
#define KILL_INTERVAL (20 * NSEC_MSEC)
#define NEVER INT64_MAX

/* A message to the supervisor has either a signal to forward or a new deadline. */
struct request {
    int signal;
    pid_t signalled_group; /* The terminal has sent the signal to this process group, or it is 0. */
    struct supervisor_deadline deadline;
};

/* The state of the supervisor process. */
struct supervision {
    int socket, signals, timer;
    pid_t command; /* It is 0 once the command has been reaped. */
    struct supervisor_deadline lease;
    struct supervisor_deadline own; /* It is set when the command or the caller has exited. */
    bool sent_term;
    bool is_stopping; /* A signal has been forwarded, so the processes may take their time. */
    struct notified_processes notified;
    nsec_t notify_at; /* The processes that outlive the command get SIGTERM then. */
    struct supervisor_report report;
};

/* ---- the supervisor process ---- */

static void send_report(const struct supervision *s)
{
    (void)send(s->socket, &s->report, sizeof(s->report), MSG_DONTWAIT | MSG_NOSIGNAL);
}

static void raise_flag(struct supervision *s, bool *flag)
{
    if (*flag)
        return;
    *flag = true;
    send_report(s);
}

static void end_after(struct supervision *s, nsec_t linger, nsec_t grace)
{
    const nsec_t at = lease_clock() + linger;
    s->own.terminate_at = MIN(s->own.terminate_at, at);
    s->own.kill_at = MIN(s->own.kill_at, at + grace);
}

static void forward_to_command(struct supervision *s, const struct request *request)
{
    s->is_stopping = true;
    vec_free(&s->notified.pids);
    if (process_tree_forward(request->signal, request->signalled_group, &s->notified) < 0 &&
        s->command)
        (void)kill(s->command, request->signal);
}

/* Ends the processes that outlive the command, and returns the time of the next call. After a
 * forwarded signal, only those that have missed it get SIGTERM, and they have no time limit. */
static nsec_t end_leftovers(struct supervision *s)
{
    if (lease_clock() < s->notify_at)
        return s->notify_at;
    if (s->is_stopping)
        (void)process_tree_forward(SIGTERM, 0, &s->notified);
    else if (!s->sent_term) /* Otherwise the command was a shell that died of that signal. */
        end_after(s, 0, LEFTOVER_GRACE);
    s->notify_at = s->is_stopping ? lease_clock() + LEFTOVER_LINGER : NEVER;
    return s->notify_at;
}

static void read_requests(struct supervision *s)
{
    struct request request;
    ssize_t n;
    while ((n = recv(s->socket, &request, sizeof(request), MSG_DONTWAIT)) == sizeof(request))
        if (request.signal)
            forward_to_command(s, &request);
        else if (!s->report.expired || request.deadline.kill_at < s->lease.kill_at)
            s->lease = request.deadline;
    if (s->socket >= 0 && (n >= 0 || errno != EAGAIN)) { /* Nobody renews the lock any more. */
        close(take_fd(&s->socket));
        end_after(s, 0, s->lease.kill_at - s->lease.terminate_at);
    }
}

/* Returns false if no child is left. */
static bool reap_children(struct supervision *s)
{
    struct signalfd_siginfo info;
    int status;
    pid_t pid;
    while (read(s->signals, &info, sizeof(info)) > 0)
        continue;
    while ((pid = waitpid(-1, &status, WNOHANG | __WALL)) > 0)
        if (pid == s->command) {
            s->command = 0;
            s->report.status = status;
            s->notify_at = lease_clock() + LEFTOVER_LINGER;
        }
    return pid == 0;
}

static int signal_tree(const struct supervision *s, int signal)
{
    const int r = process_tree_signal(signal);
    if (s->command && (signal == SIGKILL || (r < 0 && r != -EPERM)))
        (void)kill(s->command, signal);
    return r;
}

/* Sends the signals that are due, and returns the time of the next ones. */
static nsec_t enforce_deadlines(struct supervision *s)
{
    const nsec_t now = lease_clock(), kill_at = MIN(s->lease.kill_at, s->own.kill_at);
    const nsec_t terminate_at = MIN(s->lease.terminate_at, s->own.terminate_at);
    if (now >= s->lease.terminate_at)
        raise_flag(s, &s->report.expired);
    else if (now >= terminate_at && !s->command && !s->sent_term)
        raise_flag(s, &s->report.had_leftovers);
    if (now >= kill_at) {
        const bool failed = signal_tree(s, SIGKILL) < 0;
        if (failed)
            raise_flag(s, &s->report.cannot_kill);
        return now + (failed ? NSEC_SEC : KILL_INTERVAL);
    }
    if (now >= terminate_at && !s->sent_term) {
        s->sent_term = true;
        (void)signal_tree(s, SIGTERM);
        (void)signal_tree(s, SIGCONT); /* A stopped process could not handle the signal. */
    }
    return s->sent_term ? kill_at : terminate_at;
}

/* The timeout of poll() would not include the time in suspend. */
static void wait_for_event(const struct supervision *s, nsec_t until)
{
    const struct itimerspec at = {.it_value = {until / NSEC_SEC, until % NSEC_SEC}};
    struct pollfd fds[] = {{s->socket, POLLIN}, {s->signals, POLLIN}, {s->timer, POLLIN}};
    const bool has_timer = timerfd_settime(s->timer, TFD_TIMER_ABSTIME, &at, NULL) == 0;
    (void)poll(fds, ARRAY_LEN(fds), has_timer ? -1 : (int)(KILL_INTERVAL / NSEC_MSEC));
}

/* The command starts when `gate` is closed, by which time the supervisor has left the session. */
static void exec_command(const char *const *argv, const sigset_t *mask, const int gate[2],
                         pid_t supervisor)
{
    char byte;
    close(gate[1]);
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 || read(gate[0], &byte, 1) != 0 ||
        getppid() != supervisor)
        _exit(127);
    signal(SIGINT, SIG_DFL);
    signal(SIGTERM, SIG_DFL);
    sigprocmask(SIG_SETMASK, mask, NULL);
    execvp(argv[0], (char *const *)(uintptr_t)argv);
    fprintf(stderr, "%s: %s\n", argv[0], strerror(errno));
    _exit(127);
}

/* All signals are blocked. Returns only if the command could not be started. */
static void supervise_command(struct supervision *s, const char *const *argv, const sigset_t *mask)
{
    const pid_t self = getpid();
    sigset_t child_signal;
    int gate[2];
    sigemptyset(&child_signal);
    sigaddset(&child_signal, SIGCHLD);
    (void)prctl(PR_SET_NAME, "lock-supervisor"); /* `killall nomad` must not hit it as well. */
    if (prctl(PR_SET_CHILD_SUBREAPER, 1) < 0 || pipe2(gate, O_CLOEXEC) < 0 ||
        (s->signals = signalfd(-1, &child_signal, SFD_NONBLOCK | SFD_CLOEXEC)) < 0 ||
        (s->timer = timerfd_create(LEASE_CLOCK, TFD_CLOEXEC)) < 0 || (s->command = fork()) < 0)
        return;
    if (s->command == 0)
        exec_command(argv, mask, gate, self);
    (void)setsid();
    if (lease_clock() >= s->lease.terminate_at) { /* The caller was stopped before the start. */
        s->report.expired = true;
        (void)kill(s->command, SIGKILL);
    }
    close(gate[0]);
    close(gate[1]);
    while (reap_children(s)) {
        read_requests(s);
        const nsec_t leftovers_at = end_leftovers(s), deadline = enforce_deadlines(s);
        wait_for_event(s, MIN(leftovers_at, deadline));
    }
    raise_flag(s, &s->report.is_finished);
    _exit(0);
}

/* ---- the caller ---- */

static volatile sig_atomic_t forwarding_fd = -1;

/* NOLINTBEGIN(bugprone-signal-handler): POSIX lets a handler save and restore errno. */
static void forward_signal(int signal, siginfo_t *info, void *context unused_arg)
{
    const int saved = errno;
    const struct request request = {.signal = signal,
                                    .signalled_group = info->si_code == SI_KERNEL ? getpgrp() : 0};
    (void)send(forwarding_fd, &request, sizeof(request), MSG_DONTWAIT | MSG_NOSIGNAL);
    errno = saved;
}
/* NOLINTEND(bugprone-signal-handler) */

int supervisor_start(const char *const *argv, struct supervisor_deadline deadline,
                     struct supervisor *ret)
{
    sigset_t all, mask;
    int pair[2];
    /* The caller inherits the command's processes if the supervisor is killed. */
    if (prctl(PR_SET_CHILD_SUBREAPER, 1) < 0 ||
        socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) < 0)
        return -errno;
    cleanup_fd int ours = pair[0], theirs = pair[1];
    signal(SIGCHLD, SIG_DFL);
    sigfillset(&all);
    sigprocmask(SIG_SETMASK, &all, &mask);
    const pid_t pid = fork();
    if (pid == 0) {
        struct supervision s = {
            .socket = theirs, .lease = deadline, .own = {NEVER, NEVER}, .notify_at = NEVER};
        close(ours);
        supervise_command(&s, argv, &mask);
        fprintf(stderr, "Lock error: cannot start the command: %s\n", strerror(errno));
        _exit(127);
    }
    const int r = pid < 0 ? -errno : 0;
    if (r == 0) {
        *ret = (struct supervisor){.pid = pid, .fd = take_fd(&ours)};
        forwarding_fd = ret->fd;
        const struct sigaction action = {.sa_sigaction = forward_signal,
                                         .sa_flags = SA_SIGINFO | SA_RESTART};
        sigaction(SIGINT, &action, NULL);
        sigaction(SIGTERM, &action, NULL);
    }
    sigprocmask(SIG_SETMASK, &mask, NULL);
    return r;
}

void supervisor_set_deadline(const struct supervisor *s, struct supervisor_deadline deadline)
{
    const struct request request = {.deadline = deadline};
    (void)send(s->fd, &request, sizeof(request), MSG_DONTWAIT | MSG_NOSIGNAL);
}

static void kill_orphans(void)
{
    for (pid_t pid = 0; pid >= 0; pid = waitpid(-1, NULL, WNOHANG | __WALL))
        if (pid == 0) {
            (void)process_tree_signal(SIGKILL);
            (void)poll(NULL, 0, (int)(KILL_INTERVAL / NSEC_MSEC));
        }
}

void supervisor_read(struct supervisor *s)
{
    struct supervisor_report report;
    int status = 0;
    ssize_t n;
    (void)kill(s->pid, SIGCONT); /* A stopped supervisor would miss the deadline. */
    /* If the supervisor has exited with unread requests, ECONNRESET comes before its reports. */
    while ((n = recv(s->fd, &report, sizeof(report), MSG_DONTWAIT)) == sizeof(report) ||
           (n < 0 && errno == ECONNRESET))
        if (n > 0)
            s->report = report;
    if (n < 0 && !s->report.is_finished)
        return;
    while (waitpid(s->pid, &status, 0) < 0 && errno == EINTR)
        continue;
    if (!s->report.is_finished) {
        kill_orphans();
        s->report.is_finished = true;
        s->report.status = status;
    }
    signal(SIGINT, SIG_DFL);
    signal(SIGTERM, SIG_DFL);
    close(take_fd(&s->fd));
    (void)prctl(PR_SET_CHILD_SUBREAPER, 0);
}
