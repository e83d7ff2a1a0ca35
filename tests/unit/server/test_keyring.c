// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/cmocka_all.h"

#include <errno.h>

#include "model/msgpack.h"
#include "server/keys/rotation.h"
#include "server/keys/variable_forward.h"
#include "tests/unit/server/fixture.h"

static const uint8_t one[KEY_SIZE] = {1, 2, 3}, other[KEY_SIZE] = {4, 5, 6};

static struct region_keys *ring_with(const uint8_t *outer)
{
    struct region_keys *r = keyring_new(false);
    assert_int_equal(keyring_add_kek(r, outer), 0);
    return r;
}

/* An entry that makes a new root key the active one. */
static struct command *new_root(struct fx *f, struct region_keys *r, const uint8_t *outer,
                                unsigned n)
{
    struct command *c = fx_command(f, CMD_ROOT_KEYS);
    struct root_key *k = model_new(&root_key_schema, f->a);
    struct uuid id = fx_id('k', n), outer_id = kek_id_of(outer);
    struct err err;
    assert_int_equal(keyring_generate(r, f->a, &id, &outer_id, k, &err), 0);
    k->state = ROOT_KEY_ACTIVE;
    objs_add(f->a, &c->root_keys.stored, k);
    return c;
}

static void add_root(struct fx *f, struct region_keys *r, unsigned n)
{
    assert_int_equal(fx_apply(f, new_root(f, r, one, n))->code, 0);
}

static struct variable *new_variable(struct fx *f, const char *path, const char *value)
{
    struct variable *v = model_new(&variable_schema, f->a);
    v->ns = "default";
    v->path = path;
    smap_set(f->a, &v->items, "user", "bob");
    smap_set(f->a, &v->items, "password", value);
    return v;
}

static void a_sealed_variable_opens_with_its_key_and_under_its_name_alone(void **state)
{
    struct fx *f = *state;
    struct region_keys *r = ring_with(one);
    struct variable *v = new_variable(f, "a/b", "correct horse"), stored;
    struct err err;
    add_root(f, r, 1);
    assert_int_equal(keyring_encrypt_variable(r, fx_snap(f), f->a, v, &err), 0);
    assert_null(memmem(v->sealed.p, v->sealed.n, "horse", 5));
    stored = *v;
    stored.items = (struct smap){0};
    assert_int_equal(keyring_decrypt_variable(r, f->snap, f->a, &stored, &err), 0);
    assert_string_equal(smap_get(&stored.items, "password"), "correct horse");
    assert_string_equal(smap_get(&stored.items, "user"), "bob");
    stored.path = "a/c";
    assert_int_equal(keyring_decrypt_variable(r, f->snap, f->a, &stored, &err), -EBADMSG);
    keyring_free(r);
}

static bool says(const struct schema *s, const void *message, const char *word)
{
    struct buf b = {0};
    model_msgpack(s, message, &b);
    bool found = memmem(b.p, b.n, word, strlen(word));
    buf_free(&b);
    return found;
}

static void what_goes_to_the_leader_and_back_is_sealed(void **state)
{
    struct fx *f = *state;
    uv_loop_t loop;
    struct err err;
    uv_loop_init(&loop);
    struct rpc_table *rpc = rpc_table_new(&loop);
    server_declare_methods(rpc);
    struct server s = {.state = f->st, .keys = ring_with(one)};
    fx_server(f->a, &s);
    struct rpc_call *call = rpc_call_new(rpc, "Variables.Apply");
    struct variable_apply_args *args = call->args;
    args->var = new_variable(f, "a/b", "correct horse");
    server_encrypt_call(&s, call); /* there is no key yet */
    assert_true(says(call->method->args, args, "horse"));
    add_root(f, s.keys, 1);
    server_encrypt_call(&s, call);
    assert_false(says(call->method->args, args, "horse"));
    add_root(f, s.keys, 2); /* the leader has a newer one */
    struct variable_apply_reply *reply = rpc_reply(call);
    reply->conflict = new_variable(f, "a/b", "battery staple");
    assert_int_equal(variable_prepare_reply(&s, call, fx_snap(f), reply->conflict, &err), 0);
    assert_false(says(call->method->reply, reply, "staple"));
    server_decrypt_reply(&s, call);
    assert_string_equal(smap_get(&reply->conflict->items, "password"), "battery staple");
    assert_int_equal(reply->conflict->sealed.n, 0);
    server_decrypt_call(&s, call); /* The sender may have become the leader meanwhile. */
    assert_string_equal(smap_get(&args->var->items, "password"), "correct horse");
    assert_true(uuid_is_zero(&args->var->key_id));
    rpc_call_free(call);
    rpc_table_free(rpc);
    uv_run(&loop, UV_RUN_DEFAULT);
    uv_loop_close(&loop);
    keyring_free(s.keys);
}

