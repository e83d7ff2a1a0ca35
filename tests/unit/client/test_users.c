// SPDX-License-Identifier: Apache-2.0
/* Names and IDs of the users of namespaces. They are stored in /etc/passwd, so they may never
 * change. */
#include "client/env/user.h"
#include "tests/unit/cmocka_all.h"
#include <errno.h>

static void every_namespace_has_a_valid_name_of_its_own(void **state)
{
    static const char *const rows[][2] = {
        {"default", "nomad-ns-default"},
        {"Exactly-22-characters1", "nomad-ns-Exactly-22-characters1"},
        {"Exactly-22-characters12", "nomad-ns-Exactly-2_5d31012df0a6"},
        {"Exactly-22-characters13", "nomad-ns-Exactly-2_a282e842f602"},
        {"a_b 0", "nomad-ns-a_a97d02243897"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        char name[USER_NAME_SIZE];
        user_of_namespace(rows[i][0], name);
        assert_string_equal(name, rows[i][1]);
        assert_in_range(user_preferred_id(name, 80000, 80001), 80000, 80001);
    }
}

static void a_number_beyond_32_bits_is_not_root(void **state)
{
    struct user_ids ids;
    assert_int_equal(user_find("0", &ids, NULL), 0);
    assert_int_equal(user_find("4294967296", &ids, NULL), -ENOENT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_namespace_has_a_valid_name_of_its_own),
        cmocka_unit_test(a_number_beyond_32_bits_is_not_root),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
