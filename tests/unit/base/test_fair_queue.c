// SPDX-License-Identifier: Apache-2.0
#include "base/fair_queue.h"
#include "tests/unit/cmocka_all.h"

/* Pushes one item for each pair of characters, an owner and a flow, and checks the order in which
 * the items' positions come back. */
static void check_order(const char *pairs, const char *expected)
{
    struct fair_queue q;
    struct list items[10];
    char order[ARRAY_LEN(items) + 1] = "";
    fair_queue_init(&q);
    for (size_t i = 0; pairs[2 * i]; i++) {
        const uint8_t *pair = (const uint8_t *)&pairs[2 * i];
        assert_int_equal(fair_queue_push(&q, pair[0], pair[1], &items[i]), 0);
    }
    for (struct list *item; (item = fair_queue_pop(&q));)
        order[strlen(order)] = (char)('0' + (item - items));
    assert_string_equal(order, expected);
    assert_true(fair_queue_is_empty(&q));
}

static void a_flow_keeps_its_order(void **state)
{
    check_order("AxAxAx", "012");
}

static void flows_take_turns(void **state)
{
    check_order("AxAxAxAyAy", "03142");
}

static void more_flows_give_an_owner_no_more_turns(void **state)
{
    check_order("AwAxAyAzBxBx", "041523");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_flow_keeps_its_order),
        cmocka_unit_test(flows_take_turns),
        cmocka_unit_test(more_flows_give_an_owner_no_more_turns),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
