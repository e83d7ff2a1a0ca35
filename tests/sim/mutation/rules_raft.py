# SPDX-License-Identifier: Apache-2.0
"""Mutants of the consensus and its storage."""

from mutation.mutant import Case, Mutant, Search

MUTANTS = [
    Mutant(
        "only entries of the own term are committed by counting",
        "src/raft/leader.c",
        "if (index <= r->commit || !raft_log_term(&r->log, index, &term) || term != r->hard.term)",
        "if (index <= r->commit || !raft_log_term(&r->log, index, &term))",
        Case("raft", "entries_of_older_terms_are_not_committed_by_counting"),
    ),
    Mutant(
        "a follower acknowledges only what was checked against this leader",
        "src/raft/follower.c",
        ".index = MIN(r->verified, r->persisted),",
        ".index = r->persisted,",
        Case("raft", "a_heartbeat_is_not_answered_with_an_unchecked_suffix"),
    ),
    Mutant(
        "a follower acknowledges only what is on its disk",
        "src/raft/follower.c",
        ".index = MIN(r->verified, r->persisted),",
        ".index = r->verified,",
        Case("raft", "an_entry_is_acknowledged_once_it_is_persisted"),
    ),
    Mutant(
        "what was checked counts for one term",
        "src/raft/election.c",
        "        r->verified = 0;\n",
        "",
        Case("raft", "what_one_leader_checked_is_not_reported_to_the_next"),
    ),
    Mutant(
        "what was cut from the log no longer counts as persisted",
        "src/raft/raft.c",
        "    r->persisted = MIN(r->persisted, from - 1);\n",
        "",
        Case("raft", "what_is_cut_from_the_disk_is_not_vouched_for"),
    ),
    Mutant(
        "a leader's own copy counts once it is on its disk",
        "src/raft/leader.c",
        "agreed(r, r->persisted, offsetof(struct raft_peer, match))",
        "agreed(r, raft_log_last(&r->log), offsetof(struct raft_peer, match))",
        Case("raft-leader", "what_was_proposed_is_committed_before_leadership_goes"),
    ),
    Mutant(
        "an entry is applied once it is on the own disk",
        "src/raft/boot.c",
        "return MIN(r->commit, r->persisted);",
        "return r->commit;",
        Case("raft", "an_entry_is_acknowledged_once_it_is_persisted"),
    ),
    Mutant(
        "no message leaves before term and vote are on disk",
        "src/raft/raft.c",
        "    if (r->hard_seq > r->persisted_seq)\n        return;\n",
        "",
        Case("raft", "a_vote_leaves_only_once_it_is_persisted"),
    ),
    Mutant(
        "a vote is kept",
        "src/raft/election.c",
        "        if (!uuid_eq(&r->hard.vote, &m->from))\n            r->hard_dirty = true;\n",
        "",
        Case("raft", "a_vote_in_a_known_term_is_persisted_too"),
    ),
    Mutant(
        "a server's own vote counts once it is on its disk",
        "src/raft/election.c",
        "(r->hard_seq <= r->persisted_seq && !r->hard_dirty)",
        "true",
        Case("raft", "an_earlier_write_does_not_make_the_own_vote_count"),
    ),
    Mutant(
        "one vote a term",
        "src/raft/election.c",
        "(free_vote || uuid_eq(&r->hard.vote, &m->from)) &&",
        "",
        Case("raft", "a_vote_leaves_only_once_it_is_persisted"),
    ),
    Mutant(
        "votes go to no older log",
        "src/raft/election.c",
        "    return m->index_term > term || (m->index_term == term && m->index >= index);",
        "    return true;",
        Case("raft", "a_vote_goes_to_no_older_log"),
    ),
    Mutant(
        "a longer log of an older term is an older log",
        "src/raft/election.c",
        "    return m->index_term > term || (m->index_term == term && m->index >= index);",
        "    return m->index >= index;",
        Case("raft", "a_vote_goes_to_no_older_log"),
    ),
    Mutant(
        "votes compare what is on the disk",
        "src/raft/election.c",
        "    *ret_index = r->persisted;\n    if (!raft_log_term(&r->log, r->persisted, ret_term))",
        "    *ret_index = raft_log_last(&r->log);\n"
        "    if (!raft_log_term(&r->log, *ret_index, ret_term))",
        Case("raft", "votes_compare_the_persisted_log"),
    ),
    Mutant(
        "a leader without its majority steps down",
        "src/raft/leader.c",
        "        if (!quorum_is_near(r)) {",
        "        if (false && !quorum_is_near(r)) {",
        Case("raft", "a_leader_without_its_majority_steps_down"),
    ),
    Mutant(
        "who asks for votes must first find a majority that would give them",
        "src/raft/election.c",
        "    if (!alone(r))\n        precampaign(r);\n    else if",
        "    if",
        Case("raft", "entries_of_older_terms_are_not_committed_by_counting"),
    ),
    Mutant(
        "a server that hears a leader grants no pre-vote",
        "src/raft/election.c",
        "m->term > r->hard.term && !raft_leader_is_fresh(r) && log_is_current(r, m)",
        "m->term > r->hard.term && log_is_current(r, m)",
        Case("raft", "asking_for_votes_does_not_disturb_a_working_leader"),
    ),
    Mutant(
        "a read waits for a majority to confirm the leader",
        "src/raft/leader.c",
        "r->reads.n ? agreed(r, r->round, offsetof(struct raft_peer, round)) : 0",
        "r->round",
        Case("raft-leader", "a_read_waits_for_a_round_begun_after_it"),
    ),
    Mutant(
        "a read is confirmed in a round begun after the request",
        "src/raft/leader.c",
        "    raft_broadcast(r, RAFT_HEARTBEAT);\n    struct raft_pending_read",
        "    struct raft_pending_read",
        Case("raft-leader", "a_read_waits_for_a_round_begun_after_it"),
    ),
    Mutant(
        "a read waits for the term's first entry",
        "src/raft/leader.c",
        ".index = MAX(r->commit, r->noop)",
        ".index = r->commit",
        Case("raft-leader", "a_new_leaders_read_waits_for_its_first_entry"),
    ),
    Mutant(
        "one server changes at a time",
        "src/raft/config.c",
        "raft_configuration_index(r) > r->commit",
        "false",
        Case("raft", "servers_change_one_at_a_time_and_an_uncommitted_change_rolls_back"),
    ),
    Mutant(
        "no server changes before the term's first entry is committed",
        "src/raft/config.c",
        "    if (r->commit < r->noop || ",
        "    if (",
        Case("raft", "servers_change_one_at_a_time_and_an_uncommitted_change_rolls_back"),
    ),
    Mutant(
        "a change counts from the moment it is in the log",
        "src/raft/internal.h",
        "    return &r->configs.items[r->configs.n - 1];",
        "    size_t i = r->configs.n - 1;\n"
        "    while (i > 0 && r->configs.items[i].index > r->commit)\n"
        "        i--;\n"
        "    return &r->configs.items[i];",
        Case("raft", "servers_change_one_at_a_time_and_an_uncommitted_change_rolls_back"),
        compiled_in="src/raft/*.c",
    ),
    Mutant(
        "a change of servers is undone when its entry is removed",
        "src/raft/raft.c",
        "    raft_drop_configs(r, from);\n",
        "",
        Case("raft", "servers_change_one_at_a_time_and_an_uncommitted_change_rolls_back"),
    ),
    Mutant(
        "a snapshot names the servers of its time",
        "src/raft/config.c",
        "    return &r->configs.items[position(r, index)].c;",
        "    return &raft_newest_config(r)->c;",
        Case("raft-leader", "the_configuration_for_a_snapshot_omits_later_changes"),
    ),
    Mutant(
        "servers without a vote do not count",
        "src/raft/leader.c",
        "        if (r->peers.items[i].voter)\n            have",
        "            have",
        Case("raft-leader", "servers_without_a_vote_get_the_log_and_do_not_count"),
    ),
    Mutant(
        "a removed leader steps down",
        "src/raft/leader.c",
        "if (!raft_self_votes(r) && raft_configuration_index(r) <= r->commit)",
        "if (false)",
        Case("raft-leader", "a_leader_without_a_vote_steps_down_once_that_is_committed"),
    ),
    Mutant(
        "who is removed stands for election until that is committed",
        "src/raft/config.c",
        "for (size_t i = position(r, r->commit); i < r->configs.n; i++) {",
        "for (size_t i = r->configs.n - 1; i < r->configs.n; i++) {",
        Case("raft-leader", "whose_removal_is_not_committed_stands_for_election"),
    ),
    Mutant(
        "entries read back from the disk are sent only if they are still the log's",
        "src/raft/progress.c",
        "        if (!raft_log_term(&r->log, ev->index + i, &term) ||"
        " ev->entries[i]->term != term)",
        "        if (!raft_log_term(&r->log, ev->index + i, &term))",
        Case("raft-leader", "entries_that_left_memory_come_from_the_disk"),
    ),
    Mutant(
        "what a change of term overtakes is not reported",
        "src/raft/raft.c",
        "bool stale = h->term != r->hard.term;",
        "bool stale = false;",
        Case("raft", "a_queued_message_of_an_earlier_term_is_not_sent"),
    ),
    Mutant(
        "a write is synced before it counts",
        "src/raft-io/wal.c",
        "    if (r >= 0)\n"
        "        r = w->fs->sync(w->fs->ctx, w->fd);\n"
        "    if (r < 0) {\n"
        "        uint64_t file",
        "    if (r < 0) {\n        uint64_t file",
        Search("raft_sim", "", bound=50),
    ),
    Mutant(
        "the manifest is replaced in one step",
        "src/raft-io/manifest.c",
        "    if (r >= 0)\n"
        "        r = fs->sync_dir(fs->ctx, dir);\n"
        "    return r < 0 ? err_errno(err, r, \"%s\", path.z) : 0;",
        "    return r < 0 ? err_errno(err, r, \"%s\", path.z) : 0;",
        Search("raft_sim", "", bound=50),
    ),
]
