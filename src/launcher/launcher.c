// SPDX-License-Identifier: Apache-2.0
/* Becomes a task: reads command, environment and sandbox from the memfd on descriptor 0, puts
 * /dev/null there and executes the command, so that nothing of ours stays in the task's cgroup.
 * Format and exit statuses: systemd/launch_format.h. Static, without options. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "launcher/launcher.h"
#include "relay/notify_fd.h"

static void read_full(void *p, size_t n)
{
    for (size_t done = 0; done < n;) {
        ssize_t r = read(0, (char *)p + done, n - done);
        if (r < 0 && errno == EINTR)
            continue;
        if (r <= 0)
            fail(LAUNCH_EXIT_BAD_INPUT, "reading the command", "", r < 0 ? errno : ENODATA);
        done += (size_t)r;
    }
}

/* Next NUL-terminated text; ends the process where the input is cut short. */
static char *next_text(char **at, char *end)
{
    char *start = *at, *nul = start < end ? memchr(start, '\0', (size_t)(end - start)) : NULL;
    if (!nul)
        fail(LAUNCH_EXIT_BAD_INPUT, "reading the command", "", EBADMSG);
    *at = nul + 1;
    return start;
}

static char **next_list(char **at, char *end, uint32_t n)
{
    char **v = (size_t)n > (size_t)(end - *at) ? NULL : calloc((size_t)n + 1, sizeof(*v));
    if (!v)
        fail(LAUNCH_EXIT_BAD_INPUT, "reading the command", "", ENOMEM);
    for (uint32_t i = 0; i < n; i++)
        v[i] = next_text(at, end);
    return v;
}

static void reset_signals(void)
{
    sigset_t none;
    for (int i = 1; i < NSIG; i++)
        signal(i, SIG_DFL);
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
}

static void allow_files(void)
{
    struct rlimit l;
    if (getrlimit(RLIMIT_NOFILE, &l) < 0 || l.rlim_cur >= LAUNCH_FILES)
        return;
    l.rlim_cur = l.rlim_max < LAUNCH_FILES ? l.rlim_max : LAUNCH_FILES;
    (void)setrlimit(RLIMIT_NOFILE, &l);
}

static const char *task_path(char **env)
{
    for (; *env; env++)
        if (strncmp(*env, "PATH=", 5) == 0)
            return *env + 5;
    return "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
}

static int open_null(void)
{
    int p[2], fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
    if (fd < 0 &&
        pipe2(p, O_CLOEXEC) == 0) { /* a root without /dev: an empty pipe reads the same */
        close(p[1]);
        fd = p[0];
    }
    return fd;
}

/* The memfd must not reach the task, but is needed to report a failure: it moves up, close-on-exec.
 */
static int replace_input(int by)
{
    int kept = fcntl(0, F_DUPFD_CLOEXEC, 3);
    if (kept < 0 || by < 0 || dup2(by, 0) < 0)
        fail(LAUNCH_EXIT_BAD_INPUT, "preparing the standard input", "", errno);
    return kept;
}

/* Tries each directory of PATH like execvp(3), without its shell fallback. `full` receives the last
 * path that was tried. */
static int exec_in_path(const char *name, char **argv, char **env, char full[PATH_MAX])
{
    int error = ENOENT;
    for (const char *p = task_path(env);;) {
        size_t n = strcspn(p, ":");
        int len = snprintf(full, PATH_MAX, "%.*s%s%s", (int)n, p, n ? "/" : "./", name);
        if (len > 0 && (size_t)len < PATH_MAX)
            execve(full, argv, env);
        if (errno != ENOENT && errno != ENOTDIR && errno != ENAMETOOLONG)
            error = errno;
        if (error != ENOENT && error != EACCES)
            return error;
        if (!p[n])
            return error;
        p += n + 1;
    }
}

static struct launch_mount *next_mounts(char **at, char *end, uint32_t n)
{
    struct launch_mount *v =
        (size_t)n > (size_t)(end - *at) ? NULL : calloc((size_t)n + 1, sizeof(*v));
    if (!v)
        fail(LAUNCH_EXIT_BAD_INPUT, "reading the command", "", ENOMEM);
    for (uint32_t i = 0; i < n; i++) {
        v[i].kind = next_text(at, end);
        v[i].source = next_text(at, end);
        v[i].target = next_text(at, end);
    }
    return v;
}

static struct launch_input read_input(void)
{
    struct launch_input in;
    read_full(&in.h, sizeof(in.h));
    if (in.h.magic != LAUNCH_MAGIC || in.h.size > LAUNCH_MAX_SIZE || in.h.argc == 0)
        fail(LAUNCH_EXIT_BAD_INPUT, "reading the command", "", EPROTO);
    char *at = malloc((size_t)in.h.size + 1), *end = at + in.h.size;
    if (!at)
        fail(LAUNCH_EXIT_BAD_INPUT, "reading the command", "", ENOMEM);
    read_full(at, in.h.size);
    in.cwd = next_text(&at, end);
    in.path = next_text(&at, end);
    in.root = next_text(&at, end);
    in.mounts = next_mounts(&at, end, in.h.n_mounts);
    in.argv = next_list(&at, end, in.h.argc);
    in.env = next_list(&at, end, in.h.envc);
    return in;
}

static _Noreturn void become(const struct launch_input *in, int input)
{
    int kept = replace_input(input), error;
    const char *program = *in->path ? in->path : in->argv[0];
    char full[PATH_MAX] = "";
    if (strchr(program, '/')) {
        execve(program, in->argv, in->env);
        error = errno;
    } else {
        error = exec_in_path(program, in->argv, in->env, full);
    }
    dup2(kept, 0);
    fail_exec(program, *full ? full : program, error);
}

int main(int argc __attribute__((unused)), char **argv)
{
    struct launch_input in = read_input();
    const uint32_t flags = in.h.flags;
    const bool is_isolated = flags & (LAUNCH_FLAG_SANDBOX | LAUNCH_FLAG_JOIN);
    if (is_isolated)
        host_files_seal_program(argv);
    if (flags & LAUNCH_FLAG_SOCKETS)
        listen_fds_receive();
    if (flags & LAUNCH_FLAG_JOIN)
        session_join();
    if (flags & LAUNCH_FLAG_OWN_PIDS)
        main_pid_move(CLONE_NEWPID);
    if (flags & LAUNCH_FLAG_SANDBOX)
        sandbox_enter(&in);
    if (flags & LAUNCH_FLAG_HOST_VIEW)
        host_view_enter(&in);
    int input = flags & LAUNCH_FLAG_SESSION      ? session_streams(flags)
                : flags & LAUNCH_FLAG_KEEP_INPUT ? 0
                                                 : open_null();
    if (*in.cwd && chdir(in.cwd) < 0)
        fail(LAUNCH_EXIT_CHDIR, "entering", in.cwd, errno);
    if (flags & LAUNCH_FLAG_RESET_SIGNALS) {
        reset_signals();
        umask(022);
    }
    if (flags & LAUNCH_FLAG_MORE_FILES)
        allow_files();
    listen_fds_set_pid(in.env);
    main_pid_wait();
    syscall_filter_install((is_isolated && !sandbox_may_mount(&in) ? FILTER_SANDBOX : 0) |
                           (flags & LAUNCH_FLAG_KEEP_PROJECTS ? FILTER_PROJECTS : 0));
    if (is_isolated)
        sandbox_drop_caps(in.h.caps);
    become(&in, input);
}
