// SPDX-License-Identifier: Apache-2.0
/* alloc exec: our terminal, or our streams, are those of a command beside a remote task. */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/signalfd.h>
#include <termios.h>

#include "base/write.h"
#include "cli/verbs.h"
#include "rpc/messages_client.h"
#include "rpc/messages_launch.h"
#include "cli/websocket.h"
#include "rpc/messages_stub.h"

#define HEARTBEAT_MS 10000
#define QUEUE_MAX (256u * 1024)

struct session {
    struct cli *c;
    struct websocket *ws;
    bool tty, input_open, exited, left;
    int code;
    const char *reason; /* why there is no exit code */
    char escape;        /* 0: none */
    bool at_line_start, escape_seen;
};

static void send_frame(struct session *s, const struct exec_frame *f)
{
    struct buf b = {0};
    model_json(&exec_frame_schema, f, &b, 0);
    websocket_send(s->ws, buf_str(&b));
    buf_free(&b);
}

/* ---- the terminal ---- */

static struct termios saved;

static void restore_terminal(void)
{
    tcsetattr(0, TCSADRAIN, &saved);
}

static int make_raw(void)
{
    struct termios raw;
    if (tcgetattr(0, &saved) < 0)
        return -errno;
    raw = saved;
    cfmakeraw(&raw);
    return tcsetattr(0, TCSADRAIN, &raw) < 0 ? -errno : 0;
}

static void send_size(struct session *s)
{
    struct winsize w;
    if (!s->tty || ioctl(1, TIOCGWINSZ, &w) < 0)
        return;
    struct exec_tty_size size = {.height = w.ws_row, .width = w.ws_col};
    send_frame(s, &(struct exec_frame){.tty_size = &size});
}

/* "~." at the beginning of a line leaves, "~~" is one "~". */
static void filter_escapes(struct session *s, struct str in, struct buf *out)
{
    for (size_t i = 0; i < in.n && !s->left; i++) {
        char x = in.p[i];
        bool start = s->at_line_start;
        s->at_line_start = x == '\n' || x == '\r';
        if (s->escape_seen) {
            s->escape_seen = false;
            s->left = x == '.';
            if (x != s->escape && !s->left)
                buf_addc(out, s->escape);
        } else if (s->escape && start && x == s->escape) {
            s->escape_seen = true;
            continue;
        }
        if (!s->left)
            buf_addc(out, x);
    }
}

/* ---- the streams ---- */

static void on_message(void *user, struct str text)
{
    struct session *s = user;
    struct arena *a = arena_new(text.n);
    struct exec_frame *f = NULL;
    if (a && model_from_json(&exec_frame_schema, a, text, "", 0, (void **)&f, &s->c->err) == 0 &&
        f) {
        if (f->out)
            (void)write_all(1, f->out->data);
        if (f->err)
            (void)write_all(2, f->err->data);
        if (!isempty(f->reason))
            s->reason = arena_strdup(s->c->arena, f->reason);
        s->exited |= f->exited;
        s->code = f->result ? (int)f->result->exit_code : s->code;
    }
    arena_free(a);
}

static void close_input(struct session *s)
{
    struct exec_io io = {.close = true};
    s->input_open = false;
    send_frame(s, &(struct exec_frame){.in = &io});
}

static void read_input(struct session *s)
{
    char data[32768];
    struct buf b = {0};
    ssize_t n = read(0, data, sizeof(data));
    if (n < 0 && (errno == EINTR || errno == EAGAIN))
        return;
    if (n <= 0) {
        close_input(s);
        return;
    }
    filter_escapes(s, str_n(data, (size_t)n), &b);
    struct exec_io io = {.data = buf_str(&b)};
    if (b.n)
        send_frame(s, &(struct exec_frame){.in = &io});
    buf_free(&b);
}

static int open_signals(void)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGWINCH);
    sigaddset(&set, SIGINT);
    sigaddset(&set, SIGTERM);
    sigaddset(&set, SIGHUP);
    sigprocmask(SIG_BLOCK, &set, NULL);
    return signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
}

static void take_signal(struct session *s, int fd)
{
    struct signalfd_siginfo si;
    while (read(fd, &si, sizeof(si)) == sizeof(si)) {
        if (si.ssi_signo == SIGWINCH)
            send_size(s);
        else
            s->left = true;
    }
}

