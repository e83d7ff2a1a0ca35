// SPDX-License-Identifier: Apache-2.0
#include <errno.h>
#include <stdio.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "drivers/caps.h"
#include "drivers/command.h"
#include "drivers/docker/options.h"
#include "drivers/driver.h"
#include "drivers/exec.h"
#include "drivers/limits.h"
#include "drivers/program.h"
#include "drivers/raw_exec.h"
#include "drivers/table.h"
#include "tests/unit/cmocka_all.h"

static char base[64];

static int set_up(void **state)
{
    char cmd[256];
    snprintf(base, sizeof(base), "/tmp/nomad-drv-XXXXXX");
    if (!mkdtemp(base))
        return -1;
    snprintf(cmd, sizeof(cmd),
             "cd %s && mkdir -p task/local bin && touch task/local/tool bin/svc 'bin/odd name' "
             "task/plain bin/flat && chmod +x task/local/tool bin/svc 'bin/odd name'",
             base);
    return system(cmd);
}

static int tear_down(void **state)
{
    char cmd[128];
    snprintf(cmd, sizeof(cmd), "rm -rf %s", base);
    return system(cmd);
}

static struct val config_of(struct arena *a, const char *key, struct val v, const char *key2,
                            struct val v2)
{
    struct val_entry *e = arena_array(a, struct val_entry, 2);
    e[0] = (struct val_entry){str_of(key), v};
    e[1] = (struct val_entry){str_of(nonull(key2)), v2};
    return val_map_of(e, key2 ? 2 : 1);
}

static struct val text(const char *z)
{
    return val_str(str_of(z));
}

static void unknown_keys_name_the_nearest(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct err err;
    struct val c = config_of(a, "comand", text("x"), NULL, val_null());
    assert_int_equal(driver_config_check(&raw_exec_driver, a, c, &err), -EINVAL);
    assert_non_null(strstr(err.text, "did you mean \"command\"?"));
    c = config_of(a, "command", text("x"), "args", text("y"));
    assert_int_equal(driver_config_check(&raw_exec_driver, a, c, &err), -EINVAL);
    assert_non_null(strstr(err.text, "\"args\" must be a list of strings, not string"));
    assert_int_equal(driver_config_check(&raw_exec_driver, a, val_null(), &err), -EINVAL);
    assert_non_null(strstr(err.text, "\"command\" is missing"));
}

static void what_a_node_will_put_in_is_not_judged_before(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct err err;
    void *obj;
    struct val c = config_of(a, "command", text("x"), "pids_limit", text("${meta.pids}"));
    assert_int_equal(driver_config_check(&exec_driver, a, c, &err), 0);
    assert_int_equal(driver_config_decode(&exec_driver, a, c, &obj, &err), -EINVAL);
    c = config_of(a, "command", text("x"), "pids_limit", val_int(-1));
    assert_int_equal(driver_config_check(&exec_driver, a, c, &err), -EINVAL);
}

static const struct driver_info there = {.detected = true, .healthy = true};

static struct strs allowed_paths;
static const struct exec_rules no_rules = {0};

static int translate(struct arena *a, struct val config, struct driver_unit *u, struct err *err)
{
    static const char *env[] = {
        NULL,           "A=1", "SECRET_X=2", "X_TOKEN=3", "LD_PRELOAD=x", "OPENSSL_CONF=x",
        "PYTHONPATH=x", NULL};
    static struct task task = {.name = "web", .user = "daemon"};
    static struct allocated_cpu cpu = {.shares = 500};
    static struct allocated_memory mem = {.mb = 64};
    static struct allocated_task res = {.cpu = &cpu, .memory = &mem};
    static const struct node_cpu node = {.shares = 8000, .total_cores = 4};
    const struct raw_exec_options o = {.enabled = true, .allowed_paths = allowed_paths};
    struct driver_host h = {.root = "",
                            .systemd = true,
                            .own = {.settings = &o},
                            .path = arena_printf(a, "%s/bin", base)};
    struct driver_task t = {.task = &task, .config = config, .env = env, .resources = &res};
    env[0] = arena_printf(a, "PATH=%s/bin3:%s/bin", base, base);
    t.task_dir = arena_printf(a, "%s/task", base);
    t.alloc_dir = "/srv/alloc";
    t.driver = &there;
    t.node_cpu = &node;
    return driver_translate(&raw_exec_driver, &h, &t, a, u, err);
}

