// SPDX-License-Identifier: Apache-2.0
/* Node.*: what client agents say about themselves, and what people ask about nodes. */
#include <errno.h>

#include "base/address.h"
#include "base/hash.h"
#include "base/name.h"
#include "model/device.h"
#include "model/migration.h"
#include "rpc/authorize.h"
#include "rpc/messages_alloc.h"
#include "rpc/messages_node.h"
#include "rpc/messages_stub.h"
#include "rpc/move_token.h"
#include "server/access/access.h"
#include "server/access/identity_queue.h"
#include "server/controllers/heartbeat.h"
#include "server/methods/drain_warnings.h"
#include "server/methods/plan_endpoint.h"
#include "server/alloc_reports.h"
#include "server/query.h"
#include "server/server_internal.h"
#include "server/node_limits.h"
#include "server/access/node_auth.h"
#include "server/access/subject.h"
#include "server/volumes/volume_move.h"
#include "server/write.h"
#include "state/enrollment.h"
#include "state/instances.h"

static bool node_error(struct rpc_call *call, int code, const char *text)
{
    rpc_fail(call, code, "%s", text);
    return false;
}

/* Every server a client may talk to. */
static int fill_servers(struct server *s, struct rpc_call *call, struct node_update_reply *reply)
{
    struct strs all = {0};
    int r = server_addresses(s, call->arena, &all);
    for (size_t i = 0; r == 0 && i < all.n; i++) {
        struct server_info *one = model_new(&server_info_schema, call->arena);
        if (!one || objs_add(call->arena, &reply->servers, one) < 0)
            return -ENOMEM;
        one->rpc_addr = all.items[i];
        one->datacenter = s->o->datacenter;
        one->rpc_major = one->rpc_minor = 1;
    }
    reply->leader_rpc_addr = s->o->rpc_addr;
    reply->num_nodes = (int64_t)heartbeat_active(s->heartbeat);
    return r;
}

static const struct uuid *node_of_call(struct rpc_call *call)
{
    return call->method->args == &node_register_args_schema
               ? &((struct node_register_args *)call->args)->node->id
               : &((struct node_status_args *)call->args)->node_id;
}

static void node_updated(struct server *s, struct rpc_call *call, const struct fsm_result *res)
{
    struct node_update_reply *reply = call->reply;
    reply->node_modify_index = res->index;
    reply->heartbeat_ttl = heartbeat_reset(s->heartbeat, node_of_call(call));
}

static void renew_after_update(struct server *s, struct rpc_call *call,
                               const struct fsm_result *res)
{
    node_updated(s, call, res);
    identity_queue_add(s, call, node_of_call(call));
}

static void write_node(struct server *s, struct rpc_call *call, const struct command *c,
                       bool renews)
{
    if (renews)
        server_write_then(s, call, c, renew_after_update);
    else
        server_write(s, call, c, node_updated);
}

/* --- register --- */

static bool check_node(struct server *s, struct rpc_call *call, const struct node *n,
                       const struct node *old)
{
    if (!n || uuid_is_zero(&n->id))
        return node_error(call, 400, "missing node ID for client registration");
    if (isempty(n->datacenter))
        return node_error(call, 400, "missing datacenter for client registration");
    if (isempty(n->name))
        return node_error(call, 400, "missing node name for client registration");
    if (n->attributes.n == 0)
        return node_error(call, 400, "missing attributes for client registration");
    if (uuid_is_zero(&n->secret_id))
        return node_error(call, 400, "missing node secret ID for client registration");
    if (streq(n->node_pool, "all"))
        return node_error(call, 400, "node is not allowed to register in node pool \"all\"");
    if (!isempty(n->node_pool) && !name_is_valid(str_of(n->node_pool), "-_") &&
        !(old && streq(old->node_pool, n->node_pool)))
        return node_error(call, 400, "invalid node pool: a name has letters, digits, '-' and '_'");
    if (old && !uuid_eq(&old->secret_id, &n->secret_id))
        return node_error(call, 403, "node secret ID does not match. Not registering node.");
    struct err err;
    return node_check_limits(n, &err) == 0 || node_error(call, 400, err.text);
}

