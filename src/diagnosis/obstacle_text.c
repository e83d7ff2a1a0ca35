// SPDX-License-Identifier: Apache-2.0
/* Describes the obstacles of obstacle.h. A caller who may not read nodes learns neither their names
 * nor their attributes or capacity. */
#include "diagnosis/csi.h"
#include "diagnosis/obstacle.h"
#include "diagnosis/volume.h"
#include "model/instance.h"
#include "sched/place/volumes.h"

static const char *nodes_phrase(struct diagnoser *d, int64_t count, int64_t total)
{
    if (total <= 1)
        return total ? "the only node" : "this node";
    return count == total ? phrase(d, "all %lld nodes", (long long)total)
                          : phrase(d, "%lld of %lld nodes", (long long)count, (long long)total);
}

static struct cause *location_cause(const struct fit *fit, const struct obstacle *o,
                                    const char *nodes)
{
    struct diagnoser *d = fit->d;
    const struct job *j = fit->f->job;
    const bool is_pool = o->kind == OBSTACLE_POOL;
    const char *wanted = is_pool ? (isempty(j->node_pool) ? "default" : j->node_pool)
                                 : strs_join(d->arena, &j->datacenters);
    const char *what = is_pool ? "node pool" : "datacenter";
    struct cause *c = cause_new(d, is_pool ? CAUSE_NODE_POOL : CAUSE_DATACENTER,
                                "the job asks for %s \"%s\", which excludes %s", what,
                                phrase_quote(d, wanted), nodes);
    if (d->may_read_nodes)
        cause_add_evidence(d, c, "%s is in %s \"%s\"", phrase_node(d, o->node), what,
                           is_pool ? node_pool_of(o->node) : nonull(o->node->datacenter));
    cause_suggest(d, c, "node status", NULL, NULL);
    return c;
}

static void add_actual_value(struct diagnoser *d, struct cause *c, const struct node *n,
                             const char *value)
{
    if (d->may_read_nodes && d->in.is_detailed)
        cause_add_evidence(d, c, "on %s, the value is %s", phrase_node(d, n),
                           value ? phrase(d, "\"%s\"", phrase_quote(d, value)) : "not set");
}

static struct cause *constraint_cause(struct diagnoser *d, const struct obstacle *o,
                                      const char *nodes)
{
    struct uuid_text scratch;
    const bool needs_vault = has_prefix(o->name, "${attr.vault.");
    struct cause *c =
        cause_new(d, CAUSE_CONSTRAINT, "%sthe constraint \"%s\" excludes %s",
                  needs_vault ? "the job needs Vault, and " : "", phrase_quote(d, o->name), nodes);
    add_actual_value(d, c, o->node, target_value(&o->constraint->l, o->node, &scratch));
    c->advice = needs_vault ? "Check the vault block of the nodes, and that they reach Vault."
                            : "Correct the constraint, or give a node that value.";
    if (has_prefix(o->name, "${attr." DISKS_ATTRIBUTE "}"))
        c->advice = "ephemeral_disk.required needs a client of this release, so upgrade the nodes.";
    cause_suggest_for_node(d, c, "node status -verbose", o->node);
    return c;
}

static struct cause *driver_cause(struct diagnoser *d, const struct obstacle *o, const char *nodes)
{
    const struct driver_info *info = omap_get(&o->node->drivers, o->name);
    const char *reason = info && d->may_read_nodes && !isempty(info->health_description)
                             ? phrase(d, " (%s: %s)", nonull(o->node->name),
                                      phrase_quote(d, info->health_description))
                             : "";
    struct cause *c = cause_new(d, CAUSE_DRIVER, "driver \"%s\" is %s on %s%s", o->name,
                                info && info->detected ? "unhealthy" : "missing", nodes, reason);
    c->advice = "Run `nomad doctor` on the node to see how to enable or repair the driver.";
    cause_suggest_for_node(d, c, "node status -verbose", o->node);
    return c;
}

static void add_host_networks(struct diagnoser *d, struct objs ports, struct strs *names)
{
    OBJS_FOR (const struct port, p, ports)
        if (!isempty(p->host_network) && !streq(p->host_network, "default") && names->n < 4)
            d->is_out_of_memory |=
                strs_add(d->arena, names, phrase(d, "host network \"%s\"", p->host_network)) < 0;
}

