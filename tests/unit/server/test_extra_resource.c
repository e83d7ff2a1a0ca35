// SPDX-License-Identifier: Apache-2.0
/* Shows that a countable resource needs nothing but its row. The invented resource is a license:
 * each node has one, and a group with the meta key "license" needs it. */
#include "sched/place/room.h"
#include "sched/place/run.h"
#include "sched/place/placer.h"
#include "tests/unit/server/diagnosed.h"

#define LICENSED "meta { license = \"yes\" }\n"

/* --- the row --- */

static int *users_of(const struct ledger *l, uint32_t slot)
{
    return (int *)l->rows[COUNTABLE_LICENSES] + slot;
}

static bool needs_license(const struct task_group *g)
{
    return g && smap_get(&g->meta, "license");
}

static bool has_license(const struct allocation *x)
{
    return x && alloc_holds_resources(x) && needs_license(job_find_group(x->job, x->task_group));
}

static int licenses_update(struct ledger *l, const struct allocation *old,
                           const struct allocation *now)
{
    const uint32_t slot = ledger_slot(l, &(now ?: old)->node_id);
    if (slot != SLOT_NONE)
        *users_of(l, slot) += has_license(now) - has_license(old);
    return 0;
}

static int licenses_claim(struct ledger *l, const struct claim_terms *terms, void **ret_receipt)
{
    if (terms->kind != CLAIM_PLACEMENT || !has_license(terms->alloc))
        return 0;
    uint32_t *slot = *ret_receipt = malloc(sizeof(*slot));
    *slot = ledger_slot(l, &terms->alloc->node_id);
    ++*users_of(l, *slot);
    return 0;
}

static void licenses_unclaim(struct ledger *l, const struct uuid *alloc_id, void *slot)
{
    --*users_of(l, *(uint32_t *)slot);
}

static int licenses_begin(struct run *r)
{
    return needs_license(r->group) ? USES_SCAN : 0;
}

static bool licenses_has_enough(const struct run *r, uint32_t slot,
                                const struct allocation *previous)
{
    return *users_of(r->l, slot) - has_license(previous) < 1;
}

const struct countable licenses_countable = {
    .slot_size = sizeof(int),
    .update = licenses_update,
    .claim = licenses_claim,
    .unclaim = licenses_unclaim,
    .begin = licenses_begin,
    .has_enough = licenses_has_enough,
    .shortage = "licenses",
};

/* --- the tests --- */

static const struct job *job_named(const char *id)
{
    return state_get_job(fx_snap(cluster.f), "default", id);
}

static void placement_waits_for_it(void **state)
{
    submit("first", "", LICENSED, 100);
    submit("second", "", LICENSED, 100);
    assert_non_null(newest_alloc("first"));
    assert_null(newest_alloc("second"));
    send_report(report_of("first", ALLOC_COMPLETE, "Started", 0));
    stop_job("first", false);
    pass_seconds(5);
    assert_non_null(newest_alloc("second"));
}

static void the_diagnosis_names_it_and_its_holder(void **state)
{
    submit("before", "", "", 100);
    submit("first", "", LICENSED, 100);
    submit("after", "", "", 100);
    submit("second", "", LICENSED, 100);
    assert_matches(why_job("second"), "failing: *exhausted on the only node: licenses.");
    assert_matches(evidence_of_job("second"), "*in use by job \"first\"*");
}

static struct room_answer find_room(const char *id)
{
    struct job *j = (struct job *)job_named(id);
    struct ledger *l = ledger_new();
    struct placer *p = placer_new(l);
    struct budget budget = constraint_budget(1);
    struct room_member m = {j,
                            {arena_printf(cluster.f->a, "%s.g[0]", id), j->task_groups.items[0]}};
    struct room_answer answer;
    if (ledger_load(l, cluster.f->snap) < 0)
        abort();
    assert_int_equal(
        room_find(p, cluster.f->a, &(struct room_query){&m, 1}, &budget, NULL, &answer), 0);
    placer_free(p);
    ledger_free(l);
    return answer;
}

static void a_reservation_holds_it(void **state)
{
    submit("moved", "", LICENSED "count = 0", 100);
    submit("other", "", LICENSED "count = 0", 100);
    assert_non_null(find_room("other").node);
    reserve_node(1, "moved", NULL);
    assert_non_null(find_room("moved").node);
    const struct room_answer refusal = find_room("other");
    assert_null(refusal.node);
    assert_true(imap_get(&refusal.metrics->dimension_exhausted, "licenses", &(int64_t){0}));
    submit("other", "", LICENSED, 100);
    assert_null(newest_alloc("other"));
    assert_matches(why_job("other"), "failing: *licenses; *reserved for a move of job \"moved\".");
}

/* Returns whether the update reaches node 1 while the job has failed on node 2. */
static bool update_passes_failed_node(bool is_license_taken)
{
    const char *update = "update { max_parallel = 1 }\n";
    deploy("web", SYSTEM, update);
    const struct uuid first = newest_alloc("web")->id;
    add_node(fx_node(cluster.f, 2));
    apply_with_eval(fx_command(cluster.f, CMD_EVAL_UPDATE), "web");
    struct command *failure = fx_command(cluster.f, CMD_ALLOC_CLIENT);
    objs_add(cluster.f->a, &failure->alloc_client.allocs,
             report_of("web", ALLOC_FAILED, LAST_CRASH, 1));
    if (is_license_taken)
        submit("holder", "constraint {\nattribute = \"${node.unique.name}\"\nvalue = \"node-2\"\n}",
               LICENSED, 100);
    leader_apply(&cluster, failure);
    submit("web", SYSTEM, arena_printf(cluster.f->a, "%s" LICENSED, update), 200);
    return alloc_terminal(state_get_alloc(fx_snap(cluster.f), &first));
}

static void a_system_update_waits_for_a_node_that_has_it(void **state)
{
    assert_false(update_passes_failed_node(false));
}

static void a_system_update_passes_a_node_that_lacks_it(void **state)
{
    assert_true(update_passes_failed_node(true));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(placement_waits_for_it),
        CLUSTER_TEST(the_diagnosis_names_it_and_its_holder),
        CLUSTER_TEST(a_reservation_holds_it),
        CLUSTER_TEST(a_system_update_waits_for_a_node_that_has_it),
        CLUSTER_TEST(a_system_update_passes_a_node_that_lacks_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
