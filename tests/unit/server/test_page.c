// SPDX-License-Identifier: Apache-2.0
/* Lists with a filter, page by page, in either order. */
#include "rpc/messages_object.h"
#include "rpc/messages_stub.h"
#include "server/endpoints.h"
#include "tests/unit/server/served.h"
#include "tests/unit/cmocka_all.h"

static int open_srv(void **state)
{
    struct srv *x = srv_open();
    rpc_register_endpoint(x->rpc, &job_endpoint, &x->s);
    rpc_register_endpoint(x->rpc, &eval_endpoint, &x->s);
    rpc_register_endpoint(x->rpc, &node_endpoint, &x->s);
    rpc_register_endpoint(x->rpc, &object_endpoint, &x->s);
    *state = x;
    return 0;
}

static const char *name_in(const struct rpc_call *call, const void *o)
{
    if (streq(call->method->name, "Eval.List"))
        return ((const struct evaluation *)o)->job_id;
    if (streq(call->method->name, "Node.List"))
        return ((const struct node_stub *)o)->name;
    return *(const char *const *)o; /* a job's id, a pool's name */
}

static void answered(struct rpc_call *call)
{
    struct srv *x = call->ctx;
    size_t n = 0;
    x->code = call->code;
    snprintf(x->text, sizeof(x->text), "%s", call->err.text);
    if (!call->code) {
        x->index = rpc_meta_of(call)->index;
        snprintf(x->next, sizeof(x->next), "%s", nonull(rpc_meta_of(call)->next_token));
        OBJS_FOR (const void, o, ((struct object_list_reply *)call->reply)->objects)
            n += (size_t)snprintf(x->text + n, sizeof(x->text) - n, "%s ", name_in(call, o));
    }
    rpc_call_free(call);
}

static void list(struct srv *x, const char *method, const char *filter, int64_t per_page,
                 const char *token, bool reverse)
{
    struct rpc_call *call = rpc_call_new(x->rpc, method);
    struct rpc_common *c = rpc_common_of(call);
    c->ns = "default";
    c->filter = filter;
    c->per_page = per_page;
    c->next_token = arena_strdup(call->arena, token);
    c->reverse = reverse;
    call->done = answered;
    call->ctx = x;
    rpc_invoke(x->rpc, call);
}

/* Evaluation IDs decrease over time, so that the sort orders cannot coincide. */
static void add_jobs(struct srv *x)
{
    fx_add_job(x->f, fx_job(x->f, "c", 1), 4);
    fx_add_job(x->f, fx_job(x->f, "a", 2), 3);
    fx_add_job(x->f, fx_job(x->f, "d", 3), 2);
    fx_add_job(x->f, fx_job(x->f, "b", 4), 1);
}

static void jobs_come_by_name_and_evaluations_by_age(void **state)
{
    struct srv *x = *state;
    add_jobs(x);
    list(x, "Job.List", NULL, 0, NULL, false);
    assert_string_equal(x->text, "a b c d ");
    assert_string_equal(x->next, "");
    list(x, "Job.List", NULL, 0, NULL, true);
    assert_string_equal(x->text, "d c b a ");
    list(x, "Eval.List", NULL, 0, NULL, false);
    assert_string_equal(x->text, "c a d b ");
    list(x, "Eval.List", NULL, 0, NULL, true);
    assert_string_equal(x->text, "b d a c ");
}

static void each_page_names_the_next(void **state)
{
    struct srv *x = *state;
    char second[37];
    struct uuid id = fx_id(0, 0);
    add_jobs(x);
    list(x, "Job.List", NULL, 3, NULL, false);
    assert_string_equal(x->text, "a b c ");
    assert_string_equal(x->next, "default.d");
    list(x, "Job.List", NULL, 3, x->next, false);
    assert_string_equal(x->text, "d ");
    assert_string_equal(x->next, "");
    list(x, "Eval.List", NULL, 2, NULL, false);
    assert_string_equal(x->text, "c a ");
    assert_true(has_prefix(x->next, "3."));
    snprintf(second, sizeof(second), "%s", x->next + 2);
    assert_int_equal(uuid_parse(str_of(second), &id), 0);
    list(x, "Eval.List", NULL, 2, x->next, false);
    assert_string_equal(x->text, "d b ");
    list(x, "Eval.List", NULL, 3, "3.", true);
    assert_string_equal(x->text, "a c "); /* the older entries */
}

