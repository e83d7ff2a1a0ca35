// SPDX-License-Identifier: Apache-2.0
/* Tests template secrets with a mock Vault: the requests, their timing and the resulting
 * updates. */
#include "tests/unit/cmocka_all.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "client/env/slot.h"
#include "client/task/task_runner.h"
#include "client/template/source.h"
#include "client/vault/task_vault.h"
#include "tests/sim/host/box.h"
#include "tests/support/server/venv.h"
#include "vault/vault.h"

/* ---- mocks ---- */

static struct {
    char asked[300], body[300], token[50]; /* the last request */
    remote_response_cb then;
    void *user;
    char answer[2000], trouble[300];
    unsigned answers, slots, doubts;
    bool slots_are_taken;
    slot_cb grant;
} seen;
static struct template_reader who;
static struct venv clock_env;
static struct box box;

/* Only the clock and the timers of the simulated machine are used. */
void box_forget_units(struct box *b unused_arg)
{
}

void box_forget_records(struct box *b unused_arg, bool all unused_arg)
{
}

void task_vault_verify_soon(struct task_runner *tr unused_arg)
{
    seen.doubts++;
}

struct vault *vaults_find(const struct vaults *all unused_arg, const char *cluster)
{
    return streq(cluster, "default") ? (struct vault *)&seen : NULL;
}

static struct vault_config config;

const struct vault_config *vault_config_of(const struct vault *v unused_arg)
{
    return &config;
}

int vault_send(struct vault *v unused_arg, const struct vault_request *q, const char *token,
               const char *ns unused_arg, remote_response_cb answer, void *user,
               struct remote_call **ret unused_arg)
{
    snprintf(seen.asked, sizeof(seen.asked), "%s %s", q->method, q->path);
    snprintf(seen.body, sizeof(seen.body), "%.*s", STR_ARG(q->body));
    snprintf(seen.token, sizeof(seen.token), "%s", nonull(token));
    seen.then = answer;
    seen.user = user;
    return 0;
}

struct remote_call *remote_cancel(struct remote_call *k unused_arg)
{
    return NULL;
}

int slot_acquire(struct client_env *env unused_arg, const struct slot_request *request unused_arg,
                 slot_cb cb, void *user unused_arg, struct slot **ret)
{
    seen.slots++;
    seen.grant = cb;
    *ret = (struct slot *)&seen;
    return seen.slots_are_taken ? SLOT_WAITS : 0;
}

struct slot *slot_release(struct slot *s)
{
    seen.slots -= s != NULL;
    return NULL;
}

const struct template_reader *template_watch_reader(const struct template_watch *w unused_arg)
{
    return &who;
}

void template_watch_publish(struct template_watch *w unused_arg, struct str json)
{
    seen.answers++;
    snprintf(seen.answer, sizeof(seen.answer), "%.*s", STR_ARG(json));
}

void template_watch_set_error(struct template_watch *w unused_arg, const char *text)
{
    snprintf(seen.trouble, sizeof(seen.trouble), "%s", text);
}

/* The tests' keys have no quotes. */
int template_key_args(struct arena *a, const char *key, struct strs *ret)
{
    int r = 0;
    for (const char *p = key; r == 0 && *p; p += strspn(p, " ")) {
        size_t n = strcspn(p, " ");
        r = strs_add(a, ret, arena_strndup(a, p, n));
        p += n;
    }
    return r;
}

/* ---- a watch ---- */

static struct token_record token = {.name = TOKEN_VAULT, .jwt = "hvs.own"};
static void *tokens[] = {&token};
static struct vault_access access_block = {.cluster = "default"};
static const struct task task = {.name = "t", .vault = &access_block};
static struct client_env env;
static struct allocation alloc = {.id = {{1}}, .ns = "default"};
static struct alloc_context home = {.env = &env, .alloc = &alloc};
static struct task_runner runner = {.ctx = &home, .task = &task, .tokens.all = {tokens, 1}};
static const struct source_context place = {.env = &env};