/* Older servers would not store the devices, so only the attribute says that there are some. */
static int record_devices(const struct server *s, struct arena *a, struct node *n)
{
    const size_t groups = node_devices(n).n;
    if (!groups && !smap_get(&n->attributes, DEVICE_GROUPS_ATTRIBUTE))
        return 0;
    if (groups && s->env->command_version < DEVICES_FORMAT)
        n->resources->devices = (struct objs){0};
    const char *text = arena_printf(a, "%zu", groups);
    return text ? smap_set(a, &n->attributes, DEVICE_GROUPS_ATTRIBUTE, text) : -ENOMEM;
}

static bool has_unrecorded_devices(const struct server *s, const struct node *n)
{
    const char *groups =
        node_devices(n).n ? NULL : smap_get(&n->attributes, DEVICE_GROUPS_ATTRIBUTE);
    return groups && !streq(groups, "0") && s->env->command_version >= DEVICES_FORMAT;
}

static bool records_keys(const struct server *s, const struct snap *snap)
{
    return s->env->command_version >= NODE_KEY_FORMAT && state_cluster_ca(snap);
}

static void handle_register(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    struct node_register_args *args = call->args;
    struct node_update_reply *reply = rpc_reply(call);
    struct command *c = command_new(call->arena, CMD_NODE_REGISTER);
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct node *old = args->node ? state_get_node(snap, &args->node->id) : NULL;
    if (!check_node(s, call, args->node, old) || !server_accepts_node(s, call, snap, args->node))
        return;
    struct err err;
    if (!old && volume_move_check_new_node(snap, args->node, &err) < 0) {
        rpc_fail(call, 409, "%s", err.text);
        return;
    }
    if (!reply || !c || fill_servers(s, call, reply) < 0 ||
        record_devices(s, call->arena, args->node) < 0) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    c->now = server_stamp(s);
    c->node_register.node = args->node;
    if (s->env->command_version < 3) /* older servers would not keep to it */
        args->node->max_allocs = 0;
    if (s->env->command_version < 6) /* Older servers would not store them. */
        args->node->volume_reports = (struct objs){0};
    if (records_keys(s, snap))
        args->node->certificate_key =
            uuid_is_zero(&args->certificate_key) ? NODE_WITHOUT_KEY : args->certificate_key;
    write_node(s, call, c, node_needs_credential(s, call, snap, args->node));
}

/* --- heartbeat --- */

#define CLOCK_OFF (30 * NSEC_SEC)

/* Said whenever a node comes back: certificates, the times of events and what waits for a time go
 * wrong there, and nothing else would tell why. */
static void compare_clocks(const struct uuid *node_id, int64_t theirs_s, nsec_t ours)
{
    nsec_t ahead;
    cleanup_buf struct buf b = {0};
    if (theirs_s <= 0 || __builtin_mul_overflow(theirs_s, NSEC_SEC, &ahead))
        return;
    ahead -= ours;
    if (ahead < CLOCK_OFF && ahead > -CLOCK_OFF)
        return;
    duration_format(&b, (ahead < 0 ? -ahead : ahead) / NSEC_SEC * NSEC_SEC);
    log_warn("server", "the clock of node %s is %s %s this server's", UUID_Z(node_id), nonull(b.p),
             ahead < 0 ? "behind" : "ahead of");
}

/* "node not found" makes an agent register again, Nomad's too. */
static const char unknown_node[] = "node not found";

/* Returns the error for a known node that has to register again, or NULL. */
static const char *outdated_error(const struct server *s, const struct snap *snap,
                                  const struct node *n)
{
    if (n->outdated || n->modify_index < snap_restored(snap))
        return "node not found as it is: a saved state was restored";
    if (uuid_is_zero(&n->certificate_key) && records_keys(s, snap))
        return "node not found with its certificate: the servers were upgraded";
    return has_unrecorded_devices(s, n)
               ? "node not found with its devices: the servers were upgraded"
               : NULL;
}

