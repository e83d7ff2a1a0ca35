// SPDX-License-Identifier: Apache-2.0
/* Tests the validation of variables, conflicting writes, and the expiry of locks. */
#include "tests/unit/cmocka_all.h"

#include <errno.h>

#include "rpc/messages_variable.h"
#include "server/controllers/locks.h"
#include "server/endpoints.h"
#include "server/variable_rules.h"
#include "tests/unit/server/served.h"

/* --- rules --- */

static struct variable *with(struct fx *f, const char *path, const char *value)
{
    struct variable *v = model_new(&variable_schema, f->a);
    v->ns = "default";
    v->path = path;
    if (value)
        smap_set(f->a, &v->items, "k", value);
    return v;
}

static void paths_are_those_of_nomad(void **state)
{
    struct fx *f = *state;
    static const struct {
        const char *path, *error; /* `error` is NULL for a valid path. */
    } cases[] = {
        {"a/b-c_d~E9", NULL},
        {"nomad/jobs", NULL},
        {"nomad/jobs/web/group/task", NULL},
        {"nomad/job-templates/x", NULL},
        {"nomadic", NULL},
        {"", "variable requires path"},
        {"a b", "invalid path \"a b\""},
        {"a.b", "invalid path \"a.b\""},
        {"nomad", "\"nomad\" is a reserved top-level directory path"},
        {"nomad/other", "only paths at \"nomad/jobs\""},
        {"nomad/job-templates", "\"nomad/job-templates\" is a reserved directory path"},
        {"nomad/job-templates/a/b", "\"nomad/job-templates\" is a reserved directory path"},
    };
    struct uuid id = fx_id('l', 1);
    struct err err;
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        err.text[0] = '\0';
        int r = variable_check(f->a, VARIABLE_SET, with(f, cases[i].path, "v"), &id, &err);
        assert_int_equal(r, cases[i].error ? -EINVAL : 0);
        assert_true(has_prefix(err.text, nonull(cases[i].error)));
    }
    char *longest = arena_alloc(f->a, 130);
    memset(longest, 'a', 129);
    assert_int_equal(variable_check(f->a, VARIABLE_SET, with(f, longest, "v"), &id, &err), -EINVAL);
    longest[128] = '\0';
    assert_int_equal(variable_check(f->a, VARIABLE_SET, with(f, longest, "v"), &id, &err), 0);
}

static void a_variable_holds_64_kib_and_something(void **state)
{
    struct fx *f = *state;
    struct uuid id = fx_id('l', 1);
    struct err err;
    char *text = arena_alloc(f->a, 65537);
    memset(text, 'x', 65536);
    assert_int_equal(variable_check(f->a, VARIABLE_SET, with(f, "a", text), &id, &err), -EINVAL);
    assert_string_equal(err.text, "variables are limited to 64KiB in total size");
    text[65535] = '\0'; /* the key counts */
    assert_int_equal(variable_check(f->a, VARIABLE_SET, with(f, "a", text), &id, &err), 0);
    assert_int_equal(variable_check(f->a, VARIABLE_CAS, with(f, "a", NULL), &id, &err), -EINVAL);
    assert_string_equal(err.text, "empty variables are invalid");
}

static void a_lock_has_an_id_and_times(void **state)
{
    struct fx *f = *state;
    struct uuid id = fx_id('l', 1);
    struct err err;
    struct variable *v = with(f, "a", NULL);
    assert_int_equal(variable_check(f->a, VARIABLE_LOCK, v, &id, &err), 0);
    assert_string_equal(v->lock->id, UUID_Z(&id));
    assert_int_equal(v->lock->ttl, 15 * NSEC_SEC);
    v->lock->ttl = NSEC_SEC;
    assert_int_equal(variable_check(f->a, VARIABLE_LOCK, v, &id, &err), -EINVAL);
    assert_string_equal(err.text, "TTL must be between 10 seconds and 24 hours");
    assert_int_equal(variable_check(f->a, VARIABLE_RELEASE, with(f, "a", NULL), &id, &err),
                     -EINVAL);
    assert_string_equal(err.text, "missing lock information");
}

/* --- apply --- */