static struct template_watch *begin(const char *key)
{
    static struct template_watch w;
    struct err err = {0};
    w = (struct template_watch){.source = &template_source_vault, .context = &place, .key = key};
    memset(&seen, 0, sizeof(seen));
    who = (struct template_reader){.alloc = &alloc, .task = &task, .tr = &runner};
    assert_int_equal(template_source_vault.begin(&w, &err), 0);
    return &w;
}

/* Runs until Vault gets a request or a slot is awaited, and returns the time that has passed. */
static nsec_t time_comes(void)
{
    const nsec_t begin = clock_env.now;
    seen.asked[0] = '\0';
    while (!*seen.asked && !seen.slots)
        assert_true(venv_step(&clock_env));
    return clock_env.now - begin;
}

#define DENIED "{\"errors\":[\"permission denied\"]}"

static void vault_says(int status, const char *body)
{
    seen.then(seen.user, status, str_of(body));
}

/* Confirms the secret whenever it is looked up. Any other request must come after about that many
 * minutes. */
static void assert_minutes(nsec_t most)
{
    nsec_t passed = time_comes();
    for (; strstr(seen.asked, "/lookup"); passed += time_comes())
        vault_says(200, "{}");
    assert_in_range(passed, most * NSEC_MIN * 7 / 8, most * NSEC_MIN + NSEC_SEC);
}

static void a_secret_is_found_whatever_its_store(void **state)
{
    struct template_watch *w = begin("secret kv/app/db");
    time_comes();
    assert_string_equal(seen.asked, "GET /v1/sys/internal/ui/mounts/kv/app/db");
    assert_string_equal(seen.token, "hvs.own");
    vault_says(200,
               "{\"data\":{\"path\":\"kv/\",\"type\":\"kv\",\"options\":{\"version\":\"2\"}}}");
    assert_string_equal(seen.asked, "GET /v1/kv/data/app/db");
    vault_says(200, "{\"request_id\":\"1\",\"data\":{\"data\":{\"a\":\"b\"}}}");
    assert_string_equal(seen.answer,
                        "{\"LeaseID\":null,\"LeaseDuration\":null,\"Renewable\":null,"
                        "\"Data\":{\"data\":{\"a\":\"b\"}},\"Warnings\":null,\"Auth\":null,"
                        "\"WrapInfo\":null,\"RequestID\":\"1\"}");
    assert_minutes(5);
    assert_string_equal(seen.asked, "GET /v1/kv/data/app/db");
    vault_says(200, "{\"request_id\":\"2\",\"data\":{\"data\":{\"a\":\"b\"}}}");
    assert_int_equal(seen.answers, 1);
    time_comes();
    vault_says(200, "{\"request_id\":\"3\",\"data\":{\"data\":{\"a\":\"c\"}}}");
    assert_int_equal(seen.answers, 2);
    template_source_vault.end(w);
}

static void a_request_waits_for_a_slot_and_holds_it_until_the_answer(void **state)
{
    struct template_watch *w = begin("secret kv/app/db");
    seen.slots_are_taken = true;
    time_comes();
    assert_string_equal(seen.asked, "");
    seen.slots_are_taken = false;
    seen.grant(w->state, NULL);
    vault_says(403, DENIED);
    assert_int_equal(seen.slots, 1);
    vault_says(200, "{\"data\":{\"a\":\"b\"}}");
    assert_int_equal(seen.slots, 0);
    template_source_vault.end(w);
}

