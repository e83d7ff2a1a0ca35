# SPDX-License-Identifier: Apache-2.0
"""The rules that mutants.py removes from the code, one at a time."""

import dataclasses

import seeds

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
        "a server that hears a leader grants no pre-vote",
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
        "a read is confirmed in a round begun after the request",
        "src/raft/leader.c",
        "    raft_broadcast(r, RAFT_HEARTBEAT);\n    struct raft_pending_read",
        "    struct raft_pending_read",
    ),
    (
        "a read waits for the term's first entry",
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
        "no server changes before the term's first entry is committed",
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
        "a change of servers is undone when its entry is removed",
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
        "        if (!raft_log_term(&r->log, ev->index + i, &term) ||"
        " ev->entries[i]->term != term)",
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
        "    if (r >= 0)\n        r = w->fs->sync(w->fs->ctx, w->fd);\n    if (r < 0) {\n"
        "        uint64_t file",
        "    if (r < 0) {\n        uint64_t file",
    ),
    (
        "the manifest is replaced in one step",
        "src/raft-io/manifest.c",
        "    if (r >= 0)\n        r = fs->sync_dir(fs->ctx, dir);\n"
        "    return r < 0 ? err_errno(err, r, \"%s\", path.z) : 0;",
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
        ".is_stale = less && !consistent",
        ".is_stale = false",
    ),
    (
        "a client follows an older list that the leader confirms",
        "src/client/node/listing.c",
        ".is_stale = less && !consistent",
        ".is_stale = less",
    ),
    (
        "a client ends what the servers have forgotten",
        "src/client/node/client_poll.c",
        "if (ar->removed || is_listed)",
        "if (is_unfinished(ar) || ar->removed || is_listed)",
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
        "who was declared lost does not live again",
        "src/server/apply/fsm_alloc.c",
        "(alloc_client_terminal(old) && !alloc_client_terminal(u))",
        "false",
    ),
    (
        "the time in the log never goes back",
        "src/server/controllers/env.h",
        "env->latest = MAX(env->latest, env->now(env));",
        "env->latest = env->now(env);",
    ),
    (
        "a new leader gives every node time to call",
        "src/server/controllers/heartbeat.c",
        "is_alive(h, get_beat(h, &n->id), now + h->o.failover_ttl);",
        "is_alive(h, get_beat(h, &n->id), now);",
    ),
    (
        "a drain is over when nothing is left, not when all was told to go",
        "src/server/controllers/drain.c",
        "return !alloc_client_terminal(x) && !csi_plugin_stays(",
        "return !alloc_terminal(x) && !csi_plugin_stays(",
    ),
    (
        "a drain waits until the data of its allocations have been read",
        "src/server/controllers/drain.c",
        "empty = empty && !has_data_to_migrate(p, x, over);",
        "(void)has_data_to_migrate(p, x, over);",
    ),
    (
        "who takes data from another node says so from the first report on",
        "src/client/alloc/alloc_runner.c",
        "    if (status == ALLOC_PENDING && alloc_runner_migrates(ar))\n",
        "    if (status == ALLOC_PENDING && alloc_runner_migrates(ar) && !ar)\n",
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
        "    if (!ar->allocs->units_known && !ar->ctx.env->stopping)\n        return;\n",
        "",
    ),
    (
        "an allocation whose slice systemd has forgotten is set up again",
        "src/client/alloc/alloc_runner.c",
        "if (ar->hooks.phase == HOOKS_BEGIN)",
        "if (ar->hooks.phase != HOOKS_IDLE)",
    ),
    (
        "a processor that a task has reserved is its alone",
        "src/sched/cores.c",
        "if (!held_has(cores_on(r->l, o->slot)->held, all.items[i]))",
        "",
    ),
    (
        "a client sends its services again after requests that may arrive late",
        "src/client/service/registry.c",
        "    env_timer_start(r->resync_timer, resend_all, CLIENT_RESYNC_MS);\n",
        "    (void)resend_all;\n",
    ),
    (
        "an allocation is torn down only after its end is on disk",
        "src/client/alloc/alloc_runner.c",
        "ar->phase == PHASE_RECORDING_END || ",
        "",
    ),
    (
        "before its deadline, a drain waits for a replacement that is not placed yet",
        "src/server/controllers/drain.c",
        "!over && (last != x || alloc_should_leave(x)) && awaits_replacement(p, last)",
        "false",
    ),
    (
        "a drain waits for data while the agent that takes them restarts",
        "src/server/controllers/drain.c",
        "!node_is_away(there)",
        "there->status == NODE_READY",
    ),
]
SCHEDULING = [
    (
        "scheduling: a queue keeps its limit",
        "src/server/apply/fsm_wait.c",
        "used >= limit",
        "used > limit",
    ),
    (
        "scheduling: the end of a wait causes an evaluation",
        "src/server/apply/fsm_wait.c",
        "j->create_index != f->result->index",
        "false",
    ),
    (
        "scheduling: a victim's job is evaluated",
        "src/server/apply/fsm_plan.c",
        "if (newest) /*",
        "if (false) /*",
    ),
    (
        "scheduling: the ledger counts the holders of a device",
        "src/sched/devices_run.c",
        "x->is_healthy && !x->holders",
        "x->is_healthy",
    ),
    (
        "scheduling: a planned move is made",
        "src/server/controllers/drain_rebalance.c",
        "if (!is_its_turn(p, x, target))",
        "if (is_its_turn(p, x, target))",
    ),
]
CSI = [
    (
        "CSI: a single-node volume has one user",
        "src/model/csi_rules.c",
        "!streq(holder->attachment_mode, c->attachment_mode))\n        return true;",
        "!streq(holder->attachment_mode, c->attachment_mode))\n        return false;",
    ),
    (
        "CSI: a lost writer that cannot be fenced keeps its claim",
        "src/sched/csi_claims.c",
        "if (!csi_claim_is_sole_writer(v, c))",
        "if (c)",
    ),
    (
        "CSI: the claim of an ended allocation is released",
        "src/server/controllers/csi_controller.c",
        "csi_claim_is_ending(c) || !x || alloc_client_terminal(x)",
        "csi_claim_is_ending(c) || !x",
    ),
    (
        "CSI: only a node's last claim detaches the volume",
        "src/server/controllers/csi_controller.c",
        "is_shared = sibling && sibling->may_be_attached;",
        "is_shared = false;",
    ),
]

