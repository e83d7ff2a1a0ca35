// SPDX-License-Identifier: Apache-2.0
/* Tests the log entries for auth methods and binding rules, and the references between them. */
#include "rpc/messages_login.h"
#include "server/access/provider_cache.h"
#include "server/access/pending_logins.h"
#include "server/endpoints.h"
#include "tests/unit/cmocka_all.h"
#include "tests/unit/server/served.h"

static struct auth_method *method(struct fx *f, const char *name, bool is_default)
{
    struct auth_method *m = model_new(&auth_method_schema, f->a);
    m->name = name;
    m->type = "JWT";
    m->is_default = is_default;
    return m;
}

static int put_method(struct fx *f, const char *name, bool is_default)
{
    struct command *c = fx_command(f, CMD_ACCESS);
    objs_add(f->a, &c->access.methods, method(f, name, is_default));
    return fx_apply(f, c)->code;
}

static int put_rule(struct fx *f, unsigned n, const char *method_name)
{
    struct command *c = fx_command(f, CMD_ACCESS);
    struct binding_rule *r = model_new(&binding_rule_schema, f->a);
    r->id = fx_id('r', n);
    r->method = method_name;
    objs_add(f->a, &c->access.rules, r);
    return fx_apply(f, c)->code;
}

static bool has_rule(struct fx *f, unsigned n)
{
    struct uuid id = fx_id('r', n);
    return state_get_binding_rule(fx_snap(f), &id);
}

static int delete_method(struct fx *f, const char *name)
{
    struct command *c = fx_command(f, CMD_ACCESS);
    strs_add(f->a, &c->access.dead_methods, name);
    return fx_apply(f, c)->code;
}

static void one_method_is_the_default(void **state)
{
    struct fx *f = *state;
    assert_int_equal(put_method(f, "a", true), 0);
    assert_int_equal(put_method(f, "b", true), 400);
    assert_string_equal(f->r->err.text, "default method already exists: a");
    assert_null(state_get_auth_method(fx_snap(f), "b"));
    assert_int_equal(put_method(f, "b", false), 0);
    assert_int_equal(put_method(f, "a", true), 0);
    assert_int_equal(put_method(f, "a", false), 0);
    assert_int_equal(put_method(f, "b", true), 0);
}

static void a_rule_comes_after_its_method_and_goes_with_it(void **state)
{
    struct fx *f = *state;
    assert_int_equal(put_rule(f, 1, "a"), 400);
    assert_string_equal(f->r->err.text, "ACL auth method a not found");
    put_method(f, "a", false);
    put_method(f, "b", false);
    assert_int_equal(put_rule(f, 1, "a"), 0);
    assert_int_equal(put_rule(f, 2, "b"), 0);
    assert_int_equal(delete_method(f, "a"), 0);
    assert_true(!has_rule(f, 1) && has_rule(f, 2));
    assert_int_equal(delete_method(f, "a"), 404);
}

static void a_copy_may_come_in_any_order(void **state)
{
    struct fx *f = *state;
    struct command *c = fx_command(f, CMD_ACCESS);
    struct binding_rule *r = model_new(&binding_rule_schema, f->a);
    r->id = fx_id('r', 1);
    r->method = "later";
    c->access.copied = true;
    objs_add(f->a, &c->access.rules, r);
    assert_int_equal(fx_apply(f, c)->code, 0);
    assert_true(has_rule(f, 1));
}

static void note_answer_cb(struct rpc_call *call)
{
    *(struct err *)call->ctx = call->err;
    rpc_call_free(call);
}

static void a_copied_method_without_a_configuration_refuses_logins(void **state)
{
    struct srv *x = *state = srv_open();
    struct err err = {0};
    OPTIONS(x->s)->acl = true;
    rpc_register_endpoint(x->rpc, &auth_endpoint, &x->s);
    assert_int_equal(put_method(x->f, "bare", false), 0);
    struct rpc_call *call = rpc_call_new(x->rpc, "ACL.Login");
    struct login_args *args = call->args;
    args->method = "bare";
    args->token = "eyJhbGciOiJub25lIn0.e30.AA";
    call->done = note_answer_cb;
    call->ctx = &err;
    rpc_invoke(x->rpc, call);
    assert_non_null(strstr(err.text, "has no configuration"));
}

static void a_key_set_is_cached_and_fetched_again_when_a_key_is_missing(void **state)
{
    struct provider_cache d;
    provider_cache_init(&d);
    assert_null(provider_cache_find(&d, "u", "", NOW));
    provider_cache_put(&d, "u", NULL, str_of("one"), NOW);
    assert_true(str_eqz(*provider_cache_find(&d, "u", "", NOW + 5 * NSEC_MIN), "one"));
    assert_null(provider_cache_find(&d, "u", "another ca", NOW));
    assert_false(provider_cache_evict(&d, "u", "", NOW + NSEC_SEC)); /* too recent to evict */
    assert_true(provider_cache_evict(&d, "u", "", NOW + 10 * NSEC_SEC));
    assert_false(provider_cache_evict(&d, "u", "", NOW + 10 * NSEC_SEC));
    provider_cache_put(&d, "u", "", str_of("two"), NOW);
    provider_cache_put(&d, "u", "", str_of("three"), NOW);
    assert_true(str_eqz(*provider_cache_find(&d, "u", "", NOW), "three"));
    assert_null(provider_cache_find(&d, "u", "", NOW + 5 * NSEC_MIN + 1));
    for (unsigned i = 0; i < 1000; i++) {
        struct uuid id = fx_id('d', i);
        provider_cache_put(&d, UUID_Z(&id), "", str_of("x"), NOW);
    }
    assert_true(d.n <= 64);
    provider_cache_free(&d);
}

static void a_browser_may_come_back_for_five_minutes(void **state)
{
    struct pending_logins l;
    pending_logins_init(&l);
    const struct pending_login *a = pending_logins_add(&l, "corp", "n1", "http://x", true, NOW);
    const struct pending_login *b =
        pending_logins_add(&l, "corp", "n2", "http://x", false, NOW + NSEC_MIN);
    assert_true(strlen(a->r.verifier) >= 43 && !b->r.verifier); /* RFC 7636 */
    assert_string_not_equal(a->r.state, b->r.state);
    assert_ptr_equal(pending_logins_find(&l, "n1", NOW + NSEC_MIN), a);
    assert_null(pending_logins_find(&l, "n3", NOW + NSEC_MIN));
    assert_null(pending_logins_find(&l, "n1", NOW + 5 * NSEC_MIN));
    assert_int_equal(l.n, 1);
    pending_logins_free(&l);
}

int main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, fx_setup, fx_teardown)
    const struct CMUnitTest tests[] = {
        T(one_method_is_the_default),
        T(a_rule_comes_after_its_method_and_goes_with_it),
        T(a_copy_may_come_in_any_order),
        cmocka_unit_test_teardown(a_copied_method_without_a_configuration_refuses_logins,
                                  srv_close),
        cmocka_unit_test(a_browser_may_come_back_for_five_minutes),
        cmocka_unit_test(a_key_set_is_cached_and_fetched_again_when_a_key_is_missing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