static void a_lease_is_renewed_until_that_adds_little(void **state)
{
    struct template_watch *w = begin("secret database/creds/app");
    time_comes();
    vault_says(403, DENIED);
    assert_string_equal(seen.asked, "GET /v1/database/creds/app");
    vault_says(200, "{\"lease_id\":\"l/1\",\"lease_duration\":3600,\"renewable\":true,"
                    "\"data\":{\"username\":\"u\"}}");
    assert_minutes(40);
    assert_string_equal(seen.asked, "POST /v1/sys/leases/renew");
    assert_string_equal(seen.body, "{\"lease_id\":\"l/1\"}");
    vault_says(200, "{\"lease_id\":\"l/1\",\"lease_duration\":3600,\"renewable\":true}");
    assert_minutes(40);
    vault_says(200, "{\"lease_id\":\"l/1\",\"lease_duration\":900,\"renewable\":true}");
    assert_minutes(0); /* Less than a third of a full term is left. */
    assert_string_equal(seen.asked, "GET /v1/database/creds/app");
    assert_int_equal(seen.answers, 1);
    vault_says(200, "{\"lease_id\":\"l/2\",\"lease_duration\":3600,\"renewable\":true,"
                    "\"data\":{\"username\":\"v\"}}");
    /* The task gets part of the remaining 15 minutes to switch to the new secret. */
    assert_int_equal(seen.answers, 2);
    assert_int_equal(w->old_until - now_wall(), 10 * NSEC_MIN);
    template_source_vault.end(w);
}

#define USER(n)                                                                                    \
    "{\"lease_id\":\"l/" #n                                                                        \
    "\",\"lease_duration\":3600,\"renewable\":true,\"data\":{\"username\":\"u" #n "\"}}"

static struct template_watch *begin_user(void)
{
    struct template_watch *w = begin("secret database/creds/app");
    time_comes();
    vault_says(403, DENIED);
    vault_says(200, USER(1));
    return w;
}

static void what_was_made_for_a_task_outlives_the_agent(void **state)
{
    char dir[] = "/tmp/nomad-kept-XXXXXX", path[200];
    home.dir.secrets = mkdtemp(dir);
    snprintf(path, sizeof(path), "%s/t", dir);
    assert_int_equal(mkdir(path, 0700), 0);
    env.stopping = true;
    template_source_vault.end(begin_user());
    struct template_watch *w = begin("secret database/creds/app");
    time_comes();
    assert_non_null(strstr(seen.answer, "\"username\":\"u1\""));
    assert_int_equal(w->old_until, 0); /* Templates store their own deadlines. */
    assert_string_equal(seen.asked, "POST /v1/sys/leases/renew");
    vault_says(400, "{\"errors\":[\"lease not found\"]}"); /* revoked meanwhile */
    assert_in_range(w->valid_until, 1, now_wall());
    time_comes();
    vault_says(403, DENIED);
    vault_says(200, USER(2));
    template_source_vault.end(w);
    token.jwt = "hvs.other"; /* A lease ends with the token that created it. */
    w = begin("secret database/creds/app");
    time_comes();
    assert_int_equal(seen.answers, 0);
    assert_in_range(w->valid_until, 1, now_wall());
    env.stopping = false; /* A secret that no template reads any more is not kept. */
    template_source_vault.end(w);
    token.jwt = "hvs.own";
    home.dir.secrets = NULL;
    assert_int_equal(rmdir(path), 0);
    assert_int_equal(rmdir(dir), 0);
}

static void a_new_token_replaces_leases_but_not_certificates(void **state)
{
    struct template_watch *w = begin_user();
    token.jwt = "hvs.new";
    template_source_vault.tokens_changed(w);
    assert_in_range(w->valid_until, 1, now_wall());
    assert_int_equal(time_comes(), 0);
    assert_string_equal(seen.token, "hvs.new");
    vault_says(200, USER(2));
    assert_non_null(strstr(seen.answer, "u2"));
    template_source_vault.end(w);

    char body[200];
    w = begin("pkiCert pki/issue/web common_name=x");
    time_comes();
    snprintf(body, sizeof(body), "{\"data\":{\"certificate\":\"C\",\"expiration\":%lld}}",
             (long long)((now_wall() + 720 * NSEC_HOUR) / NSEC_SEC));
    vault_says(200, body);
    token.jwt = "hvs.own";
    template_source_vault.tokens_changed(w);
    assert_minutes(INT64_C(480) * 60);
    template_source_vault.end(w);
}

