// SPDX-License-Identifier: Apache-2.0
/* nomad-render as the agent runs it, over files of an allocation. */
#include "client/template/peer_env.h"
#include "tests/unit/cmocka_all.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <sys/stat.h>

#include "client/template/renderer.h"
#include "client/template/spawn.h"
#include "vault/api.h"
#include "vault/vault.h"

static struct alloc_dir dir;
static const struct uuid id = {{1}};

static int make_dir(void **state)
{
    static char base[] = "/tmp/render-XXXXXX";
    struct err err;
    assert_non_null(mkdtemp(base));
    assert_int_equal(alloc_dir_of(base, NULL, &id, &dir), 0);
    assert_int_equal(alloc_dir_make(&dir, &err), 0);
    assert_int_equal(alloc_dir_make_task(&dir, "web", geteuid(), getegid(), &err), 0);
    return alloc_dir_make_task(&dir, "other", geteuid(), getegid(), &err);
}

static int remove_dir(void **state)
{
    struct err err;
    alloc_dir_destroy(&dir, &err);
    *strrchr(dir.path, '/') = '\0';
    rmdir(dir.path);
    alloc_dir_free(&dir);
    return 0;
}

static struct render_file file(const char *text, const char *dest)
{
    return (struct render_file){
        .t = {.text = str_of(text)}, .dest = dest, .own = {geteuid(), getegid(), 0640}};
}

static int run_job(struct arena *a, struct render_job *j, struct err *err)
{
    int r;
    while ((r = render_step(a, j, err)) == RENDER_WAITS)
        assert_int_equal(poll(&(struct pollfd){.fd = j->child.pidfd, .events = POLLIN}, 1, -1), 1);
    return r;
}

static int run_until(struct arena *a, struct render_file *files, size_t n, nsec_t deadline,
                     struct err *err)
{
    struct budget inputs = render_input_budget();
    struct render_job j = {.program = NOMAD_RENDER,
                           .dir = dir,
                           .root = {.alloc = dir.path, .task = "web"},
                           .files = files,
                           .n = n,
                           .inputs = &inputs,
                           .deadline = deadline};
    return run_job(a, &j, err);
}

static void run(struct arena *a, struct render_file *files, size_t n)
{
    struct err err = {0};
    if (run_until(a, files, n, INT64_MAX, &err) < 0)
        fail_msg("%s", err.text);
}

static const char *path_of(const char *rel)
{
    static char path[4096];
    snprintf(path, sizeof(path), "%s/%s", dir.path, rel);
    return path;
}

static void check_file(const char *rel, const char *text, mode_t mode)
{
    struct stat st;
    cleanup_buf struct buf b = {0};
    struct err err = {0};
    if (plain_file_read(path_of(rel), 1000, &b, &err) < 0)
        fail_msg("%s", err.text);
    assert_string_equal(nonull(b.p), text);
    assert_int_equal(stat(path_of(rel), &st), 0);
    assert_int_equal(st.st_mode & 07777, mode);
}

static void put_file(const char *rel, const char *text)
{
    cleanup_fd int fd = open(path_of(rel), O_WRONLY | O_CREAT | O_TRUNC, 0644);
    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
}

static void templates_become_files(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct render_file f[] = {file("plain\n", "web/local/a/b/plain"),
                              file("{{ printf \"%d\" 7 }}", "web/local/seven"),
                              file("{{ nope", "web/local/nope")};
    run(a, f, 3);
    check_file("web/local/a/b/plain", "plain\n", 0640);
    check_file("web/local/seven", "7", 0640);
    assert_non_null(f[2].error);
    assert_int_equal(access(path_of("web/local/nope"), F_OK), -1);
    /* Unchanged output is not written again, even if the file has been modified. */
    struct render_file again[] = {f[0], f[1]};
    again[0].known = f[0].marks;
    again[0].marks = again[1].marks = (struct render_marks){0};
    put_file("web/local/a/b/plain", "mine");
    put_file("web/local/seven", "mine");
    run(a, again, 2);
    check_file("web/local/a/b/plain", "mine", 0640);
    check_file("web/local/seven", "7", 0640);
}

static void a_source_is_read_below_the_task_only(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    put_file("web/local/x.tpl", "from {{ 1 }}");
    put_file("other/secrets/key", "hidden");
    assert_int_equal(symlink("../../other/secrets/key", path_of("web/local/link")), 0);
    assert_int_equal(symlink("x.tpl", path_of("web/local/near")), 0);
    assert_int_equal(symlink("/etc", path_of("web/local/etc")), 0);
    static const char *const refused[] = {
        "local/link", "../other/secrets/key", "../../x", "local/etc/passwd", "local", "local/none"};
    struct render_file f = file("", "web/local/out");
    f.source = "local/near";
    run(a, &f, 1);
    check_file("web/local/out", "from 1", 0640);
    for (size_t i = 0; i < ARRAY_LEN(refused); i++) {
        f = file("", "web/local/stolen");
        f.source = refused[i];
        run(a, &f, 1);
        if (!f.error)
            fail_msg("%s was read", refused[i]);
    }
    f = file("x", "web/local/etc/new"); /* nor is anything written elsewhere */
    run(a, &f, 1);
    assert_non_null(f.error);
}

