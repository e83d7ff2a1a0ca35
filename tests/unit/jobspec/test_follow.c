// SPDX-License-Identifier: Apache-2.0
#include <errno.h>

#include "jobspec/follow.h"
#include "jobspec/jobspec.h"
#include "model/release.h"
#include "tests/unit/cmocka_all.h"

struct world {
    struct arena *a;
    struct smap values;
    uint64_t changed, index; /* the modify index of all values, and the state's index */
};

static int begin(void **state)
{
    static struct world w;
    w = (struct world){.a = arena_new(0), .changed = 5, .index = 10};
    *state = &w;
    return smap_set(w.a, &w.values, "app/version", "1.2") |
           smap_set(w.a, &w.values, "app/name", "web");
}

static int end(void **state)
{
    arena_free(((struct world *)*state)->a);
    return 0;
}

static const char *find(void *ctx, struct arena *a unused_arg, const char *path,
                        const char *hidden unused_arg, uint64_t *ret_index,
                        const char **ret_why unused_arg)
{
    const struct world *w = ctx;
    *ret_index = w->changed;
    return smap_get(&w->values, path);
}

static const char *unreadable(void *ctx unused_arg, struct arena *a unused_arg,
                              const char *path unused_arg)
{
    return NULL;
}

static struct follow_values values(struct world *w)
{
    return (struct follow_values){find, unreadable, w, w->index};
}

static struct job *job_of(struct world *w, const char *image, const char *source)
{
    const char *text =
        arena_printf(w->a,
                     "job \"j\" {\ngroup \"g\" {\ntask \"t\" {\ndriver = \"docker\"\n"
                     "config { image = \"%s\" }\n"
                     "env { X = \"{{ app/version }}\" }\n"
                     "artifact { source = \"%s\" }\n}\n}\n}",
                     image, source);
    const struct hcl_options o = {0};
    struct job *j;
    struct err err;
    assert_int_equal(jobspec_parse_hcl(w->a, "j.hcl", str_of(text), &o, &j, &err), 0);
    return j;
}

static struct task *task_of(const struct job *j)
{
    return ((struct task_group *)j->task_groups.items[0])->tasks.items[0];
}

static const char *image_of(const struct job *j)
{
    return val_get(task_of(j)->config, str_of("image"))->s.p;
}

static const char *source_of(const struct job *j)
{
    return ((struct artifact *)task_of(j)->artifacts.items[0])->source;
}

static struct job *settled(struct world *w, const char *image, const char *source)
{
    struct job *j = job_of(w, image, source);
    const struct follow_values v = values(w);
    struct strs errors = {0};
    assert_int_equal(follow_resolve(w->a, j, &v, &errors), 0);
    assert_int_equal(errors.n, 0);
    return j;
}

static struct job *looked_at(struct world *w, const struct job *j)
{
    const struct follow_values v = values(w);
    struct job *fresh;
    assert_int_equal(follow_refresh(w->a, j, &v, &fresh), 0);
    return fresh;
}

static void change(struct world *w, const char *version)
{
    smap_set(w->a, &w->values, "app/version", version);
    w->changed = w->index + 1;
    w->index += 2;
}

static void a_registered_job_has_the_values(void **state)
{
    struct world *w = *state;
    struct job *j = settled(w, "{{app/name}}:{{ app/version }}", "http://h/{{ app/version }}/x");
    assert_string_equal(image_of(j), "web:1.2");
    assert_string_equal(source_of(j), "http://h/1.2/x");
    assert_string_equal(smap_get(&task_of(j)->env, "X"), "{{ app/version }}");
    assert_int_equal(j->follows.n, 2);
    assert_int_equal(j->follows_index, 10);
}

/* Otherwise whoever writes one variable would make the leader read any other. */
static void a_value_cannot_name_another_variable(void **state)
{
    struct world *w = *state;
    const struct job *stored = settled(w, "web:1", "http://h/{{ app/version }}");
    change(w, "{{app/name}}");
    assert_null(looked_at(w, stored));

    struct job *j = job_of(w, "web:1", "http://h/{{ app/version }}");
    const struct follow_values v = values(w);
    struct strs errors = {0};
    assert_int_equal(follow_resolve(w->a, j, &v, &errors), 0);
    assert_int_equal(errors.n, 1);
    assert_non_null(strstr(errors.items[0], "may not name another variable"));

    struct job *older = job_of(w, "web:1", "http://h/{{app/name}}");
    older->follows = stored->follows;
    assert_null(looked_at(w, older));
}

