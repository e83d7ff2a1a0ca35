// SPDX-License-Identifier: Apache-2.0
/* Client agents on connections: who they are, and how calls about them reach them. */
#include <stdio.h>

#include "rpc/messages_access.h"
#include "rpc/messages_alloc.h"
#include "rpc/messages_client.h"
#include "rpc/messages_node.h"
#include "rpc/messages_object.h"
#include "rpc/table.h"
#include "server/endpoints.h"
#include "server/leader.h"
#include "server/query.h"
#include "server/route.h"
#include "server/server_internal.h"
#include "tests/support/net/rig.h"
#include "tests/unit/server/fixture.h"
#include "tests/unit/cmocka_all.h"
#include "state/instances.h"

struct world {
    struct fx *f;
    struct venv v;
    struct server s;
    struct rpc_authorizer gate;
    struct rig rig;
    struct rpc_table *table, *client; /* the client agent is node 1 */
    struct rpc_wire *wire, *client_wire;
    struct net_dispatcher *dispatcher;
    struct net_listener *listener;
    char address[32];
    int listed; /* calls of FileSystem.List that node 1 answered */
    int listed_here;
};

struct answer {
    bool done;
    int code;
    char text[200];
};

static void list_there(void *impl, struct rpc_call *call)
{
    ++*(int *)impl;
    rpc_reply(call);
    rpc_finish(call);
}

static const struct rpc_method client_methods[] = {
    {.name = "FileSystem.List",
     &fs_args_schema,
     &fs_list_reply_schema,
     RPC_CLIENT,
     CAP_NONE,
     list_there,
     ON(ALLOC, "AllocID")},
    {.name = "ClientFiles.List",
     &fs_args_schema,
     &fs_list_reply_schema,
     RPC_CLIENT,
     CAP_NONE,
     list_there,
     ON(ALLOC, "AllocID"),
     .client_name = "Node.UpdateStatus"}, /* which is another method of servers */
};

static void start_server(struct world *w)
{
    static const struct heartbeat_options ho = {
        .min_ttl = 10 * NSEC_SEC, .grace = 10 * NSEC_SEC, .max_per_second = 50};
    struct err err;
    w->table = rpc_table_new(&w->rig.loop);
    venv_init(&w->v, 1, NOW, w->f->st, 0);
    w->s = (struct server){.env = &w->v.env, .state = w->f->st, .rpc = w->table, .leader = true};
    fx_server(w->f->a, &w->s);
    OPTIONS(w->s)->region = "global";
    OPTIONS(w->s)->rpc_addr = "10.0.0.1:4647";
    fx_guard(&w->s, &w->gate);
    w->s.heartbeat = heartbeat_new(w->s.env, &ho, server_node_expired, &w->s);
    rpc_register_endpoint(w->table, &node_endpoint, &w->s);
    rpc_register_endpoint(w->table, &alloc_endpoint, &w->s);
    rpc_register(w->table, client_methods, ARRAY_LEN(client_methods), &w->listed_here);
    w->wire = rpc_wire_new(&(struct rpc_wire_options){.net = w->rig.net, .table = w->table});
    server_route(&w->s, w->wire);
    w->dispatcher = net_dispatcher_new(&(struct net_dispatch_options){.net = w->rig.net});
    rpc_wire_serve(w->wire, w->dispatcher);
    const struct net_listen_options o = {
        .address = "127.0.0.1", .accepted = net_dispatch, .ctx = w->dispatcher};
    assert_int_equal(net_listen(w->rig.net, &o, &w->listener, &err), 0);
    snprintf(w->address, sizeof(w->address), "127.0.0.1:%u", net_listener_port(w->listener));
}

static void start_client(struct world *w)
{
    w->client = rpc_table_new(&w->rig.loop);
    rpc_register_endpoint(w->client, &node_endpoint, NULL);
    rpc_register_endpoint(w->client, &alloc_endpoint, NULL);
    rpc_register(w->client, client_methods, ARRAY_LEN(client_methods), &w->listed);
    w->client_wire =
        rpc_wire_new(&(struct rpc_wire_options){.net = w->rig.net, .table = w->client});
}

