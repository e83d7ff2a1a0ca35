// SPDX-License-Identifier: Apache-2.0
/* Tests what servers add to jobs with `vault` and `secret` blocks. */
#include "server/methods/job_endpoint.h"
#include "server/server_internal.h"
#include "tests/unit/cmocka_all.h"
#include "tests/unit/server/fixture.h"

static struct server server_with(struct arena *a)
{
    static const char *const names[] = {"vault_default", "vault_infra"};
    struct server s = {0};
    fx_server(a, &s);
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        struct identity *id = model_new(&identity_schema, a);
        id->name = names[i];
        id->ttl = NSEC_HOUR;
        objs_add(a, &OPTIONS(s)->vault_identities, id);
    }
    return s;
}

static struct task *task_with(struct fx *f, struct job *j, const char *cluster)
{
    struct task_group *g = j->task_groups.items[0];
    struct task *t = g->tasks.items[0];
    t->vault = model_new(&vault_schema, f->a);
    t->vault->cluster = cluster;
    return t;
}

static void a_task_gets_an_identity_and_nodes_that_reach_vault(void **state)
{
    struct fx *f = *state;
    struct server s = server_with(f->a);
    struct job *j = fx_job(f, "web", 1);
    struct task_group *g = j->task_groups.items[0];
    const struct task *t = task_with(f, j, "default");
    struct strs errors = {0};
    const size_t before = g->constraints.n;
    for (int i = 0; i < 2; i++) /* The second pass resubmits the stored job. */
        assert_int_equal(server_prepare_vault(&s, f->a, j, &errors), 0);
    assert_int_equal(errors.n, 0);
    assert_int_equal(t->identities.n, 1);
    const struct identity *id = t->identities.items[0];
    assert_string_equal(id->name, "vault_default");
    assert_int_equal(id->ttl, NSEC_HOUR);
    assert_int_equal(g->constraints.n, before + 1);
    const struct constraint *c = g->constraints.items[before];
    assert_string_equal(c->ltarget, "${attr.vault.version}");
    assert_string_equal(c->operand, "semver");
    assert_string_equal(c->rtarget, ">= 0.6.1");
}

static void an_identity_of_the_jobs_own_stays(void **state)
{
    struct fx *f = *state;
    struct server s = server_with(f->a);
    struct job *j = fx_job(f, "web", 1);
    struct task_group *g = j->task_groups.items[0];
    struct task *t = task_with(f, j, "infra");
    struct identity own = {.name = "vault_infra"};
    struct strs errors = {0};
    objs_add(f->a, &t->identities, &own);
    assert_int_equal(server_prepare_vault(&s, f->a, j, &errors), 0);
    assert_int_equal(t->identities.n, 1);
    const struct constraint *c = g->constraints.items[g->constraints.n - 1];
    assert_string_equal(c->ltarget, "${attr.vault.infra.version}");
    assert_string_equal(c->rtarget, ">= 1.11.0");
}

static void a_vault_that_nobody_knows_is_an_error(void **state)
{
    struct fx *f = *state;
    struct server s = server_with(f->a);
    struct job *j = fx_job(f, "web", 1);
    struct strs errors = {0};
    task_with(f, j, "other");
    assert_int_equal(server_prepare_vault(&s, f->a, j, &errors), 0);
    assert_int_equal(errors.n, 1);
    assert_non_null(strstr(errors.items[0], "Vault \"other\" not enabled but used in the job"));
}

static void a_secret_of_a_program_wants_nodes_that_have_it(void **state)
{
    struct fx *f = *state;
    struct job *j = fx_job(f, "web", 1);
    struct task_group *g = j->task_groups.items[0];
    struct task *t = g->tasks.items[0];
    struct secret_source all[] = {{.name = "a", .provider = "sops"},
                                  {.name = "b", .provider = "sops"},
                                  {.name = "c", .provider = "nomad"}};
    const size_t before = g->constraints.n;
    for (size_t i = 0; i < ARRAY_LEN(all); i++)
        objs_add(f->a, &t->secrets, &all[i]);
    for (int i = 0; i < 2; i++)
        assert_int_equal(server_prepare_secrets(f->a, j), 0);
    assert_int_equal(g->constraints.n, before + 1);
    const struct constraint *c = g->constraints.items[before];
    assert_string_equal(c->ltarget, "${attr.plugins.secrets.sops.version}");
    assert_string_equal(c->operand, "is_set");
}

#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, fx_setup, fx_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_task_gets_an_identity_and_nodes_that_reach_vault),
        TEST(an_identity_of_the_jobs_own_stays),
        TEST(a_vault_that_nobody_knows_is_an_error),
        TEST(a_secret_of_a_program_wants_nodes_that_have_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
