// SPDX-License-Identifier: Apache-2.0
/* Tests templates without a running task: their environment variables, when they are rendered,
 * their change actions, and shared watches. */
#include "tests/unit/cmocka_all.h"

#include <errno.h>
#include <signal.h>

#include "client/template/changes.h"
#include "client/template/env_file.h"
#include "client/template/keys.h"
#include "client/template/restart_slot.h"
#include "tests/unit/repeat.h"

/* ---- variables ---- */

static const struct {
    const char *line, *name, *value; /* A NULL value means that the line is rejected. */
} lines[] = {
    {"A=1", "A", "1"},
    {" A = 1 ", "A", "1"},
    {"export A=b c", "A", "b c"},
    {"export =1", "export", "1"},
    {"A=", "A", ""},
    {"A=b # comment", "A", "b"},
    {"A=b#c", "A", "b"},
    {"A=\"b # c\" # d", "A", "b # c"},
    {"A=\"b \" # d", "A", "b "},
    {"A='b\\n\"c'", "A", "b\\n\"c"},
    {"A=x\"y\"'z'", "A", "xyz"},
    {"A=\"\\\"\\\\\\/\\b\\f\\r\\n\\t\"", "A", "\"\\/\b\f\r\n\t"},
    {"A=\"\\u00e9 \\ud83d\\ude00 \\ud83d\\u0041\"", "A", "é 😀 \xef\xbf\xbd"},
    {"A=é", "A", "é"},
    {"_a.b/C9=1=2", "_a.b/C9", "1=2"},
    {"A=$B\r", "A", "$B"},
    {"A", "A", NULL},
    {"=1", "A", NULL},
    {"9A=1", "A", NULL},
    {"A-B=1", "A", NULL},
    {"A=a\tb", "A", NULL},
    {"A=\"b", "A", NULL},
    {"A='b", "A", NULL},
    {"A=\"b\\\"", "A", NULL},
    {"A=\"\\x\"", "A", NULL},
    {"A=\"\\u12\"", "A", NULL},
    {"A=\"a\\u0000b\"", "A", NULL},
    {"A=\"\\ud83d\"", "A", NULL},
};

static void variables_are_read_by_the_rules_of_go_envparse(void **state)
{
    for (size_t i = 0; i < ARRAY_LEN(lines); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct smap m = {0};
        struct err err = {0};
        int r = env_file_parse(a, str_of(lines[i].line), &m, &err);
        if (r != (lines[i].value ? 0 : -EINVAL))
            fail_msg("%s: %d %s", lines[i].line, r, err.text);
        if (lines[i].value)
            assert_string_equal(nonull(smap_get(&m, lines[i].name)), lines[i].value);
        assert_int_equal(m.n, lines[i].value != NULL);
    }
}

static void the_last_of_equal_names_counts_and_errors_name_the_line(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct smap m = {0};
    struct err err = {0};
    assert_int_equal(env_file_parse(a, str_of("# x\n\nA=1\nB=2\nA=3"), &m, &err), 0);
    assert_int_equal(m.n, 2);
    assert_string_equal(smap_get(&m, "A"), "3");
    assert_int_equal(env_file_parse(a, str_of("A=1\nsecret"), &m, &err), -EINVAL);
    assert_string_equal(err.text, "line 2: there is no \"=\"");
}

/* ---- timing and change modes ---- */

static void changes_within_moments_are_one(void **state)
{
    const struct wait_limits none = {0},
                             node = {{2 * NSEC_SEC, 9 * NSEC_SEC}, {3 * NSEC_SEC, 5 * NSEC_SEC}};
    struct wait_config own = {NSEC_SEC, NSEC_MIN};
    const struct template plain = {.dest = "x"}, waits = {.dest = "y", .wait = &own};
    struct wait_config w = changes_wait(&plain, &none);
    assert_true(w.min > 0 && w.min < NSEC_SEC && w.max <= NSEC_SEC);
    assert_int_equal(changes_due(&w, 100, 100), 100 + w.min);
    assert_int_equal(changes_due(&w, 100, 100 + NSEC_MIN), 100 + w.max);
    w = changes_wait(&plain, &node);
    assert_true(w.min == 2 * NSEC_SEC && w.max == 9 * NSEC_SEC);
    w = changes_wait(&waits, &none);
    assert_true(w.min == NSEC_SEC && w.max == NSEC_MIN);
    w = changes_wait(&waits, &node); /* within the bounds */
    assert_true(w.min == 3 * NSEC_SEC && w.max == 5 * NSEC_SEC);
}