static void a_server_without_the_kek_names_it(void **state)
{
    struct fx *f = *state;
    struct region_keys *r = ring_with(one), *stranger = ring_with(other);
    cleanup_ring_key struct ring_key *k = NULL;
    struct err err;
    struct uuid id = kek_id_of(one);
    add_root(f, r, 1);
    assert_int_equal(keyring_active(stranger, fx_snap(f), &k, &err), -ENOKEY);
    assert_non_null(strstr(err.text, UUID_Z(&id)));
    assert_int_equal(keyring_add_kek(stranger, one), 0);
    assert_int_equal(keyring_active(stranger, f->snap, &k, &err), 0);
    assert_non_null(k->ed25519);
    keyring_free(r);
    keyring_free(stranger);
}

/* --- one key-encryption key (KEK) for the whole state --- */

static bool region_has(struct fx *f, struct region_keys *r, const uint8_t *outer)
{
    struct uuid id = kek_id_of(outer), is;
    return keyring_region_kek(r, fx_snap(f), &is) && uuid_eq(&is, &id);
}

/* An operator imports a snapshot's KEK before restoring it. Nothing else changes. */
static void another_kek_is_not_in_use_until_the_state_says_so(void **state)
{
    struct fx *f = *state;
    struct region_keys *r = ring_with(other);
    assert_int_equal(keyring_add_kek(r, one), 0);
    assert_true(region_has(f, r, other));
    add_root(f, r, 1);
    assert_true(region_has(f, r, one));
    keyring_free(r);
}

/* A new region's first key, or a rotation, is on its way while the state is replaced. */
static void a_root_key_made_for_the_state_before_a_restore_is_refused(void **state)
{
    struct fx *f = *state;
    struct region_keys *r = ring_with(other);
    assert_int_equal(keyring_add_kek(r, one), 0);
    struct command *late = new_root(f, r, other, 2);
    add_root(f, r, 1); /* the restored state */
    assert_true(fx_apply(f, late)->outdated);
    assert_int_equal(snap_count(fx_snap(f), TABLE_ROOT_KEYS), 1);
    assert_true(region_has(f, r, one));
    keyring_free(r);
}

static void a_change_of_a_root_key_that_has_changed_meanwhile_is_refused(void **state)
{
    struct fx *f = *state;
    struct region_keys *r = ring_with(one);
    struct command *c = fx_command(f, CMD_ROOT_KEYS);
    add_root(f, r, 1);
    struct root_key *k = model_copy(&root_key_schema, f->a, state_active_root_key(fx_snap(f)));
    objs_add(f->a, &c->root_keys.stored, k);
    add_root(f, r, 2);
    assert_int_equal(fx_apply(f, c)->code, 409);
    struct uuid second = fx_id('k', 2);
    assert_true(uuid_eq(&state_active_root_key(fx_snap(f))->id, &second));
    keyring_free(r);
}

