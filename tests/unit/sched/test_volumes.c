// SPDX-License-Identifier: Apache-2.0
/* Tests the placement of allocations that request dynamic host volumes. */
#include "placing.h"
#include "tests/unit/cmocka_all.h"

static void commit(struct world *w, int result)
{
    assert_int_equal(result, 0);
    ledger_set_snapshot(w->ledger, fx_commit(&w->state));
}

static void change(struct world *w, const struct volume *v)
{
    commit(w, state_upsert_volume(fx_begin(&w->state), v));
}

static struct volume *volume_on(struct world *w, unsigned node, const char *name)
{
    struct volume *v = model_new(&volume_schema, w->a);
    struct host_volume *h = model_new(&host_volume_schema, w->a);
    static const char *const modes[] = {VOLUME_WRITER, VOLUME_SINGLE_WRITER, VOLUME_READER};
    v->id = h->id = fx_id(20 + (unsigned)name[strlen(name) - 2] % 8, node);
    v->node_id = w->nodes[node]->id;
    v->ns = "default";
    v->name = h->name = name;
    v->state = VOLUME_READY;
    for (size_t i = 0; i < ARRAY_LEN(modes); i++) {
        struct volume_capability *c = model_new(&volume_capability_schema, w->a);
        *c = (struct volume_capability){VOLUME_FILESYSTEM, modes[i]};
        objs_add(w->a, &v->capabilities, c);
    }
    omap_set(w->a, &w->nodes[node]->host_volumes, name, h);
    change(w, v);
    return v;
}

static struct volume_request *want(struct world *w, const char *source)
{
    struct volume_request *q = model_new(&volume_request_schema, w->a);
    q->name = source;
    q->type = "host";
    q->source = source;
    omap_set(w->a, &fx_group(w->job)->volumes, source, q);
    return q;
}

static void claim(struct world *w, const struct volume *v, const char *alloc)
{
    struct volume_claim c = {.id = fx_id(30, alloc[strlen(alloc) - 2]),
                             .ns = "default",
                             .job_id = "web",
                             .task_group = "g",
                             .alloc_name = alloc,
                             .volume_id = v->id,
                             .volume_name = v->name};
    commit(w, state_upsert_volume_claim(fx_begin(&w->state), &c));
}

/* The only detail of the failure. */
static const char *detail(const struct world *w)
{
    const struct alloc_metric *m = failure(w);
    assert_non_null(m);
    assert_int_equal(m->volumes_missing.n, 1);
    return m->volumes_missing.items[0].key;
}

static void a_volume_draws_its_job(void **state unused_arg)
{
    WORLD(w, 4, 1);
    volume_on(w, 2, "data");
    want(w, "data");
    feed(w);
    ask_count(w, 1);
    place(w);
    assert_int_equal(w->r->allocs.n, 1);
    assert_int_equal(node_of(placed(w, 0)), 2);
}

static void who_finds_none_learns_its_name(void **state unused_arg)
{
    WORLD(w, 3, 1);
    want(w, "data");
    feed(w);
    ask_count(w, 1);
    place(w);
    assert_int_equal(w->r->allocs.n, 0);
    assert_int_equal(number(&failure(w)->constraint_filtered, "missing compatible host volumes"),
                     3);
    assert_string_equal(detail(w), "host volume \"data\" is not there: node-0, node-1, node-2");
    assert_int_equal(failure(w)->volumes_missing.items[0].value, 3);
}

static void anothers_or_unfinished_volumes_are_not_used(void **state unused_arg)
{
    WORLD(w, 1, 1);
    struct volume *v = volume_on(w, 0, "data");
    want(w, "data");
    feed(w);
    ask_count(w, 1);
    v->ns = "other";
    change(w, v);
    place(w);
    assert_string_equal(detail(w), "host volume \"data\" is another namespace's there: node-0");
    v->ns = "default";
    v->state = VOLUME_PENDING;
    change(w, v);
    place(w);
    assert_string_equal(detail(w), "host volume \"data\" is not ready: node-0");
    v->state = VOLUME_READY;
    v->unfinished = VOLUME_DELETE;
    change(w, v);
    place(w);
    assert_string_equal(detail(w), "host volume \"data\" is being deleted: node-0");
    v->unfinished = NULL;
    const struct uuid here = v->node_id;
    v->node_id.b[15] ^= 1; /* The volume has moved away from this node. */
    change(w, v);
    place(w);
    assert_string_equal(detail(w), "host volume \"data\" is a copy there that is to go: node-0");
    v->node_id = here;
    change(w, v);
    place(w);
    assert_int_equal(w->r->allocs.n, 1);
}

static void one_plan_gives_a_volume_one_writer(void **state unused_arg)
{
    WORLD(w, 3, 3);
    volume_on(w, 0, "data");
    volume_on(w, 1, "data");
    want(w, "data")->access_mode = VOLUME_SINGLE_WRITER;
    feed(w);
    ask_count(w, 3);
    place(w);
    assert_int_equal(w->r->allocs.n, 2);
    assert_int_not_equal(node_of(placed(w, 0)), node_of(placed(w, 1)));
    assert_int_equal(failure(w)->volumes_missing.n, 3); /* two writers, and a node without */
}

