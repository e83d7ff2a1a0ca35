// SPDX-License-Identifier: Apache-2.0
#include "server/regions/replicate.h"

#include <errno.h>

#include "base/hash.h"
#include "rpc/messages_object.h"
#include "server/access/login_secrets.h"
#include "server/apply/object_rules.h"
#include "server/apply/references.h"
#include "server/server_internal.h"
#include "server/write.h"

struct replicator {
    struct replication *running; /* NULL while this server copies nothing. */
    nsec_t outdated_until;       /* This is atomic and monotonic; see replication_is_outdated(). */
};

struct replicator *replicator_new(struct arena *a)
{
    return arena_new_of(a, struct replicator);
}

/* A blocking query waits at most this long, because a postponed change may have become possible. */
#define WAIT_MIN NSEC_SEC
#define WAIT_MAX (30 * NSEC_SEC)
#define RETRY_DELAY (10 * NSEC_SEC)
#define SHORT_PAUSE (200 * NSEC_MSEC)
#define CATCH_UP_TIMEOUT (4 * NSEC_SEC) /* A call that waits for it gives up after RPC_HOLD. */

/* The changes of one comparison that this region cannot apply yet. */
struct postponed {
    size_t count;
    uint64_t digest;    /* A hash of the objects' keys. */
    struct err reasons; /* The first few reasons. */
};

struct copier {
    struct replication *r;
    const struct object_kind *kind;
    struct rpc_call *call; /* The call in flight, or NULL. */
    struct rpc_call *list; /* A finished list call that waits for on_confirmed(). */
    struct env_timer *timer;
    uint64_t seen;      /* The last index seen in the authoritative region. */
    nsec_t wait;        /* This is the longest wait of the next blocking query. */
    uint64_t failure;   /* This is a hash of the failure that was logged last, or 0. */
    bool is_new_region; /* The other region has had no token since its first bootstrap. */
    bool is_current;    /* A comparison has found nothing to change. */
    struct replication_stats stats;
    uint64_t logged_digest; /* This is the digest of the postponed changes that were logged last. */
    bool writes_singly;     /* An entry was refused, so each change gets an entry of its own. */
    struct {                /* This is the comparison whose entries are being written. */
        struct postponed postponed;
        size_t open_entries;
        bool was_refused; /* The state machine has refused an entry. */
        bool has_more;    /* Another comparison has to follow at once. */
        int error;        /* The error of a failed proposal. */
    } pass;
};
struct replication {
    struct server *s;
    struct copier copiers[OBJECT_KINDS_MAX];
    size_t calls; /* Outstanding calls and proposals, which keep this struct alive. */
    bool stopped;
};

/* --- catching up --- */

static bool is_replica_region(const struct server *s)
{
    return !isempty(s->o->authoritative_region) && !streq(s->o->authoritative_region, s->o->region);
}

static void set_outdated_until(struct server *s, nsec_t until)
{
    __atomic_store_n(&s->replicator->outdated_until, until, __ATOMIC_RELEASE);
}

void replication_mark_outdated(struct server *s)
{
    if (s->o->acl && is_replica_region(s))
        set_outdated_until(s, s->leader ? now_mono() + CATCH_UP_TIMEOUT : INT64_MAX);
}

bool replication_is_outdated(const struct server *s)
{
    const nsec_t until = __atomic_load_n(&s->replicator->outdated_until, __ATOMIC_ACQUIRE);
    return until && now_mono() < until;
}

static void mark_current(struct copier *c)
{
    c->is_current = true;
    for (size_t i = 0; object_kinds[i]; i++) {
        const enum state_table t = object_kinds[i]->table;
        if ((t == TABLE_ACL_POLICIES || t == TABLE_ACL_ROLES || t == TABLE_ACL_TOKENS) &&
            !c->r->copiers[i].is_current)
            return;
    }
    set_outdated_until(c->r->s, 0);
}

/* --- comparing --- */

static bool is_token(const struct copier *c)
{
    return c->kind->table == TABLE_ACL_TOKENS;
}

