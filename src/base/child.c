// SPDX-License-Identifier: Apache-2.0
#include "base/child.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/write.h"
#include "base/pidfd.h"

enum { SIZE_CHECK_MS = 50, STDERR_MAX = 1 << 20 };

int read_whole_fd(int fd, size_t max, struct buf *out)
{
    struct stat st;
    if (fstat(fd, &st) < 0)
        return -errno;
    if ((uint64_t)st.st_size > max)
        return -EFBIG;
    char *p = buf_reserve(out, (size_t)st.st_size);
    const ssize_t n = p ? pread(fd, p, (size_t)st.st_size, 0) : -1;
    if (n < 0)
        return p ? -errno : -ENOMEM;
    p[n] = '\0';
    out->n += (size_t)n;
    return 0;
}

static int open_stream(bool keep)
{
    return keep ? memfd_create("nomad-child", MFD_CLOEXEC) : open("/dev/null", O_RDWR | O_CLOEXEC);
}

static int spawn_child(const struct child_spec *spec, const int fds[3], pid_t *ret)
{
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attr;
    sigset_t none, all;
    int r = 0;
    sigemptyset(&none);
    sigfillset(&all);
    posix_spawn_file_actions_init(&files);
    for (int i = 0; r == 0 && i < 3; i++)
        r = fds[i] < 0 ? 0 : posix_spawn_file_actions_adddup2(&files, fds[i], i);
    posix_spawnattr_init(&attr);
    posix_spawnattr_setsigmask(&attr, &none);
    posix_spawnattr_setsigdefault(&attr, &all);
    posix_spawnattr_setflags(&attr, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF |
                                        (spec->own_group ? POSIX_SPAWN_SETPGROUP : 0));
    if (r == 0)
        r = posix_spawnp(ret, spec->argv[0], &files, &attr, (char *const *)spec->argv,
                         spec->env ? (char *const *)spec->env : environ);
    posix_spawnattr_destroy(&attr);
    posix_spawn_file_actions_destroy(&files);
    return -r;
}

int child_start(const struct child_spec *spec, struct child *ret, struct err *err)
{
    const bool captures = spec->stderr_mode == CHILD_STDERR_CAPTURE;
    struct child c = {.output_max = spec->output_max, .own_group = spec->own_group};
    cleanup_fd int in = open_stream(spec->input.n > 0);
    cleanup_fd int out = open_stream(spec->output_max > 0);
    cleanup_fd int errors = captures ? open_stream(true) : -1;
    int r = in < 0 || out < 0 || (captures && errors < 0) ? -errno : write_all(in, spec->input);
    if (r == 0 && lseek(in, 0, SEEK_SET) < 0)
        r = -errno;
    const int fds[] = {spec->input_fd > 0 ? spec->input_fd : in, out,
                       spec->stderr_mode == CHILD_STDERR_MERGE ? out : errors};
    if (r == 0)
        r = spawn_child(spec, fds, &c.pid);
    if (r == 0 && (c.pidfd = pidfd_open(c.pid, 0)) < 0) {
        r = -errno;
        (void)kill(c.pid, SIGKILL);
        (void)waitpid(c.pid, NULL, 0);
    }
    if (r < 0)
        return err_errno(err, r, "cannot run %s", spec->argv[0]);
    c.stdout_fd = take_fd(&out);
    c.stderr_fd = take_fd(&errors);
    *ret = c;
    return 0;
}

static bool file_exceeds(int fd, size_t max)
{
    struct stat st;
    return fd >= 0 && fstat(fd, &st) == 0 && (uint64_t)st.st_size > max;
}

static bool wrote_too_much(const struct child *c)
{
    return file_exceeds(c->stdout_fd, c->output_max) || file_exceeds(c->stderr_fd, STDERR_MAX);
}

int child_last_line(struct str text, struct err *err)
{
    while (text.n > 0 && text.p[text.n - 1] == '\n')
        text.n--;
    size_t start = text.n;
    while (start > 0 && text.p[start - 1] != '\n')
        start--;
    while (start < text.n && text.p[start] == ' ')
        start++;
    return err_set(err, -EIO, "%.*s", (int)(text.n - start), text.p + start);
}

static int explain_failure(const struct child *c, struct err *err)
{
    cleanup_buf struct buf text = {0};
    if (WIFSIGNALED(c->status))
        return err_set(err, -EIO, "the program was ended by signal %d", WTERMSIG(c->status));
    if (c->stderr_fd >= 0 && read_whole_fd(c->stderr_fd, STDERR_MAX, &text) == 0 && text.n > 0)
        return child_last_line(buf_str(&text), err);
    return err_set(err, -EIO, "the program exited with status %d", WEXITSTATUS(c->status));
}

int child_finish(struct child *c, struct buf *out, struct err *err)
{
    c->status = W_EXITCODE(255, 0); /* A status that cannot be read must not count as success. */
    const bool running = waitpid(c->pid, &c->status, WNOHANG) == 0;
    if (running) {
        (void)kill(c->own_group ? -c->pid : c->pid, SIGKILL);
        while (waitpid(c->pid, &c->status, 0) < 0 && errno == EINTR)
            ;
    }
    int r = wrote_too_much(c) ? -EFBIG : out ? read_whole_fd(c->stdout_fd, c->output_max, out) : 0;
    if (r < 0)
        err_errno(err, r, "the program's output");
    else if (running)
        r = err_set(err, -ETIMEDOUT, "the program did not end in time");
    else if (c->status != 0)
        r = explain_failure(c, err);
    close(c->pidfd);
    close(c->stdout_fd);
    if (c->stderr_fd >= 0)
        close(c->stderr_fd);
    c->pid = 0;
    return r;
}

int child_run(const struct child_spec *spec, struct buf *out, int *ret_status, struct err *err)
{
    struct child c = {0};
    const nsec_t deadline = spec->timeout ? now_mono() + spec->timeout : INT64_MAX;
    int r = child_start(spec, &c, err);
    if (r < 0)
        return r;
    struct pollfd ends[] = {{.fd = c.pidfd, .events = POLLIN},
                            {.fd = spec->stop_fd > 0 ? spec->stop_fd : -1, .events = POLLIN}};
    while (now_mono() < deadline && !wrote_too_much(&c) && poll(ends, 2, SIZE_CHECK_MS) <= 0)
        ;
    r = child_finish(&c, out, err);
    if (ret_status)
        *ret_status = c.status;
    return r;
}
