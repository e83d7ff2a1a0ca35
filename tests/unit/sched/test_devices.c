// SPDX-License-Identifier: Apache-2.0
/* Tests how the placer assigns devices. */
#include "tests/unit/cmocka_all.h"
#include "placing.h"

static void set_attribute(struct world *w, struct device_group *g, const char *key,
                          const char *text)
{
    const struct device_attribute v = device_attribute_parse(text);
    omap_set(w->a, &g->attributes, key, arena_memdup(w->a, &v, sizeof(v)));
}

static void constrain(struct world *w, struct requested_device *d, const char *l, const char *op,
                      const char *r)
{
    const struct constraint c = {.ltarget = l, .operand = op, .rtarget = r};
    objs_add(w->a, &d->constraints, arena_memdup(w->a, &c, sizeof(c)));
}

static void prefer(struct world *w, struct requested_device *d, const char *l, const char *r,
                   int64_t weight)
{
    const struct affinity x = {.ltarget = l, .operand = "=", .rtarget = r, .weight = weight};
    objs_add(w->a, &d->affinities, arena_memdup(w->a, &x, sizeof(x)));
}

static const struct allocated_task *first_task(const struct allocation *x)
{
    return x->resources->tasks.items[0].value;
}

/* Places `n` allocations. The result separates their blocks with "+" and them with "|". */
static const char *assigned(struct world *w, int64_t n)
{
    const char *text = "";
    feed(w);
    ask_count(w, n);
    place(w);
    w->n_requests = 0;
    OBJS_FOR (const struct allocation, x, w->r->allocs)
        OBJS_FOR (const struct allocated_device, d, first_task(x)->devices)
            text = arena_printf(w->a, "%s%s%s", text,
                                d_i   ? "+"
                                : x_i ? "|"
                                      : "",
                                strs_join(w->a, &d->ids));
    return text;
}

static void a_name_has_one_to_three_parts(void **state)
{
    static const char *const rows[][2] = {
        {"gpu", "a/b-0"}, {"nvidia/gpu", "a/b-0"}, {"nvidia/gpu/a/b", "a/b-0"},
        {"nvidia", ""},   {"amd/gpu", ""},         {"nvidia/gpu/a", ""},
        {"fpga", ""},
    };
    WORLD(w, 1, 1); /* One placer also shows that groups do not share a cached result. */
    add_gpus(w, 0, "a/b", 1);
    struct requested_device *d = request_device(w, "", 1);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        d->name = rows[i][0];
        assert_string_equal(assigned(w, 1), rows[i][1]);
        if (*rows[i][1])
            ledger_release(w->ledger, &placed(w, 0)->id);
        else
            assert_int_equal(number(&failure(w)->constraint_filtered, "missing devices"), 1);
    }
}

static void attributes_are_compared_with_their_units(void **state)
{
    static const struct {
        const char *has, *op, *wants;
        bool holds;
    } rows[] = {
        {"11264 MiB", ">=", "11 GiB", true},
        {"11264 MiB", ">", "11GiB", false},
        {"11264 MiB", ">", "11 GB", true},
        {"11264 MiB", "=", "11.0 GiB", true},
        {"11264 MiB", ">", "2", false},
        {"11264 MiB", "!=", "2 W", false},
        {"11264 MiB", "<", "1 TiB/s", false},
        {"16 GB/s", "<", "1 TiB/s", true},
        {"1005 MHz", "=", "1.005 GHz", true},
        {"250 W", "<", "250001 mW", true},
        {"9", "<", "10", true},
        {"true", "=", "true", true},
        {"true", "!=", "false", true},
        {"true", "=", "yes", false},
        {"535.104.05", "version", ">= 525", true},
        {"12", "version", ">= 11.8", true},
        {"Enabled", "regexp", "^En", true},
        {"a,b", "set_contains", "b", true},
        {"8 EiB", ">", "7 EiB", true},
        {NULL, "!=", "x", true},
        {NULL, "<", "1", false},
        {NULL, "is_set", NULL, false},
        {"0", "is_set", NULL, true},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        WORLD(w, 1, 1);
        struct device_group *g = add_gpus(w, 0, "a", 1);
        if (rows[i].has)
            set_attribute(w, g, "x", rows[i].has);
        constrain(w, request_device(w, "gpu", 1), "${device.attr.x}", rows[i].op, rows[i].wants);
        if (!isempty(assigned(w, 1)) != rows[i].holds)
            fail_msg("%s %s %s", nonull(rows[i].has), rows[i].op, nonull(rows[i].wants));
    }
}

