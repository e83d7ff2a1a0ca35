// SPDX-License-Identifier: Apache-2.0
#include "diagnosis/csi.h"

#include "base/text.h"

/* A step that takes longer than this needs attention. */
#define STEP_TIMEOUT (2 * NSEC_MIN)

/* This is what a claim waits for. */
struct wait {
    const char *clause;
    const char *failure, *advice; /* These may be NULL. */
    bool needs_attention;
};

static const char *node_phrase(struct diagnoser *d, const struct uuid *id)
{
    const struct node *n = state_get_node(d->in.snap, id);
    return n && d->may_read_nodes ? phrase_node(d, n) : phrase(d, "node %.8s", UUID_Z(id));
}

static const char *holder_phrase(struct diagnoser *d, const struct csi_claim *c)
{
    return phrase(d, "allocation %.8s of %s", UUID_Z(&c->alloc_id),
                  phrase_job(d, c->ns, nonull(c->job_id)));
}

static const char *misfit_clause(struct diagnoser *d, const struct csi_misfit *m, const char *nodes)
{
    const char *plugin = phrase_quote(d, m->claim->plugin_id);
    switch (m->kind) {
    case CSI_NO_VOLUME:
        return m->volume ? "it is being deleted" : "it is not registered in this namespace";
    case CSI_NO_PLUGIN:
        return phrase(d, "plugin \"%s\" is not running on %s", plugin, nodes);
    case CSI_UNHEALTHY_PLUGIN:
        return phrase(d, "plugin \"%s\" is unhealthy on %s", plugin, nodes);
    case CSI_OTHER_TOPOLOGY:
        return phrase(d, "its topology excludes %s", nodes);
    case CSI_TOO_MANY_VOLUMES:
        return phrase(d, "plugin \"%s\" has its maximum number of volumes on %s", plugin, nodes);
    case CSI_NO_CONTROLLER:
        return phrase(d, "plugin \"%s\" has no healthy controller", plugin);
    case CSI_READ_ONLY:
        return "the job writes to it, but all of its capabilities are read-only";
    default:
        return phrase(d, "%s has it, and %s not allow both", holder_phrase(d, m->holder),
                      csi_claims_conflict(NULL, m->holder, m->claim)
                          ? "the access modes do"
                          : "the volume's capabilities do");
    }
}

/* --- granted claims --- */

static const char *detach_command(struct diagnoser *d, const struct csi_claim *c)
{
    return phrase(d, "%s %.8s", cause_command(d, "volume detach", c->ns, nonull(c->volume_id)),
                  UUID_Z(&c->node_id));
}

static struct wait step_wait(struct diagnoser *d, const struct csi_claim *c)
{
    const struct node *n = state_get_node(d->in.snap, &c->node_id);
    const char *node = node_phrase(d, &c->node_id);
    const bool is_for_controller = c->step == CSI_ATTACHING || c->step == CSI_DETACHING;
    struct wait w = {.failure = isempty(c->failure) ? NULL : c->failure, .needs_attention = true};
    struct csi_misfit m = {CSI_FITS, c};
    if (!is_for_controller && n && node_is_away(n)) {
        w.clause = phrase(d, "%s is down and may still use it", node);
        const nsec_t at = csi_claim_is_ending(c) ? csi_unmount_deadline(d->in.snap, c) : 0;
        w.advice = at > d->in.now && at < INT64_MAX
                       ? phrase(d, "It will be released %s, when the node has stopped the task.",
                                phrase_due(d, at))
                       : phrase(d, "Bring the node back, or make sure that it is off and run `%s`.",
                                detach_command(d, c));
        return w;
    }
    if (!is_for_controller && !node_healthy_csi_instance(n, CSI_NODE, c->plugin_id))
        m.kind = n && omap_get(&n->csi_nodes, nonull(c->plugin_id)) ? CSI_UNHEALTHY_PLUGIN
                                                                    : CSI_NO_PLUGIN;
    else if (is_for_controller && (c->step == CSI_ATTACHING || c->may_be_attached) &&
             !state_find_csi_controller(d->in.snap, c->plugin_id, NULL))
        m.kind = CSI_NO_CONTROLLER;
    const char *step =
        phrase(d, "%s it on %s",
               c->step == CSI_MOUNTED ? "expanding" : enum_text(&csi_step_texts, c->step), node);
    if (m.kind)
        w.clause = phrase(d, "%s has to wait, because %s", step, misfit_clause(d, &m, "that node"));
    else
        w.clause = phrase(d, "%s %s", step,
                          !w.failure               ? "is in progress"
                          : c->step == CSI_MOUNTED ? "has failed"
                                                   : "failed and will be retried");
    if (m.kind == CSI_NO_PLUGIN && n)
        w.advice = "Run the plugin's job on that node again. A service job needs an instance that "
                   "no other node uses, and capacity for it there.";
    w.needs_attention = m.kind || w.failure || d->in.now > c->step_time + STEP_TIMEOUT;
    return w;
}

