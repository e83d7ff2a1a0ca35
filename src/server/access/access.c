// SPDX-License-Identifier: Apache-2.0
#include "server/access/access.h"

#include <errno.h>
#include <stdio.h>

#include "rpc/authorize.h"
#include "server/access/node_auth.h"
#include "server/access/subject.h"
#include "server/keys/signing.h"
#include "server/server_internal.h"
#include "state/enrollment.h"

struct access_cache {
    pthread_mutex_t lock;
    struct map acls;      /* A struct cached_acl for each accessor ID. */
    struct map nodes;     /* A struct cached_node for each node secret. */
    uint64_t rules_index; /* The index of the policies and roles that `acls` was built from. */
};

struct access_cache *access_cache_new(struct arena *a)
{
    struct access_cache *self = arena_new_of(a, struct access_cache);
    if (self)
        pthread_mutex_init(&self->lock, NULL);
    return self;
}

enum { CACHED_ACLS_MAX = 10000 };

struct cached_acl {
    struct uuid accessor;
    uint64_t token_index;
    struct acl *acl;
};
struct cached_node {
    struct uuid secret, id;
};

/* --- the cache --- */

static void flush_acls(struct access_cache *c)
{
    size_t i = 0;
    struct map_slot *slot;
    while ((slot = map_next(&c->acls, &i))) {
        struct cached_acl *k = slot->value;
        acl_unref(k->acl);
        free(k);
    }
    map_free(&c->acls);
    c->acls = (struct map){0};
}

void access_cache_clear(struct access_cache *c)
{
    map_free_with_values(&c->nodes);
    flush_acls(c);
}

static void prune_acls(struct map *acls, const struct snap *snap)
{
    struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(acls, &i));) {
        struct cached_acl *k = slot->value;
        if (state_get_token(snap, &k->accessor))
            continue;
        acl_unref(k->acl);
        free(map_del(acls, slot->key));
    }
}

static void prune_nodes(struct map *nodes, const struct snap *snap)
{
    struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(nodes, &i));) {
        const struct cached_node *k = slot->value;
        const struct node *n = state_get_node(snap, &k->id);
        if (!n || !uuid_eq(&n->secret_id, &k->secret))
            free(map_del(nodes, slot->key));
    }
}

size_t access_cache_prune(struct access_cache *c, struct state *st)
{
    cleanup_snap struct snap *snap = state_pin(st);
    pthread_mutex_lock(&c->lock);
    /* The anonymous token has an entry, but is not in the state. */
    if (c->acls.n > 2 * snap_count(snap, TABLE_ACL_TOKENS) + 1)
        prune_acls(&c->acls, snap);
    if (c->nodes.n > 2 * snap_count(snap, TABLE_NODES))
        prune_nodes(&c->nodes, snap);
    const size_t remaining = c->acls.n + c->nodes.n;
    pthread_mutex_unlock(&c->lock);
    return remaining;
}

static uint64_t rules_index(const struct snap *snap)
{
    struct state_key policies = state_key_table(TABLE_ACL_POLICIES),
                     roles = state_key_table(TABLE_ACL_ROLES);
    return MAX(state_key_index(snap, &policies), state_key_index(snap, &roles));
}

static struct acl *find_cached_acl(struct access_cache *c, uint64_t rules,
                                   const struct acl_token *t)
{
    struct acl *found = NULL;
    pthread_mutex_lock(&c->lock);
    if (rules > c->rules_index) {
        flush_acls(c);
        c->rules_index = rules;
    }
    struct cached_acl *k =
        rules == c->rules_index ? map_get(&c->acls, uuid_key(&t->accessor_id)) : NULL;
    if (k && k->token_index == t->modify_index)
        found = acl_ref(k->acl);
    pthread_mutex_unlock(&c->lock);
    return found;
}

static void cache_acl(struct access_cache *c, uint64_t rules, const struct acl_token *t,
                      struct acl *acl)
{
    struct cached_acl *k = malloc(sizeof(*k)), *old = NULL;
    if (!k)
        return;
    *k = (struct cached_acl){t->accessor_id, t->modify_index, acl_ref(acl)};
    pthread_mutex_lock(&c->lock);
    if (c->acls.n >= CACHED_ACLS_MAX)
        flush_acls(c);
    if (rules == c->rules_index && (old = map_get(&c->acls, uuid_key(&k->accessor))))
        map_del(&c->acls, uuid_key(&k->accessor)); /* The old entry owns the map key. */
    bool kept = rules == c->rules_index && map_put(&c->acls, uuid_key(&k->accessor), k, NULL) == 0;
    pthread_mutex_unlock(&c->lock);
    if (!kept)
        old = k;
    if (old) {
        acl_unref(old->acl);
        free(old);
    }
}