static int open_world(void **state)
{
    struct world *w = calloc(1, sizeof(*w));
    void *f;
    fx_setup(&f);
    w->f = f;
    rig_start(&w->rig);
    start_server(w);
    start_client(w);
    fx_add_job(w->f, fx_job(w->f, "web", 3), 1);
    struct command *c = fx_plan(w->f, 1, "web");
    for (unsigned i = 1; i <= 3; i++) {
        fx_add_node(w->f, fx_node(w->f, i));
        objs_add(w->f->a, &c->plan.placed, fx_alloc(w->f, i, "web", i, (int)i));
    }
    assert_int_equal(fx_apply(w->f, c)->dropped, 0);
    w->v.index = w->f->index;
    w->v.leading = true;
    *state = w;
    return 0;
}

static int close_world(void **state)
{
    struct world *w = *state;
    void *f = w->f;
    net_listener_free(w->listener);
    net_dispatcher_free(w->dispatcher);
    rpc_table_route(w->table, NULL);
    rpc_wire_free(w->client_wire);
    rpc_wire_free(w->wire);
    server_forget_nodes(&w->s);
    server_cancel_queries(&w->s);
    heartbeat_free(w->s.heartbeat);
    server_components_free(&w->s);
    venv_free(&w->v);
    rpc_table_free(w->client);
    rpc_table_free(w->table);
    rig_stop(&w->rig);
    fx_teardown(&f);
    free(w);
    return 0;
}

/* ---- calls of the client agent ---- */

static void on_answered(void *ctx, int r)
{
    ((struct answer *)ctx)->done = true;
}

static void await(struct world *w, struct rpc_call *call, const char *token)
{
    struct answer a = {0};
    rpc_common_of(call)->auth_token = token;
    assert_non_null(rpc_wire_ask(w->client_wire, w->address, "global", call, on_answered, &a));
    while (!a.done) {
        uv_run(&w->rig.loop, UV_RUN_NOWAIT);
        venv_run(&w->v, w->v.now + NSEC_MSEC);
    }
}

static struct answer ask(struct world *w, struct rpc_call *call, const char *token)
{
    struct answer a = {.done = true};
    await(w, call, token);
    a.code = call->code;
    snprintf(a.text, sizeof(a.text), "%s", call->err.text);
    rpc_call_free(call);
    return a;
}

static const char *secret(struct world *w, unsigned node)
{
    struct uuid id = fx_id('s', node);
    return arena_strdup(w->f->a, UUID_Z(&id));
}

static struct answer beat(struct world *w, unsigned node, const char *token)
{
    struct rpc_call *call = rpc_call_new(w->client, "Node.UpdateStatus");
    struct node_status_args *args = call->args;
    args->node_id = fx_id('n', node);
    args->status = "ready";
    return ask(w, call, token);
}

static struct answer report_status(struct world *w, unsigned alloc, const char *token,
                                   int32_t status)
{
    struct rpc_call *call = rpc_call_new(w->client, "Node.UpdateAlloc");
    struct allocation *a = model_new(&allocation_schema, call->arena);
    a->id = fx_id('a', alloc);
    a->client_status = status;
    objs_add(call->arena, &((struct alloc_update_args *)call->args)->allocs, a);
    return ask(w, call, token);
}

static struct answer report(struct world *w, unsigned alloc, const char *token)
{
    return report_status(w, alloc, token, ALLOC_RUNNING);
}

static struct rpc_call *fetch_call(struct world *w, unsigned alloc)
{
    struct rpc_call *call = rpc_call_new(w->client, "Alloc.GetAllocs");
    struct uuid id = fx_id('a', alloc);
    uuids_add(call->arena, &((struct alloc_ids_args *)call->args)->alloc_ids, &id);
    return call;
}

static struct answer fetch(struct world *w, unsigned alloc, const char *token)
{
    return ask(w, fetch_call(w, alloc), token);
}