static void a_missing_value_is_named(void **state)
{
    struct world *w = *state;
    struct job *j = job_of(w, "web:{{ app/versoin }}", "http://h/x");
    const struct follow_values v = values(w);
    struct strs errors = {0};
    assert_int_equal(follow_resolve(w->a, j, &v, &errors), 0);
    assert_int_equal(errors.n, 1);
    assert_string_equal(errors.items[0],
                        "task \"g/t\": image: there is no variable \"app/versoin\"");
}

static void a_change_makes_a_new_version_once(void **state)
{
    struct world *w = *state;
    struct job *j = settled(w, "web:{{ app/version }}", "http://h/x");
    assert_null(looked_at(w, j));
    change(w, "1.3");
    struct job *fresh = looked_at(w, j);
    assert_non_null(fresh);
    assert_string_equal(image_of(fresh), "web:1.3");
    assert_string_equal(image_of(j), "web:1.2");
    assert_null(looked_at(w, fresh));
}

static void a_value_that_has_gone_stays(void **state)
{
    struct world *w = *state;
    struct job *j = settled(w, "web:{{ app/version }}", "http://h/x");
    w->values = (struct smap){0};
    w->changed = 11;
    assert_null(looked_at(w, j));
}

/* A reverted version stays until the next change. A job with a literal image follows nothing. */
static void an_older_version_stays_and_a_plain_text_follows_nothing(void **state)
{
    struct world *w = *state;
    struct job *j = settled(w, "web:{{ app/version }}", "http://h/x");
    struct strs errors = {0};
    change(w, "1.3");
    struct follow_values v = values(w);
    assert_int_equal(follow_resolve(w->a, j, &v, &errors), 0); /* reverted to */
    assert_string_equal(image_of(j), "web:1.2");
    assert_null(looked_at(w, j));
    change(w, "1.4");
    assert_string_equal(image_of(looked_at(w, j)), "web:1.4");

    struct job *other = job_of(w, "api:1.2", "http://h/x");
    other->follows = j->follows;
    assert_int_equal(follow_resolve(w->a, other, &v, &errors), 0);
    assert_int_equal(other->follows.n, 0);
}

/* Returns the first version after the second has been reverted, as auto_revert does it. */
static struct job *reverted_from(struct world *w, const char *version)
{
    struct job *good = settled(w, "web:{{ app/version }}", "http://h/a");
    change(w, version);
    const struct job *bad = looked_at(w, good);
    assert_int_equal(job_note_reverted_releases(w->a, good, bad, NULL), 0);
    good->follows_index = bad->follows_index;
    return good;
}

static void a_reverted_release_returns_only_after_another(void **state)
{
    struct world *w = *state;
    const struct job *j = reverted_from(w, "2");
    change(w, "2"); /* Another item of the variable has changed. */
    assert_null(looked_at(w, j));
    change(w, "1.2");
    j = looked_at(w, j);
    assert_string_equal(image_of(j), "web:1.2");
    assert_null(looked_at(w, j));
    change(w, "2");
    assert_string_equal(image_of(looked_at(w, j)), "web:2");
}

static void a_change_of_another_artifact_does_not_bring_a_reverted_image_back(void **state)
{
    struct world *w = *state;
    struct job *j = settled(w, "web:{{ app/version }}", "http://h/{{ app/name }}");
    change(w, "2");
    assert_int_equal(job_note_reverted_releases(w->a, j, looked_at(w, j), NULL), 0);
    smap_set(w->a, &w->values, "app/name", "other");
    change(w, "2");
    j = looked_at(w, j);
    assert_string_equal(source_of(j), "http://h/other");
    assert_string_equal(image_of(j), "web:1.2");
    change(w, "2");
    assert_null(looked_at(w, j));
}

static void a_version_that_follows_nothing_leaves_the_memory_of_a_revert(void **state)
{
    struct world *w = *state;
    struct job *j = reverted_from(w, "2");
    assert_int_equal(job_note_reverted_releases(w->a, j, settled(w, "web:9", "http://h/a"), NULL),
                     0);
    change(w, "2");
    assert_null(looked_at(w, j));
}

