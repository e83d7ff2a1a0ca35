// SPDX-License-Identifier: Apache-2.0
/* Tests the cluster's CA, join tokens, renewals and revocations through the Setup.* methods. */
#include "tests/unit/cmocka_all.h"

#include <errno.h>

#include "server/endpoints.h"
#include "server/keys/rotation.h"
#include "server/keys/signing.h"
#include "server/methods/setup_endpoint.h"
#include "state/image.h"
#include "state/offline.h"
#include "tests/unit/server/served.h"

#define DAY (24 * NSEC_HOUR)

static struct srv *x;
static int successes;
static void *last_reply;

static void on_done(struct rpc_call *call)
{
    x->code = call->code;
    snprintf(x->text, sizeof(x->text), "%s", call->err.text);
    successes += !call->code;
    last_reply = call->code ? NULL : model_copy(call->method->reply, x->f->a, call->reply);
    rpc_call_free(call);
}

static void start_call(const char *method, const void *args)
{
    struct rpc_call *call = rpc_call_new(x->rpc, method);
    call->args = model_copy(call->method->args, call->arena, args);
    call->done = on_done;
    x->v.index = x->f->index;
    rpc_invoke(x->rpc, call);
}

/* The second round finishes calls that were handled again. */
static void *invoke(const char *method, const void *args)
{
    start_call(method, args);
    venv_settle(&x->v);
    srv_run_loop(x);
    venv_settle(&x->v);
    x->f->index = x->v.index;
    return last_reply;
}

#define assert_refused(reply, status, message)                                                     \
    do {                                                                                           \
        assert_null(reply);                                                                        \
        assert_int_equal(x->code, status);                                                         \
        assert_non_null(strstr(x->text, message));                                                 \
    } while (0)

static void add_root_key(struct fx *f, uint8_t kek_byte)
{
    const uint8_t kek[KEY_SIZE] = {kek_byte};
    const struct uuid id = fx_id('k', kek_byte), kek_id = kek_id_of(kek);
    struct command *c = fx_command(f, CMD_ROOT_KEYS);
    struct root_key *k = model_new(&root_key_schema, f->a);
    assert_int_equal(keyring_add_kek(x->s.keys, kek), 0);
    assert_int_equal(keyring_generate(x->s.keys, f->a, &id, &kek_id, k, NULL), 0);
    k->create_time = NOW;
    k->state = ROOT_KEY_ACTIVE;
    objs_add(f->a, &c->root_keys.stored, k);
    assert_int_equal(fx_apply(f, c)->code, 0);
}

static void *generate_ca(void)
{
    return invoke("Setup.Configure", &(struct setup_configure_args){.generate = true});
}

static int open_cluster(void **state)
{
    *state = x = srv_open();
    OPTIONS(x->s)->acl = true;
    OPTIONS(x->s)->region = "eu";
    x->s.keys = keyring_new(false);
    rpc_register_endpoint(x->rpc, &setup_endpoint, &x->s);
    rpc_register_endpoint(x->rpc, &enroll_endpoint, &x->s);
    add_root_key(x->f, 1);
    assert_non_null(generate_ca());
    return 0;
}

static int close_cluster(void **state)
{
    server_components_free(&x->s);
    keyring_free(x->s.keys);
    return srv_close(state);
}

static const char *new_token(bool server, int64_t uses)
{
    const struct setup_token_reply *reply =
        invoke("Setup.CreateToken", &(struct setup_token_args){.server = server, .max_uses = uses});
    assert_non_null(reply);
    return reply->secret;
}

static struct setup_join_args *new_machine(const char *secret)
{
    cleanup_buf struct buf key = {0}, csr = {0};
    assert_int_equal(key_pair_generate(&key, NULL) || key_pair_make_csr(key.p, &csr, NULL), 0);
    const struct setup_join_args args = {
        .secret = secret, .csr = csr.p, .name = "m", .wants_token = true};
    return model_copy(&setup_join_args_schema, x->f->a, &args);
}

