// SPDX-License-Identifier: Apache-2.0
#include <errno.h>

#include "base/hash.h"
#include "jobspec/follow.h"
#include "model/release.h"
#include "model/work.h"
#include "raft/types.h"
#include "rpc/authorize.h"
#include "server/follow.h"
#include "server/keys/keyring.h"
#include "server/server_internal.h"

enum { OPENED_MIB_MAX = 8 };
#define DENIED "variable \"%s\": permission denied: it needs %s"

struct value_reader {
    struct server *s;
    const struct snap *snap;
    struct rpc_call *call; /* The caller who needs read permission, or NULL for a stored job. */
    const char *ns;
    struct arena *arena; /* Holds the decrypted variables. */
    struct map opened;   /* Indexed by path, so that each variable is decrypted once. */
    size_t opened_bytes;
};

static void reader_free(struct value_reader *r)
{
    map_free(&r->opened);
    arena_free(r->arena);
}

static const char *parent_path(struct arena *a, const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash ? arena_strndup(a, path, (size_t)(slash - path)) : NULL;
}

static bool may_read(const struct value_reader *r, const char *path)
{
    return !r->call || caller_may(r->call, CAP_READ_VARIABLE, r->ns, path);
}

static const char *find_unreadable(void *ctx, struct arena *a, const char *path)
{
    const char *parent = parent_path(a, path);
    const char *found = !may_read(ctx, path)               ? path
                        : parent && !may_read(ctx, parent) ? parent
                                                           : NULL;
    /* A longer path never names a variable, and would only make the list slow to search. */
    return found && strlen(found) <= VARIABLE_PATH_MAX ? found : NULL;
}

static const struct variable *find_variable(const struct value_reader *r, struct arena *a,
                                            const char *path, const char *hidden)
{
    const struct variable *v = path ? state_get_variable(r->snap, r->ns, path) : NULL;
    const char *word = v ? arena_printf(a, " %s ", path) : NULL;
    return word && !strstr(hidden, word) && may_read(r, path) ? v : NULL;
}

static const struct variable *decrypt_once(struct value_reader *r, const struct variable *stored,
                                           struct err *err)
{
    struct variable *v = map_get(&r->opened, str_of(stored->path));
    if (v)
        return v;
    if ((r->opened_bytes += stored->sealed.n) > OPENED_MIB_MAX << 20) {
        err_set(err, -E2BIG,
                "the variables that the job follows are too large (the limit is %d MiB)",
                OPENED_MIB_MAX);
        return NULL;
    }
    if (!r->arena && !(r->arena = arena_new(0)))
        return NULL;
    v = arena_memdup(r->arena, stored, sizeof(*v));
    return v && keyring_decrypt_variable(r->s->keys, r->snap, r->arena, v, err) >= 0 &&
                   map_put(&r->opened, str_of(stored->path), v, NULL) == 0
               ? v
               : NULL;
}

/* Returns the item, or the variable's only value. Both the result and *ret_why are in `a`. */
static const char *decrypt_value(struct value_reader *r, struct arena *a,
                                 const struct variable *stored, const char *item,
                                 const char **ret_why)
{
    struct err err = {"out of memory"};
    const struct variable *v = decrypt_once(r, stored, &err);
    if (!v) {
        *ret_why = arena_strdup(a, err.text);
        return NULL;
    }
    const char *value = !item && v->items.n == 1 ? v->items.items[0].value
                                                 : smap_get(&v->items, item ? item : "value");
    if (!value && !item)
        *ret_why =
            arena_printf(a, "variable \"%s\" has several items, and none is \"value\"", v->path);
    if (value && strlen(value) > FOLLOW_VALUE_MAX) {
        *ret_why =
            arena_printf(a, "the value of variable \"%s\" is too long (the limit is %d bytes)",
                         v->path, FOLLOW_VALUE_MAX);
        return NULL;
    }
    return value ? arena_strdup(a, value) : NULL;
}

static const char *lookup_value(void *ctx, struct arena *a, const char *path, const char *hidden,
                                uint64_t *ret_index, const char **ret_why)
{
    struct value_reader *r = ctx;
    const char *item = NULL;
    const struct variable *stored = find_variable(r, a, path, hidden);
    if (!stored && (stored = find_variable(r, a, parent_path(a, path), hidden)))
        item = strrchr(path, '/') + 1;
    if (!stored && !may_read(r, path)) /* The error does not reveal whether it exists. */
        *ret_why = arena_printf(a, DENIED, path, cap_name(CAP_READ_VARIABLE));
    if (!stored)
        return NULL;
    *ret_index = stored->modify_index;
    return decrypt_value(r, a, stored, item, ret_why);
}

struct path_check {
    struct value_reader stored; /* It has no call, so it finds what the leader would follow. */
    struct rpc_call *call;
    struct err *err;
};

static int check_path(void *ctx, const char *path, const char *hidden)
{
    const struct path_check *c = ctx;
    struct arena *a = c->call->arena;
    const struct variable *v = find_variable(&c->stored, a, path, hidden);
    if (!v)
        v = find_variable(&c->stored, a, parent_path(a, path), hidden);
    if (caller_may(c->call, CAP_READ_VARIABLE, c->stored.ns, v ? v->path : path))
        return 0;
    return err_set(c->err, -EPERM, DENIED, path, cap_name(CAP_READ_VARIABLE));
}

