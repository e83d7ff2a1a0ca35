// SPDX-License-Identifier: Apache-2.0
/* Tests which workload identities a task gets, when they are renewed, and where it finds them. */
#include "tests/unit/cmocka_all.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>

#include "client/env/alloc_dir.h"
#include "client/env/user.h"
#include "client/task/task_env.h"
#include "client/task/task_runner.h"
#include "client/task/tokens.h"

static struct identity by_default = {.name = "default", .env = true, .file = true},
                       vault = {.name = "va-ult", .env = true, .ttl = NSEC_HOUR},
                       quiet = {.name = "quiet"}, file = {.name = "f", .file = true};
static void *others[] = {&quiet, &vault, &file};
static const struct task task = {.name = "web", .identity = &by_default, .identities = {others, 3}};
static const struct task plain = {.name = "plain"},
                         hidden = {.name = "hidden", .identities = {others, 1}};

static struct token_record lasting = {.name = "default", .jwt = "a.b.c", .since = 1},
                           hourly = {.name = "va-ult",
                                     .jwt = "d.e.f",
                                     .since = NSEC_HOUR,
                                     .until = 2 * NSEC_HOUR},
                           third = {.name = "f", .jwt = "g.h.i", .since = 1};
static void *all[] = {&lasting, &hourly, &third};
static const struct objs tokens = {all, 3}, two = {all, 2};

static void only_identities_exposed_to_the_task_are_requested(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct strs due = {0};
    assert_false(task_exposes_identity(&plain));
    assert_false(task_exposes_identity(&hidden));
    assert_true(task_exposes_identity(&task));
    assert_int_equal(tokens_next(&plain, &tokens), INT64_MAX);
    assert_int_equal(tokens_due(a, &task, &(struct objs){0}, 0, &due), 0);
    assert_int_equal(due.n, 3);
    assert_string_equal(due.items[0], "default");
    assert_string_equal(due.items[1], "va-ult");
    assert_string_equal(due.items[2], "f");
}

static void identities_that_the_agent_uses_are_requested_too(void **state)
{
    static struct template reads = {.data = "{{ with nomadVar \"a\" }}{{ end }}"},
                           fetched = {.source = "local/x.tpl"}, text = {.data = "a = 1"};
    static struct identity consul = {.name = "consul_default"};
    void *of_consul[] = {&quiet, &consul}, *all_templates[] = {&text, &reads, &fetched};
    size_t at = 0;
    for (size_t i = 0; i < 3; i++) {
        const struct task t = {.templates = {&all_templates[i], 1}};
        assert_int_equal(task_has_identities(&t), i > 0);
        assert_false(task_exposes_identity(&t));
    }
    const struct task both = {.templates = {all_templates, 3}, .identities = {of_consul, 2}};
    assert_string_equal(task_identity(&both, &at)->name, "default");
    assert_string_equal(task_identity(&both, &at)->name, "consul_default");
    assert_null(task_identity(&both, &at));
    assert_false(task_exposes_identity(&both));
}

static void a_token_is_renewed_when_half_of_its_life_is_over(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct strs due = {0};
    const nsec_t half = NSEC_HOUR + NSEC_HOUR / 2;
    assert_int_equal(tokens_next(&task, &tokens), half);
    assert_int_equal(tokens_next(&task, &two), 0);
    assert_int_equal(tokens_due(a, &task, &tokens, half - 1, &due), 0);
    assert_int_equal(due.n, 0);
    assert_int_equal(tokens_due(a, &task, &tokens, half, &due), 0);
    assert_int_equal(due.n, 1);
    assert_string_equal(due.items[0], "va-ult");
}

static void tokens_are_in_the_environment(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct node node = {0};
    struct allocation al = {.name = "j.g[0]"};
    struct task_env_spec s = {
        .node = &node, .alloc = &al, .task = &task, .secrets_dir = "/s", .tokens = &tokens};
    struct task_env e;
    assert_int_equal(task_env_build(a, &s, &e), 0);
    assert_string_equal(smap_get(&e.env, "NOMAD_TOKEN"), "a.b.c");
    assert_string_equal(smap_get(&e.env, "NOMAD_TOKEN_va_ult"), "d.e.f");
    assert_null(smap_get(&e.env, "NOMAD_TOKEN_f"));
    assert_string_equal(smap_get(&e.env, "NOMAD_UNIX_ADDR"), "unix:///s/api.sock");
    s.task = &plain;
    assert_int_equal(task_env_build(a, &s, &e), 0);
    assert_null(smap_get(&e.env, "NOMAD_TOKEN"));
    assert_null(smap_get(&e.env, "NOMAD_UNIX_ADDR"));
}

/* ---- files ---- */

struct world {
    char base[64];
    struct alloc_context home;
    struct user_ids user;
};