static void raw_exec_becomes_a_unit(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct driver_unit u;
    struct err err = {0};
    struct val denied[] = {text("SECRET_*"), text("*_TOKEN")};
    struct val c = config_of(a, "command", text("svc --a=1 'b c'"), "denied_envvars",
                             (struct val){.type = VAL_LIST, .list = {denied, 2}});
    assert_int_equal(translate(a, c, &u, &err), 0);
    assert_true(has_suffix(u.launch.path, "/bin/svc"));
    assert_string_equal(u.launch.argv[0], "svc");
    assert_string_equal(u.launch.argv[1], "--a=1");
    assert_string_equal(u.launch.argv[2], "b c");
    assert_null(u.launch.argv[3]);
    assert_string_equal(u.launch.env[1], "A=1");
    assert_string_equal(u.launch.env[2], "LD_PRELOAD=x");
    assert_string_equal(u.launch.env[3], "OPENSSL_CONF=x");
    assert_true(has_prefix(u.launch.env[0], "PATH=") && strstr(u.launch.env[0], "/bin3:"));
    assert_true(has_suffix(u.launch.cwd, "/task"));
    assert_string_equal(u.spec.user, "daemon");
    assert_int_equal(u.spec.limits.cpu_weight, 500);
    assert_int_equal(u.spec.limits.memory_max, 64 << 20);
}

static void commands_are_found_in_task_then_path(void **state)
{
    static const struct {
        const char *command, *end;
        int r;
    } rows[] = {
        {"tool", "/task/local/tool", 0},
        {"svc", "/bin/svc", 0},
        {"local/tool", "/task/local/tool", 0},
        {"odd name", "/bin/odd name", 0},
        {"flat", NULL, -EACCES},
        {"gone", NULL, -ENOENT},
        {"sub/gone", NULL, -ENOENT},
        {"/gone", NULL, -ENOENT},
        {"gone --x", NULL, -ENOENT},
        {"svc 'x", NULL, -EINVAL},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct driver_unit u;
        struct err err = {0};
        struct val c = config_of(a, "command", text(rows[i].command), NULL, val_null());
        assert_int_equal(translate(a, c, &u, &err), rows[i].r);
        if (rows[i].end)
            assert_true(has_suffix(u.launch.path, rows[i].end));
        else
            assert_true(*err.text);
    }
}

static unsigned mode_of(const char *rel)
{
    char path[256];
    struct stat st = {0};
    snprintf(path, sizeof(path), "%s/%s", base, rel);
    assert_int_equal(stat(path, &st), 0);
    return st.st_mode & 07777;
}

static int find_with(const char *command, const char *shell)
{
    char cmd[512];
    cleanup_arena struct arena *a = arena_new(0);
    struct driver_unit u;
    struct err err = {0};
    snprintf(cmd, sizeof(cmd), "cd %s && %s", base, shell);
    assert_int_equal(system(cmd), 0);
    struct val c = config_of(a, "command", text(command), NULL, val_null());
    return translate(a, c, &u, &err);
}

static void a_file_in_the_task_directory_is_made_executable(void **state)
{
    assert_int_equal(find_with("hello", "install -m 0644 /dev/null task/local/hello"), 0);
    assert_int_equal(mode_of("task/local/hello"), 0755);
    assert_int_equal(find_with("local/hello2", "install -m 0600 /dev/null task/local/hello2"), 0);
    assert_int_equal(mode_of("task/local/hello2"), 0755);
    assert_int_equal(find_with("plain", "install -m 0700 /dev/null task/plain"), 0);
    assert_int_equal(mode_of("task/plain"), 0755);
    char path[128];
    snprintf(path, sizeof(path), "%s/task/local/hello3", base);
    assert_int_equal(find_with(path, "install -m 0644 /dev/null task/local/hello3"), 0);
    assert_int_equal(mode_of("task/local/hello3"), 0755);
    snprintf(path, sizeof(path), "%s/bin/flat", base);
    assert_int_equal(find_with(path, "true"), -EACCES);
    snprintf(path, sizeof(path), "%s/task/../bin/flat", base);
    assert_int_equal(find_with(path, "true"), -EACCES);
}