static const struct setup_join_reply *join(const struct setup_join_args *args)
{
    return invoke("Setup.Join", args);
}

static struct setup_renew_args enroll_client(struct setup_id_args *ret_id)
{
    const struct setup_join_args *args = new_machine(new_token(false, 1));
    *ret_id = (struct setup_id_args){0};
    assert_int_equal(key_pair_verify_csr(args->csr, &ret_id->id, NULL), 0);
    return (struct setup_renew_args){
        .certificate = join(args)->certificate, .csr = args->csr, .name = "alias"};
}

static int feed_cb(void *reader, const void *p, size_t n)
{
    assert_null(memmem(p, n, "PRIVATE KEY", strlen("PRIVATE KEY")));
    return state_reader_feed(reader, p, n, NULL);
}

static struct state_reader *save(struct fx *f)
{
    struct state_reader *r = state_reader_new();
    assert_int_equal(state_write(fx_snap(f), feed_cb, r) || state_reader_finish(r, NULL), 0);
    return r;
}

static void restore(struct state_reader *r)
{
    x->f->index = state_restore(x->f->st, r, x->f->index + 1);
    state_reader_free(r);
}

static int sign_with(struct region_keys *keys, const struct snap *snap)
{
    const char *certificate;
    const struct authority_request request = {new_machine(NULL)->csr, "eu", .now = NOW};
    return authority_sign(keys, snap, x->f->a, &request, &certificate, NULL);
}

static void concurrent_machines_cannot_exceed_the_uses_of_a_token(void **state)
{
    const char *secret = new_token(false, 2);
    successes = 0;
    for (int i = 0; i < 4; i++)
        start_call("Setup.Join", new_machine(secret));
    assert_refused(join(new_machine(secret)), 403, "already been used");
    assert_int_equal(successes, 2);
    assert_int_equal(snap_count(fx_snap(x->f), TABLE_CLIENT_CERTIFICATES), 2);
}

static void a_server_can_repeat_its_request_and_gets_one_acl_token(void **state)
{
    struct setup_join_args *args = new_machine(new_token(true, 1));
    args->server = true;
    strs_add(x->f->a, &args->names, "10.0.0.2");
    const struct setup_join_reply *first = join(args);
    assert_true(certificate_has_name(first->certificate, "server.eu.nomad"));
    assert_true(certificate_has_name(first->certificate, "10.0.0.2"));
    assert_string_equal(join(args)->management_token, first->management_token);
    assert_int_equal(snap_count(fx_snap(x->f), TABLE_ACL_TOKENS), 1);
    args->names.items[0] = "a,DNS:b";
    assert_refused(join(args), 400, "neither a DNS name");
}

static void a_client_gets_no_name_or_secret_of_a_server(void **state)
{
    struct setup_join_args *args = new_machine(new_token(false, 1));
    args->name = "server.eu.nomad";
    strs_add(x->f->a, &args->names, "server.eu.nomad");
    const struct setup_join_reply *reply = join(args);
    assert_true(certificate_has_name(reply->certificate, "client.eu.nomad"));
    assert_false(certificate_has_name(reply->certificate, "server.eu.nomad"));
    assert_true(isempty(reply->management_token) && isempty(reply->gossip_key));
}

static void a_refused_join_writes_nothing(void **state)
{
    struct setup_join_args *args = new_machine(new_token(false, 1)), bad = *args;
    const uint64_t index = x->f->index;
    assert_refused(join(new_machine("guess")), 403, "not valid");
    assert_refused(join(new_machine(NULL)), 403, "not valid");
    char *forged = arena_strdup(x->f->a, args->csr), *signature = strstr(forged, "\n-----END") - 12;
    signature -= *signature == '\n';
    *signature = *signature == 'A' ? 'B' : 'A';
    bad.csr = forged;
    assert_refused(join(&bad), 400, "not signed");
    bad.server = true;
    assert_refused(join(&bad), 403, "admits a client, not a server");
    x->v.now += NSEC_HOUR;
    assert_refused(join(args), 403, "expired at");
    assert_int_equal(x->f->index, index);
}

