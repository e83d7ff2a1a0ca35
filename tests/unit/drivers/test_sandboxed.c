// SPDX-License-Identifier: Apache-2.0
/* java and qemu: what of a job's config becomes the command of a sandbox like exec's. */
#include <sys/utsname.h>
#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>

#include "drivers/exec.h"
#include "drivers/qemu/options.h"
#include "drivers/table.h"
#include "drivers/unveil.h"
#include "model/json.h"
#include "tests/unit/cmocka_all.h"

/* A host with two JVMs, a link to one of them, and two emulators. */
static const char make[] =
    "cd %s && mkdir -p usr/bin usr/lib/jvm/b-17/bin usr/lib/jvm/c-25/bin usr/lib/jvm/broken dev "
    "task/local && "
    "printf '#!/bin/sh\\nprintf \"openjdk version \\\\\"17.0.15\\\\\" 2025\\\\nOpenJDK Runtime "
    "(build 1)\\\\nOpenJDK VM (build 1, mixed)\\\\n\" >&2' >usr/bin/java && "
    "printf '#!/bin/sh\\necho \"QEMU emulator version 7.2.22 (Debian)\"' >usr/bin/qemu-system-arm "
    "&&"
    "cp usr/bin/qemu-system-arm usr/bin/qemu-system-x86_64 && "
    "cp usr/bin/qemu-system-arm usr/bin/qemu-system-x86_64-spice && "
    "cp usr/bin/java usr/lib/jvm/b-17/bin && cp usr/bin/java usr/lib/jvm/c-25/bin && "
    "ln -s b-17 usr/lib/jvm/a-17 && chmod -R +x usr && touch dev/kvm && chmod 600 dev/kvm && "
    "mkdir -p alloc/data && touch alloc/data/a.jar task/a task/local/a task/local/a,b.img "
    "task/local/a.jar && "
    "ln -s /alloc/jars task/local/link";
static char base[64];

static int set_up(void **state)
{
    char cmd[1500];
    snprintf(base, sizeof(base), "/tmp/nomad-box-XXXXXX");
    if (!mkdtemp(base))
        return -1;
    snprintf(cmd, sizeof(cmd), make, base);
    return system(cmd);
}

static int tear_down(void **state)
{
    char cmd[128];
    snprintf(cmd, sizeof(cmd), "rm -rf %s", base);
    return system(cmd);
}

struct row {
    const char *config, *expected;
};

static const struct qemu_options no_options = {0};
static struct exec_rules rules;
static struct allocated_memory memory = {.mb = 256};

/* The unit, or NULL with an error. */
static struct driver_unit *translate(struct arena *a, const struct driver *d,
                                     const struct qemu_options *o, const char *config,
                                     struct err *err)
{
    static struct port_mapping http = {"http", "10.0.0.1", 21000, 80};
    static void *ports[] = {&http};
    static struct allocated_shared shared = {.ports = {ports, 1}};
    static struct allocated_resources resources = {.shared = &shared};
    static struct allocation alloc = {.resources = &resources};
    static struct allocated_cpu cpu = {.shares = 3000};
    static struct allocated_task res = {.cpu = &cpu, .memory = &memory};
    static const struct node_cpu node = {.shares = 8000, .total_cores = 4};
    static const struct driver_info there = {.detected = true, .healthy = true};
    static const struct task task = {.name = "t"};
    const struct driver_host h = {
        .root = base,
        .systemd = true,
        .is_root = true,
        .own = {d == &qemu_driver ? (const void *)o : &rules, "/usr/libexec/nomad/nomad-qemu"}};
    struct driver_task t = {.task = &task,
                            .alloc = &alloc,
                            .driver = &there,
                            .resources = &res,
                            .node_cpu = &node,
                            .task_dir = arena_printf(a, "%s/task", base),
                            .alloc_dir = arena_printf(a, "%s/alloc", base)};
    struct driver_unit *u = arena_array(a, struct driver_unit, 1);
    assert_int_equal(val_from_json(a, str_of(config), &t.config, err), 0);
    return driver_translate(d, &h, &t, a, u, err) == 0 ? u : NULL;
}

