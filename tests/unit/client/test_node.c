// SPDX-License-Identifier: Apache-2.0
/* What a client decides about its own machine. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "client/env/alloc_dir.h"
#include "client/env/artifact_place.h"
#include "client/env/network.h"
#include "client/node/client_gc.h"
#include "client/node/client_node.h"
#include "client/node/host_meter.h"
#include "base/signals.h"
#include "fingerprint/fingerprint.h"
#include "model/node.h"
#include "tests/unit/cmocka_all.h"

static struct node *node_with(struct arena *a, const char *free, const char *ip)
{
    struct node *n = model_new(&node_schema, a);
    smap_set(a, &n->attributes, "unique.storage.bytestotal", "1000000");
    smap_set(a, &n->attributes, "unique.storage.bytesfree", free);
    smap_set(a, &n->attributes, "unique.network.ip-address", ip);
    return n;
}

static void free_space_is_news_when_it_moved_far(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct node *told = node_with(a, "500000", "10.0.0.1");
    assert_false(node_is_news(told, node_with(a, "500000", "10.0.0.1")));
    assert_false(node_is_news(told, node_with(a, "460000", "10.0.0.1")));
    assert_true(node_is_news(told, node_with(a, "440000", "10.0.0.1")));
    assert_true(node_is_news(told, node_with(a, "560000", "10.0.0.1")));
    assert_true(node_is_news(told, node_with(a, "499999", "10.0.0.2")));

    struct node *full = node_with(a, "10000000000", ""), *later = node_with(a, "40000000000", "");
    smap_set(a, &full->attributes, "unique.storage.bytestotal", "1000000000000");
    smap_set(a, &later->attributes, "unique.storage.bytestotal", "1000000000000");
    assert_true(node_is_news(full, later));
}

static void a_reason_is_needed_to_collect(void **state)
{
    static const struct {
        struct gc_usage u;
        const char *reason;
    } rows[] = {
        {{80, 70, 50}, NULL},
        {{80.6, 0, 0}, "disk usage of 81 is over gc threshold of 80"},
        {{0, 71, 0}, "inode usage of 71 is over gc threshold of 70"},
        {{0, 0, 51}, "number of allocations (51) is over the limit (50)"},
    };
    char text[128];
    for (size_t i = 0; i < ARRAY_LEN(rows); i++)
        assert_string_equal(nonull(gc_reason(&gc_limits_default, &rows[i].u, text)),
                            nonull(rows[i].reason));
}

static void every_signal_that_is_offered_can_be_sent(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct node *n = model_new(&node_schema, a);
    const struct fingerprint_input in = {.only = "signal", .alloc_dir = "/"};
    assert_int_equal(fingerprint_run(&in, false, a, n, NULL), 0);
    char *names = arena_strdup(a, smap_get(&n->attributes, "os.signals"));
    size_t found = 0;
    for (char *p = strtok(names, ","); p; p = strtok(NULL, ","), found++) {
        int sig = 0;
        if (signal_parse(p, &sig) < 0 || sig == 0)
            fail_msg("%s", p);
    }
    assert_true(found > 20);
}

/* ---- how busy it is ---- */

static void processors_are_judged_by_what_passed_between_two_readings(void **state)
{
    struct cpu_times t[4] = {{0}};
    struct host_cpu_stats s;
    assert_int_equal(cpu_times_parse("cpu  9 9 9 9 9 9 9 9\ncpu0 10 2 3 100 5 1 1 1 0 0\n"
                                     "cpu7 1 0 0 9 0 0 0\nintr 12345\n",
                                     t, 4),
                     2);
    assert_int_equal(t[0].user, 12);
    assert_int_equal(t[0].system, 6);
    assert_int_equal(t[0].idle, 105);
    assert_int_equal(t[1].id, 7);
    const struct cpu_times later = {.user = 22, .system = 36, .idle = 165};
    cpu_times_rate(&t[0], &later, &s);
    assert_true(s.user == 10 && s.system == 30 && s.idle == 60 && s.total == 40);
    cpu_times_rate(&later, &t[0], &s); /* back in time: a virtual machine that moved */
    assert_true(s.user == 0 && s.total == 0);
}

static void disks_are_listed_once(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct objs disks = {0};
    assert_int_equal(host_disks_parse(a,
                                      "proc /proc proc rw 0 0\n/dev/sda1 / ext4 rw 0 0\n"
                                      "/dev/sda1 /snap ext4 rw 0 0\n/dev/loop3 /x squashfs ro 0 0\n"
                                      "tmpfs /tmp tmpfs rw 0 0\n/dev/md0 /my\\040data xfs rw 0 0\n",
                                      &disks),
                     0);
    assert_int_equal(disks.n, 2);
    assert_string_equal(((struct host_disk_stats *)disks.items[0])->mountpoint, "/");
    assert_string_equal(((struct host_disk_stats *)disks.items[1])->mountpoint, "/my data");
}

static void this_machine_can_be_measured(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct host_meter *m = host_meter_new();
    const struct host_stats *s = host_meter_read(m, a, "/tmp", 1000);
    assert_non_null(s);
    assert_true(s->uptime > 0 && s->cpu.n > 0 && s->memory->total > s->memory->used);
    assert_true(s->alloc_dir->size > 0 && s->cpu_ticks >= 0 && s->cpu_ticks <= 1000);
    host_meter_free(m);
}

