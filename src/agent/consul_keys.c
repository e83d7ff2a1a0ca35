// SPDX-License-Identifier: Apache-2.0
/* Keys of Consul that jobs follow: the leading server copies each key below `consul.follow_keys` to
 * a variable of the same path when it changes. The variable says which change it has, so another
 * leader goes on where this one was. */
#include "agent/parts.h"
#include "base/log.h"
#include "consul/consul.h"
#include "consul/query.h"
#include "model/json.h"
#include "model/variable.h"

#define WAIT (5 * NSEC_MIN)
#define RETRY (5 * NSEC_SEC)
#define INDEX_ITEM "consul_index"

struct agent_keys {
    struct agent *a;
    struct consul *consul;
    struct arena *arena; /* query */
    struct consul_query query;
    struct consul_call *call; /* under way; NULL: none */
    bool waits;               /* that call does, for news */
    uint64_t index;           /* of the keys that were taken; 0: none */
    nsec_t again;             /* monotonic */
    bool failing;             /* and that was said */
};

/* One key on its way. */
struct copy {
    struct agent_keys *k;
    const char *path, *value, *index;
};

static void complain(struct agent_keys *k, const char *what, const char *why)
{
    if (!k->failing)
        log_warn("consul", "%s is not followed: %s", what, why);
    if (k->call)
        consul_cancel(take_ptr(k->call));
    k->failing = true;
    k->index = 0;
    k->again = now_mono() + RETRY;
}

/* ---- a variable ---- */

static void on_written(struct rpc_call *call)
{
    struct copy *c = call->ctx;
    if (call->code)
        complain(c->k, c->path, call->err.text);
    else
        log_info("consul", "variable %s has the new value of its key", c->path);
    rpc_call_free(call);
}

static struct rpc_call *call_for(const struct copy *from, const char *method,
                                 void (*done)(struct rpc_call *))
{
    struct rpc_call *call = rpc_call_new(from->k->a->rpc, method);
    struct copy *c = call ? arena_memdup(call->arena, from, sizeof(*from)) : NULL;
    if (!c || !(c->path = arena_strdup(call->arena, from->path)) ||
        !(c->value = arena_strdup(call->arena, from->value)) ||
        !(c->index = arena_strdup(call->arena, from->index))) {
        if (call)
            rpc_call_free(call);
        complain(from->k, from->path, "out of memory");
        return NULL;
    }
    call->own = true;
    call->done = done;
    call->ctx = c;
    rpc_common_of(call)->ns = "default";
    return call;
}

static void write_variable(const struct copy *from)
{
    struct rpc_call *call = call_for(from, "Variables.Apply", on_written);
    if (!call)
        return;
    const struct copy *c = call->ctx;
    struct variable_apply_args *args = call->args;
    args->op = "set";
    args->var = arena_new_of(call->arena, struct variable);
    if (args->var) {
        *args->var = (struct variable){.path = c->path, .ns = "default"};
        (void)smap_set(call->arena, &args->var->items, "value", c->value);
        (void)smap_set(call->arena, &args->var->items, INDEX_ITEM, c->index);
    }
    rpc_invoke(c->k->a->rpc, call);
}

/* The index alone does not decide: a Consul that was rebuilt or restored uses its indexes again. */
static bool is_up_to_date(const struct variable *v, const struct copy *c)
{
    return v && streq(smap_get(&v->items, INDEX_ITEM), c->index) &&
           streq(smap_get(&v->items, "value"), c->value);
}

static void on_read(struct rpc_call *call)
{
    const struct copy *c = call->ctx;
    const struct variable_reply *reply = call->reply;
    if (call->code)
        complain(c->k, c->path, call->err.text);
    else if (!is_up_to_date(reply->data, c))
        write_variable(c);
    rpc_call_free(call);
}

/* ---- Consul ---- */

static void take(struct agent_keys *k, struct arena *m, struct val one)
{
    const struct val *key = val_get(one, str_of("Key")), *value = val_get(one, str_of("Value")),
                     *index = val_get(one, str_of("ModifyIndex"));
    if (!key || !value || !index || key->type != VAL_STR || value->type != VAL_STR ||
        str_has_suffix(key->s, "/")) /* a folder */
        return;
    const struct copy c = {k, key->s.p, value->s.p, arena_printf(m, "%.0f", val_as_double(*index))};
    struct rpc_call *call = c.index ? call_for(&c, "Variables.Read", on_read) : NULL;
    if (!call)
        return;
    ((struct variable_args *)call->args)->path = ((const struct copy *)call->ctx)->path;
    rpc_invoke(k->a->rpc, call);
}

static void ask(struct agent_keys *k, bool waits);

static void on_keys(void *user, int status, struct str body)
{
    struct agent_keys *k = user;
    cleanup_arena struct arena *m = arena_new(0);
    cleanup_buf struct buf b = {0};
    struct err err = {0};
    struct val all;
    const uint64_t index = consul_index(take_ptr(k->call));
    int r = m ? consul_query_answer(&k->query, status, body, &b, &err) : -ENOMEM;
    if (r == 0)
        r = val_from_json(m, buf_str(&b), &all, &err);
    if (r < 0) {
        complain(k, k->a->config->consul.follow_keys, err.text);
        return;
    }
    const bool leads = server_is_leader(k->a->server);
    const bool news = leads && (index != k->index || !index);
    k->index = leads ? index : 0;
    k->failing = false;
    for (size_t i = 0; news && all.type == VAL_LIST && i < all.list.n; i++)
        take(k, m, all.list.items[i]);
    if (!k->waits && k->index)
        ask(k, true);
}

/* Only straight after an answer may a question wait. In a pause Consul may have been restored, and
 * would say nothing until its index is back where it was. */
static void ask(struct agent_keys *k, bool waits)
{
    cleanup_buf struct buf path = {0};
    if (consul_query_path(&k->query, NULL, waits ? k->index : 0, WAIT, &path) < 0)
        return;
    const struct consul_request r = {
        .method = "GET", .path = path.p, .wait = waits ? WAIT + WAIT / 16 + RETRY : 0};
    k->waits = waits;
    (void)consul_begin(k->consul, &r, on_keys, k, &k->call);
}

/* ---- life ---- */

void agent_keys_look(struct agent_keys *k, nsec_t now)
{
    if (!k || k->call || now < k->again)
        return;
    if (server_is_leader(k->a->server))
        ask(k, false);
    else
        k->index = 0;
}

struct agent_keys *agent_keys_new(struct agent *a, struct consul *consul)
{
    const char *words[] = {"tree", a->config->consul.follow_keys};
    struct agent_keys *k = calloc(1, sizeof(*k));
    struct err err = {0};
    if (!k)
        return NULL;
    *k = (struct agent_keys){.a = a, .consul = consul, .arena = arena_new(0)};
    if (!k->arena || consul_query_read(k->arena, &(struct strs){words, 2}, &k->query, &err) < 0) {
        log_warn("consul", "no keys are followed: %s", err.text);
        return agent_keys_free(k);
    }
    return k;
}

struct agent_keys *agent_keys_free(struct agent_keys *k)
{
    if (!k)
        return NULL;
    if (k->call)
        consul_cancel(k->call);
    arena_free(k->arena);
    free(k);
    return NULL;
}
