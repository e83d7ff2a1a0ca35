// SPDX-License-Identifier: Apache-2.0
/* Simulates the volume manager of the hosts of server_moves. It keeps the same records and refuses
 * the same requests as src/client/volume. */
#include "rpc/messages_volume.h"
#include "tests/sim/server/moves_hosts.h"

#define LONGEST_LATENCY (100 * NSEC_MSEC)

struct host_facts host_facts;

struct volume_data *volumes_find(const struct uuid *id)
{
    OBJS_FOR (struct volume_data, d, host_facts.volumes)
        if (uuid_eq(&d->definition->id, id))
            return d;
    return NULL;
}

struct volume_data *volumes_find_named(const struct host *h, const char *name)
{
    OBJS_FOR (struct volume_data, d, host_facts.volumes)
        if (d->copies[h->number].exists && streq(d->definition->name, name))
            return d;
    return NULL;
}

bool volumes_can_stage(const struct host *h)
{
    return h->number != 1;
}

void volumes_report(const struct host *h, struct arena *a, struct node *n)
{
    smap_set(a, &n->attributes, VOLUME_REPORTS_ATTRIBUTE, "true");
    if (volumes_can_stage(h))
        smap_set(a, &n->attributes, VOLUME_STAGES_ATTRIBUTE, "true");
    OBJS_FOR (const struct volume_data, d, host_facts.volumes) {
        const struct volume_copy *c = &d->copies[h->number];
        const struct volume *v = d->definition;
        if (!c->exists)
            continue;
        const struct volume_report report = {v->id, v->ns, c->since, c->is_arriving};
        const struct host_volume offer = {v->name, VOLUME_PATH, .id = v->id};
        objs_add(a, &n->volume_reports, model_copy(&volume_report_schema, a, &report));
        omap_set(a, &n->host_volumes, v->name, model_copy(&host_volume_schema, a, &offer));
    }
}

/* --- requests --- */

static struct volume_data *add_volume(struct world *w, const struct node_volume_args *args)
{
    struct volume_data *d = arena_new_of(w->arena, struct volume_data);
    const struct volume v = {args->id,
                             args->c.ns,
                             args->name,
                             args->plugin_id,
                             .host_path = VOLUME_PATH,
                             .capabilities = args->capabilities,
                             .create_time = args->create_time};
    d->definition = model_copy(&volume_schema, w->arena, &v);
    objs_add(w->arena, &host_facts.volumes, d);
    return d;
}

static bool has_copy(const struct host *h, const struct volume_data *d)
{
    return d && d->copies[h->number].exists;
}

/* A repeated request to receive the volume does not make a complete copy partial. */
static void redefine_copy(struct host *h, struct volume_data *d,
                          const struct node_volume_args *args)
{
    struct volume_copy *c = &d->copies[h->number];
    h->has_changed |= args->returned_at > c->since;
    c->since = MAX(c->since, args->returned_at);
    if (!args->request_time || !c->is_arriving || args->arriving)
        return;
    world_trace_event(h->w, "host %u learns that its copy of %.8s is complete", h->number,
                      UUID_Z(&args->id));
    c->is_arriving = false;
    h->has_changed = true;
}

static void give_up_copy(struct host *h, struct volume_data *d, struct rpc_call *call)
{
    const struct node_volume_args *args = call->args;
    if (!has_copy(h, d) || !d->copies[h->number].is_staged || tasks_find_user(h, d)) {
        rpc_fail(call, 409, "the old copy cannot be replaced");
        return;
    }
    world_trace_event(h->w, "host %u gives up its old copy of %.8s", h->number, UUID_Z(&args->id));
    d->copies[h->number].is_arriving = h->has_changed = true;
    d->copies[h->number].since = args->request_time;
    rpc_finish(call);
}

static void create_copy(struct host *h, struct volume_data *d, struct rpc_call *call)
{
    const struct node_volume_args *args = call->args;
    if (has_copy(h, d)) {
        redefine_copy(h, d, args);
    } else if (args->must_exist) {
        rpc_fail(call, 404, "unknown volume");
        return;
    } else if (volumes_find_named(h, args->name)) {
        rpc_fail(call, 409, "volume name \"%s\" already exists on this node", args->name);
        return;
    } else {
        d = d ?: add_volume(h->w, args);
        d->copies[h->number] = (struct volume_copy){true, args->arriving, args->request_time,
                                                    args->arriving ? PARTIAL : 0};
        h->has_changed = true;
        world_trace_event(h->w, "host %u creates %s of %.8s %s", h->number,
                          args->arriving ? "an empty copy" : "the first copy", UUID_Z(&args->id),
                          args->name);
    }
    rpc_finish(call);
}

static void delete_copy(struct host *h, struct volume_data *d, struct rpc_call *call)
{
    if (tasks_find_user(h, d)) {
        rpc_fail(call, 409, "the volume is in use");
        return;
    }
    if (has_copy(h, d)) {
        world_trace_event(h->w, "host %u deletes its copy of %.8s", h->number,
                          UUID_Z(&d->definition->id));
        data_check_discard(h, d);
        d->copies[h->number].exists = false;
        h->has_changed = true;
    }
    rpc_finish(call);
}