/* --- compiling a token's ACL --- */

static int add_policy(struct arena *a, struct strs *l, const char *name)
{
    return isempty(name) || strs_has(l, name) ? 0 : strs_add(a, l, name);
}

int server_policies_of(const struct snap *snap, struct arena *a, const struct acl_token *t,
                       struct strs *ret)
{
    int r = 0;
    for (size_t i = 0; r == 0 && i < t->policies.n; i++)
        r = add_policy(a, ret, t->policies.items[i]);
    OBJS_FOR (const struct acl_link, l, t->roles) {
        struct uuid id;
        const struct acl_role *role =
            uuid_parse(str_of(nonull(l->id)), &id) == 0 ? state_get_role(snap, &id) : NULL;
        for (size_t i = 0; r == 0 && role && i < role->policies.n; i++)
            r = add_policy(a, ret, ((const struct acl_link *)role->policies.items[i])->name);
    }
    return r;
}

static struct acl *compile_policies(const struct snap *snap, struct arena *a,
                                    const struct strs *names, bool known)
{
    struct objs policies = {0};
    for (size_t i = 0; i < names->n; i++) {
        const void *p = state_get_named(snap, TABLE_ACL_POLICIES, names->items[i]);
        if (p && objs_add(a, &policies, (void *)p) < 0)
            return NULL;
    }
    return acl_of_policies(&policies, NULL, known);
}

static const struct acl_token *anonymous_token(void)
{
    static const char *names[] = {"anonymous"};
    static const struct acl_token t = {.name = "anonymous", .policies = {names, 1}};
    return &t;
}

struct acl *server_acl_of(struct server *s, const struct snap *snap, const struct acl_token *t)
{
    uint64_t rules = rules_index(snap);
    struct strs names = {0};
    if (streq(t->type, "management"))
        return &acl_management;
    struct acl *acl = find_cached_acl(s->access, rules, t);
    if (acl)
        return acl;
    cleanup_arena struct arena *a = arena_new(0);
    if (!a || server_policies_of(snap, a, t, &names) < 0 ||
        !(acl = compile_policies(snap, a, &names, !uuid_is_zero(&t->accessor_id))))
        return NULL;
    cache_acl(s->access, rules, t, acl);
    return acl;
}

/* --- authentication --- */

static int deny_call(struct rpc_call *call, const char *why)
{
    err_set(&call->err, 0, "%s", why);
    return 403;
}

static bool is_expired(struct server *s, const struct acl_token *t)
{
    return t->expiration_time && t->expiration_time <= s->env->now(s->env);
}

const struct acl_token *server_token_of(struct server *s, const struct snap *snap,
                                        struct rpc_call *call)
{
    const char *text = nonull(rpc_common_of(call)->auth_token);
    struct uuid secret;
    const struct acl_token *t = uuid_parse(str_of(text), &secret) == 0 && !uuid_is_zero(&secret)
                                    ? state_get_token_by_secret(snap, &secret)
                                    : NULL;
    return t && !is_expired(s, t) ? t : NULL;
}

static void name_caller(struct rpc_call *call, const struct acl_token *t)
{
    char text[256] = "nobody (no token)";
    if (!uuid_is_zero(&t->accessor_id))
        snprintf(text, sizeof(text), "token \"%s\" (%s)", nonull(t->name), UUID_Z(&t->accessor_id));
    call->who = arena_strdup(call->arena, text);
}

