// SPDX-License-Identifier: Apache-2.0
/* Tests who may use an image when dockerd gives unusual responses, and who pulls it. */
#include <errno.h>
#include <ftw.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>

#include "drivers/docker/dial.h"
#include "drivers/docker/image_access.h"
#include "drivers/docker/image_digest.h"
#include "drivers/docker/image_lock.h"
#include "drivers/docker/tidy.h"
#include "model/json.h"
#include "tests/unit/cmocka_all.h"

/* dockerd's responses for one image and for the image list. NULL stands for an internal error. */
static struct engine fake_engine = {.socket = "/run/docker.sock"};
static const char *one_image, *all_images, *containers;
static int requests, failing_request, deletions; /* The requests are counted from 1. */

__typeof__(engine_open) __wrap_engine_open;
int __wrap_engine_open(struct engine *e, const struct engine_request *q, struct engine_stream *ret,
                       struct err *err)
{
    const char *text = ++requests == failing_request         ? NULL
                       : has_prefix(q->path, "/containers/") ? containers
                       : streq(q->path, "/images/json")      ? all_images
                                                             : one_image;
    *ret = (struct engine_stream){.fd = -1, .left = str_of(nonull(text))};
    return text ? 200 : 500;
}

/* Delivers one byte at a time. */
__typeof__(engine_read) __wrap_engine_read;
int __wrap_engine_read(struct engine *e, struct engine_stream *s, struct str *ret)
{
    if (!s->left.n)
        return 0;
    *ret = str_n(s->left.p++, 1);
    s->left.n--;
    return 1;
}

/* Leaves the announcement of a pull whose process has died. */
static int set_up(void **state)
{
    char *dir = strdup("/tmp/nomad-image-access-XXXXXX");
    *state = dir;
    assert_non_null(mkdtemp(dir));
    one_image = NULL;
    all_images = "[{\"Id\":\"sha256:old\"}]";
    return close(image_access_announce(&fake_engine, dir, "private:1", NULL));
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
    assert_int_equal(image_access_check(&fake_engine, *state, "sha256:new", "other", NULL), 0);
    assert_int_equal(image_access_check(&fake_engine, *state, "sha256:old", "other", NULL), 1);
}

static void an_announcement_stays_until_dockerd_answers(void **state)
{
    all_images = NULL;
    assert_int_equal(image_access_check(&fake_engine, *state, "sha256:old", "other", NULL), 1);
    one_image = "{\"Id\":\"sha256:new\"}";
    assert_int_equal(image_access_check(&fake_engine, *state, "sha256:new", "other", NULL), 0);
}

static void an_unknown_list_is_not_taken_for_an_empty_one(void **state)
{
    const char *list = take_ptr(all_images);
    assert_int_equal(close(image_access_announce(&fake_engine, *state, "private:2", NULL)), 0);
    all_images = list;
    assert_int_equal(image_access_check(&fake_engine, *state, "sha256:old", "other", NULL), 1);
    one_image = "{\"Id\":\"sha256:new\"}";
    assert_int_equal(image_access_check(&fake_engine, *state, "sha256:new", "other", NULL), 0);
}

static void the_metadata_of_an_image_affects_no_other(void **state)
{
    cleanup_buf struct buf huge = {0};
    buf_printf(&huge, "{\"Env\":[\"%*s\\\"]}\\\\\"],", 17 << 20, "");
    buf_addz(
        &huge,
        "\"Labels\":{\"Id\":\"sha256:built\"},\"Id\": \"sha256:new\",\"Parent\":\"sha256:built\"}");
    one_image = huge.p;
    all_images = "[{\"Id\":\"sha256:built\"},{\"Id\":\"sha256:new\"}]";
    assert_int_equal(image_access_check(&fake_engine, *state, "sha256:built", "other", NULL), 1);
    assert_int_equal(image_access_check(&fake_engine, *state, "sha256:new", "other", NULL), 0);
}

#define T(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

static void a_lock_is_removed_only_when_nobody_holds_it(void **state)
{
    struct stat st;
    cleanup_fd int held = image_lock_try(*state, "team/a:1", NULL),
                   released = image_lock_try(*state, "team+a:1", NULL);
    assert_true(held >= 0);
    assert_int_equal(flock(released, LOCK_UN), 0);
    image_locks_prune(*state);
    assert_int_equal(image_lock_try(*state, "team/a:1", NULL), -EAGAIN);
    assert_int_equal(fstat(released, &st), 0);
    assert_int_equal(st.st_nlink, 0);
}

/* ---- the collection of images ---- */

static const char *engine_socket = "/run/docker.sock";
static char last_path[128];

__typeof__(engine_get_json) __wrap_engine_get_json;
int __wrap_engine_get_json(struct engine *e, const char *path, struct arena *a, struct val *ret,
                           struct err *err)
{
    return ++requests == failing_request ? -EIO : val_from_json(a, str_of(one_image), ret, err);
}

__typeof__(engine_call) __wrap_engine_call;
int __wrap_engine_call(struct engine *e, const char *method, const char *path, struct str body,
                       struct buf *answer, struct err *err)
{
    deletions += streq(method, "DELETE");
    snprintf(last_path, sizeof(last_path), "%s", path);
    return 200;
}