static struct cause *network_cause(const struct fit *fit, const struct obstacle *o,
                                   const char *nodes)
{
    struct diagnoser *d = fit->d;
    struct strs names = {0};
    OBJS_FOR (const struct network_resource, w, fit->f->networks) {
        if (!isempty(w->mode) && !streq(w->mode, "host"))
            d->is_out_of_memory |=
                strs_add(d->arena, &names, phrase(d, "mode \"%s\"", w->mode)) < 0;
        add_host_networks(d, w->reserved_ports, &names);
        add_host_networks(d, w->dynamic_ports, &names);
    }
    struct cause *c = cause_new(d, CAUSE_NETWORK, "its network (%s) is not available on %s",
                                phrase_quote(d, strs_join(d->arena, &names)), nodes);
    cause_suggest_for_node(d, c, "node status -verbose", o->node);
    return c;
}

static struct cause *distinct_cause(struct diagnoser *d, const struct obstacle *o,
                                    const char *nodes)
{
    struct cause *c =
        o->name ? cause_new(
                      d, CAUSE_CONSTRAINT,
                      "the distinct_property constraint on %s excludes %s, where that value is %s",
                      phrase_quote(d, o->name), nodes, o->passed ? "used up" : "not set")
                : cause_new(d, CAUSE_CONSTRAINT,
                            "the distinct_hosts constraint excludes %s, where the job already runs",
                            nodes);
    c->advice = "Lower the count, or add a node.";
    cause_suggest(d, c, "node status", NULL, NULL);
    return c;
}

/* A volume that is being created or moved is on no node yet. */
static const struct volume *find_unlisted_volume(const struct fit *fit, const char *name)
{
    struct diagnoser *d = fit->d;
    struct state_iter it;
    state_iter_all(&it, d->in.snap, TABLE_VOLUMES);
    for (const struct volume *v; budget_step(&d->budget, 2) && (v = state_next(&it));)
        if (streq(v->name, name) && streq(v->ns, fit->f->job->ns) &&
            (!isempty(v->unfinished) || !streq(v->state, VOLUME_READY)))
            return v;
    return NULL;
}

/* Returns why a move cannot go on without one of its nodes, or NULL. */
static const char *absence_of(struct diagnoser *d, const struct uuid *node_id)
{
    const struct node *n = state_get_node(d->in.snap, node_id);
    return !n                       ? "a node was removed"
           : node_is_unreachable(n) ? phrase(d, "%s is down", phrase_node(d, n))
                                    : NULL;
}

/* Returns NULL if neither the servers nor the volume's node know an error. `n` may be NULL. Without
 * an unfinished operation, the volume's `failure` is about a move that has been given up. */
static const char *find_volume_error(const struct volume *v, const struct node *n)
{
    const struct volume_report *report = volume_report_of(n, &v->id);
    if (!isempty(v->failure) && !isempty(v->unfinished))
        return v->failure;
    return !isempty(v->conflict) ? v->conflict : report ? report->failure : NULL;
}

static struct cause *unready_volume_cause(struct diagnoser *d, const struct volume *v)
{
    const struct node *n = state_get_node(d->in.snap, &v->node_id);
    const char *error = find_volume_error(v, n);
    const bool is_move = streq(v->unfinished, VOLUME_MOVE);
    const bool needs_source = is_move && !volume_is_unchanged_on(v, &v->node_id);
    const char *reason = (needs_source ? absence_of(d, &v->from_node) : NULL)
                             ?: is_move ? absence_of(d, &v->node_id)
                                        : NULL;
    const bool is_moving = is_move && !reason && isempty(error);
    if (!reason && !isempty(error) && diagnoser_may(d, CAP_HOST_VOLUME_READ, v->ns))
        reason = phrase_quote(d, error);
    struct cause *c = cause_new(
        d, is_moving ? CAUSE_VOLUME_MOVING : CAUSE_VOLUME, "host volume \"%s\" %s %s%s%s", v->name,
        is_moving ? "is moving to"
        : is_move ? "cannot move to"
                  : "is not ready on",
        n ? phrase_node(d, n) : "a node that was removed", reason ? ": " : "", nonull(reason));
    cause_suggest(d, c, "volume status -type=host", v->ns, phrase(d, "%.8s", UUID_Z(&v->id)));
    return c;
}

