// SPDX-License-Identifier: Apache-2.0
/* Deletion and garbage collection respect what refers to an object. */
#include "rpc/messages_access.h"
#include "rpc/messages_keyring.h"
#include "rpc/messages_object.h"
#include "rpc/messages_statuses.h"
#include "server/controllers/garbage.h"
#include "server/endpoints.h"
#include "tests/unit/server/served.h"
#include "tests/unit/cmocka_all.h"

static int open_srv(void **state)
{
    struct srv *x = *state = srv_open();
#define REGISTER(subject) rpc_register_endpoint(x->rpc, &subject##_endpoint, &x->s)
    REGISTER(object), REGISTER(job), REGISTER(token), REGISTER(role), REGISTER(keyring);
    OPTIONS(x->s)->acl = true;
    OPTIONS(x->s)->region = "eu";
    return 0;
}

static struct state *begin(struct srv *x)
{
    state_begin(x->f->st, x->f->index = ++x->v.index, CMD_NONE);
    state_note_entry_version(x->f->st, COMMAND_VERSION);
    return x->f->st;
}

#define CHANGE(x, function, ...)                                                                   \
    (assert_int_equal(function(begin(x), __VA_ARGS__), 0), state_commit((x)->f->st))
#define PUT(x, TABLE, type, ...) CHANGE(x, state_upsert_object, TABLE, &(struct type){__VA_ARGS__})

static void ignore(struct rpc_call *call)
{
}

/* Returns a copy of the reply, or NULL with the error in `x`. */
static void *invoke(struct srv *x, struct rpc_call *call)
{
    call->done = ignore;
    rpc_invoke(x->rpc, call);
    venv_settle(&x->v);
    x->f->index = x->v.index;
    x->code = call->code;
    snprintf(x->text, sizeof(x->text), "%s", call->err.text);
    void *reply = call->code ? NULL : model_copy(call->method->reply, x->f->a, call->reply);
    rpc_call_free(call);
    return reply;
}

static int apply_in_format(struct srv *x, struct command *c, uint8_t format)
{
    struct fsm_result *result;
    c->version = format;
    fsm_apply(x->f->st, x->f->index = ++x->v.index, c, &result);
    const int code = result->code;
    free(result);
    return code;
}

static int delete_named(struct srv *x, const char *method, const char *name)
{
    struct rpc_call *call = rpc_call_new(x->rpc, method);
    strs_add(call->arena, &((struct object_keys_args *)call->args)->keys.names, name);
    invoke(x, call);
    return x->code;
}

/* A job with a finished evaluation and no allocations is dead. */
static void set_eval_status(struct srv *x, const struct job *j, int32_t status)
{
    struct evaluation *e = fx_eval(x->f, (unsigned char)j->id[strlen(j->id) - 1], j->id);
    e->ns = j->ns;
    e->status = status;
    CHANGE(x, state_upsert_eval, e);
}

static struct job *put_stopped_job(struct srv *x, const char *ns)
{
    struct job *j = fx_job(x->f, "web", 1);
    j->ns = ns;
    CHANGE(x, state_upsert_job, j, JOB_NEW_VERSION);
    j->stop = true;
    CHANGE(x, state_upsert_job, j, JOB_NEW_VERSION);
    set_eval_status(x, j, EVAL_COMPLETE);
    return j;
}

static void tag_first_version(struct srv *x, const struct job *j, const struct version_tag *tag)
{
    const struct job *first = state_get_job_version(fx_snap(x->f), j->ns, j->id, 0);
    CHANGE(x, state_tag_job_version, first, tag);
}

/* --- namespaces and node pools --- */

static void a_variable_that_arrives_just_before_the_deletion_keeps_its_namespace(void **state)
{
    struct srv *x = *state;
    struct command *c = fx_command(x->f, CMD_NAMESPACES);
    strs_add(x->f->a, &c->objects.deleted.names, "t");
    PUT(x, TABLE_NAMESPACES, namespace, .name = "t");
    CHANGE(x, state_upsert_variable, &(struct variable){.ns = "t", .path = "db"});
    assert_int_equal(apply_in_format(x, c, 6), 409);
    x->v.env.command_version = 5; /* The leader checks it beside older servers, too. */
    assert_int_equal(delete_named(x, "Namespace.DeleteNamespaces", "t"), 409);
    assert_int_equal(apply_in_format(x, c, 5), 0);
}

static void a_tagged_version_keeps_its_namespace(void **state)
{
    struct srv *x = *state;
    PUT(x, TABLE_NAMESPACES, namespace, .name = "t");
    const struct job *j = put_stopped_job(x, "t");
    tag_first_version(x, j, &(struct version_tag){.name = "good"});
    assert_int_equal(delete_named(x, "Namespace.DeleteNamespaces", "t"), 409);
    assert_non_null(strstr(x->text, "tag \"good\""));
    tag_first_version(x, j, NULL);
    assert_int_equal(delete_named(x, "Namespace.DeleteNamespaces", "t"), 0);
}