static void nothing_else_is_made_executable(void **state)
{
    static const struct {
        const char *command, *shell;
    } rows[] = {
        {"linked", "install -m 0644 /dev/null out && ln -s ../../out task/local/linked"},
        {"away/out", "ln -s ../.. task/local/away"},
        {"../out", "true"},
        {"named", "ln out task/local/named"},
        {"setid", "install -m 4644 /dev/null task/local/setid"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++)
        assert_int_equal(find_with(rows[i].command, rows[i].shell), -EACCES);
    assert_int_equal(find_with("pipe", "mkfifo task/local/pipe"), -ENOENT);
    assert_int_equal(mode_of("out"), 0644);
    assert_int_equal(mode_of("task/local/setid"), 04644);
    assert_int_equal(mode_of("bin/flat") & 0111, 0);
}

/* Wherever the links lead, and without what makes the allowed ones run others. */
static void only_programs_in_allowed_paths_run(void **state)
{
    static const struct {
        const char *command, *shell, *runs; /* NULL: refused */
    } rows[] = {
        {"svc", "ln -sfn bin linked-dir", "/bin/svc"},
        {"tool", "true", NULL},
        {"/bin/sh", "true", NULL},
        {"local/in", "ln -sf ../../bin/svc task/local/in", "/bin/svc"},
        {"out", "ln -sf /bin/sh bin/out", NULL},
        {"hop", "ln -sf ../bin2/other bin/hop && install -D -m 0755 /dev/null bin2/other", NULL},
        {"plain", "true", "/task/plain"},
        {"svc", "install -D -m 0755 /dev/null bin3/svc", "/bin/svc"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        char cmd[512];
        struct driver_unit u;
        struct err err = {0};
        struct val c = config_of(a, "command", text(rows[i].command), NULL, val_null());
        snprintf(cmd, sizeof(cmd), "cd %s && chmod 0755 task/plain && %s", base, rows[i].shell);
        assert_int_equal(system(cmd), 0);
        allowed_paths = (struct strs){0};
        strs_add(a, &allowed_paths, arena_printf(a, "%s/linked-dir/", base));
        strs_add(a, &allowed_paths, arena_printf(a, "%s/task/plain", base));
        int r = translate(a, c, &u, &err);
        allowed_paths = (struct strs){0};
        assert_int_equal(r, rows[i].runs ? 0 : -EPERM);
        if (rows[i].runs) {
            assert_string_equal(u.launch.path, arena_printf(a, "%s%s", base, rows[i].runs));
            assert_string_equal(u.launch.env[0], arena_printf(a, "PATH=%s/bin", base));
            assert_string_equal(u.launch.env[1], "A=1");
            assert_string_equal(u.launch.env[3], "X_TOKEN=3");
            assert_null(u.launch.env[4]);
        } else
            assert_non_null(strstr(err.text, "allowed_paths of the agent's plugin \"raw_exec\""));
    }
}

static void the_root_has_everything_below_it(void **state)
{
    static const struct {
        const char *path, *dir;
        bool below;
    } rows[] = {
        {"/usr/bin/rsync", "/", true}, {"/usr/bin/rsync", "//", true}, {"/usr/bin", "/usr/", true},
        {"/usr2/bin", "/usr", false},  {"/usr", "/usr", false},        {"usr", "/", false},
        {"/usr", "", false},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++)
        assert_int_equal(path_is_below(rows[i].path, rows[i].dir), rows[i].below);
}

static void a_command_with_args_is_never_split(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct driver_unit u;
    struct err err;
    struct val args[] = {text("x")};
    struct val c = config_of(a, "command", text("svc --a"), "args",
                             (struct val){.type = VAL_LIST, .list = {args, 1}});
    assert_int_equal(translate(a, c, &u, &err), -ENOENT);
}

static void limits_of_the_config_become_those_of_the_unit(void **state)
{
#define AT(field) offsetof(struct unit_limits, field)
    static const struct {
        const char *option, *value;
        size_t offset;
        uint64_t limit; /* 0: refused */
    } rows[] = {
        {"pids_limit", "12", AT(tasks_max), 12},
        {"pids_limit", "-1", AT(tasks_max), 0},
        /* 500 of 8000 MHz on 4 processors: a quarter of one. */
        {"cpu_hard_limit", "true", AT(cpu_quota_usec), 250000},
        {"io_weight", "10000", AT(io_weight), 10000},
        {"io_weight", "10001", AT(io_weight), 0},
        {"io_read_limit", "20MB", AT(io_read_bytes), 20000000},
        {"io_write_limit", "4KiB", AT(io_write_bytes), 4096},
        {"io_write_limit", "fast", AT(io_write_bytes), 0},
        {"io_write_limit", "20", AT(io_write_bytes), 0},
        {"io_read_iops", "50", AT(io_read_ops), 50},
        {"io_write_iops", "70", AT(io_write_ops), 70},
        {"io_write_iops", "2", AT(io_write_ops), 2},
        {"io_write_iops", "1", AT(io_write_ops), 0},
        {"io_write_iops", "-70", AT(io_write_ops), 0},
    };
#undef AT
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct driver_unit u;
        struct err err = {0};
        uint64_t limit = 0;
        struct val c = config_of(a, "command", text("svc"), rows[i].option, text(rows[i].value));
        assert_int_equal(translate(a, c, &u, &err), rows[i].limit ? 0 : -EINVAL);
        if (rows[i].limit) {
            memcpy(&limit, (char *)&u.spec.limits + rows[i].offset, sizeof(limit));
            assert_string_equal(u.spec.limits.io_path, "/srv/alloc");
            assert_int_equal(u.spec.limits.cpu_weight, 500);
        } else {
            assert_non_null(strstr(err.text, rows[i].option));
        }
        assert_int_equal(limit, rows[i].limit);
    }
}

static void tasks_may_open_many_files_and_say_how_many(void **state)
{
    static const struct {
        const char *name, *value, *refused;
        uint64_t soft, hard;
    } rows[] = {
        {"nofile", "2048", NULL, 2048, 2048},
        {"nofile", "2048:4096", NULL, 2048, 4096},
        {"memlock", "-1", NULL, UINT64_MAX, UINT64_MAX},
        {"core", "0:-1", NULL, 0, UINT64_MAX},
        {"nofile", "many", "neither a number nor two", 0, 0},
        {"nofile", "4096:2048", "not above the second", 0, 0},
        {"files", "12", "there is no \"files\"", 0, 0},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct driver_unit u;
        struct err err = {0};
        struct val limit = config_of(a, rows[i].name, text(rows[i].value), NULL, val_null());
        struct val c = config_of(a, "command", text("svc"), "ulimit", limit);
        assert_int_equal(translate(a, c, &u, &err), rows[i].refused ? -EINVAL : 0);
        if (rows[i].refused) {
            assert_non_null(strstr(err.text, rows[i].refused));
            continue;
        }
        assert_int_equal(u.spec.n_rlimits, 1);
        assert_true(u.spec.rlimits[0].soft == rows[i].soft);
        assert_true(u.spec.rlimits[0].value == rows[i].hard);
        assert_int_equal(u.launch.more_files, !streq(rows[i].name, "nofile"));
    }
}

static void a_disabled_driver_is_not_detected(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct driver_info off = {0}, on = {0};
    struct raw_exec_options o = {.enabled = false};
    struct driver_host h = {.systemd = true, .own = {.settings = &o}};
    raw_exec_driver.fingerprint(&h, a, &off);
    assert_false(off.detected || off.attributes.n);
    o.enabled = true;
    raw_exec_driver.fingerprint(&h, a, &on);
    assert_true(on.detected && on.healthy);
    assert_string_equal(smap_get(&on.attributes, "driver.raw_exec"), "1");
    assert_null(driver_find("nope"));
    assert_ptr_equal(driver_find("raw_exec"), &raw_exec_driver);
}

/* The plugin's block, else the option, else -dev. */
static void who_enables_raw_exec(void **state)
{
    static const struct {
        int8_t enabled;
        const char *option;
        bool dev, on;
    } rows[] = {
        {TRI_UNSET, NULL, false, false},   {TRI_UNSET, NULL, true, true},
        {TRI_UNSET, "1", false, true},     {TRI_UNSET, "true", false, true},
        {TRI_UNSET, "false", true, false}, {true, "false", false, true},
        {false, "true", true, false},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct smap options = {0};
        const struct raw_exec_options o = {.enabled = rows[i].enabled};
        const struct driver_host h = {
            .systemd = true, .dev = rows[i].dev, .options = &options, .own = {.settings = &o}};
        struct driver_info info = {0};
        if (rows[i].option)
            smap_set(a, &options, "driver.raw_exec.enable", rows[i].option);
        raw_exec_driver.fingerprint(&h, a, &info);
        assert_int_equal(info.detected, rows[i].on);
    }
}

static void a_disabled_driver_runs_nothing(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    static const struct raw_exec_options disabled = {0};
    struct driver_host h = {.root = "", .systemd = true, .own = {.settings = &disabled}};
    struct task task = {.name = "web"};
    struct driver_task t = {.task = &task,
                            .task_dir = base,
                            .config = config_of(a, "command", text("/bin/sh"), NULL, val_null())};
    struct driver_unit u;
    struct driver_info off = {0};
    struct err err;
    assert_int_equal(driver_translate(&raw_exec_driver, &h, &t, a, &u, &err), -EPERM);
    raw_exec_driver.fingerprint(&h, a, &off);
    t.driver = &off;
    assert_int_equal(driver_translate(&raw_exec_driver, &h, &t, a, &u, &err), -EPERM);
    assert_non_null(strstr(err.text, "not available on this node: disabled"));
}

/* Nor if it may run while its daemon is away. */
static void a_denied_driver_runs_nothing(void **state)
{
    static const struct {
        const char *only, *except;
        bool offered;
    } rows[] = {
        {NULL, NULL, true},    {"", "exec", true},     {NULL, "exec, docker", false},
        {"exec", NULL, false}, {"docker", NULL, true}, {"docker", "docker", false},
    };
    const struct driver_info away = {.health_description = "no answer"};
    struct task task = {.name = "web"};
    struct driver_task t = {.task = &task, .driver = &away};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        const struct driver_host h = {.only = rows[i].only, .except = rows[i].except};
        struct driver_unit u;
        struct err err;
        /* With no config, which is what an offered one complains about. */
        assert_int_equal(driver_translate(&docker_driver, &h, &t, a, &u, &err),
                         rows[i].offered ? -EINVAL : -EPERM);
        assert_int_equal(strstr(err.text, "denied by driver.allowlist") == NULL, rows[i].offered);
    }
}

