// SPDX-License-Identifier: Apache-2.0
/* Namespaces and node pools through the method table. */
#include "model/multiregion.h"
#include "rpc/messages_job.h"
#include "rpc/messages_object.h"
#include "rpc/messages_search.h"
#include "server/apply/fsm_namespace.h"
#include "server/endpoints.h"
#include "tests/unit/server/served.h"
#include "tests/unit/cmocka_all.h"

static int open_srv(void **state)
{
    struct srv *x = srv_open();
    rpc_register_endpoint(x->rpc, &object_endpoint, &x->s);
    rpc_register_endpoint(x->rpc, &job_endpoint, &x->s);
    rpc_register_endpoint(x->rpc, &node_endpoint, &x->s);
    rpc_register_endpoint(x->rpc, &search_endpoint, &x->s);
    *state = x;
    return 0;
}

static void read_matches(struct srv *x, const struct search_reply *r)
{
    const struct val *list = &r->matches.map.entries[0].value;
    size_t n = 0;
    for (size_t i = 0; i < list->list.n; i++)
        n += (size_t)snprintf(x->text + n, sizeof(x->text) - n, "%.*s ",
                              (int)list->list.items[i].s.n, list->list.items[i].s.p);
    if (r->truncations.map.entries[0].value.b)
        snprintf(x->text + n, sizeof(x->text) - n, "...");
}

static void answered(struct rpc_call *call)
{
    struct srv *x = call->ctx;
    x->code = call->code;
    snprintf(x->text, sizeof(x->text), "%s", call->err.text);
    size_t n = 0;
    if (!call->code && strstr(call->method->name, ".List"))
        OBJS_FOR (const char *const, name, ((struct object_list_reply *)call->reply)->objects)
            n += (size_t)snprintf(x->text + n, sizeof(x->text) - n, "%s ", *name);
    if (!call->code && call->reply && streq(call->method->name, "Search.PrefixSearch"))
        read_matches(x, call->reply);
    rpc_call_free(call);
}

static struct rpc_call *begin(struct srv *x, const char *method)
{
    struct rpc_call *call = rpc_call_new(x->rpc, method);
    call->done = answered;
    call->ctx = x;
    return call;
}

static int finish(struct srv *x, struct rpc_call *call)
{
    x->code = -1;
    rpc_invoke(x->rpc, call);
    venv_settle(&x->v);
    x->f->index = x->v.index;
    return x->code;
}

static int put(struct srv *x, const char *method, const struct schema *s, const char *name)
{
    struct rpc_call *call = begin(x, method);
    void *o = model_new(s, call->arena);
    *(const char **)o = name;
    objs_add(call->arena, &((struct object_upsert_args *)call->args)->objects, o);
    return finish(x, call);
}

static int drop(struct srv *x, const char *method, const char *name)
{
    struct rpc_call *call = begin(x, method);
    strs_add(call->arena, &((struct object_keys_args *)call->args)->keys.names, name);
    return finish(x, call);
}

#define PUT_NS(name) put(x, "Namespace.UpsertNamespaces", &namespace_schema, name)
#define DROP_NS(name) drop(x, "Namespace.DeleteNamespaces", name)
#define PUT_POOL(name) put(x, "NodePool.UpsertNodePools", &node_pool_schema, name)
#define DROP_POOL(name) drop(x, "NodePool.DeleteNodePools", name)

static void expect_list(struct srv *x, const char *method, const char *prefix, const char *want)
{
    struct rpc_call *call = begin(x, method);
    rpc_common_of(call)->prefix = prefix;
    assert_int_equal(finish(x, call), 0);
    assert_string_equal(x->text, want);
}

static int run_job(struct srv *x, const char *ns, const char *pool, const char *id)
{
    struct rpc_call *call = begin(x, "Job.Register");
    struct job *j = fx_job(x->f, id, 1);
    j->ns = ns;
    j->node_pool = pool;
    ((struct task_group *)j->task_groups.items[0])->ephemeral_disk->size_mb = 300;
    ((struct job_register_args *)call->args)->job = j;
    return finish(x, call);
}

