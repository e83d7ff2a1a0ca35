// SPDX-License-Identifier: Apache-2.0
/* Mirrors Consul keys into variables, so that jobs can follow them. The leader copies each key
 * below `consul.follow_keys` to the variable of the same path when it changes. The variable records
 * the key's index, so a new leader continues where the old one stopped. */
#include <stdio.h>

#include "agent/parts.h"
#include "base/log.h"
#include "base/retry.h"
#include "consul/consul.h"
#include "consul/query.h"
#include "model/json.h"
#include "rpc/messages_variable.h"
#include "server/variable_rules.h"

#define WAIT (5 * NSEC_MIN)
#define WAIT_MORE (WAIT / 16 + 5 * NSEC_SEC) /* Consul adds up to a sixteenth. */
#define INDEX_ITEM "consul_index"

/* This lives in the agent's arena, because calls to the server may end after it has stopped. */
struct agent_keys {
    struct agent *a;
    struct consul *consul;
    struct consul_query query;
    struct consul_call *call; /* The query in flight, or NULL. */
    bool blocking;            /* `call` is a blocking query. */
    uint64_t index;           /* The Consul index of the last keys processed, or 0. */
    uint64_t reported;        /* Invalid keys up to this index have been logged. */
    nsec_t query_at;          /* No query is sent before this monotonic time. */
    nsec_t copy_at;           /* All keys are copied again at this time, unless it is 0. */
    unsigned query_failures, copy_failures;
    size_t copies; /* The number of calls to the server that are under way. */
};

/* A key that is being copied. */
struct copy {
    struct agent_keys *k;
    const char *path, *value, *index;
};

/* ---- writing variables ---- */

/* The blocking query continues, so the other keys are still followed. */
static void fail_copy(struct agent_keys *k, const char *path, const char *why)
{
    static const struct retry_policy policy = {2 * NSEC_SEC, NSEC_MIN};
    if (!k->copy_failures)
        log_warn("consul", "%s is not followed: %s", path, why);
    if (!k->copy_at)
        k->copy_at = now_mono() + retry_delay(&policy, &k->copy_failures);
}

static void finish_copy_call(struct rpc_call *call)
{
    const struct copy *c = call->ctx;
    if (call->code)
        fail_copy(c->k, c->path, call->err.text);
    if (--c->k->copies == 0 && !c->k->copy_at)
        c->k->copy_failures = 0;
    rpc_call_free(call);
}

static void on_variable_written(struct rpc_call *call)
{
    const struct copy *c = call->ctx;
    if (!call->code)
        log_info("consul", "variable %s has the new value of its key", c->path);
    finish_copy_call(call);
}

static struct rpc_call *new_copy_call(const struct copy *from, const char *method,
                                      void (*done)(struct rpc_call *))
{
    struct rpc_call *call = rpc_call_new(from->k->a->rpc, method);
    struct copy *c = call ? arena_memdup(call->arena, from, sizeof(*from)) : NULL;
    if (!c || !(c->path = arena_strdup(call->arena, from->path)) ||
        !(c->value = arena_strdup(call->arena, from->value)) ||
        !(c->index = arena_strdup(call->arena, from->index))) {
        if (call)
            rpc_call_free(call);
        fail_copy(from->k, from->path, "out of memory");
        return NULL;
    }
    c->k->copies++;
    call->own = true;
    call->done = done;
    call->ctx = c;
    rpc_common_of(call)->ns = "default";
    return call;
}

/* Returns NULL if memory is short. */
static struct variable *build_variable(struct arena *a, const struct copy *c)
{
    struct variable *v = arena_new_of(a, struct variable);
    if (!v)
        return NULL;
    *v = (struct variable){.path = c->path, .ns = "default"};
    return smap_set(a, &v->items, "value", c->value) == 0 &&
                   smap_set(a, &v->items, INDEX_ITEM, c->index) == 0
               ? v
               : NULL;
}

static void write_variable(const struct copy *from)
{
    struct rpc_call *call = new_copy_call(from, "Variables.Apply", on_variable_written);
    if (!call)
        return;
    struct variable_apply_args *args = call->args;
    args->op = "set";
    args->var = build_variable(call->arena, call->ctx);
    rpc_invoke(from->k->a->rpc, call);
}

/* The index alone does not decide: a Consul that was rebuilt or restored uses its indexes again. */
static bool is_up_to_date(const struct variable *v, const struct copy *c)
{
    return v && streq(smap_get(&v->items, INDEX_ITEM), c->index) &&
           streq(smap_get(&v->items, "value"), c->value);
}

static void on_variable_read(struct rpc_call *call)
{
    const struct copy *c = call->ctx;
    const struct variable_reply *reply = call->reply;
    if (!call->code && !is_up_to_date(reply->data, c))
        write_variable(c);
    finish_copy_call(call);
}

/* ---- Consul ---- */

