// SPDX-License-Identifier: Apache-2.0
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/child.h"
#include "tests/unit/cmocka_all.h"

#define SHELL(script) ((const char *[]){"sh", "-c", script, NULL})

static void input_and_output_may_be_larger_than_a_pipe(void **state)
{
    static char input[1 << 20];
    cleanup_buf struct buf out = {0};
    memset(input, 'x', sizeof(input));
    const struct child_spec spec = {.argv = (const char *[]){"cat", NULL},
                                    .input = str_n(input, sizeof(input)),
                                    .output_max = sizeof(input)};
    assert_int_equal(child_run(&spec, &out, NULL, NULL), 0);
    assert_true(str_eq(buf_str(&out), spec.input));
}

static void every_failure_is_explained(void **state)
{
    static const struct {
        const char *script;
        int error;
        const char *text;
    } rows[] = {
        {"echo first >&2; echo '  last' >&2; exit 1", -EIO, "last"},
        {"exit 3", -EIO, "the program exited with status 3"},
        {"kill -PIPE $$", -EIO, "the program was ended by signal 13"},
        {"kill -USR1 $$", -EIO, "the program was ended by signal 10"},
        {"echo 123456789; exec sleep 600", -EFBIG, "the program's output: File too large"},
    };
    sigset_t blocked;
    sigemptyset(&blocked);
    sigaddset(&blocked, SIGUSR1);
    sigprocmask(SIG_BLOCK, &blocked, NULL); /* The child must inherit neither of these. */
    signal(SIGPIPE, SIG_IGN);
    struct err err;
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        const struct child_spec spec = {.argv = SHELL(rows[i].script), .output_max = 9};
        assert_int_equal(child_run(&spec, NULL, NULL, &err), rows[i].error);
        assert_string_equal(err.text, rows[i].text);
    }
    const struct child_spec missing = {.argv = (const char *[]){"/nope", NULL}};
    assert_int_equal(child_run(&missing, NULL, NULL, &err), -ENOENT);
    assert_string_equal(err.text, "cannot run /nope: No such file or directory");
    const struct child_spec slow = {.argv = SHELL("exec sleep 600"), .timeout = 1};
    assert_int_equal(child_run(&slow, NULL, NULL, &err), -ETIMEDOUT);
    assert_int_equal(waitpid(-1, NULL, WNOHANG), -1);
}

/* The pipe reaches its end only when the grandchild, which has inherited it, is gone too. */
static void a_kill_reaches_the_whole_group(void **state)
{
    int fds[2];
    char byte;
    struct child c;
    assert_int_equal(pipe2(fds, O_CLOEXEC), 0);
    const struct child_spec spec = {.argv = SHELL("exec 3>&0; sleep 600 & echo >&3; wait"),
                                    .input_fd = fds[1],
                                    .own_group = true};
    assert_int_equal(child_start(&spec, &c, NULL), 0);
    close(fds[1]);
    assert_int_equal(read(fds[0], &byte, 1), 1);
    assert_int_equal(child_finish(&c, NULL, NULL), -ETIMEDOUT);
    assert_int_equal(read(fds[0], &byte, 1), 0);
    close(fds[0]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(input_and_output_may_be_larger_than_a_pipe),
        cmocka_unit_test(every_failure_is_explained),
        cmocka_unit_test(a_kill_reaches_the_whole_group),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
