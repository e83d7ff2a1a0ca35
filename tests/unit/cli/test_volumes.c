// SPDX-License-Identifier: Apache-2.0
/* Tests the volume commands: parsing of specifications, and output. */
#include "tests/unit/cmocka_all.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/macros.h"
#include "tests/unit/cli/fake.h"

#define ID "0a1b2c3d-0000-0000-0000-000000000001"
#define NODE "0e000000-0000-0000-0000-000000000001"
#define STUB                                                                                       \
    "{\"ID\":\"" ID "\",\"Name\":\"data\",\"Namespace\":\"default\",\"PluginID\":\"mkdir\","       \
    "\"NodeID\":\"" NODE "\",\"NodePool\":\"default\",\"State\":\"ready\""

static struct ran run_with(const struct canned *list, const char *line)
{
    fake_start(list);
    struct ran r = run_cli(line);
    fake_stop();
    return r;
}

static void has(const char *text, const char *part)
{
    if (!strstr(text, part))
        fail_msg("no \"%s\" in: %s", part, text);
}

static void specifications_say_sizes_as_text(void **state)
{
    static const struct canned list[] = {
        {"PUT", "/v1/volume/host/create", 200, "{\"Volume\":" STUB "}}"}, {NULL}};
    static const struct {
        const char *text, *want;
        int code;
    } cases[] = {
        {"type = \"host\"\nname = \"data\"\ncapacity_min = \"10GiB\"\ncapacity_max = \"20G\"\n",
         "\"RequestedCapacityMinBytes\":10737418240,\"RequestedCapacityMaxBytes\":20000000000", 0},
        {"name = \"data\"\ncapacity_min = \"1 MiB\"\n",
         "\"RequestedCapacityMinBytes\":1048576,\"RequestedCapacityMaxBytes\":1048576", 0},
        {"{\"type\":\"host\",\"name\":\"data\",\"capacity_min\":\"1KiB\",\"capability\":[{\"access_"
         "mode\":\"single-node-writer\",\"attachment_mode\":\"file-system\"}],\"parameters\":[{"
         "\"mode\":\"0700\"}]}",
         "\"RequestedCapacityMinBytes\":1024", 0},
        {"name = \"data\"\ncapability {\n access_mode = \"single-node-writer\"\n attachment_mode = "
         "\"file-system\"\n}\nconstraint {\n attribute = \"${meta.disk}\"\n value = \"ssd\"\n}\n",
         "\"LTarget\":\"${meta.disk}\"", 0},
        {"name = \"data\"\nparameters {\n mode = \"0700\"\n}\n", "\"mode\":\"0700\"", 0},
        {"name = \"data\"\ncapacity_min = \"much\"\n", "a size such as \"100 GiB\"", 1},
        {"name = \"data\"\ntype = \"nfs\"\n", "unknown volume type: nfs", 1},
        {"name = \"data\"\nid = \"disk_1\"\n", "invalid ID \"disk_1\"", 1},
        {"nam = \"data\"\n", "did you mean \"name\"?", 1},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        char path[] = "/tmp/nomad-volume-XXXXXX", line[100];
        int fd = mkstemp(path);
        assert_int_equal(write(fd, cases[i].text, strlen(cases[i].text)), strlen(cases[i].text));
        close(fd);
        snprintf(line, sizeof(line), "volume create %s", path);
        struct ran r = run_with(list, line);
        unlink(path);
        has(r.code ? r.err : fake_body, cases[i].want);
        assert_int_equal(r.code, cases[i].code);
        if (!r.code)
            assert_string_equal(r.out, "Created host volume data with ID " ID "\n");
    }
}

