// SPDX-License-Identifier: Apache-2.0
/* mock_driver: a task that starts, prints and ends as its config says, for trying out job files,
 * policies and procedures. It is a shell on the host that runs what is written here alone: nothing
 * of the job's is in its environment, and what the job says is its words. */
#include <errno.h>
#include <signal.h>

#include "drivers/mock.h"
#include "drivers/table.h"
#include "model/table.h"

struct mock_output {
    const char *text; /* printed once, then `repeat` times more */
    int64_t repeat;
    nsec_t pause;
};

struct mock_command {
    nsec_t run_for;
    int64_t exit_code, exit_signal;
    const char *exit_err_msg, *signal_error;
    struct mock_output out, err;
};

struct mock_config {
    struct mock_command task, *session;
    const char *start_error;
    bool start_error_recoverable;
    nsec_t start_block_for, kill_after;
    const char *plugin_exit_after, *driver_ip, *driver_advertise, *driver_port_map;
};

#define OUTPUT(NUM, M, NAME)                                                                       \
    F(NUM, M.text, NAME "_string", NAME "_string", FT_STR, CHG_DESTROY),                           \
        F((NUM) + 1, M.repeat, NAME "_repeat", NAME "_repeat", FT_INT, CHG_DESTROY),               \
        F((NUM) + 2, M.pause, NAME "_repeat_duration", NAME "_repeat_duration", FT_DUR,            \
          CHG_DESTROY)
#define COMMAND(M)                                                                                 \
    F(1, M run_for, "run_for", "run_for", FT_DUR, CHG_DESTROY),                                    \
        F(2, M exit_code, "exit_code", "exit_code", FT_INT, CHG_DESTROY),                          \
        F(3, M exit_signal, "exit_signal", "exit_signal", FT_INT, CHG_DESTROY),                    \
        F(4, M exit_err_msg, "exit_err_msg", "exit_err_msg", FT_STR, CHG_DESTROY),                 \
        F(5, M signal_error, "signal_error", "signal_error", FT_STR, CHG_DESTROY),                 \
        OUTPUT(6, M out, "stdout"), OUTPUT(9, M err, "stderr")

#define S struct mock_command
static const struct field command_fields[] = {COMMAND()};
static SCHEMA(command_schema, "exec_command", command_fields);
#undef S

#define S struct mock_config
static const struct field fields[] = {
    COMMAND(task.),
    F(12, session, "exec_command", "exec_command", FT_OBJ, CHG_DESTROY, .sub = &command_schema),
    F(13, start_error, "start_error", "start_error", FT_STR, CHG_DESTROY),
    F(14, start_error_recoverable, "start_error_recoverable", "start_error_recoverable", FT_BOOL,
      CHG_DESTROY),
    F(15, start_block_for, "start_block_for", "start_block_for", FT_DUR, CHG_DESTROY),
    F(16, kill_after, "kill_after", "kill_after", FT_DUR, CHG_DESTROY),
    F(17, plugin_exit_after, "plugin_exit_after", "plugin_exit_after", FT_STR, CHG_DESTROY),
    F(18, driver_ip, "driver_ip", "driver_ip", FT_STR, CHG_DESTROY),
    F(19, driver_advertise, "driver_advertise", "driver_advertise", FT_STR, CHG_DESTROY),
    F(20, driver_port_map, "driver_port_map", "driver_port_map", FT_STR, CHG_DESTROY),
};
static SCHEMA(mock_schema, "mock_driver", fields);
#undef S

#define S struct mock_options
#define DRIVER "mock_driver"
static const struct setting rows[] = {
    DRIVER_SETTING(
        enabled, "Enabled", FT_BOOL, NULL,
        "Allow the driver `mock_driver`, whose tasks simulate a program (docs/job-files.md)"),
};
static const struct driver_settings settings = DRIVER_SETTINGS(rows);
#undef S

/* Told to stop it prints nothing more. */
static const char script[] =
    "PATH=/usr/bin:/bin run_for=$1 code=$2 signal=$3 message=$4 kill_after=$5 stop=$6\n"
    "say() {\n"
    "    [ \"$1\" ] || return\n"
    "    printf %s \"$1\"\n"
    "    n=$2\n"
    "    while [ $n -gt 0 ]; do sleep $3; printf %s \"$1\"; n=$((n - 1)); done\n"
    "}\n"
    "finish() {\n"
    "    [ \"$message\" ] && NOTIFY_SOCKET=/run/systemd/notify \\\n"
    "        systemd-notify \"--status=$message\" ERRNO=5\n"
    "    [ $signal = 0 ] || { trap - $signal; kill -$signal $$; }\n"
    "    exit $code\n"
    "}\n"
    "trap '' HUP INT QUIT USR1 USR2\n"
    "trap 'trap \"\" $stop; kill $out $err 2>/dev/null; sleep $kill_after; finish' $stop\n"
    "say \"$7\" $8 $9 & out=$!\n"
    "say \"${10}\" ${11} ${12} >&2 & err=$!\n"
    "sleep $run_for & wait $! $out $err\n"
    "finish\n";

static void fingerprint(const struct driver_host *h, struct arena *a, struct driver_info *ret)
{
    const struct mock_options *o = h->own.settings;
    if (!o->enabled || !h->systemd)
        return;
    ret->detected = ret->healthy = true;
    ret->health_description = "Healthy";
    smap_set(a, &ret->attributes, "driver.mock_driver", "1");
}

