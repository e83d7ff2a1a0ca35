// SPDX-License-Identifier: Apache-2.0
/* Grants and releases CSI claims, and chooses the controller plugins that attach and detach their
 * volumes. It only changes the state: nodes watch their claims, make the calls and report the
 * results. A new leader therefore has nothing to resume. */
#include "server/controllers/controller.h"

#include "sched/rules/csi_claims.h"
#include "sched/place/volumes.h"

/* A step that has been failing for this long is tried in another way. */
#define ESCALATE_AFTER NSEC_MIN
enum { CHANGES_MAX = 256 }; /* The changes of one pass trigger the next. */

struct pass {
    struct csi_draft draft;
    struct arena *a;
    nsec_t now;
    struct command *command;
    struct controller_result *out;
    bool is_out_of_memory;
};

static void add_to(struct pass *p, struct objs *list, const struct csi_claim *c)
{
    struct csi_claim *copy = arena_memdup(p->a, c, sizeof(*c));
    p->is_out_of_memory |= !copy || objs_add(p->a, list, copy) < 0 ||
                           map_put(&p->draft.changed, uuid_key(&copy->id), copy, NULL) < 0;
}

/* The other claims of its node must not leave the detachment to this one. */
static void delete_claim(struct pass *p, struct csi_claim c)
{
    c.may_be_attached = false;
    add_to(p, &p->command->csi_claims.deleted, &c);
}

static void enter_step(struct pass *p, struct csi_claim c, enum csi_step step,
                       const struct node *controller)
{
    c.step = (int32_t)step;
    c.is_handed_over |= !uuid_is_zero(&c.controller_id) &&
                        !(controller && uuid_eq(&controller->id, &c.controller_id));
    c.controller_id = controller ? controller->id : (struct uuid){{0}};
    c.may_be_attached |= step == CSI_ATTACHING && controller;
    c.may_be_mounted |= step == CSI_MOUNTING;
    add_to(p, &p->command->csi_claims.stored, &c);
}

static bool keeps_failing(struct pass *p, const struct csi_claim *c)
{
    return !isempty(c->failure) &&
           controller_has_come(p->out, p->now, c->step_time + ESCALATE_AFTER);
}

/* A claim stays with its controller if possible, because only one instance can order the calls. */
static void assign_controller(struct pass *p, const struct csi_claim *c, enum csi_step step)
{
    const struct node *n = state_get_node(p->draft.snap, &c->controller_id);
    const bool is_same_step = c->step == (int32_t)step;
    if (!node_healthy_csi_instance(n, CSI_CONTROLLER, c->plugin_id) || n->is_overdue)
        n = state_find_csi_controller(p->draft.snap, c->plugin_id, NULL);
    else if (is_same_step && keeps_failing(p, c))
        n = state_find_csi_controller(p->draft.snap, c->plugin_id, &n->id);
    if (!is_same_step ||
        (n ? !uuid_eq(&n->id, &c->controller_id) : !uuid_is_zero(&c->controller_id)))
        enter_step(p, *c, step, n);
}

static bool plugin_attaches(const struct pass *p, const struct csi_claim *c)
{
    const struct csi_plugin *plugin = state_get_csi_plugin(p->draft.snap, c->plugin_id);
    return plugin && plugin->controller && plugin->controller->attaches;
}

/* Returns another granted claim of the same volume and node, preferably an attached one. */
static const struct csi_claim *find_sibling(const struct pass *p, const struct csi_claim *c)
{
    const struct csi_claim *found = NULL;
    struct state_iter it;
    state_csi_claims_by_volume(&it, p->draft.snap, c->ns, c->volume_id);
    for (const struct csi_claim *other;
         !(found && found->may_be_attached) && (other = csi_draft_next(&p->draft, &it));)
        if (other->step != CSI_WAITING && uuid_eq(&other->node_id, &c->node_id) &&
            !uuid_eq(&other->id, &c->id) && streq(other->external_node_id, c->external_node_id))
            found = other;
    return found;
}

/* --- granting --- */

static void grant_claim(struct pass *p, struct csi_claim c)
{
    const struct csi_volume *v = state_get_csi_volume(p->draft.snap, c.ns, c.volume_id);
    const struct node *n = state_get_node(p->draft.snap, &c.node_id);
    c.plugin_id = v->plugin_id;
    c.external_id = csi_volume_external_id(v);
    c.external_node_id = node_healthy_csi_instance(n, CSI_NODE, v->plugin_id)->node->id;
    const struct csi_claim *sibling = find_sibling(p, &c);
    c.tenure = sibling ? sibling->tenure : snap_index(p->draft.snap);
    if (sibling) {
        c.may_be_attached = sibling->may_be_attached;
        c.publish_context = sibling->publish_context;
    }
    if (plugin_attaches(p, &c) && !c.may_be_attached)
        assign_controller(p, &c, CSI_ATTACHING);
    else
        enter_step(p, c, CSI_MOUNTING, NULL);
}