static void a_restart_is_all_of_it_and_the_longest_splay_counts(void **state)
{
    struct change_plan p = {0};
    changes_add(&p, &(struct template){.change_mode = "noop", .splay = NSEC_HOUR});
    assert_false(changes_need_notice(&p));
    assert_int_equal(p.splay, 0);
    changes_add(&p, &(struct template){.change_mode = "signal", .change_signal = "SIGHUP"});
    changes_add(&p, &(struct template){.change_mode = "signal", .change_signal = "SIGHUP"});
    assert_true(p.signals == UINT64_C(1) << (SIGHUP - 1) && !p.restart);
    changes_add(&p, &(struct template){.change_mode = "signal", .change_signal = "64"});
    assert_true(p.signals >> 63);
    changes_add(&p, &(struct template){.change_mode = "script", .splay = NSEC_SEC});
    changes_add(&p, &(struct template){.change_mode = "restart", .splay = 5});
    assert_true(p.restart && p.scripts && p.splay == NSEC_SEC);
}

static void a_task_that_hears_of_any_change_at_once_does_not_wait_for_its_turn(void **state)
{
    struct change_plan p = {0};
    changes_add(&p, &(struct template){.change_mode = "noop"});
    assert_false(changes_need_slot(&p));
    changes_add(&p, &(struct template){.change_mode = "restart", .rolling = true});
    assert_true(changes_need_slot(&p));
    changes_add(&p, &(struct template){.change_mode = "script"});
    assert_false(changes_need_slot(&p));
}

/* The rows follow one allocation from its first change through two agent restarts. */
static void a_restart_slot_is_requested_used_once_and_released(void **state)
{
    const struct {
        struct restart_slot_state own;
        struct restart_slot_inputs facts;
        enum restart_slot_action step;
    } rows[] = {
        {{0}, {.healthy = true}, RESTART_SLOT_NO_ACTION},
        {{0}, {.wanted = true}, RESTART_SLOT_REQUEST},
        {{.request = 5}, {.wanted = true}, RESTART_SLOT_NO_ACTION},
        {{.request = 5},
         {.wanted = true, .granted = 4},
         RESTART_SLOT_NO_ACTION}, /* that was another change */
        {{.request = 5}, {.wanted = true, .granted = 5}, RESTART_SLOT_USE},
        {{.request = 5, .used = true},
         {.is_notifying = true, .granted = 5, .healthy = true},
         RESTART_SLOT_NO_ACTION},
        {{.request = 5, .used = true}, {.granted = 5}, RESTART_SLOT_NO_ACTION},
        {{.request = 5, .used = true}, {.wanted = true, .granted = 5}, RESTART_SLOT_REQUEST},
        {{.request = 5, .used = true}, {.granted = 5, .healthy = true}, RESTART_SLOT_RELEASE},
        {{.request = 5}, {0}, RESTART_SLOT_RELEASE}, /* the value has changed back */
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++)
        assert_int_equal(restart_slot_decide(&rows[i].own, &rows[i].facts), rows[i].step);
}

/* ---- keys ---- */

static struct template_watch *watched;
static int begun, ended;

static void scope(const struct template_reader *who, const char *key, struct buf *b)
{
    buf_addz(b, who->region);
}

static int begin(struct template_watch *w, struct err *err)
{
    if (streq(w->key, "say no"))
        return err_set(err, -EINVAL, "no");
    watched = w;
    begun++;
    return 0;
}

static void end(struct template_watch *w)
{
    ended++;
}

static const char *const functions[] = {"say", NULL};
static const struct template_source source = {functions, scope, begin, end};
static const struct template_source *const sources[] = {&source, NULL};

struct asker {
    struct key_user user;
    struct template_reader who;
    int news;
    bool leaves;
};

static const struct template_reader *get_requester(struct key_user *u)
{
    return &container_of(u, struct asker, user)->who;
}

static void on_key_changed(struct key_user *u)
{
    struct asker *a = container_of(u, struct asker, user);
    a->news++;
    if (a->leaves)
        template_key_drop(u);
}

static struct asker asker(const char *region)
{
    static const struct allocation alloc = {.ns = "a"};
    return (struct asker){.user = {.reader = get_requester, .changed = on_key_changed},
                          .who = {.alloc = &alloc, .region = region}};
}

static void identical_queries_share_one_watch(void **state)
{
    struct err err = {0};
    struct template_keys *all = template_keys_new(&(struct source_context){0}, sources);
    struct asker a = asker("r1"), b = asker("r1"), c = asker("r2");
    begun = ended = 0;
    assert_int_equal(template_key_use(all, "say x", &a.user, &err), 0);
    struct template_watch *first = watched;
    assert_int_equal(template_key_use(all, "say x", &b.user, &err), 0);
    assert_int_equal(begun, 1);
    assert_int_equal(template_key_use(all, "say x", &c.user, &err), 0);
    assert_int_equal(begun, 2);
    assert_null(template_key_value(&a.user).p);
    template_watch_set_error(first, "closed");
    assert_string_equal(template_key_error(&b.user), "closed");
    template_watch_publish(first, str_of("1"));
    template_watch_publish(first, str_of("1"));
    assert_true(a.news == 1 && b.news == 1 && c.news == 0);
    assert_string_equal(template_key_error(&b.user), "");
    assert_string_equal(template_key_value(&b.user).p, "1");
    assert_ptr_equal(template_watch_reader(first), &a.who);
    template_key_drop(&a.user);
    assert_ptr_equal(template_watch_reader(first), &b.who);
    b.leaves = true; /* the last one, from inside */
    template_watch_publish(first, str_of("2"));
    assert_true(b.news == 2 && ended == 1);
    template_key_drop(&b.user);
    template_key_drop(&c.user);
    assert_int_equal(ended, 2);
    template_keys_free(all);
}

