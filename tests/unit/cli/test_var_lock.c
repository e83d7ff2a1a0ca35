// SPDX-License-Identifier: Apache-2.0
/* Tests `nomad var lock` with real processes and an agent that fails in many ways. The agent is the
 * test's own loop. All processes of the command hold a pipe open, so its end shows that they are
 * gone. The scenarios wait for real TTLs, and therefore run side by side. */
#include <arpa/inet.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/cli.h"
#include "cli/var_lease.h"
#include "tests/unit/cmocka_all.h"

#define TTL (4 * NSEC_SEC)
#define DELAY (4 * NSEC_SEC)
#define HANG (20 * NSEC_SEC)
/* One child has its own session and no parent, and all ignore SIGTERM. They end by themselves in
 * case the test fails. */
#define STUBBORN "trap '' TERM; (setsid sh -c \"echo $PPID; exec sleep 25\" &); sleep 25 & "

/* The shell that `var lock` starts remains as the program's parent. The program's child reports the
 * start, because it has the program's handlers and loses a signal until it first runs. */
#define PROGRAM(trap) "sh -c 'trap \"" trap "\" INT TERM; (echo $PPID; exec sleep 25) & wait'; true"
#define EXPORTED_ID "exported"

enum fault {
    NO_FAULT,
    FROZEN,
    GARBAGE,
    NOT_FOUND,
    CONFLICT,
    FIRST_RESPONSE_LOST,
    OUTAGE, /* It swallows the requests for half a TTL, from the first renewal on. */
};

struct scenario {
    const char *name, *command;
    enum fault fault;
    int signal;           /* It is sent once the command runs. */
    bool hits_supervisor; /* Otherwise the signal goes to the process group of `var lock`. */
    bool hits_cli_only;   /* Or to that process alone. */
    int exit_code;        /* -1 means that `var lock` is killed. */
    bool releases;
    bool has_file;     /* The variable comes from a file that has a lock ID. */
    bool says_done;    /* A process of the command must get to print "done". */
    int delay_seconds; /* It replaces DELAY unless it is 0. */
};

static const struct scenario scenarios[] = {
    {"a frozen agent", STUBBORN "wait", FROZEN, .exit_code = 1},
    {"status 200 with garbage", STUBBORN "wait", GARBAGE, .exit_code = 1},
    {"another holder", STUBBORN "wait", CONFLICT, .exit_code = 1},
    {"SIGKILL", STUBBORN "wait", .signal = SIGKILL, .hits_cli_only = true, .exit_code = -1},
    {"SIGKILL to the group", STUBBORN "wait", .signal = SIGKILL, .exit_code = -1},
    {"SIGSTOP to the group", STUBBORN "wait", .signal = SIGSTOP, .exit_code = 1},
    {"a killed supervisor", STUBBORN "wait", .signal = SIGKILL, .hits_supervisor = true,
     .exit_code = 1, .releases = true},
    {"a stopped supervisor", STUBBORN "wait", FROZEN, SIGSTOP, true, .exit_code = 1},
    {"leftover children", "(setsid sleep 25 &); sleep 25 & exit 0", .releases = true},
    {"a forwarded SIGTERM", "trap 'exit 0' TERM; (echo $PPID; exec sleep 25) & wait",
     .signal = SIGTERM, .hits_cli_only = true, .releases = true},
    {"a slow shutdown below a shell", PROGRAM("kill \\$!; sleep 7 && echo done"), .signal = SIGTERM,
     .hits_cli_only = true, .exit_code = 1, .releases = true, .says_done = true},
    {"SIGINT below a shell", PROGRAM("kill \\$!; echo done"), .signal = SIGINT,
     .hits_cli_only = true, .exit_code = 1, .releases = true, .says_done = true},
    {"a command that stops its own children",
     "trap 'wait $! && echo done' TERM; sleep 3 & echo $PPID; wait; true", .signal = SIGTERM,
     .hits_cli_only = true, .releases = true, .says_done = true},
    {"a slow shutdown after the loss of the lock", PROGRAM("kill \\$!; sleep 7 && echo done"),
     CONFLICT, .exit_code = 1, .says_done = true, .delay_seconds = 30},
    {"an exported lock", "true", .releases = true, .has_file = true},
    {"a lost response", "true", FIRST_RESPONSE_LOST, .releases = true},
    {"a silent outage", "sleep 6", OUTAGE, .releases = true},
    {"a proxy's 404", "sleep 6", NOT_FOUND, .releases = true},
};

struct agent {
    const struct scenario *scenario;
    char holder[64];
    nsec_t renewed_at, outage_from;
    bool is_released;
};