static bool is_same_object(const struct schema *s, const void *own, void *o)
{
    static const char *const bookkeeping[] = {"CreateIndex", "ModifyIndex"};
    for (size_t i = 0; own && i < ARRAY_LEN(bookkeeping); i++) {
        const struct field *f = schema_field(s, str_of(bookkeeping[i]));
        *(uint64_t *)field_ptr(f, o) = *(const uint64_t *)field_ptr(f, own);
    }
    return own && model_equal(s, own, o, true);
}

static struct str key_of(const struct object_kind *k, const void *o)
{
    return k->has_id ? uuid_key(o) : str_of(object_key_of(k, o).name);
}

/* The secrets of auth methods arrive in plaintext, so the local copy is decrypted for
 * comparison. */
static int decrypt_local(struct server *s, const struct snap *snap, struct arena *a,
                         const void **own)
{
    struct auth_method *m = *own ? model_copy(&auth_method_schema, a, *own) : NULL;
    struct err err;
    if (*own && !m)
        return -ENOMEM;
    if (m)
        (void)login_decrypt(s->keys, snap, a, m, &err); /* On failure, the copy is replaced. */
    *own = m;
    return 0;
}

/* The state machine refuses a whole entry for one object. So an object that it would refuse is
 * postponed, and deletions have an entry of their own that goes first. */
struct difference {
    struct copier *c;
    struct fsm_apply trial;  /* Its result says why the last object cannot be stored. */
    struct objs fresh, dead; /* The objects to store, and those to delete. */
    struct map listed;       /* The objects of the other region, by key. */
    bool more;               /* Not all changes fit into the entries. */
};

static void postpone(struct copier *c, struct str key, const char *reason)
{
    struct postponed *p = &c->pass.postponed;
    enum { REASONS_MAX = 3 };
    if (p->count < REASONS_MAX)
        err_set(&p->reasons, 0, "%s%s%s", p->reasons.text, p->count ? "; " : "", reason);
    p->count++;
    p->digest += hash_bytes(key.p, key.n, 0) | 1;
}

static bool all_servers_can_read(const struct copier *c, const void *o)
{
    const struct object_rules *rules = &object_rules[c->kind->table];
    const uint8_t format = c->r->s->env->command_version;
    return c->kind->log.since <= format && (!rules->min_format || rules->min_format(o) <= format);
}

static bool can_store(struct difference *d, const void *o)
{
    const struct object_rules *rules = &object_rules[d->c->kind->table];
    if (!all_servers_can_read(d->c, o)) {
        fsm_refuse(&d->trial, 400, "not all servers of this region are upgraded");
        return false;
    }
    if (!is_token(d->c)) /* References between ACL objects are not checked for copies. */
        return d->c->kind->needs_acls || !rules->fits_state || rules->fits_state(&d->trial, o);
    const struct acl_token *t = o, *same = state_get_token_by_secret(d->trial.snap, &t->secret_id);
    if (!same || same->global || uuid_eq(&same->accessor_id, &t->accessor_id))
        return true;
    fsm_refuse(&d->trial, 409, "a local token has the secret of token %s", UUID_Z(&t->accessor_id));
    return false;
}

/* A role whose name has gone to another one is deleted, and then stored under its new name. */
static void displace_same_name(struct difference *d, const struct acl_role *role)
{
    const struct acl_role *same = state_get_role_by_name(d->trial.snap, role->name);
    if (same && !uuid_eq(&same->id, &role->id))
        map_del(&d->listed, uuid_key(&same->id));
}