static void check(const struct driver *d, const struct qemu_options *o, const struct row *rows,
                  size_t n)
{
    for (size_t i = 0; i < n; i++) {
        cleanup_arena struct arena *a = arena_new(0);
        cleanup_buf struct buf b = {0};
        struct err err = {0};
        const struct driver_unit *u = translate(a, d, o, rows[i].config, &err);
        for (const char *const *w = u ? u->launch.argv : NULL; w && *w; w++)
            buf_printf(&b, "%s%s", b.n ? " " : "", *w);
        const char *text = u ? b.p : err.text;
        if (!strstr(text, rows[i].expected))
            fail_msg("%s\nwants %s\ngot   %s", rows[i].config, rows[i].expected, text);
    }
}

/* Returns the kind and target of each mount that `unveil` adds, or the error's text. */
static const char *unveil(struct arena *a, const struct unveil_rules *allowed, const char *modes,
                          const char *path)
{
    const struct driver_host h = {.own.settings = allowed,
                                  .run_dir = arena_printf(a, "%s/dev", base)};
    const struct driver_task t = {.alloc_dir = arena_printf(a, "%s/alloc/id/alloc", base),
                                  .uid = 7};
    const char *entry =
        arena_printf(a, "%s:%s%s", modes, *path == '/' ? "" : arena_printf(a, "%s/", base), path);
    const char *mounts = "";
    struct exec_call call = {0};
    struct err err = {0};
    if (unveil_make_binds(&h, &t, &(struct strs){&entry, 1}, a, &call, &err) < 0)
        return arena_strdup(a, err.text);
    for (size_t i = 0; i < call.n_binds; i++)
        mounts = arena_printf(a, "%s%s:%s ", mounts, call.binds[i].kind,
                              call.binds[i].target + strlen(base));
    return arena_printf(a, "[%s]", mounts);
}

static void unveil_grants_no_more_than_the_agent_allows(void **state)
{
    static const struct {
        bool by_task;
        const char *modes, *path, *expected;
    } rows[] = {
        {false, "r", "/etc/mime.types", "[vr:/usr/lib ]"},
        {false, "rwc", "/dev/shm", "[vr:/usr/lib ]"},
        {false, "rx", "usr/lib/jvm", "[vr:/usr/lib ]"},
        {false, "rwc", "usr/lib/jvm", "unveil_by_task"},
        {false, "r", "usr/lib/../bin", "unveil_by_task"},
        {false, "w", "/etc/hosts", "unveil_by_task"},
        {true, "rwc", "usr/lib/jvm", "[vr:/usr/lib v:/usr/lib/jvm ]"},
        {true, "r", "/", "overlaps"},
        {true, "rw", "/etc", "overlaps"},
        {true, "r", "alloc/data", "overlaps"},
        {true, "r", "usr/to-data", "overlaps"},
        {true, "r", "dev/kvm", "overlaps"},
        {true, "r", "task/local", "a directory above it"},
        {true, "r", "absent", "No such file"},
        {true, "q", "usr", "is not of the form"},
    };
    cleanup_arena struct arena *a = arena_new(0);
    const char *paths[] = {arena_printf(a, "rx:%s/usr/lib", base)};
    assert_int_equal(chmod(base, 0755), 0);
    assert_int_equal(chmod(arena_printf(a, "%s/task", base), 0700), 0);
    assert_int_equal(symlink("../alloc/data", arena_printf(a, "%s/usr/to-data", base)), 0);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        const struct unveil_rules allowed = {{paths, 1}, rows[i].by_task};
        const char *result = unveil(a, &allowed, rows[i].modes, rows[i].path);
        if (!strstr(result, rows[i].expected))
            fail_msg("%s: wanted %s in %s", rows[i].path, rows[i].expected, result);
    }
    paths[0] = arena_printf(a, "rw:%s/usr/lib", base);
    assert_non_null(
        strstr(unveil(a, &(struct unveil_rules){{paths, 1}}, "r", "/etc"), "not supported"));
    paths[0] = "wc:/var/log";
    assert_int_equal(unveil_check_rules(&(struct unveil_rules){{paths, 1}}, NULL), -EINVAL);
}

static void a_node_that_denies_exec_denies_exec2(void **state)
{
    assert_true(driver_is_offered(&(struct driver_host){0}, "exec2"));
    assert_false(driver_is_offered(&(struct driver_host){.except = "exec"}, "exec2"));
    assert_true(
        driver_is_offered(&(struct driver_host){.only = "exec2", .except = "exec"}, "exec2"));
}