SERVER = [
    (
        "batch work that ended while it was to be moved is not done again",
        "src/server/apply/fsm_plan.c",
        "return x && x->client_status == ALLOC_COMPLETE",
        "return false && x->client_status == ALLOC_COMPLETE",
    ),
    (
        "batch work that a drain has ended is not placed again",
        "src/sched/migrate.c",
        "return ends ? 0 : add_place(",
        "return add_place(",
    ),
]
SERVER_LOST_NODES = [
    (
        "batch work that a drain has ended is not replaced when its node is lost",
        "src/sched/reconcile.c",
        "    if (is_dropped(r->in->job, x) && uuid_is_zero(&x->next_allocation))\n",
        "    if (false)\n",
    ),
]
# The rules of docs/updates.md.
UPDATES = [
    (
        "safety: a renamed group runs until its successor serves",
        "src/sched/rollout.c",
        "(p->serving < p->wanted || ro->waits)",
        "(p->serving < MIN(p->wanted, (int64_t)1) || ro->waits)",
    ),
    (
        "safety: a renamed group makes way max_parallel at a time",
        "src/sched/removed.c",
        "(struct vacancy_terms){STOP_UPDATING, m.most}",
        "(struct vacancy_terms){STOP_UPDATING, INT64_MAX}",
    ),
    (
        "liveness: a renamed group returns to the places that it gave up",
        "src/sched/outgoing.c",
        "return !s->have_written && ",
        "return false && ",
    ),
    (
        "termination: a renaming that cannot be placed fails at its deadline",
        "src/server/controllers/deployments.c",
        "c.incomplete |= is_renaming;",
        "",
    ),
    (
        "safety: whatever is down counts against max_parallel",
        "src/sched/availability.c",
        "        return v->count - v->serving;",
        "        return v->starting;",
    ),
    (
        "safety: failed allocations are the first surplus",
        "src/sched/surplus.c",
        "        return -1;",
        "        return 100;",
    ),
    (
        "safety: serving allocations are the last surplus",
        "src/sched/surplus.c",
        "r->batch ? 0 : (int)standing_of(r, x)",
        "0",
    ),
    (
        "safety: an in-place update makes no allocation healthy",
        "src/server/apply/fsm_plan.c",
        "f->cmd->version >= 6 && alloc_was_healthy(a)",
        "true",
    ),
    (
        "safety: the restart of a system job's failed allocation counts against max_parallel",
        "src/sched/reconcile_system.c",
        "e->sets.keep.n + e->restarts",
        "e->sets.keep.n",
    ),
    (
        "safety: a drain keeps the last instance",
        "src/sched/migrate.c",
        "if ((is_last && ",
        "if ((!is_last && ",
    ),
    (
        "safety: start_first waits until the replacement serves",
        "src/sched/migrate.c",
        "standing_of(r, x) != STANDING_SERVING",
        "false",
    ),
    (
        "liveness: a new version replaces failed allocations at once",
        "src/sched/versions.c",
        "        return older(r->in->job, failed);",
        "        return false;",
    ),
    (
        "liveness: the working version replaces what the failed one has taken down",
        "src/sched/versions.c",
        "        return own ? own : newest;\n    return working;",
        "        return own ? own : newest;\n    return newest;",
    ),
    (
        "liveness: a failed deployment does not hold back missing allocations",
        "src/sched/reconcile_group.c",
        "!versions_may_fill(r, g)",
        "r->versions.holds_back",
    ),
    (
        "liveness: a healthy replacement leads to the next step",
        "src/state/count.c",
        "(s->migrating || s->job_versions",
        "(s->job_versions",
    ),
    (
        "liveness: a system job that fits nowhere returns to the nodes that it had",
        "src/sched/reconcile_system.c",
        "        q = restore_vacated(e);",
        "        q = 0;",
    ),
    (
        "termination: an update has a deadline before anything is placed",
        "src/server/apply/fsm_deployment.c",
        "        start_deadlines(f, own);",
        "        (void)own;",
    ),
    (
        "termination: a placement restarts the deadline",
        "src/state/write_deployment.c",
        "old || !now->reschedule_tracker || s->placed == 0",
        "false",
    ),
    (
        "termination: the loss of a healthy allocation restarts the deadline",
        "src/state/write_deployment.c",
        "    return is_healthy_member(old, &now->deployment_id) &&",
        "    return false &&",
    ),
    (
        "termination: a deployment says that it waits for capacity",
        "src/server/apply/fsm_deployment.c",
        "e->failed_tg_allocs.n ?",
        "false ?",
    ),
    (
        "honesty: a deployment succeeds only when its allocations are healthy",
        "src/sched/rollout.c",
        "deployment_health_of(x) != 1 || alloc_terminal(x)",
        "false",
    ),
    (
        "honesty: an update leaves no system job without a node",
        "src/sched/reconcile_system.c",
        "if (!is_proven && (!e->distinct || count_stranded(e)))",
        "if (false)",
    ),
]
# These need a history of three actions.
UPDATES_LONG = [
    (
        "safety: a serving original outranks a replacement that does not serve",
        "src/sched/absent.c",
        "standing < standing_of(r, original) ? original : fresh",
        "fresh",
    ),
    (
        "honesty: a system job's version that has run nowhere is not deployed",
        "src/sched/rollout.c",
        " || (ro->known && !s->keep.n)",
        "",
    ),
]
# These mutants show that --check-streams can fail.
RAFT_STREAMS = [
    (
        "faults of the consensus simulation do not draw from a link's stream",
        "tests/sim/raft/trouble.c",
        "random_stream_fork(&s->faults)",
        "random_stream_fork(&s->nodes[0].links[1])",
    ),
]
REGION_STREAMS = [
    (
        "network delays do not draw from the stream of the users' actions",
        "tests/sim/region/post.c",
        "struct random_stream *link = &g->links[from][to];",
        "struct random_stream *link = &g->users;",
    ),
]
SERVER_STREAMS = [
    (
        "users act at times that do not depend on the server's timers",
        "tests/sim/server/alone.c",
        "        w->v.now = until;\n",
        "        w->v.now = MAX(until, venv_next(&w->v) - 1);\n",
    ),
]

