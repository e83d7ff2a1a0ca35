// SPDX-License-Identifier: Apache-2.0
/* An allocation and a job hold a limited number of slots, and further requests wait in order. */
#include "client/env/env.h"
#include "client/env/slot.h"
#include "tests/unit/cmocka_all.h"

enum { WORKS_MAX = 16 };

static const struct slot_limits limits = {"tests", .per_alloc = 2, .per_job = 3};

struct work {
    struct slot *slot;
    bool is_granted;
    struct err timeout;
};

static struct {
    uv_loop_t loop;
    struct client_env env;
    struct job job;
    struct allocation alloc;
    struct slot_request request;
    struct work works[WORKS_MAX];
    size_t n;
} world;

static void release(struct work *w)
{
    w->slot = slot_release(w->slot);
}

static void on_slot(void *user, const struct err *timeout)
{
    struct work *w = user;
    assert_false(w->is_granted);
    w->is_granted = !timeout;
    if (!timeout)
        return;
    w->timeout = *timeout;
    release(w);
}

/* Each letter names the allocation of one request. */
static void acquire(const char *allocs)
{
    for (; *allocs; allocs++) {
        struct work *w = &world.works[world.n++];
        world.alloc.id.b[0] = (uint8_t)*allocs;
        int r = slot_acquire(&world.env, &world.request, on_slot, w, &w->slot);
        assert_true(r == 0 || r == SLOT_WAITS);
        w->is_granted = r == 0;
    }
}

/* Returns a character for each request: it Runs, it Waits, or it has ended (-). */
static const char *settled_states(void)
{
    static char text[WORKS_MAX + 1];
    uv_run(&world.loop, UV_RUN_DEFAULT);
    for (size_t i = 0; i < world.n; i++)
        text[i] = (char)(!world.works[i].slot ? '-' : world.works[i].is_granted ? 'R' : 'W');
    text[world.n] = '\0';
    return text;
}

static int set_up(void **state)
{
    memset(&world, 0, sizeof(world));
    world.env.loop = &world.loop;
    world.alloc = (struct allocation){.ns = "a", .job_id = "web", .job = &world.job};
    world.request = (struct slot_request){.limits = &limits, .alloc = &world.alloc};
    return uv_loop_init(&world.loop);
}

static int tear_down(void **state)
{
    for (size_t i = 0; i < world.n; i++)
        release(&world.works[i]);
    uv_run(&world.loop, UV_RUN_DEFAULT);
    assert_int_equal(world.env.semaphores.n, 0);
    map_free(&world.env.semaphores);
    return uv_loop_close(&world.loop);
}

static void allocations_take_turns_for_the_slots_of_their_job(void **state)
{
    acquire("xxxxyz");
    assert_string_equal(settled_states(), "RRWWRW");
    release(&world.works[0]);
    assert_string_equal(settled_states(), "-RWWRR");
    release(&world.works[4]);
    release(&world.works[5]);
    assert_string_equal(settled_states(), "-RRW--");
}

static void a_cancelled_request_passes_its_slot_on(void **state)
{
    acquire("xxxxx");
    release(&world.works[2]);
    release(&world.works[0]);
    release(&world.works[3]); /* It has the slot, but has not been notified yet. */
    assert_string_equal(settled_states(), "-R--R");
}

static void other_versions_jobs_namespaces_and_kinds_do_not_wait(void **state)
{
    static const struct slot_limits other_kind = {"others", 1, 1};
    acquire("abcd");
    world.job.version = 1;
    acquire("e");
    world.job.version = 0;
    world.alloc.job_id = "db";
    acquire("f");
    world.alloc.job_id = "web";
    world.alloc.ns = "b";
    acquire("g");
    world.alloc.ns = "a";
    world.request.limits = &other_kind;
    acquire("a");
    assert_string_equal(settled_states(), "RRRWRRRR");
}

static void a_timeout_names_the_limit(void **state)
{
    world.request.max_wait = NSEC_MSEC;
    acquire("xxxyy");
    assert_string_equal(settled_states(), "RR-R-");
    assert_string_equal(world.works[2].timeout.text,
                        "the allocation runs too many tests at a time (the limit is 2)");
    assert_string_equal(world.works[4].timeout.text,
                        "the job runs too many tests at a time (the limit is 3)");
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        T(allocations_take_turns_for_the_slots_of_their_job),
        T(a_cancelled_request_passes_its_slot_on),
        T(other_versions_jobs_namespaces_and_kinds_do_not_wait),
        T(a_timeout_names_the_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