static void a_java_task_is_a_jvm(void **state)
{
    static const struct row rows[] = {
        {"{\"jar_path\":\"local/a.jar\",\"jvm_options\":[\"-Xmx1g\",\"-Dx=1\"],\"args\":[\"-v\"]}",
         "/usr/bin/java -Xmx1g -Dx=1 -jar local/a.jar -v"},
        {"{\"class\":\"Main\",\"class_path\":\"/local/classes\",\"args\":[\"x\"]}",
         "/usr/bin/java -cp /local/classes Main x"},
        {"{\"class\":\"Main\",\"java_home\":\"/usr/lib/jvm/c-25\"}",
         "/usr/lib/jvm/c-25/bin/java Main"},
        {"{\"class\":\"Main\",\"java_home\":\"/usr/lib/jvm/d-99\"}",
         "java_home \"/usr/lib/jvm/d-99\" has no JVM; this node has /usr/lib/jvm/b-17,/usr"},
        {"{\"jar_path\":\"local/none.jar\"}",
         "jar_path \"local/none.jar\" not found: the task sees"},
        {"{\"jar_path\":\"/srv/a.jar\"}", "jar_path \"/srv/a.jar\" not found"},
        {"{\"jar_path\":\"/alloc/none.jar\"}", "jar_path \"/alloc/none.jar\" not found"},
        {"{\"jar_path\":\"/usr/share/none.jar\"}", "-jar /usr/share/none.jar"},
        {"{\"jar_path\":\"alloc/data/a.jar\"}", "-jar alloc/data/a.jar"},
        {"{\"jar_path\":\"./alloc//data/a.jar\"}", "-jar ./alloc//data/a.jar"},
        {"{\"jar_path\":\"/./alloc/data/a.jar\"}", "-jar /./alloc/data/a.jar"},
        {"{\"jar_path\":\"./alloc/none.jar\"}", "jar_path \"./alloc/none.jar\" not found"},
        {"{\"jar_path\":\"usr/share/none.jar\"}", "-jar usr/share/none.jar"},
        {"{\"jar_path\":\"local/link/../a.jar\"}", "-jar local/link/../a.jar"},
        {"{\"jar_path\":\"none.jar\",\"work_dir\":\"/x\"}", "-jar none.jar"},
        {"{\"jar_path\":\"local/link/a.jar\"}", "-jar local/link/a.jar"},
        {"{\"class\":\"Main\",\"java_home\":\"jvm\"}", "java_home must be an absolute path"},
        {"{\"args\":[]}", "jar_path or class must be specified"},
        {"{\"class\":\"Main\",\"cap_add\":[\"net_admin\"]}", "does not allow"},
        {"{\"class\":\"Main\",\"pid_mode\":\"x\"}", "pid_mode must be"},
    };
    check(&java_driver, &no_options, rows, ARRAY_LEN(rows));
}

