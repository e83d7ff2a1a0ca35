// SPDX-License-Identifier: Apache-2.0
#include "client/session/exec_streams.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/ioctl.h>

#include "client/session/pipe_bridge.h"
#include "model/json.h"
#include "relay/fd_pass.h"
#include "systemd/launch_format.h"

#define CHUNK (64 * 1024)
#define BURST 8                 /* chunks before other work of the loop gets its turn */
#define INPUT_HIGH (256 * 1024) /* not read by the command yet: the caller is asked to pause */

struct wire {
    uv_poll_t poll;
    struct exec_streams *s;
    int fd;
};

struct exec_streams {
    uv_loop_t *loop;
    struct rpc_stream *to;
    void (*ended_cb)(void *user);
    void *user;
    struct wire *launcher;     /* until the streams have come */
    struct wire *in, *outs[2]; /* a terminal is both in and outs[0] */
    struct buf input;
    struct exec_tty_size size;
    bool attached, tty, close_input, input_paused, output_paused, drops_output;
};

static void on_wire_closed(uv_handle_t *h)
{
    struct wire *w = container_of((uv_poll_t *)h, struct wire, poll);
    close(w->fd);
    free(w);
}

static struct wire *wire_close(struct wire *w)
{
    if (w)
        uv_close((uv_handle_t *)&w->poll, on_wire_closed);
    return NULL;
}

/* Takes fd, also when it fails. */
static struct wire *wire_open(struct exec_streams *s, int fd)
{
    struct wire *w = fd < 0 ? NULL : calloc(1, sizeof(*w));
    if (!w || fcntl(fd, F_SETFL, O_NONBLOCK) < 0 || uv_poll_init(s->loop, &w->poll, fd) < 0) {
        free(w);
        if (fd >= 0)
            close(fd);
        return NULL;
    }
    w->fd = fd;
    w->s = s;
    return w;
}

bool exec_streams_at_end(const struct exec_streams *s)
{
    return !s->outs[0] && !s->outs[1];
}

int exec_streams_send(struct rpc_stream *to, const struct exec_frame *f)
{
    cleanup_buf struct buf b = {0};
    model_json(&exec_frame_schema, f, &b, 0);
    return b.failed ? -ENOMEM : to->write(to, b.p, b.n);
}

/* ---- output ---- */

static int send_output(const struct wire *w, struct exec_io io)
{
    struct exec_frame f = {0};
    *(w == w->s->outs[1] ? &f.err : &f.out) = &io;
    return exec_streams_send(w->s->to, &f);
}

static void watch_outputs(struct exec_streams *s);

static void output_ended(struct wire *w)
{
    struct exec_streams *s = w->s;
    (void)send_output(w, (struct exec_io){.close = true});
    s->outs[w == s->outs[1]] = wire_close(w);
    if (exec_streams_at_end(s))
        s->ended_cb(s->user);
}

static void on_output(uv_poll_t *h, int status unused_arg, int events unused_arg)
{
    struct wire *w = container_of(h, struct wire, poll);
    struct exec_streams *s = w->s;
    char data[CHUNK];
    for (int i = 0; i < BURST && !s->output_paused; i++) {
        ssize_t n = read(w->fd, data, sizeof(data));
        if (n < 0 && (errno == EAGAIN || errno == EINTR))
            return;
        if (n <= 0) { /* a terminal without a program: EIO */
            output_ended(w);
            return;
        }
        if (s->drops_output)
            return;
        const int r = send_output(w, (struct exec_io){.data = str_n(data, (size_t)n)});
        s->output_paused = r <= 0;
        s->drops_output = r == EXEC_OUTPUT_ENOUGH;
    }
    if (s->output_paused)
        watch_outputs(s);
}

static void watch_outputs(struct exec_streams *s)
{
    for (size_t i = 0; i < ARRAY_LEN(s->outs); i++) {
        if (s->outs[i] && s->output_paused)
            uv_poll_stop(&s->outs[i]->poll);
        else if (s->outs[i])
            uv_poll_start(&s->outs[i]->poll, UV_READABLE, on_output);
    }
}

void exec_streams_resume(struct exec_streams *s)
{
    s->output_paused = false;
    watch_outputs(s);
}

/* ---- input ---- */

static void pump_input(struct exec_streams *s);

static void on_writable(uv_poll_t *h, int status unused_arg, int events unused_arg)
{
    pump_input(container_of(h, struct wire, poll)->s);
}

/* False while the command has no room. It may have closed its input: nobody misses the rest then.
 */