static int translate_exec(struct arena *a, struct val config, struct driver_unit *u,
                          struct err *err)
{
    static struct task task = {.name = "web"};
    struct driver_host h = {.root = "",
                            .systemd = true,
                            .is_root = true,
                            .launcher = "/usr/libexec/nomad/launcher",
                            .own = {.settings = &no_rules}};
    struct driver_task t = {.task = &task, .config = config};
    t.task_dir = arena_printf(a, "%s/task", base);
    t.alloc_dir = arena_printf(a, "%s/alloc", base);
    t.driver = &there;
    return driver_translate(&exec_driver, &h, &t, a, u, err);
}

static void a_hard_limit_needs_to_know_the_processors(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct driver_unit u;
    struct err err = {0};
    struct val c = config_of(a, "command", text("/bin/sh"), "cpu_hard_limit", val_bool(true));
    assert_int_equal(translate_exec(a, c, &u, &err), -EINVAL);
    assert_non_null(strstr(err.text, "does not know its processors"));
}

static const struct launch_bind *bind_at(const struct launch_sandbox *s, const char *target)
{
    for (size_t i = 0; i < s->n_binds; i++)
        if (streq(s->binds[i].target, target))
            return &s->binds[i];
    return NULL;
}

static void exec_has_its_own_root_and_few_capabilities(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct driver_unit u;
    struct err err = {0};
    struct val drop[] = {text("chown"), text("CAP_MKNOD")};
    struct val c = config_of(a, "command", text("/local/tool"), "cap_drop",
                             (struct val){.type = VAL_LIST, .list = {drop, 2}});
    assert_int_equal(translate_exec(a, c, &u, &err), 0);
    const struct launch_sandbox *s = u.launch.sandbox;
    assert_string_equal(u.launch.path, "/local/tool");
    assert_string_equal(u.launch.cwd, "/");
    assert_string_equal(u.spec.user, "nobody");
    assert_true(has_suffix(s->root, "/task"));
    assert_int_equal(s->caps, CAPS_DEFAULT & ~(1ULL << 0 | 1ULL << 27));
    assert_int_equal(u.spec.sandbox.cap_bounding, s->caps | LAUNCH_LENT_CAPS);
    assert_true(u.spec.sandbox.no_new_privileges && u.spec.sandbox.close_devices);
    for (size_t i = 0; i < s->n_binds; i++)
        assert_int_equal(streq(s->binds[i].kind, LAUNCH_MOUNT_WRITE),
                         streq(s->binds[i].target, "/alloc"));
    assert_string_equal(bind_at(s, "/etc/shadow")->kind, LAUNCH_MOUNT_HIDE);
    assert_false(s->host_pids || s->host_ipc);
    c = config_of(a, "command", text("tool"), "pid_mode", text("private"));
    assert_int_equal(translate_exec(a, c, &u, &err), 0);
    assert_string_equal(u.launch.path, "/local/tool");
    c = config_of(a, "command", text("tool"), "pid_mode", text("host"));
    assert_int_equal(translate_exec(a, c, &u, &err), -EPERM);
    c = config_of(a, "command", text("/bin/sh"), "pid_mode", text("shared"));
    assert_int_equal(translate_exec(a, c, &u, &err), -EINVAL);
}

