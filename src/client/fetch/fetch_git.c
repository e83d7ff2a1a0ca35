// SPDX-License-Identifier: Apache-2.0
/* Repositories, by the git program. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <sys/wait.h>

#include "client/fetch/parts.h"

struct git_command {
    const char *argv[24];
    size_t n;
};

static void add(struct git_command *c, const char *arg)
{
    assert(c->n + 1 < ARRAY_LEN(c->argv));
    c->argv[c->n++] = arg;
}

/* The last line that says what is wrong. */
static void take_reason(const char *text, char *ret, size_t cap)
{
    for (const char *p = text; *p; p += strcspn(p, "\n"), p += *p == '\n')
        if (has_prefix(p, "fatal: ") || has_prefix(p, "error: "))
            snprintf(ret, cap, "%.*s", (int)strcspn(p, "\n"), p);
}

/* What it prints, until it ends or the time is up. */
static int wait_for(pid_t pid, int out, nsec_t end, struct err *err)
{
    cleanup_buf struct buf text = {0};
    char reason[512] = "git failed without a word";
    struct pollfd p = {.fd = out, .events = POLLIN};
    bool late = false;
    int status;
    for (;;) {
        nsec_t left = end ? end - now_mono() : NSEC_HOUR;
        if ((late = left <= 0))
            break;
        if (poll(&p, 1, (int)(left / NSEC_MSEC) + 1) <= 0)
            continue;
        char *to = buf_reserve(&text, 4096);
        ssize_t n = to ? read(out, to, 4096) : 0;
        if (n <= 0)
            break;
        text.n += (size_t)n;
        text.p[text.n] = 0;
        if (text.n > 65536)
            buf_consume(&text, text.n - 8192);
    }
    if (late)
        kill(pid, SIGKILL);
    if (waitpid(pid, &status, 0) < 0)
        return err_errno(err, -errno, "git");
    if (late)
        return err_set(err, -EHOSTUNREACH, "git took too long");
    if (WIFEXITED(status) && WEXITSTATUS(status) == 0)
        return 0;
    take_reason(nonull(text.p), reason, sizeof(reason));
    bool nobody = strstr(reason, "unable to access") || strstr(reason, "early EOF");
    return err_set(err, nobody ? -EHOSTUNREACH : -EREMOTEIO, "%s", reason);
}

static int run(struct git_command *c, nsec_t end, struct err *err)
{
    /* Nobody is there to ask for a password, and a repository may not name other ways to fetch. */
    setenv("GIT_TERMINAL_PROMPT", "0", 1);
    setenv("GIT_ALLOW_PROTOCOL", "https:http", 1);
    setenv("HOME", "/nonexistent", 1);
    setenv("LC_ALL", "C", 1);
    posix_spawn_file_actions_t actions;
    int fds[2];
    pid_t pid;
    add(c, NULL);
    if (pipe2(fds, O_CLOEXEC) < 0)
        return err_errno(err, -errno, "pipe");
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_addopen(&actions, 0, "/dev/null", O_RDONLY, 0);
    posix_spawn_file_actions_adddup2(&actions, fds[1], 1);
    posix_spawn_file_actions_adddup2(&actions, fds[1], 2);
    int r = posix_spawnp(&pid, "git", &actions, NULL, (char *const *)c->argv, environ);
    posix_spawn_file_actions_destroy(&actions);
    close(fds[1]);
    cleanup_fd int out = fds[0];
    if (r == ENOENT)
        return err_set(err, -EOPNOTSUPP, "the git program is not installed on this node");
    return r ? err_errno(err, -r, "git") : wait_for(pid, out, end, err);
}

static bool is_commit(const char *ref)
{
    size_t n = strspn(nonull(ref), "0123456789abcdef");
    return n >= 7 && n <= 40 && !ref[n];
}

int fetch_git(const struct fetch_spec *s, const char *dir, struct err *err)
{
    nsec_t end = s->timeout > 0 ? now_mono() + s->timeout : 0;
    char depth[32];
    struct git_command clone = {.n = 0}, checkout = {.n = 0};
    add(&clone, "git");
    if (s->insecure) {
        add(&clone, "-c");
        add(&clone, "http.sslVerify=false");
    }
    add(&clone, "clone");
    add(&clone, "--recurse-submodules");
    snprintf(depth, sizeof(depth), "--depth=%lld", (long long)s->depth);
    if (s->depth > 0 && !is_commit(s->ref))
        add(&clone, depth);
    if (!isempty(s->ref) && !is_commit(s->ref)) {
        add(&clone, "--branch");
        add(&clone, s->ref);
    }
    add(&clone, "--");
    add(&clone, s->url);
    add(&clone, dir);
    int r = run(&clone, end, err);
    if (r < 0 || !is_commit(s->ref))
        return r;
    const char *const words[] = {"git",  "-C", dir, "checkout", "--recurse-submodules",
                                 s->ref, "--"};
    for (size_t i = 0; i < ARRAY_LEN(words); i++)
        add(&checkout, words[i]);
    return run(&checkout, end, err);
}