# No seed is known to kill these mutants. README.md says why the rules stay. Only --search with a
# word that selects them runs them.
SURVIVORS = {
    "votes compare what is on the disk",
    "entries read back from the disk are sent only if they are still the log's",
    "what a change of term overtakes is not reported",
    "a name lives once",
    "who was declared lost does not live again",
    "nothing begins before the units are known",
    "before its deadline, a drain waits for a replacement that is not placed yet",
    "a client sends its services again after requests that may arrive late",
    "an allocation is torn down only after its end is on disk",
    "an event is recorded before it is reported",
}

TASKS = [
    (
        "a new credential is rendered with the last usable inputs",
        "src/client/template/deps.c",
        "tpl->has_new_lease && tpl->has_stored_inputs && !tpl->first_change",
        "false",
    ),
    (
        "a template that is rendered once keeps its leases",
        "src/client/template/deps.c",
        "        drop_unleased_keys(tpl);",
        "        task_template_unwatch(tpl), (void)drop_unleased_keys;",
    ),
    (
        "an instance that returns after each restart is awaited",
        "src/client/template/damping.c",
        "m->returns += disrupted_at > m->returned_at;",
        "",
    ),
    (
        "a check that fails in Consul after a restart is a sign of a loop",
        "src/client/template/service_lists.c",
        "tr->ctx->unlisted_at > d->restarted_at",
        "false",
    ),
    (
        "a restart of an instance does not change a file that has the time in it",
        "src/client/template/renderer.c",
        "key_lists_services(x->key)",
        "false",
    ),
    (
        "the history of a list outlives the agent",
        "src/client/template/service_lists.c",
        "!stored->restarted_at ||",
        "true ||",
    ),
    (
        "a shutdown_delay does not outlast credentials",
        "src/client/task/task_fsm.c",
        "s->e->max_delay ?: INT64_MAX",
        "INT64_MAX",
    ),
    (
        "a lease that ends with a batch token waits for the next token",
        "src/client/template/source_vault.c",
        "action == LEASE_ACQUIRE && awaits_next_token(s)",
        "false && awaits_next_token(s)",
    ),
    (
        "what was leased under a replaced token is read again",
        "src/client/template/source_vault.c",
        "    if (ends_with_old_token(s)) {",
        "    if (false) {",
    ),
    (
        "a task hears of a new token together with its leases",
        "src/client/task/task_notify.c",
        "!hooks_are_refreshing(&tr->hooks)",
        "true",
    ),
    (
        "a new agent renders before it announces a token",
        "src/client/template/hook.c",
        "tt->state > TEMPLATES_AWAITED && is_outdated)",
        "tt->state > TEMPLATES_AWAITED && is_outdated && is_rendered(tt))",
    ),
    (
        "Vault is asked whether it has revoked a lease",
        "src/client/template/source_vault.c",
        ".is_verifiable = is_leased}",
        ".is_verifiable = false}",
    ),
    (
        "a lease outlives the agent",
        "src/client/template/source_vault.c",
        "memory_file_write(&s->tr->ctx->dir, s->file_name, &held_schema, s->held);",
        "",
    ),
    (
        "a task that follows services keeps its own while it restarts",
        "src/client/service/alloc_services.c",
        "if (tr && tr->keeps_services)",
        "if (false)",
    ),
    (
        "an instance that restarts on purpose stays in templates",
        "src/client/template/nomad_query.c",
        " streq(s->phase, REGISTRATION_RESTARTING) ||",
        "",
    ),
    (
        "checks count while Consul is away",
        "src/client/check/checks.c",
        "    nsec_t since = 1;\n",
        "if (ar->checks && !consul_is_available(ar->checks->all->consul)) return 1; "
        "nsec_t since = 1;",
    ),
    (
        "what Consul has lost is registered again",
        "src/consul/sync.c",
        "if (!s->is_registered)",
        "if (false)",
    ),
    (
        "the end of an outage is reported",
        "src/client/task/credential.c",
        "task_outage_set(c->tr, c->kind->outage, NULL);",
        "",
    ),
    (
        "an event is recorded before it is reported",
        "src/client/node/client_update.c",
        "!awaits_record(b, ar) && ",
        "",
    ),
]


@dataclasses.dataclass(frozen=True)
class Mutant:
    simulator: str  # A key of seeds.PROGRAMS.
    flags: tuple[str, ...]  # The flags with which --search runs the simulator.
    rule: str
    file: str
    old: str
    new: str

    @property
    def program(self) -> str:
        return seeds.PROGRAMS[self.simulator]


MUTANTS = [
    Mutant(simulator, tuple(flags.split()), *change)
    for simulator, flags, changes in (
        ("raft_sim", "", RAFT),
        ("raft_sim", "--check-streams", RAFT_STREAMS),
        ("region_sim", "", REGION),
        ("region_sim", " ".join(seeds.SCHEDULING), SCHEDULING),
        ("region_sim", "--csi", CSI),
        ("region_sim", "--check-streams", REGION_STREAMS),
        ("server_sim", "--no-kills", SERVER),
        ("server_sim", "--no-kills --lose-drained", SERVER_LOST_NODES),
        ("server_sim", "--no-kills --check-streams", SERVER_STREAMS),
        ("server_updates", "", UPDATES),
        ("server_updates", "--actions 3", UPDATES_LONG),
        ("tasks_sim", "--hours 12", TASKS),
    )
    for change in changes
]