static void add_key(struct fx *f, unsigned n, int32_t state)
{
    struct command *c = fx_command(f, CMD_ROOT_KEYS);
    struct root_key *k = model_new(&root_key_schema, f->a);
    k->id = fx_id('k', n);
    k->state = state;
    k->sealed = str_of("sealed");
    objs_add(f->a, &c->root_keys.stored, k);
    assert_int_equal(fx_apply(f, c)->code, 0);
}

static const struct fsm_result *apply(struct fx *f, enum variable_op op, const char *sealed,
                                      uint64_t index, const char *lock)
{
    struct command *c = fx_command(f, CMD_VARIABLE);
    struct variable *v = with(f, "a", NULL);
    v->modify_index = index;
    v->key_id = fx_id('k', 1);
    v->sealed = str_of(sealed);
    if (lock) {
        v->lock = arena_new_of(f->a, struct variable_lock);
        *v->lock = (struct variable_lock){lock, 15 * NSEC_SEC, 15 * NSEC_SEC};
    }
    c->variable.op = op;
    c->variable.object = v;
    return fx_apply(f, c);
}

static const struct variable *stored(struct fx *f)
{
    return state_get_variable(fx_snap(f), "default", "a");
}

static void a_check_index_has_to_fit(void **state)
{
    struct fx *f = *state;
    add_key(f, 1, ROOT_KEY_ACTIVE);
    assert_int_equal(apply(f, VARIABLE_CAS, "1", 7, NULL)->variable, VARIABLE_DIFFERS);
    assert_int_equal(apply(f, VARIABLE_CAS, "1", 0, NULL)->variable, VARIABLE_DONE);
    uint64_t index = stored(f)->modify_index;
    assert_int_equal(apply(f, VARIABLE_CAS, "2", 0, NULL)->variable, VARIABLE_DIFFERS);
    assert_true(str_eqz(stored(f)->sealed, "1"));
    assert_int_equal(apply(f, VARIABLE_CAS, "2", index, NULL)->variable, VARIABLE_DONE);
    assert_true(str_eqz(stored(f)->sealed, "2"));
    assert_int_equal(apply(f, VARIABLE_DELETE_CAS, "", index, NULL)->variable, VARIABLE_DIFFERS);
    assert_int_equal(apply(f, VARIABLE_DELETE, "", 0, NULL)->variable, VARIABLE_DONE);
    assert_null(stored(f));
}

static void only_the_holder_changes_what_is_locked(void **state)
{
    struct fx *f = *state;
    add_key(f, 1, ROOT_KEY_ACTIVE);
    apply(f, VARIABLE_SET, "1", 0, NULL);
    assert_int_equal(apply(f, VARIABLE_LOCK, "", 0, "me")->variable, VARIABLE_DONE);
    assert_true(str_eqz(stored(f)->sealed, "1")); /* Locking preserves the value. */
    assert_int_equal(apply(f, VARIABLE_SET, "2", 0, NULL)->variable, VARIABLE_IS_LOCKED);
    assert_int_equal(apply(f, VARIABLE_LOCK, "2", 0, "other")->variable, VARIABLE_IS_LOCKED);
    assert_int_equal(apply(f, VARIABLE_DELETE, "", 0, NULL)->variable, VARIABLE_IS_LOCKED);
    assert_int_equal(apply(f, VARIABLE_RELEASE, "", 0, "other")->variable, VARIABLE_IS_LOCKED);
    assert_int_equal(apply(f, VARIABLE_SET, "2", 0, "me")->variable, VARIABLE_DONE);
    assert_string_equal(stored(f)->lock->id, "me");
    assert_int_equal(apply(f, VARIABLE_RELEASE, "", 0, "me")->variable, VARIABLE_DONE);
    assert_null(stored(f)->lock);
    assert_true(str_eqz(stored(f)->sealed, "2"));
    assert_int_equal(apply(f, VARIABLE_RELEASE, "", 0, "me")->code, 409);
}

static void one_key_is_active_and_one_that_is_needed_stays(void **state)
{
    struct fx *f = *state;
    struct uuid first = fx_id('k', 1), second = fx_id('k', 2);
    add_key(f, 1, ROOT_KEY_ACTIVE);
    apply(f, VARIABLE_SET, "1", 0, NULL);
    add_key(f, 2, ROOT_KEY_ACTIVE);
    assert_int_equal(state_get_root_key(fx_snap(f), &first)->state, ROOT_KEY_INACTIVE);
    struct command *c = fx_command(f, CMD_ROOT_KEYS);
    uuids_add(f->a, &c->root_keys.deleted, &second);
    assert_int_equal(fx_apply(f, c)->code, 400); /* active */
    c->root_keys.deleted.items[0] = first;
    assert_int_equal(fx_apply(f, c)->code, 400); /* in use */
    c->root_keys.force = true;
    assert_int_equal(fx_apply(f, c)->code, 0);
    /* encrypted with a key that has since been deleted */
    assert_true(apply(f, VARIABLE_SET, "2", 0, NULL)->outdated);
    assert_true(str_eqz(stored(f)->sealed, "1"));
}

