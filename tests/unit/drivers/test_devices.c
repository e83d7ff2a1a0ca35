// SPDX-License-Identifier: Apache-2.0
/* How the drivers pass a task's devices on, and what they refuse. */
#include <errno.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "drivers/cores.h"
#include "drivers/docker/request.h"
#include "drivers/qemu/command.h"
#include "drivers/table.h"
#include "model/json.h"
#include "tests/unit/cmocka_all.h"

static struct arena *a;
static struct device_file file;
static struct host_device own;
static struct task task;
static struct driver_task t;

static int set_up(void **state)
{
    static struct device_file full = {"/dev/full", "/dev/full"};
    static void *files[] = {&file, &full};
    static struct host_device other = {.id = "other", .files = {files + 1, 1}};
    static void *devices[] = {&own, &other};
    static struct allocation alloc;
    a = arena_new(0);
    file = (struct device_file){"/dev/x0", "/dev/x", S_IFCHR | 0660, makedev(240, 1), .gid = 44};
    own = (struct host_device){"acme", "fpga", "x1", "mine", .files = {files, 1}};
    task = (struct task){.name = "t"};
    t = (struct driver_task){.task = &task,
                             .alloc = &alloc,
                             .alloc_dir = "/a/alloc",
                             .task_dir = "/a/t",
                             .local_dir = "/a/t/local",
                             .secrets_dir = "/a/t/secrets",
                             .devices = {{devices, 1}, {devices, 2}, .uid = 1000}};
    return driver_devices_collect(a, &t.devices, NULL);
}

static int tear_down(void **state)
{
    arena_free(a);
    return 0;
}

static void expect(const char *text, const char *part)
{
    if (!strstr(text, part))
        fail_msg("%s lacks %s", text, part);
}

/* Returns the request that creates the container, or the error. */
static const char *container(const char *config)
{
    const struct docker_options o = {.nvidia_runtime = "nvidia", .volumes.enabled = true};
    const struct driver_host h = {.own.settings = &o};
    struct docker_request q;
    struct err err = {0};
    struct val v;
    void *c;
    assert_int_equal(
        val_from_json(a, str_of(arena_printf(a, "{\"image\":\"x\"%s}", config)), &v, NULL), 0);
    assert_int_equal(driver_config_decode(&docker_driver, a, v, &c, NULL), 0);
    return docker_request(&h, &t, &(struct unit_limits){.memory_nodes = "1"}, c, a, &q, &err) < 0
               ? arena_strdup(a, err.text)
               : q.create;
}

static void a_container_gets_its_files_and_no_other_device_of_the_node(void **state)
{
    expect(container(""), "[{\"PathOnHost\":\"/dev/x0\",\"PathInContainer\":\"/dev/"
                          "x\",\"CgroupPermissions\":\"rw\"}]");
    expect(container(",\"group_add\":[\"7\"]"), "\"GroupAdd\":[\"44\",\"7\"]");
    expect(container(",\"devices\":[{\"host_path\":\"/dev/full\"}]"), "not assigned to this task");
    expect(container(",\"devices\":[{\"host_path\":\"/dev/\"}]"), "not assigned to this task");
    file.mode = S_IFCHR | 0600;
    expect(container(""), "PathOnHost");
    task.user = "nobody";
    expect(container(""), "may not open /dev/x0");
    t.devices = (struct driver_devices){.of_node = t.devices.of_node};
    expect(container(",\"devices\":[{\"host_path\":\"/dev/full\"}]"), "PathOnHost");
}

static void differing_values_of_a_variable_are_joined(void **state)
{
    struct host_device first = {.id = "a", .env = {(struct skv[]){{"N", "0"}, {"X", "a,b"}}, 2}},
                       second = {.id = "b", .env = {(struct skv[]){{"N", "1"}, {"X", "a,b"}}, 2}};
    struct smap env;
    t.devices.own = (struct objs){(void *[]){&first, &second}, 2};
    assert_int_equal(driver_devices_list_env(a, &t.devices, &env), 0);
    assert_string_equal(smap_get(&env, "N"), "0,1");
    assert_string_equal(smap_get(&env, "X"), "a,b");
}

static void a_container_with_an_nvidia_gpu_needs_the_runtime(void **state)
{
    static struct skv runtimes = {"driver.docker.runtimes", "runc"};
    static const struct driver_info info = {.attributes = {&runtimes, 1}};
    t.driver = &info;
    own.id_variable = DEVICE_NVIDIA_VARIABLE;
    expect(container(""), "runtime \"nvidia\" was not found");
    runtimes.value = "nvidia,runc";
    expect(container(""), "\"Runtime\":\"nvidia\"");
    expect(container(",\"runtime\":\"runc\""), "conflicts");
}

static const char *machine(const char *argument)
{
    const struct qemu_config c = {.image_path = "x", .args = {&argument, 1}};
    struct strs args = {0};
    struct err err = {0};
    return qemu_arguments(&c, &t, &(struct qemu_options){0}, false, a, &args, &err) < 0
               ? arena_strdup(a, err.text)
               : strs_join(a, &args);
}

static void a_machine_gets_usb_devices_and_those_that_its_job_attaches(void **state)
{
    expect(machine("-S"), "not supported: passing device acme/fpga/x1");
    expect(machine("file=/dev/x"), "-nographic");
    file.host_path = file.path = "/dev/bus/usb/001/002";
    expect(machine("-S"), "usb-host,bus=hostusb.0,hostdevice=/dev/bus/usb/001/002");
}

static void a_unit_keeps_its_rules_and_never_gets_the_group_of_root(void **state)
{
    struct unit_spec spec = {
        .sandbox = {.devices = &(struct unit_pair){"/dev/kvm", "rw"}, .n_devices = 1},
        .supplementary_groups = (const char *[]){"36", NULL}};
    file.is_read_only = true;
    assert_int_equal(driver_devices_add_groups(a, &t.devices, false, NULL), 0);
    assert_int_equal(driver_devices_allow(a, &t.devices, &spec), 0);
    assert_string_equal(spec.sandbox.devices[1].a, "/dev/char/240:1");
    assert_string_equal(spec.sandbox.devices[1].b, "rm");
    assert_string_equal(spec.supplementary_groups[1], "44");
    assert_null(spec.supplementary_groups[2]);
    file.gid = 0;
    assert_int_equal(driver_devices_add_groups(a, &t.devices, false, NULL), -EACCES);
}

static void memory_stays_on_the_numa_node_of_the_cores(void **state)
{
    struct skv all[] = {
        {"numa.node.count", "9"}, {"numa.node0.cores", "0-7"}, {"numa.node1.cores", "8-15"}};
    struct cpuset cpus = {0}, nodes;
    cpuset_add(&cpus, 9);
    cores_find_numa_nodes(&(struct smap){all, ARRAY_LEN(all)}, &cpus, &nodes);
    assert_int_equal(nodes.mask[0], 2);
    expect(container(""), "\"CpusetMems\":\"1\"");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_container_gets_its_files_and_no_other_device_of_the_node),
        TEST(a_container_with_an_nvidia_gpu_needs_the_runtime),
        TEST(differing_values_of_a_variable_are_joined),
        TEST(a_machine_gets_usb_devices_and_those_that_its_job_attaches),
        TEST(a_unit_keeps_its_rules_and_never_gets_the_group_of_root),
        TEST(memory_stays_on_the_numa_node_of_the_cores),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
