#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Takes one rule out at a time and lets a simulator look for the harm.

usage: tests/sim/mutants.py raft|region [--seeds 10000] [--build build-bench] [WORD...]

Prints a table of tests/sim/README.md: rule, first failing seed, what was seen.
With words, only rules that contain one of them. BUILD is a meson build directory with the tests in
it, up to date.
"""

import argparse
import glob
import os
import re
import subprocess
import sys
import tempfile

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

# (rule, file, text, text without the rule)
RAFT = [
    (
        "only entries of the own term are committed by counting",
        "src/raft/leader.c",
        "if (index <= r->commit || !raft_log_term(&r->log, index, &term) || term != r->hard.term)",
        "if (index <= r->commit || !raft_log_term(&r->log, index, &term))",
    ),
    (
        "a follower acknowledges only what was checked against this leader",
        "src/raft/follower.c",
        ".index = MIN(r->verified, r->persisted),",
        ".index = r->persisted,",
    ),
    (
        "a follower acknowledges only what is on its disk",
        "src/raft/follower.c",
        ".index = MIN(r->verified, r->persisted),",
        ".index = r->verified,",
    ),
    (
        "what was checked counts for one term",
        "src/raft/election.c",
        "        r->verified = 0;\n",
        "",
    ),
    (
        "what was cut from the log no longer counts as persisted",
        "src/raft/raft.c",
        "    r->persisted = MIN(r->persisted, from - 1);\n",
        "",
    ),
    (
        "a leader's own copy counts once it is on its disk",
        "src/raft/leader.c",
        "agreed(r, r->persisted, offsetof(struct raft_peer, match))",
        "agreed(r, raft_log_last(&r->log), offsetof(struct raft_peer, match))",
    ),
    (
        "an entry is applied once it is on the own disk",
        "src/raft/boot.c",
        "return MIN(r->commit, r->persisted);",
        "return r->commit;",
    ),
    (
        "no message leaves before term and vote are on disk",
        "src/raft/raft.c",
        "    if (r->hard_seq > r->persisted_seq)\n        return;\n",
        "",
    ),
    (
        "a vote is kept",
        "src/raft/election.c",
        "        if (!uuid_eq(&r->hard.vote, &m->from))\n            r->hard_dirty = true;\n",
        "",
    ),
    (
        "a server's own vote counts once it is on its disk",
        "src/raft/election.c",
        "(r->hard_seq <= r->persisted_seq && !r->hard_dirty)",
        "true",
    ),
    (
        "one vote a term",
        "src/raft/election.c",
        "(free_vote || uuid_eq(&r->hard.vote, &m->from)) &&",
        "",
    ),
    (
        "votes go to no older log",
        "src/raft/election.c",
        "    return m->index_term > term || (m->index_term == term && m->index >= index);",
        "    return true;",
    ),
    (
        "a longer log of an older term is an older log",
        "src/raft/election.c",
        "    return m->index_term > term || (m->index_term == term && m->index >= index);",
        "    return m->index >= index;",
    ),
    (
        "votes compare what is on the disk",
        "src/raft/election.c",
        "    *ret_index = r->persisted;\n    if (!raft_log_term(&r->log, r->persisted, ret_term))",
        "    *ret_index = raft_log_last(&r->log);\n"
        "    if (!raft_log_term(&r->log, *ret_index, ret_term))",
    ),
    (
        "a leader without its majority steps down",
        "src/raft/leader.c",
        "        if (!quorum_is_near(r)) {",
        "        if (false && !quorum_is_near(r)) {",
    ),
    (
        "who asks for votes must first find a majority that would give them",
        "src/raft/election.c",
        "    if (!alone(r))\n        precampaign(r);\n    else if",
        "    if",
    ),
    (
        "... and nobody would who hears a leader",
        "src/raft/election.c",
        "m->term > r->hard.term && !raft_leader_is_fresh(r) && log_is_current(r, m)",
        "m->term > r->hard.term && log_is_current(r, m)",
    ),
    (
        "a read waits for a majority to confirm the leader",
        "src/raft/leader.c",
        "r->reads.n ? agreed(r, r->round, offsetof(struct raft_peer, round)) : 0",
        "r->round",
    ),
    (
        "... in a round begun after the question",
        "src/raft/leader.c",
        "    raft_broadcast(r, RAFT_HEARTBEAT);\n    struct raft_pending_read",
        "    struct raft_pending_read",
    ),
    (
        "... and for the term's first entry",
        "src/raft/leader.c",
        ".index = MAX(r->commit, r->noop)",
        ".index = r->commit",
    ),
    (
        "one server changes at a time",
        "src/raft/config.c",
        "raft_configuration_index(r) > r->commit",
        "false",
    ),
    (
        "none before the term's first entry is committed",
        "src/raft/config.c",
        "    if (r->commit < r->noop || ",
        "    if (",
    ),
    (
        "a change counts from the moment it is in the log",
        "src/raft/internal.h",
        "    return &r->configs.items[r->configs.n - 1];",
        "    size_t i = r->configs.n - 1;\n"
        "    while (i > 0 && r->configs.items[i].index > r->commit)\n        i--;\n"
        "    return &r->configs.items[i];",
    ),
    (
        "... and goes with its entry",
        "src/raft/raft.c",
        "    raft_drop_configs(r, from);\n",
        "",
    ),
    (
        "a snapshot names the servers of its time",
        "src/raft/config.c",
        "    return &r->configs.items[position(r, index)].c;",
        "    return &raft_newest_config(r)->c;",
    ),
    (
        "servers without a vote do not count",
        "src/raft/leader.c",
        "        if (r->peers.items[i].voter)\n            have",
        "            have",
    ),
    (
        "a removed leader steps down",
        "src/raft/leader.c",
        "if (!raft_self_votes(r) && raft_configuration_index(r) <= r->commit)",
        "if (false)",
    ),
    (
        "who is removed stands for election until that is committed",
        "src/raft/config.c",
        "for (size_t i = position(r, r->commit); i < r->configs.n; i++) {",
        "for (size_t i = r->configs.n - 1; i < r->configs.n; i++) {",
    ),
    (
        "a server without its old log is another server",
        "tests/sim/raft/trouble.c",
        "    n->r.id.b[1]++;\n",
        "",
    ),
    (
        "entries read back from the disk are sent only if they are still the log's",
        "src/raft/progress.c",
        "        if (!raft_log_term(&r->log, ev->index + i, &term) || ev->entries[i]->term != term)",
        "        if (!raft_log_term(&r->log, ev->index + i, &term))",
    ),
    (
        "what a change of term overtakes is not reported",
        "src/raft/raft.c",
        "bool stale = h->term != r->hard.term;",
        "bool stale = false;",
    ),
    (
        "a write is synced before it counts",
        "src/raft-io/wal.c",
        "    if (r >= 0)\n        r = w->fs->sync(w->fs->ctx, w->fd);\n    if (r < 0) {\n        uint64_t file",
        "    if (r < 0) {\n        uint64_t file",
    ),
    (
        "the manifest is replaced in one step",
        "src/raft-io/manifest.c",
        "    if (r >= 0)\n        r = fs->sync_dir(fs->ctx, dir);\n    return r < 0 ? err_errno(err, r, \"%s\", path.z) : 0;",
        "    return r < 0 ? err_errno(err, r, \"%s\", path.z) : 0;",
    ),
]
REGION = [
    (
        "a leader begins once all of the log is applied",
        "tests/sim/region/voter.c",
        "if (leads && !m->led_term && m->r.applied >= raft_noop_index(m->r.raft))",
        "if (leads && !m->led_term)",
    ),
    (
        "a client follows no list older than the last",
        "src/client/node/listing.c",
        ".doubtful = less && !consistent",
        ".doubtful = false",
    ),
    (
        "... but for one that the leader vouches for",
        "src/client/node/listing.c",
        ".doubtful = less && !consistent",
        ".doubtful = less",
    ),
    (
        "a client ends what the servers have forgotten",
        "src/client/node/client_follow.c",
        "if (ar->removed || mentioned(reply, ar))",
        "if (is_unfinished(ar) || ar->removed || mentioned(reply, ar))",
    ),
    (
        "what servers without a state do not know goes on until one is restored",
        "src/client/node/listing.c",
        "return l->other_state && list->allocs.n == 0;",
        "return false;",
    ),
    (
        "a name lives once",
        "src/server/apply/fsm_plan.c",
        "!name_is_free(names, key, old)",
        "false",
    ),
    (
        "batch work that ended while it was to be moved is not done again",
        "src/server/apply/fsm_plan.c",
        "return x && x->client_status == ALLOC_COMPLETE",
        "return false && x->client_status == ALLOC_COMPLETE",
    ),
    (
        "who was declared lost does not live again",
        "src/server/apply/fsm_alloc.c",
        "(alloc_client_terminal(old) && !alloc_client_terminal(u))",
        "false",
    ),
    (
        "the time in the log never goes back",
        "src/server/duties/env.h",
        "env->latest = MAX(env->latest, env->now(env));",
        "env->latest = env->now(env);",
    ),
    (
        "a new leader gives every node time to call",
        "src/server/duties/heartbeat.c",
        "is_alive(h, get_beat(h, &n->id), now + h->o.failover_ttl);",
        "is_alive(h, get_beat(h, &n->id), now);",
    ),
    (
        "a drain is over when nothing is left, not when all was told to go",
        "src/server/duties/drain.c",
        "return !alloc_client_terminal(x) &&\n           !(x->job->type",
        "return !alloc_terminal(x) &&\n           !(x->job->type",
    ),
    (
        "... and when no data are there that somebody still reads",
        "src/server/duties/drain.c",
        "empty = empty && !has_data_to_give(p, x, over);",
        "(void)has_data_to_give(p, x, over);",
    ),
    (
        "who takes data from another node says so from the first report on",
        "src/client/alloc/alloc_runner.c",
        "    if (status == ALLOC_PENDING && alloc_runner_moves_data(ar))\n",
        "    if (status == ALLOC_PENDING && alloc_runner_moves_data(ar) && !ar)\n",
    ),
    (
        "an end is on disk before its unit is forgotten",
        "src/client/task/task_unit.c",
        "    int r = task_save(tr, on_end_recorded);\n",
        "    int r = task_save(tr, on_end_recorded);\n    reap(tr);\n",
    ),
    (
        "a unit's name is on disk before systemd hears it",
        "src/client/task/task_start.c",
        "    if (task_save(tr, on_recorded) < 0)\n        on_recorded(tr, -ENOMEM);\n",
        "    (void)task_save(tr, NULL);\n    on_recorded(tr, 0);\n",
    ),
    (
        "nothing begins before the units are known",
        "src/client/alloc/alloc_runner.c",
        "    if (!ar->allocs->units_known && !ar->home.env->stopping)\n        return;\n",
        "",
    ),
    (
        "an allocation whose slice systemd has forgotten is set up again",
        "src/client/alloc/alloc_runner.c",
        "ar->steps.doing != STEPS_BEGIN &&",
        "ar->steps.doing == STEPS_REST &&",
    ),
    (
        "a processor that a task has reserved is its alone",
        "src/sched/cores.c",
        "if (!held_has(held, n->resources->cpu->reservable_cores.items[i]))",
        "",
    ),
]
SERVER = [
    (
        "batch work that a drain has ended is not placed again",
        "src/sched/reconcile_group.c",
        "(!ends && add_place(r, p, out) < 0)",
        "add_place(r, p, out) < 0",
    ),
    (
        "batch work that a drain has ended is not replaced when its node is lost",
        "src/sched/reconcile.c",
        "    if (is_dropped(r->in->job, x) && uuid_is_zero(&x->next_allocation))\n",
        "    if (false)\n",
    ),
]

# The simulator's program in the build directory, and its rules.
SIMULATORS = {"raft": ("tests/sim/raft/raft_sim", RAFT), "region": ("tests/sim/region/region_sim", REGION)}
SIMULATORS["server"] = ("tests/sim/server/server_sim", SERVER)


def users(header):
    """Sources of the header's directory: they see it inlined."""
    return glob.glob(f"{ROOT}/{os.path.dirname(header)}/*.c")