static void a_namespace_keeps_its_default_node_pool(void **state)
{
    struct srv *x = *state;
    PUT(x, TABLE_NODE_POOLS, node_pool, .name = "web");
    PUT(x, TABLE_NAMESPACES, namespace, .name = "t",
        .node_pools = &(struct namespace_pools){.preset = "web"});
    assert_int_equal(delete_named(x, "NodePool.DeleteNodePools", "web"), 409);
    assert_string_equal(x->text, "node pool \"web\" is the default of namespace \"t\"");
    assert_int_equal(delete_named(x, "Namespace.DeleteNamespaces", "t"), 0);
    assert_int_equal(delete_named(x, "NodePool.DeleteNodePools", "web"), 0);
}

/* --- jobs --- */

static struct job *put_parent(struct srv *x, bool stop)
{
    struct job *j = fx_job(x->f, "p", 1);
    j->type = JOB_BATCH;
    j->parameterized = model_new(&parameterized_schema, x->f->a);
    j->stop = stop;
    CHANGE(x, state_upsert_job, j, JOB_NEW_VERSION);
    return j;
}

static struct job *put_run(struct srv *x, const struct job *parent, const char *id)
{
    struct job *j = job_child(x->f->a, parent, id, &(struct dispatch){0});
    CHANGE(x, state_upsert_job, j, JOB_NEW_VERSION);
    set_eval_status(x, j, EVAL_BLOCKED);
    return j;
}

static struct garbage find_garbage(struct srv *x)
{
    struct garbage g;
    const struct garbage_options all = {.max_ended = 1000, .max_ended_bytes = SIZE_MAX};
    assert_int_equal(garbage_find(x->f->a, fx_snap(x->f), &all, NOW, &g), 0);
    return g;
}

static void a_stopped_parent_is_collected_only_after_its_runs_have_ended(void **state)
{
    struct srv *x = *state;
    const struct job *run = put_run(x, put_parent(x, false), "p/dispatch-1");
    put_parent(x, true);
    assert_int_equal(find_garbage(x).jobs.n, 0);
    set_eval_status(x, run, EVAL_COMPLETE);
    assert_int_equal(find_garbage(x).jobs.n, 2);
}

static void a_tag_that_arrives_during_a_collection_keeps_its_job(void **state)
{
    struct srv *x = *state;
    const struct job *j = put_stopped_job(x, "default");
    struct command *c = fx_command(x->f, CMD_REAP);
    c->reap.jobs = find_garbage(x).jobs;
    c->reap.seen_index = x->v.index;
    tag_first_version(x, j, &(struct version_tag){.name = "good"});
    apply_in_format(x, c, 6);
    assert_non_null(state_get_job(fx_snap(x->f), "default", "web"));
    apply_in_format(x, c, 5);
    assert_null(state_get_job(fx_snap(x->f), "default", "web"));
}

static void runs_of_a_purged_parent_do_not_count_for_its_successor(void **state)
{
    struct srv *x = *state;
    const struct job *old = put_run(x, put_parent(x, false), "p/dispatch-1");
    CHANGE(x, state_delete_job, "default", "p");
    put_run(x, put_parent(x, false), "p/dispatch-2");
    set_eval_status(x, old, EVAL_COMPLETE);
    for (int recounted = 0; recounted < 2; recounted++) {
        const struct job_summary *s = state_get_job_summary(fx_snap(x->f), "default", "p");
        assert_memory_equal(s->children, &(struct children_summary){.pending = 1},
                            sizeof(*s->children));
        assert_null(s->runs);
        apply_in_format(x, fx_command(x->f, CMD_JOB_SUMMARIES), COMMAND_VERSION);
    }
}

static size_t count_statuses(struct srv *x)
{
    const struct job_statuses_reply *reply = invoke(x, rpc_call_new(x->rpc, "Job.Statuses"));
    return reply->jobs.n;
}

static void runs_of_a_purged_parent_are_listed_by_themselves(void **state)
{
    struct srv *x = *state;
    put_run(x, put_parent(x, false), "p/dispatch-1");
    assert_int_equal(count_statuses(x), 1);
    CHANGE(x, state_delete_job, "default", "p");
    assert_int_equal(count_statuses(x), 1);
    put_parent(x, false);
    assert_int_equal(count_statuses(x), 2);
}

/* --- root keys --- */

static int delete_key(struct srv *x, bool force)
{
    struct rpc_call *call = rpc_call_new(x->rpc, "Keyring.Delete");
    ((struct key_delete_args *)call->args)->id = fx_id('k', 1);
    ((struct key_delete_args *)call->args)->force = force;
    invoke(x, call);
    return x->code;
}