/* Returns a node that has a dynamic volume of that name, or NULL. */
static const struct node *find_node_of_volume(const struct fit *fit, const char *name)
{
    struct diagnoser *d = fit->d;
    struct state_iter it;
    state_iter_all(&it, d->in.snap, TABLE_VOLUMES);
    for (const struct volume *v; budget_step(&d->budget, 2) && (v = state_next(&it));)
        if (streq(v->name, name) && streq(v->ns, fit->f->job->ns))
            return state_get_node(d->in.snap, &v->node_id);
    return NULL;
}

/* Returns the volume that the instance waits for although others have the same name, or NULL. */
static const struct volume *find_only_choice(const struct fit *fit, const char *name)
{
    struct diagnoser *d = fit->d;
    const struct volume_request *q = volume_find_request(fit->f->group, fit->alloc_name, name);
    const struct uuid *id =
        q ? volume_demand_of(d->in.snap, fit->f->job, fit->alloc_name, q, name).claimed : NULL;
    struct state_iter it;
    state_iter_all(&it, d->in.snap, TABLE_VOLUMES);
    for (const struct volume *v; id && budget_step(&d->budget, 2) && (v = state_next(&it));)
        if (streq(v->name, name) && streq(v->ns, fit->f->job->ns) && !uuid_eq(&v->id, id))
            return state_get_volume(d->in.snap, id);
    return NULL;
}

static struct cause *only_choice_cause(const struct fit *fit, const struct volume *v)
{
    struct diagnoser *d = fit->d;
    const struct node *n = state_get_node(d->in.snap, &v->node_id);
    struct cause *c = cause_new(
        d, CAUSE_VOLUME,
        "the instance uses only its own host volume \"%s\", on %s, and no other of that name",
        v->name, n ? phrase_node(d, n) : "a node that was removed");
    c->advice = "Let it run there. To give up those data instead, see \"Volumes of the same name\" "
                "in docs/volumes.md.";
    return c;
}

static struct cause *missing_volume_cause(const struct fit *fit, const struct obstacle *o,
                                          const char *nodes)
{
    struct diagnoser *d = fit->d;
    const struct volume *v = find_unlisted_volume(fit, o->name);
    const struct node *n = v ? state_get_node(d->in.snap, &v->node_id) : NULL;
    if (!v || (n && node_is_away(n) && isempty(v->unfinished))) {
        const struct volume *own = find_only_choice(fit, o->name);
        if (own)
            return only_choice_cause(fit, own);
        struct cause *c =
            cause_new(d, CAUSE_VOLUME, "host volume \"%s\" is missing on %s", o->name, nodes);
        const struct node *other = find_node_of_volume(fit, o->name);
        if (other)
            cause_add_evidence(d, c, "a volume of that name is on %s", phrase_node(d, other));
        c->advice =
            other ? "Let the group run on the volume's node, or move the volume with a drain. "
                    "Another volume of that name would be empty."
                  : "Create the volume, or check the host_volume block and its directory on the "
                    "node.";
        cause_suggest_for_node(d, c, "node status -verbose", o->node);
        return c;
    }
    return unready_volume_cause(d, v);
}

/* Returns NULL if the obstacle has neither a holder nor a reservation. */
static const char *holder_phrase(const struct fit *fit, const struct obstacle *o)
{
    const struct allocation *x = o->holder;
    if (o->reservation)
        return phrase(fit->d, "a move of %s",
                      phrase_job(fit->d, o->reservation->ns, o->reservation->job_id));
    if (!x)
        return NULL;
    if (x->job_create_index == fit->f->job->create_index)
        return "another allocation of this job";
    return phrase(fit->d, "%s%s", phrase_job(fit->d, x->ns, x->job_id),
                  alloc_terminal(x) ? ", which is still stopping" : "");
}

static const char *use_phrase(const struct obstacle *o)
{
    return o->reservation ? "reserved for" : "in use by";
}