static void exec_finds_programs_in_the_tasks_own_directories(void **state)
{
    static const char *const rows[][2] = {
        {"mine", "/usr/local/bin/mine"},
        {"env", "/usr/bin/env"}, /* the task's, which covers the machine's */
        {"here", "/bin/here"},
        {"/usr/local/bin/mine", "/usr/local/bin/mine"},
        {"usr/bin/env", "/usr/bin/env"},
        {"/alloc/bin/shared", "/alloc/bin/shared"},
        {"alloc/bin/other", "/alloc/bin/other"},
    };
    char cmd[512];
    snprintf(cmd, sizeof(cmd),
             "cd %s/task && mkdir -p usr/local/bin usr/bin bin && touch usr/local/bin/mine "
             "usr/bin/env bin/here && mkdir -p ../alloc/bin && touch ../alloc/bin/shared "
             "../alloc/bin/other",
             base);
    assert_int_equal(system(cmd), 0);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct driver_unit u;
        struct err err = {0};
        struct val c = config_of(a, "command", text(rows[i][0]), NULL, val_null());
        if (translate_exec(a, c, &u, &err) < 0)
            fail_msg("%s: %s", rows[i][0], err.text);
        assert_string_equal(u.launch.path, rows[i][1]);
    }
    assert_int_equal(mode_of("task/usr/bin/env"), 0755);
    assert_int_equal(mode_of("alloc/bin/shared"), 0755);
}