/* Queues the object for storing, unless the local copy is equal. */
static int compare_object(struct difference *d, void *o)
{
    struct server *s = d->c->r->s;
    const struct object_kind *k = d->c->kind;
    const struct snap *snap = d->trial.snap;
    struct arena *a = d->trial.arena;
    struct err *why = &d->trial.result->err;
    const void *own = state_get_object(snap, k, object_key_of(k, o));
    bool sealed = k->table == TABLE_AUTH_METHODS;
    int r = sealed ? decrypt_local(s, snap, a, &own) : 0;
    if (r < 0 || is_same_object(k->schema, own, o))
        return r;
    if (!can_store(d, o) || (sealed && login_encrypt(s->keys, snap, a, o, why) < 0)) {
        postpone(d->c, key_of(k, o), why->text);
        return 0;
    }
    if (k->table == TABLE_ACL_ROLES)
        displace_same_name(d, o);
    return objs_add(a, &d->fresh, o);
}

static int find_changed(struct difference *d, const struct objs *all)
{
    enum { BYTES_MAX = 2 << 20 };
    size_t bytes = 0;
    int r = 0;
    for (size_t i = 0; r == 0 && i < all->n; i++)
        r = map_put(&d->listed, key_of(d->c->kind, all->items[i]), all->items[i], NULL);
    for (size_t i = 0; r == 0 && !d->more && i < all->n; i++) {
        const size_t before = d->fresh.n;
        r = compare_object(d, all->items[i]);
        bytes += d->fresh.n > before ? model_encoded_size(d->c->kind->schema, all->items[i]) : 0;
        if ((d->more = d->fresh.n > before && before > 0 && bytes > BYTES_MAX))
            d->fresh.n = before;
    }
    return r;
}

/* Returns this region's copy of the replication token, or NULL. */
static const struct acl_token *find_replication_token(const struct server *s,
                                                      const struct snap *snap)
{
    struct uuid secret;
    return uuid_parse(str_of(nonull(s->o->replication_token)), &secret) == 0
               ? state_get_token_by_secret(snap, &secret)
               : NULL;
}

/* A list of a table that was never written has index 0 or 1. That region has deleted nothing, and
 * it may have lost its state. ACL objects are kept only until it stores a second token. Its first
 * token is the replication token, whose old copy has to go because it has the same secret. */
static bool can_delete(struct difference *d, const void *own, struct err *why)
{
    const struct object_kind *k = d->c->kind;
    if (k->needs_acls) {
        err_set(why, 0, "the copies are kept, because that region has only been bootstrapped");
        return !d->c->is_new_region ||
               (is_token(d->c) ? own == find_replication_token(d->c->r->s, d->trial.snap)
                               : d->c->seen > 1);
    }
    const char *key = nonull(object_key_text(k, d->trial.arena, object_key_of(k, own)));
    if (is_referenced(d->trial.snap, k->table, key, COMMAND_VERSION, why))
        return false;
    err_set(why, 0, "\"%s\" is kept, because that region has never stored any", key);
    return d->c->seen > 1;
}

static int find_deleted(struct difference *d)
{
    enum { DEAD_MAX = 5000 };
    const struct object_kind *k = d->c->kind;
    struct state_iter it;
    struct err why;
    const void *own;
    state_iter_all(&it, d->trial.snap, k->table);
    while (d->dead.n < DEAD_MAX && (own = state_next(&it))) {
        if (!object_is_global(k, own) || object_is_builtin(k, object_key_of(k, own)) ||
            map_get(&d->listed, key_of(k, own)))
            continue;
        if (!can_delete(d, own, &why))
            postpone(d->c, key_of(k, own), why.text);
        else if (objs_add(d->trial.arena, &d->dead, (void *)own) < 0)
            return -ENOMEM;
    }
    d->more |= d->dead.n == DEAD_MAX;
    return 0;
}

/* --- writing --- */

static void end_pass(struct copier *c);

/* Counts one response. Returns false if replication was stopped meanwhile. */
static bool count_response(struct replication *r)
{
    r->calls--;
    if (!r->stopped)
        return true;
    if (!r->calls)
        free(r);
    return false;
}

static void on_applied(void *ctx, int r, const struct fsm_result *res)
{
    struct copier *c = ctx;
    if (!count_response(c->r))
        return;
    if (r < 0) {
        c->pass.error = r;
    } else if (res->code) {
        c->pass.was_refused = true;
        if (c->writes_singly)
            postpone(c, str_of(res->err.text), res->err.text);
    }
    if (--c->pass.open_entries == 0)
        end_pass(c);
}