static void handle_status(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    struct node_status_args *args = call->args;
    struct node_update_reply *reply = rpc_reply(call);
    struct command *c = command_new(call->arena, CMD_NODE_STATUS);
    int32_t status;
    if (!reply || !c || fill_servers(s, call, reply) < 0) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    if (enum_parse(&node_status_texts, str_of(nonull(args->status)), &status) < 0) {
        rpc_fail(call, 400, "invalid status \"%s\" for node", nonull(args->status));
        return;
    }
    struct snap *snap = state_pin(s->state);
    const struct node *n = state_get_node(snap, &args->node_id);
    bool known = n && !node_sends_identity(call), same = n && n->status == status && !n->is_overdue,
         allowed = n && server_is_node(s, call, n);
    const char *outdated = n ? outdated_error(s, snap, n) : NULL;
    reply->eligibility = n ? enum_text(&node_eligibility_texts, n->eligibility) : "";
    const bool renews =
        allowed && (args->renew_identity ||
                    (node_sends_identity(call) && node_needs_credential(s, call, snap, n)));
    state_unpin(snap);
    if (!allowed || outdated) {
        rpc_fail(call, known && !allowed ? 403 : 404, "%s",
                 !known     ? unknown_node
                 : !allowed ? "Permission denied"
                            : outdated);
        return;
    }
    /* Nearly always: costs no log entry. An index would tell the client that it had been down. */
    if (same) {
        reply->heartbeat_ttl = heartbeat_reset(s->heartbeat, &args->node_id);
        if (renews)
            identity_queue_add(s, call, &args->node_id);
        else
            rpc_finish(call);
        return;
    }
    c->now = server_stamp(s);
    c->node_status.id = args->node_id;
    c->node_status.status = status;
    compare_clocks(&args->node_id, args->updated_at, now_wall());
    write_node(s, call, c, renews);
}

/* --- what to run --- */

/* It may still take the data of one on another node, if only for its poststop tasks. */
static bool moves(const struct allocation *a)
{
    return !uuid_is_zero(&a->previous_allocation) && a->client_status == ALLOC_PENDING &&
           alloc_wants_data(a);
}

static int add_move_token(struct arena *a, const struct snap *snap, const struct allocation *alloc,
                          const struct uuid *key, const struct uuid *source, struct smap *ret)
{
    const struct allocation *x = state_get_alloc(snap, source);
    const struct node *n = x ? state_get_node(snap, &x->node_id) : NULL;
    if (!n || uuid_eq(&n->id, &alloc->node_id))
        return 0;
    const char *id = arena_strdup(a, UUID_Z(key)),
               *token = move_token_new(a, source, &n->secret_id);
    return id && token ? smap_set(a, ret, id, token) : -ENOMEM;
}

/* These serve the clients that do not claim disks. Nomad's reads its predecessor's, and an earlier
 * release also finds the token for the instance's disk, under that disk's ID. */
static int add_move_tokens(struct arena *a, const struct snap *snap, const struct allocation *alloc,
                           struct smap *ret)
{
    const struct instance *i = state_instance_of(snap, alloc);
    const int r = add_move_token(a, snap, alloc, &alloc->id, &alloc->previous_allocation, ret);
    return r < 0 || !i || !i->disk || uuid_eq(&i->disk->id, &alloc->previous_allocation)
               ? r
               : add_move_token(a, snap, alloc, &i->disk->id, &i->disk->id, ret);
}

