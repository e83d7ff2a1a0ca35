// SPDX-License-Identifier: Apache-2.0
#include "client/env/fetch_unit.h"

#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>

#include "client/env/env.h"
#include "client/env/user.h"

/* chown, dac_override, fowner, fsetid */
#define KEEPS_OWNERS (1U << 0 | 1U << 1 | 1U << 3 | 1U << 4)
#define PROGRAM "/mnt/nomad"
#define TARGET "/mnt/artifact"
#define CONTENT "/mnt/content"

struct fetch_unit {
    struct client_env *env;
    const struct fetch_unit_ops *ops;
    void *user;
    struct errand *errand;
    char *target, *content;
    const char *user_name; /* NULL: root, whose rights are some of files; only there it writes */
    struct user_ids as;
    char number[16];
    struct unit_bind binds[3];
};

static struct fetch_unit *unit_free(struct fetch_unit *u)
{
    free(u->target);
    free(u->content);
    free(u);
    return NULL;
}

struct fetch_unit *fetch_unit_cancel(struct fetch_unit *u)
{
    if (!u)
        return NULL;
    errand_cancel(u->errand);
    return unit_free(u);
}

struct fetch_unit *fetch_unit_discard(struct fetch_unit *u)
{
    if (!u)
        return NULL;
    errand_discard(u->errand, take_ptr(u->target));
    return unit_free(u);
}

static void on_progress(void *user, int64_t done, int64_t total)
{
    const struct fetch_unit *u = user;
    if (u->ops->progress)
        u->ops->progress(u->user, done, total);
}

static void on_done(void *user, const struct errand_result *result)
{
    struct fetch_unit *u = user;
    const struct fetch_unit_ops *ops = u->ops;
    void *owner = u->user;
    unit_free(u);
    ops->done(owner, result);
}

/* No RestrictSUIDSGID: its filter refuses openat2(), which unpacking rests on. */
static void describe(void *user, struct unit_spec *s)
{
    static const char *const argv[] = {"nomad", "artifact-fetch", NULL};
    static const struct unit_pair tmpfs = {"/mnt", "size=64k,mode=0755"};
    const struct fetch_unit *u = user;
    s->description = u->user_name ? "nomad artifact download" : "nomad data of an allocation";
    s->exec = PROGRAM;
    s->argv = argv;
    s->user = u->user_name;
    s->limits.tasks_max = 64;
    s->sandbox = (struct unit_sandbox){
        .binds = u->binds,
        .n_binds = u->content ? 3 : 2,
        .tmpfs = &tmpfs,
        .n_tmpfs = 1,
        .set_cap_bounding = true,
        .cap_bounding = u->user_name ? 0 : KEEPS_OWNERS,
        .no_new_privileges = true,
        .private_tmp = true,
        .private_devices = true,
        .private_ipc = true,
        .protect_kernel_tunables = true,
        .protect_kernel_modules = true,
        .protect_kernel_logs = true,
        .protect_control_groups = true,
        .protect_clock = true,
        .protect_hostname = true,
        .protect_system = "strict",
        .protect_proc = "invisible",
    };
}

static int start(struct fetch_unit *u, const struct fetch_unit_spec *spec, struct err *err)
{
    static const struct errand_ops ops = {
        .describe = describe, .progress = on_progress, .done = on_done};
    struct fetch_spec order = *spec->order;
    cleanup_buf struct buf b = {0};
    char name[300];
    order.target = TARGET;
    if (spec->content)
        order.local = CONTENT;
    model_encode(&fetch_spec_schema, &order, &b);
    if (!u->target || (spec->content && !u->content) || b.failed)
        return -ENOMEM;
    snprintf(name, sizeof(name), ERRAND_ARTIFACT "%s", spec->task);
    const struct errand_spec e = {.alloc = spec->alloc, .name = name, .order = buf_str(&b)};
    return errand_start(u->env, &e, &ops, u, &u->errand, err);
}

int fetch_unit_start(struct client_env *env, const struct fetch_unit_spec *spec,
                     const struct fetch_unit_ops *ops, void *user, struct fetch_unit **ret,
                     struct err *err)
{
    if (isempty(env->config.self))
        return err_set(err, -EOPNOTSUPP, "not supported: artifacts, no fetcher is configured");
    struct fetch_unit *u = calloc(1, sizeof(*u));
    if (!u)
        return -ENOMEM;
    u->env = env;
    u->ops = ops;
    u->user = user;
    u->target = strdup(spec->target);
    u->content = spec->content ? strdup(spec->content) : NULL;
    /* The program may lie where the unit sees nothing: below /tmp or a closed home. */
    u->binds[0] = (struct unit_bind){.src = env->config.self, .dst = PROGRAM};
    u->binds[1] = (struct unit_bind){.src = u->target, .dst = TARGET, .writable = true};
    u->binds[2] = (struct unit_bind){.src = u->content, .dst = CONTENT};
    int r = user_find(user_without_rights(), &u->as, err);
    u->user_name = spec->order->moved.n ? NULL : user_for_unit(&u->as, u->number);
    if (r == 0)
        r = start(u, spec, err);
    if (r < 0) {
        unit_free(u);
        return r;
    }
    *ret = u;
    return 0;
}

int fetch_unit_make_target(const char *path, struct err *err)
{
    struct user_ids as;
    int r = user_find(user_without_rights(), &as, err);
    if (r < 0)
        return r;
    if (mkdir(path, 0700) < 0 || chown(path, as.uid, as.gid) < 0)
        return err_errno(err, -errno, "cannot make %s", path);
    return 0;
}
