// SPDX-License-Identifier: Apache-2.0
#include "server/variable_rules.h"

#include <errno.h>

enum { SIZE_MAX_BYTES = 64 << 10 };
#define TTL_DEFAULT (15 * NSEC_SEC)
#define TTL_MIN (10 * NSEC_SEC)
#define TTL_MAX (24 * NSEC_HOUR)

int variable_op(const char *word)
{
    static const char *const words[VARIABLE_OP_MAX] = {
        [VARIABLE_SET] = "set",           [VARIABLE_CAS] = "cas",
        [VARIABLE_DELETE] = "delete",     [VARIABLE_DELETE_CAS] = "delete-cas",
        [VARIABLE_LOCK] = "lock-acquire", [VARIABLE_RELEASE] = "lock-release",
    };
    for (int i = 0; i < VARIABLE_OP_MAX; i++)
        if (streq(words[i], word))
            return i;
    return -1;
}

/* Paths below "nomad" are reserved. */
static int check_reserved(const char *path, struct err *err)
{
    const char *below = has_prefix(path, "nomad/") ? path + strlen("nomad/") : "";
    size_t n = strcspn(below, "/");
    if (streq(path, "nomad"))
        return err_set(err, -EINVAL,
                       "\"nomad\" is a reserved top-level directory path, but you may write "
                       "variables to \"nomad/jobs\", \"nomad/job-templates\", \"nomad/sentinel\", "
                       "or below");
    if (!has_prefix(path, "nomad/") || str_eqz(str_n(below, n), "jobs") ||
        str_eqz(str_n(below, n), "sentinel"))
        return 0;
    if (!str_eqz(str_n(below, n), "job-templates"))
        return err_set(err, -EINVAL,
                       "only paths at \"nomad/jobs\" or \"nomad/job-templates\" and below are "
                       "valid paths under the top-level \"nomad\" directory");
    if (!below[n] || strchr(below + n + 1, '/'))
        return err_set(err, -EINVAL,
                       "\"nomad/job-templates\" is a reserved directory path, but you may write "
                       "variables at the level below it, for example, "
                       "\"nomad/job-templates/template-name\"");
    return 0;
}

static int check_path(const char *path, struct err *err)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_~/";
    if (isempty(path))
        return err_set(err, -EINVAL, "variable requires path");
    if (path[strspn(path, allowed)] || strlen(path) > VARIABLE_PATH_MAX)
        return err_set(err, -EINVAL, "invalid path \"%s\"", path);
    return check_reserved(path, err);
}

enum { LOCK_ID_MAX_BYTES = 512 };

static int check_items(const struct variable *v, struct err *err)
{
    size_t n = 0;
    for (size_t i = 0; i < v->items.n; i++)
        n += strlen(nonull(v->items.items[i].key)) + strlen(nonull(v->items.items[i].value));
    return n > SIZE_MAX_BYTES
               ? err_set(err, -EINVAL, "variables are limited to 64KiB in total size")
               : 0;
}

static int complete_lock(struct arena *a, struct variable *v, const struct uuid *id,
                         struct err *err)
{
    struct variable_lock *l = v->lock ? v->lock : arena_new_of(a, struct variable_lock);
    if (!l || (isempty(l->id) && !(l->id = arena_strdup(a, UUID_Z(id)))))
        return err_set(err, -ENOMEM, "out of memory");
    v->lock = l;
    if (l->ttl < 0 || l->delay < 0)
        return err_set(err, -EINVAL, "Lock delay and TTL must be positive");
    l->ttl = l->ttl ? l->ttl : TTL_DEFAULT;
    l->delay = l->delay ? l->delay : TTL_DEFAULT;
    if (l->ttl < TTL_MIN || l->ttl > TTL_MAX)
        return err_set(err, -EINVAL, "TTL must be between 10 seconds and 24 hours");
    return 0;
}

static int check_release(const struct variable *v, struct err *err)
{
    if (!v->lock || isempty(v->lock->id))
        return err_set(err, -EINVAL, "missing lock information");
    if (v->items.n)
        return err_set(err, -EINVAL, "lock release operation doesn't take variable items");
    return check_path(v->path, err);
}

int variable_check(struct arena *a, enum variable_op op, struct variable *v, const struct uuid *id,
                   struct err *err)
{
    bool sets = op == VARIABLE_SET || op == VARIABLE_CAS;
    if (streq(v->ns, "*"))
        return err_set(err, -EINVAL, "can not target wildcard (\"*\")namespace");
    if (op == VARIABLE_DELETE || op == VARIABLE_DELETE_CAS)
        return isempty(v->path) ? err_set(err, -EINVAL, "delete requires a Path") : 0;
    if (op == VARIABLE_RELEASE)
        return check_release(v, err);
    if (sets && v->lock && (v->lock->ttl || v->lock->delay))
        return err_set(err, -EINVAL, "variable should not contain lock definition");
    if (sets && !v->items.n)
        return err_set(err, -EINVAL, "empty variables are invalid");
    if (v->lock && strlen(nonull(v->lock->id)) > LOCK_ID_MAX_BYTES)
        return err_set(err, -EINVAL, "the lock's ID is too long (the limit is %d bytes)",
                       LOCK_ID_MAX_BYTES);
    int r = check_items(v, err);
    if (r == 0)
        r = check_path(v->path, err);
    return r == 0 && op == VARIABLE_LOCK ? complete_lock(a, v, id, err) : r;
}
