// SPDX-License-Identifier: Apache-2.0
#include "client/volume/plugin_run.h"

#include <errno.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "base/log.h"
#include "client/env/oneshot.h"
#include "client/volume/backend_unit.h"
#include "client/volume/plugin.h"
#include "systemd/launch.h"

#define OUT_MAX ((size_t)1 << 20)
#define STDERR_TAIL_MAX 4096

struct plugin_run {
    struct oneshot *oneshot;
    plugin_done_cb cb;
    void *user;
    const char *launcher;
    char *name;
    nsec_t timeout;
    struct buf out;
    int stderr_fd; /* A memfd. */
};

struct plugin_run *plugin_run_cancel(struct plugin_run *r)
{
    if (!r)
        return NULL;
    oneshot_cancel(r->oneshot);
    buf_free(&r->out);
    if (r->stderr_fd >= 0)
        close(r->stderr_fd);
    free(r->name);
    free(r);
    return NULL;
}

static void describe_unit(void *user, struct unit_spec *s)
{
    const struct plugin_run *r = user;
    s->description = "nomad host volume plugin";
    s->exec = r->launcher;
    s->stderr_fd = r->stderr_fd;
    s->runtime_max = r->timeout;
}

static void on_output(void *user, struct str bytes)
{
    struct plugin_run *r = user;
    if (r->out.n <= OUT_MAX)
        buf_add_str(&r->out, bytes);
}

/* Logs the end of the plugin's stderr, and returns its last non-empty line. */
static const char *last_stderr_line(const struct plugin_run *r, char tail[STDERR_TAIL_MAX + 1])
{
    struct stat st;
    off_t size = fstat(r->stderr_fd, &st) == 0 ? st.st_size : 0;
    ssize_t n = pread(r->stderr_fd, tail, STDERR_TAIL_MAX, MAX(size - STDERR_TAIL_MAX, 0));
    tail[MAX(n, 0)] = 0;
    for (size_t k = strlen(tail); k > 0 && strchr(" \t\r\n", tail[k - 1]); k--)
        tail[k - 1] = 0;
    if (*tail)
        log_debug("client", "volume plugin %s: %s", r->name, tail);
    const char *line = strrchr(tail, '\n');
    return line ? line + 1 : tail;
}

static void on_done(void *user, const struct oneshot_result *result)
{
    struct plugin_run *r = user;
    char tail[STDERR_TAIL_MAX + 1], text[ERR_TEXT_MAX] = "";
    const char *words = last_stderr_line(r, tail);
    r->oneshot = NULL;
    if (result->error < 0)
        snprintf(text, sizeof(text), "%s%s%.500s", result->text, *words ? ": " : "", words);
    const bool is_truncated = result->error == 0 && r->out.n > OUT_MAX;
    if (is_truncated)
        snprintf(text, sizeof(text), "its output is larger than %zu MiB", OUT_MAX >> 20);
    r->cb(r->user, is_truncated ? -EFBIG : result->error, buf_str(&r->out), text);
    plugin_run_cancel(r);
}

static int check_program(const struct plugin_command *c, const char *path, struct err *err)
{
    struct stat st;
    if (!plugin_name_is_valid(c->name) || isempty(c->dir) || stat(path, &st) < 0 ||
        S_ISDIR(st.st_mode))
        return err_set(err, -ENOENT, "no such plugin: \"%s\"", nonull(c->name));
    if (!(st.st_mode & 0111))
        return err_set(err, -EACCES, "plugin not executable: \"%s\"", c->name);
    return 0;
}

static int start_unit(struct plugin_run *r, struct client_env *env, const struct plugin_command *c,
                      const char *path, struct err *err)
{
    static const struct oneshot_ops ops = {
        .describe = describe_unit, .output = on_output, .done = on_done};
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf request = {0};
    char label[300];
    struct strs variables = {0};
    int e = a ? 0 : -ENOMEM;
    for (size_t i = 0; e == 0 && i < c->environment.n; i++)
        e = strs_add(a, &variables, c->environment.items[i]);
    if (e == 0)
        e = strs_add(a, &variables, NULL);
    if (e < 0)
        return e;
    const struct launch l = {.path = path,
                             .argv = (const char *const[]){path, c->operation, NULL},
                             .env = variables.items};
    e = launch_encode(&l, &request, err);
    snprintf(label, sizeof(label), ONESHOT_VOLUME "%s", c->name);
    const struct oneshot_spec s = {
        .name = label, .request = buf_str(&request), .slot = {&backend_slots, .ns = c->ns}};
    return e < 0 ? e : oneshot_start(env, &s, &ops, r, &r->oneshot, err);
}

int plugin_run_start(struct client_env *env, const struct plugin_command *c, plugin_done_cb cb,
                     void *user, struct plugin_run **ret, struct err *err)
{
    cleanup_free char *path = NULL;
    if (asprintf(&path, "%s/%s", nonull(c->dir), nonull(c->name)) < 0)
        return -ENOMEM;
    int e = check_program(c, path, err);
    struct plugin_run *r = e < 0 ? NULL : calloc(1, sizeof(*r));
    if (!r)
        return e < 0 ? e : -ENOMEM;
    *r = (struct plugin_run){.cb = cb,
                             .user = user,
                             .launcher = env->config.launcher,
                             .name = strdup(c->name),
                             .timeout = c->timeout,
                             .stderr_fd = memfd_create("stderr", MFD_CLOEXEC)};
    if (!r->name)
        e = -ENOMEM;
    else
        e = r->stderr_fd < 0 ? err_errno(err, -errno, "memfd") : start_unit(r, env, c, path, err);
    if (e < 0)
        plugin_run_cancel(r);
    else
        *ret = r;
    return e;
}