/* --- the leader's clock --- */

static bool on_over(void *ctx, const struct variable *v)
{
    ++*(size_t *)ctx;
    return true;
}

static void a_lock_that_is_not_renewed_is_free_after_its_delay(void **state)
{
    struct fx *f = *state;
    struct venv v;
    size_t over = 0;
    add_key(f, 1, ROOT_KEY_ACTIVE);
    venv_init(&v, 1, NOW, f->st, f->index);
    struct locks *l = locks_new(&v.env, f->st, on_over, &over);
    locks_start(l, fx_snap(f));
    apply(f, VARIABLE_LOCK, "1", 0, "me");
    venv_run(&v, NOW + 14 * NSEC_SEC);
    assert_true(locks_renew(l, stored(f)));
    venv_run(&v, NOW + 28 * NSEC_SEC);
    assert_true(locks_renew(l, stored(f)));
    venv_run(&v, NOW + 44 * NSEC_SEC);
    assert_false(locks_renew(l, stored(f))); /* lost */
    venv_run(&v, NOW + 57 * NSEC_SEC);
    assert_int_equal(over, 0);
    venv_run(&v, NOW + 59 * NSEC_SEC);
    assert_int_equal(over, 1);
    apply(f, VARIABLE_RELEASE, "", 0, "me");
    locks_stop(l);
    locks_free(l);
    assert_int_equal(v.timers.heap.n, 0);
    venv_free(&v);
}

static int leadership_result;

static int confirm_leadership(struct server_env *env, void (*cb)(void *ctx, int r), void *ctx)
{
    cb(ctx, leadership_result);
    return 0;
}

static void store_code(struct rpc_call *call)
{
    *(int *)call->ctx = call->code;
    rpc_call_free(call);
}

static int renew_lock(struct srv *x)
{
    const struct variable_renew_args args = {.c.ns = "default", .path = "a", .lock_id = "me"};
    struct rpc_call *call = rpc_call_new(x->rpc, "Variables.RenewLock");
    call->args = model_copy(call->method->args, call->arena, &args);
    call->done = store_code;
    call->ctx = &x->code;
    x->code = -1;
    rpc_invoke(x->rpc, call);
    srv_run_loop(x);
    return x->code;
}

/* Its successor's timer for the lock has started earlier, and would expire before the holder's. */
static void a_deposed_leader_does_not_confirm_a_renewal(void **state)
{
    struct srv *x = *state = srv_open();
    size_t over = 0;
    rpc_register_endpoint(x->rpc, &variable_endpoint, &x->s);
    x->v.env.confirm = confirm_leadership;
    add_key(x->f, 1, ROOT_KEY_ACTIVE);
    apply(x->f, VARIABLE_LOCK, "1", 0, "me");
    x->s.locks = locks_new(&x->v.env, x->f->st, on_over, &over);
    locks_start(x->s.locks, fx_snap(x->f));
    const int as_leader = renew_lock(x);
    leadership_result = -ECANCELED;
    const int as_deposed = renew_lock(x);
    locks_stop(x->s.locks);
    locks_free(x->s.locks);
    assert_int_equal(as_leader, 0);
    assert_int_equal(as_deposed, 500);
}

/* --- quotas --- */

static void put_named(struct fx *f, enum command_type type, void *object)
{
    struct command *c = fx_command(f, type);
    objs_add(f->a, &c->objects.stored, object);
    assert_int_equal(fx_apply(f, c)->code, 0);
}

static void limit_to(struct fx *f, const char *quota, int64_t mb)
{
    struct quota_storage storage = {.variables_mb = mb};
    struct quota_resources r = {.storage = &storage};
    struct quota_limit l = {.region = "global", .region_limit = &r};
    void *limits[] = {&l};
    put_named(f, CMD_QUOTAS, &(struct quota){.name = quota, .limits = {limits, 1}});
}

