// SPDX-License-Identifier: Apache-2.0
#include "client/watch/watch.h"

#include <errno.h>
#include <stdio.h>

#include "base/hash.h"
#include "base/retry.h"
#include "client/env/slot.h"

#define POLL_MAX_TIME (5 * NSEC_MIN)
#define PAUSE_MS 200 /* Coalesces changes in quick succession. */
/* One change can wake all queries of a node at once, so they accept only small responses. A larger
 * one is fetched by a second request, which does not block and holds a slot. */
#define SMALL_RESPONSE_BYTES (8 << 10)

struct watches {
    struct client_env *env;
    const struct client_call_ops *calls;
    struct client *c;
    struct map by_key;
};

struct watch {
    struct watches *all;
    struct arena *texts;
    struct watch_key key; /* Its copied strings, and `id`, are in `texts`. */
    const char *id;       /* NULL until the watch is in watches.by_key. */
    struct list watchers;
    struct rpc_call *call; /* The query in flight. */
    struct slot *slot;     /* Held or awaited for a large response. */
    struct client_timer *timer;
    struct arena *arena; /* Owns `response`. */
    void *response;
    uint64_t index, version; /* `version` is compared with watcher.seen. */
    unsigned failures;
    bool notifying, is_too_large;
    char last_error[ERR_TEXT_MAX];
};

static void send_query(void *user);

static void watch_free(struct watch *w)
{
    if (w->call)
        w->all->calls->abandon(w->call);
    if (w->id)
        map_del(&w->all->by_key, str_of(w->id));
    slot_release(w->slot);
    env_timer_free(w->timer);
    arena_free(w->arena);
    arena_free(w->texts);
    free(w);
}

/* ---- responses ---- */

/* Watchers move to the end of the list as they are notified, so only the first has to be
 * checked. */
static struct watcher *next_unnotified(struct watch *w)
{
    struct watcher *one =
        list_empty(&w->watchers) ? NULL : list_item(w->watchers.next, struct watcher, node);
    if (!one || one->seen == w->version)
        return NULL;
    list_rotate(&w->watchers);
    return one;
}

/* A callback may end any watcher. */
static void notify_watchers(struct watch *w)
{
    w->notifying = true;
    for (struct watcher *one; (one = next_unnotified(w));) {
        one->seen = w->version;
        one->changed(one);
    }
    w->notifying = false;
}

static void set_last_error(struct watch *w, const char *text)
{
    if (streq(w->last_error, text))
        return;
    snprintf(w->last_error, sizeof(w->last_error), "%s", text);
    list_for_each (it, &w->watchers) {
        struct watcher *one = list_item(it, struct watcher, node);
        if (one->error_changed)
            one->error_changed(one);
    }
}

/* Returns whether the response has changed. Its metadata, such as the index, does not count. */
static bool store_response(struct watch *w, struct rpc_call *call)
{
    const struct schema *s = call->method->reply;
    struct rpc_meta *meta = rpc_meta_of(call), kept = *meta;
    if (w->response)
        *meta = *(struct rpc_meta *)w->response;
    bool same = w->response && model_equal(s, w->response, call->reply, true);
    *meta = kept;
    if (same)
        return false;
    struct arena *a = arena_new(0);
    void *copy = a ? model_copy(s, a, call->reply) : NULL; /* The reply may pin a state snapshot. */
    if (!copy) {
        arena_free(a);
        w->index = 0; /* Fetch it again. */
        return false;
    }
    arena_free(w->arena);
    w->arena = a;
    w->response = copy;
    w->version++;
    return true;
}

static uint64_t retry_ms(struct watch *w)
{
    static const struct retry_policy policy = {500 * NSEC_MSEC, 16 * NSEC_SEC};
    return retry_delay_ms(&policy, &w->failures);
}

static void on_slot(void *user, const struct err *timeout unused_arg)
{
    send_query(user);
}

static void fetch_large_response(struct watch *w)
{
    static const struct slot_limits limits = {"large answers", .per_namespace = 1};
    const struct slot_request request = {.limits = &limits, .ns = w->key.ns};
    int r = slot_acquire(w->all->env, &request, on_slot, w, &w->slot);
    if (r != SLOT_WAITS)
        env_timer_start(w->timer, send_query, r < 0 ? retry_ms(w) : 0);
}

static void on_response(struct client *c, struct rpc_call *call, void *user)
{
    struct watch *w = user;
    const bool is_too_large = rpc_failed_with(call, RPC_ANSWER_TOO_LARGE);
    w->call = NULL;
    if (is_too_large && !w->slot) {
        fetch_large_response(w);
        return;
    }
    w->slot = slot_release(w->slot);
    /* Servers that have lost their state know no service or identity. Their response would restart
     * tasks. */
    if (w->all->env->servers_in_doubt && (!call->code || call->code == 403)) {
        env_timer_start(w->timer, send_query, retry_ms(w));
        return;
    }
    w->is_too_large = is_too_large;
    if (call->code) {
        set_last_error(w, call->err.text);
        env_timer_start(w->timer, send_query, retry_ms(w));
        return;
    }
    uint64_t index = rpc_meta_of(call)->index;
    w->failures = 0;
    set_last_error(w, "");
    /* If the index has gone back, the state was replaced. */
    w->index = index < w->index ? 0 : MAX(index, (uint64_t)1);
    if (store_response(w, call))
        notify_watchers(w);
    if (list_empty(&w->watchers))
        watch_free(w);
    else
        env_timer_start(w->timer, send_query, PAUSE_MS);
}

