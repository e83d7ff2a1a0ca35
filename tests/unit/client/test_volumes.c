// SPDX-License-Identifier: Apache-2.0
/* Tests the volume backends and the node's volume records. */
#include "tests/unit/cmocka_all.h"

#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>

#include "client/volume/plugin.h"
#include "client/volume/volume_dir.h"

#define ID "9e57a1f0-0000-4000-8000-000000000001"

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

static struct volume_record *sample(struct arena *a)
{
    struct volume_record *v = model_new(&volume_record_schema, a);
    v->name = "data";
    v->ns = "shop";
    v->plugin_id = "shelf";
    v->host_path = "/srv/data";
    v->capacity_min = 5;
    v->capacity_max = 10;
    uuid_parse(str_of(ID), &v->id);
    smap_set(a, &v->parameters, "color", "red");
    smap_set(a, &v->parameters, "note", "a \"b\"");
    return v;
}

/* ---- plugins ---- */

static bool has(const struct strs *l, const char *line)
{
    for (size_t i = 0; i < l->n; i++)
        if (streq(l->items[i], line))
            return true;
    return false;
}

static void a_plugin_gets_the_same_input_as_in_nomad(void **state)
{
    struct arena *a = *state;
    struct volume_record *v = sample(a);
    v->phase = VOLUME_PHASE_CREATING;
    const struct plugin_node_info place = {"/opt/plugins", "/srv", "gpu", &v->id};
    struct backend_request o = {.verb = BACKEND_CREATE, .volume = v};
    struct strs env;
    assert_int_equal(plugin_environment(&place, &o, a, &env), 0);
    const char *const made[] = {"DHV_OPERATION=create",
                                "DHV_VOLUMES_DIR=/srv",
                                "DHV_PLUGIN_DIR=/opt/plugins",
                                "DHV_NODE_POOL=gpu",
                                ("DHV_NODE_ID=" ID),
                                "DHV_NAMESPACE=shop",
                                "DHV_VOLUME_NAME=data",
                                ("DHV_VOLUME_ID=" ID),
                                "DHV_CAPACITY_MIN_BYTES=5",
                                "DHV_CAPACITY_MAX_BYTES=10",
                                "DHV_PARAMETERS={\"color\":\"red\",\"note\":\"a \\\"b\\\"\"}"};
    for (size_t i = 0; i < ARRAY_LEN(made); i++)
        if (!has(&env, made[i]))
            fail_msg("%s", made[i]);
    assert_int_equal(env.n, ARRAY_LEN(made) + 1); /* and PATH */
    v->phase =
        VOLUME_PHASE_READY; /* Not in Nomad: the plugin learns that the volume has existed. */
    assert_int_equal(plugin_environment(&place, &o, a, &env), 0);
    assert_true(has(&env, "DHV_CREATED_PATH=/srv/data"));
    o.verb = BACKEND_REMOVE;
    assert_int_equal(plugin_environment(&place, &o, a, &env), 0);
    assert_true(has(&env, "DHV_OPERATION=delete"));
    assert_true(has(&env, "DHV_CREATED_PATH=/srv/data"));
    assert_false(has(&env, "DHV_CAPACITY_MIN_BYTES=5"));
}

static void its_answer_has_a_path_or_an_error(void **state)
{
    struct arena *a = *state;
    struct backend_result x = {0};
    struct err err;
    assert_int_equal(
        plugin_parse_created(a, str_of("{\"path\": \"/x\", \"bytes\": 7}\n"), &x, &err), 0);
    assert_string_equal(x.path, "/x");
    assert_int_equal(x.capacity, 7);
    assert_int_equal(plugin_parse_created(a, str_of("{\"path\": \"x\"}"), &x, &err), -EINVAL);
    assert_int_equal(plugin_parse_created(a, str_of("{\"path\": \"/x\", \"bytes\": -1}"), &x, &err),
                     -EINVAL);
    assert_int_equal(plugin_parse_created(a, str_of("done"), &x, &err), -EINVAL);
    assert_int_equal(plugin_parse_created(a, str_of(""), &x, &err), -EINVAL);
    assert_string_equal(plugin_parse_error(a, str_of("{\"error\": \"full\"}")), "full");
    assert_null(plugin_parse_error(a, str_of("{}")));
    assert_null(plugin_parse_error(a, str_of("full")));
}

static void its_version_is_that_of_an_attribute(void **state)
{
    struct arena *a = *state;
    struct err err;
    const char *v;
    assert_int_equal(plugin_parse_version(a, str_of("{\"version\": \"v1.2-rc1+b\"}"), &v, &err), 0);
    assert_string_equal(v, "1.2.0-rc1+b");
    assert_int_equal(plugin_parse_version(a, str_of("{\"version\": \"new\"}"), &v, &err), -EINVAL);
    assert_int_equal(plugin_parse_version(a, str_of("{}"), &v, &err), -EINVAL);
    assert_true(plugin_name_is_valid("zfs"));
    const char *const bad[] = {"", ".hidden", "..", "a/b", "/bin/sh", NULL};
    for (size_t i = 0; i < ARRAY_LEN(bad); i++)
        assert_false(plugin_name_is_valid(bad[i]));
}

/* ---- directories ---- */

static int owner_of(struct arena *a, const char *key, const char *value, struct volume_owner *ret)
{
    struct smap m = {0};
    struct err err;
    smap_set(a, &m, key, value);
    return volume_owner_parse(&m, ret, &err);
}

