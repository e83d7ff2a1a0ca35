// SPDX-License-Identifier: Apache-2.0
/* Keep the settings of these transient units consistent with the unit files in units/. */
#include "systemd/socket_unit.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>

#include "systemd/units_internal.h"

static void start_job_done_cb(struct unit_op *op, const char *result)
{
    struct err err;
    int r = streq(result, "done") ? 0 : -EIO;
    if (r < 0)
        err_set(&err, r, "%s: start job ended as \"%s\", see journalctl -u %s", op->name.z, result,
                op->name.z);
    unit_op_end(op, r, &err);
}

static void wait_job(struct unit_op *op, int r, sd_bus_message *reply, const struct err *err)
{
    if (r >= 0)
        r = unit_op_wait_job(op, reply);
    if (r < 0)
        unit_op_end(op, r, err);
}

static void start_transient_cb(void *user, int r, sd_bus_message *reply, const struct err *err)
{
    wait_job(user, r, reply, err);
}

static void start_unit_cb(void *user, int r, sd_bus_message *reply, const struct err *err)
{
    struct unit_op *op = user;
    if (r != -ENOENT || !op->message) {
        wait_job(op, r, reply, err);
        return;
    }
    r = unit_op_send(op, take_ptr(op->message), start_transient_cb);
    if (r < 0)
        unit_op_end(op, r, err);
}

static const char *dir_of(const struct socket_unit *s, const struct socket_unit_paths *at)
{
    return isempty(at->dir) ? s->default_dir : at->dir;
}

static int add_exec(sd_bus_message *m, const struct socket_unit *s,
                    const struct socket_unit_paths *at)
{
    return sd_bus_message_append(m, "(sv)", "ExecStart", "a(sasb)", 1, at->binary, 3, s->program,
                                 "--dir", dir_of(s, at), 0);
}

static int add_service(sd_bus_message *m, const struct socket_unit *s)
{
    const struct {
        const char *name, *value;
    } texts[] = {
        {"Description", s->description},
        {"Type", s->type},
        {"NotifyAccess", "main"},
        {"Restart", s->restart_always ? "always" : "on-abnormal"},
        {"CollectMode", "inactive"},
        {"StandardInput", "null"},
        {"KillMode", s->kill_mode ?: "control-group"},
    };
    static const struct {
        const char *name;
        uint64_t value;
    } numbers[] = {
        {"RestartUSec", 100000},  {"StartLimitIntervalUSec", 0},
        {"LimitNOFILE", 1048576}, {"LimitNOFILESoft", 1048576},
        {"CPUWeight", 500},
    };
    int r = 0;
    for (size_t i = 0; i < ARRAY_LEN(texts) && r >= 0; i++)
        r = sd_bus_message_append(m, "(sv)", texts[i].name, "s", texts[i].value);
    for (size_t i = 0; i < ARRAY_LEN(numbers) && r >= 0; i++)
        r = sd_bus_message_append(m, "(sv)", numbers[i].name, "t", numbers[i].value);
    if (r >= 0 && s->fd_store_max)
        r = sd_bus_message_append(m, "(sv)", "FileDescriptorStoreMax", "u", s->fd_store_max);
    if (r >= 0 && s->log_burst)
        r = sd_bus_message_append(m, "(sv)(sv)", "LogRateLimitIntervalUSec", "t", UINT64_C(1000000),
                                  "LogRateLimitBurst", "u", s->log_burst);
    if (r >= 0)
        r = sd_bus_message_append(m, "(sv)", "Requires", "as", 1, s->socket);
    return r < 0 ? r : sd_bus_message_append(m, "(sv)", "OOMScoreAdjust", "i", -900);
}

static int add_socket(sd_bus_message *m, const struct socket_unit *s,
                      const struct socket_unit_paths *at)
{
    char path[PATH_MAX];
    snprintf(path, sizeof(path), "%s/%s", dir_of(s, at), s->file);
    int r = sd_bus_message_append(m, "(sv)(sv)(sv)(sv)", "Description", "s", s->description,
                                  "CollectMode", "s", "inactive", "RemoveOnStop", "b", 1,
                                  "TriggerLimitIntervalUSec", "t", UINT64_C(0));
    if (r >= 0)
        r = sd_bus_message_append(m, "(sv)(sv)(sv)", "SocketMode", "u", 0600U, "DirectoryMode", "u",
                                  s->dir_mode, "Backlog", "u", 4096U);
    return r < 0 ? r
                 : sd_bus_message_append(m, "(sv)", "Listen", "a(ss)", 1,
                                         s->is_stream ? "Stream" : "SequentialPacket", path);
}

static int add_auxiliary(sd_bus_message *m, const struct socket_unit *s,
                         const struct socket_unit_paths *at)
{
    int r = sd_bus_message_open_container(m, 'r', "sa(sv)");
    if (r >= 0)
        r = sd_bus_message_append(m, "s", s->service);
    if (r >= 0)
        r = sd_bus_message_open_container(m, 'a', "(sv)");
    if (r >= 0)
        r = add_service(m, s);
    if (r >= 0)
        r = add_exec(m, s, at);
    if (r >= 0)
        r = sd_bus_message_close_container(m);
    return r < 0 ? r : sd_bus_message_close_container(m);
}

/* Builds one call that defines both units but starts only the socket. */
static int build_transient(struct unit_op *op, const struct socket_unit *s,
                           const struct socket_unit_paths *at)
{
    int r = unit_op_message(op, "StartTransientUnit", &op->message);
    if (r >= 0)
        r = sd_bus_message_append(op->message, "s", "fail");
    if (r >= 0)
        r = sd_bus_message_open_container(op->message, 'a', "(sv)");
    if (r >= 0)
        r = add_socket(op->message, s, at);
    if (r >= 0)
        r = sd_bus_message_close_container(op->message);
    if (r >= 0)
        r = sd_bus_message_open_container(op->message, 'a', "(sa(sv))");
    if (r >= 0)
        r = add_auxiliary(op->message, s, at);
    return r < 0 ? r : sd_bus_message_close_container(op->message);
}

int socket_unit_ensure(struct units *u, const struct socket_unit *s,
                       const struct socket_unit_paths *at, units_done_cb cb, void *user,
                       struct err *err)
{
    sd_bus_message *m = NULL;
    if (!isempty(at->binary) && at->binary[0] != '/')
        return err_set(err, -EINVAL, "%s: \"%s\" is not an absolute path", s->service, at->binary);
    struct unit_op *op = unit_op_new(u, s->socket, user);
    if (!op)
        return err_errno(err, -ENOMEM, "%s", s->socket);
    op->done_cb = cb;
    op->job_cb = start_job_done_cb;
    int r = isempty(at->binary) ? 0 : build_transient(op, s, at);
    if (r >= 0)
        r = unit_op_message(op, "StartUnit", &m);
    if (r >= 0)
        r = sd_bus_message_append(m, "s", "replace");
    if (r >= 0)
        r = unit_op_send(op, take_ptr(m), start_unit_cb);
    sd_bus_message_unref(m);
    return r < 0 ? unit_op_drop(op, err_errno(err, r, "%s", s->socket)) : 0;
}