static struct wait mounted_wait(struct diagnoser *d, const struct csi_claim *c)
{
    const struct node *n = state_get_node(d->in.snap, &c->node_id);
    struct csi_misfit m = {CSI_FITS, c};
    if (n && !omap_get(&n->csi_nodes, nonull(c->plugin_id)))
        m.kind = CSI_NO_PLUGIN;
    else if (c->may_be_attached && !state_find_csi_controller(d->in.snap, c->plugin_id, NULL))
        m.kind = CSI_NO_CONTROLLER;
    else
        return (struct wait){0};
    return (struct wait){phrase(d, "it cannot be released while %s",
                                misfit_clause(d, &m, node_phrase(d, &c->node_id)))};
}

/* --- waiting claims --- */

static struct wait holder_wait(struct diagnoser *d, const struct csi_misfit *m)
{
    const struct csi_claim *h = m->holder;
    const struct allocation *x = state_get_alloc(d->in.snap, &h->alloc_id);
    const struct node *n = state_get_node(d->in.snap, &h->node_id);
    if (csi_claim_is_ending(h) || (n && node_is_away(n)) ||
        !csi_claims_conflict(m->volume, h, m->claim))
        return step_wait(d, h);
    if (!x || alloc_terminal(x))
        return (struct wait){phrase(d, "%s has it and is stopping", holder_phrase(d, h))};
    const struct allocation *own = state_get_alloc(d->in.snap, &m->claim->alloc_id);
    return (struct wait){
        misfit_clause(d, m, ""), .needs_attention = true,
        .advice = own && alloc_is_canary(own)
                      ? "A canary cannot run beside the only user of a volume. Set canary = 0."
                      : NULL};
}

/* The clause is NULL if the claim itself waits for nothing. */
static struct wait claim_wait(struct diagnoser *d, const struct csi_claim *c)
{
    const struct csi_draft draft = {d->in.snap};
    if (c->step == CSI_MOUNTED && !c->expand_to)
        return mounted_wait(d, c);
    if (csi_awaits_reports(d->in.snap, d->in.now))
        return (struct wait){CSI_AWAITS_REPORTS};
    if (c->step != CSI_WAITING)
        return step_wait(d, c);
    const struct csi_misfit m = csi_check_grant(&draft, c);
    if (m.holder)
        return holder_wait(d, &m);
    return (struct wait){m.kind ? misfit_clause(d, &m, node_phrase(d, &c->node_id)) : NULL,
                         .needs_attention = m.kind};
}

const char *diagnose_csi_claim(struct diagnoser *d, const struct csi_claim *c)
{
    const struct wait w = claim_wait(d, c);
    if (!w.clause)
        return c->step == CSI_WAITING ? "it is granted together with the allocation's other volumes"
                                      : NULL;
    return phrase(d, "%s%s%s%s%s", w.clause, w.failure ? ": " : "", nonull(w.failure),
                  w.advice ? ". " : "", nonull(w.advice));
}