static void a_relayed_job_needs_this_region_and_a_plausible_version(void **state)
{
    struct srv *x = *state;
    OPTIONS(x->s)->region = "global";
    static const struct {
        const char *region;
        uint64_t version;
        int code;
    } rows[] = {{"elsewhere", 0, 400}, {"global", UINT64_MAX, 400}, {"global", 7, 0}};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct rpc_call *call = begin(x, "Job.Register");
        struct job_register_args *args = call->args;
        struct job_region region = {.name = rows[i].region};
        struct job *j = args->job = fx_job(x->f, "web", 1);
        ((struct task_group *)j->task_groups.items[0])->ephemeral_disk->size_mb = 300;
        j->multiregion = model_new(&multiregion_schema, x->f->a);
        objs_add(x->f->a, &j->multiregion->regions, &region);
        j->version = rows[i].version;
        args->this_region = true;
        assert_int_equal(finish(x, call), rows[i].code);
    }
}

static void some_are_always_there_and_stay(void **state)
{
    struct srv *x = *state;
    expect_list(x, "Namespace.ListNamespaces", "", "default ");
    expect_list(x, "NodePool.List", "", "all default ");
    assert_int_equal(DROP_NS("default"), 400);
    assert_string_equal(x->text, "can not delete default namespace");
    assert_int_equal(DROP_POOL("all"), 400);
    assert_int_equal(PUT_POOL("default"), 400);
    assert_string_equal(x->text, "modifying node pool \"default\" is not allowed");
    assert_int_equal(PUT_NS("default"), 0); /* a new description */
    assert_int_equal(PUT_NS("api"), 0);
    assert_int_equal(PUT_NS("web"), 0);
    expect_list(x, "Namespace.ListNamespaces", "", "api default web ");
    expect_list(x, "Namespace.ListNamespaces", "w", "web ");
}

static void names_are_checked(void **state)
{
    struct srv *x = *state;
    assert_int_equal(PUT_NS("a_b"), 400);
    assert_non_null(strstr(x->text, "invalid namespace \"a_b\""));
    assert_int_equal(PUT_POOL("a_b"), 0);
    assert_int_equal(PUT_NS(""), 400);
    assert_int_equal(PUT_NS("no blanks"), 400);
    assert_int_equal(finish(x, begin(x, "Namespace.UpsertNamespaces")), 400);
}

static void a_namespace_goes_when_its_jobs_are_over(void **state)
{
    struct srv *x = *state;
    assert_int_equal(run_job(x, "apps", NULL, "web"), 400);
    assert_string_equal(x->text, "job \"web\" is in nonexistent namespace \"apps\"");
    assert_int_equal(DROP_NS("apps"), 404);
    assert_int_equal(PUT_NS("apps"), 0);
    assert_int_equal(run_job(x, "apps", NULL, "web"), 0);
    assert_int_equal(run_job(x, "default", NULL, "web"), 0); /* another job of that name */
    assert_int_equal(DROP_NS("apps"), 409);
    assert_non_null(strstr(x->text, "contains at least one non-terminal job \"web\""));
    struct rpc_call *call = begin(x, "Job.Deregister");
    ((struct job_deregister_args *)call->args)->job_id = "web";
    ((struct job_deregister_args *)call->args)->purge = true;
    rpc_common_of(call)->ns = "apps";
    assert_int_equal(finish(x, call), 0);
    assert_non_null(state_get_job(fx_snap(x->f), "default", "web"));
    assert_int_equal(DROP_NS("apps"), 0);
    expect_list(x, "Namespace.ListNamespaces", "", "default ");
}

static void a_namespace_may_refuse_drivers(void **state)
{
    struct srv *x = *state;
    struct rpc_call *call = begin(x, "Namespace.UpsertNamespaces");
    struct namespace *n = model_new(&namespace_schema, call->arena);
    n->name = "safe";
    n->capabilities = model_new(&namespace_capabilities_schema, call->arena);
    strs_add(call->arena, &n->capabilities->disabled_task_drivers, "raw_exec");
    objs_add(call->arena, &((struct object_upsert_args *)call->args)->objects, n);
    assert_int_equal(finish(x, call), 0);
    assert_int_equal(run_job(x, "safe", NULL, "web"), 400);
    assert_string_equal(x->text,
                        "used task driver \"raw_exec\" is not allowed in namespace \"safe\"");
}