static int read_client_allocs(struct server *s, struct rpc_call *call, const struct snap *snap,
                              struct state_key *ret_key)
{
    struct node_args *args = call->args;
    struct client_allocs_reply *reply = call->reply;
    const struct node *n = state_get_node(snap, &args->node_id);
    struct state_iter it;
    struct objs allocs = {0};
    *ret_key = state_key_uuid(TABLE_ALLOCS, ALLOCS_BY_NODE, &args->node_id);
    reply->epoch = state_epoch(snap);
    if (!n) /* Nomad's agents ask before they have registered */
        return 0;
    if (!uuid_eq(&n->secret_id, &args->secret_id))
        return read_error(call, 403, "node secret ID does not match");
    state_allocs_by_node(&it, snap, &args->node_id);
    read_skip_unchanged(call, snap, ret_key, &it);
    char *id = NULL;
    if (state_collect(&it, call->arena, &allocs) < 0 ||
        !(reply->allocs.items = arena_array(call->arena, struct ikv, allocs.n)) ||
        !(id = arena_calloc(call->arena, allocs.n, UUID_TEXT_LEN + 1)))
        return read_error(call, 503, "out of memory");
    for (size_t i = 0; i < allocs.n; i++, id += UUID_TEXT_LEN + 1) {
        const struct allocation *a = allocs.items[i];
        if (!subject_node_may_read(n, a))
            continue;
        put_uuid(id, &a->id);
        /* By node, the index is in the order of ids: sorted as a map has to be. */
        assert(reply->allocs.n == 0 ||
               strcmp(reply->allocs.items[reply->allocs.n - 1].key, id) < 0);
        reply->allocs.items[reply->allocs.n++] = (struct ikv){id, (int64_t)a->alloc_modify_index};
        if (moves(a) && add_move_tokens(call->arena, snap, a, &reply->migrate_tokens) < 0)
            return read_error(call, 503, "out of memory");
    }
    return 0;
}

/* Which allocations, and in which version of the servers': what the client reports itself is no
 * news to it. That a restored state has none for it is. */
static uint64_t digest_client_allocs(const struct rpc_call *call, const struct snap *snap)
{
    const struct node_args *args = call->args;
    struct state_iter it;
    const struct allocation *a;
    uint64_t h = snap_restored(snap);
    state_allocs_by_node(&it, snap, &args->node_id);
    while ((a = state_next(&it)))
        h = hash_bytes(a->id.b, sizeof(a->id.b), h ^ a->alloc_modify_index);
    return h;
}

static void handle_client_allocs(void *impl, struct rpc_call *call)
{
    server_read_digest(impl, call, read_client_allocs, digest_client_allocs);
}

/* --- people --- */

static int read_node(struct server *s, struct rpc_call *call, const struct snap *snap,
                     struct state_key *ret_key)
{
    struct node_args *args = call->args;
    const struct node *n = state_get_node(snap, &args->node_id);
    *ret_key = state_key_uuid(TABLE_NODES, STATE_BY_ID, &args->node_id);
    ((struct node_reply *)call->reply)->node = (struct node *)n;
    return 0;
}

static void *stub_of(struct rpc_call *call, const void *node, const void *with, const void *ctx)
{
    const struct node *n = node;
    const struct node_list_args *args = call->args;
    struct arena *a = call->arena;
    struct node_stub *b = arena_new_of(a, struct node_stub);
    bool resources = args->fields && args->fields->resources, os = args->fields && args->fields->os;
    const struct str host = address_split(n->http_addr).host;
    if (!b)
        return NULL;
    *b = (struct node_stub){
        .id = n->id,
        .address = arena_strndup(a, host.p, host.n),
        .datacenter = n->datacenter,
        .name = n->name,
        .node_class = n->node_class,
        .node_pool = n->node_pool,
        .version = nonull(smap_get(&n->attributes, "nomad.version")),
        .release = nonull(smap_get(&n->attributes, "nomad.release")),
        .rack = smap_get(&n->meta, "rack"),
        .status_description = n->status_description,
        .drain = n->drain,
        .last_drain = n->last_drain,
        .eligibility = n->eligibility,
        .status = n->status,
        .drivers = n->drivers,
        .host_volumes = n->host_volumes,
        .resources = resources ? n->resources : NULL,
        .reserved = resources ? n->reserved : NULL,
        .create_index = n->create_index,
        .modify_index = n->modify_index,
    };
    if (os && smap_get(&n->attributes, "os.name"))
        smap_set(a, &b->attributes, "os.name", smap_get(&n->attributes, "os.name"));
    return b;
}

