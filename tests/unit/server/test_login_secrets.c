// SPDX-License-Identifier: Apache-2.0
/* Tests that the secrets of auth methods are encrypted in the log and the state, and never lost. */
#include "rpc/messages_object.h"
#include "server/endpoints.h"
#include "tests/unit/cmocka_all.h"

#include <errno.h>

#include "rpc/messages_login.h"
#include "server/keys/rotation.h"
#include "server/access/login_secrets.h"
#include "server/keys/signing.h"
#include "tests/unit/server/served.h"

static const uint8_t outer[KEY_SIZE] = {1, 2, 3};

static int open_srv(void **state)
{
    struct srv *x = srv_open();
    OPTIONS(x->s)->acl = true;
    OPTIONS(x->s)->token_max_ttl = NSEC_HOUR;
    x->s.keys = keyring_new(false);
    assert_int_equal(keyring_add_kek(x->s.keys, outer), 0);
    rpc_register_endpoint(x->rpc, &object_endpoint, &x->s);
    *state = x;
    return 0;
}

static int close_srv(void **state)
{
    struct srv *x = *state;
    struct region_keys *keys = x->s.keys;
    server_components_free(&x->s);
    srv_close(state);
    keyring_free(keys);
    return 0;
}

/* The active one from now on. */
static struct uuid add_root(struct srv *x, unsigned n, bool rekey)
{
    struct command *c = fx_command(x->f, CMD_ROOT_KEYS);
    struct root_key *k = model_new(&root_key_schema, x->f->a);
    struct uuid id = fx_id('k', n), outer_id = kek_id_of(outer);
    struct err err;
    assert_int_equal(keyring_generate(x->s.keys, x->f->a, &id, &outer_id, k, &err), 0);
    k->create_time = NOW;
    k->state = ROOT_KEY_ACTIVE;
    objs_add(x->f->a, &c->root_keys.stored, k);
    c->root_keys.rekey = rekey;
    assert_int_equal(fx_apply(x->f, c)->code, 0);
    x->v.index = x->f->index;
    return id;
}

static int drop_root(struct srv *x, const struct uuid *id, bool force)
{
    struct command *c = fx_command(x->f, CMD_ROOT_KEYS);
    uuids_add(x->f->a, &c->root_keys.deleted, id);
    c->root_keys.force = force;
    int code = fx_apply(x->f, c)->code;
    x->v.index = x->f->index;
    return code;
}

static struct auth_method *new_method(struct arena *a, const char *secret, const char *key)
{
    struct auth_method *m = model_new(&auth_method_schema, a);
    m->name = "corp";
    m->type = "OIDC";
    m->locality = "local";
    m->max_ttl = NSEC_MIN;
    m->config = model_new(&auth_config_schema, a);
    m->config->discovery_url = "https://idp.example";
    m->config->client_id = "nomad";
    m->config->client_secret = secret;
    strs_add(a, &m->config->redirect_uris, "http://localhost:4649/oidc/callback");
    if (key) {
        m->config->assertion = model_new(&client_assertion_schema, a);
        m->config->assertion->source = "private_key";
        m->config->assertion->key = model_new(&client_key_schema, a);
        m->config->assertion->key->pem = key;
        m->config->assertion->key->id = "1";
    }
    return m;
}

static void answered(struct rpc_call *call)
{
    struct srv *x = call->ctx;
    const struct auth_method *m = NULL;
    x->code = call->code;
    snprintf(x->text, sizeof(x->text), "%s", call->err.text);
    if (!call->code && streq(call->method->name, "ACL.GetAuthMethod"))
        m = ((const struct object_reply *)call->reply)->object;
    if (!call->code && streq(call->method->name, "ACL.GetAuthMethods"))
        m = ((const struct object_map_reply *)call->reply)->items.items[0].value;
    if (m)
        snprintf(x->text, sizeof(x->text), "%s %s", nonull(m->config->client_secret),
                 m->config->assertion ? m->config->assertion->key->pem : "-");
    rpc_call_free(call);
}

static int finish(struct srv *x, struct rpc_call *call)
{
    call->done = answered;
    call->ctx = x;
    x->code = -1;
    rpc_invoke(x->rpc, call);
    venv_settle(&x->v);
    x->f->index = x->v.index;
    return x->code;
}

static int put(struct srv *x, const char *secret, const char *key)
{
    struct rpc_call *call = rpc_call_new(x->rpc, "ACL.UpsertAuthMethods");
    struct object_upsert_args *args = call->args;
    objs_add(call->arena, &args->objects, new_method(call->arena, secret, key));
    return finish(x, call);
}

/* Returns the secrets that the API shows, as "SECRET KEY". */
static const char *shown(struct srv *x)
{
    struct rpc_call *call = rpc_call_new(x->rpc, "ACL.GetAuthMethod");
    ((struct object_args *)call->args)->name = "corp";
    finish(x, call);
    return x->text;
}