/* Returns -EINVAL with text if no retry could turn the key into a variable. */
static int check_key(struct arena *m, const struct copy *c, struct val key, struct err *err)
{
    struct variable *v = c->value ? build_variable(m, c) : NULL;
    if (!c->value || val_has_nul(key))
        return err_set(err, -EINVAL, "it is not UTF-8 text without NUL bytes");
    return v ? variable_check(m, VARIABLE_SET, v, NULL, err) : -ENOMEM;
}

/* A key that cannot be a variable is logged once for each of its values. */
static void copy_key(struct agent_keys *k, struct arena *m, struct val one)
{
    const struct val *key = val_get(one, str_of("Key")), *value = val_get(one, str_of("Value")),
                     *index = val_get(one, str_of("ModifyIndex"));
    struct err err = {0};
    if (!key || !value || !index || key->type != VAL_STR || index->type != VAL_INT ||
        str_has_suffix(key->s, "/")) /* a folder */
        return;
    char index_text[24];
    snprintf(index_text, sizeof(index_text), "%lld", (long long)index->i);
    const struct copy c = {k, key->s.p, value->type == VAL_STR ? value->s.p : NULL, index_text};
    if (check_key(m, &c, one, &err) == -EINVAL) {
        if ((uint64_t)index->i > k->reported)
            log_warn("consul", "%s is not followed: %s", c.path, err.text);
        return;
    }
    struct rpc_call *call = new_copy_call(&c, "Variables.Read", on_variable_read);
    if (!call)
        return;
    ((struct variable_read_args *)call->args)->path = ((const struct copy *)call->ctx)->path;
    rpc_invoke(k->a->rpc, call);
}

static void query_keys(struct agent_keys *k, bool blocking);

static void on_keys(void *user, int status, struct str body)
{
    struct agent_keys *k = user;
    cleanup_arena struct arena *m = arena_new(0);
    cleanup_buf struct buf b = {0};
    struct err err = {0};
    struct val all;
    const char *prefix = k->a->config->consul.follow_keys;
    const uint64_t index = consul_index(take_ptr(k->call));
    int r = m ? consul_query_result(&k->query, status, body, &b, &err) : -ENOMEM;
    if (r == 0)
        r = val_from_json_exact(m, buf_str(&b), &all, &err);
    if (r < 0) {
        static const struct retry_policy policy = {NSEC_SEC, 8 * NSEC_SEC};
        if (!k->query_failures)
            log_warn("consul", "%s is not followed: %s", prefix, err.text);
        k->index = 0;
        k->query_at = now_mono() + retry_delay(&policy, &k->query_failures);
        return;
    }
    if (k->query_failures)
        log_info("consul", "%s is followed again", prefix);
    const bool leads = server_is_leader(k->a->server);
    const bool changed = leads && (index != k->index || !index);
    k->index = leads ? index : 0;
    k->query_failures = 0;
    for (size_t i = 0; changed && all.type == VAL_LIST && i < all.list.n; i++)
        copy_key(k, m, all.list.items[i]);
    if (changed)
        k->reported = index;
    if (!k->blocking && k->index)
        query_keys(k, true);
}

/* A query may block only directly after a response. During a pause Consul may have been restored,
 * and would then not respond until its index had caught up. */
static void query_keys(struct agent_keys *k, bool blocking)
{
    cleanup_buf struct buf path = {0};
    if (consul_query_path(&k->query, NULL, blocking ? k->index : 0, WAIT, &path) < 0)
        return;
    const struct consul_request r = {
        .method = "GET", .path = path.p, .wait = blocking ? WAIT + WAIT_MORE : 0};
    k->blocking = blocking;
    (void)consul_send(k->consul, &r, on_keys, k, &k->call);
}

/* ---- polling, start and stop ---- */

void agent_keys_look(struct agent_keys *k, nsec_t now)
{
    if (k && k->copy_at && now >= k->copy_at) {
        agent_keys_stop(k);
        k->copy_at = 0;
        k->index = 0;
    }
    if (!k || k->call || now < k->query_at)
        return;
    if (server_is_leader(k->a->server))
        query_keys(k, false);
    else
        k->index = 0;
}

struct agent_keys *agent_keys_new(struct agent *a, struct consul *consul)
{
    const char *words[] = {"tree", a->config->consul.follow_keys};
    struct agent_keys *k = arena_new_of(a->arena, struct agent_keys);
    struct err err = {0};
    if (!k)
        return NULL;
    *k = (struct agent_keys){.a = a, .consul = consul};
    if (consul_query_parse(a->arena, &(struct strs){words, 2}, &k->query, &err) < 0) {
        log_warn("consul", "no keys are followed: %s", err.text);
        return NULL;
    }
    return k;
}

void agent_keys_stop(struct agent_keys *k)
{
    if (k && k->call)
        consul_cancel(take_ptr(k->call));
}