/* Clients query services with their node secret. Only a cache miss scans all nodes. */
static const struct node *node_of_secret(struct access_cache *c, const struct snap *snap,
                                         const struct uuid *secret)
{
    struct state_iter it;
    const struct node *n;
    pthread_mutex_lock(&c->lock);
    struct cached_node *k = map_get(&c->nodes, uuid_key(secret));
    struct uuid id = k ? k->id : (struct uuid){{0}};
    pthread_mutex_unlock(&c->lock);
    if (k && (n = state_get_node(snap, &id)) && uuid_eq(&n->secret_id, secret))
        return n;
    state_iter_all(&it, snap, TABLE_NODES);
    while ((n = state_next(&it)) && !uuid_eq(&n->secret_id, secret))
        ;
    if (n && !k && (k = malloc(sizeof(*k)))) {
        *k = (struct cached_node){*secret, n->id};
        pthread_mutex_lock(&c->lock);
        if (map_get(&c->nodes, uuid_key(secret)) ||
            map_put(&c->nodes, uuid_key(&k->secret), k, NULL) < 0)
            free(k);
        pthread_mutex_unlock(&c->lock);
    }
    return n;
}

static bool applies_to_workload(const struct job_acl *j, const struct workload *w)
{
    return j && streq(j->ns, w->ns) && (isempty(j->job_id) || streq(j->job_id, w->job)) &&
           (isempty(j->group) || streq(j->group, w->group)) &&
           (isempty(j->task) || streq(j->task, w->task));
}

int server_policies_of_task(const struct snap *snap, struct arena *a, const struct workload *w,
                            struct objs *ret)
{
    struct state_iter it;
    const struct acl_policy *p;
    int r = 0;
    state_iter_all(&it, snap, TABLE_ACL_POLICIES);
    while (r == 0 && (p = state_next(&it)))
        if (applies_to_workload(p->job_acl, w))
            r = objs_add(a, ret, (void *)p);
    return r;
}

static int accept_node(const struct snap *snap, struct rpc_call *call, const struct uuid *id)
{
    if (state_node_is_revoked(snap, state_get_node(snap, id)))
        return deny_call(call, "Permission denied: the node's certificate has been revoked");
    call->acl = &acl_of_nodes;
    call->who = "a node";
    call->node_id = *id;
    return 0;
}

static int identify_bearer(struct server *s, const struct snap *snap, struct rpc_call *call,
                           const char *token)
{
    struct workload w;
    struct objs policies = {0};
    struct err err = {0};
    struct uuid node;
    int r = server_find_bearer(s, snap, call->arena, str_of(token), &w, &node, &err);
    if (!uuid_is_zero(&node))
        return accept_node(snap, call, &node);
    if (r == -EACCES || r == -ENOENT) {
        err_set(&call->err, 0, "Permission denied: %s", err.text);
        return 403;
    }
    if (r == 0)
        r = server_policies_of_task(snap, call->arena, &w, &policies);
    const struct acl_task task = {w.ns, w.job, w.group, w.task};
    if (r < 0 || !(call->acl = acl_of_policies(&policies, &task, true))) {
        err_set(&call->err, 0, "%s", *err.text ? err.text : "out of memory");
        return 503;
    }
    call->who = arena_printf(call->arena, "task \"%s\" of job \"%s\" (allocation %s)", w.task,
                             w.job, UUID_Z(&w.alloc_id));
    return 0;
}

static int identify_caller(struct server *s, const struct snap *snap, struct rpc_call *call)
{
    const char *text = nonull(rpc_common_of(call)->auth_token);
    const struct acl_token *t = anonymous_token();
    struct uuid secret;
    if (jwt_is_token(str_of(text)))
        return identify_bearer(s, snap, call, text);
    if (*text) {
        if (uuid_parse(str_of(text), &secret) < 0)
            return deny_call(call, "Permission denied: ACL token is invalid");
        if (!(t = state_get_token_by_secret(snap, &secret))) {
            const struct node *n = node_of_secret(s->access, snap, &secret);
            return n ? accept_node(snap, call, &n->id)
                     : deny_call(call, "Permission denied: ACL token not found");
        }
        if (is_expired(s, t))
            return deny_call(call, "Permission denied: ACL token expired");
    }
    if (!(call->acl = server_acl_of(s, snap, t))) {
        err_set(&call->err, 0, "out of memory");
        return 503;
    }
    name_caller(call, t);
    return 0;
}

/* Returns the ID of the node whose secret or identity the call carries, or zero. */
static struct uuid calling_node(struct server *s, const struct snap *snap, struct rpc_call *call)
{
    const struct str token = str_of(nonull(rpc_common_of(call)->auth_token));
    const struct node *n;
    struct uuid id = {{0}}, secret;
    struct workload w;
    if (jwt_is_token(token))
        (void)server_find_bearer(s, snap, call->arena, token, &w, &id, NULL);
    else if (uuid_parse(token, &secret) == 0 && !uuid_is_zero(&secret) &&
             (n = node_of_secret(s->access, snap, &secret)))
        id = n->id;
    return id;
}

