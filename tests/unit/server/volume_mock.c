// SPDX-License-Identifier: Apache-2.0
#include "server/endpoints.h"
#include "tests/unit/server/volume_mock.h"

#include "tests/unit/cmocka_all.h"

struct mock_node node;

/* That is how a failure arrives from another agent. */
static void fail_without_reply(struct rpc_call *call)
{
    call->reply = NULL;
    rpc_fail(call, node.code, "%s", node.text);
}

static void handle(void *impl, struct rpc_call *call)
{
    if (node.act) {
        node.act(impl, call);
        return;
    }
    const struct node_volume_args *args = call->args;
    struct node_volume_reply *r = rpc_reply(call);
    size_t n = strlen(node.calls);
    const char *name = strchr(call->method->name, '.') + 1;
    snprintf(node.calls + n, sizeof(node.calls) - n, "%s ", name);
    n = strlen(node.snapshots);
    if (!isempty(args->snapshot))
        snprintf(node.snapshots + n, sizeof(node.snapshots) - n, "%s ", args->snapshot);
    node.last = args->id;
    if (args->from_token)
        snprintf(node.move_token, sizeof(node.move_token), "%s", args->from_token);
    assert_false(uuid_is_zero(&args->node_id));
    r->id = args->id;
    r->host_path = node.path ?: "/srv/volumes/1";
    r->capacity = args->capacity_min;
    r->used = 1 << 20;
    r->inode = node.inode;
    /* The volume has markers with the numbers that a task can guess. */
    r->marker_done = args->create_marker ? node.creates_marker : args->remove_marker < 1000000;
    r->snapshots = node.on_disk[uuid_eq(&args->node_id, (struct uuid[]){fx_id('n', 2)})];
    r->lists_snapshots = r->snapshots.n;
    if (node.silent)
        node.held = call;
    else if (node.code && (!node.fails || streq(node.fails, name)) && node.successes-- <= 0)
        fail_without_reply(call);
    else
        rpc_finish(call);
}

#define OF_NODE(NAME)                                                                              \
    {                                                                                              \
        "ClientHostVolume." NAME, &node_volume_args_schema, &node_volume_reply_schema, 0,          \
            CAP_SERVER, handle, NULL                                                               \
    }
static const struct rpc_method of_node[] = {
    OF_NODE("Create"),         OF_NODE("Register"), OF_NODE("Delete"), OF_NODE("Snapshot"),
    OF_NODE("SnapshotDelete"), OF_NODE("Restore"),  OF_NODE("Usage"),  OF_NODE("Fill"),
};

void sync_index(struct srv *x)
{
    x->v.index = x->f->index;
}

void settle(struct srv *x)
{
    venv_settle(&x->v);
    x->f->index = x->v.index;
}

int open_srv(void **state)
{
    struct srv *x = srv_open();
    memset(&node, 0, sizeof(node));
    x->v.leading = true;
    OPTIONS(x->s)->region = "global";
    x->v.env.command_version = COMMAND_VERSION;
    rpc_register_endpoint(x->rpc, &volume_endpoint, &x->s);
    rpc_register_endpoint(x->rpc, &volume_claim_endpoint, &x->s);
    rpc_register(x->rpc, of_node, ARRAY_LEN(of_node), x);
    *state = x;
    return 0;
}

struct node *volume_node(struct fx *f, unsigned n)
{
    struct node *x = fx_node(f, n);
    smap_set(f->a, &x->attributes, "nomad.release", "0.2.0");
    smap_set(f->a, &x->attributes, "nomad.checks_volume_moves", "true");
    smap_set(f->a, &x->attributes, "plugins.host_volume.mkdir.version", "1.0");
    return x;
}

void report_volume(struct srv *x, unsigned n, const struct uuid *id, const char *name)
{
    struct node *m = volume_node(x->f, n);
    struct host_volume *h = model_new(&host_volume_schema, x->f->a);
    h->id = *id;
    h->name = name;
    omap_set(x->f->a, &m->host_volumes, name, h);
    fx_add_node(x->f, m);
    sync_index(x);
}

static void store_result(struct rpc_call *call)
{
    struct srv *x = call->ctx;
    x->code = call->code;
    snprintf(x->text, sizeof(x->text), "%s", call->err.text);
    if (!call->code && call->method->reply == &volume_create_reply_schema) {
        const struct volume_write_reply *reply = call->reply;
        x->index = reply->volume->modify_index;
        snprintf(x->text, sizeof(x->text), "%s", nonull(reply->warnings));
    }
    rpc_call_free(call);
}

void invoke(struct srv *x, struct rpc_call *call)
{
    x->code = -1;
    call->done = store_result;
    call->ctx = x;
    rpc_invoke(x->rpc, call);
    settle(x);
}

void create_volume(struct srv *x, const char *name, const struct uuid *id, int64_t min)
{
    struct rpc_call *call = rpc_call_new(x->rpc, "HostVolume.Create");
    struct volume_write_args *args = call->args;
    args->volume = model_new(&volume_schema, call->arena);
    args->volume->name = name;
    args->volume->capacity_min = args->volume->capacity_max = min;
    if (id)
        args->volume->id = *id;
    invoke(x, call);
}

void call_on_volume(struct srv *x, const char *method, const struct uuid *id, bool force)
{
    struct rpc_call *call = rpc_call_new(x->rpc, method);
    struct volume_args *args = call->args;
    args->id = *id;
    args->force = force;
    invoke(x, call);
}

const struct volume *stored_volume(struct srv *x)
{
    struct state_iter it;
    state_iter_all(&it, fx_snap(x->f), TABLE_VOLUMES);
    return state_next(&it);
}

struct volume_request *request_data_volume(struct fx *f, struct job *j)
{
    struct volume_request *q = model_new(&volume_request_schema, f->a);
    q->type = "host";
    q->source = "data";
    omap_set(f->a, &((struct task_group *)j->task_groups.items[0])->volumes, "data", q);
    return q;
}

static void noop_timer_cb(uv_timer_t *t unused_arg)
{
}

void run_posted(struct srv *x)
{
    uv_timer_t t; /* the table's handle does not keep a loop running */
    uv_timer_init(&x->loop, &t);
    uv_timer_start(&t, noop_timer_cb, 0, 0);
    uv_run(&x->loop, UV_RUN_NOWAIT);
    uv_close((uv_handle_t *)&t, NULL);
    uv_run(&x->loop, UV_RUN_NOWAIT);
}

void run_controller(struct srv *x)
{
    struct controller *d = controller_new(&x->v.env, x->f->st, &volume_controller, &x->s);
    controller_start(d);
    for (int i = 0; i < 8; i++) {
        settle(x);
        run_posted(x);
    }
    controller_stop(d);
    settle(x);
    controller_free(d, free, NULL);
}
