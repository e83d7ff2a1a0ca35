// SPDX-License-Identifier: Apache-2.0
/* A private image stays private when dockerd answers with an internal error. */
#include <ftw.h>
#include <stdio.h>

#include "drivers/docker/image_access.h"
#include "tests/unit/cmocka_all.h"

/* What dockerd says about one image and about all. NULL stands for an internal error. */
static const char *one_image, *all_images;

__typeof__(engine_call) __wrap_engine_call;
int __wrap_engine_call(struct engine *e, const char *method, const char *path, struct str body,
                       struct buf *answer, struct err *err)
{
    const char *text = streq(path, "/images/json") ? all_images : one_image;
    buf_addz(answer, nonull(text));
    return text ? 200 : 500;
}

/* Leaves the announcement of a pull whose process has died. */
static int set_up(void **state)
{
    char *dir = strdup("/tmp/nomad-image-access-XXXXXX");
    *state = dir;
    assert_non_null(mkdtemp(dir));
    one_image = NULL;
    all_images = "[{\"Id\":\"sha256:old\"}]";
    return close(image_access_announce(NULL, dir, "private:1", NULL));
}

static int remove_entry(const char *path, const struct stat *st, int type, struct FTW *at)
{
    return remove(path);
}

static int tear_down(void **state)
{
    cleanup_free char *dir = *state;
    return nftw(dir, remove_entry, 4, FTW_DEPTH | FTW_PHYS);
}

static void new_images_become_private_if_the_pulled_one_is_unknown(void **state)
{
    all_images = "[{\"Id\":\"sha256:old\"},{\"Id\":\"sha256:new\"}]";
    assert_int_equal(image_access_check(NULL, *state, "sha256:new", "other", NULL), 0);
    assert_int_equal(image_access_check(NULL, *state, "sha256:old", "other", NULL), 1);
}

static void an_announcement_stays_until_dockerd_answers(void **state)
{
    all_images = NULL;
    assert_int_equal(image_access_check(NULL, *state, "sha256:old", "other", NULL), 1);
    one_image = "{\"Id\":\"sha256:new\"}";
    assert_int_equal(image_access_check(NULL, *state, "sha256:new", "other", NULL), 0);
}

#define T(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(new_images_become_private_if_the_pulled_one_is_unknown),
        T(an_announcement_stays_until_dockerd_answers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