static const char *given_to_servers(struct srv *x)
{
    struct rpc_call *call = rpc_call_new(x->rpc, "ACL.GetAuthMethods");
    strs_add(call->arena, &((struct object_keys_args *)call->args)->keys.names, "corp");
    finish(x, call);
    return x->text;
}

static const struct auth_method *stored(struct srv *x)
{
    return state_get_auth_method(fx_snap(x->f), "corp");
}

static bool state_has(struct srv *x, const char *word)
{
    struct buf b = {0};
    model_encode(&auth_method_schema, stored(x), &b);
    bool found = memmem(b.p, b.n, word, strlen(word));
    buf_free(&b);
    return found;
}

static void secrets_are_stored_sealed_and_given_to_servers_alone(void **state)
{
    struct srv *x = *state;
    add_root(x, 1, false);
    assert_int_equal(put(x, "horse", "staple"), 0);
    assert_false(state_has(x, "horse") || state_has(x, "staple"));
    assert_true(state_has(x, "https://idp.example"));
    assert_string_equal(shown(x), "redacted redacted");
    assert_string_equal(given_to_servers(x), "horse staple");
    assert_int_equal(put(x, "redacted", ""), 0); /* the placeholder that a read returns */
    assert_string_equal(given_to_servers(x), "horse staple");
    assert_int_equal(put(x, "battery", NULL), 0);
    assert_string_equal(given_to_servers(x), "battery -");
}

/* Runs one event loop iteration, so that controllers woken by a change can reconcile. */
static void turn(struct srv *x)
{
    srv_run_loop(x);
    venv_settle(&x->v);
    x->f->index = x->v.index;
}

static void secrets_wait_for_the_first_key(void **state)
{
    struct srv *x = *state;
    assert_int_equal(put(x, "horse", NULL), -1);
    venv_run(&x->v, NOW + 9 * NSEC_SEC);
    assert_int_equal(x->code, -1);
    assert_null(stored(x));
    add_root(x, 1, false);
    turn(x);
    assert_int_equal(x->code, 0);
    assert_string_equal(given_to_servers(x), "horse -");
}

static void without_a_key_secrets_are_refused_in_the_end(void **state)
{
    struct srv *x = *state;
    assert_int_equal(put(x, "horse", NULL), -1);
    venv_run(&x->v, NOW + 11 * NSEC_SEC);
    assert_int_equal(x->code, 500);
    assert_string_equal(x->text, "the region has no root key yet: its leader makes it");
    assert_null(stored(x));
}

static void a_method_without_secrets_needs_no_key(void **state)
{
    struct srv *x = *state;
    assert_int_equal(put(x, NULL, NULL), 0);
    assert_int_equal(stored(x)->sealed.n, 0);
    assert_string_equal(shown(x), " -");
}

static void sealed_secrets_open_under_the_name_of_their_method_alone(void **state)
{
    struct srv *x = *state;
    struct auth_method *m = new_method(x->f->a, "horse", NULL);
    struct err err;
    add_root(x, 1, false);
    assert_int_equal(login_encrypt(x->s.keys, fx_snap(x->f), x->f->a, m, &err), 0);
    m->name = "other";
    assert_int_equal(login_decrypt(x->s.keys, x->f->snap, x->f->a, m, &err), -EBADMSG);
    assert_string_equal(m->config->client_secret, "redacted");
    m->name = "corp";
    assert_int_equal(login_decrypt(x->s.keys, x->f->snap, x->f->a, m, &err), 0);
    assert_string_equal(m->config->client_secret, "horse");
}

/* Stores the method in plaintext, as older servers did. */
static void put_clear(struct srv *x)
{
    struct command *c = fx_command(x->f, CMD_ACCESS);
    objs_add(x->f->a, &c->access.methods, new_method(x->f->a, "horse", "staple"));
    assert_int_equal(fx_apply(x->f, c)->code, 0);
    x->v.index = x->f->index;
}

static void what_was_stored_in_clear_opens_and_is_sealed_with_the_next_change(void **state)
{
    struct srv *x = *state;
    put_clear(x);
    assert_true(state_has(x, "horse"));
    assert_string_equal(shown(x), "redacted redacted");
    assert_string_equal(given_to_servers(x), "horse staple");
    add_root(x, 1, false);
    assert_int_equal(put(x, "", ""), 0);
    assert_false(state_has(x, "horse") || state_has(x, "staple"));
    assert_string_equal(given_to_servers(x), "horse staple");
}

static void a_key_that_seals_secrets_stays(void **state)
{
    struct srv *x = *state;
    struct uuid first = add_root(x, 1, false);
    assert_int_equal(put(x, "horse", NULL), 0);
    add_root(x, 2, false);
    assert_int_equal(drop_root(x, &first, false), 400);
    assert_string_equal(x->f->r->err.text, "root key in use, cannot delete");
    assert_string_equal(given_to_servers(x), "horse -");
}

