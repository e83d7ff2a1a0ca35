// SPDX-License-Identifier: Apache-2.0
/* Replication from the authoritative region. That region's methods are registered in the method
 * table of the other one, so calls need no network. */
#include "model/quota.h"
#include "rpc/route.h"
#include "server/endpoints.h"
#include "server/keys/keyring.h"
#include "server/regions/replicate.h"
#include "tests/unit/server/served.h"
#include "tests/unit/cmocka_all.h"

struct regions_fixture {
    struct srv *home, *copy;
    struct rpc_authorizer gate;
    struct rpc_router router;
    struct uuid secret; /* This is the secret of a management token of the authoritative region. */
};

struct caller {
    void (*done)(struct rpc_call *call);
    void *ctx;
};

static void return_copy(struct rpc_call *call)
{
    const struct caller *caller = call->ctx;
    if (!call->code)
        call->reply = model_copy(call->method->reply, call->arena, call->reply);
    call->ctx = caller->ctx;
    caller->done(call);
}

/* As on the network, the call's token is checked, and the caller owns the response. */
static bool answer_here(void *ctx, const struct rpc_call *sent)
{
    struct rpc_call *call = (struct rpc_call *)(uintptr_t)sent;
    const struct caller caller = {call->done, call->ctx};
    call->ctx = arena_memdup(call->arena, &caller, sizeof(caller));
    call->done = return_copy;
    call->own = false;
    return true;
}

static struct state *begin(struct srv *x)
{
    state_begin(x->f->st, x->f->index = ++x->v.index, CMD_NONE);
    return x->f->st;
}

#define CHANGE(x, function, ...)                                                                   \
    (assert_int_equal(function(begin(x), __VA_ARGS__), 0), state_commit((x)->f->st))
enum { REPLICATED_KINDS = 8 };

#define PUT(x, TABLE, type, ...) CHANGE(x, state_upsert_object, TABLE, &(struct type){__VA_ARGS__})

static unsigned log_lines;

static void count_line(enum log_level level, const char *subsystem, const char *message)
{
    log_lines += streq(subsystem, "server");
}

static int open_regions(void **state)
{
    log_set_output(count_line);
    log_lines = 0;
    struct regions_fixture *r = *state = calloc(1, sizeof(*r));
    r->home = srv_open();
    r->copy = srv_open();
    struct server *home = &r->home->s, *copy = &r->copy->s;
    r->secret = fx_id('s', 1);
    r->home->v.index = 10;
    *OPTIONS(*home) =
        (struct server_options){.region = "eu", .authoritative_region = "eu", .acl = true};
    *OPTIONS(*copy) = *OPTIONS(*home);
    OPTIONS(*copy)->region = "us";
    OPTIONS(*copy)->replication_token = arena_strdup(r->copy->f->a, UUID_Z(&r->secret));
    home->rpc = copy->rpc;
    home->env = copy->env;
    home->keys = keyring_new(false);
    copy->keys = keyring_new(false);
#define REGISTER(subject) rpc_register_endpoint(copy->rpc, &subject##_endpoint, home)
    REGISTER(object);
    fx_guard(home, &r->gate);
    r->router.here = answer_here;
    rpc_table_route(copy->rpc, &r->router);
    CHANGE(r->home, state_upsert_object, TABLE_ACL_TOKENS,
           &(struct acl_token){
               .accessor_id = fx_id('t', 1), .secret_id = r->secret, .type = "management"});
    return 0;
}

static void run_for(struct regions_fixture *r, int seconds)
{
    for (int i = 0; i < seconds * 10; i++) {
        venv_run(&r->copy->v, r->copy->v.now + NSEC_SEC / 10);
        srv_run_loop(r->copy);
    }
}

static int close_regions(void **state)
{
    struct regions_fixture *r = *state;
    replication_stop(&r->copy->s);
    run_for(r, 1);
    server_components_free(&r->home->s);
    keyring_free(r->home->s.keys);
    keyring_free(r->copy->s.keys);
    srv_close((void **)&r->copy);
    srv_close((void **)&r->home);
    free(r);
    return 0;
}

static void replicate_for(struct regions_fixture *r, int seconds)
{
    replication_start(&r->copy->s);
    run_for(r, seconds);
}

static bool has_copy(struct regions_fixture *r, enum state_table table, const char *name)
{
    return state_get_named(fx_snap(r->copy->f), table, name);
}

static struct replication_stats stats_of(struct regions_fixture *r, const char *kind)
{
    struct replication_stats all[OBJECT_KINDS_MAX];
    size_t i = 0;
    replication_stats(r->copy->s.replicator, all);
    while (!streq(all[i].kind, kind))
        i++;
    return all[i];
}

static void put_one_of_each_named_kind(struct srv *x, const char *name)
{
    PUT(x, TABLE_NAMESPACES, namespace, .name = name);
    PUT(x, TABLE_NODE_POOLS, node_pool, .name = name);
    PUT(x, TABLE_ACL_POLICIES, acl_policy, .name = name);
    PUT(x, TABLE_QUOTAS, quota, .name = name);
}