static void the_examples_are_specifications(void **state)
{
    static const struct canned list[] = {
        {"PUT", "/v1/volume/host/create", 200, "{\"Volume\":" STUB "}}"}, {NULL}};
    for (int json = 0; json < 2; json++) {
        char dir[] = "/tmp/nomad-volume-XXXXXX", line[100], path[60];
        assert_non_null(mkdtemp(dir));
        snprintf(path, sizeof(path), "%s/spec", dir);
        snprintf(line, sizeof(line), "volume init -type host%s %s", json ? " -json" : "", path);
        assert_int_equal(run_with(list, line).code, 0);
        snprintf(line, sizeof(line), "volume create %s", path);
        struct ran r = run_with(list, line);
        unlink(path);
        rmdir(dir);
        assert_string_equal(r.err, "");
        has(fake_body, "\"AccessMode\":\"single-node-single-writer\"");
    }
}

static void status_says_who_uses_it_and_how_full_it_is(void **state)
{
    static const struct canned list[] = {
        {"GET", "/v1/volumes?type=host", 200, "[" STUB "}]"},
        {"GET", "/v1/volume/host/" ID, 200,
         STUB ",\"CapacityBytes\":1048576,\"HostPath\":\"/srv/1\",\"Allocations\":[{\"ID\":"
              "\"aa000000-0000-0000-0000-000000000001\",\"TaskGroup\":\"db\",\"NodeID\":\"" NODE
              "\",\"ClientStatus\":\"running\",\"DesiredStatus\":\"run\"}]}"},
        {"GET", "/v1/volume/host/" ID "/usage", 200,
         "{\"CapacityBytes\":1048576,\"UsedBytes\":262144}"},
        {"DELETE", "/v1/volume/host/" ID, 200, "{}"},
        {NULL},
    };
    struct ran r = run_with(list, "volume status data");
    assert_string_equal(r.err, "");
    has(r.out, "= 256 KiB (25%)\n");
    has(r.out, "aa000000  0e000000  db ");
    has(run_with(list, "volume status").out, "0a1b2c3d  data  default    mkdir      0e000000");
    r = run_with(list, "volume delete -type host -force 0a1b");
    assert_string_equal(r.out, "Successfully deleted volume \"" ID "\"!\n");
    has(fake_url, "force=true");
}

static void claims_are_listed_and_deleted(void **state)
{
    static const struct canned list[] = {
        {"GET", "/v1/volumes/claims", 200,
         "[{\"ID\":\"" ID "\",\"Namespace\":\"default\",\"JobID\":\"db\",\"VolumeID\":\"" ID
         "\",\"VolumeName\":\"data\"}]"},
        {"DELETE", "/v1/volumes/claim/" ID, 200, ""},
        {NULL},
    };
    has(run_with(list, "volume claim list -job db").out, "0a1b2c3d  default    db      0a1b2c3d");
    has(fake_url, "job_id=db");
    struct ran r = run_with(list, "volume claim delete -y 0a1b2c3d");
    assert_string_equal(r.out, "Task group host volume claim " ID " successfully deleted\n");
}

static void a_quota_says_what_volumes_take(void **state)
{
    static const struct canned list[] = {
        {"GET", "/v1/quotas", 200,
         "[{\"Name\":\"few\",\"Limits\":[{\"Region\":\"global\",\"Hash\":\"AAAA\",\"RegionLimit\":{"
         "\"Storage\":{\"HostVolumesMB\":100}}},{\"Region\":\"far\",\"Hash\":\"AAAB\"}]}]"},
        {"GET", "/v1/quota/usage/few", 200,
         "{\"Name\":\"few\",\"Used\":{\"AAAA\":{\"RegionLimit\":{\"Storage\":{\"HostVolumesMB\":60}"
         "}"
         "}}}"},
        {NULL},
    };
    has(run_with(list, "quota status few").out,
        "Region  Host Volumes Usage\nglobal  60 / 100\nfar     - / inf\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(specifications_say_sizes_as_text),
        cmocka_unit_test(the_examples_are_specifications),
        cmocka_unit_test(status_says_who_uses_it_and_how_full_it_is),
        cmocka_unit_test(claims_are_listed_and_deleted),
        cmocka_unit_test(a_quota_says_what_volumes_take),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