static int delay_seconds(const struct scenario *s)
{
    return s->delay_seconds ?: (int)(DELAY / NSEC_SEC);
}

static void send_response(int fd, int status, const char *body)
{
    char text[512];
    const int n = snprintf(text, sizeof(text), "HTTP/1.0 %d X\r\nContent-Length: %zu\r\n\r\n%s",
                           status, strlen(body), body);
    (void)send(fd, text, (size_t)n, MSG_NOSIGNAL);
    close(fd);
}

static bool is_in_outage(struct agent *a)
{
    /* If a busy machine delays the first renewal, the outage must not end later for that. */
    if (!a->outage_from)
        a->outage_from = MIN(now_mono(), a->renewed_at + lease_schedule_of(TTL, DELAY).renew);
    return now_mono() < a->outage_from + TTL / 2;
}

/* A connection without a response stays open until the scenario's process exits. */
static void serve_request(struct agent *a, int fd)
{
    char request[4096] = "", id[64] = "generated", body[256];
    const enum fault fault = a->scenario->fault;
    for (size_t used = 0; !has_suffix(request, "}"); used = strlen(request))
        if (read(fd, request + used, sizeof(request) - 1 - used) <= 0)
            return;
    const char *given = strstr(request, "\"ID\":\"");
    const bool is_first = !*a->holder, releases = strstr(request, "?lock-release");
    const bool has_lapsed = strstr(request, "?lock-renew") && now_mono() > a->renewed_at + TTL;
    if (!given || sscanf(given, "\"ID\":\"%63[^\"]", id) != 1)
        snprintf(id, sizeof(id), "generated-%d", is_first);
    if (is_first)
        snprintf(a->holder, sizeof(a->holder), "%s", id);
    if (!is_first && (fault == FROZEN || (fault == OUTAGE && is_in_outage(a))))
        return;
    if (!is_first && (fault == GARBAGE || (fault == NOT_FOUND && is_in_outage(a)))) {
        send_response(fd, fault == GARBAGE ? 200 : 404, fault == GARBAGE ? "{}" : "no route");
    } else if (!streq(id, a->holder) || has_lapsed || (!is_first && fault == CONFLICT)) {
        send_response(fd, 409, "attempting to modify locked variable");
    } else if (is_first && fault == FIRST_RESPONSE_LOST) {
        a->renewed_at = now_mono();
        close(fd);
    } else {
        a->renewed_at = now_mono();
        a->is_released = releases;
        snprintf(body, sizeof(body),
                 "{\"Path\":\"a\",\"Lock\":{\"ID\":\"%s\",\"TTL\":\"4s\",\"LockDelay\":\"%ds\"}}",
                 id, delay_seconds(a->scenario));
        send_response(fd, 200, body);
    }
}

static int listen_as_agent(void)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof(at);
    char address[64];
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (bind(fd, (struct sockaddr *)&at, size) < 0 || listen(fd, 64) < 0 ||
        getsockname(fd, (struct sockaddr *)&at, &size) < 0)
        abort();
    snprintf(address, sizeof(address), "http://127.0.0.1:%u", ntohs(at.sin_port));
    setenv("NOMAD_ADDR", address, 1);
    return fd;
}

/* The shell opens the FIFO, so that only the command's processes have it. */
static pid_t start_cli(const struct scenario *s, const char *fifo)
{
    char command[512], file[64], delay[32];
    snprintf(delay, sizeof(delay), "-delay=%ds", delay_seconds(s));
    snprintf(command, sizeof(command), "exec >%s; %s", fifo, s->command);
    const char *argv[] = {"nomad", "var", "lock", "-ttl=4s", delay, "-early-return", "a", command};
    const pid_t pid = fork();
    if (pid != 0)
        return pid;
    if (s->has_file) {
        const int fd = memfd_create("variable", 0);
        char link[64];
        snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
        dprintf(fd, "{\"Path\":\"a\",\"Lock\":{\"ID\":\"" EXPORTED_ID "\"}}");
        snprintf(file, sizeof(file), "@%s.json", fifo);
        if (symlink(link, file + 1) < 0)
            abort();
        argv[6] = file;
    }
    setpgid(0, 0);
    setenv("SHELL", "/bin/sh", 1);
    dup2(open("/dev/null", O_WRONLY | O_CLOEXEC), STDERR_FILENO);
    _exit(cli_main(ARRAY_LEN(argv), (char **)(uintptr_t)argv));
}

/* Returns false once all processes of the command have closed the FIFO. */
static bool read_command_output(const struct scenario *s, int fd, pid_t cli, bool *is_done)
{
    char line[32] = "";
    if (read(fd, line, sizeof(line) - 1) <= 0)
        return false;
    *is_done |= has_prefix(line, "done");
    const pid_t parent = (pid_t)strtol(line, NULL, 10);
    if (s->signal && parent > 1)
        kill(s->hits_supervisor ? parent : s->hits_cli_only ? cli : -cli, s->signal);
    return true;
}

