// SPDX-License-Identifier: Apache-2.0
/* Checks the invariants of tasks, their credentials and their services. */
#include <inttypes.h>
#include <stdio.h>

#include "tests/sim/tasks/tasks.h"

/* Allows for a request that times out, the longest retry delay, and a restart. */
#define RECOVERY (3 * NSEC_MIN)
/* An agent also needs up to five minutes to learn of a revocation. */
#define DISCOVERY (RECOVERY + 5 * NSEC_MIN)
/* A deployment that fails needs its deadlines. */
#define SETTLING (25 * NSEC_MIN)

static const char *const type_names[] = {"identity", "Vault token", "database lease", "certificate",
                                         "Consul token"};

static void fail_process(const struct process *p, const char *what, const char *detail)
{
    world_fail(&scene.w, "%s (%.8s) %s: %s", p->job, UUID_Z(&p->alloc), what, nonull(detail));
}

static bool is_recovering(void)
{
    return scene_now() - scene.outage_until < RECOVERY;
}

static bool is_settled(void)
{
    return scene_now() - MAX(scene.outage_until, scene.changes_until) > SETTLING;
}

/* An agent that dies right after an action may not have recorded it, and the next one repeats it.
 */
static bool agent_died_after(nsec_t action)
{
    for (size_t i = scene.deaths.n; i-- > 0 && scene.deaths.items[i] >= action;)
        if (scene.deaths.items[i] - action < NSEC_SEC)
            return true;
    return false;
}

static bool should_run(const struct snap *snap, const struct uuid *alloc)
{
    const struct allocation *a = state_get_alloc(snap, alloc);
    return a && !alloc_terminal(a);
}

/* ---- credentials ---- */

static void check_credentials_in(const struct process *p, const char *text)
{
    for (const struct issued *c; (c = ledger_next(&text));) {
        nsec_t end;
        const bool is_revoked = ledger_end(c, &end)->revoked_at;
        if (is_revoked ? scene_now() - MAX(end, scene.outage_until) > DISCOVERY
                       : end <= scene_now() && !is_recovering())
            fail_process(p,
                         is_revoked ? "holds a revoked credential" : "holds an expired credential",
                         type_names[c->type]);
    }
}

/* A process that is to end gets nothing new during its shutdown_delay. */
void rule_credentials_are_valid(const struct process *p)
{
    cleanup_snap struct snap *snap = state_pin(scene.w.v.state);
    if (p->has_shutdown_delay && !should_run(snap, &p->alloc))
        return;
    check_credentials_in(p, p->files.p);
    check_credentials_in(p, p->env.p);
}

/* A task has several identities, so they cannot be compared in this way. */
void rule_replacement_is_due(const struct issued *c)
{
    const struct issued *old = c->earlier;
    nsec_t end;
    if (!old || c->type == IDENTITY || old->parent != c->parent || is_recovering() ||
        old->since < scene.outage_until + RECOVERY || agent_died_after(old->since))
        return;
    ledger_end(old, &end);
    if (end - scene_now() > scene.life[c->type] * 2 / 3 ||
        (end > scene_now() && c->parent && c->until <= old->until))
        world_fail(&scene.w, "%.8s replaces a credential that is not due: %s", UUID_Z(&c->owner),
                   type_names[c->type]);
}

/* ---- notifications ---- */

static const struct issued *find_type(const char *text, enum credential_type type)
{
    const struct issued *c;
    while ((c = ledger_next(&text)) && c->type != type)
        ;
    return c;
}

/* The new value of a `secret` block is in no file, so a newer lease must count as a reason. */
void rule_notice_has_reason(const struct process *p, struct str files, const char *notice)
{
    cleanup_snap struct snap *snap = state_pin(scene.w.v.state);
    const struct issued *token = find_type(files.p, VAULT_TOKEN);
    const struct issued *lease = find_type(files.p, DB_LEASE);
    const struct issued *in_env = find_type(p->env.p, DB_LEASE);
    if (!should_run(snap, &p->alloc) || agent_died_after(MAX(p->notified_at, p->started_at)) ||
        agent_died_after(p->earlier_notified_at) || (in_env && in_env->is_replaced))
        return;
    /* A file may change back during a shutdown_delay. */
    if (str_eq(files, buf_str(&p->files)) && !p->has_shutdown_delay && !p->early_changes &&
        !is_recovering())
        fail_process(p, "is notified although nothing has changed", notice);
    if (lease && lease->parent != token && !is_recovering() && !agent_died_after(token->since))
        fail_process(p, "is notified of a token before its lease is replaced", notice);
    if (!token && is_settled())
        fail_process(p, "does not come to rest", notice);
}

/* ---- services ---- */