static struct cause *conflict_cause(const struct fit *fit, const struct obstacle *o, int64_t count)
{
    struct diagnoser *d = fit->d;
    const char *node = phrase_node(d, o->node), *holder = holder_phrase(fit, o)
                                                              ?: d->budget.state
                                                                 ? "other work"
                                                                 : "the node's reserved_ports";
    const struct volume *v =
        o->kind == OBSTACLE_VOLUME ? state_volume_on(d->in.snap, o->node, o->name) : NULL;
    if (v && streq(v->unfinished, VOLUME_MOVE))
        return unready_volume_cause(d, v);
    struct cause *c;
    if (o->kind == OBSTACLE_PORT && !o->port)
        c = cause_new(d, CAUSE_PORT, "too few dynamic ports are free on %s%s%s", node,
                      o->reservation ? "; some are reserved for " : "",
                      o->reservation ? holder : "");
    else if (o->kind == OBSTACLE_PORT)
        c = cause_new(d, CAUSE_PORT, "port %lld on %s is %s %s", (long long)o->port, node,
                      o->reservation ? "reserved for" : "taken by", holder);
    else if (!o->detail)
        c = cause_new(d, CAUSE_VOLUME, "host volume \"%s\" on %s allows one writer, and is %s %s",
                      o->name, node, use_phrase(o), holder_phrase(fit, o) ?: "other work");
    else
        c = cause_new(d, CAUSE_VOLUME, "host volume \"%s\" on %s %s", o->name, node, o->detail);
    if (count > 1)
        cause_add_evidence(d, c, "such a conflict excludes %s", phrase_count(d, count, "node"));
    c->advice = o->kind != OBSTACLE_PORT ? NULL
                : o->port
                    ? "Use another port or a dynamic one, or free the port."
                    : "Widen the range from min_dynamic_port to max_dynamic_port, or add a node.";
    cause_suggest_for_node(d, c, "node status -verbose", o->node);
    if (o->holder && diagnoser_may(d, CAP_READ_JOB, o->holder->ns))
        cause_suggest_for_alloc(d, c, "alloc status", o->holder);
    return c;
}

static struct cause *missing_device_cause(struct diagnoser *d, const struct obstacle *o,
                                          const char *nodes)
{
    const char *name = phrase_quote(d, o->name);
    struct device_attribute_text scratch;
    struct cause *c;
    if (o->passed == DEVICE_IS_ABSENT)
        c = cause_new(d, CAUSE_DEVICE, "device \"%s\" is missing on %s", name, nodes);
    else if (o->passed == DEVICE_IS_REFUSED)
        c = cause_new(d, CAUSE_DEVICE, "no device \"%s\" on %s meets the constraint \"%s\"", name,
                      nodes, phrase_quote(d, o->constraint->text));
    else
        c = cause_new(d, CAUSE_DEVICE,
                      "there are too few suitable devices \"%s\" on %s; it needs %lld, and those "
                      "of a block must have the same model and attributes",
                      name, nodes, (long long)o->needed);
    if (o->passed == DEVICE_IS_REFUSED && o->constraint->l.kind != TGT_DEVICE_IDS)
        add_actual_value(d, c, o->node,
                         device_target_value(&o->constraint->l, o->refused, &scratch));
    c->advice = "Compare the device block with the names and attributes of the node's devices.";
    cause_suggest_for_node(d, c, "node status -verbose", o->node);
    return c;
}

static struct cause *taken_device_cause(const struct fit *fit, const struct obstacle *o,
                                        const char *nodes)
{
    struct diagnoser *d = fit->d;
    const char *node = phrase_node(d, o->node), *holder = holder_phrase(fit, o);
    struct cause *c =
        cause_new(d, CAUSE_DEVICE, "too few devices \"%s\" are %s on %s; it needs %lld",
                  phrase_quote(d, o->name),
                  !o->unhealthy ? "free"
                  : holder      ? "free and healthy"
                                : "healthy",
                  nodes, (long long)o->needed);
    if (holder)
        cause_add_evidence(d, c, "on %s, one is %s %s", node, use_phrase(o), holder);
    if (o->unhealthy && d->may_read_nodes)
        cause_add_evidence(d, c, "on %s, device %s is unhealthy: %s", node,
                           phrase_quote(d, o->unhealthy->id),
                           phrase_quote(d, nonull(o->unhealthy->health_description)));
    cause_suggest_for_node(d, c, "node status -verbose", o->node);
    return c;
}