static void nodes_that_differ_only_in_an_attribute_are_told_apart(void **state)
{
    WORLD(w, 2, 1);
    set_attribute(w, add_gpus(w, 0, "a", 1), "memory", "8 GiB");
    set_attribute(w, add_gpus(w, 1, "a", 1), "memory", "16 GiB");
    constrain(w, request_device(w, "gpu", 1), "${device.attr.memory}", ">", "8 GiB");
    assert_string_equal(assigned(w, 2), "a-0");
    assert_int_equal(node_of(placed(w, 0)), 1);
}

static void a_block_gets_free_healthy_instances_of_one_group(void **state)
{
    WORLD(w, 1, 3);
    struct device_instance *broken = add_gpus(w, 0, "a", 4)->instances.items[1];
    broken->healthy = false;
    add_gpus(w, 0, "b", 3);
    request_device(w, "gpu", 2);
    assert_string_equal(assigned(w, 3), "a-0, a-2|b-0, b-1");
    assert_int_equal(number(&failure(w)->dimension_exhausted, "devices: no devices match request"),
                     1);
    broken->healthy = true;
    assert_string_equal(assigned(w, 2), "a-1, a-3");
}

static void a_general_block_gives_way_to_specific_ones(void **state)
{
    WORLD(w, 1, 1);
    add_gpus(w, 0, "a", 1);
    add_gpus(w, 0, "b", 2);
    request_device(w, "gpu", 1);
    request_device(w, "nvidia/gpu/a", 1);
    constrain(w, request_device(w, "nvidia/gpu", 1), "${device.ids}", "set_contains", "b-0");
    assert_string_equal(assigned(w, 1), "b-1+a-0+b-0");
}

static void constraints_select_instances_by_id(void **state)
{
    static const char *const rows[][3] = {
        {"set_contains", "a-2,a-1", "a-1|a-2"},
        {"set_contains", "a-1,z", ""},
        {"set_contains_any", "a-1,z", "a-1"},
        {"!=", "a-1", "a-0|a-2"},
        {"=", "a-2", "a-2"},
        {"regexp", "[02]$", "a-0|a-2"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        WORLD(w, 1, 3);
        add_gpus(w, 0, "a", 3);
        constrain(w, request_device(w, "gpu", 1), "${device.ids}", rows[i][0], rows[i][1]);
        assert_string_equal(assigned(w, 3), rows[i][2]);
        assert_true(w->r->escaped);
    }
}

static void affinities_choose_the_node_the_group_and_the_instance(void **state)
{
    WORLD(w, 2, 100);
    add_gpus(w, 0, "plain", 1);
    add_gpus(w, 1, "old", 1);
    add_gpus(w, 1, "new", 2);
    struct requested_device *d = request_device(w, "gpu", 1);
    prefer(w, d, "${device.model}", "new", 50);
    prefer(w, d, "${device.model}", "old", -50);
    prefer(w, d, "${device.ids}", "new-1", 10);
    assert_string_equal(assigned(w, 4), "new-1|new-0|plain-0|old-0");
    const struct node_score *s = placed(w, 0)->metrics->score_meta.items[0];
    assert_string_equal(s->scores.items[1].key, "devices");
    assert_float_equal(s->scores.items[1].value, 60.0 / 110, 1e-6);
}

static void a_replacement_inherits_only_a_healthy_device(void **state)
{
    for (int is_healthy = 0; is_healthy < 2; is_healthy++) {
        WORLD(w, 1, 1);
        struct device_instance *gpu = add_gpus(w, 0, "a", 1)->instances.items[0];
        request_device(w, "gpu", 1);
        assigned(w, 1);
        ledger_alloc(w->ledger, NULL, placed(w, 0));
        gpu->healthy = is_healthy;
        struct place_request *q = ask(w, "web.g[0]");
        q->previous = placed(w, 0);
        q->stop_reason = STOP_UPDATING;
        assert_string_equal(assigned(w, 1), is_healthy ? "a-0" : "");
    }
}

static void a_device_that_vanishes_and_returns_stays_taken(void **state)
{
    WORLD(w, 1, 1);
    add_gpus(w, 0, "a", 1);
    request_device(w, "gpu", 1);
    assigned(w, 1);
    const struct allocation *holder = placed(w, 0);
    ledger_alloc(w->ledger, NULL, holder);
    w->nodes[0]->resources->devices.n = 0;
    assert_string_equal(assigned(w, 1), "");
    w->nodes[0]->resources->devices.n = 1;
    assert_string_equal(assigned(w, 1), "");
    ledger_alloc(w->ledger, holder, NULL);
    assert_string_equal(assigned(w, 1), "a-0");
}

/* Both GPUs are on NUMA node 1, which has the cores for only one task. */
static void numa_keeps_cores_and_devices_together(void **state)
{
    static const char *const rows[][2] = {{"require", "a-0"}, {"prefer", "a-0|a-1"}};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        WORLD(w, 1, 2);
        struct device_locality locality = {.numa_node = "1"};
        struct numa numa = {rows[i][0]};
        const struct device_group *g = add_gpus(w, 0, "a", 2);
        OBJS_FOR (struct device_instance, x, g->instances)
            x->locality = &locality;
        add_cores(w, 0, 8);
        smap_set(w->a, &w->nodes[0]->attributes, "numa.node0.cores", "0-3");
        smap_set(w->a, &w->nodes[0]->attributes, "numa.node1.cores", "4-7");
        strs_add(w->a, &numa.devices, request_device(w, "gpu", 1)->name);
        first_task_resources(w)->numa = &numa;
        first_task_resources(w)->cores = 3;
        assert_string_equal(assigned(w, 2), rows[i][1]);
        assert_int_equal(first_task(placed(w, 0))->cpu->reserved_cores.items[0], 4);
        if (i == 0)
            assert_non_null(strstr(failure(w)->dimension_exhausted.items[0].key, "NUMA"));
    }
}