static void what_changed_last_comes_first(void **state)
{
    struct srv *x = *state;
    add_jobs(x);
    list(x, "Job.Statuses", NULL, 3, NULL, false);
    assert_string_equal(x->text, "b d a ");
    /* The token is a number, because programs calculate with it. */
    list(x, "Job.Statuses", NULL, 3, x->next, false);
    assert_string_equal(x->text, "c ");
    assert_string_equal(x->next, "");
    list(x, "Job.Statuses", NULL, 0, NULL, true);
    assert_string_equal(x->text, "c a d b ");
    list(x, "Job.Statuses", "ID != \"a\"", 0, NULL, false);
    assert_string_equal(x->text, "b d c ");
}

static void a_number_is_the_token_unless_the_page_ends_among_equals(void **state)
{
    struct srv *x = *state;
    fx_add_job(x->f, fx_job(x->f, "old", 1), 1);
    state_begin(x->f->st, ++x->f->index, CMD_NONE);
    state_upsert_job(x->f->st, fx_job(x->f, "a", 1), JOB_NEW_VERSION);
    state_upsert_job(x->f->st, fx_job(x->f, "b", 1), JOB_NEW_VERSION);
    state_commit(x->f->st);
    list(x, "Job.Statuses", NULL, 1, NULL, false);
    assert_string_equal(x->next, "2.default.a");
    list(x, "Job.Statuses", NULL, 2, "2", false);
    assert_string_equal(x->text, "b a ");
    assert_string_equal(x->next, "1");
}

/* A comparison as strings would give a different order. */
static void tokens_of_age_are_compared_as_numbers(void **state)
{
    struct srv *x = *state;
    fx_add_job(x->f, fx_job(x->f, "old", 1), 2);
    x->f->index = 11;
    fx_add_job(x->f, fx_job(x->f, "new", 1), 1);
    list(x, "Eval.List", NULL, 0, "2.", false);
    assert_string_equal(x->text, "new ");
}

static void a_filter_sees_what_is_stored_and_pages_count_what_it_lets_through(void **state)
{
    struct srv *x = *state;
    add_jobs(x);
    fx_add_node(x->f, fx_node(x->f, 1));
    list(x, "Job.List", "any TaskGroups as g { g.Count != 2 }", 2, NULL, false);
    assert_string_equal(x->text, "b c ");
    list(x, "Job.List", "any TaskGroups as g { g.Count != 2 }", 2, x->next, false);
    assert_string_equal(x->text, "d ");
    list(x, "Eval.List", "JobID matches \"^[ab]$\"", 0, NULL, false);
    assert_string_equal(x->text, "a b ");
    list(x, "Node.List", "Status == down", 0, NULL, false);
    assert_string_equal(x->text, "");
    list(x, "NodePool.List", "Name == all", 0, NULL, false);
    assert_string_equal(x->text, "all ");
}

static void what_is_no_filter_is_refused_without_any_object(void **state)
{
    struct srv *x = *state;
    list(x, "Job.List", "ID = a", 0, NULL, false);
    assert_int_equal(x->code, 400);
    assert_non_null(strstr(x->text, "failed to read filter expression: 1:4 (3): "));
    list(x, "Node.List", "Statu == down", 0, NULL, false);
    assert_int_equal(x->code, 400);
    assert_non_null(strstr(x->text, "did you mean \"Status\"?"));
}

static void only_what_was_never_written_has_index_0(void **state)
{
    struct srv *x = *state;
    list(x, "Eval.List", NULL, 0, NULL, false);
    assert_int_equal(x->index, 0);
    list(x, "NodePool.List", NULL, 0, NULL, false);
    assert_int_equal(x->index, 1);
    x->f->index = 7;
    add_jobs(x);
    list(x, "Eval.List", "JobID == x", 0, NULL, false);
    assert_string_equal(x->text, "");
    assert_int_equal(x->index, 11);
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, open_srv, srv_close)
    const struct CMUnitTest tests[] = {
        T(jobs_come_by_name_and_evaluations_by_age),
        T(each_page_names_the_next),
        T(what_changed_last_comes_first),
        T(a_number_is_the_token_unless_the_page_ends_among_equals),
        T(tokens_of_age_are_compared_as_numbers),
        T(a_filter_sees_what_is_stored_and_pages_count_what_it_lets_through),
        T(what_is_no_filter_is_refused_without_any_object),
        T(only_what_was_never_written_has_index_0),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