static void a_renderer_that_fails_says_why(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct child c;
    struct err err = {0};
    assert_int_equal(
        renderer_spawn((const char *[]){NOMAD_RENDER, NULL}, str_of("garbage"), &c, NULL, &err),
        RENDERER_RUNS);
    assert_int_equal(poll(&(struct pollfd){.fd = c.pidfd, .events = POLLIN}, 1, -1), 1);
    assert_int_equal(child_finish(&c, NULL, &err), -EIO);
    assert_non_null(strstr(err.text, "cannot read its order"));
    struct render_file f = file("{{ 1 }}", "web/local/never");
    struct render_job j = {.program = "/nope", .files = &f, .n = 1};
    assert_int_equal(run_job(a, &j, &err), -ENOENT);
    assert_non_null(strstr(err.text, "/nope"));
}

static void a_renderer_that_hangs_is_not_waited_for(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct err err = {0};
    put_file("stuck", "#!/bin/sh\nexec /bin/sleep 600\n");
    assert_int_equal(chmod(path_of("stuck"), 0755), 0);
    struct render_file f = file("{{ 1 }}", "web/local/never");
    struct render_job j = {.program = path_of("stuck"), .files = &f, .n = 1};
    assert_int_equal(render_step(a, &j, &err), RENDER_WAITS);
    assert_int_equal(render_step(a, &j, &err), RENDER_WAITS);
    j.child_deadline = 1;
    assert_int_equal(render_step(a, &j, &err), -ETIME);
    assert_int_equal(j.child.pid, 0);
}

static void an_env_file_is_not_replaced_by_one_that_cannot_be_parsed(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    static const char *const texts[] = {"A=1\n", "no variable\n", "A={{ \"\\\"\" }}open\n",
                                        "A={{ printf \"%0999999d%0999999d%0999999d\" 1 2 3 }}"};
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        struct render_file f = file(texts[i], "web/local/env");
        f.env_name = "local/env";
        run(a, &f, 1);
        check_file("web/local/env", "A=1\n", 0640);
        assert_int_equal(f.marks.output == 0, i > 0);
        assert_true(i == 0 ? !f.error : strstr(f.error, "env template") != NULL);
    }
}

static void templates_see_the_addresses_of_consul_and_their_vault(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf all = {0};
    struct vault_config vaults[] = {
        {.name = "default",
         .token = "s",
         .remote = {.address = "https://one", .skip_verify = true}},
        {.name = "other", .remote = {.address = "https://u:s@two/a@b", .ca_file = "/ca.pem"}}};
    struct client_config cf = {
        .consul = {.address = "localhost:8500", .token = "s", .auth = "u:s"}};
    const struct task tasks[] = {{0}, {.vault = &(struct vault_access){.cluster = "other"}}};
    for (size_t i = 0; i < ARRAY_LEN(vaults); i++)
        assert_int_equal(objs_add(a, &cf.vaults, &vaults[i]), 0);
    for (size_t i = 0; i < ARRAY_LEN(tasks); i++) {
        struct smap env = {0};
        assert_int_equal(template_peer_env(&cf, &tasks[i], a, &env), 0);
        for (size_t k = 0; k < env.n; k++)
            buf_printf(&all, "%s=%s ", env.items[k].key, env.items[k].value);
    }
#define CONSUL "CONSUL_HTTP_ADDR=localhost:8500 CONSUL_HTTP_SSL=false CONSUL_HTTP_SSL_VERIFY=true "
    assert_string_equal(all.p, CONSUL "VAULT_ADDR=https://one VAULT_SKIP_VERIFY=true " CONSUL
                                      "VAULT_ADDR=https://two/a@b VAULT_CACERT=/ca.pem ");
}

static void a_file_never_gets_set_id_bits(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct render_file f = file("#!/bin/sh\n", "web/local/program");
    f.own.mode = 07755;
    run(a, &f, 1);
    check_file("web/local/program", "#!/bin/sh\n", 0755);
}

static void the_files_of_all_templates_are_limited_together(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct render_file f[] = {
        file("", "web/local/copy"),
        file("{{ file \"local/big\" }}{{ file \"./local/big\" }}", "web/local/x")};
    put_file("web/local/big", "");
    assert_int_equal(truncate(path_of("web/local/big"), 22 << 20), 0);
    f[0].source = "local/big";
    run(a, f, 2);
    assert_string_equal(nonull(f[1].error), "the input of the task's templates takes too much "
                                            "memory (the limit is 64 MiB)");
}

static void no_round_begins_after_the_deadline(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct render_file f = file("{{ 1 }}", "web/local/late");
    struct err err = {0};
    assert_int_equal(run_until(a, &f, 1, 1, &err), -ETIME);
}

