// SPDX-License-Identifier: Apache-2.0
/* Tests that a new driver gets settings and limits without changes elsewhere. This file replaces
 * drivers/table.c. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "agent/settings.h"
#include "drivers/table.h"
#include "tests/unit/cmocka_all.h"

struct shelf_options {
    struct user_limits users;
    int64_t boards;
    const char *wood;
};

#define S struct shelf_options
#define DRIVER "shelf"
static const struct setting rows[] = {
    DRIVER_SETTING(boards, "Boards", FT_INT, "3", "Boards of a shelf", .min = 1, .max = 9),
    DRIVER_SETTING(wood, "Wood", FT_STR, "oak", "What they are made of"),
    DRIVER_DENIED_IDS(users),
    DRIVER_ARGS,
};

static int check_settings(const void *values, const void **ret_member, struct err *err)
{
    const struct shelf_options *o = values;
    *ret_member = &o->wood;
    return streq(o->wood, "glass") ? err_set(err, -EINVAL, "must be of a tree") : 0;
}

static const struct driver_settings shelf_settings =
    DRIVER_SETTINGS(rows, .limits_users = true, .check = check_settings);
static const struct driver plain = {.name = "plain"},
                           shelf = {.name = "shelf", .settings = &shelf_settings};
const struct driver *const driver_table[] = {&plain, &shelf, NULL};

/* Parses a configuration with `config` in the driver's block. Returns the settings, or sets
 * `err`. */
static const struct shelf_options *configure(struct arena *a, const char *config, struct err *err)
{
    struct agent_config *c = agent_config_new(a);
    char path[] = "/tmp/nomad-shelf-XXXXXX";
    int fd = mkstemp(path);
    FILE *f = fdopen(fd, "w");
    fprintf(f,
            "data_dir = \"/x\"\nserver {\n enabled = true\n}\nplugin \"shelf\" {\n config {\n"
            "%s\n }\n}\n",
            config);
    fclose(f);
    int r = agent_config_read(a, c, path, err);
    remove(path);
    return r == 0 && agent_config_finish(a, c, err) == 0 ? agent_config_of_driver(c, 1) : NULL;
}

static void its_settings_are_read_and_checked(void **state)
{
    static const char *const wrong[][2] = {
        {"boards = 10", "plugin.shelf.config.boards must be within 1 and 9"},
        {"wood = \"glass\"", "plugin.shelf.config.wood must be of a tree"},
        {"denied_host_gids = \"x\"", "plugin.shelf.config.denied_host_gids wants numbers"},
        {"bords = 1", "did you mean \"boards\"?"},
    };
    cleanup_arena struct arena *a = arena_new(0);
    struct err err = {{0}};
    const struct shelf_options *o = configure(a, "boards = 5\ndenied_host_uids = \"0-99\"", &err);
    assert_non_null(o);
    assert_int_equal(o->boards, 5);
    assert_string_equal(o->wood, "oak");
    for (size_t i = 0; i < ARRAY_LEN(wrong); i++) {
        assert_null(configure(a, wrong[i][0], &err));
        if (!strstr(err.text, wrong[i][1]))
            fail_msg("%s: %s", wrong[i][0], err.text);
    }
}

static void its_limits_are_found_by_the_client(void **state)
{
    const struct shelf_options o = {.users.denied_uids = "0-99"};
    const struct driver_own own[] = {{0}, {.settings = &o}};
    const struct driver_host h = {.all = own};
    assert_ptr_equal(driver_user_limits(&h, &shelf), &o.users);
    assert_null(driver_user_limits(&h, &plain));
}

static void the_reference_has_it(void **state)
{
    cleanup_buf struct buf b = {0};
    settings_reference(&b);
    assert_non_null(
        strstr(b.p, "| `plugin.shelf.config.boards` | number | `3` | Boards of a shelf"));
    assert_non_null(strstr(b.p, "| `plugin.shelf.args` (no warning for `[]`) |"));
    assert_null(strstr(b.p, "plugin.docker"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(its_settings_are_read_and_checked),
        cmocka_unit_test(its_limits_are_found_by_the_client),
        cmocka_unit_test(the_reference_has_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