static int put_rules(struct srv *x, struct namespace_capabilities *c, struct namespace_pools *p,
                     const char *quota)
{
    struct rpc_call *call = begin(x, "Namespace.UpsertNamespaces");
    struct namespace *n = model_new(&namespace_schema, call->arena);
    n->name = "safe";
    n->quota = quota;
    n->capabilities = c;
    n->node_pools = p;
    objs_add(call->arena, &((struct object_upsert_args *)call->args)->objects, n);
    return finish(x, call);
}

static void a_rule_against_exec_covers_exec2(void **state)
{
    struct srv *x = *state;
    const char *exec[] = {"exec"}, *exec2[] = {"exec2"};
    struct namespace_capabilities caps = {.disabled_task_drivers = {exec, 1}};
    struct job *j = fx_job(x->f, "site", 1);
    const struct task_group *g = j->task_groups.items[0];
    struct err err;
    j->ns = "safe";
    ((struct task *)g->tasks.items[0])->driver = "exec2";
    assert_int_equal(put_rules(x, &caps, NULL, NULL), 0);
    assert_int_equal(fsm_check_old_version(fx_snap(x->f), x->f->a, j, &err), -EINVAL);
    assert_non_null(strstr(err.text, "which disables \"exec\""));
    caps.enabled_task_drivers = (struct strs){exec2, 1};
    assert_int_equal(put_rules(x, &caps, NULL, NULL), 0);
    assert_int_equal(fsm_check_old_version(fx_snap(x->f), x->f->a, j, &err), 0);
}

static void a_namespace_chooses_node_pools_and_network_modes(void **state)
{
    struct srv *x = *state;
    const char *web[] = {"web-*"}, *host[] = {"host"};
    struct namespace_pools pools = {.preset = "web", .allowed = {web, 1}};
    struct namespace_capabilities caps = {.disabled_network_modes = {host, 1}};
    assert_int_equal(put_rules(x, NULL, &pools, NULL), 400);
    assert_string_equal(x->text, "namespace \"safe\" has nonexistent default node pool \"web\"");
    assert_int_equal(PUT_POOL("web"), 0);
    assert_int_equal(PUT_POOL("web-2"), 0);
    assert_int_equal(put_rules(x, NULL, &pools, NULL), 0);
    assert_int_equal(run_job(x, "safe", "default", "web"), 400);
    assert_string_equal(x->text, "node pool \"default\" is not allowed in namespace \"safe\"");
    assert_int_equal(run_job(x, "safe", "web-2", "web"), 0);
    assert_int_equal(run_job(x, "safe", NULL, "api"), 0);
    assert_string_equal(state_get_job(fx_snap(x->f), "safe", "api")->node_pool, "web");

    assert_int_equal(put_rules(x, &caps, &pools, NULL), 0);
    assert_int_equal(run_job(x, "safe", NULL, "bare"), 400);
    assert_non_null(strstr(x->text, "has no network block"));
    struct rpc_call *call = begin(x, "Job.Register");
    struct job *j = fx_job(x->f, "site", 1);
    struct task_group *g = j->task_groups.items[0];
    j->ns = "safe";
    g->ephemeral_disk->size_mb = 300;
    objs_add(x->f->a, &g->networks, model_new(&network_resource_schema, x->f->a));
    ((struct job_register_args *)call->args)->job = j;
    assert_int_equal(finish(x, call), 400);
    assert_string_equal(x->text,
                        "used group network mode \"host\" is not allowed in namespace \"safe\"");
    pools.denied = pools.allowed;
    assert_int_equal(put_rules(x, NULL, &pools, NULL), 400);
}

/* Returns the first error for a job in namespace "safe" whose one task has this network_mode. */
static const char *implied_network_error(struct srv *x, const char *group_mode, const char *mode)
{
    struct arena *a = x->f->a;
    struct job *j = fx_job(x->f, "site", 1);
    struct task_group *g = j->task_groups.items[0];
    struct network_resource network = {.mode = group_mode};
    struct val_entry config = {str_of("network_mode"), val_str(str_of(mode))};
    struct strs errors = {0};
    j->ns = "safe";
    if (group_mode)
        objs_add(a, &g->networks, &network);
    ((struct task *)g->tasks.items[0])->config = val_map_of(&config, 1);
    assert_int_equal(fsm_check_leader_rules(fx_snap(x->f), a, j, &errors), 0);
    return errors.n ? errors.items[0] : NULL;
}