static void a_node_speaks_for_itself_alone(void **state)
{
    struct world *w = *state;
    struct answer (*const calls[])(struct world *, unsigned, const char *) = {beat, report, fetch};
    for (size_t i = 0; i < ARRAY_LEN(calls); i++) {
        assert_int_equal(calls[i](w, 1, secret(w, 1)).code, 0);
        assert_int_equal(calls[i](w, 1, secret(w, 2)).code, 403);
        assert_int_equal(calls[i](w, 1, "x").code, 403);
        struct answer a = calls[i](w, 1, "");
        assert_int_equal(a.code, 403);
        assert_string_equal(a.text, "Permission denied");
    }
    assert_string_equal(beat(w, 9, secret(w, 9)).text, "node not found");
}

static struct service_check *add_check(struct arena *a, struct objs *services)
{
    struct service *service = model_new(&service_schema, a);
    struct service_check *check = model_new(&service_check_schema, a);
    objs_add(a, &service->checks, check);
    objs_add(a, services, service);
    return check;
}

/* Of a job whose checks, the group's and the task's, are exposed. */
static bool fetches_as_exposed(struct world *w, unsigned node)
{
    struct rpc_call *call = fetch_call(w, 10 + node);
    await(w, call, secret(w, node));
    assert_int_equal(call->code, 0);
    const struct full_allocs_reply *reply = call->reply;
    assert_int_equal(reply->allocs.n, 1);
    const struct allocation *a = reply->allocs.items[0];
    const struct task_group *g = a->job->task_groups.items[0];
    const struct task *t = g->tasks.items[0];
    const struct service *of_group = g->services.items[0], *of_task = t->services.items[0];
    bool exposed = ((struct service_check *)of_group->checks.items[0])->expose;
    assert_int_equal(((struct service_check *)of_task->checks.items[0])->expose, exposed);
    rpc_call_free(call);
    return exposed;
}

static void a_client_of_the_first_release_gets_no_exposed_checks(void **state)
{
    struct world *w = *state;
    struct fx *f = w->f;
    struct job *j = fx_job(f, "open", 2);
    struct task_group *g = j->task_groups.items[0];
    struct task *t = g->tasks.items[0];
    add_check(f->a, &g->services)->expose = add_check(f->a, &t->services)->expose = true;
    fx_add_job(f, j, 2);
    struct node *later = fx_node(f, 2);
    smap_set(f->a, &later->attributes, "nomad.release", "0.2.0");
    fx_add_node(f, later);
    struct command *c = fx_plan(f, 2, "open");
    for (unsigned i = 1; i <= 2; i++)
        objs_add(f->a, &c->plan.placed, fx_alloc(f, 10 + i, "open", i, (int)i));
    assert_int_equal(fx_apply(f, c)->dropped, 0);
    assert_false(fetches_as_exposed(w, 1));
    assert_true(fetches_as_exposed(w, 2));
}

static void agents_that_send_no_secret_are_let_in_only_when_told_so(void **state)
{
    struct world *w = *state;
    SETTINGS(w->s)->legacy_clients = true;
    assert_int_equal(beat(w, 1, "").code, 0);
    assert_int_equal(report(w, 1, "").code, 0);
    assert_int_equal(beat(w, 1, secret(w, 2)).code, 403);
}

/* Its client was told to end it, and a restore has undone that. */
static void a_service_that_ended_and_is_to_run_is_looked_at(void **state)
{
    struct world *w = *state;
    struct state_iter it;
    const struct evaluation *e;
    assert_int_equal(report_status(w, 1, secret(w, 1), ALLOC_COMPLETE).code, 0);
    state_iter_all(&it, fx_snap(w->f), TABLE_EVALS);
    while ((e = state_next(&it)) && e->status != EVAL_PENDING)
        ;
    assert_non_null(e);
    assert_string_equal(e->triggered_by, TRIGGER_ALLOC_STOP);
}

