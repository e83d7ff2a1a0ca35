// SPDX-License-Identifier: Apache-2.0
#include "client/env/user_create.h"

#include <errno.h>
#include <stdio.h>
#include <sys/mman.h>

#include "client/env/oneshot.h"
#include "client/env/user_cache.h"

#define TIMEOUT NSEC_MIN

struct user_creation {
    struct client_env *env;
    struct oneshot *oneshot;
    struct user_lookup *lookup;
    char output[512]; /* The error message in case the user has not been created. */
    user_created_cb cb;
    void *ctx;
    int stderr_fd;
    char name[USER_NAME_SIZE];
};

struct user_creation *user_creation_cancel(struct user_creation *c)
{
    if (!c)
        return NULL;
    oneshot_cancel(c->oneshot);
    user_lookup_cancel(c->lookup);
    if (c->stderr_fd >= 0)
        close(c->stderr_fd);
    free(c);
    return NULL;
}

static void describe_unit(void *user, struct unit_spec *s)
{
    const struct user_creation *c = user;
    s->description = "nomad user of a namespace";
    s->exec = c->env->config.launcher;
    s->stderr_fd = c->stderr_fd;
    s->runtime_max = TIMEOUT;
}

static void ignore_output(void *user unused_arg, struct str bytes unused_arg)
{
}

static void looked_up_cb(void *user, int r, const struct err *why)
{
    struct user_creation *c = user;
    const user_created_cb cb = c->cb;
    void *ctx = c->ctx;
    struct err err = {0};
    if (r < 0)
        err_set(&err, r,
                "cannot create the user \"%s\" (client.users in the agent's "
                "configuration): %s",
                c->name, r == -ENOENT ? c->output : why->text);
    c->lookup = NULL;
    user_creation_cancel(c);
    cb(ctx, r, &err);
}

/* The exit status is not enough: systemd-sysusers also succeeds when it has skipped a line. */
static void on_exited(void *user, const struct oneshot_result *result)
{
    struct user_creation *c = user;
    ssize_t n = pread(c->stderr_fd, c->output, sizeof(c->output) - 1, 0);
    while (n > 0 && c->output[n - 1] == '\n')
        c->output[--n] = '\0';
    if (n <= 0)
        snprintf(c->output, sizeof(c->output), "%.500s", result->text);
    c->oneshot = NULL;
    const int r = user_lookup_start(c->env, c->name, false, looked_up_cb, c, &c->lookup);
    if (r < 0)
        looked_up_cb(c, r, &(struct err){"out of memory"});
}

static int start_sysusers(struct client_env *env, struct user_creation *c, struct err *err)
{
    static const struct oneshot_ops ops = {
        .describe = describe_unit, .output = ignore_output, .done = on_exited};
    const uid_t min = (uid_t)env->config.settings->users.dynamic_user_min,
                max = (uid_t)env->config.settings->users.dynamic_user_max;
    char range[48], line[128], label[64];
    cleanup_buf struct buf request = {0};
    snprintf(range, sizeof(range), "r - %u-%u", min, max);
    snprintf(line, sizeof(line), "u %s %u \"Nomad tasks of a namespace\"", c->name,
             user_preferred_id(c->name, min, max));
    snprintf(label, sizeof(label), ONESHOT_USER "%s", c->name);
    const struct launch l = {
        .argv = (const char *const[]){"systemd-sysusers", "--inline", range, line, NULL}};
    int r = launch_encode(&l, &request, err);
    const struct oneshot_spec s = {.name = label, .request = buf_str(&request)};
    return r < 0 ? r : oneshot_start(env, &s, &ops, c, &c->oneshot, err);
}

int user_creation_start(struct client_env *env, const char *name, user_created_cb cb, void *ctx,
                        struct user_creation **ret, struct err *err)
{
    struct user_creation *c = calloc(1, sizeof(*c));
    if (!c)
        return -ENOMEM;
    *c = (struct user_creation){
        .env = env, .cb = cb, .ctx = ctx, .stderr_fd = memfd_create("stderr", MFD_CLOEXEC)};
    snprintf(c->name, sizeof(c->name), "%s", name);
    int r = c->stderr_fd < 0 ? err_errno(err, -errno, "memfd") : start_sysusers(env, c, err);
    if (r < 0)
        user_creation_cancel(c);
    else
        *ret = c;
    return r;
}