/* --- causes --- */

static struct cause *wait_cause(struct diagnoser *d, enum cause_kind kind, const char *subject,
                                const struct csi_claim *claim, const struct wait *w)
{
    struct cause *c = cause_new(d, kind, "%s waits for CSI volume \"%s\": %s%s%s", subject,
                                phrase_quote(d, claim->volume_id), w->clause,
                                w->failure ? ": " : "", phrase_quote(d, w->failure));
    c->advice = w->advice;
    cause_suggest(d, c, "volume status -type=csi", claim->ns, claim->volume_id);
    return c;
}

struct cause *csi_misfit_cause(struct diagnoser *d, const struct csi_misfit *m, const char *nodes)
{
    struct cause *c = cause_new(d, CAUSE_VOLUME, "CSI volume \"%s\" is unavailable, because %s",
                                phrase_quote(d, m->claim->volume_id), misfit_clause(d, m, nodes));
    if (m->kind == CSI_NO_PLUGIN || m->kind == CSI_UNHEALTHY_PLUGIN || m->kind == CSI_NO_CONTROLLER)
        cause_suggest(d, c, "plugin status", NULL, m->claim->plugin_id);
    else
        cause_suggest(d, c, "volume status -type=csi", m->claim->ns,
                      m->volume ? m->volume->id : NULL);
    c->advice = m->volume ? NULL : "Add it with `nomad volume create` or `nomad volume register`.";
    return c;
}

struct cause *csi_alloc_cause(struct diagnoser *d, const struct allocation *x)
{
    struct cause *c = NULL;
    struct state_iter it;
    state_csi_claims_by(&it, d->in.snap, CSI_CLAIMS_BY_ALLOC, &x->id);
    for (const struct csi_claim *claim; (claim = state_next(&it));) {
        if (claim->step >= CSI_MOUNTED)
            continue;
        const struct wait w = claim_wait(d, claim);
        if (w.clause && (!c || w.needs_attention))
            c = wait_cause(d, w.needs_attention ? CAUSE_VOLUME_CLAIM : CAUSE_STARTING,
                           phrase(d, "group \"%s\"", nonull(x->task_group)), claim, &w);
    }
    return c;
}

static struct cause *remote_claim_cause(struct diagnoser *d, const struct node *n)
{
    struct state_iter it;
    state_allocs_by_node(&it, d->in.snap, &n->id);
    for (const struct allocation *x; (x = state_next(&it));) {
        const struct csi_claim *c = csi_find_remote_holder(d->in.snap, n, x, d->in.now);
        if (c)
            return cause_new(d, CAUSE_DRAINING,
                             "the drain keeps a controller until %s has released a CSI volume",
                             node_phrase(d, &c->node_id));
    }
    return NULL;
}

struct cause *csi_drain_cause(struct diagnoser *d, const struct node *n)
{
    struct cause *c = NULL;
    struct state_iter it;
    state_csi_claims_by(&it, d->in.snap, CSI_CLAIMS_BY_NODE, &n->id);
    for (const struct csi_claim *claim; (claim = state_next(&it));) {
        if (!csi_claim_is_ending(claim) || (c && cause_is(c, CAUSE_DRAIN_BLOCKED)))
            continue;
        const struct wait w = claim_wait(d, claim);
        const enum cause_kind kind = w.needs_attention ? CAUSE_DRAIN_BLOCKED : CAUSE_DRAINING;
        c = diagnoser_may(d, CAP_CSI_READ_VOLUME, claim->ns)
                ? wait_cause(d, kind, "the drain", claim, &w)
                : cause_new(d, kind, "the drain waits for the release of a CSI volume");
    }
    return c ? c : remote_claim_cause(d, n);
}