static void a_key_that_signed_for_a_running_allocation_goes_only_by_force(void **state)
{
    struct srv *x = *state;
    struct command *c = fx_command(x->f, CMD_ROOT_KEYS);
    uuids_add(x->f->a, &c->root_keys.deleted, (struct uuid[]){fx_id('k', 1)});
    CHANGE(x, state_upsert_job, fx_job(x->f, "web", 1), JOB_NEW_VERSION);
    CHANGE(x, state_upsert_alloc, fx_alloc(x->f, 1, "web", 1, 0));
    CHANGE(x, state_upsert_root_key,
           &(struct root_key){.id = fx_id('k', 1), .state = ROOT_KEY_INACTIVE});
    assert_int_equal(delete_key(x, false), 400);
    assert_non_null(strstr(x->text, "root key in use"));
    /* The key may have been active when the leader checked it. */
    assert_int_equal(apply_in_format(x, c, 6), 400);
    assert_int_equal(delete_key(x, true), 0);
}

/* --- roles and policies --- */

static struct acl_role *put_role(struct srv *x, const char *name)
{
    struct acl_role *r = model_new(&acl_role_schema, x->f->a);
    struct acl_link *policy = arena_new_of(x->f->a, struct acl_link);
    policy->name = "dev";
    r->id = fx_id('r', 1);
    r->name = name;
    objs_add(x->f->a, &r->policies, policy);
    CHANGE(x, state_upsert_object, TABLE_ACL_ROLES, r);
    return r;
}

static struct acl_token *upsert_token(struct srv *x, const struct acl_token *t)
{
    struct rpc_call *call = rpc_call_new(x->rpc, "ACL.UpsertTokens");
    objs_add(call->arena, &((struct object_upsert_args *)call->args)->objects,
             model_copy(&acl_token_schema, call->arena, t));
    const struct object_list_reply *reply = invoke(x, call);
    return reply ? reply->objects.items[0] : NULL;
}

static struct acl_token *new_token_with_role(struct srv *x, const char *role)
{
    struct acl_token t = {.type = "client"};
    objs_add(x->f->a, &t.roles, &(struct acl_link){.name = role});
    return upsert_token(x, &t);
}

static struct acl_token *get_token(struct srv *x, const struct acl_token *t)
{
    struct rpc_call *call = rpc_call_new(x->rpc, "ACL.GetToken");
    ((struct object_args *)call->args)->id = t->accessor_id;
    return ((struct object_reply *)invoke(x, call))->object;
}

static void a_token_loses_a_deleted_role_and_can_still_be_updated(void **state)
{
    struct srv *x = *state;
    const struct acl_role *role = put_role(x, "ops");
    const struct acl_token *as_created = new_token_with_role(x, "ops");
    CHANGE(x, state_delete_object, TABLE_ACL_ROLES, (struct object_key){.id = role->id});
    const struct object_list_reply *list = invoke(x, rpc_call_new(x->rpc, "ACL.ListTokens"));
    assert_int_equal(((const struct acl_token *)list->objects.items[0])->roles.n, 0);
    assert_int_equal(get_token(x, as_created)->roles.n, 0);
    assert_non_null(upsert_token(x, as_created));
    assert_non_null(upsert_token(x, get_token(x, as_created)));
    assert_null(new_token_with_role(x, "ops"));
    assert_string_equal(x->text, "cannot find role ops");
}

static void a_token_shows_the_current_name_of_its_role(void **state)
{
    struct srv *x = *state;
    put_role(x, "ops");
    const struct acl_token *t = new_token_with_role(x, "ops");
    put_role(x, "renamed");
    assert_string_equal(((struct acl_link *)get_token(x, t)->roles.items[0])->name, "renamed");
}

static void a_role_that_names_a_deleted_policy_can_still_be_updated(void **state)
{
    struct srv *x = *state;
    struct command *c = fx_command(x->f, CMD_ACCESS);
    struct acl_role *role = put_role(x, "ops");
    objs_add(x->f->a, &c->access.roles, role);
    assert_int_equal(apply_in_format(x, c, 5), 400);
    assert_int_equal(apply_in_format(x, c, 6), 0);
    objs_add(x->f->a, &role->policies, &(struct acl_link){.name = "typo"});
    assert_int_equal(apply_in_format(x, c, 6), 400);
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, open_srv, srv_close)
    const struct CMUnitTest tests[] = {
        T(a_variable_that_arrives_just_before_the_deletion_keeps_its_namespace),
        T(a_tagged_version_keeps_its_namespace),
        T(a_namespace_keeps_its_default_node_pool),
        T(a_stopped_parent_is_collected_only_after_its_runs_have_ended),
        T(a_tag_that_arrives_during_a_collection_keeps_its_job),
        T(runs_of_a_purged_parent_do_not_count_for_its_successor),
        T(runs_of_a_purged_parent_are_listed_by_themselves),
        T(a_key_that_signed_for_a_running_allocation_goes_only_by_force),
        T(a_token_loses_a_deleted_role_and_can_still_be_updated),
        T(a_token_shows_the_current_name_of_its_role),
        T(a_role_that_names_a_deleted_policy_can_still_be_updated),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
