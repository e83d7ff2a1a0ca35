// SPDX-License-Identifier: Apache-2.0
/* Limits on volume plugins. This file replaces client/env/oneshot.c, so no unit is started. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>

#include "base/log.h"
#include "client/env/oneshot.h"
#include "client/volume/manager_internal.h"
#include "tests/unit/cmocka_all.h"

static const struct client_settings settings;

enum { N_PLUGINS = 66 };

static char directory[] = "/tmp/nomad-plugins-XXXXXX";
static const struct oneshot_ops *last_ops;
static void *last_user;
static unsigned n_ignored;

int oneshot_start(struct client_env *env, const struct oneshot_spec *spec,
                  const struct oneshot_ops *ops, void *user, struct oneshot **ret, struct err *err)
{
    last_ops = ops;
    last_user = user;
    return 0;
}

struct oneshot *oneshot_cancel(struct oneshot *e)
{
    return NULL;
}

struct oneshot *oneshot_discard(struct oneshot *e, char *path)
{
    free(path);
    return NULL;
}

static const char *plugin_path(int number)
{
    static char path[64];
    snprintf(path, sizeof(path), "%s/p%d", directory, number);
    return path;
}

static int set_up(void **state)
{
    int r = mkdtemp(directory) ? 0 : -1;
    for (int i = 0; r == 0 && i < N_PLUGINS; i++)
        r = close(open(plugin_path(i), O_WRONLY | O_CREAT | O_CLOEXEC, 0700));
    return r;
}

static int tear_down(void **state)
{
    for (int i = 0; i < N_PLUGINS; i++)
        unlink(plugin_path(i));
    return rmdir(directory);
}

static void store_error_cb(void *user, int error, struct str out, const char *text)
{
    *(int *)user = error;
}

static void truncated_output_is_an_error(void **state)
{
    static char megabyte[1 << 20];
    const struct plugin_command command = {.dir = directory, .name = "p0", .operation = "create"};
    struct client_env env = {0};
    struct plugin_run *run;
    int error = 0;
    assert_int_equal(plugin_run_start(&env, &command, store_error_cb, &error, &run, NULL), 0);
    last_ops->output(last_user, str_n(megabyte, sizeof(megabyte)));
    last_ops->output(last_user, str_of("x"));
    last_ops->done(last_user, &(struct oneshot_result){0});
    assert_int_equal(error, -EFBIG);
}

static void count_ignored_cb(enum log_level level, const char *subsystem, const char *message)
{
    n_ignored += strstr(message, "is ignored") != NULL;
}

static void plugins_beyond_the_limit_are_logged(void **state)
{
    struct client_env env = {.config = {.settings = &settings,
                                        .volumes_dir = directory,
                                        .volume_plugin_dir = directory}};
    struct volume_manager keeper = {.env = &env};
    log_tap(LOGL_WARN, count_ignored_cb);
    backend_fingerprint_start(&keeper);
    log_tap(LOGL_WARN, NULL);
    backend_fingerprint_cancel(keeper.fingerprint);
    assert_int_equal(n_ignored, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(truncated_output_is_an_error),
        cmocka_unit_test(plugins_beyond_the_limit_are_logged),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