/* ---- artifacts into place ---- */

static char base[64];

static int make_base(void **state)
{
    snprintf(base, sizeof(base), "/tmp/nomad-node-XXXXXX");
    return mkdtemp(base) ? 0 : -1;
}

static int remove_base(void **state)
{
    char cmd[128];
    snprintf(cmd, sizeof(cmd), "rm -rf %s", base);
    return system(cmd);
}

static void shell(const char *script)
{
    char cmd[1024];
    snprintf(cmd, sizeof(cmd), "cd %s && %s", base, script);
    assert_int_equal(system(cmd), 0);
}

static int place(const char *from, const char *subdir, const char *to, struct err *err)
{
    char a[128], b[128];
    snprintf(a, sizeof(a), "%s/%s", base, from);
    snprintf(b, sizeof(b), "%s/%s", base, to);
    cleanup_fd int fd = open(b, O_RDONLY | O_DIRECTORY);
    const struct artifact_target target = {.dir = fd, .uid = getuid(), .gid = getgid()};
    return artifact_place(a, subdir, &target, err);
}

static void an_artifact_fills_up_what_is_there(void **state)
{
    struct err err = {0};
    shell("mkdir -p to/d/mine from/d/sub && echo old >to/d/f && echo new >from/d/f && "
          "echo x >from/d/sub/x && ln -s f from/d/l");
    if (place("from", "", "to", &err) < 0)
        fail_msg("%s", err.text);
    shell("[ $(cat to/d/f) = new ] && [ -d to/d/mine ] && [ $(cat to/d/sub/x) = x ] && "
          "[ $(readlink to/d/l) = f ]");
    shell("mkdir -p from2/a/b to2 && echo y >from2/a/b/y && echo z >from2/z");
    assert_int_equal(place("from2", "a/b", "to2", &err), 0);
    shell("[ \"$(ls to2)\" = y ]");
    assert_int_equal(place("from2", "a/c", "to2", &err), -ENOENT);
    assert_string_equal(err.text, "the artifact has no directory \"a/c\"");
}

static void an_artifact_does_not_go_into_the_directory_of_another_download(void **state)
{
    char from[128];
    const struct alloc_dir root = {.path = base};
    shell("mkdir -p .fetch-1 named/.fetch-1 && touch named/.fetch-1/x");
    snprintf(from, sizeof(from), "%s/named", base);
    cleanup_fd int fd = alloc_dir_open_or_make(&root, "", NULL);
    const struct artifact_target beside_tasks = {fd, getuid(), getgid(), true};
    assert_int_equal(artifact_place(from, "", &beside_tasks, NULL), -EPERM);
    assert_int_equal(alloc_dir_open_or_make(&root, ".fetch-1/d", NULL), -EPERM);
}

static void an_artifact_is_not_led_astray(void **state)
{
    struct err err = {0};
    shell("mkdir -p evil/d out to3 && echo x >evil/d/x && ln -s ../out to3/d");
    assert_true(place("evil", "", "to3", &err) < 0);
    assert_non_null(strstr(err.text, "cannot place \"d\": it is a directory, but"));
    shell("[ -z \"$(ls out)\" ] && mkdir evil2 && ln -s ../out evil2/sub && echo secret >out/s");
    assert_true(place("evil2", "sub", "to3", &err) < 0);
    shell("[ ! -e to3/s ]");
}

static void add_port(struct arena *a, struct objs *to, const char *address, int64_t value)
{
    const struct port_mapping m = {.host_ip = address, .value = value};
    assert_int_equal(objs_add(a, to, arena_memdup(a, &m, sizeof(m))), 0);
}

/* A comparison of every pair would not end within the test's time limit. */
static void shared_ports_are_found_in_long_lists(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct objs ours = {0}, theirs = {0};
    for (int64_t i = 0; i < 500000; i++) {
        add_port(a, &ours, "10.0.0.1", 60000 - i % 50000);
        add_port(a, &theirs, "10.0.0.2", 60000 - i % 50000);
    }
    add_port(a, &ours, NULL, 80);
    network_ports_sort(&ours);
    assert_int_equal(network_ports_find_shared(&ours, &theirs), 0);
    static const struct {
        const char *address;
        int64_t port, shared;
    } cases[] = {{"10.0.0.1", 20000, 20000}, {"", 20001, 20001}, {"10.0.0.2", 80, 80}, {"", 81, 0}};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct objs one = {0};
        add_port(a, &one, cases[i].address, cases[i].port);
        assert_int_equal(network_ports_find_shared(&ours, &one), cases[i].shared);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(shared_ports_are_found_in_long_lists),
        cmocka_unit_test(free_space_is_news_when_it_moved_far),
        cmocka_unit_test(a_reason_is_needed_to_collect),
        cmocka_unit_test(processors_are_judged_by_what_passed_between_two_readings),
        cmocka_unit_test(every_signal_that_is_offered_can_be_sent),
        cmocka_unit_test(disks_are_listed_once),
        cmocka_unit_test(this_machine_can_be_measured),
        cmocka_unit_test(an_artifact_fills_up_what_is_there),
        cmocka_unit_test(an_artifact_is_not_led_astray),
        cmocka_unit_test(an_artifact_does_not_go_into_the_directory_of_another_download),
    };
    return cmocka_run_group_tests(tests, make_base, remove_base);
}