static void a_key_that_is_computed_from_a_secret_is_marked(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct render_file f[] = {
        file("{{ file (file \"local/pw\" | toUpper) }}", "web/local/a"),
        file("{{ key (print \"v\" 1) }}{{ key (file \"local/pw\") }}{{ key \"plain\" }}",
             "web/local/b"),
    };
    const struct render_value secret = {"file local/pw", str_of("hunter2"), true};
    put_file("web/local/pw", "hunter2");
    objs_add(a, &f[1].t.values, (void *)&secret);
    run(a, f, 2);
    assert_string_equal(nonull(f[0].error), "file [redacted]: No such file or directory");
    assert_string_equal(strs_join(a, &f[1].missing), "key v1, key hunter2, key plain");
    assert_string_equal(strs_join(a, &f[1].secret_keys), "key hunter2");
    assert_string_equal(strs_join(a, &f[1].used), "file local/pw");
}

static void neither_a_fifo_nor_another_task_is_reached(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct render_file f[] = {file("{{ file \"local/fifo\" }}", "web/local/a"),
                              file("{{ file \"../other/local/x\" }}", "web/local/b"),
                              file("x", "other/local/new"), file("x", "web/local/fifo")};
    put_file("other/local/x", "hidden");
    assert_int_equal(mkfifo(path_of("web/local/fifo"), 0666), 0);
    run(a, f, ARRAY_LEN(f));
    assert_true(f[0].error && f[1].error && f[2].error);
    check_file("web/local/fifo", "x", 0640); /* It is replaced, not opened. */
}

static void a_new_request_id_alone_changes_no_file(void **state)
{
    static const char *const steps[][2] = {
        {"{\"request_id\":\"1\",\"data\":{\"A\":0,\"RequestID\":\"a\"}}", "1 a"},
        {"{\"request_id\":\"2\",\"data\":{\"A\":0,\"RequestID\":\"a\"}}", "1 a"},
        {"{\"request_id\":\"3\",\"data\":{\"A\":0,\"RequestID\":\"b\"}}", "3 b"},
    };
    cleanup_arena struct arena *a = arena_new(0);
    struct render_marks known = {0};
    for (size_t i = 0; i < ARRAY_LEN(steps); i++) {
        cleanup_buf struct buf shown = {0};
        struct vault_response response;
        assert_int_equal(vault_response_parse(a, 200, str_of(steps[i][0]), &response, NULL), 0);
        vault_format_secret(&response, &shown);
        vault_format_request_id(&response, &shown);
        struct render_value answer = {"secret x", buf_str(&shown), false};
        struct render_file f =
            file("{{with secret `x`}}{{.RequestID}} {{.Data.RequestID}}{{end}}", "web/local/id");
        f.known = known;
        assert_int_equal(objs_add(a, &f.t.values, &answer), 0);
        run(a, &f, 1);
        check_file("web/local/id", steps[i][1], 0640);
        known = f.marks;
    }
}

/* A file is kept while its inputs are the same, even if it has the time in it. */
static void a_new_registration_of_the_same_instance_is_the_same_input(void **state)
{
    static const char *const lists[] = {"[{\"Port\":80,\"ModifyIndex\":1}]",
                                        "[{\"Port\":80,\"ModifyIndex\":2}]",
                                        "[{\"Port\":81,\"ModifyIndex\":3}]"};
    cleanup_arena struct arena *a = arena_new(0);
    uint64_t inputs[ARRAY_LEN(lists)];
    for (size_t i = 0; i < ARRAY_LEN(lists); i++) {
        struct render_value list = {"nomadService web", str_of(lists[i]), false};
        struct render_file f = file("{{len (nomadService `web`)}}", "web/local/instances");
        assert_int_equal(objs_add(a, &f.t.values, &list), 0);
        run(a, &f, 1);
        inputs[i] = f.marks.inputs;
    }
    assert_int_equal(inputs[0], inputs[1]);
    assert_int_not_equal(inputs[1], inputs[2]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_request_id_alone_changes_no_file),
        cmocka_unit_test(a_new_registration_of_the_same_instance_is_the_same_input),
        cmocka_unit_test(templates_become_files),
        cmocka_unit_test(a_source_is_read_below_the_task_only),
        cmocka_unit_test(a_renderer_that_fails_says_why),
        cmocka_unit_test(a_renderer_that_hangs_is_not_waited_for),
        cmocka_unit_test(an_env_file_is_not_replaced_by_one_that_cannot_be_parsed),
        cmocka_unit_test(templates_see_the_addresses_of_consul_and_their_vault),
        cmocka_unit_test(a_file_never_gets_set_id_bits),
        cmocka_unit_test(the_files_of_all_templates_are_limited_together),
        cmocka_unit_test(no_round_begins_after_the_deadline),
        cmocka_unit_test(a_key_that_is_computed_from_a_secret_is_marked),
        cmocka_unit_test(neither_a_fifo_nor_another_task_is_reached),
    };
    return cmocka_run_group_tests(tests, make_dir, remove_dir);
}
