// SPDX-License-Identifier: Apache-2.0
/* Tests that a job stays the same after it has passed through Nomad's servers or its library. */
#include "jobspec/round_trip.h"
#include "tests/unit/jobspec/jobs.h"

#define CONSTRAINT(ATTRIBUTE, OPERATOR, VALUE)                                                     \
    "constraint {\n attribute = \"${attr." ATTRIBUTE "}\"\n operator = \"" OPERATOR                \
    "\"\n value = \"" VALUE "\"\n}\n"
#define CNI CONSTRAINT("plugins.cni.version.bridge", "semver", ">= 0.4.0")
#define SIGNALS CONSTRAINT("os.signals", "set_contains", "SIGHUP")
#define LINUX CONSTRAINT("kernel.name", "=", "linux")
#define BRIDGE "network {\n mode = \"bridge\"\n}\n"
#define IDENTITY "identity {}\n"
#define SERVICE(MORE) "service {\n name = \"s\"\n" MORE "}\n"
#define NOMADS_SERVICE SERVICE("cluster = \"default\"\n on_update = \"require_healthy\"\n")
#define TEMPLATE(SIGNAL)                                                                           \
    "template {\n data = \"x\"\n destination = \"local/x\"\n change_mode = \"signal\"\n "          \
    "change_signal = \"" SIGNAL "\"\n}\n"

static void only_real_changes_differ_from_an_exported_job(void **state)
{
    static const struct {
        const char *stored_group, *stored_task, *group, *task;
        enum change want;
    } cases[] = {
        {"", IDENTITY, "", "", 0},
        {"", "", "", IDENTITY, 0},
        {"", IDENTITY, "count = 2\n", "", CHG_INPLACE},
        {"", "identity {\n env = true\n}\n", "", "", CHG_DESTROY},
        {"", IDENTITY, "", "identity {\n file = true\n}\n", CHG_DESTROY},
        {"", IDENTITY TEMPLATE("SIGHUP"), "", TEMPLATE("sighup"), 0},
        {"", IDENTITY TEMPLATE("SIGHUP"), "", TEMPLATE("sigusr1"), CHG_DESTROY},
        {NOMADS_SERVICE, IDENTITY NOMADS_SERVICE, SERVICE(""), SERVICE(""), 0},
        {NOMADS_SERVICE, IDENTITY, SERVICE("on_update = \"ignore\"\n"), "", CHG_INPLACE},
        {BRIDGE LINUX SIGNALS CNI, IDENTITY, BRIDGE LINUX, "", 0},
        {BRIDGE LINUX CNI, IDENTITY, BRIDGE, "", CHG_INPLACE},
        {CNI, IDENTITY, "", "", CHG_INPLACE},
        {SIGNALS, "", "", "", CHG_INPLACE},
        {CONSTRAINT("consul.version", "semver", ">= 1.8.0"), IDENTITY, "", "", CHG_INPLACE},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        const struct job *stored = group_with(a, "", cases[i].stored_group, cases[i].stored_task);
        struct job *j = group_with(a, "", cases[i].group, cases[i].task);
        assert_int_equal(job_adopt_spelling(a, j, stored), 0);
        if (model_change(&job_schema, stored, j) != cases[i].want)
            fail_msg("case %zu: change %d", i, model_change(&job_schema, stored, j));
    }
}

static void a_start_without_our_settings_is_recognized(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct job *stored =
        group_with(a, "", "migrate {\n start_first = true\n}\n", "logs {\n journal = true\n}\n");
    struct job *read_back = group_with(a, "", "", ""),
               *changed = group_with(a, "", "count = 2\n", "");
    stored->create_index = 7;
    stored->stop = true;
    assert_int_equal(job_is_lossy_start(a, read_back, stored), 0); /* It comes from a file. */
    read_back->create_index = changed->create_index = 7;
    assert_int_equal(job_is_lossy_start(a, read_back, stored), 1);
    assert_int_equal(job_is_lossy_start(a, changed, stored), 0);
    stored->stop = false;
    assert_int_equal(job_is_lossy_start(a, read_back, stored), 0);
}

static void a_named_identity_leaves_the_place_of_the_default_one(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct job *j = group_with(a, "", "", "");
    struct task *t = ((struct task_group *)j->task_groups.items[0])->tasks.items[0];
    struct identity named = {.name = "example", .file = true, .env = true};
    t->identity = &named;
    assert_int_equal(job_canonicalize(a, j), 0);
    assert_int_equal(t->identities.n, 1);
    assert_ptr_equal(t->identities.items[0], &named);
    assert_string_equal(named.filepath, "secrets/nomad_token");
    assert_string_equal(t->identity->name, IDENTITY_DEFAULT);
    assert_true(t->identity->env && !t->identity->file);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_real_changes_differ_from_an_exported_job),
        cmocka_unit_test(a_start_without_our_settings_is_recognized),
        cmocka_unit_test(a_named_identity_leaves_the_place_of_the_default_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