static void keys_are_reencrypted_when_their_lost_kek_returns(void **state)
{
    struct fx *f = *state;
    struct region_keys *before = ring_with(one), *r = ring_with(other), *later = ring_with(other);
    cleanup_ring_key struct ring_key *k = NULL;
    struct uuid first = fx_id('k', 1);
    struct err err;
    add_root(f, before, 1);
    struct command *c = new_root(f, r, other, 2);
    c->root_keys.lost = kek_id_of(one);
    assert_int_equal(fx_apply(f, c)->code, 0);
    assert_null(keyring_find_stray(r, fx_snap(f)));
    assert_int_equal(keyring_add_kek(r, one), 0);
    assert_true(uuid_eq(&keyring_find_stray(r, f->snap)->id, &first));
    c = fx_command(f, CMD_ROOT_KEYS);
    assert_int_equal(keyring_rewrap(r, f->snap, f->a, &c->root_keys.stored), 0);
    assert_int_equal(c->root_keys.stored.n, 1);
    assert_int_equal(fx_apply(f, c)->code, 0);
    assert_null(keyring_find_stray(r, fx_snap(f)));
    assert_int_equal(keyring_find(later, f->snap, &first, &k, &err), 0); /* with one KEK */
    keyring_free(before);
    keyring_free(r);
    keyring_free(later);
}

/* --- the leader's key controller --- */

static void freed(void *ctx)
{
    *(bool *)ctx = true;
}

static size_t sealed_with(struct fx *f, const struct uuid *key)
{
    struct state_iter it;
    const struct variable *v;
    size_t n = 0;
    state_iter_all(&it, fx_snap(f), TABLE_VARIABLES);
    while ((v = state_next(&it)))
        n += uuid_eq(&v->key_id, key);
    return n;
}

static void add_variables(struct fx *f, struct region_keys *r, unsigned n)
{
    struct err err;
    for (unsigned i = 0; i < n; i++) {
        struct command *c = fx_command(f, CMD_VARIABLE);
        struct variable *v = new_variable(f, arena_printf(f->a, "v/%u", i), "correct horse");
        assert_int_equal(keyring_encrypt_variable(r, fx_snap(f), f->a, v, &err), 0);
        c->variable.object = v;
        assert_int_equal(fx_apply(f, c)->code, 0);
    }
}

static void the_leader_makes_and_rotates_keys_and_reencrypts_variables(void **state)
{
    struct fx *f = *state;
    struct venv v;
    bool gone = false;
    struct key_rotation care = {
        .ring = keyring_new(false), .rotate_after = 100 * NSEC_HOUR, .keep_for = NSEC_HOUR};
    venv_init(&v, 1, NOW, f->st, f->index);
    struct controller *d = controller_new(&v.env, f->st, &key_rotation_controller, &care);
    controller_start(d);
    venv_run(&v, NOW + 10 * NSEC_SEC);
    assert_null(state_active_root_key(fx_snap(f))); /* the others lack the KEK */
    care.ready = true;
    venv_run(&v, NOW + 20 * NSEC_SEC);
    care.may_publish_rsa_only = true; /* An upgrade does not change what the region publishes. */
    struct uuid first = state_active_root_key(fx_snap(f))->id;
    f->index = v.index;
    add_variables(f, care.ring, 1200);
    v.index = f->index;
    /* A new key is published after half the rotation period, and activated later. */
    venv_run(&v, NOW + 51 * NSEC_HOUR);
    assert_int_equal(snap_count(fx_snap(f), TABLE_ROOT_KEYS), 2);
    assert_true(uuid_eq(&state_active_root_key(f->snap)->id, &first));
    venv_run(&v, NOW + 101 * NSEC_HOUR);
    struct uuid second = state_active_root_key(fx_snap(f))->id;
    assert_false(uuid_eq(&second, &first));
    assert_false(state_active_root_key(f->snap)->publishes_rsa_only);
    assert_int_equal(sealed_with(f, &first), 1200);
    /* A full rotation. */
    uint64_t index = state_get_variable(f->snap, "default", "v/7")->modify_index;
    struct root_key *k = model_copy(&root_key_schema, f->a, state_active_root_key(f->snap));
    struct command *c = fx_command(f, CMD_ROOT_KEYS);
    objs_add(f->a, &c->root_keys.stored, k);
    c->root_keys.rekey = true;
    f->index = v.index;
    fx_apply(f, c);
    v.index = f->index;
    venv_run(&v, NOW + 102 * NSEC_HOUR);
    assert_int_equal(sealed_with(f, &second), 1200);
    const struct variable *one_of_them = state_get_variable(f->snap, "default", "v/7");
    assert_int_equal(one_of_them->modify_index, index); /* The content is unchanged. */
    struct variable open = *one_of_them;
    struct err err;
    assert_int_equal(keyring_decrypt_variable(care.ring, f->snap, f->a, &open, &err), 0);
    assert_string_equal(smap_get(&open.items, "password"), "correct horse");
    assert_null(state_get_root_key(f->snap, &first)); /* nobody needs it any more */
    controller_stop(d);
    controller_free(d, freed, &gone);
    assert_true(gone);
    venv_free(&v);
    keyring_free(care.ring);
}