static void a_lost_writer_counts_until_its_client_says_that_it_ended(void **state unused_arg)
{
    WORLD(w, 1, 1);
    volume_on(w, 0, "data");
    want(w, "data")->access_mode = VOLUME_SINGLE_WRITER;
    feed(w);
    struct allocation *x = fx_alloc(w->a, w->job, 0, 0), *lost, *over;
    assert_int_equal(ledger_alloc(w->ledger, NULL, x), 0);
    lost = model_copy(&allocation_schema, w->a, x);
    lost->client_status = ALLOC_LOST;
    lost->desired_status = ALLOC_STOP;
    assert_int_equal(ledger_alloc(w->ledger, x, lost), 0);
    ask(w, "web.g[1]");
    place(w);
    assert_int_equal(w->r->allocs.n, 0);
    assert_non_null(strstr(detail(w), "has another writer (allocation "));
    /* The replacement goes to the same node and waits for the lost allocation to end. */
    w->requests[0].previous = lost;
    place(w);
    assert_int_equal(w->r->allocs.n, 1);
    ledger_release(w->ledger, &placed(w, 0)->id);
    w->requests[0].previous = NULL;
    over = model_copy(&allocation_schema, w->a, lost);
    over->client_status = ALLOC_COMPLETE;
    assert_int_equal(ledger_alloc(w->ledger, lost, over), 0);
    place(w);
    assert_int_equal(w->r->allocs.n, 1);
}

static void each_allocation_gets_its_own_volume(void **state unused_arg)
{
    WORLD(w, 3, 3);
    volume_on(w, 2, "data[0]");
    volume_on(w, 0, "data[2]");
    want(w, "data")->per_alloc = true;
    feed(w);
    ask_count(w, 3);
    place(w);
    assert_int_equal(w->r->allocs.n, 2);
    assert_string_equal(placed(w, 0)->name, "web.g[0]");
    assert_int_equal(node_of(placed(w, 0)), 2);
    assert_string_equal(placed(w, 1)->name, "web.g[2]");
    assert_int_equal(node_of(placed(w, 1)), 0);
    assert_string_equal(detail(w), "host volume \"data[1]\" is not there: node-0, node-1, node-2");
}

static void a_claim_leads_back_to_its_volume(void **state unused_arg)
{
    WORLD(w, 3, 1);
    volume_on(w, 0, "data");
    volume_on(w, 1, "data");
    const struct volume *own = volume_on(w, 2, "data");
    want(w, "data")->sticky = true;
    claim(w, own, "web.g[0]");
    feed(w);
    ask_count(w, 1);
    place(w);
    assert_int_equal(w->r->allocs.n, 1);
    assert_int_equal(node_of(placed(w, 0)), 2);
}

static void a_claim_waits_for_its_node(void **state unused_arg)
{
    WORLD(w, 2, 1);
    volume_on(w, 0, "data");
    const struct volume *own = volume_on(w, 1, "data");
    want(w, "data")->sticky = true;
    claim(w, own, "web.g[0]");
    w->nodes[1]->status = NODE_DOWN;
    feed(w);
    ask_count(w, 1);
    place(w);
    assert_int_equal(w->r->allocs.n, 0);
    const struct imap *why = &failure(w)->volumes_missing;
    bool waits = false;
    for (size_t i = 0; i < why->n; i++)
        waits |= has_prefix(why->items[i].key, "waits for host volume \"data\"") &&
                 strstr(why->items[i].key, "which is down");
    assert_true(waits);
    /* The operator says that it is gone. */
    struct uuid id = fx_id(30, '0');
    commit(w, state_delete_volume_claim(fx_begin(&w->state), &id));
    place(w);
    assert_int_equal(w->r->allocs.n, 1);
    assert_int_equal(node_of(placed(w, 0)), 0);
}

static void a_volume_on_an_ineligible_node_is_named_without_a_claim(void **state unused_arg)
{
    WORLD(w, 2, 1);
    volume_on(w, 1, "data");
    want(w, "data");
    w->nodes[1]->eligibility = NODE_INELIGIBLE;
    feed(w);
    ask_count(w, 1);
    place(w);
    const struct imap *why = &failure(w)->volumes_missing;
    size_t named = 0;
    for (size_t i = 0; i < why->n; i++)
        named += strstr(why->items[i].key, "which is not eligible") != NULL;
    assert_int_equal(named, 1);
}

static void nodes_are_counted_however_many_reasons_there_are(void **state unused_arg)
{
    WORLD(w, 20, 21);
    for (unsigned i = 0; i < 20; i++)
        volume_on(w, i, "data");
    want(w, "data")->access_mode = VOLUME_SINGLE_WRITER;
    feed(w);
    ask_count(w, 21);
    place(w);
    int64_t nodes = 0;
    for (size_t i = 0; i < failure(w)->volumes_missing.n; i++)
        nodes += failure(w)->volumes_missing.items[i].value;
    assert_int_equal(nodes, 20);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_volume_on_an_ineligible_node_is_named_without_a_claim),
        cmocka_unit_test(a_volume_draws_its_job),
        cmocka_unit_test(who_finds_none_learns_its_name),
        cmocka_unit_test(anothers_or_unfinished_volumes_are_not_used),
        cmocka_unit_test(one_plan_gives_a_volume_one_writer),
        cmocka_unit_test(a_lost_writer_counts_until_its_client_says_that_it_ended),
        cmocka_unit_test(each_allocation_gets_its_own_volume),
        cmocka_unit_test(a_claim_leads_back_to_its_volume),
        cmocka_unit_test(a_claim_waits_for_its_node),
        cmocka_unit_test(nodes_are_counted_however_many_reasons_there_are),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
