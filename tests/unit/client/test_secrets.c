// SPDX-License-Identifier: Apache-2.0
/* Tests the storage of task secrets, in a temporary directory instead of a tmpfs. tests/cluster
 * covers the mounts. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

#include "client/env/secrets.h"
#include "client/files/alloc_files.h"
#include "drivers/secrets_tree.h"
#include "tests/unit/cmocka_all.h"

struct world {
    char base[40];
    struct alloc_dir dir;
    struct user_ids user;
};

static int begin(void **state)
{
    static struct world w;
    const struct uuid id = {{7, 1}};
    char path[60];
    w = (struct world){.base = "/tmp/test-secrets-XXXXXX",
                       .user = {.uid = geteuid(), .gid = getegid()}};
    if (!mkdtemp(w.base))
        return -1;
    snprintf(path, sizeof(path), "%s/" SECRETS_TREES, w.base);
    *state = &w;
    return mkdir(path, 0711) < 0
               ? -1
               : alloc_dir_of(w.base, w.base, &id, &w.dir) || alloc_dir_make(&w.dir, NULL) ||
                     alloc_dir_make_task(&w.dir, "web", 0, 0, NULL);
}

static int end(void **state)
{
    struct world *w = *state;
    char command[80];
    alloc_dir_free(&w->dir);
    snprintf(command, sizeof(command), "rm -rf %s", w->base);
    return system(command);
}

/* Returns the mode of the file at the path, without following a symbolic link. */
static mode_t mode_at(const char *top, const char *rel)
{
    char path[PATH_MAX];
    struct stat st;
    snprintf(path, sizeof(path), "%s/%s", top, rel);
    return lstat(path, &st) < 0 ? 0 : st.st_mode;
}

static void put(const struct alloc_dir *d, const char *rel)
{
    cleanup_fd int fd = alloc_dir_open(d, rel, O_WRONLY | O_CREAT, 0600, NULL);
    assert_true(fd >= 0);
}

static void link_web(const struct world *w)
{
    assert_int_equal(secrets_link(&w->dir, "web", &w->user, false, NULL), 0);
}

static void the_path_of_secrets_is_known(void **state unused_arg)
{
    assert_int_equal(secrets_prefix_length("web/secrets"), 11);
    assert_int_equal(secrets_prefix_length("web//secrets/a/b"), 12);
    assert_int_equal(secrets_prefix_length("web/secrets.old"), 0);
    assert_int_equal(secrets_prefix_length("web/secret"), 0);
    assert_int_equal(secrets_prefix_length("web/local/secrets"), 0);
    assert_int_equal(secrets_prefix_length("secrets"), 0);
    assert_int_equal(secrets_prefix_length("/secrets"), 0);
    assert_int_equal(secrets_prefix_length(""), 0);
}

static void secrets_are_in_the_tree_and_nowhere_else(void **state)
{
    struct world *w = *state;
    link_web(w);
    assert_int_equal(mode_at(w->dir.secrets, "web/secrets"), S_IFDIR | 0700);
    assert_int_equal(mode_at(w->dir.secrets, "web"), S_IFDIR | 0711);
    assert_true(S_ISLNK(mode_at(w->dir.path, "web/secrets")));
    put(&w->dir, "web/secrets/key");
    assert_int_equal(alloc_dir_make_path(&w->dir, "web/secrets/a/b", NULL), 0);
    assert_true(S_ISREG(mode_at(w->dir.secrets, "web/secrets/key")));
    assert_true(S_ISREG(mode_at(w->dir.path, "web/secrets/key"))); /* through the link */
    assert_true(S_ISDIR(mode_at(w->dir.secrets, "web/secrets/a/b")));
    assert_string_equal(secrets_base_dir(&w->dir, "web/secrets"), w->dir.secrets);
    assert_string_equal(secrets_base_dir(&w->dir, "web/local"), w->dir.path);
    link_web(w); /* the next attempt */
    assert_true(S_ISREG(mode_at(w->dir.secrets, "web/secrets/key")));
    assert_int_equal(alloc_dir_destroy(&w->dir, NULL), 0);
    assert_int_equal(mode_at(w->dir.secrets, "") | mode_at(w->dir.path, ""), 0);
}