static void what_the_client_adds_to_the_root_of_exec_is_there(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct driver_unit u;
    struct err err = {0};
    struct smap more = {0};
    struct driver_host h = {.root = "",
                            .systemd = true,
                            .is_root = true,
                            .chroot_env = &more,
                            .own = {.settings = &no_rules}};
    struct task task = {.name = "web", .user = "daemon"};
    struct driver_task t = {
        .task = &task, .driver = &there, .task_dir = base, .alloc_dir = "/x/alloc"};
    assert_int_equal(smap_set(a, &more, "/srv/tools", "/opt/tools"), 0);
    t.config = config_of(a, "command", text("/opt/tools/bin/x"), NULL, val_null());
    assert_int_equal(driver_translate(&exec_driver, &h, &t, a, &u, &err), 0);
    assert_string_equal(bind_at(u.launch.sandbox, "/opt/tools")->source, "/srv/tools");
    assert_string_equal(u.launch.path, "/opt/tools/bin/x");
    assert_string_equal(u.spec.user, "daemon");
}

static void capabilities_follow_what_is_allowed(void **state)
{
    enum { CHOWN = 1 << 0, KILL = 1 << 5, NET_ADMIN = 1 << 12 };
    static const struct {
        uint64_t allowed;
        const char *add[3], *drop[3];
        int r;
        uint64_t caps;
    } rows[] = {
        {CAPS_DEFAULT, {0}, {0}, 0, CAPS_DEFAULT},
        {CHOWN | NET_ADMIN, {0}, {0}, 0, CHOWN},
        {CAPS_DEFAULT, {"kill", "CAP_CHOWN"}, {"all"}, 0, CHOWN | KILL},
        {CAPS_DEFAULT, {"KILL"}, {"kill"}, 0, CAPS_DEFAULT},
        {CAPS_DEFAULT | NET_ADMIN, {"net_admin"}, {"ALL"}, 0, NET_ADMIN},
        {CAPS_DEFAULT, {"net_admin"}, {0}, -EPERM, 0},
        {CAPS_DEFAULT, {"all"}, {0}, -EPERM, 0},
        {CAPS_DEFAULT, {"fly"}, {0}, -EINVAL, 0},
        {CAPS_DEFAULT, {0}, {"fly"}, -EINVAL, 0},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct strs add = {0}, drop = {0};
        struct err err = {0};
        uint64_t caps = 0;
        for (size_t k = 0; rows[i].add[k]; k++)
            assert_int_equal(strs_add(a, &add, rows[i].add[k]), 0);
        for (size_t k = 0; rows[i].drop[k]; k++)
            assert_int_equal(strs_add(a, &drop, rows[i].drop[k]), 0);
        assert_int_equal(caps_of_task(rows[i].allowed, &add, &drop, &caps, &err), rows[i].r);
        assert_int_equal(caps, rows[i].caps);
        assert_int_equal(*err.text != 0, rows[i].r != 0);
    }
}

