// SPDX-License-Identifier: Apache-2.0
/* Simulates how hosts create, copy and delete volumes. A ledger records which hosts have the latest
 * data of each volume, whatever the servers believe. */
#include "rpc/messages_volume.h"
#include "sched/place/volumes.h"
#include "server/endpoints.h"
#include "tests/sim/server/world.h"

static struct world *the_world;

/* --- the ledger --- */

struct copies {
    struct uuid id;
    uint32_t latest; /* It has a bit for each host. */
};

static uint32_t bit_of(struct world *w, const struct uuid *node)
{
    const struct host *h = world_find_host(w, node);
    return h ? 1u << h->number : 0;
}

/* Returns NULL for a volume that is older than the world. */
static struct copies *copies_of(const struct world *w, const struct uuid *id)
{
    return map_get(&w->volume_copies, uuid_key(id));
}

static void add_first_copy(struct world *w, const struct node_volume_args *args)
{
    struct copies *c = arena_new_of(w->arena, struct copies);
    *c = (struct copies){args->id, bit_of(w, &args->node_id)};
    map_put(&w->volume_copies, uuid_key(&c->id), c, NULL);
}

static bool is_writing(const struct allocation *x, const struct volume *v)
{
    const struct task_group *g = job_find_group(x->job, x->task_group);
    for (size_t i = 0; x->client_status == ALLOC_RUNNING && i < g->volumes.n; i++)
        if (!volume_is_csi(g->volumes.items[i].value) && streq(x->ns, v->ns) &&
            volume_source_is(g->volumes.items[i].value, x->name, v->name))
            return !streq(x->node_name, ROGUE);
    return false;
}

/* A task that runs makes all other copies outdated. */
void check_volume_data(struct world *w, const struct snap *snap)
{
    struct state_iter it, allocs;
    state_iter_all(&it, snap, TABLE_VOLUMES);
    for (const struct volume *v; (v = state_next(&it));) {
        struct copies *c = copies_of(w, &v->id);
        const bool moves = streq(v->unfinished, VOLUME_MOVE);
        const struct uuid *home = moves ? &v->from_node : &v->node_id;
        if (!c || streq(v->unfinished, VOLUME_DELETE))
            continue;
        if (!(c->latest & bit_of(w, home)))
            world_fail(w, "the node of volume %s does not have its latest data", v->name);
        state_allocs_by_node(&allocs, snap, home);
        for (const struct allocation *x; (x = state_next(&allocs));) {
            if (is_writing(x, v) && moves)
                world_fail(w, "%s writes to volume %s while that is copied", x->name, v->name);
            if (is_writing(x, v))
                c->latest = bit_of(w, home);
        }
    }
}

/* --- calls --- */

/* Derives the host's volumes from the state, except those that are yet to be created. */
void host_add_volumes(const struct world *w, struct arena *a, struct node *n)
{
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    struct state_iter it;
    smap_set(a, &n->attributes, "plugins.host_volume.mkdir.version", "1");
    smap_set(a, &n->attributes, "nomad.release", "sim");
    smap_set(a, &n->attributes, "nomad.checks_volume_moves", "true");
    if (w->memory) {
        w->memory->add_volumes(world_find_host(w, &n->id), a, n);
        return;
    }
    state_iter_all(&it, snap, TABLE_VOLUMES);
    for (const struct volume *v; (v = state_next(&it));) {
        const bool is_source = streq(v->unfinished, VOLUME_MOVE) && uuid_eq(&v->from_node, &n->id);
        if ((isempty(v->host_path) && !copies_of(w, &v->id)) ||
            (!is_source && !uuid_eq(&v->node_id, &n->id)))
            continue;
        struct host_volume *h = model_new(&host_volume_schema, a);
        h->id = v->id;
        h->name = arena_strdup(a, v->name);
        omap_set(a, &n->host_volumes, h->name, h);
    }
}

struct delayed_call {
    struct host *host;
    struct rpc_call *call;
    void (*respond)(struct host *h, struct rpc_call *call);
    struct env_timer *timer;
};