static void a_qemu_task_is_an_emulator(void **state)
{
    static const struct row rows[] = {
        {"{\"image_path\":\"local/a,b.img\"}",
         "/usr/bin/qemu-system-x86_64 -machine pc -accel tcg,tb-size=64 -cpu max -smp 2 -name "
         "a,,b.img "
         "-m 256M -drive file=local/a,,b.img,if=ide,id=image0 -nographic"},
        {"{\"image_path\":\"/local/a\",\"emulator\":\"qemu-system-arm\",\"machine_type\":\"virt\","
         "\"drive_interface\":\"virtio\",\"accelerator\":\"tcg\",\"args\":[\"-smp\",\"7\"]}",
         "/usr/bin/qemu-system-arm -machine virt -accel tcg,tb-size=64 -name a -m 256M -drive "
         "file=/local/a,if=virtio,id=image0 -nographic -smp 7"},
        {"{\"image_path\":\"local/a\",\"port_map\":[{\"http\":8080}]}",
         "-netdev user,id=user.0,hostfwd=udp::21000-:8080,hostfwd=tcp::21000-:8080 -device "
         "virtio-net,netdev=user.0"},
        {"{\"image_path\":\"local/a\",\"port_map\":{\"db\":8080}}", "Unknown port label \"db\""},
        {"{\"image_path\":\"local/a\",\"port_map\":{\"http\":0}}", "is not a port"},
        {"{\"image_path\":\"local/a\",\"graceful_shutdown\":true}",
         "/run/nomad-qemu /usr/bin/qemu-system-x86_64 -machine"},
        {"{\"image_path\":\"local/a\",\"graceful_shutdown\":true}",
         "-chardev socket,id=qmp0,fd=3 -mon chardev=qmp0,mode=control"},
        {"{\"image_path\":\"local/a\",\"guest_agent\":true}",
         "virtserialport,chardev=qga0,name=org.qemu.guest_agent.0"},
        {"{\"image_path\":\"local/a\",\"drive_interface\":\"usb\"}", "is not supported"},
        {"{\"image_path\":\"local/a\",\"emulator\":\"m68k\"}", "qemu-system-m68k is not installed"},
        {"{\"image_path\":\"/srv/a\"}", "is not in the allowed paths"},
        {"{\"image_path\":\"local/a\",\"accelerator\":\"kvm\"}", "this node has no /dev/kvm"},
        {"{\"image_path\":\"alloc/data/a.jar\"}", "file=alloc/data/a.jar"},
        {"{\"image_path\":\"local/none\"}", "image_path \"local/none\" not found"},
        {"{\"image_path\":\"local/../../a\"}", "is not in the allowed paths"},
        {"{}", "\"image_path\" is missing"},
    };
    check(&qemu_driver, &no_options, rows, ARRAY_LEN(rows));
}

static void the_agent_limits_what_a_machine_may_have(void **state)
{
    static const char *images[] = {"/srv/images/"}, *args[] = {"-smp"}, *emulators[] = {"arm"};
    static const struct qemu_options o = {{images, 1}, {args, 1}, {emulators, 1}};
    static const struct row rows[] = {
        {"{\"image_path\":\"/srv/images/a\",\"emulator\":\"arm\",\"args\":[\"-smp\",\"2\"]}",
         "file=/srv/images/a"},
        {"{\"image_path\":\"/srv/images2/a\",\"emulator\":\"arm\"}", "not in the allowed paths"},
        {"{\"image_path\":\"/srv/images/../a\",\"emulator\":\"arm\"}", "not in the allowed paths"},
        {"{\"image_path\":\"local/a\",\"emulator\":\"arm\",\"args\":[\"-hda\",\"/x\"]}",
         "\"-hda\" is not in args_allowlist"},
        {"{\"image_path\":\"local/a\"}", "'x86_64' is not an allowed emulator"},
        {"{\"image_path\":\"a\",\"emulator\":\"arm\",\"machine_type\":\"virt,kernel=/x\"}",
         "\"-machine\" is not in args_allowlist"},
        {"{\"image_path\":\"a\",\"emulator\":\"arm\",\"accelerator\":\"tcg,thread=multi\"}",
         "\"-accel\" is not in args_allowlist"},
        {"{\"image_path\":\"a\",\"emulator\":\"arm\",\"drive_interface\":\"ide,file=${x}\"}",
         "if=ide,,file=${x},id=image0"},
        {"{\"image_path\":\"a\",\"emulator\":\"arm\",\"port_map\":{\"http\":\"80,smb=${x}\"}}",
         "hostfwd=udp::21000-:80,,smb=${x},hostfwd"},
        {"{\"image_path\":\"a\",\"emulator\":\"arm\",\"ulimit\":{\"rtprio\":\"-1\"}}",
         "(allow_realtime in"},
    };
    check(&qemu_driver, &o, rows, ARRAY_LEN(rows));
}

static void the_hosts_processes_and_ipc_need_permission(void **state)
{
    static const char *host[] = {"host"};
    static const char pid[] = "{\"class\":\"Main\",\"pid_mode\":\"host\"}",
                      ipc[] = "{\"class\":\"Main\",\"ipc_mode\":\"host\"}";
    static const struct {
        struct exec_rules rules;
        const char *config, *error;
    } rows[] = {
        {{.allowed_modes.ipc = {host, 1}}, pid, "(allowed_modes.pid in"},
        {{.allowed_modes.pid = {host, 1}}, ipc, "(allowed_modes.ipc in"},
        {{.allowed_modes.pid = {host, 1}}, pid, NULL},
        {{.allowed_modes.ipc = {host, 1}}, ipc, NULL},
        {{.default_pid_mode = "host"}, pid, NULL},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct err err = {0};
        rules = rows[i].rules;
        const struct driver_unit *u = translate(a, &java_driver, NULL, rows[i].config, &err);
        rules = (struct exec_rules){0};
        if (rows[i].error) {
            assert_non_null(strstr(err.text, rows[i].error));
            continue;
        }
        assert_non_null(u);
        assert_int_equal(u->launch.sandbox->host_pids, rows[i].config == pid);
        assert_int_equal(u->launch.sandbox->host_ipc, rows[i].config == ipc);
    }
}

