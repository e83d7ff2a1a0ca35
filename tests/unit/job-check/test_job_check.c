// SPDX-License-Identifier: Apache-2.0
/* Tests the checks that predict whether clients will accept a job. */
#include <errno.h>
#include <stdio.h>

#include "job-check/job_check.h"
#include "model/json.h"
#include "tests/unit/cmocka_all.h"

struct said {
    struct arena *a;
    struct strs errors, warnings;
};

static struct said check_task_json(const char *task)
{
    struct said s = {.a = arena_new(0)};
    struct job *j;
    const char *json = arena_printf(
        s.a, "{\"TaskGroups\":[{\"Name\":\"g\",\"Tasks\":[{\"Name\":\"t\",%s}]}]}", task);
    assert_int_equal(model_from_json(&job_schema, s.a, str_of(json), "Job", 0, (void **)&j, NULL),
                     0);
    assert_int_equal(job_check_tasks(s.a, j, &s.errors, &s.warnings), 0);
    return s;
}

static void what_a_node_would_refuse_is_an_error(void **state)
{
    static const char *const cases[][2] = {
        {"\"Driver\":\"exec\",\"Config\":{\"comand\":\"date\"}",
         "Task group g: Task t: config of driver \"exec\" has no option \"comand\"; did you mean "
         "\"command\"?"},
        {"\"Driver\":\"exec\"",
         "Task group g: Task t: config of driver \"exec\": option \"command\" is missing"},
        {"\"Driver\":\"exec\",\"Config\":{\"command\":\"date\"},\"Artifacts\":[{\"GetterSource\":"
         "\"gcs::https://h/x\"}]",
         "Task group g: Task t: not supported: artifact source \"gcs::\""},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct said s = check_task_json(cases[i][0]);
        assert_int_equal(s.errors.n, 1);
        assert_memory_equal(s.errors.items[0], cases[i][1], strlen(cases[i][1]));
        assert_int_equal(s.warnings.n, 0);
        arena_free(s.a);
    }
}

static void an_artifact_that_the_task_cannot_see_is_a_warning(void **state)
{
    static const struct {
        const char *driver, *destination;
        bool warns;
    } cases[] = {
        {"exec", "dev/x", true},           {"exec", "/proc", true},
        {"exec", "./local/../sys/", true}, {"exec", "local/dev", false},
        {"exec", "devices/x", false},      {"exec", "", false},
        {"exec", "dev/..", false},         {"raw_exec", "dev/x", false},
        {"exec", "../dev", false},         {"docker", "usr/bin", true},
        {"docker", "/opt", true},          {"docker", "local/x", false},
        {"docker", "./local/", false},     {"docker", "localx", true},
        {"docker", "alloc/data", false},   {"docker", "${NOMAD_TASK_DIR}/x", false},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        char task[256];
        snprintf(task, sizeof(task),
                 "\"Driver\":\"%s\",\"Config\":{\"command\":\"x\"%s},\"Artifacts\":[{"
                 "\"GetterSource\":\"https://h/x\",\"RelativeDest\":\"%s\"}]",
                 cases[i].driver, streq(cases[i].driver, "docker") ? ",\"image\":\"x\"" : "",
                 cases[i].destination);
        struct said s = check_task_json(task);
        if (s.errors.n || s.warnings.n != cases[i].warns)
            fail_msg("%s %s: %s", cases[i].driver, cases[i].destination,
                     s.warnings.n ? s.warnings.items[0] : "no warning");
        arena_free(s.a);
    }
}

#define DOCKER(config) "\"Driver\":\"docker\",\"Config\":{\"image\":\"x\"" config "}"
#define PROCESS(driver) "\"Driver\":\"" driver "\",\"Config\":{\"command\":\"x\"}"
#define TEMPLATE(to, more) ",\"Templates\":[{\"DestPath\":\"" to "\"" more "}]"
#define MOUNT(to) ",\"VolumeMounts\":[{\"Volume\":\"v\",\"Destination\":\"" to "\"}]"
#define SIGNAL ",\"ChangeMode\":\"signal\""

