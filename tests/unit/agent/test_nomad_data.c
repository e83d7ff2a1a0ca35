// SPDX-License-Identifier: Apache-2.0
/* Tests the recognition of HashiCorp Nomad's data and tasks. */
#include "tests/unit/cmocka_all.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <signal.h>
#include <stdio.h>
#include <spawn.h>
#include <sys/file.h>
#include <sys/wait.h>

#include "agent/nomad_data.h"
#include "base/dir.h"

#define ALLOC "5f3c0a1b-2222-3333-4444-555555555555"

static struct arena *arena;
static struct agent_config *config;
static struct err err;

static int set_up(void **state)
{
    arena = arena_new(0);
    config = agent_config_new(arena);
    config->data_dir = mkdtemp(arena_strdup(arena, "/tmp/nomad-data-XXXXXX"));
    config->server.enabled = config->client.enabled = true;
    return 0;
}

static int remove_entry(const char *path, const struct stat *st, int type, struct FTW *walk)
{
    return remove(path);
}

static int tear_down(void **state)
{
    nftw(config->data_dir, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
    arena_free(arena);
    return 0;
}

/* Returns the open file. */
static int put_file(const char *dir, const char *name, const char *text)
{
    const char *parent = arena_printf(arena, "%s/%s", config->data_dir, dir);
    assert_int_equal(mkdir_parents(parent, 0700), 0);
    const int fd =
        open(arena_printf(arena, "%s/%s", parent, name), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
    return fd;
}

static int check(void)
{
    return nomad_data_check(arena, config, &err);
}

static void a_server_does_not_start_on_the_log_of_nomad(void **state)
{
    assert_int_equal(check(), 0);
    close(put_file("server/raft", "raft.db", ""));
    assert_int_equal(check(), -EEXIST);
    assert_non_null(strstr(err.text, "migrating.md"));
    config->server.enabled = false;
    assert_int_equal(check(), 0);
    config->server.enabled = true;
    close(put_file("server/raft", "MANIFEST", ""));
    assert_int_equal(check(), 0);
}

static void a_client_does_not_start_beside_the_agent_or_the_tasks_of_nomad(void **state)
{
    char *argv[] = {"sh", "-c", "kill -STOP $$", NULL}, *env[] = {"NOMAD_ALLOC_ID=" ALLOC, NULL};
    const int database = put_file("client", "state.db", "allocations" ALLOC);
    pid_t task;
    close(put_file("alloc/" ALLOC, "file", ""));
    assert_int_equal(flock(database, LOCK_EX), 0);
    assert_int_equal(check(), -EEXIST);
    close(database);
    assert_int_equal(check(), 0);

    assert_int_equal(posix_spawn(&task, "/bin/sh", NULL, NULL, argv, env), 0);
    assert_int_equal(waitpid(task, NULL, WUNTRACED), task);
    const int beside_task = check();
    close(put_file("client/allocs", ALLOC, ""));
    const int beside_own_task = check();
    kill(task, SIGKILL);
    waitpid(task, NULL, 0);
    assert_int_equal(beside_task, -EEXIST);
    assert_int_equal(beside_own_task, 0);
}

static void the_executor_shows_a_task_that_has_no_environment(void **state)
{
    char options[] = "{\"LogFile\":\"/a/" ALLOC "/t/executor.out\"}";
    char *argv[] = {"sh", "-c", "kill -STOP $$", options, NULL};
    pid_t executor;
    close(put_file("client", "state.db", "allocations" ALLOC));
    close(put_file("alloc/" ALLOC, "file", ""));
    assert_int_equal(posix_spawn(&executor, "/bin/sh", NULL, NULL, argv, NULL), 0);
    assert_int_equal(waitpid(executor, NULL, WUNTRACED), executor);
    const int beside_executor = check();
    kill(executor, SIGKILL);
    waitpid(executor, NULL, 0);
    assert_int_equal(beside_executor, -EEXIST);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_server_does_not_start_on_the_log_of_nomad, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(
            a_client_does_not_start_beside_the_agent_or_the_tasks_of_nomad, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_executor_shows_a_task_that_has_no_environment, set_up,
                                        tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