static void a_renewal_needs_a_current_certificate_of_this_ca_and_its_key(void **state)
{
    struct setup_id_args key;
    struct setup_renew_args args = enroll_client(&key), thief = args;
    thief.csr = new_machine(NULL)->csr;
    assert_refused(invoke("Setup.Renew", &thief), 403, "another key");
    x->v.now += 89 * DAY;
    const struct setup_join_reply *renewed = invoke("Setup.Renew", &args);
    assert_string_equal(state_get_client_certificate(fx_snap(x->f), &key.id)->name, "m");
    x->v.now += DAY;
    assert_refused(invoke("Setup.Renew", &args), 403, "has expired");
    args.certificate = renewed->certificate;
    assert_non_null(invoke("Setup.Renew", &args));
    assert_non_null(generate_ca());
    assert_refused(invoke("Setup.Renew", &args), 403, "another CA");
}

static void a_concurrent_renewal_does_not_undo_a_revocation(void **state)
{
    struct setup_id_args key;
    const struct setup_renew_args args = enroll_client(&key);
    start_call("Setup.Revoke", &key);
    assert_refused(invoke("Setup.Renew", &args), 403, "revoked");
}

static void a_revoked_client_cannot_use_its_token_again(void **state)
{
    const struct setup_join_args *args = new_machine(new_token(false, 3));
    struct setup_id_args key = {0};
    assert_int_equal(key_pair_verify_csr(args->csr, &key.id, NULL), 0);
    assert_true(join(args) && invoke("Setup.Revoke", &key));
    assert_refused(join(args), 403, "revoked");
    assert_refused(join(new_machine(args->secret)), 403, "already been used");
}

static void expired_records_are_collected_except_for_revocations(void **state)
{
    struct setup_id_args expired, revoked;
    enroll_client(&expired);
    enroll_client(&revoked);
    assert_non_null(invoke("Setup.Revoke", &revoked));
    x->v.now += 121 * DAY;
    new_token(false, 1);
    assert_int_equal(snap_count(fx_snap(x->f), TABLE_JOIN_TOKENS), 1);
    assert_null(state_get_client_certificate(fx_snap(x->f), &expired.id));
    assert_true(state_get_client_certificate(fx_snap(x->f), &revoked.id)->revoked);
}

static void a_restore_does_not_revive_a_used_token(void **state)
{
    const char *secret = new_token(false, 1);
    struct state_reader *before = save(x->f);
    assert_non_null(join(new_machine(secret)));
    restore(before);
    assert_refused(join(new_machine(secret)), 403, "already been used");
}

static void the_ca_survives_another_clusters_snapshot_and_follows_its_kek(void **state)
{
    void *other;
    fx_setup(&other);
    add_root_key(other, 2);
    restore(save(other));
    fx_teardown(&other);
    struct region_keys *exported = keyring_new(false);
    assert_int_equal(keyring_add_kek(exported, (const uint8_t[KEY_SIZE]){2}), 0);
    assert_int_equal(sign_with(exported, fx_snap(x->f)), -ENOKEY);
    struct key_rotation rotation = {.ring = x->s.keys, .rotate_after = DAY};
    struct controller_result result = {0};
    assert_int_equal(key_rotation_controller.reconcile(&rotation, x->f->a, fx_snap(x->f), NOW,
                                                       (uint64_t[]){1, 2}, &result),
                     0);
    assert_int_equal(result.commands.n, 1);
    assert_int_equal(fx_apply(x->f, result.commands.items[0])->code, 0);
    assert_int_equal(sign_with(exported, fx_snap(x->f)), 0);
    keyring_free(exported);
}

static void a_redacted_snapshot_cannot_sign(void **state)
{
    struct state_reader *r = save(x->f);
    state_reader_redact_keys(r);
    struct snap *snap = state_reader_pin(r);
    assert_int_equal(state_cluster_ca(snap)->sealed.n, 0);
    assert_int_equal(sign_with(x->s.keys, snap), -ENOKEY);
    state_unpin(snap);
    state_reader_free(r);
}