/* Returns how many images a collection deletes if it has this record. */
static int collect(const char *base, const char *name, const char *id, int failing)
{
    cleanup_arena struct arena *a = arena_new(0);
    char *dir = arena_printf(a, "%s/records-XXXXXX", base);
    assert_non_null(mkdtemp(dir));
    if (id)
        image_downloaded_with_id(dir, name, id, NULL);
    else
        image_downloaded(dir, name);
    requests = deletions = 0;
    failing_request = failing;
    images_tidy(&(struct engine){.socket = engine_socket}, dir, base, -NSEC_HOUR);
    failing_request = 0;
    return deletions;
}

static void no_image_is_removed_after_a_check_has_failed(void **state)
{
    one_image = "{\"Id\":\"sha256:0f\",\"RepoTags\":[\"operators:1\"]}";
    containers = "[]";
    assert_int_equal(collect(*state, "app:1", "sha256:0f", 0), 1);
    for (int failing = 0; failing <= 4; failing++) {
        containers = "[]";
        assert_int_equal(collect(*state, "sha256:0f", NULL, failing), 0); /* It has a tag. */
        containers = "[{\"Id\":\"user\"}]";
        assert_int_equal(collect(*state, "app:1", "sha256:0f", failing), 0);
    }
    containers = "[]";
    assert_int_equal(collect(*state, "operators:1", "sha256:earlier", 1), 0);
}

/* podman would take the short name for the operator's. */
static void a_short_name_is_removed_by_the_name_that_was_pulled(void **state)
{
    const char *dockerd = engine_socket;
    engine_socket = DIAL_PODMAN "/run/podman.sock";
    containers = "[]";
    one_image = "{\"Id\":\"0f\",\"RepoTags\":[\"localhost/app:1\",\"example.com/app:1\"]}";
    assert_int_equal(collect(*state, "app:1", "0f", 0), 1);
    assert_string_equal(last_path, "/images/example.com/app:1");
    one_image = "{\"Id\":\"0f\",\"RepoTags\":[\"localhost/app:1\"]}";
    assert_int_equal(collect(*state, "app:1", "0f", 0), 0);
    engine_socket = dockerd;
}

/* ---- the digests of tags ---- */

static const char *known_path, *known_response; /* dockerd refuses all other requests. */

__typeof__(engine_request_json) __wrap_engine_request_json;
int __wrap_engine_request_json(struct engine *e, const struct engine_request *q, struct arena *a,
                               struct val *ret, struct err *err)
{
    if (streq(q->path, "/info"))
        return val_from_json(a,
                             str_of("{\"RegistryConfig\":{\"Mirrors\":[\"https://first.example/"
                                    "\",\"https://second.example:5000/\"]}}"),
                             ret, err);
    return streq(q->path, known_path) ? val_from_json(a, str_of(known_response), ret, err)
                                      : err_set(err, -ENOENT, "%s is unknown", q->path);
}

static int resolve(struct arena *a, const char *name, const char **ret, struct err *err)
{
    const struct digest_query q = {.e = &(struct engine){.socket = "/run/docker.sock"},
                                   .a = a,
                                   .image = &(struct image_ref){name}};
    return image_digest_resolve(&q, ret, err);
}

static void the_other_sources_are_asked_if_a_mirror_lacks_a_tag(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    const char *pinned;
    struct err err;
    known_path = "/distribution/registry-1.docker.io/team/app:1/json";
    known_response = "{\"Descriptor\":{\"digest\":\"sha256:0f\"}}";
    assert_int_equal(resolve(a, "docker.io/team/app:1", &pinned, &err), 0);
    assert_string_equal(pinned, "docker.io/team/app@sha256:0f");
    known_path = "/distribution/first.example/team/app:1/json";
    assert_int_equal(resolve(a, "docker.io/team/app:1", &pinned, &err), 0);
    known_path = "/distribution/second.example:5000/team/app:1/json";
    assert_int_equal(resolve(a, "docker.io/team/app:1", &pinned, &err), 0);
    assert_int_equal(resolve(a, "docker.io/team/app:2", &pinned, &err), -EIO);
    assert_string_equal(err.text, "/distribution/docker.io/team/app:2/json is unknown");
}

/* The digest becomes part of the request that pulls it, where it could name a tag. */
static void a_registry_cannot_answer_with_anything_but_a_digest(void **state)
{
    static const char *const texts[] = {"", "sha256:", ":0f", "sha256:0f&tag=1", "a&tag=b:0f"};
    cleanup_arena struct arena *a = arena_new(0);
    const char *pinned;
    known_path = "/distribution/example.com:5000/app:1/json";
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        known_response = arena_printf(a, "{\"Descriptor\":{\"digest\":\"%s\"}}", texts[i]);
        assert_int_equal(resolve(a, "example.com:5000/app:1", &pinned, &(struct err){0}), -EBADMSG);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_lock_is_removed_only_when_nobody_holds_it, set_up,
                                        tear_down),
        T(new_images_become_private_if_the_pulled_one_is_unknown),
        T(no_image_is_removed_after_a_check_has_failed),
        T(a_short_name_is_removed_by_the_name_that_was_pulled),
        cmocka_unit_test(the_other_sources_are_asked_if_a_mirror_lacks_a_tag),
        cmocka_unit_test(a_registry_cannot_answer_with_anything_but_a_digest),
        T(an_unknown_list_is_not_taken_for_an_empty_one),
        T(the_metadata_of_an_image_affects_no_other),
        T(an_announcement_stays_until_dockerd_answers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