static bool set_text(struct rpc_call *call, const char *name, const char *value)
{
    const struct field *f = schema_field(call->method->args, str_of(name));
    if (f)
        *(const char **)field_ptr(f, call->args) = arena_strdup(call->arena, value);
    return f;
}

/* Any watcher's token will do, because they have the same permissions. */
static const char *find_token(const struct watch *w)
{
    const char *token = NULL;
    for (struct list *it = w->watchers.next; !token && it != &w->watchers; it = it->next) {
        struct watcher *one = list_item(it, struct watcher, node);
        token = one->token ? one->token(one) : NULL;
    }
    return token;
}

static bool fill_query(const struct watch *w, struct rpc_call *call)
{
    struct rpc_common *c = rpc_common_of(call);
    const char *token = isempty(w->key.principal) ? NULL : find_token(w);
    if (token)
        c->auth_token = arena_strdup(call->arena, token);
    if (!isempty(w->key.region))
        c->region = arena_strdup(call->arena, w->key.region);
    c->ns = arena_strdup(call->arena, w->key.ns);
    call->max_answer = w->slot ? 0 : SMALL_RESPONSE_BYTES;
    /* After a failure, a server that is up to date answers at once, which ends the outage. */
    c->min_query_index = w->slot ? 0 : w->index - (w->index && w->failures);
    c->max_query_time = POLL_MAX_TIME;
    c->allow_stale = true;
    return (!w->key.field || set_text(call, w->key.field, w->key.name)) &&
           (isempty(w->key.choose) || set_text(call, "Choose", w->key.choose));
}

static void send_query(void *user)
{
    struct watch *w = user;
    const struct watches *all = w->all;
    struct rpc_call *call = all->calls->create(all->c, w->key.method);
    if (call && fill_query(w, call)) {
        w->call = call;
        all->calls->send(all->c, call, on_response, w);
        return;
    }
    rpc_call_free(call);
    w->slot = slot_release(w->slot);
    env_timer_start(w->timer, send_query, retry_ms(w));
}

/* ---- watchers ---- */

static struct watch *watch_new(struct watches *all, const struct watch_key *key, const char *id)
{
    struct watch *w = calloc(1, sizeof(*w));
    if (!w)
        return NULL;
    w->all = all;
    w->key = *key;
    w->texts = arena_new(0);
    w->timer = env_timer_new(all->env, w);
    list_init(&w->watchers);
    const char **texts[] = {&w->key.ns,     &w->key.name,      &w->key.region,
                            &w->key.choose, &w->key.principal, &id};
    bool fine = w->texts && w->timer;
    for (size_t i = 0; fine && i < ARRAY_LEN(texts); i++)
        fine = (*texts[i] = arena_strdup(w->texts, nonull(*texts[i])));
    if (fine && map_put(&all->by_key, str_of(id), w, NULL) == 0) {
        w->id = id;
        env_timer_start(w->timer, send_query, 0);
        return w;
    }
    watch_free(w);
    return NULL;
}

int watch_begin(struct watches *all, const struct watch_key *key, struct watcher *w)
{
    cleanup_buf struct buf id = {0};
    buf_printf(&id, "%s\n%s\n%s\n%s\n%s\n%s", key->method, nonull(key->ns), key->name,
               nonull(key->region), nonull(key->choose), nonull(key->principal));
    struct watch *found = id.failed ? NULL : map_get(&all->by_key, buf_str(&id));
    if (!found)
        found = id.failed ? NULL : watch_new(all, key, id.p);
    if (!found)
        return -ENOMEM;
    w->watch = found;
    w->seen = found->version;
    list_add_tail(&found->watchers, &w->node);
    return 0;
}

void watch_end(struct watcher *w)
{
    struct watch *of = take_ptr(w->watch);
    if (!of)
        return;
    list_del(&w->node);
    if (list_empty(&of->watchers) && !of->notifying)
        watch_free(of);
}

const void *watch_response(const struct watcher *w)
{
    return w->watch ? w->watch->response : NULL;
}

size_t watch_bytes(const struct watcher *w)
{
    return w->watch && w->watch->arena ? arena_used(w->watch->arena) : 0;
}

bool watch_is_too_large(const struct watcher *w)
{
    return w->watch && w->watch->is_too_large;
}

const char *watch_last_error(const struct watcher *w)
{
    return w->watch ? w->watch->last_error : "";
}

struct watches *watches_new(struct client_env *env, const struct client_call_ops *calls,
                            struct client *c)
{
    struct watches *all = calloc(1, sizeof(*all));
    if (all)
        *all = (struct watches){.env = env, .calls = calls, .c = c};
    return all;
}

struct watches *watches_free(struct watches *all)
{
    if (all)
        map_free(&all->by_key);
    free(all);
    return NULL;
}