static void unsafe_changes_are_refused(void **state)
{
    assert_refused(invoke("Setup.CreateToken", &(struct setup_token_args){.ttl = 8 * DAY}), 400,
                   "at most 168h");
    assert_refused(invoke("Setup.Configure", &(struct setup_configure_args){.certificate_ttl = 1}),
                   400, "between");
    OPTIONS(x->s)->uses_tls = true;
    assert_refused(generate_ca(), 409, "would lock out");
    x->v.env.command_version = 6;
    assert_refused(generate_ca(), 400, "upgraded");
}

static const char *introduced_name(const struct setup_join_reply *reply)
{
    struct node_claims claims;
    assert_int_equal(server_find_node_claims(&x->s, fx_snap(x->f), x->f->a,
                                             str_of(reply->intro_token), &claims, NULL),
                     0);
    return arena_strdup(x->f->a, claims.name);
}

static void a_repeated_request_introduces_the_first_name(void **state)
{
    for (int server = 0; server < 2; server++) {
        struct setup_join_args *args = new_machine(new_token(server, 1));
        args->server = server;
        assert_string_equal(introduced_name(join(args)), "m");
        args->name = "other";
        assert_string_equal(introduced_name(join(args)), "m");
    }
}

/* A machine that was off during the upgrade has not registered with its key. */
static void a_node_without_a_recorded_key_is_revoked_by_its_name(void **state)
{
    struct setup_id_args id, second;
    struct node *n = fx_node(x->f, 1);
    n->name = "m";
    (void)enroll_client(&id);
    assert_false(state_node_is_revoked(fx_snap(x->f), n));
    assert_non_null(invoke("Setup.Revoke", &id));
    assert_true(state_node_is_revoked(fx_snap(x->f), n));
    (void)enroll_client(&second);
    assert_false(state_node_is_revoked(fx_snap(x->f), n));
    n->certificate_key = id.id;
    n->name = "renamed";
    assert_true(state_node_is_revoked(fx_snap(x->f), n));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(concurrent_machines_cannot_exceed_the_uses_of_a_token,
                                        open_cluster, close_cluster),
        cmocka_unit_test_setup_teardown(a_server_can_repeat_its_request_and_gets_one_acl_token,
                                        open_cluster, close_cluster),
        cmocka_unit_test_setup_teardown(a_client_gets_no_name_or_secret_of_a_server, open_cluster,
                                        close_cluster),
        cmocka_unit_test_setup_teardown(a_refused_join_writes_nothing, open_cluster, close_cluster),
        cmocka_unit_test_setup_teardown(
            a_renewal_needs_a_current_certificate_of_this_ca_and_its_key, open_cluster,
            close_cluster),
        cmocka_unit_test_setup_teardown(a_concurrent_renewal_does_not_undo_a_revocation,
                                        open_cluster, close_cluster),
        cmocka_unit_test_setup_teardown(a_revoked_client_cannot_use_its_token_again, open_cluster,
                                        close_cluster),
        cmocka_unit_test_setup_teardown(expired_records_are_collected_except_for_revocations,
                                        open_cluster, close_cluster),
        cmocka_unit_test_setup_teardown(a_restore_does_not_revive_a_used_token, open_cluster,
                                        close_cluster),
        cmocka_unit_test_setup_teardown(
            the_ca_survives_another_clusters_snapshot_and_follows_its_kek, open_cluster,
            close_cluster),
        cmocka_unit_test_setup_teardown(a_redacted_snapshot_cannot_sign, open_cluster,
                                        close_cluster),
        cmocka_unit_test_setup_teardown(unsafe_changes_are_refused, open_cluster, close_cluster),
        cmocka_unit_test_setup_teardown(a_repeated_request_introduces_the_first_name, open_cluster,
                                        close_cluster),
        cmocka_unit_test_setup_teardown(a_node_without_a_recorded_key_is_revoked_by_its_name,
                                        open_cluster, close_cluster),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
