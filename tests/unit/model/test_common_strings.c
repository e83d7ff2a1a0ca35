// SPDX-License-Identifier: Apache-2.0
/* Tests that decoded objects share the common strings, and no others. */
#include "model/alloc.h"
#include "model/common_strings.h"
#include "tests/unit/cmocka_all.h"

static void each_string_is_listed_under_its_length(void **state)
{
    for (size_t n = 0; n < COMMON_STRING_SIZE; n++)
        for (size_t i = 0; i < COMMON_STRINGS_PER_LENGTH && *common_strings[n][i]; i++)
            assert_ptr_equal(common_string_find(str_of(common_strings[n][i])),
                             common_strings[n][i]);
    assert_null(common_string_find(str_n("\0\0", 2)));
    assert_null(common_string_find(str_of("Startex")));
}

static void a_copy_of_a_decoded_event_points_to_the_constants(void **state)
{
    const struct task_event event = {.type = "Started", .message = "rare", .kill_error = "Started"};
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf b = {0};
    struct task_event *decoded;
    model_encode(&task_event_schema, &event, &b);
    struct reader r = reader_of(b.p, b.n);
    assert_int_equal(model_decode(&task_event_schema, a, &r, (void **)&decoded), 0);
    const struct task_event *copy = model_copy(&task_event_schema, a, decoded);
    assert_true(model_equal(&task_event_schema, &event, copy, true));
    assert_true(is_common_string(copy->type));
    assert_false(is_common_string(copy->kill_error));
    assert_ptr_not_equal(copy->message, decoded->message);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_string_is_listed_under_its_length),
        cmocka_unit_test(a_copy_of_a_decoded_event_points_to_the_constants),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
