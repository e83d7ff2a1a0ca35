// SPDX-License-Identifier: Apache-2.0
/* Tests which secret provider plugins are accepted, and how their output is parsed. */
#include "tests/unit/cmocka_all.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/buf.h"
#include "client/template/plugin.h"

static char dir[] = "/tmp/nomad-plugin-XXXXXX";

static const char *put(const char *name, mode_t mode, const char *text)
{
    static char path[200];
    snprintf(path, sizeof(path), "%s/secrets/%s", dir, name);
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);
    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
    assert_int_equal(fchmod(fd, mode), 0);
    close(fd);
    return path;
}

static int make_dir(void **state)
{
    char path[200];
    snprintf(path, sizeof(path), "%s/secrets", mkdtemp(dir));
    return mkdir(path, 0755);
}

static int remove_dir(void **state)
{
    char command[200];
    snprintf(command, sizeof(command), "rm -r %s", dir);
    return system(command);
}

/* ---- files ---- */

static void a_program_that_others_can_change_is_refused(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    const char *path = NULL;
    struct err err = {0};
    const char *file = put("own", 0755, "#!/bin/sh\n");
    assert_int_equal(plugin_find(a, dir, "own", &path, &err), 0);
    assert_string_equal(path, file);
    put("shared", 0775, "#!/bin/sh\n");
    assert_int_equal(plugin_find(a, dir, "shared", &path, &err), -EPERM);
    assert_non_null(strstr(err.text, "/secrets/shared must belong to root"));
    put("text", 0644, "");
    assert_int_equal(plugin_find(a, dir, "text", &path, &err), -EACCES);
    assert_int_equal(plugin_find(a, dir, "none", &path, &err), -ENOENT);
    assert_int_equal(plugin_find(a, dir, "../secrets/own", &path, &err), -ENOENT);
    assert_int_equal(chmod(dir, 0777), 0);
    assert_int_equal(plugin_find(a, dir, "own", &path, &err), -EPERM);
    assert_int_equal(chmod(dir, 0755), 0);
}

static void a_link_is_as_safe_as_where_it_leads(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    char away[200], link[200];
    const char *path = NULL;
    struct err err = {0};
    snprintf(away, sizeof(away), "%s/away", dir);
    snprintf(link, sizeof(link), "%s/secrets/link", dir);
    assert_int_equal(mkdir(away, 0755), 0);
    assert_int_equal(chmod(away, 0777), 0);
    strcat(away, "/program");
    assert_int_equal(symlink("/bin/true", link), 0);
    assert_int_equal(plugin_find(a, dir, "link", &path, &err), 0);
    assert_int_equal(unlink(link), 0);
    int fd = open(away, O_WRONLY | O_CREAT, 0700);
    close(fd);
    assert_int_equal(symlink(away, link), 0);
    assert_int_equal(plugin_find(a, dir, "link", &path, &err), -EPERM);
    assert_int_equal(unlink(link), 0);
}

static void a_change_of_any_file_is_seen(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct strs names = {0};
    uint64_t first, second;
    put("own", 0755, "#!/bin/sh\n");
    put(".hidden", 0755, "");
    put("vault", 0755, "");
    assert_int_equal(plugin_list(a, dir, &names, &first), 0);
    assert_string_equal(names.items[0], "own");
    for (size_t i = 0; i < names.n; i++)
        assert_true(!streq(names.items[i], "vault") && !streq(names.items[i], ".hidden"));
    put("own", 0755, "#!/bin/sh\nexit 1\n");
    assert_int_equal(plugin_list(a, dir, &(struct strs){0}, &second), 0);
    assert_true(first != second);
    assert_int_equal(plugin_list(a, "/nonexistent", &(struct strs){0}, &second), 0);
    assert_int_equal(second, 0);
}

/* ---- responses ---- */