static void network_modes_hold_without_a_network_block_and_for_containers(void **state)
{
    struct srv *x = *state;
    const char *host[] = {"host"}, *listed[] = {"bridge", "backend"};
    const char *to_host[] = {"pasta",           "slirp4netns",  "host",
                             "container:other", "${meta.mode}", "3f9a1c"};
    struct namespace_capabilities disabled = {.disabled_network_modes = {host, 1}},
                                  enabled = {.enabled_network_modes = {listed, 2}}, all = {0};
    struct namespace_capabilities *limits[] = {&disabled, &enabled};
    for (size_t i = 0; i < ARRAY_LEN(limits); i++) {
        assert_int_equal(put_rules(x, limits[i], NULL, NULL), 0);
        assert_non_null(strstr(nonull(implied_network_error(x, NULL, "")), "has no network block"));
        for (size_t k = 0; k < ARRAY_LEN(to_host); k++)
            assert_non_null(
                strstr(nonull(implied_network_error(x, "bridge", to_host[k])), to_host[k]));
        assert_null(implied_network_error(x, "bridge", ""));
        assert_null(implied_network_error(x, "bridge", "default"));
        assert_null(implied_network_error(x, "bridge", "none"));
        assert_null(implied_network_error(x, "bridge", "backend"));
        assert_true(!implied_network_error(x, "bridge", "other") == (limits[i] == &disabled));
    }
    enabled.disabled_network_modes = (struct strs){(const char *[]){"docker/bridge"}, 1};
    assert_int_equal(put_rules(x, &enabled, NULL, NULL), 0);
    assert_null(implied_network_error(x, "bridge", ""));
    assert_non_null(implied_network_error(x, "bridge", "bridge"));
    assert_non_null(implied_network_error(x, "bridge", "default"));
    enabled.enabled_network_modes = (struct strs){0};
    assert_int_equal(put_rules(x, &enabled, NULL, NULL), 0);
    assert_non_null(implied_network_error(x, "bridge", "podman"));
    assert_int_equal(put_rules(x, &all, NULL, NULL), 0);
    assert_null(implied_network_error(x, NULL, "container:other"));
}

static int put_limit(struct srv *x, const char *region, const char *device)
{
    struct rpc_call *call = begin(x, "Quota.UpsertQuotaSpecs");
    struct quota *q = model_new(&quota_schema, call->arena);
    struct quota_limit *l = model_new(&quota_limit_schema, call->arena);
    l->region = region;
    l->region_limit = model_new(&quota_resources_schema, call->arena);
    if (device) {
        struct requested_device *d = model_new(&requested_device_schema, call->arena);
        d->name = device;
        objs_add(call->arena, &l->region_limit->devices, d);
    }
    q->name = "few";
    objs_add(call->arena, &q->limits, l);
    objs_add(call->arena, &((struct object_upsert_args *)call->args)->objects, q);
    return finish(x, call);
}

static void a_quota_stays_while_a_namespace_has_it(void **state)
{
    struct srv *x = *state;
    assert_int_equal(put_rules(x, NULL, NULL, "few"), 400);
    assert_string_equal(x->text, "namespace \"safe\" has nonexistent quota \"few\"");
    assert_int_equal(put_limit(x, "global", ""), 400);
    assert_string_equal(x->text, "a limit of devices names them, such as \"nvidia/gpu\"");
    assert_int_equal(put_limit(x, "global", "gpu"), 0);
    assert_int_equal(put_limit(x, NULL, NULL), 400);
    assert_int_equal(put_limit(x, "global", NULL), 0);
    const struct quota *q = state_get_quota(fx_snap(x->f), "few");
    assert_true(((const struct quota_limit *)q->limits.items[0])->hash.n);
    assert_int_equal(put_rules(x, NULL, NULL, "few"), 0);
    assert_int_equal(drop(x, "Quota.DeleteQuotaSpecs", "few"), 409);
    assert_int_equal(DROP_NS("safe"), 0);
    assert_int_equal(drop(x, "Quota.DeleteQuotaSpecs", "few"), 0);

    x->v.env.command_version = 4; /* as long as there is a server of the last release */
    assert_int_equal(put_limit(x, "global", NULL), 400);
    assert_non_null(strstr(x->text, "not before all servers of the region are upgraded"));
    struct namespace_pools pools = {.preset = "default"};
    assert_int_equal(put_rules(x, NULL, &pools, NULL), 400);
    assert_non_null(strstr(x->text, "not before all servers of the region are upgraded"));
    assert_int_equal(put_rules(x, NULL, NULL, NULL), 0);
}