static int32_t status_after_end(struct world *w, const struct task *t, bool killed)
{
    struct rpc_call *call = rpc_call_new(w->client, "Node.UpdateAlloc");
    struct allocation *a = model_new(&allocation_schema, call->arena);
    struct task_state *state = model_new(&task_state_schema, call->arena);
    struct task_event *e = model_new(&task_event_schema, call->arena);
    const struct uuid id = fx_id('a', 12);
    a->id = id;
    a->client_status = ALLOC_COMPLETE;
    e->type = killed ? "Killed" : "Terminated";
    objs_add(call->arena, &state->events, e);
    omap_set(call->arena, &a->task_states, t->name, state);
    objs_add(call->arena, &((struct alloc_update_args *)call->args)->allocs, a);
    assert_int_equal(ask(w, call, secret(w, 2)).code, 0);
    return state_get_alloc(fx_snap(w->f), &id)->client_status;
}

/* Its client was told to end it, and reports that just when an older state comes back. */
static void batch_work_that_was_killed_and_is_to_run_is_not_done(void **state)
{
    struct world *w = *state;
    struct fx *f = w->f;
    struct job *j = fx_job(f, "once", 1);
    const struct task_group *g = j->task_groups.items[0];
    struct node *n = fx_node(f, 2);
    j->type = JOB_BATCH;
    fx_add_job(f, j, 2);
    smap_set(f->a, &n->attributes, "nomad.release", "0.2.0");
    fx_add_node(f, n);
    struct command *c = fx_plan(f, 2, "once");
    objs_add(f->a, &c->plan.placed, fx_alloc(f, 12, "once", 2, 0));
    assert_int_equal(fx_apply(f, c)->dropped, 0);
    assert_int_equal(status_after_end(w, g->tasks.items[0], true), ALLOC_COMPLETE);
    const struct uuid id = fx_id('a', 12);
    const struct snap *snap = fx_snap(f);
    assert_true(instance_awaits_successor(state_instance_of(snap, state_get_alloc(snap, &id))));
}

/* ---- the long poll ---- */

static void on_polled(struct rpc_call *call)
{
    struct answer *a = call->ctx;
    *a = (struct answer){.done = true, .code = call->code};
    if (call->code == 0)
        snprintf(a->text, sizeof(a->text), "%zu",
                 ((struct client_allocs_reply *)call->reply)->allocs.n);
    rpc_call_free(call);
}

static void poll_allocs(struct world *w, unsigned node, struct answer *a)
{
    struct rpc_call *call = rpc_call_new(w->table, "Node.GetClientAllocs");
    struct node_args *args = call->args;
    *a = (struct answer){0};
    args->node_id = fx_id('n', node);
    args->secret_id = fx_id('s', node);
    args->c.min_query_index = w->f->index;
    call->done = on_polled;
    call->ctx = a;
    rpc_invoke(w->table, call);
}

static void change(struct world *w, enum command_type type, unsigned alloc)
{
    struct command *c = fx_command(w->f, type);
    struct uuid id = fx_id('a', alloc);
    if (type == CMD_ALLOC_CLIENT) {
        struct allocation *a = model_new(&allocation_schema, w->f->a);
        a->id = id;
        a->client_status = ALLOC_RUNNING;
        objs_add(w->f->a, &c->alloc_client.allocs, a);
    } else {
        c->alloc_transition.transition = model_new(&desired_transition_schema, w->f->a);
        uuids_add(w->f->a, &c->alloc_transition.ids, &id);
    }
    assert_int_equal(fx_apply(w->f, c)->code, 0);
}

static void a_client_hears_of_its_own_allocations_and_not_of_its_own_reports(void **state)
{
    struct world *w = *state;
    struct answer one, two;
    poll_allocs(w, 1, &one);
    poll_allocs(w, 2, &two);
    for (size_t i = 0; i < 2; i++) {
        change(w, CMD_ALLOC_CLIENT, 1);
        uv_run(&w->rig.loop, UV_RUN_NOWAIT); /* it looks again */
        assert_false(one.done || two.done);
    }
    change(w, CMD_ALLOC_TRANSITION, 1);
    rig_wait(&w->rig, one.done);
    assert_int_equal(one.code, 0);
    assert_string_equal(one.text, "1");
    assert_false(two.done);
    server_cancel_queries(&w->s);
}

/* ---- calls about client agents ---- */

static void on_done(struct rpc_call *call)
{
    struct answer *a = call->ctx;
    *a = (struct answer){.done = true, .code = call->code};
    snprintf(a->text, sizeof(a->text), "%s", call->err.text);
    rpc_call_free(call);
}