/* Until the exit code has come, the user has left (-ECANCELED) or the connection is gone. */
static int relay(struct session *s)
{
    struct pollfd p[3] = {{.fd = 0}, {.fd = open_signals(), .events = POLLIN}, {.fd = -1}};
    const char *reason;
    int r = 0;
    while (!s->exited && !s->left && r == 0) {
        bool ok = websocket_work(s->ws, &p[2].fd, &p[2].events, &reason);
        if (s->exited)
            break;
        if (!ok)
            return err_set(&s->c->err, -EIO, "%s", s->reason ? s->reason : reason);
        p[0].fd = s->input_open && websocket_queued(s->ws) < QUEUE_MAX ? 0 : -1;
        p[0].events = POLLIN;
        int n = poll(p, ARRAY_LEN(p), HEARTBEAT_MS);
        if (n == 0)
            send_frame(s, &(struct exec_frame){0});
        if (n > 0 && p[0].revents)
            read_input(s);
        if (n > 0 && p[1].revents)
            take_signal(s, p[1].fd);
    }
    close(p[1].fd);
    return s->exited ? 0 : err_set(&s->c->err, -ECANCELED, "interrupted");
}

static int run_session(struct session *s, const char *path)
{
    int r = websocket_open(s->c, path, on_message, s, &s->ws);
    if (r == 0 && s->tty && (r = make_raw()) < 0)
        err_errno(&s->c->err, r, "the terminal");
    if (r == 0) {
        send_size(s);
        if (!s->input_open)
            close_input(s);
        r = relay(s);
        if (s->tty)
            restore_terminal();
        websocket_close(s->ws);
    }
    if (s->tty && s->left)
        fprintf(stderr, "\nConnection closed\n");
    if (r)
        return fail(s->c, "failed to exec into task: %s", s->c->err.text);
    return s->code;
}

static const char *command_json(struct cli *c, const char **words, int n)
{
    struct buf b = {0};
    struct json_writer w = json_writer(&b, 0);
    jw_arr_begin(&w);
    for (int i = 0; i < n; i++)
        jw_str(&w, words[i]);
    jw_arr_end(&w);
    const char *r = arena_strndup(c->arena, b.p, b.n);
    buf_free(&b);
    return r;
}

static int session_of_flags(struct cli *c, struct session *ret)
{
    const char *escape = flag_text(c, "e");
    bool it = flag_on(c, "it"), ti = flag_on(c, "ti");
    bool input = !flag_text(c, "i") || flag_on(c, "i") || it || ti;
    bool tty = flag_text(c, "t") ? flag_on(c, "t") : it || ti || (isatty(0) && isatty(1));
    if (tty && !input)
        return fail(c, "-i must be enabled if running with tty");
    if (escape && !streq(escape, "none") && strlen(escape) != 1)
        return fail(c, "-e requires 'none' or a single character");
    if (!tty && !streq(escape, "none"))
        flag_warn_ignored(c, "e", "without a terminal");
    *ret = (struct session){.c = c,
                            .tty = tty,
                            .input_open = input,
                            .at_line_start = true,
                            .escape = !tty || streq(escape, "none") ? '\0'
                                      : escape                      ? *escape
                                                                    : '~'};
    return 0;
}

static int run_exec(struct cli *c)
{
    struct allocation *a;
    struct session s = {0};
    const char *task;
    if (session_of_flags(c, &s))
        return 1;
    int r = flag_on(c, "job") ? alloc_of_job(c, c->args[0], &a) : find_alloc(c, c->args[0], &a);
    if (r || (r = pick_task(c, a, flag_text(c, "task"), &task)))
        return r;
    return run_session(
        &s, arena_printf(c->arena, "/v1/client/allocation/%s/exec?task=%s&tty=%s&command=%s",
                         UUID_Z(&a->id), url_escape(c, task), s.tty ? "true" : "false",
                         url_escape(c, command_json(c, c->args + 1, c->n_args - 1))));
}