/* Returns NULL, or what has gone wrong. */
static const char *run_scenario(const struct scenario *s, const char *fifo)
{
    struct agent agent = {s};
    struct pollfd fds[] = {{listen_as_agent(), POLLIN},
                           {open(fifo, O_RDONLY | O_NONBLOCK | O_CLOEXEC), POLLIN}};
    const pid_t cli = start_cli(s, fifo);
    const nsec_t start = now_mono();
    bool has_exited = false, is_done = false;
    int status = 0;
    while (!has_exited || fds[1].fd >= 0) {
        (void)poll(fds, ARRAY_LEN(fds), 20);
        if (fds[1].revents && !read_command_output(s, fds[1].fd, cli, &is_done)) {
            fds[1].fd = -1;
            if (!has_exited)
                kill(cli, SIGCONT);
        }
        const bool may_pass_on =
            agent.is_released ||
            (agent.renewed_at && now_mono() > agent.renewed_at + TTL + delay_seconds(s) * NSEC_SEC);
        const bool overlaps = fds[1].fd >= 0 && !fds[1].revents && may_pass_on;
        if (overlaps || now_mono() > start + HANG) {
            kill(-cli, SIGKILL);
            return overlaps ? "the command outlived the lock"
                            : "it hangs, or never ran the command";
        }
        if (fds[0].revents)
            serve_request(&agent, accept4(fds[0].fd, NULL, NULL, SOCK_CLOEXEC));
        has_exited = has_exited || waitpid(cli, &status, WNOHANG) == cli;
    }
    if (streq(agent.holder, EXPORTED_ID))
        return "it shares the ID of another holder";
    if (is_done != s->says_done)
        return "the program could not shut down";
    return (WIFEXITED(status) ? WEXITSTATUS(status) : -1) != s->exit_code ? "wrong exit code"
           : agent.is_released != s->releases ? "the lock was wrongly kept or released"
                                              : NULL;
}

static void no_process_outlives_the_lock_and_short_outages_keep_it(void **state)
{
    char directory[] = "/tmp/nomad-lock-XXXXXX", fifo[64];
    pid_t pids[ARRAY_LEN(scenarios)];
    int failures = 0, status;
    assert_non_null(mkdtemp(directory));
    fflush(NULL);
    for (size_t i = 0; i < ARRAY_LEN(scenarios); i++) {
        snprintf(fifo, sizeof(fifo), "%s/%zu", directory, i);
        assert_int_equal(mkfifo(fifo, 0600), 0);
        if ((pids[i] = fork()) != 0)
            continue;
        const char *problem = run_scenario(&scenarios[i], fifo);
        if (problem)
            fprintf(stderr, "%s: %s\n", scenarios[i].name, problem);
        unlink(fifo);
        snprintf(fifo, sizeof(fifo), "%s/%zu.json", directory, i);
        unlink(fifo);
        _exit(problem != NULL);
    }
    for (size_t i = 0; i < ARRAY_LEN(scenarios); i++)
        failures += waitpid(pids[i], &status, 0) < 0 || status != 0;
    rmdir(directory);
    assert_int_equal(failures, 0);
}

static void the_command_is_killed_before_the_lock_can_pass_on(void **state)
{
    static const nsec_t ttls[] = {10 * NSEC_SEC, 15 * NSEC_SEC, NSEC_HOUR, 24 * NSEC_HOUR};
    static const nsec_t delays[] = {1, NSEC_SEC, 6 * NSEC_SEC, 15 * NSEC_SEC, INT64_MAX / 2};
    for (size_t i = 0; i < ARRAY_LEN(ttls) * ARRAY_LEN(delays); i++) {
        const nsec_t ttl = ttls[i % ARRAY_LEN(ttls)], delay = delays[i / ARRAY_LEN(ttls)];
        const struct lease_schedule s = lease_schedule_of(ttl, delay);
        assert_true(s.renew >= NSEC_SEC && s.renew <= ttl / 10);
        assert_true(s.terminate > ttl * 4 / 5 && s.terminate < s.kill);
        assert_true(s.kill <= ttl + delay - NSEC_SEC);
        if (delay >= 6 * NSEC_SEC + ttl / 500)
            assert_true(s.terminate > s.renew + ttl + s.retry);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_process_outlives_the_lock_and_short_outages_keep_it),
        cmocka_unit_test(the_command_is_killed_before_the_lock_can_pass_on),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