def build(file, old, new, where, directory, program):
    """The simulator with one file changed; the rest comes from the build directory."""
    with open(f"{ROOT}/{file}", encoding="utf-8") as source:
        text = source.read()
    if text.count(old) != 1:
        sys.exit(f"{file}: the text to replace occurs {text.count(old)} times:\n{old}")
    changed = f"{where}/{file}"
    os.makedirs(os.path.dirname(changed))
    with open(changed, "w", encoding="utf-8") as target:
        target.write(text.replace(old, new))
    link = subprocess.run(
        ["ninja", "-C", f"{ROOT}/{directory}", "-t", "commands", "-s", program],
        stdout=subprocess.PIPE,
        text=True,
        check=True,
    ).stdout.splitlines()[-1]
    # Its own objects come first, so the linker takes no other copy out of a library.
    own = f"{program}.p/{os.path.basename(file)}.o"
    objects = []
    for source in users(file) if file.endswith(".h") else [changed]:
        objects.append(f"{where}/{len(objects)}.o")
        subprocess.run(
            ["gcc", "-c", "-O2", "-std=gnu17", "-D_GNU_SOURCE", "-fno-strict-aliasing", "-w"]
            + ["-I", f"{where}/src", "-I", where, "-I", f"{ROOT}/src", "-I", ROOT]
            + ["-I", f"{ROOT}/{directory}/src", "-I", "/usr/include/libnl3"]
            + ["-o", objects[-1], source],
            check=True,
        )
    link = link.replace(f"-o {program} ", f"-o {where}/sim " + " ".join(objects) + " ", 1)
    subprocess.run(link.replace(f" {own} ", " "), shell=True, cwd=f"{ROOT}/{directory}", check=True)