static const struct launch_bind *bind_at(const struct driver_unit *u, const char *target)
{
    const struct launch_sandbox *s = u->launch.sandbox;
    for (size_t i = 0; i < s->n_binds; i++)
        if (streq(s->binds[i].target, target))
            return &s->binds[i];
    return NULL;
}

static void a_machine_has_kvm_if_its_user_may(void **state)
{
    static const struct {
        mode_t mode;
        bool kvm;
        const char *group;
    } rows[] = {{0666, true, NULL}, {0600, false, NULL}, {0660, true, "7"}};
    char path[100];
    snprintf(path, sizeof(path), "%s/dev/kvm", base);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct err err = {0};
        if (rows[i].group && chown(path, 0, 7) < 0)
            skip();
        assert_int_equal(chmod(path, rows[i].mode), 0);
        struct driver_unit *u =
            translate(a, &qemu_driver, &no_options, "{\"image_path\":\"local/a\"}", &err);
        assert_non_null(u);
        assert_string_equal(u->launch.argv[4], rows[i].kvm ? "kvm" : "tcg,tb-size=64");
        assert_int_equal(bind_at(u, "/dev/kvm") != NULL, rows[i].kvm);
        assert_int_equal(u->spec.sandbox.n_devices, rows[i].kvm);
        const char *const *groups = u->spec.supplementary_groups;
        assert_string_equal(groups ? nonull(*groups) : "", nonull(rows[i].group));
    }
}

static void a_machine_has_room_for_its_emulator(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct err err = {0};
    struct driver_unit *u = translate(a, &qemu_driver, &no_options,
                                      "{\"image_path\":\"a\",\"graceful_shutdown\":true}", &err);
    assert_non_null(u);
    assert_int_equal(u->spec.limits.memory_max >> 20, 256 + 128);
    assert_int_equal(u->spec.kill_signal, SIGPWR);
    assert_int_equal(u->launch.sandbox->caps, 1 << 10);
    assert_string_equal(u->spec.user, "nobody");
    const struct {
        int64_t max_mb;
        uint64_t limit;
    } rows[] = {{300, 384 << 20}, {500, 500 << 20}, {-1, UNIT_LIMIT_NONE}};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        memory.max_mb = rows[i].max_mb;
        u = translate(a, &qemu_driver, &no_options, "{\"image_path\":\"a\"}", &err);
        memory.max_mb = 0;
        assert_non_null(u);
        assert_int_equal(u->spec.limits.memory_max, rows[i].limit);
        assert_int_equal(u->spec.limits.memory_low, 256 << 20);
    }
}

static void what_is_installed_is_told(void **state)
{
    const struct qemu_options only = {.emulators_allowlist = {(const char *[]){"arm"}, 1}};
    const struct driver_host h = {
        .root = base, .systemd = true, .is_root = true, .own = {&no_options, "/x"}};
    const struct {
        const struct driver *d;
        const char *attribute, *value;
    } rows[] = {
        {&java_driver, "driver.java", "1"},
        {&java_driver, "driver.java.version", "17.0.15"},
        {&java_driver, "driver.java.runtime", "OpenJDK Runtime (build 1)"},
        {&java_driver, "driver.java.vm", "OpenJDK VM (build 1, mixed)"},
        {&java_driver, "driver.java.homes", "/usr/lib/jvm/b-17,/usr/lib/jvm/c-25"},
        {&qemu_driver, "driver.qemu", "1"},
        {&qemu_driver, "driver.qemu.version", "7.2.22"},
        {&qemu_driver, "driver.qemu.emulators", "arm,x86_64"},
    };
    cleanup_arena struct arena *a = arena_new(0);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct driver_info info = {0}, none = {0};
        rows[i].d->fingerprint(&h, a, &info);
        assert_true(info.detected && info.healthy);
        assert_string_equal(nonull(smap_get(&info.attributes, rows[i].attribute)), rows[i].value);
        rows[i].d->fingerprint(
            &(struct driver_host){
                .root = "/nowhere", .systemd = true, .is_root = true, .own = {&no_options, "/x"}},
            a, &none);
        assert_false(none.detected);
        assert_non_null(strstr(none.health_description, "installed"));
    }
    struct driver_info info = {0};
    struct driver_host strict = h;
    strict.own.settings = &only;
    qemu_driver.fingerprint(&strict, a, &info);
    assert_string_equal(smap_get(&info.attributes, "driver.qemu.emulators"), "arm");
}