void rule_service_may_go(const struct machine *m, const char *id)
{
    cleanup_snap struct snap *snap = state_pin(scene.w.v.state);
    struct process *p = process_named(m, id);
    /* The request for a task's service races with the stop and with the next start. */
    const bool is_restarted =
        p && !streq(p->job, "web") &&
        (process_files_changed(m, p) || p->early_changes || scene_now() - p->started_at < NSEC_MIN);
    if (p && p->has_shutdown_delay) /* Its file may have changed back already. */
        p->withdrawn_at = is_restarted ? 0 : scene_now();
    else if (p && p->is_running && should_run(snap, &p->alloc) && !is_restarted)
        fail_process(p, "loses its service while it runs", id);
}

static const struct service_registration *find_registration(const struct snap *snap,
                                                            const struct uuid *alloc)
{
    struct state_iter it;
    const struct service_registration *r;
    state_iter_all(&it, snap, TABLE_SERVICES);
    while ((r = state_next(&it)) && !uuid_eq(&r->alloc_id, alloc))
        ;
    return r;
}

static void check_consul_service(const struct machine *m, const struct process *p)
{
    const struct val service = consul_registration(m, &p->alloc);
    const struct val tags = val_at(service, "Tags");
    char word[32];
    snprintf(word, sizeof(word), "word-%" PRIu64, scene.word);
    if (service.type != VAL_MAP)
        fail_process(p, "is not registered", "Consul");
    else if (streq(p->job, "db") &&
             (!streq(p->env.p, word) || !str_eqz(tags.list.items[0].s, word)))
        fail_process(p, "has an outdated variable or tag", tags.list.items[0].s.p);
}

static void check_reader(const struct snap *snap, const struct process *p)
{
    const char *of = streq(p->job, "left") ? "right" : streq(p->job, "right") ? "left" : p->job;
    const struct service_registration *r = find_registration(snap, &p->alloc);
    struct state_iter it;
    if (!scene.readers_use_consul && (!r || !streq(r->status, REGISTRATION_PASSING)))
        fail_process(p, "is not registered as passing", r ? r->status : "");
    state_allocs_by_job(&it, snap, "default", of);
    for (const struct allocation *a; (a = state_next(&it));)
        if (alloc_terminal(a) == !!strstr(p->files.p, UUID_Z(&a->id)))
            fail_process(p, "has an outdated list of peers", p->files.p);
}

/* A task that is restarted for a new credential is down for a few seconds. */
static void check_steady_state(const struct snap *snap, const struct machine *m,
                               const struct process *p)
{
    const struct allocation *a = state_get_alloc(snap, &p->alloc);
    if (!should_run(snap, &p->alloc)) {
        if (p->is_running || consul_registration(m, &p->alloc).type == VAL_MAP ||
            find_registration(snap, &p->alloc))
            fail_process(p, "has ended", "its process or its service is left");
        return;
    }
    if (scene_now() - MAX(p->started_at, p->notified_at) < NSEC_MIN ||
        (p->is_running && process_files_changed(m, p)))
        return;
    const struct task_state *s = omap_get(&a->task_states, "main");
    if (!p->is_running)
        fail_process(p, "does not run", "");
    else if (s->outages.n)
        fail_process(p, "still reports an outage", s->outages.items[0].value);
    else if (streq(p->job, "db") || streq(p->job, "web"))
        check_consul_service(m, p);
    else if (!streq(p->job, "block"))
        check_reader(snap, p);
}

/* ---- periodic checks ---- */

static void check_process(const struct snap *snap, const struct process *p)
{
    const struct allocation *a = state_get_alloc(snap, &p->alloc);
    if (p->is_running)
        rule_credentials_are_valid(p);
    if (p->is_running && p->withdrawn_at > p->started_at && !is_recovering() &&
        scene_now() - p->withdrawn_at > 10 * NSEC_SEC)
        fail_process(p, "loses its service while it runs", "it was not stopped afterwards");
    if (a && p->is_broken && a->deployment_status && a->deployment_status->healthy == 1)
        fail_process(p, "is healthy", "its check has never passed");
    const struct task_state *s = a ? omap_get(&a->task_states, "main") : NULL;
    if (s && p->is_running && should_run(snap, &p->alloc) && scene.vault_away_since &&
        scene_now() - scene.vault_away_since > DISCOVERY && find_type(p->files.p, VAULT_TOKEN) &&
        !s->outages.n)
        fail_process(p, "reports no outage", "Vault is away");
}

void rules_check(void)
{
    cleanup_snap struct snap *snap = state_pin(scene.w.v.state);
    size_t wanted = 0;
    for (const struct machine *m = scene.machines; m < scene.machines + MACHINES; m++)
        for (size_t i = 0; i < m->processes.n; i++) {
            check_process(snap, m->processes.items[i]);
            wanted += should_run(snap, &m->processes.items[i]->alloc);
            if (is_settled())
                check_steady_state(snap, m, m->processes.items[i]);
        }
    if (is_settled() && wanted != JOBS * COUNT)
        world_fail(&scene.w, "%zu allocations have had a process, of %d", wanted, JOBS * COUNT);
}