static void secrets_whose_key_is_lost_are_not_taken_for_others(void **state)
{
    struct srv *x = *state;
    struct uuid first = add_root(x, 1, false);
    assert_int_equal(put(x, "horse", NULL), 0);
    add_root(x, 2, false);
    assert_int_equal(drop_root(x, &first, true), 0);
    given_to_servers(x);
    assert_int_equal(x->code, 500);
    assert_non_null(
        strstr(x->text, "the secrets of auth method \"corp\" cannot be decrypted: there is no"));
    assert_int_equal(put(x, "redacted", NULL), 500);
    assert_non_null(strstr(x->text, "Give them again"));
    assert_int_equal(put(x, "battery", NULL), 0);
    assert_string_equal(given_to_servers(x), "battery -");
}

/* If a key is deleted between a call and its log entry, the call is retried. */
static void an_entry_whose_key_is_gone_changes_nothing(void **state)
{
    struct srv *x = *state;
    struct command *c = fx_command(x->f, CMD_ACCESS);
    struct auth_method *m = new_method(x->f->a, "horse", NULL);
    struct err err;
    struct uuid first = add_root(x, 1, false);
    assert_int_equal(login_encrypt(x->s.keys, fx_snap(x->f), x->f->a, m, &err), 0);
    add_root(x, 2, false);
    assert_int_equal(drop_root(x, &first, false), 0);
    objs_add(x->f->a, &c->access.methods, m);
    assert_true(fx_apply(x->f, c)->outdated);
    assert_null(stored(x));
}

static void freed(void *ctx)
{
    *(bool *)ctx = true;
}

static void a_full_rotation_reencrypts_secrets(void **state)
{
    struct srv *x = *state;
    struct key_rotation care = {.ring = x->s.keys, .ready = true, .rotate_after = 100 * NSEC_HOUR};
    bool gone = false;
    struct uuid first = add_root(x, 1, false);
    put_clear(x);
    struct command *c = fx_command(x->f, CMD_ACCESS);
    struct auth_method *other = new_method(x->f->a, "battery", NULL);
    struct err err;
    other->name = "other";
    assert_int_equal(login_encrypt(x->s.keys, fx_snap(x->f), x->f->a, other, &err), 0);
    objs_add(x->f->a, &c->access.methods, other);
    assert_int_equal(fx_apply(x->f, c)->code, 0);
    uint64_t index = stored(x)->modify_index;
    struct uuid second = add_root(x, 2, true);
    struct controller *d = controller_new(&x->v.env, x->f->st, &key_rotation_controller, &care);
    controller_start(d);
    venv_run(&x->v, NOW + NSEC_MIN);
    assert_true(uuid_eq(&stored(x)->key_id, &second));
    assert_int_equal(stored(x)->modify_index, index); /* The content is unchanged. */
    assert_true(uuid_eq(&state_get_auth_method(x->f->snap, "other")->key_id, &second));
    assert_string_equal(given_to_servers(x), "horse staple");
    const struct root_key *k = state_get_root_key(fx_snap(x->f), &first);
    assert_true(!k || k->state == ROOT_KEY_INACTIVE);
    controller_stop(d);
    controller_free(d, freed, &gone);
    assert_true(gone);
}

static void an_identity_counts_where_the_clock_is_behind_its_signers(void **state)
{
    struct srv *x = *state;
    const char *token;
    struct node_claims c;
    struct err err;
    OPTIONS(x->s)->region = "global";
    add_root(x, 1, false);
    const struct snap *snap = fx_snap(x->f);
    assert_int_equal(
        server_sign_node(&x->s, snap, x->f->a, fx_node(x->f, 1), NSEC_HOUR, &token, &err), 0);
    signer_clear(x->s.signer); /* Another server has not seen the token. */
    x->v.ahead = -2 * NSEC_HOUR;
    assert_int_equal(server_find_node_claims(&x->s, snap, x->f->a, str_of(token), &c, &err), 0);
    x->v.ahead = 2 * NSEC_HOUR;
    assert_int_equal(server_find_node_claims(&x->s, snap, x->f->a, str_of(token), &c, &err),
                     -EACCES);
}

int main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, open_srv, close_srv)
    const struct CMUnitTest tests[] = {
        T(secrets_are_stored_sealed_and_given_to_servers_alone),
        T(secrets_wait_for_the_first_key),
        T(without_a_key_secrets_are_refused_in_the_end),
        T(a_method_without_secrets_needs_no_key),
        T(sealed_secrets_open_under_the_name_of_their_method_alone),
        T(what_was_stored_in_clear_opens_and_is_sealed_with_the_next_change),
        T(a_key_that_seals_secrets_stays),
        T(secrets_whose_key_is_lost_are_not_taken_for_others),
        T(an_entry_whose_key_is_gone_changes_nothing),
        T(an_identity_counts_where_the_clock_is_behind_its_signers),
        T(a_full_rotation_reencrypts_secrets),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