def look(mutant, seeds, directory, program):
    rule, file, old, new = mutant
    with tempfile.TemporaryDirectory() as where:
        build(file, old, new, where, directory, program)
        run = subprocess.run(
            [f"{where}/sim", "--seeds", str(seeds), "--failures", "1"],
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )
    found = re.search(r"^seed (\d+)(?: \([^)]*\))?: (?:after [\d.]+ s, )?(.*)$", run.stdout, re.M)
    if found:
        return found.group(1), found.group(2)
    lines = run.stdout.strip().splitlines() or [f"signal {-run.returncode}"]
    return ("–", "nothing") if run.returncode == 0 else ("?", lines[-1])


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("simulator", choices=SIMULATORS)
    parser.add_argument("--seeds", type=int, default=10000)
    parser.add_argument("--build", default="build-bench")
    parser.add_argument("words", nargs="*")
    args = parser.parse_intermixed_args()
    program, mutants = SIMULATORS[args.simulator]
    print("| without this rule | seed | the simulator says |\n| --- | --- | --- |")
    for mutant in mutants:
        if not args.words or any(word in mutant[0] for word in args.words):
            seed, text = look(mutant, args.seeds, args.build, program)
            print(f"| {mutant[0]} | {seed} | {text} |", flush=True)


if __name__ == "__main__":
    main()
