// SPDX-License-Identifier: Apache-2.0
/* Tests CNI configuration files, and the input and output of plugins. */
#include <errno.h>

#include "helper/cni_dir.h"
#include "helper/cni_rules.h"
#include "tests/unit/cmocka_all.h"

static const char two[] =
    "{\"cniVersion\":\"1.0.0\",\"name\":\"own\",\"plugins\":[{\"type\":\"bridge\",\"mtu\":1400},"
    "{\"type\":\"portmap\",\"capabilities\":{\"portMappings\":true}}]}";

static json_t *record_of(const char *text)
{
    struct err err = {0};
    struct helper_port port = {"10.0.0.1", 20001, 80};
    struct helper_network w = {.alloc = {{1}}};
    struct helper_plugins p = {"own", "/c", "/a:/b", "K=v"};
    struct helper_request q = {.verb = HELPER_ADD, .plugins = &p};
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_json json_t *list = NULL;
    assert_int_equal(cni_list_read(str_of(text), &list, &err), 0);
    assert_int_equal(objs_add(a, &w.ports, &port), 0);
    assert_int_equal(objs_add(a, &q.networks, &w), 0);
    return cni_record_new(list, &q);
}

static void assert_input(const json_t *record, size_t plugin, const char *wanted)
{
    cleanup_buf struct buf got = {0};
    assert_int_equal(cni_input(record, plugin, &got), 0);
    cleanup_json json_t *a = json_loads(got.p, 0, NULL), *b = json_loads(wanted, 0, NULL);
    assert_non_null(b);
    if (!json_equal(a, b))
        assert_string_equal(got.p, wanted);
}

static void each_plugin_reads_what_is_for_it(void **state unused_arg)
{
    cleanup_json json_t *record = record_of(two);
    assert_int_equal(cni_record_plugins(record), 2);
    assert_string_equal(cni_record_text(record, "Path"), "/a:/b");
    assert_string_equal(cni_record_text(record, "Args"), "K=v");
    assert_input(record, 0,
                 "{\"type\":\"bridge\",\"mtu\":1400,\"name\":\"own\",\"cniVersion\":\"1.0.0\"}");
    assert_int_equal(cni_store_result(record, str_of("{\"ips\":[]}"), NULL), 0);
    assert_input(record, 1,
                 "{\"type\":\"portmap\",\"capabilities\":{\"portMappings\":true},\"name\":\"own\","
                 "\"cniVersion\":\"1.0.0\",\"prevResult\":{\"ips\":[]},\"runtimeConfig\":"
                 "{\"portMappings\":[{\"hostPort\":20001,\"containerPort\":80,\"protocol\":\"tcp\","
                 "\"hostIP\":\"10.0.0.1\"},{\"hostPort\":20001,\"containerPort\":80,"
                 "\"protocol\":\"udp\",\"hostIP\":\"10.0.0.1\"}]}}");
}

static void a_configuration_alone_is_a_list_of_one(void **state unused_arg)
{
    cleanup_json json_t *record = record_of("{\"name\":\"own\",\"type\":\"macvlan\"}");
    assert_int_equal(cni_record_plugins(record), 1);
    assert_string_equal(cni_record_type(record, 0), "macvlan");
    assert_input(record, 0, "{\"name\":\"own\",\"type\":\"macvlan\"}");
}

static void what_is_no_network_is_refused(void **state unused_arg)
{
    static const char *const wrong[][2] = {
        {"", "line 1"},
        {"[]", "wants an object"},
        {"{\"type\":\"bridge\"}", "\"\" is no name"},
        {"{\"name\":\"a/b\",\"type\":\"bridge\"}", "\"a/b\" is no name"},
        {"{\"name\":\"a\",\"plugins\":[]}", "\"plugins\" wants a list"},
        {"{\"name\":\"a\",\"plugins\":7}", "\"plugins\" wants a list"},
        {"{\"name\":\"a\",\"plugins\":[{\"type\":\"../sh\"}]}", "plugin 1: type \"../sh\""},
        {"{\"name\":\"a\",\"plugins\":[{\"type\":\"x\"},3]}", "plugin 2: type \"\""},
    };
    for (size_t i = 0; i < ARRAY_LEN(wrong); i++) {
        struct err err = {0};
        json_t *list = NULL;
        assert_int_equal(cni_list_read(str_of(wrong[i][0]), &list, &err), -EINVAL);
        assert_non_null(strstr(err.text, wrong[i][1]));
        assert_null(list);
    }
}

