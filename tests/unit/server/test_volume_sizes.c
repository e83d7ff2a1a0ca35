// SPDX-License-Identifier: Apache-2.0
/* Tests how the sizes of volumes and the free space of nodes decide where a drain moves volumes. */
#include <errno.h>

#include "model/volume_size.h"
#include "server/apply/volume_rules.h"
#include "tests/unit/cmocka_all.h"
#include "tests/unit/server/move_cluster.h"

#define GIB (INT64_C(1) << 30)

static struct node *copy_node(unsigned number)
{
    const struct uuid id = fx_id('n', number);
    return model_copy(&node_schema, cluster.f->a, state_get_node(fx_snap(cluster.f), &id));
}

static void set_number(unsigned number, const char *key, int64_t value)
{
    struct node *n = copy_node(number);
    smap_set(cluster.f->a, &n->attributes, key,
             arena_printf(cluster.f->a, "%lld", (long long)value));
    add_node(n);
}

static struct volume *add_sized_volume(const char *name, int64_t bytes)
{
    struct volume *v = add_volume(name, 1);
    set_number(1, arena_printf(cluster.f->a, VOLUME_SIZE_ATTRIBUTE "%s", UUID_Z(&v->id)), bytes);
    return v;
}

static void add_target(unsigned number, int64_t free_bytes, const char *holds_volumes)
{
    struct node *n = mover_node(number);
    if (holds_volumes)
        smap_set(cluster.f->a, &n->attributes, STORAGE_HOLDS_VOLUMES_ATTRIBUTE, holds_volumes);
    add_node(n);
    set_number(number, "unique.storage.bytesfree", free_bytes);
}

static size_t count_targets(struct volume *v, struct move *other, struct err *err)
{
    struct budget budget = budget_make((struct budget_limits){"test", .steps = 1000000}, NULL);
    struct objs nodes = {0};
    const int r = volume_find_nodes(
        cluster.f->a, fx_snap(cluster.f), (struct objs){(void *[]){v}, 1}, (struct uuids){0},
        (struct objs){(void *[]){other}, other != NULL}, &budget, err, &nodes);
    assert_int_equal(r, nodes.n ? 0 : -EINVAL);
    return nodes.n;
}

static void a_service_keeps_running_until_a_node_has_space_for_its_volumes(void **state)
{
    add_sized_volume("data", 6 * GIB);
    add_sized_volume("logs", 6 * GIB);
    start("db", "", MOUNT("data") MOUNT("logs"), 100);
    add_target(2, 10 * GIB, "true");
    DRAIN(1, .deadline = NSEC_HOUR);
    assert_string_equal(nodes_of("db"), "1");
    assert_int_equal(move_of("db")->wait, MOVE_WAIT_ROOM);
    assert_non_null(strstr(move_of("db")->reason,
                           "at least 12 GiB, but no suitable node has more than 10 GiB free"));
    set_number(2, "unique.storage.bytesfree", 13 * GIB);
    run_for(60);
    assert_string_equal(nodes_of("db"), "2");
}

static void an_unknown_size_or_space_excludes_no_node(void **state)
{
    struct err err;
    struct volume *large = add_sized_volume("large", 6 * GIB), *unknown = add_volume("unknown", 1);
    add_target(2, GIB, "true");
    add_target(3, GIB, "false");
    add_target(4, GIB, NULL);
    assert_int_equal(count_targets(large, NULL, &err), 2);
    assert_int_equal(count_targets(unknown, NULL, &err), 3);
}

static void the_volumes_of_other_moves_take_space(void **state)
{
    struct err err;
    struct volume *first = add_sized_volume("first", 6 * GIB),
                  *second = add_sized_volume("second", 6 * GIB);
    struct move other = {.target_id = fx_id('n', 2),
                         .volumes = {(void *[]){&(struct move_volume){first->id, "first"}}, 1}};
    add_target(2, 10 * GIB, "true");
    assert_int_equal(count_targets(second, &other, &err), 1);
    other.step = MOVE_RESERVED;
    assert_int_equal(count_targets(first, &other, &err), 1);
    assert_int_equal(count_targets(second, &other, &err), 0);
    assert_non_null(strstr(err.text, "4.0 GiB free after other moves"));
}

static void an_arriving_volume_counts_once_until_its_node_has_reported_it(void **state)
{
    struct err err;
    struct volume *first = add_sized_volume("first", 6 * GIB),
                  *second = add_sized_volume("second", 6 * GIB);
    start("db", "", MOUNT("first"), 100);
    add_target(2, 10 * GIB, "true");
    faults.transfers_hang = true;
    DRAIN(1, .deadline = NSEC_HOUR);
    struct node *target = copy_node(2);
    struct volume_report report = {.id = first->id, .ns = "default", .arriving = true};
    objs_add(cluster.f->a, &target->volume_reports, &report);
    add_node(target);
    struct move *copying = model_copy(&move_schema, cluster.f->a, move_of("db"));
    assert_int_equal(copying->step, MOVE_COPYING);
    assert_int_equal(count_targets(second, NULL, &err), 0);
    assert_int_equal(count_targets(second, copying, &err), 0);
    assert_non_null(strstr(err.text, "4.0 GiB free after other moves"));
}

static void a_drain_awaits_a_measurement_for_a_limited_time(void **state)
{
    const nsec_t began = cluster.v.now + NSEC_HOUR;
    struct volume *v = add_volume("data", 1);
    struct node *n = copy_node(1);
    struct drain_strategy drain = {.started_at = began};
    assert_false(volume_awaits_measurement(n, v, began));
    n->drain = &drain;
    assert_false(volume_awaits_measurement(n, v, began)); /* The client is an older one. */
    smap_set(cluster.f->a, &n->attributes, STORAGE_HOLDS_VOLUMES_ATTRIBUTE, "false");
    smap_set(cluster.f->a, &n->attributes, VOLUMES_MEASURED_ATTRIBUTE, "1");
    assert_true(volume_awaits_measurement(n, v, began));
    assert_false(volume_awaits_measurement(n, v, began + VOLUME_MEASUREMENT_TIMEOUT));
    assert_false(volume_awaits_measurement(n, &(struct volume){.plugin_id = "lvm"}, began));
    drain.deadline = -1;
    assert_false(volume_awaits_measurement(n, v, began));
    drain.deadline = 0;
    smap_set(cluster.f->a, &n->attributes, VOLUMES_MEASURED_ATTRIBUTE,
             arena_printf(cluster.f->a, "%lld", (long long)began));
    assert_false(volume_awaits_measurement(n, v, began));
}

static void a_size_is_rounded_down(void **state)
{
    assert_int_equal(volume_size_round((1 << 20) - 1), 0);
    assert_int_equal(volume_size_round(9 * GIB - 1), 8 * GIB);
    assert_int_equal(volume_size_round(9 * GIB), 9 * GIB);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        MOVE_TEST(a_service_keeps_running_until_a_node_has_space_for_its_volumes),
        MOVE_TEST(an_unknown_size_or_space_excludes_no_node),
        MOVE_TEST(the_volumes_of_other_moves_take_space),
        MOVE_TEST(an_arriving_volume_counts_once_until_its_node_has_reported_it),
        MOVE_TEST(a_drain_awaits_a_measurement_for_a_limited_time),
        cmocka_unit_test(a_size_is_rounded_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