int server_authorize_follows(const struct snap *snap, struct rpc_call *call, const struct job *j,
                             struct err *err)
{
    const struct job *current = state_get_job(snap, j->ns, nonull(j->id));
    struct path_check c = {{.snap = snap, .ns = j->ns}, call, err};
    return j->stop
               ? 0
               : follow_each_new_path(call->arena, j, current && !current->stop ? current : NULL,
                                      check_path, &c);
}

int server_resolve_follows(struct server *s, struct rpc_call *call, struct job *j,
                           struct strs *errors)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    struct value_reader r = {s, snap, call, j->ns};
    const struct follow_values v = {lookup_value, find_unreadable, &r, state_index(snap)};
    struct err err = {0};
    int e = follow_resolve(call->arena, j, &v, errors);
    reader_free(&r);
    if (e == 0 && !errors->n)
        e = server_authorize_follows(snap, call, j, &err);
    if (e != -EPERM)
        return e;
    const char *text = arena_strdup(call->arena, err.text);
    return text ? strs_add(call->arena, errors, text) : -ENOMEM;
}

int server_note_revert(struct server *s, const struct snap *snap, struct arena *a, struct job *j,
                       const struct job *undone)
{
    struct value_reader reader = {s, snap, NULL, j->ns};
    const struct follow_values v = {lookup_value, find_unreadable, &reader, snap_index(snap)};
    if (s->env->command_version < REVERTED_FOLLOWS_FORMAT)
        return 0;
    const int r = follow_note_revert(a, j, undone, &v);
    reader_free(&reader);
    return r;
}

/* --- the controller --- */

/* A new value can make the job invalid for all nodes. The job then stays unchanged. */
static bool is_valid_job(const struct server *s, struct arena *a, const struct job *j)
{
    struct strs errors = {0}, warnings = {0};
    struct err err;
    if ((s->o->check_job && s->o->check_job(a, j, &errors, &warnings) < 0) ||
        (follow_check_checksums(j, &err) < 0 && strs_add(a, &errors, err.text) < 0))
        return false;
    if (errors.n)
        log_warn("server", "job %s of namespace %s does not follow its variables: %s", j->id, j->ns,
                 errors.items[0]);
    return errors.n == 0;
}

static int add_job_update(struct server *s, struct arena *a, const struct snap *snap, struct job *j,
                          uint64_t seed[2], struct controller_result *ret)
{
    j->resized_from_index = 0;
    job_compare_work(j, state_get_job(snap, j->ns, j->id), s->env->command_version);
    const struct job_submission *source = state_get_job_submission(snap, j->ns, j->id, j->version);
    struct command *c = command_new(a, CMD_JOB_REGISTER);
    struct evaluation *e = controller_new_eval(a, seed, j, TRIGGER_JOB_REGISTER);
    if (!c || !e || objs_add(a, &c->evals, e) < 0)
        return -ENOMEM;
    c->job_register.job_modify_index = j->job_modify_index;
    c->job_register.versions_kept = (uint64_t)s->settings->job_tracked_versions;
    c->job_register.submission = source ? model_copy(&job_submission_schema, a, source) : NULL;
    c->job_register.job = j;
    j->stable = false;
    cleanup_buf struct buf entry = {0};
    command_encode(c, s->env->command_version, &entry);
    if (entry.n > RAFT_ENTRY_MAX) {
        log_warn("server",
                 "job %s of namespace %s does not follow its variables: it would be too large (the "
                 "limit is %u MiB)",
                 j->id, j->ns, RAFT_ENTRY_MAX >> 20);
        return 0;
    }
    log_info("server", "job %s of namespace %s follows a changed variable", j->id, j->ns);
    return objs_add(a, &ret->commands, c);
}

static int reconcile_follows(void *ctx, struct arena *a, const struct snap *snap, nsec_t now,
                             uint64_t seed[2], struct controller_result *ret)
{
    struct server *s = ctx;
    struct state_iter it;
    const struct job *j;
    int r = 0;
    state_iter_all(&it, snap, TABLE_JOBS);
    while (r == 0 && (j = state_next(&it))) {
        if (!j->follows.n || j->stop || !isempty(j->parent_id))
            continue;
        ret->busy = true;
        struct value_reader reader = {s, snap, NULL, j->ns};
        const struct follow_values v = {lookup_value, find_unreadable, &reader, snap_index(snap)};
        struct job *fresh;
        r = follow_refresh(a, j, &v, &fresh);
        reader_free(&reader);
        if (r == 0 && fresh && is_valid_job(s, a, fresh)) {
            fresh->submit_time = now;
            r = add_job_update(s, a, snap, fresh, seed, ret);
        }
    }
    return r;
}

/* Variables matter once some job follows one. */
static bool is_relevant_change(const struct store_change *c, bool busy)
{
    const struct job *j = c->table == TABLE_JOBS ? state_data(c->now) : NULL;
    return (busy && c->table == TABLE_VARIABLES) || (j && j->follows.n);
}

const struct controller_ops follow_controller = {is_relevant_change, reconcile_follows};
