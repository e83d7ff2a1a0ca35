// SPDX-License-Identifier: Apache-2.0
/* Tests how each driver mounts a volume, and which symbolic links to one are followed. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "drivers/docker/options.h"
#include "drivers/docker/request.h"
#include "drivers/exec.h"
#include "drivers/raw_exec.h"
#include "drivers/table.h"
#include "model/json.h"
#include "systemd/volume_open.h"
#include "tests/unit/cmocka_all.h"

static const struct driver_mount mounts[] = {
    {.source = "/srv/db", .target = "/data"},
    {.source = "/srv/keys", .target = "/keys", .read_only = true, .propagation = "host-to-task"},
    {.source = "/srv/all", .target = "/all", .propagation = "bidirectional", .selinux_label = "Z"},
};
static const struct exec_rules exec_rules = {.default_pid_mode = "private",
                                             .default_ipc_mode = "private"};

static const char *all_caps[] = {"all"};
static const struct exec_rules mounting_rules = {.allow_caps = {all_caps, 1}};

static int translate(struct arena *a, const struct driver *d, const void *settings,
                     const char *user, const struct driver_mount *m, size_t n,
                     struct driver_unit *ret, struct err *err)
{
    static const struct driver_info there = {.detected = true, .healthy = true};
    const struct task task = {.name = "t", .user = user};
    const struct allocation alloc = {.task_group = "g"};
    const struct driver_host h = {
        .systemd = true, .is_root = true, .run_dir = "/run/nomad", .own = {.settings = settings}};
    struct driver_task t = {.task = &task,
                            .alloc = &alloc,
                            .driver = &there,
                            .unit = "t.service",
                            .alloc_dir = "/a/alloc",
                            .task_dir = "/a/t",
                            .mounts = m,
                            .n_mounts = n};
    const char *config = settings == &mounting_rules
                             ? "{\"command\":\"/bin/true\",\"cap_add\":[\"sys_admin\"]}"
                             : "{\"command\":\"/bin/true\"}";
    assert_int_equal(val_from_json(a, str_of(config), &t.config, err), 0);
    return driver_translate(d, &h, &t, a, ret, err);
}

static void exec_gives_them_to_its_launcher(void **state)
{
    static const char *const kinds[] = {"v", "vrs", "vs"}; /* The task may not mount. */
    cleanup_arena struct arena *a = arena_new(0);
    struct driver_unit u;
    struct err err = {0};
    if (translate(a, &exec_driver, &exec_rules, "nobody", mounts, 3, &u, &err) < 0)
        fail_msg("%s", err.text);
    const struct launch_sandbox *s = u.launch.sandbox;
    for (size_t i = 0; i < 3; i++) {
        const struct launch_bind *b = &s->binds[s->n_binds - 3 + i];
        assert_string_equal(b->kind, kinds[i]);
        assert_string_equal(b->source, mounts[i].source);
        assert_string_equal(b->target, mounts[i].target);
    }
    struct driver_unit mounting;
    assert_int_equal(
        translate(a, &exec_driver, &mounting_rules, "nobody", mounts, 3, &mounting, &err), 0);
    assert_string_equal(mounting.launch.sandbox->binds[s->n_binds - 1].kind, "vb");
}