/* An allocation gets all of its volumes or none, so two cannot wait for each other. */
static void grant_claims(struct pass *p, const struct allocation *x)
{
    struct state_iter it;
    state_csi_claims_by(&it, p->draft.snap, CSI_CLAIMS_BY_ALLOC, &x->id);
    for (const struct csi_claim *c; (c = csi_draft_next(&p->draft, &it));)
        if (c->step == CSI_WAITING && csi_check_grant(&p->draft, c).kind)
            return;
    state_csi_claims_by(&it, p->draft.snap, CSI_CLAIMS_BY_ALLOC, &x->id);
    for (const struct csi_claim *c; (c = csi_draft_next(&p->draft, &it));)
        if (c->step == CSI_WAITING)
            grant_claim(p, *c);
}

/* --- releasing --- */

/* The last claim of a node detaches the volume, and one that fences a writer waits until then. */
static void detach_claim(struct pass *p, const struct csi_claim *c)
{
    const struct csi_claim *sibling = find_sibling(p, c);
    const struct csi_volume *v = state_get_csi_volume(p->draft.snap, c->ns, c->volume_id);
    const bool is_shared = sibling && sibling->may_be_attached;
    const bool fences = c->may_be_mounted && csi_claim_is_sole_writer(v, c);
    if (!c->may_be_attached || (is_shared && !fences))
        delete_claim(p, *c);
    else if (!is_shared || sibling->step == CSI_DETACHING)
        assign_controller(p, c, CSI_DETACHING);
}

/* Purging a node is the operator's statement that it has stopped. */
static void release_claim(struct pass *p, struct csi_claim c)
{
    const struct node *n = state_get_node(p->draft.snap, &c.node_id);
    if (!n && c.may_be_mounted) {
        c.may_be_mounted = false;
        enter_step(p, c, CSI_DETACHING, NULL);
    } else if (c.may_be_mounted && !csi_claim_is_ending(&c)) {
        enter_step(p, c, CSI_UNMOUNTING, NULL);
    } else if (!c.may_be_mounted || c.step == CSI_DETACHING ||
               controller_has_come(p->out, p->now, csi_unmount_deadline(p->draft.snap, &c))) {
        detach_claim(p, &c);
    }
}

/* --- the pass --- */

/* A mount may fail because the attachment is gone, so that is repeated. */
static void advance_claim(struct pass *p, const struct csi_claim *c)
{
    const struct allocation *x = state_get_alloc(p->draft.snap, &c->alloc_id);
    if (csi_claim_is_ending(c) || !x || alloc_client_terminal(x))
        release_claim(p, *c);
    else if (c->step == CSI_WAITING && !alloc_terminal(x))
        grant_claims(p, x);
    else if (c->step == CSI_ATTACHING ||
             (c->step == CSI_MOUNTING && plugin_attaches(p, c) &&
              (!c->may_be_attached || keeps_failing(p, c)) &&
              state_find_csi_controller(p->draft.snap, c->plugin_id, NULL)))
        assign_controller(p, c, CSI_ATTACHING);
}

static int oldest_first(const void *pa, const void *pb)
{
    const struct csi_claim *a = *(void *const *)pa, *b = *(void *const *)pb;
    return COMPARE(a->create_index, b->create_index) ?: uuid_cmp(&a->id, &b->id);
}

static int reconcile_claims(void *ctx unused_arg, struct arena *a, const struct snap *snap,
                            nsec_t now, uint64_t seed[2] unused_arg, struct controller_result *ret)
{
    struct pass p = {{snap}, a, now, command_new(a, CMD_CSI_CLAIMS), ret};
    struct objs claims = {0};
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_CSI_CLAIMS);
    if (!p.command || state_collect(&it, a, &claims) < 0)
        return -ENOMEM;
    ret->visited = claims.n;
    ret->busy = claims.n;
    if (!claims.n)
        return 0;
    if (csi_awaits_reports(snap, now)) {
        ret->next = now + NSEC_SEC;
        return 0;
    }
    objs_sort(claims, oldest_first);
    OBJS_FOR (const struct csi_claim, c, claims)
        if (p.draft.changed.n < CHANGES_MAX && !map_get(&p.draft.changed, uuid_key(&c->id)))
            advance_claim(&p, c);
    const bool has_changes = p.draft.changed.n;
    map_free(&p.draft.changed);
    if (p.is_out_of_memory)
        return -ENOMEM;
    return has_changes ? objs_add(a, &ret->commands, p.command) : 0;
}

static bool is_relevant_change(const struct store_change *c, bool busy)
{
    if (busy && c->table == TABLE_ALLOCS) {
        const struct allocation *old = state_data(c->old), *now = state_data(c->now);
        return old && !alloc_client_terminal(old) && (!now || alloc_client_terminal(now)) &&
               alloc_volume_requests(old)->n;
    }
    return c->table == TABLE_CSI_CLAIMS ||
           (busy && (c->table == TABLE_NODES || c->table == TABLE_CSI_PLUGINS ||
                     c->table == TABLE_CSI_VOLUMES));
}

const struct controller_ops csi_claim_controller = {is_relevant_change, reconcile_claims};
