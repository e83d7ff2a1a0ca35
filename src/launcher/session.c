// SPDX-License-Identifier: Apache-2.0
/* A session beside a running task (`alloc exec`). Descriptor 1 is a socket to the agent. First come
 * the task's namespaces, if it has its own; then go the agent's ends of the standard streams. They
 * are made here, as the task's user and with its /dev: so /dev/stdout can be opened, and `tty`
 * knows its name. */
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <termios.h>

#include "launcher/launcher.h"
#include "relay/fd_pass.h"

static _Noreturn void cannot(const char *what, const char *which)
{
    fail(LAUNCH_EXIT_SANDBOX, what, which, errno);
}

/* The PID namespace comes first: it takes a new process, which then joins the others. */
void session_join(void)
{
    char name[16];
    int fd;
    for (size_t i = 0; i < LAUNCH_NAMESPACES; i++) {
        int r = fd_pass_receive(1, name, sizeof(name), &fd);
        if (r <= 0 || fd < 0)
            fail(LAUNCH_EXIT_BAD_INPUT, "receiving the task's namespaces", "", r < 0 ? -r : EPROTO);
        if (setns(fd, 0) < 0)
            cannot("joining the task's namespace", name);
        close(fd);
        if (i == 0)
            main_pid_move(0);
    }
}

static void give(const char *name, int fd)
{
    int r = fd_pass_send(1, NULL, name, fd);
    if (r < 0)
        fail(LAUNCH_EXIT_SANDBOX, "giving the agent", name, -r);
}

static int open_terminal(bool raw)
{
    int locked = 0, master = open("/dev/ptmx", O_RDWR | O_NOCTTY | O_CLOEXEC);
    if (master < 0 || ioctl(master, TIOCSPTLCK, &locked) < 0)
        cannot("opening", "a terminal");
    int fd = ioctl(master, TIOCGPTPEER, O_RDWR | O_NOCTTY | O_CLOEXEC);
    if (fd < 0)
        cannot("opening", "a terminal");
    struct termios mode;
    if (raw &&
        tcgetattr(fd, &mode) == 0) { /* Input can arrive as soon as the agent has the master. */
        cfmakeraw(&mode);
        (void)tcsetattr(fd, TCSANOW, &mode);
    }
    give(LAUNCH_STREAM_TERMINAL, master);
    setsid();
    if (ioctl(fd, TIOCSCTTY, 0) < 0 || dup2(fd, 1) < 0 || dup2(fd, 2) < 0)
        cannot("using", "the terminal");
    return fd;
}

static int open_pipes(void)
{
    int in[2], out[2], err[2];
    if (pipe2(in, O_CLOEXEC) < 0 || pipe2(out, O_CLOEXEC) < 0 || pipe2(err, O_CLOEXEC) < 0)
        cannot("making", "pipes");
    give(LAUNCH_STREAM_IN, in[1]);
    give(LAUNCH_STREAM_OUT, out[0]);
    give(LAUNCH_STREAM_ERR, err[0]);
    if (dup2(out[1], 1) < 0 || dup2(err[1], 2) < 0)
        cannot("using", "the pipes");
    return in[0];
}

int session_streams(uint32_t flags)
{
    return flags & LAUNCH_FLAG_TERMINAL ? open_terminal(flags & LAUNCH_FLAG_RAW_TERMINAL)
                                        : open_pipes();
}
