// SPDX-License-Identifier: Apache-2.0
#include "client/template/program.h"

#include <errno.h>

#include "client/env/oneshot.h"
#include "systemd/launch.h"

#define RESPONSE_MAX ((size_t)1 << 20)

struct program_run {
    struct oneshot *oneshot;
    const char *launcher;
    nsec_t timeout;
    struct buf out;
    program_cb done;
    void *user;
};

struct program_run *program_cancel(struct program_run *p)
{
    if (!p)
        return NULL;
    oneshot_cancel(p->oneshot);
    if (p->out.p)
        explicit_bzero(p->out.p, p->out.n);
    buf_free(&p->out);
    free(p);
    return NULL;
}

static void describe_unit(void *user, struct unit_spec *s)
{
    const struct program_run *p = user;
    s->description = "nomad provider of secrets";
    s->exec = p->launcher;
    s->runtime_max = p->timeout;
}

static void on_output(void *user, struct str bytes)
{
    struct program_run *p = user;
    if (p->out.n <= RESPONSE_MAX)
        buf_add_str(&p->out, bytes);
}

static void on_done(void *user, const struct oneshot_result *result)
{
    struct program_run *p = user;
    struct err err = {0};
    int r = result->error;
    p->oneshot = NULL;
    if (r < 0) /* The text has the form "secret:NAME: reason". */
        err_set(&err, r, "%s",
                strstr(result->text, ": ") ? strstr(result->text, ": ") + 2 : result->text);
    else if (p->out.failed || p->out.n > RESPONSE_MAX)
        r = err_set(&err, -EFBIG, "its answer is too long");
    p->done(p->user, r, r < 0 ? str_n(NULL, 0) : buf_str(&p->out), &err);
    program_cancel(p);
}

int program_start(struct client_env *env, const struct program *spec, program_cb done, void *user,
                  struct program_run **ret, struct err *err)
{
    static const struct oneshot_ops ops = {
        .describe = describe_unit, .output = on_output, .done = on_done};
    const struct launch l = {.path = spec->file, .argv = spec->args, .env = spec->env};
    cleanup_buf struct buf request = {0}, name = {0};
    struct program_run *p = calloc(1, sizeof(*p));
    if (!p)
        return -ENOMEM;
    *p = (struct program_run){
        .launcher = env->config.launcher, .timeout = spec->timeout, .done = done, .user = user};
    buf_printf(&name, ONESHOT_SECRET "%s", spec->name);
    int r = name.failed ? -ENOMEM : launch_encode(&l, &request, err);
    const struct oneshot_spec s = {.name = name.p, .request = buf_str(&request)};
    if (r == 0)
        r = oneshot_start(env, &s, &ops, p, &p->oneshot, err);
    if (r < 0)
        program_cancel(p);
    else
        *ret = p;
    return r;
}