static void answers_are_read_and_never_quoted(void **state)
{
    static const struct {
        const char *json, *means, *error;
    } rows[] = {
        {"{\"result\":{\"a\":\"b\",\"c\":\"\"},\"error\":null}",
         "{\"Items\":{\"a\":\"b\",\"c\":\"\"}}"},
        {"{\"result\":{}}", "{\"Items\":{}}"},
        {"{\"result\":null,\"error\":\"no such\\nkey\"}", NULL, "no such key"},
        {"{\"error\":\"\"}", NULL, "it has failed"},
        {"{\"error\":null}", NULL, "its answer has no \"result\""},
        {"{\"result\":{\"a\":\"hunter2\"}", NULL, "its answer is no JSON object"},
        {"hunter2", NULL, "its answer is no JSON object"},
        {"\"hunter2\"", NULL, "its answer is no JSON object"},
        {"", NULL, "its answer is no JSON object"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        cleanup_buf struct buf b = {0};
        struct err err = {0};
        int r = plugin_read_secret(str_of(rows[i].json), &b, &err);
        assert_true((r == 0) == !rows[i].error);
        assert_string_equal(r == 0 ? b.p : err.text, r == 0 ? rows[i].means : rows[i].error);
    }
}

static void a_version_is_a_word(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    const char *version = NULL;
    struct err err = {0};
    assert_int_equal(plugin_read_version(a,
                                         str_of("{\"type\":\"secrets\",\"version\":\"1.2.0-rc1\"}"),
                                         &version, &err),
                     0);
    assert_string_equal(version, "1.2.0-rc1");
    assert_true(plugin_read_version(a, str_of("{\"version\":\"1\"}"), &version, &err) < 0);
    assert_true(plugin_read_version(a, str_of("{\"type\":\"secrets\",\"version\":\"a b\"}"),
                                    &version, &err) < 0);
    assert_true(plugin_read_version(a, str_of("{\"type\":\"secrets\"}"), &version, &err) < 0);
}

static int check_env(const char *name, const char *allowed, const char *denied, struct err *err)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct secret_source s = {.path = "db"};
    struct smap options = {0};
    smap_set(a, &s.env, name, "x");
    smap_set(a, &options, PLUGIN_ENV_ALLOWLIST, allowed);
    smap_set(a, &options, PLUGIN_ENV_DENYLIST, denied);
    return plugin_check_request(&s, &options, err);
}

static void a_job_does_not_steer_its_provider(void **state)
{
    static const char *const steering[] = {"SOPS_AGE_KEY_CMD", "GIT_SSH_COMMAND",
                                           "AWS_CONFIG_FILE",  "AWS_ENDPOINT_URL_S3",
                                           "VAULT_ADDR",       "https_proxy",
                                           "GNUPGHOME",        "SSL_CERT_FILE",
                                           "KUBECONFIG",       "SYSTEMD_CREDENTIAL_SECRET",
                                           "TAR_OPTIONS"};
    static const char *const plain[] = {"AWS_REGION", "API_TOKEN", "STAGE", "DESCRIPTION", "word"};
    struct err err = {0};
    for (size_t i = 0; i < ARRAY_LEN(steering); i++) {
        assert_int_equal(check_env(steering[i], "", "", &err), -EINVAL);
        assert_non_null(strstr(err.text, "secret.env.allowlist"));
        assert_int_equal(check_env(steering[i], steering[i], "", &err), 0);
    }
    for (size_t i = 0; i < ARRAY_LEN(plain); i++)
        assert_int_equal(check_env(plain[i], "", "", &err), 0);
    assert_int_equal(check_env("STAGE", "X, AWS_*", "*", &err), -EINVAL);
    assert_int_equal(check_env("AWS_REGION", "X, AWS_*", "*", &err), 0);
    assert_int_equal(check_env("LD_PRELOAD", "*", "", &err), -EINVAL);
    const struct secret_source option = {.path = "--config=/tmp/x"};
    assert_int_equal(plugin_check_request(&option, &(struct smap){0}, &err), -EINVAL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_program_that_others_can_change_is_refused),
        cmocka_unit_test(a_link_is_as_safe_as_where_it_leads),
        cmocka_unit_test(a_change_of_any_file_is_seen),
        cmocka_unit_test(answers_are_read_and_never_quoted),
        cmocka_unit_test(a_job_does_not_steer_its_provider),
        cmocka_unit_test(a_version_is_a_word),
    };
    return cmocka_run_group_tests(tests, make_dir, remove_dir);
}
