# SPDX-License-Identifier: Apache-2.0
"""Lists the mutants of the results of work, of ephemeral disks, and of their collection."""

from mutation.mutant import Case, Mutant, Search

RULES = "src/server/apply/disk_rules.c"
COLLECTOR = "src/server/controllers/garbage_instances.c"

MUTANTS = [
    Mutant(
        "instances: work that was interrupted has not finished",
        "src/model/ending.c",
        "have_all_finished ? END_FINISHED : END_INTERRUPTED",
        "have_all_finished || g ? END_FINISHED : END_INTERRUPTED",
        Case("server-instances", "work_that_exits_with_0_during_a_stop_is_no_success"),
        also=Search("region_sim", "", bound=100),
    ),
    Mutant(
        "instances: a success is final",
        "src/model/instance.c",
        "!is_settled && (times_out || takes_instance(i, old, x))",
        "times_out || takes_instance(i, old, x)",
        Case("server-instances", "the_end_of_a_second_run_does_not_undo_a_success"),
    ),
    Mutant(
        "instances: finished work is not placed again",
        "src/server/apply/fsm_plan.c",
        "return instance_is_over(state_instance_of(f->snap, &own), j);",
        "return instance_is_over(state_instance_of(f->snap, &own), j) && !j;",
        Case("server-instances", "work_that_has_finished_is_not_placed_again"),
    ),
    Mutant(
        "instances: a claim names the current disk",
        RULES,
        "!uuid_eq(&claim->source, source ? &source->id : &record->lost_id) ||",
        "",
        Case("server-instances", "a_claim_for_another_source_is_refused"),
    ),
    Mutant(
        "instances: a required disk cannot be given up by a node",
        RULES,
        "has_loss && requires_disk(x, source) :",
        "false :",
        Case("server-instances", "a_required_disk_is_awaited_until_an_operator_releases_it"),
    ),
    Mutant(
        "instances: a disk that is left behind is kept",
        RULES,
        "is_left_behind ? claim->loss : NULL",
        "is_left_behind && !d ? claim->loss : NULL",
        Case("server-instances", "a_restored_copy_is_required_and_the_other_disk_is_kept"),
    ),
    Mutant(
        "instances: finished work releases no restored copy",
        "src/state/write_instance.c",
        "!i->disk || i->disk->is_restored || ",
        "!i->disk || ",
        Case("server-instances", "finished_work_does_not_release_a_restored_copy"),
    ),
    Mutant(
        "instances: the newest reported copy wins after a restore",
        RULES,
        "rival->generation < generation",
        "rival->generation != generation",
        Case("server-instances", "a_copy_from_another_epoch_repairs_the_record"),
    ),
    Mutant(
        "instances: an accepted claim moves a local disk",
        "src/client/alloc/alloc_disk.c",
        "is_accepted ? move_source(ar, err) : 0",
        "is_accepted && !ar ? move_source(ar, err) : 0",
        Case("client-claim", "a_local_disk_moves_to_its_next_allocation"),
        also=Search("region_sim", "", bound=100),
    ),
    Mutant(
        "instances: a node keeps a disk until it is released",
        "src/client/alloc/alloc_runner.c",
        "    if (alloc_disk_is_held(ar))\n        return;\n",
        "",
        Case("client-claim", "a_forgotten_allocation_stays_until_its_disk_is_released"),
    ),
    Mutant(
        "instances: a kept copy outlasts the release of the disk",
        "src/state/write_instance.c",
        "    if (has_no_use_for_disk(state_txn(st), i, j))\n",
        "    if (has_no_use_for_disk(state_txn(st), i, j) && !(i->kept.n = 0))\n",
        Case("server-instances", "a_kept_copy_outlasts_a_stop_of_its_instance"),
    ),
    Mutant(
        "collector: it waits for the result of work on a silent node",
        "src/server/controllers/garbage.c",
        " && !alloc_may_report_success(w->snap, x, w->now)",
        " && w",
        Case("server-instances", "lost_work_and_its_node_stay_for_a_day"),
    ),
    Mutant(
        "collector: it spares the allocation that has an instance's disk",
        COLLECTOR,
        "(i->disk && add_id(ids, &i->disk->id) < 0)",
        "false",
        Case("server-garbage", "a_disk_stays_for_a_replacement_whose_node_may_return"),
    ),
    Mutant(
        "collector: it spares the allocation that the next plan continues from",
        COLLECTOR,
        "(needs_last && add_id(ids, &i->alloc_id) < 0)",
        "(needs_last && !ids)",
        Case("server-garbage", "a_failure_that_is_still_to_be_replaced_stays"),
        also=Search("server_sim", "--no-kills", bound=100),
    ),
    Mutant(
        "collector: it spares the record of an instance that has a disk",
        COLLECTOR,
        "    if (needs_disks(snap, j, i))\n        return true;\n",
        "    if (needs_disks(snap, j, i))\n        return false;\n",
        Case(
            "server-instances",
            "a_disk_that_is_left_behind_is_kept_for_a_day_after_its_node_returns",
        ),
    ),
    Mutant(
        "collector: a kept copy does not expire while its node is away",
        "src/model/instance.c",
        "    if (n && node_is_away(n))\n        return 0;\n",
        "",
        Case(
            "server-instances",
            "a_disk_that_is_left_behind_is_kept_for_a_day_after_its_node_returns",
        ),
    ),
]