static void what_nobody_answers_is_refused(void **state)
{
    struct err err = {0};
    struct template_keys *all = template_keys_new(&(struct source_context){0}, sources);
    struct asker a = asker("r1");
    begun = ended = 0;
    assert_int_equal(template_key_use(all, "ask x", &a.user, &err), -EOPNOTSUPP);
    assert_string_equal(err.text, "not supported: ask");
    assert_int_equal(template_key_use(all, "say no", &a.user, &err), -EINVAL);
    assert_true(begun == 0 && ended == 0 && !a.user.key);
    template_keys_free(all);
}

static void keys_have_words(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct strs words = {0};
    assert_int_equal(template_key_args(a, "say x \"a b\" \"\"", &words), 0);
    assert_int_equal(words.n, 4);
    assert_string_equal(words.items[2], "a b");
    assert_string_equal(words.items[3], "");
    assert_true(template_key_args(a, "say \"x", &(struct strs){0}) < 0);
    assert_int_equal(template_key_args(a, "say \"a\\x00b\"", &(struct strs){0}), -EINVAL);
    assert_int_equal(template_key_args(a, " ", &(struct strs){0}), -EINVAL);
}

static void many_variables_take_linear_memory(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct smap m = {0};
    assert_int_equal(env_file_parse(a, str_of(repeated(a, "K#=v\n", 10000)), &m, NULL), 0);
    assert_int_equal(m.n, 10000);
    assert_in_range(arena_bytes(a), 0, 2 << 20);
}

static void the_arguments_of_a_secret_key_are_never_shown(void **state)
{
    cleanup_buf struct buf shown = {0};
    struct err err = {0};
    struct template_keys *all = template_keys_new(&(struct source_context){0}, sources);
    struct asker a = asker("r1");
    a.user.secret = true;
    assert_int_equal(template_key_use(all, "say no", &a.user, &err), -EINVAL);
    assert_string_equal(err.text, "say [redacted]: Invalid argument");
    assert_int_equal(template_key_use(all, "say hunter2", &a.user, &err), 0);
    template_watch_set_error(watched, "GET /hunter2: Permission denied");
    template_key_show(&a.user, &shown);
    assert_string_equal(shown.p, "say [redacted] (permission denied)");
    template_key_drop(&a.user);
    template_keys_free(all);
}

static void the_watched_values_of_a_namespace_are_limited(void **state)
{
    const size_t half = (size_t)TEMPLATE_WATCHED_MIB << 19;
    struct template_keys *all = template_keys_new(&(struct source_context){0}, sources);
    struct asker a = asker("r1"), b = asker("r1"), other = asker("r2");
    other.who.alloc = &(struct allocation){.ns = "b"};
    begun = ended = 0;
    assert_int_equal(template_key_use(all, "say a", &a.user, NULL), 0);
    assert_true(template_watch_charge(watched, half));
    assert_int_equal(template_key_use(all, "say b", &b.user, NULL), 0);
    template_watch_publish(watched, str_of("1"));
    assert_false(template_watch_charge(watched, half));
    assert_true(template_key_is_refused(&b.user) && b.news == 2 && ended == 1);
    assert_null(template_key_value(&b.user).p);
    assert_int_equal(template_key_use(all, "say b", &other.user, NULL), 0);
    assert_true(template_watch_charge(watched, half));
    template_key_drop(&a.user);
    assert_int_equal(template_key_use(all, "say b", &a.user, NULL), 0);
    assert_true(template_watch_charge(watched, half));
    assert_false(template_key_is_refused(&b.user));
    template_key_drop(&a.user);
    template_key_drop(&b.user);
    template_key_drop(&other.user);
    assert_int_equal(ended, begun);
    template_keys_free(all);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_watched_values_of_a_namespace_are_limited),
        cmocka_unit_test(variables_are_read_by_the_rules_of_go_envparse),
        cmocka_unit_test(the_last_of_equal_names_counts_and_errors_name_the_line),
        cmocka_unit_test(changes_within_moments_are_one),
        cmocka_unit_test(a_restart_is_all_of_it_and_the_longest_splay_counts),
        cmocka_unit_test(a_task_that_hears_of_any_change_at_once_does_not_wait_for_its_turn),
        cmocka_unit_test(a_restart_slot_is_requested_used_once_and_released),
        cmocka_unit_test(identical_queries_share_one_watch),
        cmocka_unit_test(what_nobody_answers_is_refused),
        cmocka_unit_test(keys_have_words),
        cmocka_unit_test(many_variables_take_linear_memory),
        cmocka_unit_test(the_arguments_of_a_secret_key_are_never_shown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