static void raw_exec_gives_them_to_its_launcher(void **state)
{
    static const char *dirs[] = {"/bin"};
    const struct raw_exec_options o = {.enabled = true};
    const struct raw_exec_options limited = {.enabled = true, .allowed_paths = {dirs, 1}};
    const struct driver_mount trap = {.source = "/srv/./db", .target = "/data"};
    cleanup_arena struct arena *a = arena_new(0);
    struct driver_unit u;
    struct err err = {0};
    if (translate(a, &raw_exec_driver, &o, NULL, mounts, 2, &u, &err) < 0)
        fail_msg("%s", err.text);
    const struct launch_bind *binds = u.launch.host_binds;
    assert_int_equal(u.launch.n_host_binds, 2);
    assert_string_equal(binds[0].kind, LAUNCH_MOUNT_WRITE);
    assert_string_equal(binds[1].kind, LAUNCH_MOUNT_READ);
    assert_string_equal(binds[1].source, "/srv/keys");
    assert_string_equal(binds[1].target, "/keys");
    assert_false(u.spec.sandbox.no_new_privileges);
    assert_int_equal(translate(a, &raw_exec_driver, &o, "nobody", mounts, 2, &u, &err), 0);
    assert_true(u.spec.sandbox.no_new_privileges);
    assert_int_equal(translate(a, &raw_exec_driver, &o, NULL, mounts, 3, &u, &err), -EINVAL);
    assert_int_equal(translate(a, &raw_exec_driver, &o, NULL, &trap, 1, &u, &err), 0);
    assert_string_equal(u.launch.host_binds[0].source, trap.source);
    assert_int_equal(translate(a, &raw_exec_driver, &limited, NULL, mounts, 1, &u, &err), -EPERM);
}

static void docker_gets_them_by_mounts_of_roots(void **state)
{
    static const struct unit_limits limits = {0};
    const struct task task = {.name = "t"};
    const struct allocation alloc = {.task_group = "g"};
    const struct docker_options o = {.volumes.selinuxlabel = "z"};
    const struct driver_host h = {.run_dir = "/run/nomad", .own = {.settings = &o}};
    const struct driver_task t = {.task = &task,
                                  .alloc = &alloc,
                                  .unit = "t.service",
                                  .alloc_dir = "/a/alloc",
                                  .task_dir = "/a/t",
                                  .local_dir = "/a/t/local",
                                  .secrets_dir = "/a/t/secrets",
                                  .mounts = mounts,
                                  .n_mounts = 3};
    cleanup_arena struct arena *a = arena_new(0);
    struct docker_request q;
    struct err err = {0};
    struct val v;
    void *c;
    assert_int_equal(val_from_json(a, str_of("{\"image\":\"redis:7\"}"), &v, &err), 0);
    assert_int_equal(driver_config_decode(&docker_driver, a, v, &c, &err), 0);
    assert_int_equal(docker_request(&h, &t, &limits, c, a, &q, &err), 0);
    assert_non_null(strstr(q.create, "\"/run/nomad/mounts/t.service/volume0:/data:rw,rprivate,z\","
                                     "\"/run/nomad/mounts/t.service/volume1:/keys:ro,rslave,z\","
                                     "\"/run/nomad/mounts/t.service/volume2:/all:rw,rslave,Z\"]"));
}

/* The operator's own links are followed, those in another volume are not. */
static void only_the_operators_links_lead_to_a_volume(void **state)
{
    static const struct {
        const char *path;
        int expected;
    } rows[] = {{"outer", 0},
                {"link", 0},
                {"link/inner", 0},
                {"outer/./inner", 0},
                {"link/./inner", 0},
                {"outer/./led", -ELOOP},
                {"outer/./led/x", -ELOOP},
                {"outer/led", 0},
                {"outer/./..", -EXDEV},
                {"none", -ENOENT},
                {"outer/./none", -ENOENT}};
    char base[] = "/tmp/volumes-XXXXXX", path[200];
    assert_non_null(mkdtemp(base));
    snprintf(path, sizeof(path),
             "cd %s && mkdir -p outer/inner && ln -s outer link && ln -s /etc outer/led", base);
    assert_int_equal(system(path), 0);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        snprintf(path, sizeof(path), "%s/%s", base, rows[i].path);
        cleanup_fd int fd = volume_open(path);
        if (MIN(fd, 0) != rows[i].expected)
            fail_msg("%s: %d, not %d", rows[i].path, fd, rows[i].expected);
    }
    snprintf(path, sizeof(path), "rm -r %s", base);
    assert_int_equal(system(path), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(exec_gives_them_to_its_launcher),
        cmocka_unit_test(raw_exec_gives_them_to_its_launcher),
        cmocka_unit_test(docker_gets_them_by_mounts_of_roots),
        cmocka_unit_test(only_the_operators_links_lead_to_a_volume),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