void server_describe_token(struct server *s, struct rpc_call *call, struct token_name *ret)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct acl_token *t = server_token_of(s, snap, call);
    *ret = (struct token_name){0};
    if (t) {
        ret->accessor = arena_strdup(call->arena, UUID_Z(&t->accessor_id));
        ret->name = arena_strdup(call->arena, t->name);
    } else {
        const struct uuid node = calling_node(s, snap, call);
        ret->node = !uuid_is_zero(&node);
    }
}

/* --- authorization --- */

static int admit_server(const struct server *s, struct rpc_call *call)
{
    const struct net_peer *peer = call->from ? rpc_peer_net(call->from) : NULL;
    call->acl = acl_unref(call->acl);
    return peer && rpc_wire_is_server(s->o->wire, peer, s->o->region)
               ? 0
               : deny_call(call, "Permission denied: it needs a server's certificate");
}

/* Nodes authenticate even without ACLs. The node of the first allocation is tried first, because
 * the signature of its identity is then verified only once. */
static int admit_node(struct server *s, struct rpc_call *call)
{
    const enum rpc_subject_kind kind = call->method->subject.kind;
    if (kind == SUBJECT_NODE_SESSION ||
        (s->settings->legacy_clients && isempty(rpc_common_of(call)->auth_token)))
        return 0;
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct allocation *a =
        kind == SUBJECT_OWN_ALLOCS ? subject_first_alloc(snap, call) : NULL;
    const struct node *n = a ? state_get_node(snap, &a->node_id) : NULL;
    call->node_id = n && server_is_node(s, call, n) ? n->id : calling_node(s, snap, call);
    if (uuid_is_zero(&call->node_id) ||
        state_node_is_revoked(snap, state_get_node(snap, &call->node_id)))
        return deny_call(call, "Permission denied");
    return subject_allows_node(snap, call) ? 0 : 403;
}

/* Without ACLs everything is allowed, but a workload identity used for variables must be valid. */
static int admit_without_acls(struct server *s, struct rpc_call *call)
{
    const char *token = nonull(rpc_common_of(call)->auth_token);
    if (cap_scope(call->method->capability) != CAP_SCOPE_VARIABLE || !jwt_is_token(str_of(token)))
        return 0;
    cleanup_snap struct snap *snap = state_pin(s->state);
    int r = identify_bearer(s, snap, call, token);
    call->acl = acl_unref(call->acl);
    return r;
}

int server_admit(struct server *s, struct rpc_call *call)
{
    const enum capability c = call->method->capability;
    call->subject_missing = false;
    if (c == CAP_NODE_SELF)
        return admit_node(s, call);
    if (!s->o->acl)
        return admit_without_acls(s, call);
    if (c == CAP_SERVER)
        return admit_server(s, call);
    if (c == CAP_NONE) {
        acl_unref(call->acl);
        call->acl = &acl_of_nobody;
        return 0;
    }
    cleanup_snap struct snap *snap = state_pin(s->state);
    int r = call->acl ? 0 : identify_caller(s, snap, call);
    if (r)
        return r;
    if (call->acl == &acl_of_nodes && call->method->flags & RPC_NODE_TOO)
        return call->screening || subject_allows_node(snap, call) ? 0 : 403;
    return (call->screening ? caller_require_anywhere(call) : subject_allows_caller(snap, call))
               ? 0
               : 403;
}

uint64_t server_access_index(const struct snap *snap)
{
    const struct state_key tokens = state_key_table(TABLE_ACL_TOKENS);
    return MAX(rules_index(snap), state_key_index(snap, &tokens));
}

/* The epoch also advances every second, because tokens expire and tasks end. */
uint64_t server_access_epoch(struct server *s)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    return server_access_index(snap) + (uint64_t)(s->env->mono(s->env) / NSEC_SEC);
}

bool require_acls(const struct server *s, struct rpc_call *call)
{
    if (!s->o->acl)
        rpc_fail(call, 400, "ACL support disabled");
    else
        return true;
    return false;
}