static struct answer list_by(struct world *w, const char *method, unsigned alloc,
                             const char *region)
{
    struct answer a = {0};
    struct rpc_call *call = rpc_call_new(w->table, method);
    ((struct fs_args *)call->args)->alloc_id = fx_id('a', alloc);
    rpc_common_of(call)->region = region;
    call->done = on_done;
    call->ctx = &a;
    rpc_invoke(w->table, call);
    rig_wait(&w->rig, a.done);
    return a;
}

static struct answer list_files(struct world *w, unsigned alloc, const char *region)
{
    return list_by(w, "FileSystem.List", alloc, region);
}

static void a_client_is_called_by_its_own_name_for_a_method(void **state)
{
    struct world *w = *state;
    assert_int_equal(beat(w, 1, secret(w, 1)).code, 0);
    assert_int_equal(list_by(w, "ClientFiles.List", 1, "global").code, 0);
    assert_int_equal(w->listed, 1);
}

static void a_call_reaches_the_client_agent_over_its_own_connection(void **state)
{
    struct world *w = *state;
    assert_string_equal(list_files(w, 1, "global").text, "No path to node");
    assert_int_equal(beat(w, 1, "").code, 403); /* proves nothing */
    assert_string_equal(list_files(w, 1, "global").text, "No path to node");
    assert_int_equal(beat(w, 1, secret(w, 1)).code, 0);
    assert_int_equal(list_files(w, 1, "global").code, 0);
    assert_int_equal(w->listed, 1);
    assert_string_equal(list_files(w, 2, "global").text, "No path to node");
    struct answer a = list_files(w, 9, "global");
    assert_int_equal(a.code, 404);
    assert_non_null(strstr(a.text, "Unknown allocation"));
    w->client_wire = rpc_wire_free(w->client_wire);
    do /* the server notices */
        a = list_files(w, 1, "global");
    while (!streq(a.text, "No path to node"));
    assert_int_equal(w->listed_here, 0);
}

static void a_connection_does_not_pass_to_the_next_owner_of_a_node_id(void **state)
{
    struct world *w = *state;
    assert_int_equal(beat(w, 1, secret(w, 1)).code, 0);
    struct node *next = fx_node(w->f, 1);
    next->secret_id = fx_id('s', 9);
    state_begin(w->f->st, snap_index(fx_snap(w->f)) + 1, 0);
    state_upsert_node(w->f->st, next);
    state_commit(w->f->st);
    assert_string_equal(list_files(w, 1, "global").text, "No path to node");
}

static void (*real_served)(void *ctx, struct rpc_call *call);

/* The leader has answered for an unknown node, which this server still or already has. */
static void serve_with_other_state(void *ctx, struct rpc_call *call)
{
    ((struct node_args *)call->args)->node_id = fx_id('n', 1);
    real_served(ctx, call);
}

static void a_poll_without_the_secret_makes_no_route(void **state)
{
    struct world *w = *state;
    struct rpc_call *call = rpc_call_new(w->client, "Node.GetClientAllocs");
    ((struct node_args *)call->args)->node_id = fx_id('n', 9);
    struct rpc_router *router = (struct rpc_router *)w->table->router;
    real_served = router->served;
    router->served = serve_with_other_state;
    assert_int_equal(ask(w, call, "").code, 0);
    router->served = real_served;
    assert_string_equal(list_files(w, 1, "global").text, "No path to node");
}

static void the_agents_own_allocations_need_no_connection(void **state)
{
    struct world *w = *state;
    struct uuid three = fx_id('n', 3);
    server_set_local_node(&w->s, &three);
    assert_int_equal(list_files(w, 3, "global").code, 0);
    assert_int_equal(w->listed_here, 1);
    assert_string_equal(list_files(w, 2, "global").text, "No path to node");
}

static void an_unknown_region_has_no_path(void **state)
{
    struct world *w = *state;
    struct answer a = list_files(w, 1, "mars");
    assert_int_equal(a.code, 500);
    assert_string_equal(a.text, "No path to region");
}

