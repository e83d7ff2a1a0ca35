// SPDX-License-Identifier: Apache-2.0
#include "client/env/user_cache.h"

#include <errno.h>

#include "net/blocking.h"

enum { LOOKUP_TIMEOUT_S = 30 };

/* An entry of client_env.users. */
struct user_entry {
    struct client_env *env;
    struct user_ids ids; /* From the last successful lookup, whatever `result` is. */
    int result;
    bool was_found;
    struct blocking_call *call;
    /* A request that arrives during a query waits for the next one, because the user may have been
     * created in between. Both are lists of user_lookup.node. */
    struct list current, next;
    char name[];
};

struct user_lookup {
    struct list node;
    struct user_entry *entry;
    struct client_timer *timeout;
    bool with_groups;
    user_lookup_cb cb;
    void *ctx;
};

/* The thread uses nothing but `name`, `with_groups` and the results. */
struct user_query {
    struct user_entry *entry;
    bool with_groups;
    struct user_ids ids;
    int result;
    char name[];
};

/* ---- entries ---- */

static struct user_entry *entry_get_or_create(struct client_env *env, const char *name)
{
    struct user_entry *e = map_get_or_create(&env->users, name, offsetof(struct user_entry, name));
    if (e && !e->env) {
        e->env = env;
        e->result = -EAGAIN;
        list_init(&e->current);
        list_init(&e->next);
    }
    return e;
}

/* Takes over the groups. Known groups stay if `ids` has none. */
static void entry_store(struct user_entry *e, int result, struct user_ids *ids)
{
    e->result = result;
    if (result < 0)
        return;
    gid_t *groups = e->ids.groups;
    const size_t n_groups = e->ids.n_groups;
    e->was_found = true;
    e->ids = *ids;
    if (take_ptr(ids->groups)) {
        free(groups);
    } else {
        e->ids.groups = groups;
        e->ids.n_groups = n_groups;
    }
}

/* Jobs can name any number of users that do not exist. */
static void entry_free_if_unused(struct user_entry *e)
{
    if (!e->call && !e->was_found && !streq(e->name, USER_OF_TASKS) && !streq(e->name, "nobody"))
        free(map_del(&e->env->users, str_of(e->name)));
}

/* ---- queries ---- */

struct user_lookup *user_lookup_cancel(struct user_lookup *l)
{
    if (!l)
        return NULL;
    list_del(&l->node);
    env_timer_free(l->timeout);
    free(l);
    return NULL;
}

static void lookup_finish(struct user_lookup *l, int r, const struct err *err)
{
    const struct user_lookup copy = *l;
    user_lookup_cancel(l);
    copy.cb(copy.ctx, r, err);
}

static void timeout_cb(void *user)
{
    struct user_lookup *l = user;
    struct err err;
    err_set(&err, -ETIMEDOUT,
            "cannot look up user \"%s\": the user database has not answered for %d seconds",
            l->entry->name, LOOKUP_TIMEOUT_S);
    lookup_finish(l, -ETIMEDOUT, &err);
}

static void query_run(void *ctx)
{
    struct user_query *q = ctx;
    q->result = user_find(q->name, &q->ids, NULL);
    if (q->result == 0 && q->with_groups)
        q->result = user_find_groups(&q->ids);
}

static void query_free(void *ctx)
{
    struct user_query *q = ctx;
    free(q->ids.groups);
    free(q);
}

static void query_done_cb(void *ctx);

static int query_start(struct user_entry *e)
{
    static const struct blocking_ops ops = {query_run, query_done_cb, query_free};
    const size_t size = strlen(e->name) + 1;
    struct user_query *q = calloc(1, sizeof(*q) + size);
    if (!q)
        return -ENOMEM;
    q->entry = e;
    memcpy(q->name, e->name, size);
    while (!list_empty(&e->next)) {
        struct user_lookup *l = list_item(e->next.next, struct user_lookup, node);
        q->with_groups |= l->with_groups;
        list_del(&l->node);
        list_add_tail(&e->current, &l->node);
    }
    e->call = blocking_call_start(e->env->loop, &ops, q);
    if (e->call)
        return 0;
    free(q);
    return -ENOMEM;
}

/* While callbacks run, `call` stays set, so that their new requests only join the next query. */
static void query_done_cb(void *ctx)
{
    struct user_query *q = ctx;
    struct user_entry *e = q->entry;
    entry_store(e, q->result, &q->ids);
    query_free(q);
    struct err err = {0};
    if (e->result < 0)
        user_error(e->name, e->result, &err);
    while (!list_empty(&e->current))
        lookup_finish(list_item(e->current.next, struct user_lookup, node), e->result, &err);
    e->call = NULL;
    if (!list_empty(&e->next) && query_start(e) < 0)
        return; /* The requests join a later query, or they time out. */
    entry_free_if_unused(e);
}

int user_lookup_start(struct client_env *env, const char *name, bool with_groups, user_lookup_cb cb,
                      void *ctx, struct user_lookup **ret)
{
    struct user_entry *e = entry_get_or_create(env, name);
    struct user_lookup *l = e ? malloc(sizeof(*l)) : NULL;
    if (!l)
        return -ENOMEM;
    *l = (struct user_lookup){.entry = e, .with_groups = with_groups, .cb = cb, .ctx = ctx};
    list_add_tail(&e->next, &l->node);
    l->timeout = env_timer_new(env, l);
    if (!l->timeout || (!e->call && query_start(e) < 0)) {
        user_lookup_cancel(l);
        return -ENOMEM;
    }
    env_timer_start(l->timeout, timeout_cb, LOOKUP_TIMEOUT_S * UINT64_C(1000));
    *ret = l;
    return 0;
}

void user_cache_prefetch(struct client_env *env, const char *name)
{
    struct user_entry *e = entry_get_or_create(env, name);
    if (e && !e->call)
        (void)query_start(e);
}

void user_cache_load(struct client_env *env, const char *name)
{
    struct user_entry *e = isempty(name) ? NULL : entry_get_or_create(env, name);
    struct user_ids ids;
    if (e && e->result == -EAGAIN)
        entry_store(e, user_find(name, &ids, NULL), &ids);
}

const struct user_ids *user_cache_restore(struct client_env *env, const char *name,
                                          const struct user_ids *ids)
{
    struct user_entry *e = entry_get_or_create(env, name);
    struct user_ids copy = *ids;
    if (e && !e->was_found)
        entry_store(e, 0, &copy);
    return e ? &e->ids : NULL;
}

/* ---- results ---- */

const struct user_ids *user_cache_find(const struct client_env *env, const char *name)
{
    const struct user_entry *e = map_get(&env->users, str_of(name));
    return e && e->result == 0 ? &e->ids : NULL;
}

int user_get(const struct client_env *env, const char *name, struct user_ids *ret, struct err *err)
{
    *ret = (struct user_ids){0};
    if (isempty(name))
        return 0;
    const struct user_entry *e = map_get(&env->users, str_of(name));
    if (!e || e->result < 0)
        return user_error(name, e ? e->result : -ENOENT, err);
    *ret = e->ids;
    return 0;
}

const char *user_unprivileged(const struct client_env *env)
{
    struct user_ids ids;
    const int r = user_get(env, USER_OF_TASKS, &ids, NULL);
    return r == 0 || r == -EAGAIN ? USER_OF_TASKS : "nobody";
}

void user_cache_free(struct client_env *env)
{
    const struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(&env->users, &i));) {
        struct user_entry *e = slot->value;
        blocking_call_abandon(e->call);
        free(e->ids.groups);
    }
    map_free_with_values(&env->users);
}
