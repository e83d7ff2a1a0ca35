// SPDX-License-Identifier: Apache-2.0
/* Tests which local callers may make changes while ACLs are disabled. */
#include "tests/unit/cmocka_all.h"

#include <errno.h>

#include "base/str.h"
#include "rpc/local_policy.h"

enum { ROOT = 0, AGENT = 900, MEMBER = 1000, STRANGER = 1001 };

static bool is_member(const char *group, struct net_owner *o)
{
    assert_string_equal(group, "nomad");
    return o->uid == MEMBER;
}

#define HERE(UID, CGROUP)                                                                          \
    {                                                                                              \
        .location = OWNER_LOCAL, .uid = (UID), .cgroup = (CGROUP)                                  \
    }
#define BESIDE(LINK)                                                                               \
    {                                                                                              \
        .location = OWNER_CONTAINER, .link = (LINK)                                                \
    }

/* Each case has the expected reason for the refusal, or "" if the caller is accepted. */
static const struct {
    const char *what;
    struct net_owner owner;
    const char *group, *dev; /* with local_operators = "nomad" and "*" */
} cases[] = {
    {"root", HERE(ROOT, "/user.slice/user-0.slice/session-1.scope"), "", ""},
    {"root, whose control group is outside", HERE(ROOT, "/"), "", ""},
    {"the agent itself", HERE(AGENT, "/system.slice/nomad.service"), "", ""},
    {"a member of the group", HERE(MEMBER, "/user.slice"), "", ""},
    {"another user", HERE(STRANGER, "/user.slice"),
     "user 1001 may not change anything here while there is no access control: run it as root or "
     "join the "
     "group \"nomad\"",
     ""},
    {"a task that is root", HERE(ROOT, "/nomad.slice/nomad-1.slice/nomad-1-web-2.service"),
     "a task may not", "a task may not"},
    {"a task whose user is a member", HERE(MEMBER, "/nomad.slice/nomad-1.slice/x"),
     "a task may not", "a task may not"},
    {"a task as the agent's user", HERE(AGENT, "/nomad.slice"), "a task may not", "a task may not"},
    {"a rootless container",
     HERE(MEMBER, "/user.slice/user-7.slice/user@7.service/nomad.slice/libpod-1.scope"),
     "a task may not", "a task may not"},
    {"a slice with a longer name", HERE(ROOT, "/nomad.slicer/x"), "", ""},
    {"a slice of that name elsewhere", HERE(ROOT, "/user.slice/nomad.slice/x"), "", ""},
    {"an allocation with a network of its own", BESIDE("nomad"), "a container of this machine",
     "a container of this machine"},
    {"another container", BESIDE("docker0"), "a container of this machine", ""},
    {"a caller that has disconnected",
     {.location = OWNER_GONE},
     "a caller that has disconnected",
     "a caller that has disconnected"},
    {"an unidentified caller", {.location = OWNER_HIDDEN}, "cannot identify", ""},
    {"another machine", {.location = OWNER_REMOTE}, "", ""},
};

static void judge(size_t i, const char *group, const char *expected)
{
    const struct local_policy rule = {.group = group,
                                      .task_cgroup = "/nomad.slice",
                                      .bridge = "nomad",
                                      .agent_uid = AGENT,
                                      .is_member = is_member};
    struct err err = {{0}};
    struct net_owner owner = cases[i].owner;
    int r = local_policy_check(&rule, &owner, &err);
    if (r != (*expected ? -EPERM : 0) || !strstr(err.text, expected) ||
        (r && !has_prefix(err.text, "Permission denied: ")))
        fail_msg("%s, \"%s\": %d %s", cases[i].what, nonull(group), r, err.text);
}

static void test_only_root_and_members_change_things_and_no_task(void **state)
{
    for (size_t i = 0; i < ARRAY_LEN(cases); i++)
        judge(i, "nomad", cases[i].group);
}

static void test_a_development_agent_refuses_tasks_alone(void **state)
{
    for (size_t i = 0; i < ARRAY_LEN(cases); i++)
        judge(i, "*", cases[i].dev);
}

static void test_without_the_setting_everybody_may(void **state)
{
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        judge(i, NULL, "");
        judge(i, "", "");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_root_and_members_change_things_and_no_task),
        cmocka_unit_test(test_a_development_agent_refuses_tasks_alone),
        cmocka_unit_test(test_without_the_setting_everybody_may),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