static void give(struct fx *f, const char *ns, const char *quota)
{
    put_named(f, CMD_NAMESPACES, &(struct namespace){.name = ns, .quota = quota});
}

/* Writes a variable of that size, or deletes it if the size is 0. Returns 0 or the error code. */
static int put_sized(struct fx *f, const char *ns, const char *path, size_t size)
{
    struct command *c = fx_command(f, CMD_VARIABLE);
    struct variable *v = with(f, path, NULL);
    v->ns = ns;
    v->key_id = fx_id('k', 1);
    v->sealed = str_n(arena_calloc(f->a, size + 1, 1), size);
    c->variable.op = size ? VARIABLE_SET : VARIABLE_DELETE;
    c->variable.object = v;
    c->variable.region = "global";
    return fx_apply(f, c)->code;
}

static void variables_of_all_namespaces_with_a_quota_share_its_limit(void **state)
{
    enum { HALF = 512 * 1024 };
    struct fx *f = *state;
    add_key(f, 1, ROOT_KEY_ACTIVE);
    limit_to(f, "few", 1);
    give(f, "team", "few");
    assert_int_equal(put_sized(f, "default", "old", HALF), 0);
    give(f, "default", "few"); /* Existing variables count towards the quota. */
    assert_int_equal(put_sized(f, "team", "a", HALF), 0);
    assert_int_equal(put_sized(f, "default", "b", 1), 400);
    assert_string_equal(f->r->err.text,
                        "quota \"few\": variables exhausted (1048577 bytes needed > "
                        "1048576 limit)");
    assert_int_equal(put_sized(f, "team", "a", HALF + 1), 400);
    assert_int_equal(put_sized(f, "team", "a", HALF - 1), 0);
    assert_int_equal(put_sized(f, "default", "b", 1), 0);
    assert_int_equal(put_sized(f, "default", "old", 0), 0); /* Deletion frees quota. */
    assert_int_equal(put_sized(f, "team", "c", HALF), 0);
    assert_int_equal(state_quota_sum(fx_snap(f), "few").variables, 2 * HALF);

    limit_to(f, "other", 1);
    give(f, "team", "other");
    assert_int_equal(state_quota_sum(fx_snap(f), "few").variables, 1);
    assert_int_equal(state_quota_sum(fx_snap(f), "other").variables, 2 * HALF - 1);
    assert_int_equal(put_sized(f, "default", "b", HALF), 0);
}

static void minus_one_allows_no_variables_and_0_any(void **state)
{
    struct fx *f = *state;
    add_key(f, 1, ROOT_KEY_ACTIVE);
    limit_to(f, "few", 0);
    give(f, "default", "few");
    assert_int_equal(put_sized(f, "default", "a", 4 << 20), 0);
    limit_to(f, "few", -1);
    assert_int_equal(put_sized(f, "default", "b", 1), 400);
    /* A variable may shrink while the quota is exceeded. */
    assert_int_equal(put_sized(f, "default", "a", 3 << 20), 0);
    assert_int_equal(put_sized(f, "default", "a", 0), 0);
    assert_int_equal(put_sized(f, "default", "a", 1), 400);
}

static void a_new_variable_needs_its_namespace(void **state)
{
    struct fx *f = *state;
    add_key(f, 1, ROOT_KEY_ACTIVE);
    assert_int_equal(put_sized(f, "team", "a", 10), 400);
    give(f, "team", NULL);
    assert_int_equal(put_sized(f, "team", "a", 10), 0);
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, fx_setup, fx_teardown)
    const struct CMUnitTest tests[] = {
        T(paths_are_those_of_nomad),
        T(a_variable_holds_64_kib_and_something),
        T(a_lock_has_an_id_and_times),
        T(a_check_index_has_to_fit),
        T(only_the_holder_changes_what_is_locked),
        T(one_key_is_active_and_one_that_is_needed_stays),
        T(a_lock_that_is_not_renewed_is_free_after_its_delay),
        cmocka_unit_test_teardown(a_deposed_leader_does_not_confirm_a_renewal, srv_close),
        T(variables_of_all_namespaces_with_a_quota_share_its_limit),
        T(minus_one_allows_no_variables_and_0_any),
        T(a_new_variable_needs_its_namespace),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