static void who_is_inside_a_container_may_do_as_he_likes_and_others_do_not_get_there(void **state)
{
    struct world *w = *state;
    assert_int_equal(secrets_link(&w->dir, "web", &w->user, true, NULL), 0);
    assert_int_equal(mode_at(w->dir.secrets, "web/secrets"), S_IFDIR | 0777);
    assert_int_equal(mode_at(w->dir.secrets, "web"), S_IFDIR | 0700);
}

/* The secrets belong to a task that an earlier agent started. */
static void what_is_on_disk_stays_there(void **state)
{
    struct world *w = *state;
    put(&w->dir, "web/secrets/old");
    link_web(w);
    put(&w->dir, "web/secrets/new");
    assert_true(S_ISREG(mode_at(w->dir.path, "web/secrets/old")));
    assert_true(S_ISREG(mode_at(w->dir.path, "web/secrets/new")));
    assert_int_equal(mode_at(w->dir.secrets, "web"), 0);
}

/* The task owns the directory, and the agent writes to it as root. */
static void a_link_of_the_tasks_leads_nobody_astray(void **state)
{
    struct world *w = *state;
    char path[PATH_MAX];
    link_web(w);
    snprintf(path, sizeof(path), "%s/web/secrets", w->dir.path);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(symlink(w->base, path), 0);
    put(&w->dir, "web/secrets/key");
    assert_int_equal(mode_at(w->base, "key"), 0);
    assert_true(S_ISREG(mode_at(w->dir.secrets, "web/secrets/key")));
    link_web(w);
    assert_true(S_ISREG(mode_at(w->dir.path, "web/secrets/key")));
}

/* Each attempt has its own memory limit, but the files of earlier attempts remain. */
static void what_attempts_leave_is_limited(void **state)
{
    struct world *w = *state;
    static const char text[700 << 10];
    assert_false(secrets_exceed(&w->dir, "web", 1, 0)); /* none yet */
    link_web(w);
    for (int i = 0; i < 2; i++) {
        assert_false(secrets_exceed(&w->dir, "web", 1, 0));
        cleanup_fd int fd = alloc_dir_open(&w->dir, i ? "web/secrets/b" : "web/secrets/a",
                                           O_WRONLY | O_CREAT, 0600, NULL);
        assert_int_equal(write(fd, text, sizeof(text)), sizeof(text));
    }
    assert_true(secrets_exceed(&w->dir, "web", 1, 0));
    assert_false(secrets_exceed(&w->dir, "web", 2, 0));
    assert_true(secrets_exceed(&w->dir, "web", 2, 1 << 20));
}

/* After a reboot, where nothing can be mounted any more. */
static void without_memory_the_link_becomes_a_directory(void **state)
{
    struct world *w = *state;
    char command[200];
    link_web(w);
    snprintf(command, sizeof(command), "rm -r %s", w->dir.secrets);
    assert_int_equal(system(command), 0);
    assert_int_equal(alloc_dir_make_task(&w->dir, "web", 0, 0, NULL), 0);
    assert_int_equal(mode_at(w->dir.path, "web/secrets"), S_IFDIR | 0700);
    put(&w->dir, "web/secrets/key");
}

static void they_are_not_shown_but_are_a_directory(void **state)
{
    struct world *w = *state;
    cleanup_arena struct arena *a = arena_new(0);
    struct objs list;
    struct err err;
    int64_t size;
    link_web(w);
    put(&w->dir, "web/secrets/key");
    assert_int_equal(alloc_files_open(&w->dir, "web/secrets/key", &size, &err), -EPERM);
    assert_int_equal(alloc_files_list(&w->dir, a, "web/secrets", &list, &err), -EPERM);
    assert_int_equal(alloc_files_list(&w->dir, a, "/web/", &list, &err), 0);
    assert_int_equal(list.n, 3);
    assert_string_equal(((struct file_info *)list.items[1])->name, "secrets");
    assert_string_equal(((struct file_info *)list.items[1])->file_mode, "drwx------");
}

#define T(f) cmocka_unit_test_setup_teardown(f, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_path_of_secrets_is_known),
        T(secrets_are_in_the_tree_and_nowhere_else),
        T(who_is_inside_a_container_may_do_as_he_likes_and_others_do_not_get_there),
        T(what_is_on_disk_stays_there),
        T(a_link_of_the_tasks_leads_nobody_astray),
        T(what_attempts_leave_is_limited),
        T(without_memory_the_link_becomes_a_directory),
        T(they_are_not_shown_but_are_a_directory),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