static int read_list(struct server *s, struct rpc_call *call, const struct snap *snap,
                     struct state_key *ret_key)
{
    struct node_list_args *args = call->args;
    struct node_list_reply *reply = call->reply;
    struct state_iter it;
    const struct node *n;
    *ret_key = state_key_table(TABLE_NODES);
    if (state_iter_uuid_prefix(&it, snap, TABLE_NODES, nonull(args->c.prefix)) < 0)
        return read_error(call, 400, "\"%s\" is not the beginning of an ID", args->c.prefix);
    if (!isempty(args->node_pool) && !state_get_node_pool(snap, args->node_pool))
        return read_error(call, 404, "node pool not found");
    read_skip_unchanged(call, snap, ret_key, &it);
    while ((n = state_next(&it))) {
        if (!isempty(args->node_pool) && !node_in_pool(n, args->node_pool))
            continue;
        if (objs_add(call->arena, &reply->nodes, (void *)n) < 0)
            return read_error(call, 503, "out of memory");
    }
    int code = read_page(call, &node_schema, PAGE_AS_READ, &reply->nodes);
    return code ?: read_rows(call, &node_schema, &reply->nodes, (struct row_builder){stub_of});
}

static int read_allocs(struct server *s, struct rpc_call *call, const struct snap *snap,
                       struct state_key *ret_key)
{
    struct node_args *args = call->args;
    struct full_allocs_reply *reply = call->reply;
    struct state_iter it;
    const struct allocation *a;
    *ret_key = state_key_uuid(TABLE_ALLOCS, ALLOCS_BY_NODE, &args->node_id);
    state_allocs_by_node(&it, snap, &args->node_id);
    while ((a = state_next(&it)))
        if (caller_may(call, CAP_READ_JOB, a->ns, NULL) &&
            objs_add(call->arena, &reply->allocs, (void *)a) < 0)
            return read_error(call, 503, "out of memory");
    return 0;
}

static void handle_get(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_node);
}

static void handle_list(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_list);
}

static void handle_allocs(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_allocs);
}

static int new_evals(struct server *s, struct arena *a, uint64_t index, struct uuids *ret)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    struct state_iter it;
    const struct evaluation *e;
    state_iter_all(&it, snap, TABLE_EVALS);
    while ((e = state_next(&it)))
        if (e->create_index == index && uuids_add(a, ret, &e->id) < 0)
            return -ENOMEM;
    return 0;
}

static void node_changed(struct server *s, struct rpc_call *call, const struct fsm_result *res)
{
    struct node_change_reply *reply = call->reply;
    reply->node_modify_index = res->index;
    (void)new_evals(s, call->arena, res->index, &reply->eval_ids); /* they exist all the same */
    reply->eval_create_index = reply->eval_ids.n ? res->index : 0;
}

static void handle_eligibility(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    struct node_eligibility_args *args = call->args;
    int32_t eligibility;
    if (enum_parse(&node_eligibility_texts, str_of(nonull(args->eligibility)), &eligibility) < 0) {
        rpc_fail(call, 400, "invalid scheduling eligibility \"%s\"", nonull(args->eligibility));
        return;
    }
    struct command *c = server_command(s, call, CMD_NODE_ELIGIBILITY);
    if (!c)
        return;
    c->node_eligibility.id = args->node_id;
    c->node_eligibility.eligibility = eligibility;
    server_write(s, call, c, node_changed);
}

/* A node drains itself before it shuts down, but it cannot undo what an operator has decided. */
static bool allows_drain(struct rpc_call *call, const struct allocation *alloc unused_arg)
{
    const struct node_drain_args *args = call->args;
    return (args->strategy && !args->mark_eligible) ||
           caller_require(call, CAP_NODE_WRITE, NULL, NULL);
}

