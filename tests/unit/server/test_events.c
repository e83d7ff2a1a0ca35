// SPDX-License-Identifier: Apache-2.0
/* Tests the event stream with late and slow subscribers. */
#include "server/events/event_feed.h"
#include "state/record.h"
#include "tests/unit/cmocka_all.h"
#include "tests/unit/server/served.h"

enum { KEPT = 3 };

struct listener {
    struct rpc_stream stream;
    bool slow;
    size_t beats, lines;
    unsigned long long first, last; /* indexes */
    struct err end;
    struct buf *text; /* If it is set, it receives the events. */
};

static int on_write(struct rpc_stream *s, const void *p, size_t n)
{
    struct listener *l = s->ctx;
    if (str_eqz(str_n(p, n), "{}\n")) {
        l->beats++;
    } else {
        l->last = strtoull((const char *)p + strlen("{\"Index\":"), NULL, 10);
        if (l->text)
            buf_add(l->text, p, n);
        l->first = l->lines++ ? l->first : l->last;
    }
    return !l->slow;
}

static void on_end(struct rpc_stream *s, const struct err *err)
{
    ((struct listener *)s->ctx)->end = *err;
}

static void listen_from(struct srv *x, struct listener *l, const char *topic, uint64_t index)
{
    struct arena *a = arena_new(0);
    const struct val any = val_str(str_of("*"));
    const struct val_entry keys = {
        str_of(topic), {.type = VAL_LIST, .list = {arena_memdup(a, &any, sizeof(any)), 1}}};
    const struct event_filter f = {val_map_of(arena_memdup(a, &keys, sizeof(keys)), 1), "*", NULL};
    l->stream = (struct rpc_stream){.write = on_write, .end = on_end, .ctx = l};
    assert_int_equal(event_feed_subscribe(x->s.events, a, &f, NULL, index, &l->stream), 0);
    venv_settle(&x->v);
}

/* An event each. */
static void change(struct srv *x, unsigned times)
{
    struct node *n = fx_node(x->f, 1);
    for (unsigned i = 0; i < times; i++) {
        n->node_class = x->f->index % 2 ? "odd" : "even";
        fx_add_node(x->f, n);
        venv_settle(&x->v);
    }
}

static int open_srv(void **state)
{
    struct srv *x = *state = srv_open();
    x->s.events = event_feed_new(&x->v.env, x->f->st, KEPT, NULL, NULL);
    return 0;
}

static void who_comes_late_gets_what_is_kept(void **state)
{
    struct srv *x = *state;
    struct listener all = {0}, last = {0}, next = {0};
    change(x, 10);
    listen_from(x, &all, "*", 1);
    listen_from(x, &last, "Node", x->f->index);
    listen_from(x, &next, "Node", INT64_MAX);
    change(x, 1);
    assert_int_equal(all.first, x->f->index - KEPT);
    assert_int_equal(last.lines, 2);
    assert_int_equal(next.first, x->f->index);
    venv_run(&x->v, x->v.now + 25 * NSEC_SEC);
    assert_int_equal(next.beats, 3);
    event_feed_free(take_ptr(x->s.events));
    assert_string_equal(all.end.text, "agent is shutting down");
}

static void a_slow_reader_misses_nothing_or_is_notified(void **state)
{
    struct srv *x = *state;
    struct listener slow = {.slow = true}, stuck = {.slow = true}, quick = {0}, other = {0};
    listen_from(x, &slow, "Node", 0);
    listen_from(x, &stuck, "Node", 0);
    listen_from(x, &quick, "Node", 0);
    listen_from(x, &other, "Job", 0);
    change(x, 50);
    assert_int_equal(quick.lines, 50);
    assert_int_equal(slow.lines, 0);
    slow.slow = false;
    slow.stream.resume(&slow.stream);
    venv_settle(&x->v);
    assert_int_equal(slow.lines, 50);

    slow.stream.cancel(&slow.stream);
    quick.stream.cancel(&quick.stream);
    change(x, EVENTS_BEHIND_MAX + KEPT - 50);
    assert_string_equal(stuck.end.text, "");
    change(x, 1);
    assert_non_null(strstr(stuck.end.text, "too slow"));
    assert_string_equal(other.end.text, "");
    assert_int_equal(other.lines, 0);
    event_feed_free(take_ptr(x->s.events));
}

static void large_events_leave_the_buffer_and_a_stuck_reader_early(void **state)
{
    struct srv *x = *state;
    struct listener stuck = {.slow = true}, late = {0};
    event_feed_free(x->s.events);
    x->s.events = event_feed_new(&x->v.env, x->f->st, 1000, NULL, NULL);
    listen_from(x, &stuck, "Job", 0);
    struct node n = *fx_node(x->f, 1);
    assert_int_equal(smap_set(x->f->a, &n.meta, "text", arena_printf(x->f->a, "%3000000s", "")), 0);
    for (int i = 0; i < 100; i++) {
        n.node_class = i % 2 ? "odd" : "even";
        fx_add_node(x->f, &n);
        venv_settle(&x->v);
    }
    assert_non_null(strstr(stuck.end.text, "too slow"));
    listen_from(x, &late, "Node", 1);
    assert_in_range(late.lines, 40, 45);
    event_feed_free(take_ptr(x->s.events));
}

static unsigned count_references(const struct allocation *a)
{
    return record_of_data(a)->obj.refs;
}

/* The second allocation is a canary, which its reported version alone could not show as placed. */
static void a_replayed_placement_is_unchanged_although_its_object_is_released(void **state)
{
    struct srv *x = *state;
    cleanup_buf struct buf live = {0}, replayed = {0};
    struct listener early = {.text = &live}, late = {.text = &replayed};
    fx_add_node(x->f, fx_node(x->f, 1));
    fx_add_job(x->f, fx_job(x->f, "web", 2), 1);
    listen_from(x, &early, "Allocation", 1);
    struct allocation *allocs[] = {fx_alloc(x->f, 1, "web", 1, 0), fx_alloc(x->f, 2, "web", 1, 1)};
    allocs[1]->deployment_status = model_new(&alloc_deployment_status_schema, x->f->a);
    allocs[1]->deployment_status->canary = true;
    struct command *plan = fx_plan(x->f, 1, "web"), *report = fx_command(x->f, CMD_ALLOC_CLIENT);
    plan->plan.placed = report->alloc_client.allocs = (struct objs){(void **)allocs, 2};
    assert_int_equal(fx_apply(x->f, plan)->dropped, 0);
    venv_settle(&x->v);
    const struct allocation *placed = state_ref(state_get_alloc(fx_snap(x->f), &allocs[0]->id));
    allocs[0]->client_status = allocs[1]->client_status = ALLOC_RUNNING;
    report->now = plan->now + NSEC_SEC;
    fx_apply(x->f, report);
    listen_from(x, &late, "Allocation", 1);
    assert_int_equal(late.lines, 2);
    assert_string_equal(replayed.p, live.p);
    fx_snap(x->f);
    state_reclaim(x->f->st);
    assert_int_equal(count_references(placed), 1);
    state_unref(placed);
    event_feed_free(take_ptr(x->s.events));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(
            a_replayed_placement_is_unchanged_although_its_object_is_released, open_srv, srv_close),
        cmocka_unit_test_setup_teardown(large_events_leave_the_buffer_and_a_stuck_reader_early,
                                        open_srv, srv_close),
        cmocka_unit_test_setup_teardown(who_comes_late_gets_what_is_kept, open_srv, srv_close),
        cmocka_unit_test_setup_teardown(a_slow_reader_misses_nothing_or_is_notified, open_srv,
                                        srv_close),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