static void the_address_is_the_one_inside(void **state unused_arg)
{
    static const struct {
        const char *result, *address, *address6;
    } rows[] = {
        {"{\"interfaces\":[{\"name\":\"br\"},{\"name\":\"eth0\",\"sandbox\":\"/n\"}],\"ips\":["
         "{\"address\":\"10.0.0.1/8\",\"interface\":0},{\"address\":\"fd00::2/64\",\"interface\":1}"
         ",{\"address\":\"10.0.0.2/8\",\"interface\":1}]}",
         "10.0.0.2", "fd00::2"},
        {"{\"ips\":[{\"address\":\"10.0.0.3/8\"}]}", "10.0.0.3", NULL},
        {"{\"ips\":[{\"address\":\"fd00::3/8\"}]}", "fd00::3", "fd00::3"},
        {"{\"ips\":[{\"address\":\"10.0.0.4/8\",\"interface\":-1}]}", "10.0.0.4", NULL},
        {"{\"interfaces\":[{\"name\":\"eth0\"}],\"ips\":[{\"address\":\"10.0.0.5/"
         "8\",\"interface\":0}]}",
         "10.0.0.5", NULL},
        {"{\"ip4\":{\"ip\":\"10.0.0.6/8\"},\"ip6\":{\"ip\":\"fd00::6/64\"}}", "10.0.0.6",
         "fd00::6"},
        {"{\"ips\":[{\"address\":\"x\"},4]}", NULL, NULL},
        {"{}", NULL, NULL},
    };
    cleanup_arena struct arena *a = arena_new(0);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct helper_response x = {0};
        cleanup_json json_t *record = record_of(two);
        assert_int_equal(cni_store_result(record, str_of(rows[i].result), NULL), 0);
        assert_int_equal(cni_addresses(record, a, &x, NULL), rows[i].address ? 0 : -ENOENT);
        assert_string_equal(nonull(x.address), nonull(rows[i].address));
        assert_string_equal(nonull(x.address6), nonull(rows[i].address6));
    }
}

#define OURS "CNI-DN-0123456789abcdef01234"
#define THEIRS "CNI-DN-fedcba9876543210fedcb"

static void only_an_allocations_missing_rules_are_restored(void **state unused_arg)
{
    static const char all[] = "*filter\n:CNI-FORWARD - [0:0]\n-A FORWARD -j DOCKER-USER\n"
                              "-A CNI-ADMIN -j DROP\n-A CNI-FORWARD -s 10.0.0.2/32 -j ACCEPT\n"
                              "-A CNI-FORWARD -s 10.0.0.20/32 -j ACCEPT\nCOMMIT\n"
                              "*nat\n-A OUTPUT -j CNI-HOSTPORT-DNAT\n"
                              "-A CNI-HOSTPORT-DNAT --comment \"id: one\" -j " OURS "\n"
                              "-A CNI-HOSTPORT-DNAT --comment \"id: two\" -j " THEIRS "\n"
                              "-A " OURS " -j DNAT\n-A " THEIRS " -j DNAT\nCOMMIT\n";
    cleanup_buf struct buf own = {0}, missing = {0};
    cni_rules_select(str_of(all), "three", "10.0.0.3", &own);
    assert_int_equal(own.n, 0);
    for (int i = 0; i < 2; i++) /* Shared rules are added once. */
        cni_rules_select(str_of(all), "one", "10.0.0.2", &own);
    cni_rules_missing(buf_str(&own), str_of(all), &missing);
    assert_int_equal(missing.n, 0);
    cni_rules_missing(buf_str(&own), str_of("*nat\n:CNI-HOSTPORT-DNAT - [0:0]\n"), &missing);
    assert_string_equal(missing.p,
                        "*filter\n-N CNI-FORWARD\n-A CNI-FORWARD -s 10.0.0.2/32 -j ACCEPT\n"
                        "COMMIT\n*nat\n-I OUTPUT -j CNI-HOSTPORT-DNAT\n-N " OURS "\n"
                        "-I CNI-HOSTPORT-DNAT --comment \"id: one\" -j " OURS "\n"
                        "-A " OURS " -j DNAT\nCOMMIT\n");
}

