// SPDX-License-Identifier: Apache-2.0
/* Tests the claims of workload identities, and how a token's owner is identified. */
#include "server/access/identity.h"
#include "server/access/node_claims.h"
#include "tests/unit/server/fixture.h"
#include "tests/unit/cmocka_all.h"

#include <errno.h>
#include <jansson.h>

static const char *const audience[] = {"vault.io", "b"};
static struct identity vault = {
    .name = "vault", .ttl = NSEC_HOUR, .audience = {(const char **)audience, 2}};
static struct identity consul = {.name = "consul-service",
                                 .audience = {(const char **)audience, 1}};

/* The allocation of a job with an identity of its task and one of a service. */
static const struct allocation *place(struct fx *f, const char *parent)
{
    struct job *j = fx_job(f, "web", 1);
    struct task_group *g = j->task_groups.items[0];
    struct service *s = model_new(&service_schema, f->a);
    s->name = "api-${NOMAD_DC}";
    s->identity = &consul;
    objs_add(f->a, &((struct task *)g->tasks.items[0])->identities, &vault);
    objs_add(f->a, &g->services, s);
    j->parent_id = parent;
    fx_add_node(f, fx_node(f, 1));
    fx_add_job(f, j, 1);
    struct command *c = fx_plan(f, 1, "web");
    objs_add(f->a, &c->plan.placed, fx_alloc(f, 1, "web", 1, 0));
    assert_int_equal(fx_apply(f, c)->dropped, 0);
    struct uuid id = fx_id('a', 1);
    return state_get_alloc(fx_snap(f), &id);
}

static void end(struct fx *f)
{
    struct command *c = fx_command(f, CMD_ALLOC_CLIENT);
    struct allocation *u = fx_alloc(f, 1, "web", 1, 0);
    u->client_status = ALLOC_COMPLETE;
    objs_add(f->a, &c->alloc_client.allocs, u);
    assert_int_equal(fx_apply(f, c)->code, 0);
}

static struct namespace ns;
static const struct node node = {.name = "n1", .datacenter = "dc1"};

static int claims_of(const struct allocation *al, struct identity_handle of, const char *issuer,
                     json_t **ret, nsec_t *ret_end, struct err *err)
{
    of.alloc_id = al->id;
    const struct identity_context at = {issuer, &ns, &node};
    return identity_claims(al, &of, &at, NOW, ret, ret_end, err);
}

static void check_claims(const struct allocation *al, struct identity_handle of, const char *issuer,
                         const char *want)
{
    struct err err = {0};
    json_t *claims = NULL, *wanted = json_loads(want, 0, NULL);
    nsec_t at;
    assert_non_null(wanted);
    assert_int_equal(claims_of(al, of, issuer, &claims, &at, &err), 0);
    assert_int_equal(json_string_length(json_object_get(claims, "jti")), UUID_TEXT_LEN);
    json_object_del(claims, "jti");
    json_object_set_new(wanted, "nomad_allocation_id", json_string(UUID_Z(&al->id)));
    if (!json_equal(claims, wanted)) {
        char *text = json_dumps(claims, JSON_INDENT(1));
        fail_msg("%s", text);
    }
    json_decref(claims);
    json_decref(wanted);
}

static void claims_are_nomads(void **state)
{
    const struct allocation *al = place(*state, NULL);
    check_claims(al, (struct identity_handle){.identity = "default", .workload = "main"}, NULL,
                 "{\"sub\":\"global:default:web:g:main:default\",\"aud\":\"nomadproject.io\","
                 "\"iat\":1700000000,\"nbf\":1700000000,\"nomad_namespace\":\"default\","
                 "\"nomad_job_id\":\"web\",\"nomad_task\":\"main\"}");
    check_claims(al, (struct identity_handle){.identity = "vault", .workload = "main"}, "https://n",
                 "{\"iss\":\"https://n\",\"sub\":\"global:default:web:g:main:vault\","
                 "\"aud\":[\"vault.io\",\"b\"],\"iat\":1700000000,\"nbf\":1700000000,"
                 "\"exp\":1700003600,\"nomad_namespace\":\"default\",\"nomad_job_id\":\"web\","
                 "\"nomad_task\":\"main\"}");
    check_claims(al,
                 (struct identity_handle){.identity = "consul-service",
                                          .workload = "api-${NOMAD_DC}",
                                          .interpolated = "api-dc1",
                                          .type = WORKLOAD_SERVICE},
                 NULL,
                 "{\"sub\":\"global:default:web:g:api-${NOMAD_DC}:consul-service\","
                 "\"aud\":\"vault.io\",\"iat\":1700000000,\"nbf\":1700000000,"
                 "\"nomad_namespace\":\"default\",\"nomad_job_id\":\"web\",\"nomad_service\":"
                 "\"api-dc1\"}");
}