static struct command *new_entry(struct server *s, struct arena *a, enum command_type type)
{
    struct command *cmd = command_new(a, type);
    if (cmd)
        cmd->now = server_stamp(s);
    if (cmd && type == CMD_ACCESS)
        cmd->access.copied = true;
    return cmd;
}

static int write_entry(struct copier *c, struct arena *a, struct objs objects, bool deletes)
{
    struct server_env *env = c->r->s->env;
    struct command *cmd = new_entry(c->r->s, a, c->kind->entry);
    cleanup_buf struct buf entry = {0};
    if (!cmd)
        return -ENOMEM;
    if (!deletes)
        *command_objects(cmd, c->kind) = objects;
    for (size_t i = 0; deletes && i < objects.n; i++)
        if (object_keys_add(c->kind, a, command_deleted_keys(cmd, c->kind),
                            object_key_of(c->kind, objects.items[i])) < 0)
            return -ENOMEM;
    command_encode(cmd, env->command_version, &entry);
    const int r = entry.failed ? -ENOMEM : env->propose(env, entry.p, entry.n, on_applied, c);
    c->pass.open_entries += r == 0;
    c->r->calls += r == 0;
    return r;
}

static void write_changes(struct copier *c, struct arena *a, struct objs objects, bool deletes)
{
    const size_t step = c->writes_singly ? 1 : objects.n;
    for (size_t i = 0; i < objects.n; i += step) {
        const int r = write_entry(c, a, (struct objs){objects.items + i, step}, deletes);
        c->pass.error = r < 0 ? r : c->pass.error;
    }
}

/* Writes the difference to the log. end_pass() follows when all proposals have completed. */
static void start_pass(struct copier *c, struct arena *a, const struct objs *all)
{
    struct server *s = c->r->s;
    cleanup_snap struct snap *snap = state_pin(s->state);
    struct fsm_result refusal = {0};
    struct difference d = {.c = c, .trial = {.snap = snap, .arena = a, .result = &refusal}};
    memset(&c->pass, 0, sizeof(c->pass));
    c->pass.error = find_changed(&d, all) ?: find_deleted(&d);
    map_free(&d.listed);
    if (!c->pass.error) {
        write_changes(c, a, d.dead, true);
        write_changes(c, a, d.fresh, false);
    }
    if (!c->pass.error && !d.dead.n && !d.fresh.n)
        mark_current(c);
    c->pass.has_more = d.more || (!c->is_current && replication_is_outdated(s));
    if (!c->pass.open_entries)
        end_pass(c);
}

/* No list can report that the token with which it is requested has been deleted or narrowed. */
static void drop_replication_token(struct server *s, struct arena *a)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    struct command *deletes = new_entry(s, a, CMD_ACCESS);
    const struct acl_token *t = find_replication_token(s, snap);
    if (t && t->global && streq(t->type, "management") && deletes &&
        uuids_add(a, &deletes->access.dead_tokens, &t->accessor_id) == 0)
        (void)server_write_internal(s, deletes);
}

/* --- querying the authoritative region --- */

static void request_list(void *ctx);

static void schedule_list(struct copier *c, nsec_t delay)
{
    struct server_env *env = c->r->s->env;
    c->timer = env->timer(env, delay, request_list, c);
}

static void fail_pass(struct copier *c, const char *why)
{
    const uint64_t failure = hash_bytes(why, strlen(why), 0) | 1;
    if (c->failure != failure)
        log_warn("server", "the %s of region %s cannot be copied: %s", c->kind->replication.text,
                 c->r->s->o->authoritative_region, why);
    c->failure = failure;
    c->stats.is_healthy = false;
    c->seen = 0; /* The other region may come back with lower indexes. */
    schedule_list(c, replication_is_outdated(c->r->s) ? SHORT_PAUSE : RETRY_DELAY);
}