static void the_owner_of_a_directory_is_as_its_parameters_say(void **state)
{
    struct arena *a = *state;
    struct volume_owner o;
    struct smap none = {0};
    assert_int_equal(volume_owner_parse(&none, &o, NULL), 0);
    assert_int_equal(o.mode, 0700);
    assert_true(o.uid == (uid_t)-1);
    assert_int_equal(owner_of(a, "mode", "2770", &o), 0);
    assert_int_equal(o.mode, 02770);
    assert_int_equal(owner_of(a, "uid", "1000", &o), 0);
    assert_int_equal(o.uid, 1000);
    assert_int_equal(owner_of(a, "gid", "-1", &o), 0);
    const char *const bad[][2] = {{"mode", ""},   {"mode", "0888"},     {"mode", "77777"},
                                  {"uid", "bob"}, {"gid", "-2"},        {"uid", "4294967295"},
                                  {"size", "1"},  {"mode", "rwxr-xr-x"}};
    for (size_t i = 0; i < ARRAY_LEN(bad); i++)
        if (owner_of(a, bad[i][0], bad[i][1], &o) != -EINVAL)
            fail_msg("%s = %s", bad[i][0], bad[i][1]);
}

static int make(struct arena *a, const struct backend_request *o, enum backend_verb verb,
                struct backend_result *ret, struct err *err)
{
    struct backend_request next = *o;
    next.verb = verb;
    return volume_backend_mkdir.run(&next, a, ret, err);
}

static void a_directory_is_made_kept_and_put_aside(void **state)
{
    struct arena *a = *state;
    struct err err = {0};
    struct stat st;
    char base[] = "/tmp/nomad-volumes.XXXXXX", file[200];
    struct volume_record *v = sample(a);
    v->parameters = (struct smap){0};
    v->phase = VOLUME_PHASE_CREATING;
    assert_non_null(mkdtemp(base));
    const struct backend_request o = {.volume = v, .volumes_dir = base};
    struct backend_result x = {0};
    assert_int_equal(make(a, &o, BACKEND_CREATE, &x, &err), 0);
    assert_int_equal(stat(x.path, &st), 0);
    assert_int_equal(st.st_mode & 07777, 0700);
    assert_true(volume_dir_is_empty(x.path));
    snprintf(file, sizeof(file), "%s/file", x.path);
    assert_int_equal(mkdir(file, 0700), 0);
    assert_int_equal(make(a, &o, BACKEND_CREATE, &x, &err), 0);
    assert_false(volume_dir_is_empty(x.path));
    assert_int_equal(make(a, &o, BACKEND_SNAPSHOT, &x, &err), -EINVAL); /* it has no name */
    assert_int_equal(make(a, &o, BACKEND_REMOVE, &x, &err), 0);
    assert_int_equal(stat(x.path, &st), -1);
    snprintf(file, sizeof(file), "rm -r %s", base);
    assert_int_equal(x.garbage.n, 1);
    assert_int_equal(make(a, &o, BACKEND_REMOVE, &x, &err), 0); /* Removal is idempotent. */
    assert_int_equal(x.garbage.n, 1);
    assert_int_equal(system(file), 0);
}

static void no_backend_creates_a_lost_volume_again(void **state)
{
    struct arena *a = *state;
    char base[] = "/tmp/nomad-volumes.XXXXXX";
    struct volume_record *v = sample(a);
    v->parameters = (struct smap){0};
    assert_non_null(mkdtemp(base));
    const struct backend_request o = {
        .verb = BACKEND_CREATE, .volume = v, .volumes_dir = arena_printf(a, "%s/unmounted", base)};
    const struct volume_backend *const all[] = {&volume_backend_mkdir, &volume_backend_quota,
                                                &volume_backend_btrfs};
    for (size_t i = 0; i < ARRAY_LEN(all); i++) {
        struct backend_result x = {0};
        struct err err = {0};
        assert_int_equal(all[i]->run(&o, a, &x, &err), -ENOMEDIUM);
        assert_non_null(strstr(err.text, ID " is missing"));
    }
    assert_int_equal(rmdir(base), 0); /* It is still empty. */
}

/* ---- records ---- */

static void a_record_comes_back_or_is_refused(void **state)
{
    struct arena *a = *state;
    cleanup_buf struct buf b = {0};
    struct err err;
    struct volume_record *v = sample(a), *back;
    v->phase = VOLUME_PHASE_RESTORING;
    v->snapshot = "monday";
    record_serialize(&volume_record_kind, v, &b);
    assert_int_equal(volume_record_decode(a, buf_str(&b), &back, &err), 0);
    assert_true(model_equal(&volume_record_schema, v, back, true));
    for (size_t n = 0; n < b.n; n++)
        assert_true(volume_record_decode(a, str_n(b.p, n), &back, &err) < 0);
    b.p[b.n - 1] ^= 1;
    assert_int_equal(volume_record_decode(a, buf_str(&b), &back, &err), -EBADMSG);
    buf_reset(&b);
    v->phase = VOLUME_PHASE_MAX;
    record_serialize(&volume_record_kind, v, &b);
    assert_int_equal(volume_record_decode(a, buf_str(&b), &back, &err), -EBADMSG);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_plugin_gets_the_same_input_as_in_nomad),
        cmocka_unit_test(its_answer_has_a_path_or_an_error),
        cmocka_unit_test(its_version_is_that_of_an_attribute),
        cmocka_unit_test(the_owner_of_a_directory_is_as_its_parameters_say),
        cmocka_unit_test(a_directory_is_made_kept_and_put_aside),
        cmocka_unit_test(no_backend_creates_a_lost_volume_again),
        cmocka_unit_test(a_record_comes_back_or_is_refused),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
