// SPDX-License-Identifier: Apache-2.0
/* Tests the `disk` commands. */
#include <string.h>

#include "tests/unit/cli/fake.h"
#include "tests/unit/cmocka_all.h"

#define CURRENT "0a111111-0000-0000-0000-000000000001"
#define KEPT "0a222222-0000-0000-0000-000000000002"
#define TAKER "0b333333-0000-0000-0000-000000000003"
#define DISK(id, more) "{\"ID\":\"" id "\",\"NodeName\":\"n1\"" more "}"
#define LEFT(id) DISK(id, ",\"Loss\":\"its node is down\"")
#define INSTANCES(disk, kept)                                                                      \
    {                                                                                              \
        "GET", "/v1/job/db/instances", 200,                                                        \
            "[{\"JobID\":\"db\",\"TaskGroup\":\"g\",\"Name\":\"db.g[0]\",\"Disk\":" disk           \
            ",\"KeptDisks\":[" kept "]}]"                                                          \
    }
#define BEFORE INSTANCES(DISK(CURRENT, ""), LEFT(KEPT))
#define JOBS                                                                                       \
    {                                                                                              \
        "GET", "/v1/jobs", 200, "[{\"ID\":\"db\",\"Namespace\":\"prod\"}]"                         \
    }
#define JOB(stop)                                                                                  \
    {                                                                                              \
        "GET", "/v1/job/db", 200,                                                                  \
            "{\"ID\":\"db\",\"Stop\":" stop ",\"TaskGroups\":[{\"Name\":\"g\",\"Count\":1}]}"      \
    }
#define RESTORE                                                                                    \
    {                                                                                              \
        "PUT", "/v1/job/db/restore-disk", 200, "{}"                                                \
    }
#define TAKER_IS(status)                                                                           \
    {                                                                                              \
        "GET", "/v1/allocation/" TAKER, 200,                                                       \
            "{\"ID\":\"" TAKER "\",\"ClientStatus\":\"" status "\"}"                               \
    }

/* The text is looked for in the output after a success, and in the errors otherwise. */
static void expect(const struct canned *list, const char *line, int code, const char *text)
{
    fake_start(list);
    const struct ran r = run_cli(line);
    fake_stop();
    if (r.code != code || !strstr(code ? r.err : r.out, text))
        fail_msg("`%s` exited with %d and printed: %s%s", line, r.code, r.out, r.err);
}

static void disks_are_listed_with_their_state(void **state)
{
    static const struct canned list[] = {JOBS, BEFORE, {NULL}};
    expect(list, "disk list d", 0, "n1         current");
    expect(list, "disk list d", 0, "not while its node is away  its node is down");
    expect(list, "disk list -t {{range.}}{{.Name}}{{end}} d", 0, "db.g[0]");
}

static void a_disk_is_selected_by_a_unique_prefix(void **state)
{
    static const struct canned list[] = {
        JOBS, BEFORE, {"PUT", "/v1/job/db/release-disk", 200, "{}"}, {NULL}};
    expect(list, "disk release -yes db 0", 1, "at least two characters");
    expect(list, "disk release -yes db 0a", 1, "Prefix matched multiple disks");
    expect(list, "disk release -yes db 0c", 1, "has no disk with prefix or ID \"0c\"");
    expect(list, "disk restore -yes db 0a1", 1, "only a kept copy can be restored");
    expect(list, "disk release -yes db 0a2", 0, "is a kept copy already");
    expect(list, "disk release -yes -delete db 0a2", 0, "Its node will delete it");
    assert_string_equal(fake_body, "{\"DiskID\":\"" KEPT "\",\"Delete\":true}");
    assert_non_null(strstr(fake_url, "namespace=prod"));
}

static void servers_without_the_routes_are_named(void **state)
{
    static const struct canned old_agent[] = {JOBS, {NULL}};
    static const struct canned old_server[] = {
        JOBS, {"GET", "/v1/job/db/instances", 500, "rpc: can't find method Job.Instances"}, {NULL}};
    expect(old_agent, "disk list db", 1, "keep no records of disks");
    expect(old_server, "disk release -yes db 0a1", 1, "keep no records of disks");
}

static void a_restore_is_followed_until_an_allocation_runs_with_the_data(void **state)
{
    static const struct canned list[] = {JOBS,
                                         BEFORE,
                                         RESTORE,
                                         JOB("false"),
                                         INSTANCES(DISK(KEPT, ""), LEFT(CURRENT)),
                                         INSTANCES(DISK(TAKER, ""), LEFT(CURRENT)),
                                         TAKER_IS("pending"),
                                         TAKER_IS("running"),
                                         {NULL}};
    expect(list, "disk restore -yes db 0a2", 0, "\"0b333333\" has started with the data");
    expect(list, "disk restore -yes -detach db 0a2", 0, "Restoring disk \"0a222222\"");
    assert_non_null(strstr(fake_url, "restore-disk"));
}

static void a_restore_fails_if_no_allocation_runs_with_the_data(void **state)
{
    static const struct canned stopped[] = {
        JOBS, BEFORE, RESTORE, JOB("true"), INSTANCES(DISK(KEPT, ""), ""), {NULL}};
    static const struct canned failed[] = {
        JOBS, BEFORE, RESTORE, INSTANCES(DISK(TAKER, ""), ""), TAKER_IS("failed"), {NULL}};
    static const struct canned released[] = {
        JOBS, BEFORE, RESTORE, INSTANCES(DISK(TAKER, ""), LEFT(KEPT)), TAKER_IS("running"), {NULL}};
    expect(stopped, "disk restore -yes db 0a2", 1, "the job does not run this instance");
    expect(failed, "disk restore -yes db 0a2", 1, "has the data, but has failed");
    expect(released, "disk restore -yes db 0a2", 1, "goes on without the disk");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(disks_are_listed_with_their_state),
        cmocka_unit_test(a_disk_is_selected_by_a_unique_prefix),
        cmocka_unit_test(servers_without_the_routes_are_named),
        cmocka_unit_test(a_restore_is_followed_until_an_allocation_runs_with_the_data),
        cmocka_unit_test(a_restore_fails_if_no_allocation_runs_with_the_data),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