static void a_lease_that_ends_with_a_batch_token_is_replaced_under_the_next_token(void **state)
{
    const struct token_record original = token;
    struct template_watch *w = begin_user();
    token.is_final = true;
    token.until = now_wall() + NSEC_HOUR;
    assert_minutes(40);
    char body[100];
    snprintf(body, sizeof(body), "{\"lease_id\":\"l/1\",\"lease_duration\":%lld}",
             (long long)((token.until - now_wall()) / NSEC_SEC));
    vault_says(200, body);
    while (now_wall() < token.until - NSEC_MIN) {
        venv_run(&clock_env, clock_env.now + NSEC_SEC);
        assert_true(has_prefix(seen.asked, "POST /v1/sys/leases/"));
        if (seen.slots)
            vault_says(200, "{}");
    }
    token = (struct token_record){.name = TOKEN_VAULT, .jwt = "hvs.next"};
    template_source_vault.tokens_changed(w);
    assert_int_equal(time_comes(), 0);
    assert_string_equal(seen.asked, "GET /v1/database/creds/app");
    assert_string_equal(seen.token, "hvs.next");
    template_source_vault.end(w);
    token = original;
}

static void a_revoked_lease_is_noticed_and_a_forbidden_lookup_is_not_taken_for_one(void **state)
{
    struct template_watch *w = begin_user();
    assert_in_range(time_comes(), 4 * NSEC_MIN, 5 * NSEC_MIN);
    vault_says(403, DENIED);
    time_comes();
    assert_string_equal(seen.asked, "POST /v1/sys/leases/lookup");
    vault_says(400, "{\"errors\":[\"invalid lease\"]}");
    assert_int_equal(time_comes(), 0);
    assert_string_equal(seen.asked, "GET /v1/database/creds/app");
    vault_says(403, DENIED);
    assert_string_equal(seen.trouble, "HTTP status 403: permission denied");
    assert_int_equal(seen.doubts, 1);
    template_source_vault.end(w);
}

static void a_lease_that_may_be_renewed_but_not_looked_up_is_kept(void **state)
{
    struct template_watch *w = begin_user();
    for (int renewals = 0; renewals < 2;) {
        time_comes();
        assert_true(has_prefix(seen.asked, "POST /v1/sys/leases/"));
        const bool renews = has_suffix(seen.asked, "/renew");
        renewals += renews;
        vault_says(renews ? 200 : 403, renews ? USER(1) : DENIED);
    }
    template_source_vault.end(w);
}

static void a_refused_renewal_is_followed_by_a_lookup(void **state)
{
    char dir[] = "/tmp/nomad-kept-XXXXXX", path[200];
    home.dir.secrets = mkdtemp(dir);
    snprintf(path, sizeof(path), "%s/t", dir);
    assert_int_equal(mkdir(path, 0700), 0);
    env.stopping = true;
    template_source_vault.end(begin_user());
    env.stopping = false;
    struct template_watch *w = begin("secret database/creds/app");
    time_comes();
    vault_says(403, DENIED);
    assert_int_equal(time_comes(), 0);
    assert_string_equal(seen.asked, "POST /v1/sys/leases/lookup");
    template_source_vault.end(w);
    home.dir.secrets = NULL;
    assert_int_equal(rmdir(path), 0);
    assert_int_equal(rmdir(dir), 0);
}

static void a_renewal_is_repeated_while_the_database_is_away(void **state)
{
    struct template_watch *w = begin_user();
    assert_minutes(40);
    vault_says(400, "{\"errors\":[\"failed to renew entry: resp: nil err: connection refused\"]}");
    assert_non_null(strstr(seen.trouble, "connection refused"));
    time_comes();
    assert_string_equal(seen.asked, "POST /v1/sys/leases/renew");
    template_source_vault.end(w);
}