static const struct flag_def exec_flags[] = {
    {"task", FLAG_TEXT, "<task>", "Name of the task, if there are several"},
    {"job", FLAG_BOOL, NULL, "Treat the argument as a job and use one of its allocations"},
    GROUP_FLAG,
    {"i", FLAG_BOOL, NULL, "Pass standard input to the command (default true)"},
    {"t", FLAG_BOOL, NULL, "Allocate a pseudo-terminal (default true in a terminal)"},
    {"it", FLAG_BOOL, NULL, "Equivalent to -i -t"},
    {"ti", FLAG_BOOL, NULL, "Equivalent to -i -t"},
    {"e", FLAG_TEXT, "<char>",
     "Escape character, or \"none\" (default ~); ~. at the start of a line ends the session"},
    {NULL},
};

/* --- actions: commands that the job names --- */

static bool is_meant(const struct cli *c, const char *flag, const char *name)
{
    return !flag_text(c, flag) || streq(flag_text(c, flag), name);
}

/* The only one of that name, of the allocation's group if there is one. NULL after saying why. */
static const struct job_action *find_action(struct cli *c, const char *job_id,
                                            const struct allocation *a)
{
    const struct job_action *found = NULL;
    struct table t = {{0}};
    struct objs all;
    size_t n = 0;
    if (api_get_list(c, &job_action_schema,
                     arena_printf(c->arena, "/v1/job/%s/actions", url_escape(c, job_id)), &all)) {
        fail_api(c, "querying actions");
        return NULL;
    }
    table_head(&t, "Action|Group|Task");
    OBJS_FOR (const struct job_action, x, all) {
        table_row(&t, x->action.name, x->group, x->task);
        if (streq(x->action.name, c->args[0]) && is_meant(c, "task", x->task) &&
            is_meant(c, "group", x->group) && (!a || streq(a->task_group, x->group))) {
            found = x;
            n++;
        }
    }
    const char *list = table_format(c->arena, &t);
    if (n != 1)
        fail(c, "%s the action \"%s\"%s\n\n%s", n ? "Several tasks have" : "No task has",
             c->args[0], n ? ": choose by -group and -task" : "", list);
    return n == 1 ? found : NULL;
}

static int run_action(struct cli *c)
{
    struct allocation *a = NULL;
    const struct job_stub *job;
    struct session s = {0};
    if (!flag_text(c, "job"))
        return fail(c, "A job ID is required: -job");
    if (session_of_flags(c, &s) || find_job_stub(c, flag_text(c, "job"), &job))
        return 1;
    c->ns = job->ns;
    if (flag_text(c, "alloc") && find_alloc(c, flag_text(c, "alloc"), &a))
        return 1;
    const struct job_action *x = find_action(c, job->id, a);
    if (!x || (!a && alloc_of_group(c, job->id, x->group, &a)))
        return 1;
    return run_session(
        &s, arena_printf(c->arena, "/v1/job/%s/action?allocID=%s&task=%s&action=%s&tty=%s",
                         url_escape(c, a->job_id), UUID_Z(&a->id), url_escape(c, x->task),
                         url_escape(c, c->args[0]), s.tty ? "true" : "false"));
}

static const struct flag_def action_flags[] = {
    {"job", FLAG_TEXT, "<job>", "Job that defines the action"},
    {"alloc", FLAG_TEXT, "<allocation>", "Allocation to use (default any running one)"},
    GROUP_FLAG,
    {"task", FLAG_TEXT, "<task>", "Name of the task, if several have the action"},
    {"i", FLAG_BOOL, NULL, "Pass standard input to the command (default true)"},
    {"t", FLAG_BOOL, NULL, "Allocate a pseudo-terminal (default true in a terminal)"},
    {"e", FLAG_TEXT, "<char>", "Escape character, or \"none\" (default ~)"},
    {NULL},
};

const struct cli_command alloc_exec_commands[] = {
    {"alloc exec", "<allocation> <command> [<argument>...]", 2, -1, exec_flags, run_exec,
     .flags_first = true, .synopsis = "Run a command inside a task",
     .help = "Runs a command with the user, environment and sandbox of a task, and exits with the "
             "command's exit code. Options must come before the allocation.",
     .example = "nomad alloc exec -task=server 5f3a9c1e /bin/sh"},
    {"job action", "<action>", 1, 1, action_flags, run_action,
     .synopsis = "Run a predefined action in a task",
     .help = "Runs the command of a task's action block in the same way as `nomad alloc exec`, "
             "and exits with the command's exit code.",
     .example = "nomad job action -job=web -group=app -task=server flush-cache"},
    {NULL},
};
