// SPDX-License-Identifier: Apache-2.0
#include <errno.h>

#include "tests/unit/cmocka_all.h"
#include "tests/unit/fingerprint/fake.h"

static void a_usual_host_is_described(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    fake_put("h1", "/proc/cpuinfo", "processor\t: 0\nmodel name\t: Fast CPU\n");
    fake_put("h1", "/sys/devices/system/cpu/online", "0-3\n");
    fake_put("h1", "/proc/meminfo", "MemTotal:        8000000 kB\nMemFree: 1 kB\n");
    fake_put("h1", "/etc/os-release", "NAME=\"Debian\"\nID=debian\nVERSION_ID=\"12\"\n");
    fake_put("h1", "/etc/debian_version", "12.11\n");
    fake_put("h1", "/sys/fs/cgroup/cgroup.controllers", "cpuset cpu memory pids\n");
    fake_put("h1", "/run/systemd/system/x", "");
    fake_put("h1", "/usr/lib/systemd/libsystemd-shared-256.8-1.fc41.so", "");
    struct node *n = fake_look(a, "h1", (struct fingerprint_input){.version = "1.0.18"});
    assert_string_equal(fake_attr(n, "cpu.modelname"), "Fast CPU");
    assert_string_equal(fake_attr(n, "cpu.numcores"), "4");
    assert_string_equal(fake_attr(n, "memory.totalbytes"), "8192000000");
    assert_int_equal(n->resources->memory->mb, 7812);
    assert_string_equal(fake_attr(n, "os.name"), "debian");
    assert_string_equal(fake_attr(n, "os.version"), "12.11");
    assert_string_equal(fake_attr(n, "os.cgroups.version"), "2");
    assert_string_equal(fake_attr(n, "os.cgroups.controllers"), "cpuset,cpu,memory,pids");
    assert_string_equal(fake_attr(n, "systemd.version"), "256");
    assert_string_equal(fake_attr(n, "kernel.name"), "linux");
    assert_string_equal(fake_attr(n, "nomad.version"), "1.0.18");
    assert_true(*fake_attr(n, "cpu.arch") && *fake_attr(n, "unique.storage.bytesfree"));
    assert_true(n->resources->disk->mb > 0);
}

static void the_running_systemd_counts_not_the_installed_one(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    fake_put("upgraded", "/run/systemd/system/x", "");
    fake_put("upgraded", "/usr/lib/systemd/libsystemd-shared-257.so", "");
    fake_put("upgraded", "/proc/1/maps",
             "7f0 r--p 0 fe:01 1 /usr/lib/systemd/libsystemd-shared-252.so (deleted)\n");
    struct node *n = fake_look(a, "upgraded", (struct fingerprint_input){0});
    assert_string_equal(fake_attr(n, "systemd.version"), "252");
}

static void a_hybrid_cgroup_tree_is_version_1(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    fake_put("hybrid", "/sys/fs/cgroup/unified/cgroup.controllers", "\n");
    struct node *n = fake_look(a, "hybrid", (struct fingerprint_input){0});
    assert_string_equal(fake_attr(n, "os.cgroups.version"), "1");
}

static void the_machine_says_who_made_it(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    fake_put("metal", "/sys/class/dmi/id/sys_vendor", "Dell Inc.\n");
    fake_put("metal", "/sys/class/dmi/id/product_name", "  PowerEdge R650 \n");
    fake_put("metal", "/sys/class/dmi/id/product_serial", "4XK2P93\n");
    fake_put("metal", "/sys/class/dmi/id/product_uuid", "4c4c4544-0058-4b10-8032-b4c04f503933\n");
    fake_put("metal", "/sys/class/dmi/id/board_serial", "To be filled by O.E.M.\n");
    fake_put("metal", "/sys/class/dmi/id/chassis_asset_tag", "0000000000\n");
    fake_put("metal", "/sys/class/dmi/id/bios_version", "1.9.2\n");
    struct node *n = fake_look(a, "metal", (struct fingerprint_input){0});
    assert_string_equal(fake_attr(n, "dmi.vendor"), "Dell Inc.");
    assert_string_equal(fake_attr(n, "dmi.product"), "PowerEdge R650");
    assert_string_equal(fake_attr(n, "unique.dmi.serial"), "4XK2P93");
    assert_string_equal(fake_attr(n, "unique.dmi.uuid"), "4c4c4544-0058-4b10-8032-b4c04f503933");
    assert_string_equal(fake_attr(n, "dmi.bios.version"), "1.9.2");
    assert_string_equal(fake_attr(n, "unique.dmi.board.serial"), "");
    assert_string_equal(fake_attr(n, "unique.dmi.asset"), "");
    fake_put("board", "/proc/device-tree/model", "Raspberry Pi 4 Model B Rev 1.4");
    n = fake_look(a, "board", (struct fingerprint_input){0});
    assert_string_equal(fake_attr(n, "dmi.product"), "Raspberry Pi 4 Model B Rev 1.4");
}