/* No two hosts share a directory, so none finds another's marker. */
static void describe_copy(struct host *h, struct volume_data *d, struct rpc_call *call)
{
    const struct node_volume_args *args = call->args;
    struct node_volume_reply *r = call->reply;
    if (!has_copy(h, d)) {
        rpc_fail(call, 404, "unknown volume");
    } else if (args->remove_marker && tasks_find_user(h, d)) {
        rpc_fail(call, 409, "the volume is in use");
    } else {
        redefine_copy(h, d, args);
        r->inode = h->number + 1;
        r->marker_done = args->create_marker;
        r->described =
            args->describe ? model_copy(&volume_schema, call->arena, d->definition) : NULL;
        rpc_finish(call);
    }
}

/* The response's `used` holds the version that the source had when the transfer began. */
static void end_transfer(struct host *h, struct rpc_call *call)
{
    struct world *w = h->w;
    const struct node_volume_args *args = call->args;
    const struct host *from = world_find_host(w, &args->from_node);
    struct volume_data *d = volumes_find(&args->id);
    const bool is_connected =
        from && from->alive && !(w->broken_receivers >> h->number & 1) && has_copy(from, d);
    if (!h->alive || !has_copy(h, d) || !(is_connected || args->from_stage)) {
        rpc_fail(call, 500, "the connection broke");
        return;
    }
    world_trace_event(w, "host %u has %s %.8s", h->number,
                      args->stage        ? "staged"
                      : args->from_stage ? "unpacked"
                                         : "received",
                      UUID_Z(&args->id));
    struct volume_copy *c = &d->copies[h->number];
    *(args->stage ? &c->staged_version : &c->version) =
        ((struct node_volume_reply *)call->reply)->used;
    c->is_staged = args->stage;
    w->transfers++;
    rpc_finish(call);
}

static void begin_transfer(struct host *h, struct volume_data *d, struct rpc_call *call)
{
    const struct node_volume_args *args = call->args;
    const struct host *from = world_find_host(h->w, &args->from_node);
    if (!has_copy(h, d) || (from && !has_copy(from, d))) {
        rpc_fail(call, 404, "unknown volume");
    } else if (!from || !from->alive) {
        rpc_fail(call, 500, "the source is unreachable");
    } else if (tasks_find_user(h, d) || tasks_find_user(from, d)) {
        rpc_fail(call, 409, "the volume is in use");
    } else if (args->stage) {
        d->copies[h->number].is_staged = false;
        ((struct node_volume_reply *)call->reply)->used = d->copies[from->number].version;
        host_delay_call(h, call, LONGEST_TRANSFER, end_transfer);
    } else if (!d->copies[h->number].is_arriving) {
        rpc_fail(call, 409, "the volume is complete on this node and is not overwritten");
    } else {
        data_check_discard(h, d);
        d->copies[h->number].version = PARTIAL;
        ((struct node_volume_reply *)call->reply)->used = d->copies[from->number].version;
        host_delay_call(h, call, LONGEST_TRANSFER, end_transfer);
    }
}

static void unpack_stage(struct host *h, struct volume_data *d, struct rpc_call *call)
{
    struct volume_copy *c = has_copy(h, d) ? &d->copies[h->number] : NULL;
    if (!c || !c->is_staged || !c->is_arriving || tasks_find_user(h, d)) {
        rpc_fail(call, 409, "the old copy cannot be replaced");
        return;
    }
    data_check_discard(h, d);
    c->version = PARTIAL;
    ((struct node_volume_reply *)call->reply)->used = c->staged_version;
    host_delay_call(h, call, LONGEST_TRANSFER / 4, end_transfer);
}

static void execute_call(struct host *h, struct rpc_call *call)
{
    const struct node_volume_args *args = call->args;
    const char *method = strchr(call->method->name, '.') + 1;
    struct volume_data *d = volumes_find(&args->id);
    struct node_volume_reply *r = rpc_reply(call);
    r->id = args->id;
    r->host_path = VOLUME_PATH;
    if (!h->alive)
        rpc_fail(call, 500, "No path to node");
    else if (args->from_stage)
        (streq(method, "Create") ? give_up_copy : unpack_stage)(h, d, call);
    else if (streq(method, "Create"))
        create_copy(h, d, call);
    else if (streq(method, "Delete"))
        delete_copy(h, d, call);
    else if (streq(method, "Usage"))
        describe_copy(h, d, call);
    else if (streq(method, "Fill"))
        begin_transfer(h, d, call);
    else
        rpc_fail(call, 409, "the volume was made by a plugin");
}

void volumes_handle_call(struct host *h, struct rpc_call *call)
{
    host_delay_call(h, call, LONGEST_LATENCY, execute_call);
}