static void resources_become_limits(void **state)
{
    static const struct {
        int64_t shares, mb, max_mb;
        struct unit_limits l;
    } rows[] = {
        {500, 64, 0, {.cpu_weight = 500, .memory_max = 64 << 20, .no_swap = true}},
        {20000,
         100,
         200,
         {.cpu_weight = 10000, .memory_low = 100 << 20, .memory_max = 200 << 20, .no_swap = true}},
        {1,
         10,
         -1,
         {.cpu_weight = 1, .memory_low = 10 << 20, .memory_max = UNIT_LIMIT_NONE, .no_swap = true}},
        {0, 0, 0, {0}},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct allocated_cpu cpu = {.shares = rows[i].shares};
        struct allocated_memory mem = {.mb = rows[i].mb, .max_mb = rows[i].max_mb};
        struct allocated_task t = {.cpu = &cpu, .memory = &mem};
        struct unit_limits l;
        driver_limits(&t, &l);
        assert_memory_equal(&l, &rows[i].l, sizeof(l));
    }
}

/* cgroup-v2, "Weights": from 1 to 10000, and only among the children of one cgroup. */
static void weights_keep_their_proportion_up_to_the_largest_machine(void **state)
{
    static const struct {
        int64_t web, db;
        uint64_t web_weight, db_weight;
    } rows[] = {{20, 40, 20, 40},      {10000, 5000, 10000, 5000},    {10000, 20000, 5000, 10000},
                {20, 40000, 5, 10000}, {512000, 1024000, 4000, 8000}, {1, 1024000, 1, 8000}};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct allocated_cpu cpus[] = {{.shares = rows[i].web}, {.shares = rows[i].db}};
        struct allocated_task web = {.cpu = &cpus[0]}, db = {.cpu = &cpus[1]};
        struct allocated_resources all = {0};
        struct slice_share share;
        assert_int_equal(omap_set(a, &all.tasks, "web", &web), 0);
        assert_int_equal(omap_set(a, &all.tasks, "db", &db), 0);
        assert_int_equal(driver_weight(&all, &web), rows[i].web_weight);
        assert_int_equal(driver_weight(&all, &db), rows[i].db_weight);
        driver_slice_share(&all, NULL, &share);
        assert_int_equal(share.cpu, rows[i].web + rows[i].db);
    }
}

/* Between a task and others of the machine are the allocations' slices. */
static void an_allocation_asks_for_what_its_tasks_ask_for(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct allocated_memory more = {.mb = 100, .max_mb = 300}, plain = {.mb = 64};
    struct allocated_task one = {.memory = &more}, two = {.memory = &plain}, three = two;
    struct task tasks[] = {{.name = "one"}, {.name = "two"}, {.name = "three"}};
    struct task_group g = {.name = "app"};
    struct allocated_resources all = {0};
    struct slice_share share;
    tasks[0].config = config_of(a, "io_weight", val_int(700), NULL, val_null());
    tasks[2].config = config_of(a, "memory_hard_limit", val_int(128), NULL, val_null());
    for (size_t i = 0; i < ARRAY_LEN(tasks); i++)
        assert_int_equal(objs_add(a, &g.tasks, &tasks[i]), 0);
    omap_set(a, &all.tasks, "one", &one);
    omap_set(a, &all.tasks, "two", &two);
    driver_slice_share(&all, &g, &share);
    assert_int_equal(share.memory_low, 100 << 20);
    assert_int_equal(share.io, 700 + 100);
    assert_true(share.io_asked);
    omap_set(a, &all.tasks, "three", &three);
    driver_slice_share(&all, &g, &share);
    assert_int_equal(share.memory_low, 164 << 20);
    assert_int_equal(share.memory_max >> 20, 2 * (300 + 64 + 64) + 32);
    tasks[1].driver = "qemu";
    tasks[2].driver = "docker";
    objs_add(a, &tasks[0].artifacts, &(struct artifact){0});
    driver_slice_share(&all, &g, &share);
    assert_int_equal(share.memory_max >> 20, 2 * (300 + 192 + 128) + 32 + 2 * 256);
    more.max_mb = -1;
    driver_slice_share(&all, &g, &share);
    assert_int_equal(share.memory_max, 0);
}