static bool write_input(struct exec_streams *s)
{
    while (s->in && s->input.n > 0) {
        ssize_t n = write(s->in->fd, s->input.p, s->input.n);
        if (n < 0 && (errno == EAGAIN || errno == EINTR))
            return false;
        buf_consume(&s->input, n < 0 ? s->input.n : (size_t)n);
    }
    return true;
}

static void pump_input(struct exec_streams *s)
{
    if (!s->attached)
        return;
    if (!write_input(s)) {
        uv_poll_start(&s->in->poll, UV_WRITABLE, on_writable);
        return;
    }
    if (s->in)
        uv_poll_stop(&s->in->poll);
    if (s->close_input)
        s->in = wire_close(s->in);
    if (s->input_paused) {
        s->input_paused = false;
        s->to->more(s->to);
    }
}

static void resize(struct exec_streams *s)
{
    const struct winsize w = {.ws_row = (unsigned short)s->size.height,
                              .ws_col = (unsigned short)s->size.width};
    if (s->tty && s->outs[0] && s->size.height > 0)
        (void)ioctl(s->outs[0]->fd, TIOCSWINSZ, &w);
}

static void take_input(struct exec_streams *s, const struct exec_io *io)
{
    if (s->close_input)
        return;
    buf_add(&s->input, io->data.p, io->data.n);
    s->close_input = io->close;
    s->input_paused = s->input.n > INPUT_HIGH;
    pump_input(s);
}

int exec_streams_input(struct exec_streams *s, const void *p, size_t n)
{
    cleanup_arena struct arena *a = arena_new(n);
    struct exec_frame *f = NULL;
    struct err err;
    int r =
        a ? model_from_json(&exec_frame_schema, a, str_n(p, n), "", 0, (void **)&f, &err) : -ENOMEM;
    if (r < 0 || !f)
        return 1;
    if (f->tty_size) {
        s->size = *f->tty_size;
        resize(s);
    }
    if (f->in)
        take_input(s, f->in);
    return !s->input_paused;
}

/* ---- the streams come ---- */

static void begin(struct exec_streams *s)
{
    resize(s);
    watch_outputs(s);
    pump_input(s);
}

static void take(struct exec_streams *s, const char *name, int fd)
{
    bool terminal = streq(name, LAUNCH_STREAM_TERMINAL);
    s->tty |= terminal;
    if (terminal)
        s->in = wire_open(s, fcntl(fd, F_DUPFD_CLOEXEC, 3));
    else
        fd = pipe_bridge_open(fd, streq(name, LAUNCH_STREAM_IN));
    if (terminal || streq(name, LAUNCH_STREAM_OUT))
        s->outs[0] = wire_open(s, fd);
    else if (streq(name, LAUNCH_STREAM_ERR))
        s->outs[1] = wire_open(s, fd);
    else
        s->in = wire_open(s, fd);
    s->attached = s->tty || (s->in && s->outs[0] && s->outs[1]);
}

bool exec_streams_collect(struct exec_streams *s)
{
    char name[16];
    int fd;
    while (!s->attached && fd_pass_receive(s->launcher->fd, name, sizeof(name), &fd) > 0)
        take(s, name, fd);
    if (s->attached && s->launcher) {
        s->launcher = wire_close(s->launcher);
        begin(s);
    }
    return s->attached;
}

static void on_launcher(uv_poll_t *h, int status unused_arg, int events unused_arg)
{
    (void)exec_streams_collect(container_of(h, struct wire, poll)->s);
}

struct exec_streams *exec_streams_new(uv_loop_t *loop, struct rpc_stream *to,
                                      void (*ended_cb)(void *user), void *user,
                                      int *ret_launcher_end)
{
    int p[2] = {-1, -1};
    struct exec_streams *s = calloc(1, sizeof(*s));
    *ret_launcher_end = -1;
    if (!s)
        return NULL;
    *s = (struct exec_streams){.loop = loop, .to = to, .ended_cb = ended_cb, .user = user};
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, p) == 0)
        s->launcher = wire_open(s, p[0]);
    *ret_launcher_end = p[1];
    if (!s->launcher)
        return exec_streams_free(s);
    uv_poll_start(&s->launcher->poll, UV_READABLE, on_launcher);
    return s;
}

int exec_streams_socket(const struct exec_streams *s)
{
    return s->launcher->fd;
}

struct exec_streams *exec_streams_free(struct exec_streams *s)
{
    if (!s)
        return NULL;
    wire_close(s->launcher);
    wire_close(s->in);
    wire_close(s->outs[0]);
    wire_close(s->outs[1]);
    buf_free(&s->input);
    free(s);
    return NULL;
}