static void send_request(struct copier *c, struct rpc_call *call,
                         void (*done)(struct rpc_call *call))
{
    struct rpc_common *common = rpc_common_of(call);
    common->region = c->r->s->o->authoritative_region;
    common->auth_token = c->r->s->o->replication_token;
    common->ns = "*";
    call->own = true;
    call->ctx = c;
    call->done = done;
    c->call = call;
    c->r->calls++;
    rpc_invoke(c->r->s->rpc, call);
}

/* Returns false, after freeing the call, if replication was stopped meanwhile. */
static bool accept_response(struct copier *c, struct rpc_call *call)
{
    c->call = NULL;
    if (count_response(c->r))
        return true;
    rpc_call_free(call);
    return false;
}

/* Logs a message whenever the set of postponed objects changes. */
static void report_success(struct copier *c)
{
    struct server *s = c->r->s;
    const struct postponed *p = &c->pass.postponed;
    const char *kind = c->kind->replication.text, *region = s->o->authoritative_region;
    const bool has_changed = p->digest != c->logged_digest;
    if (c->failure)
        log_info("server", "the %s of region %s are copied again", kind, region);
    if (has_changed && p->count)
        log_warn("server",
                 "a change to the %s of region %s cannot be applied here yet (%zu in all): %s",
                 kind, region, p->count, p->reasons.text);
    else if (has_changed)
        log_info("server", "no change to the %s of region %s is postponed any more", kind, region);
    c->wait = !p->count ? WAIT_MAX : has_changed ? WAIT_MIN : MIN(2 * c->wait, WAIT_MAX);
    c->failure = 0;
    c->logged_digest = p->digest;
    c->stats =
        (struct replication_stats){c->kind->replication.label, true, p->count, s->env->now(s->env)};
}

static void end_pass(struct copier *c)
{
    const bool repeats = c->pass.has_more || (c->pass.was_refused && !c->writes_singly);
    c->writes_singly = c->pass.was_refused;
    if (c->pass.error) {
        fail_pass(c, strerror(-c->pass.error));
        return;
    }
    report_success(c);
    if (repeats) /* The remaining work must not wait for the next remote change. */
        c->seen = 0;
    schedule_list(c, repeats ? SHORT_PAUSE : 0);
}

static void apply_objects(struct copier *c, struct rpc_call *call, const struct objs *all)
{
    start_pass(c, call->arena, all);
    rpc_call_free(call);
}

static void on_objects(struct rpc_call *call)
{
    struct copier *c = call->ctx;
    struct objs all = {0};
    int r = 0;
    if (!accept_response(c, call))
        return;
    const struct object_map_reply *reply = call->reply;
    for (size_t i = 0; !call->code && r == 0 && i < reply->items.n; i++)
        r = objs_add(call->arena, &all, reply->items.items[i].value);
    if (call->code || r < 0) {
        fail_pass(c, call->code ? call->err.text : strerror(-r));
        rpc_call_free(call);
        return;
    }
    apply_objects(c, call, &all);
}

/* Adds the keys of the listed objects to the request. */
static int fill_keys(const struct copier *c, const struct objs *all, struct rpc_call *get)
{
    union object_keys *keys = &((struct object_keys_args *)get->args)->keys;
    int r = 0;
    for (size_t i = 0; r == 0 && i < all->n; i++)
        r = object_keys_add(c->kind, get->arena, keys, object_key_of(c->kind, all->items[i]));
    return r;
}

static void process_list(struct copier *c, struct rpc_call *call)
{
    const struct objs *all = &((struct object_list_reply *)call->reply)->objects;
    c->seen = rpc_meta_of(call)->index;
    /* Nomad lists only stubs of all ACL objects, so those are fetched by their keys. */
    if (!c->kind->needs_acls && !c->kind->stub_schema) {
        apply_objects(c, call, all);
        return;
    }
    struct rpc_call *get = rpc_call_new(c->r->s->rpc, c->kind->methods[OBJECT_GET_MANY].name);
    if (!get || fill_keys(c, all, get) < 0) {
        rpc_call_free(get);
        fail_pass(c, "out of memory");
    } else {
        rpc_common_of(get)->allow_stale = false;
        send_request(c, get, on_objects);
    }
    rpc_call_free(call);
}