static int check_command(const struct mock_command *c, struct err *err)
{
    if (!isempty(c->signal_error))
        return err_set(err, -EINVAL,
                       "not supported: signal_error; the task is a process, which cannot refuse a "
                       "signal");
    if (c->exit_code < 0 || c->exit_code > 255)
        return err_set(err, -EINVAL, "exit_code must be between 0 and 255");
    if (c->exit_signal < 0 || c->exit_signal >= NSIG)
        return err_set(err, -EINVAL, "exit_signal must be the number of a signal");
    if (c->exit_code && c->exit_signal)
        return err_set(err, -EINVAL, "exit_code and exit_signal: a process ends by one of them");
    /* systemd would take another line for another message, such as which process is the task's. */
    if (strchr(nonull(c->exit_err_msg), '\n'))
        return err_set(err, -EINVAL, "exit_err_msg must be one line");
    return 0;
}

static int validate(const void *config, struct err *err)
{
    const struct mock_config *c = config;
    const struct {
        const char *name, *value, *why;
    } absent[] = {
        {"plugin_exit_after", c->plugin_exit_after, "drivers are part of the agent"},
        {"driver_ip", c->driver_ip, "drivers make no networks"},
        {"driver_advertise", c->driver_advertise, "drivers make no networks"},
        {"driver_port_map", c->driver_port_map, "drivers make no networks"},
    };
    for (size_t i = 0; i < ARRAY_LEN(absent); i++)
        if (!isempty(absent[i].value))
            return err_set(err, -EINVAL, "not supported: %s; %s", absent[i].name, absent[i].why);
    int r = check_command(&c->task, err);
    return r == 0 && c->session ? check_command(c->session, err) : r;
}

static const char *seconds(struct arena *a, nsec_t time)
{
    return arena_printf(a, "%.3f", (double)MAX(time, (nsec_t)0) / NSEC_SEC);
}

static int make_unit(const struct mock_command *c, const struct driver_task *t, nsec_t kill_after,
                     const char *stop, struct arena *a, struct driver_unit *ret)
{
    /* As in Nomad, a task that says why it ended has failed, whatever its code. */
    int64_t code = c->exit_code ? c->exit_code : !isempty(c->exit_err_msg);
    const char *const words[] = {"mock_driver",
                                 "-c",
                                 script,
                                 "mock_driver",
                                 seconds(a, c->run_for),
                                 arena_printf(a, "%lld", (long long)code),
                                 arena_printf(a, "%lld", (long long)c->exit_signal),
                                 nonull(c->exit_err_msg),
                                 seconds(a, kill_after),
                                 stop,
                                 nonull(c->out.text),
                                 arena_printf(a, "%lld", (long long)c->out.repeat),
                                 seconds(a, c->out.pause),
                                 nonull(c->err.text),
                                 arena_printf(a, "%lld", (long long)c->err.repeat),
                                 seconds(a, c->err.pause)};
    const char **argv = arena_array(a, const char *, ARRAY_LEN(words) + 1);
    if (!argv)
        return -ENOMEM;
    for (size_t i = 0; i < ARRAY_LEN(words); i++)
        if (!(argv[i] = words[i]))
            return -ENOMEM;
    ret->launch = (struct launch){.path = "/bin/sh", .argv = argv};
    ret->spec.user = driver_user(&mock_driver, t);
    return 0;
}

static int translate(const struct driver_host *h unused_arg, const struct driver_task *t,
                     const void *config, struct arena *a, struct driver_unit *ret, struct err *err)
{
    const struct mock_config *c = config;
    if (t->n_mounts > 0)
        return err_set(err, -EINVAL, "not supported: volumes in mock_driver");
    if (!isempty(c->start_error))
        return err_set(err, c->start_error_recoverable ? -EIO : -EINVAL, "%s", c->start_error);
    ret->spec.kill_signal = SIGTERM;
    ret->spec.notify = isempty(c->task.exit_err_msg) ? NULL : "all";
    return make_unit(&c->task, t, c->kill_after, "TERM", a, ret);
}

static int prepare(const struct driver_host *h unused_arg, const struct driver_task *t unused_arg,
                   const void *config, struct arena *a, struct driver_unit *ret,
                   struct err *err unused_arg)
{
    static const char *const shell[] = {"sh", NULL};
    const struct mock_config *c = config;
    const char *time = seconds(a, c->start_block_for);
    if (c->start_block_for <= 0)
        return 0;
    ret->spec.exec = "/bin/sh";
    ret->spec.argv = shell;
    ret->order = str_of(nonull(arena_printf(a, "sleep %s\necho OK 0\n", nonull(time))));
    return ret->order.n ? 0 : -ENOMEM;
}

static int session(const struct driver_host *h unused_arg, const struct driver_task *t,
                   const void *config, struct arena *a, struct driver_unit *ret, struct err *err)
{
    const struct mock_config *c = config;
    if (!c->session)
        return err_set(err, -EINVAL, "no exec command is configured");
    return make_unit(c->session, t, 0, "HUP", a, ret);
}

const struct driver mock_driver = {
    .name = "mock_driver",
    .default_user = "nobody",
    .own_user = true,
    .config = &mock_schema,
    .settings = &settings,
    .fingerprint = fingerprint,
    .validate = validate,
    .translate = translate,
    .prepare = prepare,
    .session = session,
};