static void end_delay(void *ctx)
{
    const struct delayed_call *d = ctx;
    d->call->cancel = NULL;
    d->respond(d->host, d->call);
}

static void cancel_delay(struct rpc_call *call)
{
    const struct delayed_call *d = call->waiter;
    the_world->v.env.cancel(&the_world->v.env, d->timer);
    rpc_fail(call, 500, "canceled");
}

void host_delay_call(struct host *h, struct rpc_call *call, nsec_t longest,
                     void (*respond)(struct host *h, struct rpc_call *call))
{
    struct server_env *env = &h->w->v.env;
    struct delayed_call *d = call->waiter = arena_new_of(call->arena, struct delayed_call);
    const uint64_t ms = random_stream_below(&h->timing, (uint64_t)(longest / NSEC_MSEC));
    *d = (struct delayed_call){h, call, respond,
                               env->timer(env, (nsec_t)ms * NSEC_MSEC, end_delay, d)};
    call->cancel = cancel_delay;
}

static void end_transfer(struct host *to, struct rpc_call *call)
{
    struct world *w = to->w;
    const struct node_volume_args *args = call->args;
    const struct host *from = world_find_host(w, &args->from_node);
    struct copies *c = copies_of(w, &args->id);
    if (!from || !from->alive || !to->alive || w->broken_receivers >> to->number & 1) {
        rpc_fail(call, 500, "the connection broke");
        return;
    }
    if (c && c->latest >> from->number & 1)
        c->latest |= 1u << to->number;
    w->transfers++;
    rpc_finish(call);
}

static bool is_new_volume(const struct world *w, const struct uuid *id)
{
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    const struct volume *v = state_get_volume(snap, id);
    return !v || isempty(v->host_path);
}

/* Unless the world is quiet, about one new volume in five cannot be created. */
static void handle_volume_call(void *impl unused_arg, struct rpc_call *call)
{
    struct world *w = the_world;
    const struct node_volume_args *args = call->args;
    const char *method = strchr(call->method->name, '.') + 1;
    struct host *h = world_find_host(w, &args->node_id);
    if (w->memory) {
        w->memory->handle_volume_call(h, call);
        return;
    }
    struct copies *c = copies_of(w, &args->id);
    const bool is_new = streq(method, "Create") && is_new_volume(w, &args->id);
    struct node_volume_reply *r = rpc_reply(call);
    r->id = args->id;
    r->host_path = "/srv/volume";
    r->capacity = args->capacity_min;
    if (!h->alive ||
        (is_new && !w->quiet && hash_bytes(args->id.b, sizeof(args->id.b), 2) % 5 == 0)) {
        rpc_fail(call, 500, "%s", h->alive ? "no room" : "no path to node");
        return;
    }
    if (streq(method, "Fill")) {
        host_delay_call(h, call, LONGEST_TRANSFER, end_transfer);
        return;
    }
    if (is_new && !c)
        add_first_copy(w, args);
    if (c && streq(method, "Delete"))
        c->latest &= ~(1u << h->number);
    h->has_changed |= !streq(method, "Usage"); /* It then reports its volumes. */
    rpc_finish(call);
}

#define OF_HOST(NAME)                                                                              \
    {                                                                                              \
        "ClientHostVolume." NAME, &node_volume_args_schema, &node_volume_reply_schema, 0,          \
            CAP_NONE, handle_volume_call, NULL                                                     \
    }
static const struct rpc_method of_hosts[] = {OF_HOST("Create"), OF_HOST("Register"),
                                             OF_HOST("Delete"), OF_HOST("Usage"), OF_HOST("Fill")};

void volumes_register(struct world *w)
{
    struct rpc_table *t = world_table();
    the_world = w;
    if (rpc_find(t, "HostVolume.Create"))
        return;
    rpc_register_endpoint(t, &volume_endpoint, NULL);
    rpc_register_endpoint(t, &volume_claim_endpoint, NULL);
    rpc_register(t, of_hosts, ARRAY_LEN(of_hosts), t); /* Any non-NULL impl enables the handlers. */
}