/* A deletion, too, would have advanced the index of the list. */
static bool has_only_first_token(const struct object_list_reply *reply)
{
    const struct acl_token *t = reply->objects.n == 1 ? reply->objects.items[0] : NULL;
    return t && t->create_index == reply->m.index;
}

static void on_confirmed(struct rpc_call *call)
{
    struct copier *c = call->ctx;
    if (!accept_response(c, call))
        return;
    if (call->code && !rpc_failed_with(call, "ACL support disabled")) {
        fail_pass(c, call->err.text);
        c->list = rpc_call_free(c->list);
    } else {
        c->is_new_region = !call->code && has_only_first_token(call->reply);
        process_list(c, take_ptr(c->list));
    }
    rpc_call_free(call);
}

/* A list leaves out what the token may not see, which would look deleted. So a request that only a
 * management token may make has to succeed afterwards. */
static void on_list(struct rpc_call *call)
{
    struct copier *c = call->ctx;
    if (!accept_response(c, call))
        return;
    struct rpc_call *check = call->code ? NULL : rpc_call_new(c->r->s->rpc, "ACL.ListTokens");
    if (!check) {
        if (is_token(c) && rpc_failed_with(call, "Permission denied"))
            drop_replication_token(c->r->s, call->arena);
        fail_pass(c, call->code ? call->err.text : "out of memory");
        rpc_call_free(call);
        return;
    }
    c->list = call;
    rpc_common_of(check)->per_page = 2;
    send_request(c, check, on_confirmed);
}

static void request_list(void *ctx)
{
    struct copier *c = ctx;
    struct rpc_call *call = rpc_call_new(c->r->s->rpc, c->kind->methods[OBJECT_LIST].name);
    c->timer = NULL;
    if (!call) {
        fail_pass(c, "out of memory");
        return;
    }
    rpc_common_of(call)->min_query_index = c->seen;
    rpc_common_of(call)->max_query_time = c->wait;
    if (c->kind->replication.global_offset)
        ((struct object_list_args *)call->args)->global_only = true;
    send_request(c, call, on_list);
}

/* --- lifecycle --- */

void replication_start(struct server *s)
{
    if (!is_replica_region(s) || s->replicator->running)
        return;
    if (replication_is_outdated(s))
        set_outdated_until(s, now_mono() + CATCH_UP_TIMEOUT);
    struct replication *r = s->replicator->running = calloc(1, sizeof(*r));
    for (size_t i = 0; r && object_kinds[i]; i++) {
        struct copier *c = &r->copiers[i];
        *c = (struct copier){.r = r, .kind = object_kinds[i], .wait = WAIT_MAX};
        r->s = s;
        if (!c->kind->replication.text || (c->kind->needs_acls && !s->o->acl))
            continue;
        c->stats.kind = c->kind->replication.label;
        schedule_list(c, 0);
    }
}

void replication_stop(struct server *s)
{
    struct replication *r = take_ptr(s->replicator->running);
    if (!r)
        return;
    r->stopped = true;
    r->calls++; /* Keep `r` alive until the loop below has ended. */
    for (size_t i = 0; i < ARRAY_LEN(r->copiers); i++) {
        struct copier *c = &r->copiers[i];
        if (c->timer)
            r->s->env->cancel(r->s->env, c->timer);
        c->list = rpc_call_free(c->list);
        if (c->call)
            rpc_cancel(c->call);
    }
    if (--r->calls == 0)
        free(r);
}

void replication_stats(const struct replicator *replicator,
                       struct replication_stats ret[OBJECT_KINDS_MAX])
{
    const struct replication *r = replicator->running;
    for (size_t i = 0; r && i < OBJECT_KINDS_MAX; i++)
        ret[i] = r->copiers[i].stats;
}