#define STATIC_ROLE(password, ttl)                                                                 \
    "{\"data\":{\"password\":\"" password "\",\"rotation_period\":3600,\"ttl\":" #ttl "}}"

static void a_static_role_changes_with_its_password_and_not_with_its_countdown(void **state)
{
    struct template_watch *w = begin("secret database/static-creds/app");
    time_comes();
    vault_says(403, DENIED);
    vault_says(200, STATIC_ROLE("one", 100));
    time_comes();
    vault_says(200, STATIC_ROLE("one", 0));
    assert_int_equal(seen.answers, 1);
    assert_true(w->valid_until > now_wall());
    time_comes();
    vault_says(200, STATIC_ROLE("two", 3600));
    assert_int_equal(seen.answers, 2);
    assert_in_range(w->old_until, 1, now_wall());
    template_source_vault.end(w);
}

static void a_token_in_a_secret_renews_itself(void **state)
{
    struct template_watch *w = begin("secret auth/token/create ttl=1h");
    time_comes();
    vault_says(403, DENIED);
    vault_says(
        200,
        "{\"auth\":{\"client_token\":\"hvs.child\",\"lease_duration\":3600,\"renewable\":true}}");
    assert_minutes(40);
    assert_string_equal(seen.asked, "POST /v1/auth/token/renew-self");
    assert_string_equal(seen.token, "hvs.child");
    template_source_vault.end(w);
}

static void what_is_missing_is_said_and_looked_for(void **state)
{
    struct template_watch *w = begin("secret kv/x");
    token.jwt = "";
    venv_settle(&clock_env);
    assert_string_equal(seen.trouble, "the task has no token of Vault's yet");
    token.jwt = "hvs.own";
    time_comes();
    vault_says(0, "Connection refused");
    assert_string_equal(seen.trouble, "Connection refused");
    time_comes();
    vault_says(200, "{\"data\":{\"type\":\"kv\",\"path\":\"kv/\"}}");
    assert_string_equal(seen.asked, "GET /v1/kv/x");
    vault_says(404, "{\"errors\":[]}");
    assert_string_equal(seen.trouble, "there is none");
    time_comes();
    vault_says(200, "{\"data\":{}}");
    assert_string_equal(seen.trouble, "");
    assert_int_equal(seen.answers, 1);
    template_source_vault.end(w);
}

static void names_and_certificates_are_answers_too(void **state)
{
    struct template_watch *w = begin("secrets kv/app");
    time_comes();
    vault_says(200,
               "{\"data\":{\"path\":\"kv/\",\"type\":\"kv\",\"options\":{\"version\":\"2\"}}}");
    assert_string_equal(seen.asked, "LIST /v1/kv/metadata/app");
    vault_says(404, "{\"errors\":[]}");
    assert_string_equal(seen.answer, "[]");
    time_comes();
    vault_says(200, "{\"data\":{\"keys\":[\"b\",\"a/\"]}}");
    assert_string_equal(seen.answer, "[\"a/\",\"b\"]");
    template_source_vault.end(w);
    w = begin("pkiCert pki/issue/web common_name=x");
    time_comes();
    assert_string_equal(seen.asked, "POST /v1/pki/issue/web");
    assert_string_equal(seen.body, "{\"common_name\":\"x\"}");
    vault_says(200,
               "{\"data\":{\"certificate\":\"C\",\"private_key\":\"K\\n\",\"issuing_ca\":\"A\"}}");
    assert_string_equal(seen.answer, "{\"Cert\":\"C\\n\",\"Key\":\"K\\n\",\"CA\":\"A\\n\","
                                     "\"CAChain\":[\"A\\n\"]}");
    template_source_vault.end(w);
}

