// SPDX-License-Identifier: Apache-2.0
/* `alloc exec`: a command in a running container. Between the streams that the agent reads and
 * those of dockerd, bytes are only passed on. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/write.h"
#include "drivers/docker/attendant.h"
#include "drivers/docker/engine.h"
#include "drivers/docker/frames.h"
#include "model/json.h"

#define CALL_TIMEOUT NSEC_MIN
#define NO_EXIT_CODE 255

struct exec {
    struct engine e;
    struct arena *a;
    char id[80];
    bool tty, input_open;
    struct engine_stream s;
    struct frames frames;
    char in[8192];
    struct str pending; /* input that dockerd has not taken yet */
};

static volatile sig_atomic_t resized = 1, ended;

static void on_signal(int sig)
{
    if (sig == SIGWINCH)
        resized = 1;
    else
        ended = 1;
}

static int call(struct exec *x, const char *method, const char *what, struct str body,
                struct val *ret, struct err *err)
{
    cleanup_buf struct buf b = {0};
    int r =
        engine_call(&x->e, method, arena_printf(x->a, "/exec/%s/%s", x->id, what), body, &b, err);
    return r >= 200 && r < 300 && ret ? val_from_json(x->a, buf_str(&b), ret, err) : r;
}

static int create(struct exec *x, const char *container, char **command, struct err *err)
{
    cleanup_buf struct buf b = {0}, answer = {0};
    struct json_writer w = json_writer(&b, 0);
    static const char *const streams[] = {"AttachStdin", "AttachStdout", "AttachStderr"};
    struct val v;
    jw_obj_begin(&w);
    for (size_t i = 0; i < ARRAY_LEN(streams); i++) {
        jw_key(&w, streams[i]);
        jw_bool(&w, true);
    }
    jw_key(&w, "Tty");
    jw_bool(&w, x->tty);
    jw_key(&w, "Env");
    jw_arr_begin(&w);
    for (char **entry = environ; *entry; entry++)
        if (has_prefix(*entry, DOCKER_EXEC_ENV_PREFIX))
            jw_str(&w, *entry + strlen(DOCKER_EXEC_ENV_PREFIX));
    jw_arr_end(&w);
    jw_key(&w, "Cmd");
    jw_arr_begin(&w);
    for (; *command; command++)
        jw_str(&w, *command);
    jw_arr_end(&w);
    jw_obj_end(&w);
    int r = engine_call(&x->e, "POST", arena_printf(x->a, "/containers/%s/exec", container),
                        buf_str(&b), &answer, err);
    if (r != 201)
        return r < 0 ? r : -EIO;
    r = val_from_json(x->a, buf_str(&answer), &v, err);
    const struct val *id = r == 0 ? val_get(v, str_of("Id")) : NULL;
    if (!id || id->type != VAL_STR)
        return err_set(err, -EBADMSG, "%s's answer has no id", engine_name(&x->e));
    snprintf(x->id, sizeof(x->id), "%s", id->s.p);
    return 0;
}

static int start(struct exec *x, struct err *err)
{
    const struct engine_request q = {.method = "POST",
                                     .path = arena_printf(x->a, "/exec/%s/start", x->id),
                                     .body = str_of(x->tty ? "{\"Tty\":true}" : "{\"Tty\":false}"),
                                     .upgrade = true};
    int r = engine_open(&x->e, &q, &x->s, err);
    return r < 0 ? r : r == 101 || r == 200 ? 0 : -EIO;
}

/* The agent has set the size of our terminal; the one in the container follows. */
static void resize(struct exec *x)
{
    struct winsize size;
    char what[64];
    resized = 0;
    if (!x->tty || ioctl(0, TIOCGWINSZ, &size) < 0 || size.ws_row == 0)
        return;
    snprintf(what, sizeof(what), "resize?h=%u&w=%u", size.ws_row, size.ws_col);
    (void)call(x, "POST", what, (struct str){0}, NULL, NULL);
}