static void a_task_runs_on_the_processors_it_was_given(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    static const struct raw_exec_options plain = {.enabled = true};
    struct driver_host h = {.root = "", .systemd = true, .own = {.settings = &plain}};
    struct task task = {.name = "web"};
    struct driver_task t = {.task = &task, .driver = &there, .task_dir = base, .cpus = "1,3"};
    struct driver_unit u;
    struct err err = {0};
    t.config = config_of(a, "command", text("/bin/sh"), NULL, val_null());
    assert_int_equal(driver_translate(&raw_exec_driver, &h, &t, a, &u, &err), 0);
    assert_string_equal(u.spec.limits.allowed_cpus, "1,3");
}

static void a_program_is_not_waited_for_when_the_agent_stops(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    int fd = eventfd(1, EFD_CLOEXEC);
    assert_true(fd > 0);
    alarm(20); /* it would be given half a minute */
    assert_null(program_says(&(struct driver_host){.stop_fd = fd}, a, "/bin/sleep", "600"));
    alarm(0);
    close(fd);
}

/* It takes connections and says nothing. */
static void nor_is_a_dockerd_that_hangs(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_fd int fd = eventfd(1, EFD_CLOEXEC);
    cleanup_fd int daemon = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    struct sockaddr_un un = {.sun_family = AF_UNIX};
    struct docker_options o = {.endpoint = un.sun_path, .gc.dangling_containers.enabled = true};
    struct driver_host h = {
        .own = {&o, "/bin/true"}, .systemd = true, .is_root = true, .stop_fd = fd};
    struct driver_info info = {0};
    snprintf(un.sun_path, sizeof(un.sun_path), "%s/docker.sock", base);
    assert_int_equal(bind(daemon, (struct sockaddr *)&un, sizeof(un)), 0);
    assert_int_equal(listen(daemon, 8), 0);
    alarm(20); /* removing a container may take a minute */
    docker_driver.fingerprint(&h, a, &info);
    assert_non_null(strstr(info.health_description, strerror(ECANCELED)));
    assert_false(docker_driver.is_well(&h));
    docker_driver.tidy(&h);
    alarm(9); /* a later check would have ten seconds */
    h.stop_fd = 0;
    h.probe_timeout = NSEC_MSEC;
    docker_driver.fingerprint(&h, a, &info);
    assert_non_null(strstr(info.health_description, strerror(ETIMEDOUT)));
    alarm(0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(unknown_keys_name_the_nearest),
        cmocka_unit_test(what_a_node_will_put_in_is_not_judged_before),
        cmocka_unit_test(raw_exec_becomes_a_unit),
        cmocka_unit_test(commands_are_found_in_task_then_path),
        cmocka_unit_test(a_file_in_the_task_directory_is_made_executable),
        cmocka_unit_test(nothing_else_is_made_executable),
        cmocka_unit_test(only_programs_in_allowed_paths_run),
        cmocka_unit_test(the_root_has_everything_below_it),
        cmocka_unit_test(a_command_with_args_is_never_split),
        cmocka_unit_test(limits_of_the_config_become_those_of_the_unit),
        cmocka_unit_test(a_hard_limit_needs_to_know_the_processors),
        cmocka_unit_test(tasks_may_open_many_files_and_say_how_many),
        cmocka_unit_test(a_disabled_driver_is_not_detected),
        cmocka_unit_test(who_enables_raw_exec),
        cmocka_unit_test(a_disabled_driver_runs_nothing),
        cmocka_unit_test(a_denied_driver_runs_nothing),
        cmocka_unit_test(exec_has_its_own_root_and_few_capabilities),
        cmocka_unit_test(exec_finds_programs_in_the_tasks_own_directories),
        cmocka_unit_test(what_the_client_adds_to_the_root_of_exec_is_there),
        cmocka_unit_test(capabilities_follow_what_is_allowed),
        cmocka_unit_test(resources_become_limits),
        cmocka_unit_test(weights_keep_their_proportion_up_to_the_largest_machine),
        cmocka_unit_test(an_allocation_asks_for_what_its_tasks_ask_for),
        cmocka_unit_test(a_task_runs_on_the_processors_it_was_given),
        cmocka_unit_test(a_program_is_not_waited_for_when_the_agent_stops),
        cmocka_unit_test(nor_is_a_dockerd_that_hangs),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