static void a_revert_of_the_reverted_version_changes_nothing(void **state)
{
    struct world *w = *state;
    struct job *stable = settled(w, "web:{{ app/version }}", "http://h/a");
    const struct job *j = reverted_from(w, "2");
    assert_int_equal(job_note_reverted_releases(w->a, stable, j, NULL), 0);
    assert_true(model_equal(&job_schema, stable, j, false));
}

static void going_forward_again_does_not_ban_the_good_release(void **state)
{
    struct world *w = *state;
    const struct job *j = reverted_from(w, "2");
    struct job *again = settled(w, "web:{{ app/version }}", "http://h/a");
    const struct follow_values v = values(w);
    assert_int_equal(follow_note_revert(w->a, again, j, &v), 0);
    change(w, "1.2");
    assert_string_equal(image_of(looked_at(w, again)), "web:1.2");
}

static void options_and_headers_follow_like_the_source(void **state)
{
    struct world *w = *state;
    struct job *j = job_of(w, "web:1", "http://h/x");
    struct artifact *x = task_of(j)->artifacts.items[0];
    const struct follow_values v = values(w);
    struct strs errors = {0};
    smap_set(w->a, &x->headers, "X-Version", "{{ app/version }}");
    assert_true(follow_reads_variables(j));
    smap_set(w->a, &x->options, "checksum", "file:http://h/{{ app/version }}/SUMS");
    assert_int_equal(follow_resolve(w->a, j, &v, &errors), 0);
    assert_int_equal(errors.n, 0);
    assert_string_equal(smap_get(&x->options, "checksum"), "file:http://h/1.2/SUMS");
    change(w, "1.3");
    const struct artifact *fresh = task_of(looked_at(w, j))->artifacts.items[0];
    assert_string_equal(smap_get(&fresh->options, "checksum"), "file:http://h/1.3/SUMS");
    assert_string_equal(smap_get(&fresh->headers, "X-Version"), "1.3");
    assert_string_equal(smap_get(&x->headers, "X-Version"), "1.2");
}

static int count_path(void *ctx, const char *path unused_arg, const char *hidden unused_arg)
{
    ++*(int *)ctx;
    return 0;
}

static void a_header_is_checked_whatever_its_name_and_may_have_literal_braces(void **state)
{
    struct world *w = *state;
    struct job *j = job_of(w, "web:1", "http://h/x");
    struct artifact *x = task_of(j)->artifacts.items[0];
    const struct follow_values v = values(w);
    struct strs errors = {0};
    int paths = 0;
    smap_set(w->a, &x->headers, "X except", "{{ app/name }}");
    smap_set(w->a, &x->headers, "X-Template", "{{ .Name }}");
    assert_int_equal(follow_resolve(w->a, j, &v, &errors), 0);
    assert_int_equal(errors.n, 0);
    assert_string_equal(smap_get(&x->headers, "X-Template"), "{{ .Name }}");
    assert_int_equal(follow_each_new_path(w->a, j, NULL, count_path, &paths), 0);
    assert_int_equal(paths, 1);
    smap_set(w->a, &x->headers, "X-Template", "{{ app/unreadable }}");
    assert_int_equal(follow_resolve(w->a, j, &v, &errors), 0);
    assert_int_equal(errors.n, 1);
    smap_set(w->a, &x->headers, "X-Template", "plain");
    errors.n = 0;
    smap_set(w->a, &x->options, "checksum", "sha256:{{ app/missing }}");
    assert_int_equal(follow_resolve(w->a, j, &v, &errors), 0);
    assert_int_equal(errors.n, 1);
    assert_int_equal(follow_check_checksums(j, NULL), -EINVAL);
}

#define T(f) cmocka_unit_test_setup_teardown(f, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(a_registered_job_has_the_values),
        T(a_value_cannot_name_another_variable),
        T(a_missing_value_is_named),
        T(options_and_headers_follow_like_the_source),
        T(a_header_is_checked_whatever_its_name_and_may_have_literal_braces),
        T(a_change_makes_a_new_version_once),
        T(a_value_that_has_gone_stays),
        T(a_reverted_release_returns_only_after_another),
        T(a_change_of_another_artifact_does_not_bring_a_reverted_image_back),
        T(a_version_that_follows_nothing_leaves_the_memory_of_a_revert),
        T(a_revert_of_the_reverted_version_changes_nothing),
        T(going_forward_again_does_not_ban_the_good_release),
        T(an_older_version_stays_and_a_plain_text_follows_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
