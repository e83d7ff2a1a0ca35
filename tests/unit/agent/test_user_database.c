// SPDX-License-Identifier: Apache-2.0
/* Large entries of the user database. This file replaces the C library's lookup functions. */
#include <errno.h>
#include <grp.h>
#include <pwd.h>

#include "agent/group_member.h"
#include "client/env/user.h"
#include "tests/unit/cmocka_all.h"

enum { GROUP_ENTRY_SIZE = 100000, N_GROUPS = 2000, UID_WITH_LONG_HOME = 7 };

int getgrnam_r(const char *name, struct group *resultbuf, char *buffer, size_t buflen,
               struct group **result)
{
    *buffer = '\0';
    *resultbuf = (struct group){.gr_name = buffer, .gr_gid = N_GROUPS};
    *result = buflen < GROUP_ENTRY_SIZE ? NULL : resultbuf;
    return *result ? 0 : ERANGE;
}

int getpwuid_r(uid_t uid, struct passwd *resultbuf, char *buffer, size_t buflen,
               struct passwd **result)
{
    memset(buffer, 0, buflen);
    memset(buffer, '/', uid == UID_WITH_LONG_HOME ? 300 : 1);
    *resultbuf = (struct passwd){.pw_name = (char *)"app", .pw_uid = uid, .pw_dir = buffer};
    *result = resultbuf;
    return 0;
}

int getgrouplist(const char *user, gid_t group, gid_t *groups, int *ngroups)
{
    const bool fits = *ngroups >= N_GROUPS;
    for (gid_t i = 0; fits && i < N_GROUPS; i++)
        groups[i] = i + 1;
    *ngroups = N_GROUPS;
    return fits ? N_GROUPS : -1;
}

static void a_user_with_many_groups_is_a_member_of_a_large_group(void **state)
{
    assert_int_equal(group_has_member("staff", 1, 1, NSEC_MIN), 1);
}

static void a_home_directory_is_not_truncated(void **state)
{
    struct user_ids ids;
    assert_int_equal(user_find("7", &ids, NULL), -ENAMETOOLONG);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_user_with_many_groups_is_a_member_of_a_large_group),
        cmocka_unit_test(a_home_directory_is_not_truncated),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
