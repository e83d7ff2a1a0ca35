// SPDX-License-Identifier: Apache-2.0
/* The socket on which a task reaches the agent's HTTP API. */
#include <poll.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#include "client/task/task_runner.h"
#include "client/task/tokens.h"
#include "tests/support/net/rig.h"
#include "tests/unit/cmocka_all.h"

static void serve_cb(void *served, int fd, uint32_t task)
{
    *(bool *)served = true;
    close(fd);
}

static void a_lack_of_descriptors_delays_a_connection_without_spinning(void **state)
{
    struct rig rig;
    bool served = false;
    rig_start(&rig);
    struct client_env env = {.loop = &rig.loop,
                             .config = {.serve = serve_cb, .serve_ctx = &served}};
    struct task task = {.name = "t",
                        .driver = "raw_exec",
                        .identity = &(struct identity){.name = IDENTITY_DEFAULT, .env = true}};
    struct alloc_context home = {.env = &env, .dir.path = rig.dir};
    const struct user_ids ids = {.uid = geteuid(), .gid = getegid()};
    struct task_runner tr = {.ctx = &home, .task = &task, .user = &ids};
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    assert_int_equal(task_runner_make_directory(&tr, NULL), 0);
    assert_int_equal(hook_api.begin(&tr, NULL), 0);
    snprintf(address.sun_path, sizeof(address.sun_path), "%s/t/secrets/" TASK_API_SOCKET, rig.dir);
    cleanup_fd int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(connect(fd, (const void *)&address, sizeof(address)), 0);

    struct rlimit limit;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){0, limit.rlim_max}), 0);
    uv_run(&rig.loop, UV_RUN_NOWAIT);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
    struct pollfd events = {.fd = uv_backend_fd(&rig.loop), .events = POLLIN};
    assert_false(served);
    assert_int_equal(poll(&events, 1, 0), 0);

    rig_wait(&rig, served);
    assert_int_equal(hook_api.undo(&tr, NULL), 0);
    rig_stop(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_lack_of_descriptors_delays_a_connection_without_spinning),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
