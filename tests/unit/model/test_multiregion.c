// SPDX-License-Identifier: Apache-2.0
/* Tests multi-region rollouts in every order in which the regions can act. */
#include "tests/unit/cmocka_all.h"

#include "model/multiregion.h"

enum { REGIONS = 4 };

/* A letter a region: the first of its status, in their order; P is paused, ? unknown. */
static const char letters[] = "rPfscpb";

static int next_of(int64_t parallel, const char *on_failure, const char *state, size_t own)
{
    struct multiregion_strategy how = {parallel, on_failure};
    const struct multiregion m = {&how, {NULL, strlen(state)}};
    int32_t statuses[REGIONS];
    for (size_t i = 0; state[i]; i++)
        statuses[i] =
            state[i] == '?' ? REGION_UNKNOWN : (int32_t)(strchr(letters, state[i]) - letters);
    int e = multiregion_next(&m, statuses, own);
    int status = e < 0 ? -1 : deployment_transition(statuses[own], (enum deployment_event)e);
    return status < 0 ? state[own] : letters[status];
}

struct search {
    int64_t parallel;
    const char *on_failure;
    size_t bad; /* the region whose deployment fails, or REGIONS for none */
    const char *end;
};

static void explore(const struct search *s, const char *state)
{
    int64_t running = 0;
    bool moved = false;
    for (size_t i = 0; i < REGIONS; i++) {
        int own_end = i == s->bad ? 'f' : 'b';
        const int to[] = {next_of(s->parallel, s->on_failure, state, i),
                          state[i] == 'r' ? own_end : state[i]};
        running += state[i] == 'r';
        for (size_t k = 0; k < ARRAY_LEN(to); k++) {
            char next[REGIONS + 1];
            if (to[k] == state[i])
                continue;
            memcpy(next, state, sizeof(next));
            next[i] = (char)to[k];
            explore(s, next);
            moved = true;
        }
    }
    assert_true(running <= (s->parallel ? s->parallel : REGIONS));
    if (!moved)
        assert_string_equal(state, s->end);
}

static void every_order_keeps_max_parallel_and_has_the_same_end(void **state)
{
    for (int64_t parallel = 0; parallel < REGIONS; parallel++) {
        explore(&(struct search){parallel, "", REGIONS, "ssss"}, "pppp");
        explore(&(struct search){parallel, "", 1, "bfff"}, "pppp");
        explore(&(struct search){parallel, "fail_all", 2, "ffff"}, "pppp");
        explore(&(struct search){parallel, "fail_local", 1, "bfbb"}, "pppp");
    }
}

static void a_region_that_is_silent_paused_or_cancelled_holds_up_the_others(void **state)
{
    assert_int_equal(next_of(0, "", "p?", 0), 'p');
    assert_int_equal(next_of(0, "", "b?", 0), 'b');
    assert_int_equal(next_of(1, "", "Pp", 1), 'p');
    assert_int_equal(next_of(1, "fail_all", "cp", 1), 'p');
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_order_keeps_max_parallel_and_has_the_same_end),
        cmocka_unit_test(a_region_that_is_silent_paused_or_cancelled_holds_up_the_others),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