/* Decides whether the drain allows downtime. On error, fails the call and returns false. */
static bool decide_downtime(struct server *s, struct rpc_call *call, struct drain_strategy *d)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    const bool is_supported = s->env->command_version >= DRAIN_DOWNTIME_FORMAT,
               is_only_node = snap_count(snap, TABLE_NODES) == 1;
    if (d->allows_downtime == 1 && !is_supported)
        return node_error(call, 400, "AllowDowntime needs all servers to be upgraded");
    if (d->allows_downtime == TRI_UNSET && is_supported && is_only_node)
        ((struct node_change_reply *)call->reply)->warnings =
            "This is the only node of its region, so its services stop without a replacement.";
    const bool allows = d->allows_downtime == TRI_UNSET
                            ? is_only_node || s->settings->drain_allows_downtime
                            : d->allows_downtime;
    d->allows_downtime = allows && is_supported ? 1 : TRI_UNSET;
    return true;
}

/* Extends the warning of decide_downtime(). The drain goes ahead even if memory is short. */
static void add_drain_warnings(struct server *s, struct rpc_call *call,
                               const struct drain_strategy *d)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    cleanup_buf struct buf text = {0};
    const struct node_drain_args *args = call->args;
    const struct node *n = state_get_node(snap, &args->node_id);
    struct node_change_reply *reply = call->reply;
    buf_addz(&text, nonull(reply->warnings));
    if (n)
        drain_add_warnings(snap, n, d, &text);
    if (text.n && !text.failed)
        reply->warnings = arena_strdup(call->arena, text.p);
}

static void handle_drain(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    struct node_drain_args *args = call->args;
    struct snap *snap = state_pin(s->state);
    const struct node *caller = state_get_node(snap, &call->node_id);
    const bool keeps_drain = caller && caller->drain;
    if (keeps_drain && rpc_reply(call))
        rpc_meta_of(call)->index = snap_index(snap);
    state_unpin(snap);
    if (keeps_drain) { /* The node does not replace the drain that it already has. */
        rpc_finish(call);
        return;
    }
    struct command *c = server_command(s, call, CMD_NODE_DRAIN);
    if (!c)
        return;
    c->node_drain.id = args->node_id;
    c->node_drain.strategy = args->strategy ? args->strategy : args->spec;
    c->node_drain.mark_eligible = args->mark_eligible;
    c->node_drain.meta = args->meta;
    struct token_name token = {0};
    if (s->env->command_version >= DRAIN_ACCESSOR_FORMAT)
        server_describe_token(s, call, &token);
    c->node_drain.accessor_id = token.accessor;
    if (c->node_drain.strategy) {
        if (!decide_downtime(s, call, c->node_drain.strategy))
            return;
        add_drain_warnings(s, call, c->node_drain.strategy);
    }
    server_write(s, call, c, node_changed);
}

static void node_evaluated(struct server *s, struct rpc_call *call, const struct fsm_result *res)
{
    struct node_update_reply *reply = call->reply;
    reply->eval_create_index = res->index;
    (void)new_evals(s, call->arena, res->index, &reply->eval_ids); /* likewise */
}

static void handle_evaluate(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct node_args *args = call->args;
    struct command *c = server_command(s, call, CMD_NODE_EVALUATE);
    if (!c)
        return;
    c->node_evaluate.id = args->node_id;
    server_write(s, call, c, node_evaluated);
}

static void node_purged(struct server *s, struct rpc_call *call, const struct fsm_result *res)
{
    heartbeat_forget(s->heartbeat, &((const struct node_args *)call->args)->node_id);
    ((struct node_update_reply *)call->reply)->node_modify_index = res->index;
    node_evaluated(s, call, res);
}

/* A volume belongs to its new node as soon as a move starts. With gc_volumes_on_node_gc, a purge
 * of that node would delete the record of data that is still on the old one. */
static bool purge_loses_a_volume(struct server *s, const struct uuid *id)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct node *n = state_get_node(snap, id);
    const struct volume *v;
    struct state_iter it;
    state_volumes_by_node(&it, snap, id);
    while (n && n->gc_volumes && (v = state_next(&it)))
        if (streq(v->unfinished, VOLUME_MOVE) && state_get_node(snap, &v->from_node))
            return true;
    return false;
}

