// SPDX-License-Identifier: Apache-2.0
/* Tests the parsing of LVM's output, the names of our volumes, and requests to the volume
 * backend. */
#include "tests/unit/cmocka_all.h"

#include <errno.h>

#include "client/volume/lvm_list.h"
#include "client/volume/backend_unit.h"
#include "client/volume_config.h"

#define ID "9e57a1f0-0000-4000-8000-000000000001"
#define POOL "  disks|pool|406847488|4194304|twi-aotz--||3.96|11.04|\n"

static int setup(void **state)
{
    *state = arena_new(0);
    return 0;
}

static int teardown(void **state)
{
    arena_free(*state);
    return 0;
}

static void the_list_of_lvs_says_what_there_is(void **state)
{
    static const char text[] =
        POOL "  disks|nomad-" ID "|20971520|4194304|Vwi-aotz--|pool|99.38||\n"
             "  disks|nomad-" ID "-monday|20971520|4194304|Vwi---tz-k|pool|||x,nomad-unfinished\n";
    struct lvm_list l;
    assert_int_equal(lvm_list_read(*state, str_of(text), &l, NULL), 0);
    assert_int_equal(l.n, 3);
    const struct lvm_volume *pool = lvm_find_path(&l, "disks/pool");
    assert_true(pool->is_pool && pool->full > 11 && pool->full < 12 && !*pool->pool);
    const struct lvm_volume *v = lvm_find(&l, "nomad-" ID);
    assert_string_equal(v->path, "disks/nomad-" ID);
    assert_string_equal(v->pool, "pool");
    assert_int_equal(v->size, 20 << 20);
    assert_int_equal(v->extent, 4 << 20);
    assert_true(v->active && !v->is_pool && !v->unfinished);
    v = lvm_find(&l, "nomad-" ID "-monday");
    assert_true(!v->active && v->unfinished);
    assert_null(lvm_find(&l, "nomad"));
}

static void nothing_is_read_from_what_is_no_list(void **state)
{
    const char *const bad[] = {"x",
                               "|||||||||",
                               "a|b|c|1|twi-aotz--||||",
                               "a|b|1|0|twi-aotz--||||",
                               "a|b|-1|1|twi-aotz--||||",
                               "a|b|1|1|twi||||",
                               "a|b|1|1|twi-aotz--|||"};
    struct lvm_list l;
    struct err err;
    for (size_t i = 0; i < ARRAY_LEN(bad); i++)
        if (lvm_list_read(*state, str_of(bad[i]), &l, NULL) != -EBADMSG)
            fail_msg("%s", bad[i]);
    assert_int_equal(lvm_list_read(*state, str_of(POOL "x|y\n"), &l, &err), -EBADMSG);
    assert_string_equal(err.text, "lvs: \"x|y\": Bad message");
    assert_int_equal(lvm_list_read(*state, str_of(""), &l, NULL), 0);
    assert_int_equal(l.n, 0);
}

static const char *named(struct arena *a, const char *snapshot)
{
    struct uuid id;
    uuid_parse(str_of(ID), &id);
    return lvm_snapshot_name(a, &id, snapshot);
}

/* LVM refuses "_tdata" and the like, and most characters. */
static void each_snapshot_has_a_name_of_its_own_that_lvm_takes(void **state)
{
    struct arena *a = *state;
    assert_string_equal(named(a, "before-upgrade.2"), "nomad-" ID "-before-upgrade.2");
    assert_string_equal(named(a, "a_tdata b+\xc3\xa4"), "nomad-" ID "-a+5ftdata+20b+2b+c3+a4");
    assert_string_not_equal(named(a, "a+20b"), named(a, "a b"));
    const char *const names[] = {"before-upgrade.2", "a_tdata b+\xc3\xa4", "+", "a+20b"};
    struct uuid id;
    uuid_parse(str_of(ID), &id);
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        assert_string_equal(lvm_snapshot_of(a, &id, named(a, names[i])), names[i]);
    const char *const others[] = {"nomad-" ID, "nomad-" ID "-",   "nomad-" ID ".restored",
                                  "root",      "nomad-" ID "-a+", "nomad-" ID "-a+zz"};
    for (size_t i = 0; i < ARRAY_LEN(others); i++)
        assert_null(lvm_snapshot_of(a, &id, others[i]));
    assert_non_null(named(a, "12345678901234567890123456789012345678901234567890"));
    assert_null(named(a, "123456789012345678901234567890123456789012345678901"));
    assert_null(named(a, "_________________"));
}

static void a_pool_is_named_with_its_group(void **state unused_arg)
{
    const char *const bad[] = {"pool",   "/pool",   "vg/",  "/dev/vg/pool",
                               "vg/a b", "-x/pool", "vg/-y"};
    assert_int_equal(volume_pool_check("vg_0/thin-pool", NULL), 0);
    for (size_t i = 0; i < ARRAY_LEN(bad); i++)
        if (volume_pool_check(bad[i], NULL) != -EINVAL)
            fail_msg("%s", bad[i]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_list_of_lvs_says_what_there_is),
        cmocka_unit_test(nothing_is_read_from_what_is_no_list),
        cmocka_unit_test(each_snapshot_has_a_name_of_its_own_that_lvm_takes),
        cmocka_unit_test(a_pool_is_named_with_its_group),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