static void a_namespace_adds_claims(void **state)
{
    static const char *const wanted[] = {"where", "unknown"};
    struct fx *f = *state;
    vault.extra_claims = (struct strs){(const char **)wanted, 2};
    const struct allocation *al = place(f, NULL);
    vault.extra_claims = (struct strs){0};
    smap_set(f->a, &ns.required_extra_claims, "unit", "${job.id}/${task.name}@${node.datacenter}");
    smap_set(f->a, &ns.optional_extra_claims, "where", "${job.meta.none} ${x ${group.name}");
    smap_set(f->a, &ns.optional_extra_claims, "other", "x");
    check_claims(al, (struct identity_handle){.identity = "vault", .workload = "main"}, NULL,
                 "{\"sub\":\"global:default:web:g:main:vault\",\"aud\":[\"vault.io\",\"b\"],"
                 "\"iat\":1700000000,\"nbf\":1700000000,\"exp\":1700003600,"
                 "\"nomad_namespace\":\"default\",\"nomad_job_id\":\"web\",\"nomad_task\":\"main\","
                 "\"extra_claims\":{\"unit\":\"web/main@dc1\",\"where\":\"${job.meta.none} ${x "
                 "${group.name}\"}}");
    ns = (struct namespace){0};
}

static void what_is_not_there_is_not_signed(void **state)
{
    static const struct {
        struct identity_handle of;
        const char *text;
    } cases[] = {
        {{.identity = "default", .workload = "other"}, "task not found"},
        {{.identity = "consul-service", .workload = "main"}, "identity not found"},
        {{.identity = "vault", .workload = "main", .type = WORKLOAD_SERVICE}, "identity not found"},
    };
    const struct allocation *al = place(*state, NULL);
    json_t *claims;
    nsec_t at;
    struct err err = {0};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        assert_int_equal(claims_of(al, cases[i].of, NULL, &claims, &at, &err), -ENOENT);
        assert_string_equal(err.text, cases[i].text);
    }
}

static void a_token_is_its_tasks_until_the_allocation_has_ended(void **state)
{
    struct fx *f = *state;
    const struct allocation *al = place(f, "parent");
    const struct identity_handle of = {.identity = "default", .workload = "main"};
    struct workload w;
    struct err err = {0};
    json_t *claims, *other = json_pack("{ss}", "nomad_allocation_id", "x");
    nsec_t at;
    assert_int_equal(claims_of(al, of, NULL, &claims, &at, &err), 0);
    assert_int_equal(workload_of_claims(f->snap, workload_claims_read(claims), &w, &err), 0);
    assert_string_equal(w.ns, "default");
    assert_string_equal(w.job, "parent"); /* whose variables it may read */
    assert_string_equal(w.group, "g");
    assert_string_equal(w.task, "main");
    assert_true(uuid_eq(&w.alloc_id, &al->id));
    assert_int_equal(workload_of_claims(f->snap, workload_claims_read(other), &w, &err), -EACCES);
    end(f);
    assert_int_equal(workload_of_claims(fx_snap(f), workload_claims_read(claims), &w, &err),
                     -EACCES);
    assert_non_null(strstr(err.text, "has ended"));
    json_decref(claims);
    json_decref(other);
    const struct uuid id = fx_id('a', 1);
    assert_int_equal(claims_of(state_get_alloc(f->snap, &id), of, NULL, &claims, &at, &err),
                     -EOWNERDEAD);
}