static struct cause *resource_cause(const struct fit *fit, const struct obstacle *o,
                                    const char *nodes, int64_t count)
{
    struct diagnoser *d = fit->d;
    const char *unit = o->detail, *holder = holder_phrase(fit, o);
    const char *reserved =
        o->reservation ? phrase(d, "; the capacity is reserved for %s", holder) : "";
    const char *shortfall =
        !d->may_read_nodes || !unit
            ? ""
            : phrase(d, ", and %s%s%s is short by %lld%s", count > 1 ? "the closest one, " : "",
                     phrase_node(d, o->node), count > 1 ? "," : "",
                     (long long)(o->needed - o->available), unit);
    struct cause *c =
        unit ? cause_new(d, CAUSE_RESOURCES, "there %s not enough %s on %s; it needs %lld%s%s%s",
                         *unit ? "is" : "are", o->name, nodes, (long long)o->needed, unit,
                         shortfall, reserved)
             : cause_new(d, CAUSE_RESOURCES, "a resource is exhausted on %s: %s%s", nodes,
                         phrase_quote(d, o->name), reserved);
    if (o->holder)
        cause_add_evidence(d, c, "on %s, it is in use by %s", phrase_node(d, o->node), holder);
    if (d->may_read_nodes && unit)
        cause_add_evidence(d, c, "%s has %lld%s left", phrase_node(d, o->node),
                           (long long)o->available, unit);
    c->advice = "Request less, stop other work, or add a node.";
    cause_suggest_for_node(d, c, "node status", o->node);
    return c;
}

static bool has_partial_copy(const struct node *n, const struct volume *v)
{
    const struct volume_report *report = volume_report_of(n, &v->id);
    return report && report->arriving;
}

/* A move leaves its old copy of a volume while the volume's node is away. */
static void mention_old_copy(struct diagnoser *d, struct cause *c, const struct volume *v)
{
    for (size_t i = 0; v && isempty(v->unfinished) && i < v->copies.n; i++) {
        const struct node *n = state_get_node(d->in.snap, &v->copies.items[i]);
        if (!n || node_is_away(n) || has_partial_copy(n, v))
            continue;
        cause_add_evidence(d, c, "an old copy of the volume is still on %s", phrase_node(d, n));
        c->advice =
            "Bring the node back. If it is lost, `nomad volume register` can choose the old "
            "copy, which lacks what was written after the move.";
    }
}

static struct cause *not_ready_cause(const struct fit *fit, const struct obstacle *o, int64_t count)
{
    struct diagnoser *d = fit->d;
    const struct node *n = o->node;
    const struct omap *volumes = &fit->f->group->volumes;
    const bool was_drained = n->last_drain && n->last_drain->status == DRAIN_COMPLETE;
    const enum cause_kind kind = n->status != NODE_READY ? CAUSE_NODE_DOWN
                                 : n->drain              ? CAUSE_NODE_DRAINING
                                                         : CAUSE_NODE_INELIGIBLE;
    const char *state = n->status != NODE_READY ? enum_text(&node_status_texts, n->status)
                        : n->drain              ? "draining"
                        : was_drained && !node_ineligibility_event(n) ? "ineligible after a drain"
                                                                      : "ineligible";
    /* The job's own allocations show the names of their nodes. */
    const char *node = map_get(&fit->by_node, uuid_key(&n->id))
                           ? phrase(d, "node \"%s\"", nonull(n->name))
                           : phrase_node(d, n);
    const char *volume =
        volumes->n && !volume_is_csi(volumes->items[0].value)
            ? nonull(volume_source(d->arena, volumes->items[0].value, fit->alloc_name))
            : NULL;
    struct cause *c =
        volume ? cause_new(d, kind, "host volume \"%s\" is on %s, which is %s", volume, node, state)
               : cause_new(d, kind, "%s could run it, but is %s", node, state);
    if (count > 1)
        cause_add_evidence(d, c, "%s could run it, and none of them is ready",
                           phrase_count(d, count, "node"));
    c->advice = kind == CAUSE_NODE_DOWN ? "Bring the node back." : NULL;
    if (volume && kind == CAUSE_NODE_DOWN)
        mention_old_copy(d, c, state_volume_on(d->in.snap, n, volume));
    cause_suggest_for_node(
        d, c, kind == CAUSE_NODE_INELIGIBLE ? "node eligibility -enable" : "node why", n);
    if (d->may_read_nodes) {
        c->node_id = n->id;
        c->node_name = n->name;
    }
    return c;
}