static void a_permanent_error_fails_at_once(void **state)
{
    static const struct task plain = {.name = "t"};
    struct template_watch w = {.context = &place, .key = "secret kv/x"};
    struct err err = {0};
    who = (struct template_reader){.task = &plain, .tr = &runner};
    assert_int_equal(template_source_vault.begin(&w, &err), -EOPNOTSUPP);
    assert_string_equal(err.text, "the task has no vault block");
    who.task = &task;
    access_block.cluster = "infra";
    assert_int_equal(template_source_vault.begin(&w, &err), -EOPNOTSUPP);
    assert_string_equal(err.text, "this node's configuration has no Vault \"infra\"");
    access_block.cluster = "default";
    w.key = "secret kv/x hidden";
    assert_int_equal(template_source_vault.begin(&w, &err), -EINVAL);
    assert_null(strstr(err.text, "hidden"));
}

static int try_key(const char *key, const char *ns, struct err *err)
{
    struct template_watch w = {.context = &place, .key = key};
    who = (struct template_reader){.alloc = &alloc, .task = &task, .tr = &runner};
    access_block.ns = ns;
    int r = template_source_vault.begin(&w, err);
    if (r == 0)
        template_source_vault.end(&w);
    access_block.ns = NULL;
    return r;
}

static void a_template_does_not_log_in_with_the_agents_certificate(void **state)
{
    struct err err = {0};
    assert_int_equal(try_key("secret auth/cert/login name=web", NULL, &err), 0);
    config.has_client_certificate = true;
    assert_int_equal(try_key("secret auth/cert/login name=web", NULL, &err), -EPERM);
    assert_non_null(strstr(err.text, "vault.cert_file"));
    assert_int_equal(try_key("pkiCert /team/%61uth/a/b/%6cogin%2f?x", NULL, &err), -EPERM);
    assert_int_equal(try_key("secret cert/login name=web", "auth", &err), -EPERM);
    assert_int_equal(try_key("secret kv/auth/login", NULL, &err), 0);
    assert_int_equal(try_key("secret kv/login a=b", NULL, &err), 0);
    assert_int_equal(try_key("secret auth/token/create ttl=1h", NULL, &err), 0);
    config.has_client_certificate = false;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_secret_is_found_whatever_its_store),
        cmocka_unit_test(a_request_waits_for_a_slot_and_holds_it_until_the_answer),
        cmocka_unit_test(a_lease_is_renewed_until_that_adds_little),
        cmocka_unit_test(what_was_made_for_a_task_outlives_the_agent),
        cmocka_unit_test(a_new_token_replaces_leases_but_not_certificates),
        cmocka_unit_test(a_lease_that_ends_with_a_batch_token_is_replaced_under_the_next_token),
        cmocka_unit_test(a_revoked_lease_is_noticed_and_a_forbidden_lookup_is_not_taken_for_one),
        cmocka_unit_test(a_lease_that_may_be_renewed_but_not_looked_up_is_kept),
        cmocka_unit_test(a_refused_renewal_is_followed_by_a_lookup),
        cmocka_unit_test(a_renewal_is_repeated_while_the_database_is_away),
        cmocka_unit_test(a_static_role_changes_with_its_password_and_not_with_its_countdown),
        cmocka_unit_test(a_token_in_a_secret_renews_itself),
        cmocka_unit_test(what_is_missing_is_said_and_looked_for),
        cmocka_unit_test(names_and_certificates_are_answers_too),
        cmocka_unit_test(a_template_does_not_log_in_with_the_agents_certificate),
        cmocka_unit_test(a_permanent_error_fails_at_once),
    };
    venv_init(&clock_env, 1, 1000 * NSEC_HOUR, NULL, 0);
    box_init(&box, &clock_env.env, NULL, 1, 0);
    box_enter(&box);
    const int failures = cmocka_run_group_tests(tests, NULL, NULL);
    venv_free(&clock_env);
    return failures;
}