static void a_node_is_let_in_by_what_introduces_it(void **state)
{
    static const struct {
        const char *name, *pool, *why; /* of the introduction */
    } cases[] = {
        {"", "default", NULL},
        {"n1", "default", NULL},
        {"n2", "default", "introduces the node \"n2\""},
        {"n1", "gpu", "introduces nodes of the pool \"gpu\""},
    };
    struct fx *f = *state;
    struct node *n = fx_node(f, 1), *other = fx_node(f, 2);
    n->name = "n1";
    n->node_pool = "default";
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct err err = {{0}};
        struct node_claims c;
        json_t *j = node_introduction_claims(cases[i].name, cases[i].pool, "eu", NOW, NSEC_MIN);
        assert_int_equal(node_claims_read(j, &c, &err), 0);
        assert_true(c.introduces);
        assert_int_equal(c.end, NOW / NSEC_SEC * NSEC_SEC + NSEC_MIN);
        assert_int_equal(node_claims_admit(&c, n, &err), !cases[i].why);
        assert_non_null(strstr(err.text, nonull(cases[i].why)));
        json_decref(j);
    }
    struct err err = {{0}};
    struct node_claims c;
    json_t *j = node_identity_claims(n, "eu", NOW, NSEC_HOUR);
    assert_int_equal(node_claims_read(j, &c, &err), 0);
    assert_true(node_claims_admit(&c, n, &err));
    assert_false(node_claims_admit(&c, other, &err));
    struct node renamed = *n, successor = *n;
    renamed.name = "db-1";
    successor.secret_id.b[0] ^= 1;
    assert_false(node_claims_admit(&c, &renamed, &err));
    assert_false(node_claims_identify(&c, &successor));
    c.secret_digest = ""; /* as in an identity of an earlier release */
    assert_true(node_claims_identify(&c, n));
    json_object_set_new(j, "nomad_allocation_id", json_string("a task's"));
    assert_int_equal(node_claims_read(j, &c, &err), -EACCES);
    json_decref(j);
}

static void check_claim(const struct allocation *al, struct identity_handle of, const char *name,
                        const char *want)
{
    json_t *claims;
    nsec_t at;
    assert_int_equal(claims_of(al, of, NULL, &claims, &at, NULL), 0);
    assert_string_equal(nonull(json_string_value(json_object_get(claims, name))), want);
    json_decref(claims);
}

static void identities_for_vault_and_consul_name_their_blocks(void **state)
{
    struct fx *f = *state;
    struct identity for_vault = {.name = "vault_default"}, for_consul = {.name = "consul_default"},
                    for_service = {.name = "consul-service_api"};
    struct service service = {.name = "api", .identity = &for_service};
    struct allocation *al = fx_alloc(f, 1, "web", 1, 0);
    struct job *j = fx_job(f, "web", 1);
    struct task_group *g = j->task_groups.items[0];
    struct task *t = g->tasks.items[0];
    al->job = j;
    objs_add(f->a, &t->identities, &for_vault);
    objs_add(f->a, &t->identities, &for_consul);
    objs_add(f->a, &t->services, &service);
    t->vault = &(struct vault_access){.role = "reader", .ns = "eu"};
    g->consul = &(struct consul_access){.ns = "group"};

    struct identity_handle of = {.identity = "vault_default", .workload = "main"};
    check_claim(al, of, "vault_role", "reader");
    check_claim(al, of, "vault_namespace", "eu");
    check_claim(al, of, "consul_namespace", "");
    of.identity = "default";
    check_claim(al, of, "vault_role", "");
    of.identity = "consul_default";
    check_claim(al, of, "consul_namespace", "group");
    t->consul = &(struct consul_access){.ns = "task"};
    check_claim(al, of, "consul_namespace", "task");
    of = (struct identity_handle){
        .identity = "consul-service_api", .workload = "api", .type = WORKLOAD_SERVICE};
    check_claim(al, of, "consul_namespace", "task");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(identities_for_vault_and_consul_name_their_blocks, fx_setup,
                                        fx_teardown),
        cmocka_unit_test_setup_teardown(claims_are_nomads, fx_setup, fx_teardown),
        cmocka_unit_test_setup_teardown(a_namespace_adds_claims, fx_setup, fx_teardown),
        cmocka_unit_test_setup_teardown(what_is_not_there_is_not_signed, fx_setup, fx_teardown),
        cmocka_unit_test_setup_teardown(a_token_is_its_tasks_until_the_allocation_has_ended,
                                        fx_setup, fx_teardown),
        cmocka_unit_test_setup_teardown(a_node_is_let_in_by_what_introduces_it, fx_setup,
                                        fx_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