static struct answer delete_token(struct world *w, unsigned token)
{
    struct answer a = {0};
    struct uuid id = fx_id('t', token);
    struct rpc_call *call = rpc_call_new(w->table, "ACL.DeleteTokens");
    uuids_add(call->arena, &((struct object_keys_args *)call->args)->keys.ids, &id);
    call->acl = &acl_management;
    call->done = on_done;
    call->ctx = &a;
    rpc_invoke(w->table, call);
    venv_run(&w->v, w->v.now + NSEC_SEC);
    assert_true(a.done);
    return a;
}

/* Else the next copy would bring it back. */
static void a_token_of_all_regions_is_deleted_where_it_was_made(void **state)
{
    struct world *w = *state;
    struct command *c = fx_command(w->f, CMD_ACCESS);
    for (unsigned i = 0; i < 2; i++) {
        struct acl_token *t = model_new(&acl_token_schema, w->f->a);
        t->accessor_id = fx_id('t', i);
        t->secret_id = fx_id('s', i);
        t->type = "management";
        t->global = i;
        objs_add(w->f->a, &c->access.tokens, t);
    }
    assert_int_equal(fx_apply(w->f, c)->code, 0);
    w->v.index = w->f->index;
    OPTIONS(w->s)->acl = true;
    OPTIONS(w->s)->authoritative_region = "eu";
    rpc_register_endpoint(w->table, &object_endpoint, &w->s);
    assert_string_equal(delete_token(w, 1).text,
                        "No path to region (the request went to the authoritative region \"eu\")");
    struct uuid own = fx_id('t', 0);
    assert_int_equal(delete_token(w, 0).code, 0);
    assert_null(state_get_token(fx_snap(w->f), &own));
}

static void without_a_leader_only_stale_reads_are_answered_at_once(void **state)
{
    struct world *w = *state;
    struct answer stale = {0}, fresh = {0};
    struct rpc_call *a = rpc_call_new(w->table, "Node.List"),
                    *b = rpc_call_new(w->table, "Node.List");
    w->s.leader = false;
    a->done = b->done = on_done;
    a->ctx = &stale;
    b->ctx = &fresh;
    rpc_common_of(a)->allow_stale = true;
    rpc_invoke(w->table, a);
    rpc_invoke(w->table, b);
    assert_true(stale.done && stale.code == 0);
    assert_false(fresh.done);
    w->s.leader = true;
    rig_wait(&w->rig, fresh.done);
    assert_int_equal(fresh.code, 0);
}

#define T(name) cmocka_unit_test_setup_teardown(name, open_world, close_world)

static void closed_connections_are_forgotten(void **state)
{
    struct world *w = *state;
    for (unsigned node = 10; node < 40; node++) {
        rpc_wire_free(w->client_wire);
        w->client_wire =
            rpc_wire_new(&(struct rpc_wire_options){.net = w->rig.net, .table = w->client});
        w->f->index = w->v.index;
        fx_add_node(w->f, fx_node(w->f, node));
        w->v.index = w->f->index;
        assert_int_equal(beat(w, node, secret(w, node)).code, 0);
    }
    assert_in_range(server_count_node_conns(&w->s), 1, 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(a_node_speaks_for_itself_alone),
        T(a_client_of_the_first_release_gets_no_exposed_checks),
        T(agents_that_send_no_secret_are_let_in_only_when_told_so),
        T(a_service_that_ended_and_is_to_run_is_looked_at),
        T(batch_work_that_was_killed_and_is_to_run_is_not_done),
        T(a_client_hears_of_its_own_allocations_and_not_of_its_own_reports),
        T(a_call_reaches_the_client_agent_over_its_own_connection),
        T(a_client_is_called_by_its_own_name_for_a_method),
        T(the_agents_own_allocations_need_no_connection),
        T(a_connection_does_not_pass_to_the_next_owner_of_a_node_id),
        T(a_poll_without_the_secret_makes_no_route),
        T(an_unknown_region_has_no_path),
        T(a_token_of_all_regions_is_deleted_where_it_was_made),
        T(without_a_leader_only_stale_reads_are_answered_at_once),
        T(closed_connections_are_forgotten),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