static void a_failure_has_the_plugins_words(void **state unused_arg)
{
    struct err err = {0};
    cni_failure(str_of("{\"code\":7,\"msg\":\"no room\",\"details\":\"in 10.0.0.0/30\"}"), 256,
                &err);
    assert_string_equal(err.text, "no room: in 10.0.0.0/30");
    cni_failure(str_of("{\"code\":7,\"msg\":\"no room\"}"), 256, &err);
    assert_string_equal(err.text, "no room");
    cni_failure(str_of("oops"), 256, &err);
    assert_string_equal(err.text, "ended with 1, see journalctl -u nomad-helper");
    cni_failure(str_of(""), 9, &err);
    assert_string_equal(err.text, "ended by signal 9");
}

static void put(const char *dir, const char *name, const char *text)
{
    char path[128];
    snprintf(path, sizeof(path), "%s/%s", dir, name);
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    fputs(text, f);
    fclose(f);
}

static void a_broken_file_hides_no_other(void **state unused_arg)
{
    static const char *const files[][2] = {{"1.conflist", "{"},
                                           {"2.conf", "{\"name\":\"a\",\"type\":\"first\"}"},
                                           {"3.json", "{\"name\":\"a\",\"type\":\"second\"}"},
                                           {"4.txt", "{\"name\":\"b\",\"type\":\"x\"}"},
                                           {"5.conflist", two}};
    char dir[] = "/tmp/test-cni-XXXXXX", path[128];
    struct err err = {0};
    struct strs names = {0};
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_json json_t *list = NULL;
    assert_non_null(mkdtemp(dir));
    for (size_t i = 0; i < ARRAY_LEN(files); i++)
        put(dir, files[i][0], files[i][1]);
    assert_int_equal(cni_dir_names(dir, a, &names, &err), 0);
    assert_non_null(strstr(err.text, "1.conflist: line 1"));
    assert_int_equal(names.n, 2);
    assert_string_equal(names.items[0], "a");
    assert_string_equal(names.items[1], "own");
    assert_int_equal(cni_dir_find(dir, "a", &list, &err), 0);
    assert_string_equal(json_string_value(json_object_get(
                            json_array_get(json_object_get(list, "plugins"), 0), "type")),
                        "first");
    json_t *none = NULL;
    assert_int_equal(cni_dir_find(dir, "b", &none, &err), -ENOENT);
    for (size_t i = 0; i < ARRAY_LEN(files); i++) {
        snprintf(path, sizeof(path), "%s/%s", dir, files[i][0]);
        assert_int_equal(unlink(path), 0);
    }
    assert_int_equal(rmdir(dir), 0);
    names.n = 0;
    assert_int_equal(cni_dir_names(dir, a, &names, &err), 0);
    assert_int_equal(names.n, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_plugin_reads_what_is_for_it),
        cmocka_unit_test(a_configuration_alone_is_a_list_of_one),
        cmocka_unit_test(what_is_no_network_is_refused),
        cmocka_unit_test(the_address_is_the_one_inside),
        cmocka_unit_test(only_an_allocations_missing_rules_are_restored),
        cmocka_unit_test(a_failure_has_the_plugins_words),
        cmocka_unit_test(a_broken_file_hides_no_other),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