static void a_hopeless_search_ends(void **state)
{
    WORLD(w, 1, 1);
    for (int i = 0; i < DEVICE_BLOCKS_MAX; i++) {
        add_gpus(w, 0, arena_printf(w->a, "m%d", i), i ? 3 : 1);
        request_device(w, "gpu", 2);
    }
    assert_string_equal(assigned(w, 1), "");
}

static void a_usb_device_has_a_decimal_and_a_hexadecimal_name(void **state)
{
    static const struct {
        const char *label, *vendor;
        bool fits;
    } rows[] = {{"1309/usb/2", "1309", true},  {"051d/usb/0002", "051d", true},
                {"051d/usb", "1309", true},    {"usb", "051d", true},
                {"051d/usb/2", "1309", false}, {"4873/usb", "1309", false},
                {"1309/usb/2", "0403", false}};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        WORLD(w, 1, 1);
        struct device_group *g = add_gpus(w, 0, "2", 1);
        g->vendor = "1309";
        g->type = "usb";
        constrain(w, request_device(w, rows[i].label, 1), "${device.vendor}", "=", rows[i].vendor);
        assert_string_equal(assigned(w, 1), rows[i].fits ? "2-0" : "");
    }
    assert_true(quota_counts_device("1309/usb", "051d/usb/0002"));
    assert_true(quota_counts_device("051d/usb", "1309/usb/2"));
}

static void a_text_is_not_ordered_against_a_size(void **state)
{
    static const char *const rows[][3] = {
        {">=", "24 GiB", ""}, {"<", "9 MB", ""}, {"=", "8G", "a-0"}, {"!=", "8 GiB", "a-0"}};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        WORLD(w, 1, 1);
        set_attribute(w, add_gpus(w, 0, "a", 1), "memory", "8G");
        constrain(w, request_device(w, "gpu", 1), "${device.attr.memory}", rows[i][0], rows[i][1]);
        assert_string_equal(assigned(w, 1), rows[i][2]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_name_has_one_to_three_parts),
        cmocka_unit_test(attributes_are_compared_with_their_units),
        cmocka_unit_test(nodes_that_differ_only_in_an_attribute_are_told_apart),
        cmocka_unit_test(a_block_gets_free_healthy_instances_of_one_group),
        cmocka_unit_test(a_general_block_gives_way_to_specific_ones),
        cmocka_unit_test(constraints_select_instances_by_id),
        cmocka_unit_test(affinities_choose_the_node_the_group_and_the_instance),
        cmocka_unit_test(a_replacement_inherits_only_a_healthy_device),
        cmocka_unit_test(a_device_that_vanishes_and_returns_stays_taken),
        cmocka_unit_test(numa_keeps_cores_and_devices_together),
        cmocka_unit_test(a_hopeless_search_ends),
        cmocka_unit_test(a_usb_device_has_a_decimal_and_a_hexadecimal_name),
        cmocka_unit_test(a_text_is_not_ordered_against_a_size),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