/* As after a restore in another cluster, the state has a key that is encrypted with a foreign
 * KEK. */
static nsec_t until_another_key(struct fx *f, unsigned variables)
{
    struct venv v;
    bool gone = false;
    struct region_keys *lost = keyring_new(false);
    struct key_rotation care = {.ring = lost, .ready = true, .rotate_after = NSEC_HOUR};
    venv_init(&v, 1, NOW, f->st, f->index);
    struct controller *d = controller_new(&v.env, f->st, &key_rotation_controller, &care);
    controller_start(d);
    venv_run(&v, NOW + 5 * NSEC_SEC);
    struct uuid first = state_active_root_key(fx_snap(f))->id;
    f->index = v.index;
    add_variables(f, lost, variables);
    v.index = f->index;
    care.ring = keyring_new(false);
    controller_stop(d); /* another leader */
    controller_start(d);
    nsec_t now = NOW + 5 * NSEC_SEC;
    while (now < NOW + NSEC_MIN && uuid_eq(&state_active_root_key(fx_snap(f))->id, &first))
        venv_run(&v, now += NSEC_SEC);
    controller_stop(d);
    controller_free(d, freed, &gone);
    while (!gone)
        venv_run(&v, now += NSEC_SEC);
    venv_free(&v);
    keyring_free(lost);
    keyring_free(care.ring);
    return now - NOW;
}

static void a_key_that_is_lost_and_sealed_nothing_is_replaced(void **state)
{
    nsec_t took = until_another_key(*state, 0);
    assert_true(took > 10 * NSEC_SEC && took < 40 * NSEC_SEC);
}

static void a_key_that_is_lost_with_variables_is_awaited(void **state)
{
    assert_true(until_another_key(*state, 3) >= NSEC_MIN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(another_kek_is_not_in_use_until_the_state_says_so, fx_setup,
                                        fx_teardown),
        cmocka_unit_test_setup_teardown(a_root_key_made_for_the_state_before_a_restore_is_refused,
                                        fx_setup, fx_teardown),
        cmocka_unit_test_setup_teardown(
            a_change_of_a_root_key_that_has_changed_meanwhile_is_refused, fx_setup, fx_teardown),
        cmocka_unit_test_setup_teardown(keys_are_reencrypted_when_their_lost_kek_returns, fx_setup,
                                        fx_teardown),
        cmocka_unit_test_setup_teardown(
            a_sealed_variable_opens_with_its_key_and_under_its_name_alone, fx_setup, fx_teardown),
        cmocka_unit_test_setup_teardown(what_goes_to_the_leader_and_back_is_sealed, fx_setup,
                                        fx_teardown),
        cmocka_unit_test_setup_teardown(a_server_without_the_kek_names_it, fx_setup, fx_teardown),
        cmocka_unit_test_setup_teardown(a_key_that_is_lost_and_sealed_nothing_is_replaced, fx_setup,
                                        fx_teardown),
        cmocka_unit_test_setup_teardown(a_key_that_is_lost_with_variables_is_awaited, fx_setup,
                                        fx_teardown),
        cmocka_unit_test_setup_teardown(the_leader_makes_and_rotates_keys_and_reencrypts_variables,
                                        fx_setup, fx_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