/* On an overloaded machine, the tasks that the node already has must still be able to start. */
static void a_slow_program_is_detected_but_not_healthy(void **state)
{
    static const char make_slow[] =
        "mkdir -p %s/usr/bin && cd %s/usr/bin && printf '#!/bin/sh\\nexec sleep 600\\n' >java && "
        "chmod +x java && cp java qemu-system-arm && install -D java ../lib/jvm/slow/bin/java";
    cleanup_arena struct arena *a = arena_new(0);
    const char *root = arena_printf(a, "%s/slow", base);
    assert_int_equal(system(arena_printf(a, make_slow, root, root)), 0);
    const struct driver_host h = {.root = root,
                                  .systemd = true,
                                  .is_root = true,
                                  .own = {&no_options, "/x"},
                                  .probe_timeout = NSEC_MSEC};
    const struct {
        const struct driver *d;
        const char *attribute, *value; /* known without the program's answer */
    } rows[] = {{&java_driver, "driver.java.homes", "/usr/lib/jvm/slow"},
                {&qemu_driver, "driver.qemu.emulators", "arm"}};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct driver_info info = {0};
        rows[i].d->fingerprint(&h, a, &info);
        assert_string_equal(nonull(smap_get(&info.attributes, rows[i].attribute)), rows[i].value);
        assert_true(info.detected);
        assert_false(info.healthy);
        assert_non_null(strstr(info.health_description, "in time"));
    }
}

static void qemu_kvm_is_the_emulator_of_the_hosts_architecture(void **state)
{
    static const char move[] =
        "cd %s/usr && mkdir libexec && mv bin/qemu-system-arm libexec/qemu-kvm && rm bin/qemu-*";
    cleanup_arena struct arena *a = arena_new(0);
    const struct driver_host h = {
        .root = base, .systemd = true, .is_root = true, .own = {&no_options, "/x"}};
    struct driver_info info = {0};
    struct utsname host;
    assert_int_equal(uname(&host), 0);
    assert_int_equal(system(arena_printf(a, move, base)), 0);
    qemu_driver.fingerprint(&h, a, &info);
    assert_true(info.healthy);
    assert_string_equal(smap_get(&info.attributes, "driver.qemu.emulators"), host.machine);
    const struct row rows[] = {
        {arena_printf(a, "{\"image_path\":\"local/a\",\"emulator\":\"%s\"}", host.machine),
         "/usr/libexec/qemu-kvm -machine"},
        {"{\"image_path\":\"local/a\",\"emulator\":\"m68k\"}", "qemu-system-m68k is not installed"},
    };
    check(&qemu_driver, &no_options, rows, ARRAY_LEN(rows));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_java_task_is_a_jvm),
        cmocka_unit_test(unveil_grants_no_more_than_the_agent_allows),
        cmocka_unit_test(a_node_that_denies_exec_denies_exec2),
        cmocka_unit_test(a_qemu_task_is_an_emulator),
        cmocka_unit_test(the_agent_limits_what_a_machine_may_have),
        cmocka_unit_test(the_hosts_processes_and_ipc_need_permission),
        cmocka_unit_test(a_machine_has_kvm_if_its_user_may),
        cmocka_unit_test(a_machine_has_room_for_its_emulator),
        cmocka_unit_test(what_is_installed_is_told),
        cmocka_unit_test(a_slow_program_is_detected_but_not_healthy),
        /* This test removes the emulators, so it comes last. */
        cmocka_unit_test(qemu_kvm_is_the_emulator_of_the_hosts_architecture),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
