// SPDX-License-Identifier: Apache-2.0
#include "client/env/fetch_unit.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>

#include "client/env/env.h"
#include "client/env/fetch_sandbox.h"
#include "client/env/user_cache.h"
#include "drivers/limits.h"

struct fetch_unit {
    struct client_env *env;
    const struct fetch_unit_ops *ops;
    void *user;
    struct oneshot *oneshot;
    char *target, *network_path;
    /* NULL for root, which then has only file capabilities and can write only to the target. */
    const char *user_name;
    struct user_ids as;
    char number[16];
    uint64_t caps;
    uint64_t memory_max; /* 0 means no limit. */
    /* The unit migrates an ephemeral disk. The allocation's slice limits its memory, and a failure
     * loses the data. */
    bool migrates_disk;
};

static struct fetch_unit *unit_free(struct fetch_unit *u)
{
    free(u->target);
    free(u->network_path);
    free(u);
    return NULL;
}

struct fetch_unit *fetch_unit_cancel(struct fetch_unit *u)
{
    if (!u)
        return NULL;
    oneshot_cancel(u->oneshot);
    return unit_free(u);
}

struct fetch_unit *fetch_unit_discard(struct fetch_unit *u)
{
    if (!u)
        return NULL;
    oneshot_discard(u->oneshot, take_ptr(u->target));
    return unit_free(u);
}

static void on_progress(void *user, int64_t done, int64_t total)
{
    const struct fetch_unit *u = user;
    if (u->ops->progress)
        u->ops->progress(u->user, done, total);
}

static void on_stall(void *user, const char *why)
{
    const struct fetch_unit *u = user;
    if (u->ops->stalled)
        u->ops->stalled(u->user, why);
}

static void on_done(void *user, const struct oneshot_result *result)
{
    struct fetch_unit *u = user;
    const struct fetch_unit_ops *ops = u->ops;
    void *owner = u->user;
    unit_free(u);
    ops->done(owner, result);
}

static void describe_unit(void *user, struct unit_spec *s)
{
    const struct fetch_unit *u = user;
    s->description = u->user_name ? "nomad artifact download" : "nomad data of an allocation";
    s->exec = u->env->config.launcher;
    s->user = u->user_name;
    s->kill_signal = SIGKILL; /* As PID 1 of its namespace, the fetcher ignores other signals. */
    s->limits.tasks_max = 64;
    s->limits.memory_max = u->memory_max;
    /* No memory is reserved for a download, so the OOM killer should pick it before any task. */
    s->set_oom_score_adjust = !u->migrates_disk;
    s->oom_score_adjust = OOM_SCORE_FIRST_VICTIM;
    s->sandbox.close_devices = true;
    s->sandbox.network_namespace_path = u->network_path;
    launch_lend(&(struct launch_sandbox){.caps = u->caps}, s);
}

/* The launcher's command is followed by the fetcher's request. */
static int encode_input(struct fetch_unit *u, const struct fetch_unit_spec *spec, struct buf *b,
                        struct err *err)
{
    static const char *const argv[] = {"nomad", "artifact-fetch", NULL};
    static const char *const env[] = {
        "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "TMPDIR=/dev/shm",
        NULL};
    cleanup_arena struct arena *a = arena_new(0);
    struct fetch_spec request = *spec->order;
    struct launch_sandbox sandbox;
    int r = a ? fetch_sandbox_build(&u->env->config, spec, a, &sandbox) : -ENOMEM;
    if (r < 0)
        return r;
    const struct launch l = {.sandbox = &sandbox,
                             .path = FETCH_SANDBOX_PROGRAM,
                             .argv = argv,
                             .env = env,
                             .keep_input = true};
    u->caps = sandbox.caps;
    request.target = FETCH_SANDBOX_TARGET;
    request.extra_ca_dir = FETCH_SANDBOX_CA_DIR;
    if (spec->content)
        request.local = FETCH_SANDBOX_CONTENT;
    r = launch_encode(&l, b, err);
    const size_t before = b->n;
    model_encode(&fetch_spec_schema, &request, b);
    if (r == 0 && b->n - before > FETCH_SPEC_MAX)
        return err_set(err, -E2BIG,
                       "its source, options and headers are too large (the limit is %d MiB)",
                       FETCH_SPEC_MAX >> 20);
    return r == 0 && b->failed ? -ENOMEM : r;
}

static int start_fetcher(struct fetch_unit *u, const struct fetch_unit_spec *spec, struct err *err)
{
    static const struct oneshot_ops ops = {.describe = describe_unit,
                                           .progress = on_progress,
                                           .stalled = on_stall,
                                           .done = on_done,
                                           .uses_launcher = true};
    cleanup_buf struct buf b = {0};
    char name[300];
    if (!u->target || (spec->network.namespace_path && !u->network_path))
        return -ENOMEM;
    int r = encode_input(u, spec, &b, err);
    snprintf(name, sizeof(name), ONESHOT_ARTIFACT "%s", spec->task);
    const struct oneshot_spec e = {
        .alloc = spec->alloc, .name = name, .request = buf_str(&b), .slot = spec->slot};
    return r < 0 ? r : oneshot_start(u->env, &e, &ops, u, &u->oneshot, err);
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
    u->migrates_disk = spec->order->moved.n && spec->alloc;
    if (!u->migrates_disk && spec->extra_memory_mb >= 0)
        u->memory_max = (uint64_t)(FETCHER_MB + spec->extra_memory_mb) << 20;
    u->target = strdup(spec->target);
    u->network_path = spec->network.namespace_path ? strdup(spec->network.namespace_path) : NULL;
    int r = user_get(env, user_unprivileged(env), &u->as, err);
    u->user_name = spec->order->moved.n ? NULL : user_for_unit(&u->as, u->number);
    if (r == 0)
        r = start_fetcher(u, spec, err);
    if (r < 0) {
        unit_free(u);
        return r;
    }
    *ret = u;
    return 0;
}

int fetch_unit_make_target(const struct client_env *env, const char *path, struct err *err)
{
    struct user_ids as;
    int r = user_get(env, user_unprivileged(env), &as, err);
    if (r < 0)
        return r;
    if (mkdir(path, 0700) < 0 || chown(path, as.uid, as.gid) < 0)
        return err_errno(err, -errno, "cannot make %s", path);
    return 0;
}