static void handle_deregister(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct node_args *args = call->args;
    if (s->env->command_version < 3) {
        rpc_fail(call, 400, "a node can be purged once all servers of the region are upgraded");
        return;
    }
    if (purge_loses_a_volume(s, &args->node_id)) {
        rpc_fail(call, 409,
                 "a volume is being moved to this node: stop the node's agent, and purge the node "
                 "when it is down");
        return;
    }
    struct command *c = server_command(s, call, CMD_NODE_PURGE);
    if (!c)
        return;
    c->node_purge.id = args->node_id;
    server_write(s, call, c, node_purged);
}

static bool allows_pool(struct rpc_call *call, const struct allocation *alloc unused_arg)
{
    const struct node_list_args *args = call->args;
    return caller_require(call, CAP_READ_NODE_POOL, NULL, nonull(args->node_pool));
}

static const struct rpc_method methods[] = {
    {"Node.Register", &node_register_args_schema, &node_update_reply_schema,
     RPC_WRITE | RPC_NODE | RPC_SECRETS, CAP_NODE_SELF, handle_register, ON(NODE_SESSION, "Node")},
    {"Node.UpdateStatus", &node_status_args_schema, &node_update_reply_schema,
     RPC_WRITE | RPC_NODE | RPC_SECRETS | RPC_SPARSE | RPC_URGENT, CAP_NODE_SELF, handle_status,
     ON(NODE_SESSION, "NodeID")},
    {"Node.GetClientAllocs", &node_args_schema, &client_allocs_reply_schema,
     RPC_READ | RPC_NODE | RPC_SECRETS | RPC_SPARSE, CAP_NODE_SELF, handle_client_allocs,
     ON(NODE_SESSION, "NodeID")},
    {"Node.UpdateAlloc", &alloc_update_args_schema, &index_reply_schema,
     RPC_WRITE | RPC_NODE | RPC_SPARSE, CAP_NODE_SELF, server_handle_report,
     ON(OWN_ALLOCS, "Alloc", "ID")},
    {"Node.UpdateEligibility", &node_eligibility_args_schema, &node_change_reply_schema, RPC_WRITE,
     CAP_NODE_WRITE, handle_eligibility, ON(NODE, "NodeID")},
    {"Node.UpdateDrain", &node_drain_args_schema, &node_change_reply_schema,
     RPC_WRITE | RPC_NODE_TOO, CAP_NODE_WRITE, handle_drain, ON(NODE, "NodeID"),
     .also = allows_drain},
    {"Node.PlanDrain", &node_drain_args_schema, &drain_plan_reply_schema, RPC_WRITE, CAP_NODE_WRITE,
     handle_plan_drain, ON(NODE, "NodeID")},
    {"Node.Deregister", &node_args_schema, &node_update_reply_schema, RPC_WRITE, CAP_NODE_WRITE,
     handle_deregister, ON(NODE, "NodeID")},
    {"Node.Evaluate", &node_args_schema, &node_update_reply_schema, RPC_WRITE, CAP_NODE_WRITE,
     handle_evaluate, ON(NODE, "NodeID")},
    {"Node.GetNode", &node_args_schema, &node_reply_schema, RPC_READ | RPC_NODE_TOO, CAP_NODE_READ,
     handle_get, ON(NODE, "NodeID")},
    {"Node.List", &node_list_args_schema, &node_list_reply_schema, RPC_READ, CAP_NODE_READ,
     handle_list, ON(CLUSTER)},
    {"NodePool.ListNodes", &pool_nodes_args_schema, &node_list_reply_schema, RPC_READ,
     CAP_NODE_READ, handle_list, ON(CLUSTER), .also = allows_pool},
    {"Node.GetAllocs", &node_args_schema, &full_allocs_reply_schema, RPC_READ, CAP_NODE_READ,
     handle_allocs, ON(NODE, "NodeID")},
};
const struct rpc_endpoint node_endpoint = {methods, ARRAY_LEN(methods)};