static void broken_files_stop_nothing(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    fake_put("broken", "/proc/meminfo", "MemTotal: lots\n");
    struct node *n = fake_look(a, "broken", (struct fingerprint_input){0});
    assert_string_equal(fake_attr(n, "memory.totalbytes"), "");
    assert_string_equal(fake_attr(n, "dmi.vendor"), "");
    n = fake_look(a, "broken",
                  (struct fingerprint_input){.memory_total_mb = 512, .disk_total_mb = 7});
    assert_int_equal(n->resources->memory->mb, 512);
    assert_int_equal(n->resources->disk->mb, 7);
}

static void fingerprinters_are_chosen_by_name(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct node *n = fake_look(a, "none", (struct fingerprint_input){.only = "arch, nomad"});
    assert_true(*fake_attr(n, "cpu.arch") && *fake_attr(n, "nomad.version"));
    assert_int_equal(n->attributes.n, 5);
    n = fake_look(a, "none", (struct fingerprint_input){.except = "arch,signal"});
    assert_string_equal(fake_attr(n, "cpu.arch"), "");
    assert_string_equal(fake_attr(n, "os.signals"), "");
    assert_true(*fake_attr(n, "nomad.version"));
}

static void settings_that_cannot_be_read_are_named(void **state)
{
    struct host_network bad = {.cidr = "10.0.0.0/8,10.0.0/33"};
    struct okv entry = {"public", &bad};
    const struct {
        struct fingerprint_input in;
        const char *words;
    } rows[] = {
        {{.reserved_cores = "0-"}, "reserved cores \"0-\""},
        {{.reservable_cores = "all"}, "reservable_cores \"all\""},
        {{.preferred_address_family = "ipv5"}, "ipv4 or ipv6"},
        {{.host_networks = {&entry, 1}}, "host_network \"public\": \"10.0.0/33\""},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct err err = {0};
        assert_int_equal(fingerprint_check(&rows[i].in, &err), -EINVAL);
        if (!strstr(err.text, rows[i].words))
            fail_msg("row %zu: %s", i, err.text);
    }
    assert_int_equal(fingerprint_check(&(struct fingerprint_input){.reserved_cores = "0,2"}, NULL),
                     0);
}

static void pressure_is_reported_until_it_has_halved(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct fingerprint_input in = {0};
    fake_put("busy", "/proc/pressure/cpu", "some avg10=99.00 avg60=99.00 avg300=19.99 total=1\n");
    fake_put("busy", "/proc/pressure/io", "some avg10=0.00 avg60=0.00 avg300=40.00 total=1\n");
    fake_put("busy", "/proc/pressure/memory", "some avg10=0.00 avg60=0.00 avg300=20.00 total=1\n");
    assert_string_equal(fake_attr(fake_look(a, "busy", in), "unique.pressure"), "");
    in.pressure_threshold = 40;
    assert_string_equal(fake_attr(fake_look(a, "busy", in), "unique.pressure"), "io");
    in.reported_pressure = "cpu,io,memory";
    assert_string_equal(fake_attr(fake_look(a, "busy", in), "unique.pressure"), "io,memory");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_usual_host_is_described),
        cmocka_unit_test(the_running_systemd_counts_not_the_installed_one),
        cmocka_unit_test(a_hybrid_cgroup_tree_is_version_1),
        cmocka_unit_test(the_machine_says_who_made_it),
        cmocka_unit_test(broken_files_stop_nothing),
        cmocka_unit_test(fingerprinters_are_chosen_by_name),
        cmocka_unit_test(settings_that_cannot_be_read_are_named),
        cmocka_unit_test(pressure_is_reported_until_it_has_halved),
    };
    return cmocka_run_group_tests(tests, fake_set_up, fake_tear_down);
}
