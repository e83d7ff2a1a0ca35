// SPDX-License-Identifier: Apache-2.0
#include <errno.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>

#include "drivers/mock.h"
#include "drivers/table.h"
#include "model/json.h"
#include "tests/unit/cmocka_all.h"

static const struct driver_info there = {.detected = true, .healthy = true};

static int work(struct arena *a, driver_method *method, const char *config, struct driver_unit *u,
                struct err *err)
{
    struct task task = {.name = "web"};
    static const struct mock_options on = {.enabled = true};
    struct driver_host h = {.root = "", .systemd = true, .own = {.settings = &on}};
    static const char *const env[] = {"LD_PRELOAD=/alloc/data/own.so", NULL};
    struct driver_task t = {.task = &task, .driver = &there, .task_dir = "/", .env = env};
    assert_int_equal(val_from_json(a, str_of(config), &t.config, err), 0);
    *u = (struct driver_unit){0};
    return driver_work(&mock_driver, method, &h, &t, a, u, err);
}

/* What the launched words print, both streams as one; their status of waitpid(). */
static int run(const struct launch *l, char *said, size_t size)
{
    int out[2], status;
    size_t n = 0;
    pid_t pid;
    posix_spawn_file_actions_t files;
    char *const env[] = {NULL};
    assert_int_equal(pipe(out), 0);
    posix_spawn_file_actions_init(&files);
    posix_spawn_file_actions_adddup2(&files, out[1], 1);
    posix_spawn_file_actions_adddup2(&files, out[1], 2);
    posix_spawn_file_actions_addclose(&files, out[0]);
    posix_spawn_file_actions_addclose(&files, out[1]);
    assert_int_equal(posix_spawn(&pid, l->path, &files, NULL, (char *const *)l->argv, env), 0);
    posix_spawn_file_actions_destroy(&files);
    close(out[1]);
    for (ssize_t r; (r = read(out[0], said + n, size - 1 - n)) > 0;)
        n += (size_t)r;
    said[n] = '\0';
    close(out[0]);
    assert_int_equal(waitpid(pid, &status, 0), pid);
    return status;
}

static void a_task_does_as_it_is_told(void **state)
{
    static const struct {
        const char *config, *said;
        int code, sig;
    } rows[] = {
        {"{}", "", 0, 0},
        {"{\"exit_code\": 7, \"run_for\": \"1ms\"}", "", 7, 0},
        {"{\"exit_signal\": 9}", "", 0, 9},
        {"{\"exit_signal\": 15}", "", 0, 15},
        {"{\"stdout_string\": \"a '$x' `b`\\\\n\\n\", \"stdout_repeat\": 2}",
         "a '$x' `b`\\n\na '$x' `b`\\n\na '$x' `b`\\n\n", 0, 0},
        {"{\"stderr_string\": \"-n\", \"stderr_repeat\": 1, \"stderr_repeat_duration\": \"1ms\"}",
         "-n-n", 0, 0},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct driver_unit u;
        struct err err;
        char said[100];
        assert_int_equal(work(a, mock_driver.translate, rows[i].config, &u, &err), 0);
        int status = run(&u.launch, said, sizeof(said));
        assert_string_equal(said, rows[i].said);
        assert_int_equal(WIFEXITED(status) ? WEXITSTATUS(status) : 0, rows[i].code);
        assert_int_equal(WIFSIGNALED(status) ? WTERMSIG(status) : 0, rows[i].sig);
    }
}

static void a_start_fails_or_waits_as_it_is_told(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    driver_method *start = mock_driver.translate, *before = mock_driver.prepare;
    struct driver_unit u;
    struct err err;
    assert_int_equal(work(a, start, "{\"start_error\": \"no %s\"}", &u, &err), -EINVAL);
    assert_string_equal(err.text, "no %s");
    const char *again = "{\"start_error\": \"x\", \"start_error_recoverable\": true}";
    assert_int_equal(work(a, start, again, &u, &err), -EIO);
    assert_int_equal(work(a, before, "{}", &u, &err), 0);
    assert_null(u.spec.exec);
    assert_int_equal(work(a, before, "{\"start_block_for\": \"1m2ms\"}", &u, &err), 0);
    assert_true(str_eqz(u.order, "sleep 60.002\necho OK 0\n"));
}

static void a_command_beside_it_is_its_own(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct driver_unit u;
    struct err err;
    char said[100];
    const char *config = "{\"exit_code\": 1, \"exec_command\": {\"stdout_string\": \"hi\", "
                         "\"exit_code\": 5}}";
    assert_int_equal(work(a, mock_driver.session, "{}", &u, &err), -EINVAL);
    assert_string_equal(err.text, "no exec command is configured");
    assert_int_equal(work(a, mock_driver.session, config, &u, &err), 0);
    assert_int_equal(WEXITSTATUS(run(&u.launch, said, sizeof(said))), 5);
    assert_string_equal(said, "hi");
}

/* It is no way around what raw_exec may run. */
static void nothing_of_the_job_runs(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    const char *config = "{\"exit_err_msg\": \"x\", \"exec_command\": {}}";
    driver_method *const methods[] = {mock_driver.translate, mock_driver.session};
    for (size_t i = 0; i < ARRAY_LEN(methods); i++) {
        struct driver_unit u;
        struct err err;
        assert_int_equal(work(a, methods[i], config, &u, &err), 0);
        assert_null(u.launch.env);
        assert_string_equal(u.spec.user, "nobody");
    }
}

static void what_means_nothing_here_is_refused(void **state)
{
    static const struct {
        const char *config, *text;
    } rows[] = {
        {"{\"plugin_exit_after\": \"1s\"}", "not supported: plugin_exit_after"},
        {"{\"driver_ip\": \"10.0.0.1\"}", "not supported: driver_ip"},
        {"{\"driver_advertise\": true}", "not supported: driver_advertise"},
        {"{\"driver_port_map\": \"http:80\"}", "not supported: driver_port_map"},
        {"{\"signal_error\": \"x\"}", "not supported: signal_error"},
        {"{\"exec_command\": {\"signal_error\": \"x\"}}", "not supported: signal_error"},
        {"{\"exit_code\": 256}", "exit_code must be"},
        {"{\"exit_signal\": -1}", "exit_signal must be"},
        {"{\"exit_code\": 1, \"exit_signal\": 9}", "by one of them"},
        {"{\"exit_err_msg\": \"x\\nMAINPID=1\"}", "exit_err_msg must be one line"},
        {"{\"run_for\": 5}", "a duration such as"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct driver_unit u;
        struct err err;
        assert_int_equal(work(a, mock_driver.translate, rows[i].config, &u, &err), -EINVAL);
        assert_non_null(strstr(err.text, rows[i].text));
    }
}

static void a_node_speaks_of_it_only_if_its_agent_says_so(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct mock_options o = {.enabled = false};
    struct driver_host h = {.systemd = true, .dev = true, .own = {.settings = &o}};
    struct driver_info off = {0}, on = {0};
    mock_driver.fingerprint(&h, a, &off);
    assert_true(!off.detected && isempty(off.health_description));
    o.enabled = true;
    mock_driver.fingerprint(&h, a, &on);
    assert_true(on.detected && on.healthy);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_task_does_as_it_is_told),
        cmocka_unit_test(a_start_fails_or_waits_as_it_is_told),
        cmocka_unit_test(a_command_beside_it_is_its_own),
        cmocka_unit_test(nothing_of_the_job_runs),
        cmocka_unit_test(what_means_nothing_here_is_refused),
        cmocka_unit_test(a_node_speaks_of_it_only_if_its_agent_says_so),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