static void add_node_of_pool(struct srv *x, const char *pool)
{
    struct node *n = fx_node(x->f, 1);
    n->node_pool = pool;
    x->f->index = x->v.index;
    fx_add_node(x->f, n);
    x->v.index = x->f->index;
}

static void a_pool_that_a_node_has_made_does_not_stop_the_others(void **state)
{
    struct regions_fixture *r = *state;
    add_node_of_pool(r->copy, "gpu");
    PUT(r->copy, TABLE_NODE_POOLS, node_pool, .name = "old");
    PUT(r->home, TABLE_NODE_POOLS, node_pool, .name = "new");
    replicate_for(r, 1);
    assert_true(has_copy(r, TABLE_NODE_POOLS, "gpu") && has_copy(r, TABLE_NODE_POOLS, "new"));
    assert_false(has_copy(r, TABLE_NODE_POOLS, "old"));
    replicate_for(r, 100);
    assert_true(stats_of(r, "node_pools").is_healthy);
    assert_int_equal(stats_of(r, "node_pools").postponed, 1);
    assert_in_range(r->copy->v.now - stats_of(r, "node_pools").last_success, 0, 35 * NSEC_SEC);
    assert_int_equal(log_lines, 1);
    PUT(r->home, TABLE_NODE_POOLS, node_pool, .name = "gpu");
    replicate_for(r, 1);
    assert_int_equal(stats_of(r, "node_pools").postponed, 0);
    assert_int_equal(log_lines, 2);
}

static void a_filtered_list_deletes_nothing(void **state)
{
    struct regions_fixture *r = *state;
    put_one_of_each_named_kind(r->home, "kept");
    put_one_of_each_named_kind(r->copy, "kept");
    OPTIONS(r->copy->s)->replication_token = NULL;
    const uint64_t before = r->copy->v.index;
    replicate_for(r, 25);
    assert_int_equal(r->copy->v.index, before);
    assert_false(stats_of(r, "namespaces").is_healthy);
    assert_int_equal(log_lines, REPLICATED_KINDS);
    OPTIONS(r->copy->s)->replication_token = arena_strdup(r->copy->f->a, UUID_Z(&r->secret));
    replicate_for(r, 11);
    assert_true(stats_of(r, "namespaces").is_healthy);
    assert_int_equal(log_lines, 2 * REPLICATED_KINDS);
}

/* Its servers were lost, and their snapshot is still to be restored. */
static void an_authoritative_region_that_has_no_state_deletes_nothing(void **state)
{
    struct regions_fixture *r = *state;
    OPTIONS(r->home->s)->acl = OPTIONS(r->copy->s)->acl = false;
    put_one_of_each_named_kind(r->copy, "kept");
    const uint64_t before = r->copy->v.index;
    replicate_for(r, 2);
    assert_int_equal(r->copy->v.index, before);
}

static bool has_token(struct srv *x, int number)
{
    const struct uuid id = fx_id('t', number);
    return state_get_token(fx_snap(x->f), &id);
}

static void put_global_token(struct srv *x, int number, struct uuid secret)
{
    CHANGE(x, state_upsert_object, TABLE_ACL_TOKENS,
           &(struct acl_token){.accessor_id = fx_id('t', number),
                               .secret_id = secret,
                               .type = "management",
                               .global = true});
}

/* The recovery begins with `acl bootstrap`, which can make the replication token valid again. */
static void a_freshly_bootstrapped_region_removes_no_permissions(void **state)
{
    struct regions_fixture *r = *state;
    const struct uuid first = fx_id('t', 1);
    CHANGE(r->home, state_delete_object, TABLE_ACL_TOKENS, (struct object_key){.id = first});
    put_global_token(r->home, 2, r->secret);
    put_global_token(r->copy, 1, r->secret);
    put_global_token(r->copy, 3, fx_id('s', 3));
    put_one_of_each_named_kind(r->copy, "kept");
    replicate_for(r, 2);
    assert_true(has_copy(r, TABLE_ACL_POLICIES, "kept"));
    assert_true(has_token(r->copy, 2) && has_token(r->copy, 3));
    assert_int_equal(stats_of(r, "global_tokens").postponed, 1);

    put_global_token(r->home, 4, fx_id('s', 4));
    replicate_for(r, 35);
    assert_false(has_copy(r, TABLE_ACL_POLICIES, "kept"));
    assert_false(has_token(r->copy, 3));
}

static void the_last_but_one_token_is_revoked_everywhere(void **state)
{
    struct regions_fixture *r = *state;
    const struct uuid revoked = fx_id('t', 2);
    put_global_token(r->home, 2, fx_id('s', 2));
    replicate_for(r, 1);
    assert_true(has_token(r->copy, 2));
    CHANGE(r->home, state_delete_object, TABLE_ACL_TOKENS, (struct object_key){.id = revoked});
    replicate_for(r, 1);
    assert_false(has_token(r->copy, 2));
}

