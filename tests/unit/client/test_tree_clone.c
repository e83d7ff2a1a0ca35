// SPDX-License-Identifier: Apache-2.0
/* Copies of trees, on any file system: FICLONE is replaced by a plain copy. */
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <signal.h>
#include <stdio.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include "client/volume/tool.h"
#include "client/volume/tree_clone.h"
#include "tests/unit/cmocka_all.h"

static const char *at_first_file; /* A script that runs in the middle of the copy. */

static void shell(const char *script)
{
    struct err err = {0};
    if (tool_run((const char *const[]){"bash", "-ec", script, NULL}, &err) < 0)
        fail_msg("%s: %s", script, err.text);
}

int __wrap_ioctl(int fd, unsigned long request, int from);
int __wrap_ioctl(int fd, unsigned long request, int from)
{
    if (at_first_file)
        shell(take_ptr(at_first_file));
    return request == FICLONE && sendfile(fd, from, NULL, 1 << 20) >= 0 ? 0 : -1;
}

static int set_up(void **state)
{
    char dir[] = "/var/tmp/nomad-clone-XXXXXX";
    assert_non_null(mkdtemp(dir));
    assert_int_equal(chdir(dir), 0);
    *state = strdup(dir);
    shell("mkdir from to");
    return 0;
}

static int tear_down(void **state)
{
    cleanup_free char *dir = *state;
    return tool_run((const char *const[]){"rm", "-rf", dir, NULL}, NULL);
}

#define SAME_ATTRIBUTES                                                                            \
    "list() { find $1 -printf '%P %y %m %U %G %n %T@ %l\\n' | sort; };"                            \
    "diff <(list from) <(list to)"

static void a_copy_has_the_same_files_and_attributes(void **state)
{
    char value[8] = "";
    shell("cd from; mkdir -p a/b c; echo data >a/b/f; ln a/b/f c/g; ln a/b/f h; mkfifo a/pipe;"
          "ln -s /etc c/link; ln -P c/link link; [ $UID != 0 ] || chown -hR 12:34 .;"
          "chmod 6751 h; chmod 3770 a .; touch -h -d 2001-02-03 a/b c/link .");
    assert_int_equal(setxattr("from/h", "user.key", "value", 5, 0), 0);
    assert_int_equal(tree_clone("from", "to", NULL), 0);
    shell(SAME_ATTRIBUTES "; cmp from/h to/c/g");
    assert_int_equal(getxattr("to/a/b/f", "user.key", value, sizeof(value)), 5);
    assert_string_equal(value, "value");
}

static void paths_may_have_any_length(void **state)
{
    shell("cd from; n=$(printf %0250d 0); for i in {1..40}; do mkdir -p a$i/b $n z$i; cd $n; done; "
          ">f; ln f g");
    assert_int_equal(tree_clone("from", "to", NULL), 0);
    shell(SAME_ATTRIBUTES);
}

static void a_directory_that_becomes_a_link_leads_nowhere(void **state)
{
    shell("mkdir -p from/p/d other/d; touch from/p/{1,2}; echo secret | tee other/{1,2,d/3}");
    at_first_file = "mv from/p from/old; ln -s ../other from/p";
    assert_int_equal(tree_clone("from", "to", NULL), -ESTALE);
    shell("test -e to/p/2; ! grep -r secret to");
}

static void a_lease_is_not_waited_for(void **state)
{
    struct err err;
    signal(SIGIO, SIG_IGN);
    cleanup_fd int fd = open("from/held", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    assert_int_equal(fcntl(fd, F_SETLEASE, F_WRLCK), 0);
    assert_int_equal(tree_clone("from", "to", &err), -EWOULDBLOCK);
    assert_non_null(strstr(err.text, "cannot copy \"held\""));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(a_copy_has_the_same_files_and_attributes),
        TEST(paths_may_have_any_length),
        TEST(a_directory_that_becomes_a_link_leads_nowhere),
        TEST(a_lease_is_not_waited_for),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