static void read_input(struct exec *x)
{
    ssize_t n = read(0, x->in, sizeof(x->in));
    if (n > 0)
        x->pending = str_n(x->in, (size_t)n);
    else if (n == 0 || errno != EINTR) {
        x->input_open = false;
        (void)shutdown(x->s.fd, SHUT_WR);
    }
}

static void send_input(struct exec *x)
{
    ssize_t n = send(x->s.fd, x->pending.p, x->pending.n, MSG_NOSIGNAL);
    if (n > 0)
        x->pending = str_n(x->pending.p + n, x->pending.n - (size_t)n);
    else if (n < 0 && errno != EAGAIN && errno != EINTR)
        x->pending.n = 0; /* the command reads no more */
}

/* False at the end. */
static bool copy_output(struct exec *x)
{
    struct engine now = x->e;
    struct str piece, out;
    int stream = 1, r;
    now.timeout = 1;
    while ((r = engine_read(&now, &x->s, &piece)) > 0) {
        if (x->tty)
            write_all(1, piece);
        while (!x->tty && frames_feed(&x->frames, &piece, &stream, &out) > 0)
            write_all(stream, out);
    }
    return r == -ETIMEDOUT;
}

static void pass(struct exec *x)
{
    bool more = copy_output(x); /* what came with the answer's head */
    while (more && !ended) {
        if (resized)
            resize(x);
        struct pollfd p[] = {
            {.fd = x->s.fd, .events = (short)(POLLIN | (x->pending.n ? POLLOUT : 0))},
            {.fd = x->input_open && !x->pending.n ? 0 : -1, .events = POLLIN},
        };
        if (poll(p, 2, -1) < 0)
            continue;
        if (p[1].revents)
            read_input(x);
        if (p[0].revents & POLLOUT)
            send_input(x);
        if (p[0].revents & ~POLLOUT)
            more = copy_output(x);
    }
}

/* The command has ended, or whoever wanted it has gone, and then it goes, too. */
static int finish(struct exec *x)
{
    struct val v;
    /* The PID comes from a rootless podman, so it is signalled with that user's rights. */
    if (x->e.user && setuid(x->e.user) < 0)
        return NO_EXIT_CODE;
    for (int tries = 0; tries < 100; tries++) {
        if (call(x, "GET", "json", (struct str){0}, &v, NULL) != 0)
            break;
        const struct val *running = val_get(v, str_of("Running")),
                         *code = val_get(v, str_of("ExitCode")), *pid = val_get(v, str_of("Pid"));
        if (running && !running->b)
            return code && code->type == VAL_INT ? (int)code->i : NO_EXIT_CODE;
        if (ended && pid && pid->type == VAL_INT && pid->i > 1) {
            (void)kill(-(pid_t)pid->i, SIGKILL); /* runc gives the command a process group. */
            (void)kill((pid_t)pid->i, SIGKILL);
        }
        poll(NULL, 0, 50);
    }
    return NO_EXIT_CODE;
}

int exec_run(const char *socket, const char *container, bool tty, char **command)
{
    struct err err = {0};
    const struct sigaction s = {.sa_handler = on_signal};
    static struct exec x;
    x = (struct exec){.e = {.socket = socket, .timeout = CALL_TIMEOUT},
                      .a = arena_new(0),
                      .tty = tty,
                      .input_open = true,
                      .s.fd = -1};
    (void)sigaction(SIGWINCH, &s, NULL);
    (void)sigaction(SIGHUP, &s, NULL);
    (void)sigaction(SIGTERM, &s, NULL);
    int r = x.a ? create(&x, container, command, &err) : -ENOMEM;
    if (r == 0)
        r = start(&x, &err);
    if (r < 0) {
        dprintf(2, "nomad: %s%s", err.text, tty ? "\r\n" : "\n");
        return NO_EXIT_CODE;
    }
    pass(&x);
    return finish(&x);
}