static void settings_that_do_not_work_as_they_seem_are_warnings(void **state)
{
    static const char *const cases[][2] = {
        {DOCKER(",\"advertise_ipv6_address\":true"), NULL},
        {DOCKER(",\"volumes\":[\"./local/a:/etc/a:ro\"]") TEMPLATE("local/a", SIGNAL),
         "does not see changes of the template \"local/a\""},
        {DOCKER(",\"mount\":[{\"type\":\"bind\",\"source\":\"local/a\",\"target\":\"/a\"}]")
             TEMPLATE("${NOMAD_TASK_DIR}/a", ",\"ChangeMode\":\"script\""),
         "does not see changes"},
        {DOCKER(",\"volumes\":[\"local/a:/etc/a\"]") TEMPLATE("local/a", ""), NULL},
        {DOCKER(",\"volumes\":[\"local/d:/etc/d\"]") TEMPLATE("local/d/a", SIGNAL), NULL},
        {DOCKER(",\"volumes\":[\"/local/a:/etc/a\"]") TEMPLATE("local/a", SIGNAL), NULL},
        {PROCESS("exec") MOUNT("/local/d") TEMPLATE("local/d/e/a", ""),
         "the volume_mount on \"/local/d\" hides the template \"local/d/e/a\""},
        {DOCKER("") MOUNT("${NOMAD_ALLOC_DIR}/d/") TEMPLATE("../alloc/d/a", ""), "hides"},
        {PROCESS("raw_exec") MOUNT("d") TEMPLATE("d/a", ""), "hides"},
        {PROCESS("exec") MOUNT("/d") ",\"Artifacts\":[{\"RelativeDest\":\"d\"}]",
         "hides the artifact \"d\""},
        {PROCESS("raw_exec") MOUNT("/d") TEMPLATE("d/a", ""), NULL},
        {PROCESS("exec") MOUNT("/local/d") TEMPLATE("local/dd", ""), NULL},
        {PROCESS("exec") MOUNT("/d") TEMPLATE("d/a", ",\"Envvars\":true"), NULL},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct said s = check_task_json(cases[i][0]);
        const char *text = s.warnings.n ? s.warnings.items[0] : "no warning";
        if (s.errors.n || s.warnings.n != !!cases[i][1] || !strstr(text, nonull(cases[i][1])))
            fail_msg("%s: %s", cases[i][0], s.errors.n ? s.errors.items[0] : text);
        arena_free(s.a);
    }
}

static void a_driver_that_another_agent_may_have_is_a_warning(void **state)
{
    static const char *const cases[][2] = {
        {"nspawn", "driver \"nspawn\" is not supported yet: only a node with Nomad's own agent can "
                   "have it"},
        {"raw_exce", "driver \"raw_exce\" is not known; did you mean \"raw_exec\"?"},
        {"Docker", "driver \"Docker\" is not known; did you mean \"docker\"?"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        char task[64];
        snprintf(task, sizeof(task), "\"Driver\":\"%s\"", cases[i][0]);
        struct said s = check_task_json(task);
        assert_int_equal(s.errors.n, 0);
        assert_int_equal(s.warnings.n, 1);
        assert_string_equal(s.warnings.items[0] + strlen("Task group g: Task t: "), cases[i][1]);
        arena_free(s.a);
    }
}

static void what_the_node_fills_in_is_left_to_it(void **state)
{
    struct said s =
        check_task_json("\"Driver\":\"exec\",\"Config\":{\"command\":\"date\",\"pids_limit\":"
                        "\"${meta.pids}\"},\"Artifacts\":[{\"GetterSource\":\"${meta.at}::x\"}]");
    assert_int_equal(s.errors.n + s.warnings.n, 0);
    arena_free(s.a);
}

static void settings_that_an_s3_source_ignores_are_warnings(void **state)
{
    struct said s =
        check_task_json("\"Driver\":\"exec\",\"Config\":{\"command\":\"date\"},\"Artifacts\":[{"
                        "\"GetterSource\":\"b.s3.eu-1.amazonaws.com/k\","
                        "\"GetterHeaders\":{\"A\":\"b\"},\"GetterOptions\":{\"region\":\"r\"}}]");
    assert_int_equal(s.errors.n, 0);
    assert_int_equal(s.warnings.n, 2);
    assert_non_null(strstr(s.warnings.items[0], "\"headers\""));
    assert_non_null(strstr(s.warnings.items[1], "\"region\""));
    arena_free(s.a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_a_node_would_refuse_is_an_error),
        cmocka_unit_test(an_artifact_that_the_task_cannot_see_is_a_warning),
        cmocka_unit_test(settings_that_do_not_work_as_they_seem_are_warnings),
        cmocka_unit_test(a_driver_that_another_agent_may_have_is_a_warning),
        cmocka_unit_test(what_the_node_fills_in_is_left_to_it),
        cmocka_unit_test(settings_that_an_s3_source_ignores_are_warnings),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
