# SPDX-License-Identifier: Apache-2.0
"""Mutants of the client's handling of allocations and units."""

from mutation.mutant import Case, Mutant, Search

MUTANTS = [
    Mutant(
        "a client follows no list older than the last",
        "src/client/node/listing.c",
        ".is_stale = less && !consistent",
        ".is_stale = false",
        Case("client-listing", "a_server_that_lags_behind_is_not_followed"),
    ),
    Mutant(
        "a client follows an older list that the leader confirms",
        "src/client/node/listing.c",
        ".is_stale = less && !consistent",
        ".is_stale = less",
        Case("client-listing", "an_older_state_that_the_leader_vouches_for_is_followed_whole"),
    ),
    Mutant(
        "a client ends what the servers have forgotten",
        "src/client/node/client_poll.c",
        "if (alloc_runner_is_removed(ar) || is_in_list(reply, ar))",
        "if (is_unfinished(ar) || alloc_runner_is_removed(ar) || is_in_list(reply, ar))",
        Search("region_sim", "", bound=200),
    ),
    Mutant(
        "what servers without a state do not know goes on until one is restored",
        "src/client/node/listing.c",
        "return l->other_state && list->allocs.n == 0;",
        "return false;",
        Case("client-listing", "a_state_is_blank_if_it_is_another_and_has_nothing_for_the_node"),
    ),
    Mutant(
        "who takes data from another node says so from the first report on",
        "src/client/alloc/alloc_runner.c",
        "    if (status == ALLOC_PENDING && alloc_disk_is_migrating(ar))\n",
        "    if (status == ALLOC_PENDING && alloc_disk_is_migrating(ar) && !ar)\n",
        Case("client-previous", "an_allocation_reports_that_it_takes_data_from_another_node"),
    ),
    Mutant(
        "an end is on disk before its unit is forgotten",
        "src/client/task/task_unit.c",
        "    int r = task_save(tr, on_end_recorded);\n",
        "    int r = task_save(tr, on_end_recorded);\n    reap(tr);\n",
        Case("client-unit_order", "an_exit_is_on_disk_before_the_unit_is_reaped"),
    ),
    Mutant(
        "a unit's name is on disk before systemd hears it",
        "src/client/task/task_start.c",
        "    if (task_save(tr, on_recorded) < 0)\n        on_recorded(tr, -ENOMEM);\n",
        "    (void)task_save(tr, NULL);\n    on_recorded(tr, 0);\n",
        Case("client-unit_order", "a_unit_is_recorded_before_it_is_started"),
    ),
    Mutant(
        "nothing begins before the units are known",
        "src/client/alloc/alloc_runner.c",
        "    if (!ar->allocs->units_known && !ar->ctx.env->stopping)\n        return;\n",
        "",
        Case("client-unit_order", "no_task_starts_before_the_units_have_been_listed"),
    ),
    Mutant(
        "an allocation whose slice systemd has forgotten is set up again",
        "src/client/alloc/alloc_runner.c",
        "if (ar->hooks.phase == HOOKS_BEGIN)",
        "if (ar->hooks.phase != HOOKS_IDLE)",
        Case("client-unit_order", "a_setup_that_lost_the_bus_is_repeated_after_it_has_been_undone"),
    ),
    Mutant(
        "a client sends its services again after requests that may arrive late",
        "src/client/service/registry.c",
        "    env_timer_start(r->resync_timer, resend_all, CLIENT_RESYNC_MS);\n",
        "    (void)resend_all;\n",
        Case("client-service_resync", "a_late_deletion_by_the_previous_agent_process_is_repaired"),
    ),
    Mutant(
        "an allocation is torn down only after its end is on disk",
        "src/client/alloc/alloc_runner.c",
        " ar->phase == PHASE_RECORDING_END ||",
        "",
        Case("client-alloc_removal", "nothing_is_torn_down_before_the_end_is_on_disk"),
    ),
    Mutant(
        "an event is recorded before it is reported",
        "src/client/node/client_update.c",
        "!awaits_record(b, ar) && ",
        "",
        Case("client-update", "events_wait_for_their_record_and_a_new_status_does_not"),
    ),
]