static void a_node_pool_begins_with_a_node_and_goes_without(void **state)
{
    struct srv *x = *state;
    assert_int_equal(run_job(x, "default", "gpu", "web"), 400);
    assert_string_equal(x->text, "job \"web\" is in nonexistent node pool \"gpu\"");
    struct node *n = fx_node(x->f, 1);
    n->node_pool = "gpu";
    fx_add_node(x->f, n);
    x->v.index = x->f->index;
    expect_list(x, "NodePool.List", "", "all default gpu ");
    assert_int_equal(run_job(x, "default", "gpu", "web"), 0);
    assert_int_equal(DROP_POOL("gpu"), 409);
    assert_string_equal(x->text, "node pool \"gpu\" has nodes");
    assert_int_equal(PUT_POOL("idle"), 0);
    assert_int_equal(DROP_POOL("idle"), 0);
    assert_int_equal(DROP_POOL("idle"), 404);
}

static void expect_found(struct srv *x, const char *ns, const char *context, const char *prefix,
                         const char *want)
{
    struct rpc_call *call = begin(x, "Search.PrefixSearch");
    rpc_common_of(call)->ns = ns;
    rpc_common_of(call)->prefix = prefix;
    ((struct search_args *)call->args)->context = context;
    assert_int_equal(finish(x, call), 0);
    assert_string_equal(x->text, want);
}

static void a_search_looks_where_it_is_told(void **state)
{
    struct srv *x = *state;
    struct command *c = fx_command(x->f, CMD_EVAL_UPDATE);
    assert_int_equal(PUT_NS("web"), 0);
    assert_int_equal(PUT_POOL("gpu"), 0);
    assert_int_equal(run_job(x, "web", "default", "site"), 0);
    assert_int_equal(run_job(x, "default", "default", "site-old"), 0);
    assert_int_equal(run_job(x, "default", "default", "api"), 0);
    expect_found(x, "default", "jobs", "si", "site-old ");
    expect_found(x, "web", "jobs", "", "site ");
    expect_found(x, "*", "jobs", "si", "site-old site ");
    expect_found(x, "default", "namespaces", "", "default web ");
    expect_found(x, "default", "node_pools", "g", "gpu ");
    expect_found(x, "default", "node_pools", "", "all default gpu ");

    objs_add(x->f->a, &c->evals, fx_eval(x->f, 1, "api"));
    assert_int_equal(fx_apply(x->f, c)->code, 0);
    const char *id = arena_strdup(x->f->a, UUID_Z(&((struct evaluation *)c->evals.items[0])->id));
    const char *found = arena_printf(x->f->a, "%s ", id), *prefix = arena_strndup(x->f->a, id, 6);
    expect_found(x, "default", "evals", prefix, found);
    expect_found(x, "*", "evals", prefix, found);
    expect_found(x, "web", "evals", prefix, "");

    const char *twenty = "";
    for (int i = 0; i < 20; i++) {
        const char *name = arena_printf(x->f->a, "many-%02d", i);
        assert_int_equal(PUT_NS(name), 0);
        twenty = arena_printf(x->f->a, "%s%s ", twenty, name);
    }
    expect_found(x, "default", "namespaces", "many-", twenty);
    assert_int_equal(PUT_NS("many-20"), 0);
    expect_found(x, "default", "namespaces", "many-", arena_printf(x->f->a, "%s...", twenty));
}

#define T(name) cmocka_unit_test_setup_teardown(name, open_srv, srv_close)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(a_relayed_job_needs_this_region_and_a_plausible_version),
        T(some_are_always_there_and_stay),
        T(names_are_checked),
        T(a_namespace_goes_when_its_jobs_are_over),
        T(a_namespace_may_refuse_drivers),
        T(a_rule_against_exec_covers_exec2),
        T(a_namespace_chooses_node_pools_and_network_modes),
        T(network_modes_hold_without_a_network_block_and_for_containers),
        T(a_quota_stays_while_a_namespace_has_it),
        T(a_search_looks_where_it_is_told),
        T(a_node_pool_begins_with_a_node_and_goes_without),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