static void a_namespace_follows_soon_after_the_quota_that_it_names(void **state)
{
    struct regions_fixture *r = *state;
    PUT(r->home, TABLE_QUOTAS, quota, .name = "few");
    PUT(r->home, TABLE_NAMESPACES, namespace, .name = "team", .quota = "few");
    replicate_for(r, 3);
    assert_true(has_copy(r, TABLE_NAMESPACES, "team"));
}

static void add_node_before_deletion(void *ctx, const struct command *c)
{
    struct srv *x = ctx;
    if (c->type != CMD_NODE_POOLS || !c->objects.deleted.names.n)
        return;
    x->v.before = NULL;
    add_node_of_pool(x, "raced");
}

static void an_entry_that_the_state_machine_refuses_is_repeated_without_the_cause(void **state)
{
    struct regions_fixture *r = *state;
    PUT(r->home, TABLE_NODE_POOLS, node_pool, .name = "new");
    PUT(r->copy, TABLE_NODE_POOLS, node_pool, .name = "raced");
    PUT(r->copy, TABLE_NODE_POOLS, node_pool, .name = "old");
    r->copy->v.before = add_node_before_deletion;
    r->copy->v.ctx = r->copy;
    replicate_for(r, 3);
    assert_true(has_copy(r, TABLE_NODE_POOLS, "raced"));
    assert_false(has_copy(r, TABLE_NODE_POOLS, "old"));
}

static void spoil_namespace(void *ctx, const struct command *c)
{
    if (c->type == CMD_NAMESPACES)
        OBJS_FOR (struct namespace, n, c->objects.stored)
            n->quota = streq(n->name, "spoiled") ? "missing" : NULL;
}

static void a_refusal_that_the_leader_cannot_foresee_affects_one_object(void **state)
{
    struct regions_fixture *r = *state;
    PUT(r->home, TABLE_NAMESPACES, namespace, .name = "spoiled");
    PUT(r->home, TABLE_NAMESPACES, namespace, .name = "team");
    r->copy->v.before = spoil_namespace;
    replicate_for(r, 60);
    assert_true(has_copy(r, TABLE_NAMESPACES, "team"));
    assert_int_equal(stats_of(r, "namespaces").postponed, 1);
    assert_int_equal(log_lines, 1);
    assert_in_range(r->copy->v.index, 0, 12); /* The retries back off. */
}

/* This region has no root key with which it could encrypt the secret. */
static void an_auth_method_that_cannot_be_sealed_does_not_stop_the_others(void **state)
{
    struct regions_fixture *r = *state;
    struct auth_config secret = {.client_secret = "hidden"}, plain = {0};
    CHANGE(r->home, state_upsert_object, TABLE_AUTH_METHODS,
           &(struct auth_method){"a", .config = &secret});
    CHANGE(r->home, state_upsert_object, TABLE_AUTH_METHODS,
           &(struct auth_method){"b", .config = &plain});
    CHANGE(r->copy, state_upsert_object, TABLE_AUTH_METHODS,
           &(struct auth_method){"revoked", .config = &plain});
    replicate_for(r, 1);
    const struct snap *snap = fx_snap(r->copy->f);
    assert_null(state_get_auth_method(snap, "revoked"));
    assert_null(state_get_auth_method(snap, "a"));
    assert_non_null(state_get_auth_method(snap, "b"));
}

static void objects_that_older_servers_cannot_read_wait_for_the_upgrade(void **state)
{
    struct regions_fixture *r = *state;
    PUT(r->home, TABLE_QUOTAS, quota, .name = "few");
    PUT(r->home, TABLE_NAMESPACES, namespace, .name = "plain");
    PUT(r->home, TABLE_NAMESPACES, namespace, .name = "ruled",
        .node_pools = &(struct namespace_pools){.preset = "default"});
    r->copy->v.env.command_version = 4;
    replicate_for(r, 1);
    assert_true(has_copy(r, TABLE_NAMESPACES, "plain"));
    assert_false(has_copy(r, TABLE_QUOTAS, "few") || has_copy(r, TABLE_NAMESPACES, "ruled"));
    r->copy->v.env.command_version = COMMAND_VERSION;
    replicate_for(r, 5);
    assert_true(has_copy(r, TABLE_QUOTAS, "few") && has_copy(r, TABLE_NAMESPACES, "ruled"));
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, open_regions, close_regions)
    const struct CMUnitTest tests[] = {
        T(a_pool_that_a_node_has_made_does_not_stop_the_others),
        T(a_filtered_list_deletes_nothing),
        T(a_refusal_that_the_leader_cannot_foresee_affects_one_object),
        T(an_authoritative_region_that_has_no_state_deletes_nothing),
        T(a_freshly_bootstrapped_region_removes_no_permissions),
        T(the_last_but_one_token_is_revoked_everywhere),
        T(a_namespace_follows_soon_after_the_quota_that_it_names),
        T(an_entry_that_the_state_machine_refuses_is_repeated_without_the_cause),
        T(an_auth_method_that_cannot_be_sealed_does_not_stop_the_others),
        T(objects_that_older_servers_cannot_read_wait_for_the_upgrade),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