struct cause *obstacle_cause(const struct fit *fit, const struct obstacle *found, int64_t count,
                             int64_t total)
{
    struct obstacle own = *found, *o = &own;
    if (o->kind >= OBSTACLE_VOLUME && o->kind <= OBSTACLE_RESOURCE)
        obstacle_find_holder(fit, o);
    const char *nodes = nodes_phrase(fit->d, count, total);
    switch (o->kind) {
    case OBSTACLE_POOL:
    case OBSTACLE_DATACENTER:
        return location_cause(fit, o, nodes);
    case OBSTACLE_CONSTRAINT:
        return constraint_cause(fit->d, o, nodes);
    case OBSTACLE_NO_VOLUME:
        return missing_volume_cause(fit, o, nodes);
    case OBSTACLE_DRIVER:
        return driver_cause(fit->d, o, nodes);
    case OBSTACLE_NO_DEVICE:
        return missing_device_cause(fit->d, o, nodes);
    case OBSTACLE_DEVICE:
        return taken_device_cause(fit, o, nodes);
    case OBSTACLE_NETWORK:
        return network_cause(fit, o, nodes);
    case OBSTACLE_DISTINCT:
        return distinct_cause(fit->d, o, nodes);
    case OBSTACLE_CSI: {
        const struct csi_misfit m = csi_demand_check(&fit->csi, o->node, (struct objs){0});
        return csi_misfit_cause(fit->d, &m, nodes);
    }
    case OBSTACLE_VOLUME:
    case OBSTACLE_PORT:
        return conflict_cause(fit, o, count);
    case OBSTACLE_RESOURCE:
        if (count < total)
            nodes = phrase(fit->d, "%s that could otherwise run it",
                           phrase_count(fit->d, count, "node"));
        return resource_cause(fit, o, nodes, count);
    default:
        assert(o->kind == OBSTACLE_NOT_READY);
        return not_ready_cause(fit, o, count);
    }
}

/* --- the scheduler's counts --- */

static const struct ikv *most_frequent(const struct imap *m)
{
    const struct ikv *best = NULL;
    for (size_t i = 0; i < m->n; i++)
        if (!best || m->items[i].value > best->value)
            best = &m->items[i];
    return best;
}

struct cause *metric_cause(struct diagnoser *d, const struct job *j, const struct alloc_metric *m)
{
    const struct ikv *exhausted = most_frequent(&m->dimension_exhausted),
                     *filtered = most_frequent(&m->constraint_filtered);
    struct cause *c;
    if (m->quota_exhausted.n) {
        const struct quota *q = state_quota_of(d->in.snap, j->ns);
        c = cause_new(d, CAUSE_QUOTA, "the namespace's quota \"%s\" is used up: %s",
                      q ? q->name : "", phrase_quote(d, strs_join(d->arena, &m->quota_exhausted)));
        c->advice = "Raise the quota, or stop other work that counts against it.";
        cause_suggest(d, c, "namespace status", NULL, j->ns);
        return c;
    }
    if (exhausted)
        c = cause_new(d,
                      has_prefix(exhausted->key, "network")   ? CAUSE_PORT
                      : has_prefix(exhausted->key, "devices") ? CAUSE_DEVICE
                                                              : CAUSE_RESOURCES,
                      "a resource is exhausted on %s: %s",
                      nodes_phrase(d, exhausted->value, MAX(m->nodes_evaluated, (int64_t)1)),
                      phrase_quote(d, exhausted->key));
    else if (filtered)
        c = cause_new(d, CAUSE_CONSTRAINT, "the constraint \"%s\" excludes %s",
                      phrase_quote(d, filtered->key),
                      nodes_phrase(d, filtered->value, MAX(m->nodes_evaluated, (int64_t)1)));
    else
        c = cause_new(d, CAUSE_NO_NODES, "no node is ready in the job's datacenters and node pool");
    cause_suggest(d, c, "node status", NULL, NULL);
    return c;
}