static int set_up(void **state)
{
    struct world *w = calloc(1, sizeof(*w));
    struct uuid id;
    struct err err = {0};
    snprintf(w->base, sizeof(w->base), "/tmp/nomad-tokens-XXXXXX");
    assert_non_null(mkdtemp(w->base));
    uuid_random(&id);
    w->user = (struct user_ids){.uid = geteuid(), .gid = getegid()};
    assert_int_equal(alloc_dir_of(w->base, NULL, &id, &w->home.dir), 0);
    assert_int_equal(alloc_dir_make(&w->home.dir, &err), 0);
    assert_int_equal(alloc_dir_make_task(&w->home.dir, "web", 0, 0, &err), 0);
    *state = w;
    return 0;
}

static int tear_down(void **state)
{
    struct world *w = *state;
    struct err err;
    assert_int_equal(alloc_dir_destroy(&w->home.dir, &err), 0);
    assert_int_equal(rmdir(w->base), 0);
    alloc_dir_free(&w->home.dir);
    free(w);
    return 0;
}

static void check_file(const struct world *w, const char *rel, const char *text, mode_t mode)
{
    char b[100] = "";
    struct err err = {0};
    struct stat st;
    cleanup_fd int fd = alloc_dir_open(&w->home.dir, rel, O_RDONLY, 0, &err);
    if (fd < 0)
        fail_msg("%s", err.text);
    assert_true(read(fd, b, sizeof(b) - 1) >= 0);
    assert_string_equal(b, text);
    assert_int_equal(fstat(fd, &st), 0);
    assert_int_equal(st.st_mode & 07777, mode);
}

static int put(struct world *w, const struct identity *i, const char *jwt, bool for_all)
{
    struct err err;
    return token_write(&w->home, "web", i, jwt, &w->user, for_all, &err);
}

static void tokens_are_in_files_of_the_tasks_alone(void **state)
{
    struct world *w = *state;
    struct identity own = {.name = "f", .file = true, .filepath = "local/a/b.jwt"};
    assert_int_equal(put(w, &by_default, "one", false), 0);
    assert_int_equal(put(w, &by_default, "two", false), 0);
    check_file(w, "web/secrets/nomad_token", "two", 0600);
    assert_int_equal(put(w, &file, "three", true), 0);
    check_file(w, "web/secrets/nomad_f.jwt", "three", 0644);
    assert_int_equal(put(w, &own, "four", false), 0);
    check_file(w, "web/local/a/b.jwt", "four", 0600);
    own.filepath = "../../../x";
    assert_true(put(w, &own, "five", false) < 0);
    own.filepath = "../alloc/data/t";
    assert_int_equal(put(w, &own, "shared", false), 0);
    check_file(w, "alloc/data/t", "shared", 0600);
    assert_int_equal(alloc_dir_make_task(&w->home.dir, "other", 0, 0, NULL), 0);
    own.filepath = "../other/local/x";
    assert_int_equal(put(w, &own, "five", false), -EXDEV);
    cleanup_fd int local = alloc_dir_open(&w->home.dir, "web/local", O_PATH, 0, NULL);
    assert_int_equal(symlinkat("../../other/local", local, "link"), 0);
    own.filepath = "local/link/x";
    assert_int_equal(put(w, &own, "five", false), -EXDEV);
    own.filepath = "local/";
    assert_int_equal(put(w, &own, "five", false), -EINVAL);
}

/* A task may leave links where its tokens go. */
static void a_token_follows_no_link(void **state)
{
    struct world *w = *state;
    char path[200], target[100];
    snprintf(target, sizeof(target), "%s/other", w->base);
    cleanup_fd int fd = open(target, O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
    assert_true(fd >= 0);
    snprintf(path, sizeof(path), "%s/web/secrets/nomad_token", w->home.dir.path);
    assert_int_equal(symlink(target, path), 0);
    snprintf(path, sizeof(path), "%s/web/secrets/.nomad_token.new", w->home.dir.path);
    assert_int_equal(symlink(target, path), 0);
    assert_int_equal(put(w, &by_default, "one", false), 0);
    check_file(w, "web/secrets/nomad_token", "one", 0600);
    struct stat st;
    assert_int_equal(stat(target, &st), 0);
    assert_int_equal(st.st_size, 0);
    assert_int_equal(unlink(target), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_identities_exposed_to_the_task_are_requested),
        cmocka_unit_test(identities_that_the_agent_uses_are_requested_too),
        cmocka_unit_test(a_token_is_renewed_when_half_of_its_life_is_over),
        cmocka_unit_test(tokens_are_in_the_environment),
        cmocka_unit_test_setup_teardown(tokens_are_in_files_of_the_tasks_alone, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_token_follows_no_link, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
