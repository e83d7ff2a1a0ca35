// SPDX-License-Identifier: Apache-2.0
#include "server/volumes/volume_recovery.h"

#include <errno.h>

#include "base/hash.h"
#include "base/log.h"
#include "server/apply/fsm_namespace.h"
#include "server/apply/fsm_volumes.h"
#include "server/apply/volume_rules.h"
#include "state/volume_ties.h"

/* Nodes register again as soon as they see the restore, and older agents with their next heartbeat.
 * The first time is for nodes that the snapshot does not know. */
#define WAIT_FOR_NEW_NODES (5 * NSEC_SEC)
#define WAIT_FOR_KNOWN_NODES NSEC_MIN
enum { COMMANDS_MAX = 500 }; /* Per pass. Their changes trigger the next pass. */

/* --- collecting the nodes' reports --- */

struct holder {
    const struct node *node;
    const struct volume_report *report;
    const struct host_volume *offered; /* NULL while its directory is unavailable */
    struct holder *next;
};

struct survey {
    struct arena *a;
    const struct snap *snap;
    struct map holders;    /* The first struct holder, by the ID of the volume. */
    struct map open_pools; /* The names of the pools that have an outdated node. */
    bool awaits_nodes;     /* One of those is not known to be down. */
    bool is_complete;      /* All nodes have had their time to report. */
};

static void survey_free(struct survey *s)
{
    map_free(&s->holders);
    map_free(&s->open_pools);
}

static struct holder *holders_of(const struct survey *s, const struct uuid *id)
{
    return map_get(&s->holders, uuid_key(id));
}

/* Returns the node's entry, which is made for `r` if it has none, or NULL if memory is short. */
static struct holder *add_holder(struct survey *s, const struct node *n,
                                 const struct volume_report *r)
{
    struct holder *first = r ? holders_of(s, &r->id) : NULL;
    if (!r || (first && first->node == n))
        return first;
    struct holder *h = arena_memdup(s->a, &(struct holder){n, r, NULL, first}, sizeof(*h));
    return h && map_put(&s->holders, uuid_key(&r->id), h, NULL) == 0 ? h : NULL;
}

static bool reports_all(const struct node *n)
{
    return n && !n->outdated && smap_get(&n->attributes, VOLUME_REPORTS_ATTRIBUTE);
}

/* An older agent reports only the volumes that it offers to jobs. */
static int survey_node(struct survey *s, const struct node *n)
{
    OBJS_FOR (const struct volume_report, r, n->volume_reports)
        if (!add_holder(s, n, r))
            return -ENOMEM;
    for (size_t i = 0; i < n->host_volumes.n; i++) {
        const struct host_volume *offered = n->host_volumes.items[i].value;
        struct holder *h = holders_of(s, &offered->id);
        if (!uuid_is_zero(&offered->id) && !reports_all(n)) {
            const struct volume_report r = {.id = offered->id};
            if (!(h = add_holder(s, n, arena_memdup(s->a, &r, sizeof(r)))))
                return -ENOMEM;
        }
        if (h && h->node == n && streq(offered->name, n->host_volumes.items[i].key))
            h->offered = offered;
    }
    return 0;
}

static int survey_nodes(struct survey *s)
{
    struct state_iter it;
    int r = 0;
    state_iter_all(&it, s->snap, TABLE_NODES);
    for (const struct node *n; r == 0 && (n = state_next(&it));) {
        s->awaits_nodes |= n->outdated && !node_is_away(n);
        r = n->outdated ? map_put(&s->open_pools, str_of(node_pool_of(n)), (void *)n, NULL)
                        : survey_node(s, n);
    }
    return r;
}

static const struct holder *holder_on(const struct survey *s, const struct volume *v,
                                      const struct uuid *node)
{
    const struct holder *h = holders_of(s, &v->id);
    while (h && !uuid_eq(&h->node->id, node))
        h = h->next;
    return h;
}

static bool is_moving(const struct volume *v)
{
    return streq(v->unfinished, VOLUME_MOVE);
}

/* The record can know of the end of a move before its target does. */
static bool has_full_copy(const struct holder *h, const struct volume *v)
{
    return h && (!h->report->arriving || (uuid_eq(&h->node->id, &v->node_id) && !is_moving(v) &&
                                          h->report->since <= v->modify_time));
}

static bool is_recorded(const struct holder *h, const struct volume *v)
{
    return uuid_eq(&h->node->id, &v->node_id) ||
           (is_moving(v) && uuid_eq(&h->node->id, &v->from_node));
}

/* A move never leaves the pool, so reports from nodes outside it are ignored. */
static bool could_hold(const struct survey *s, const struct holder *h, const struct volume *v)
{
    return (!h->report->ns || streq(h->report->ns, v->ns)) &&
           (!h->offered || streq(h->offered->name, v->name)) &&
           (isempty(v->node_pool) || node_in_pool(h->node, v->node_pool)) &&
           fsm_may_use_node(s->snap, v->ns, h->node);
}

static bool recorded_nodes_lack(const struct survey *s, const struct volume *v)
{
    const struct uuid *const nodes[] = {&v->node_id, is_moving(v) ? &v->from_node : &v->node_id};
    for (size_t i = 0; i < ARRAY_LEN(nodes); i++)
        if (!reports_all(state_get_node(s->snap, nodes[i])) ||
            has_full_copy(holder_on(s, v, nodes[i]), v))
            return false;
    return true;
}

/* --- copies --- */

/* The volume came back to the node of the copy after the snapshot. `own` may be NULL. */
static bool is_newer_copy(const struct volume_report *copy, const struct volume_report *own,
                          const struct volume *v)
{
    const int64_t since = own && own->since ? own->since : v->modify_time;
    return copy && !copy->arriving && copy->since > MAX(MAX(since, v->returned_at), v->chosen_time);
}

bool volume_copy_is_obsolete(const struct snap *snap, const struct volume *v, const struct node *n)
{
    const struct volume_report *own = volume_report_of(state_get_node(snap, &v->node_id), &v->id);
    return !n->outdated &&
           !(snap_restored(snap) && is_newer_copy(volume_report_of(n, &v->id), own, v));
}

bool volume_awaits_confirmation(const struct snap *snap, const struct volume *v)
{
    const struct node *n = v->copies.n ? state_get_node(snap, &v->node_id) : NULL;
    const struct volume_report *own = volume_report_of(n, &v->id);
    return own && !node_is_away(n) && (own->arriving || own->since < v->returned_at);
}

static int add_copy(struct arena *a, struct volume *v, const struct uuid *node)
{
    return volume_has_copy_on(v, node) ? 0 : uuids_add(a, &v->copies, node);
}

static void remove_copy(struct volume *v, const struct uuid *node)
{
    uuids_remove(&v->copies, node);
    uuids_remove(&v->kept_on, node);
}

/* A whole copy is not listed for deletion while it may be the only or the newest one. A partial one
 * is listed once the volume is confirmed elsewhere: it would keep the volume from moving there. */
static int review_copies(const struct survey *s, struct volume *v)
{
    const struct holder *own = holder_on(s, v, &v->node_id);
    const bool is_missing = v->unconfirmed && recorded_nodes_lack(s, v);
    int r = 0;
    for (const struct holder *h = holders_of(s, &v->id); r == 0 && h; h = h->next) {
        if (is_recorded(h, v))
            continue;
        if (h->report->arriving && !v->unconfirmed && could_hold(s, h, v))
            r = add_copy(s->a, v, &h->node->id);
        else if (!h->report->arriving &&
                 (is_missing || is_newer_copy(h->report, own ? own->report : NULL, v)))
            remove_copy(v, &h->node->id);
    }
    return r;
}

/* --- a record from the snapshot --- */

/* A rollback is not repeated: its node has finished it, and tasks may have written since. */
static void confirm_on_node(struct volume *v, const struct holder *h)
{
    const struct volume_report *r = h->report;
    if (is_moving(v) || has_prefix(v->unfinished, VOLUME_RESTORE) ||
        !uuid_eq(&v->node_id, &h->node->id)) {
        v->unfinished = v->failure = NULL;
        v->failing_since = 0;
        v->from_node = v->failed_node = (struct uuid){0};
    }
    v->unconfirmed = false;
    v->returned_at = uuid_eq(&v->node_id, &h->node->id) ? v->returned_at : 0;
    v->node_id = h->node->id;
    remove_copy(v, &h->node->id);
    if (h->offered)
        v->host_path = h->offered->path;
    if (r->capacity > v->capacity && r->capacity_min <= r->capacity_max && r->capacity_min >= 0 &&
        MAX(r->capacity, r->capacity_max) <= VOLUME_CAPACITY_MAX) { /* It has grown. */
        v->capacity = r->capacity;
        v->capacity_min = r->capacity_min;
        v->capacity_max = r->capacity_max;
    }
}

static bool awaits_report(const struct node *n)
{
    return n && n->outdated && !node_is_away(n);
}

/* The source is deleted only after the target has heard of the move's success. So an older agent,
 * which does not say whether its copy is whole, has a whole one if the source has none. */
static int confirm_move(const struct survey *s, struct volume *v)
{
    const struct node *to = state_get_node(s->snap, &v->node_id),
                      *from = state_get_node(s->snap, &v->from_node);
    const struct holder *target = holder_on(s, v, &v->node_id),
                        *source = holder_on(s, v, &v->from_node);
    if (awaits_report(from))
        return 0;
    source = has_full_copy(source, v) ? source : NULL;
    target = has_full_copy(target, v) ? target : NULL;
    if (target && (target->report->since ? !source || source->report->since < target->report->since
                                         : !source && from && !from->outdated)) {
        confirm_on_node(v, target);
        return from && (source || !reports_all(from)) ? add_copy(s->a, v, &from->id) : 0;
    }
    if (source && !target && to && !to->outdated) {
        v->unconfirmed = false; /* The move continues. */
    } else if (source && source->offered) {
        confirm_on_node(v, source);
        return target && target->report->since ? add_copy(s->a, v, &to->id) : 0;
    }
    return 0;
}

/* Returns a whole copy that the record does not account for, and how many there are. */
static const struct holder *find_unrecorded(const struct survey *s, const struct volume *v,
                                            size_t *ret_count)
{
    const struct holder *found = NULL;
    *ret_count = 0;
    for (const struct holder *h = holders_of(s, &v->id); h; h = h->next)
        if (!is_recorded(h, v) && has_full_copy(h, v) && could_hold(s, h, v) &&
            !volume_has_copy_on(v, &h->node->id)) {
            found = h;
            ++*ret_count;
        }
    return found;
}

/* Returns whether a node outside the record has got the volume later than those in it. Tasks may
 * have written to that copy, so starting them on a recorded one would make the two diverge. */
static bool has_newer_copy(const struct survey *s, const struct volume *v)
{
    const struct volume_report *own = NULL;
    for (const struct holder *h = holders_of(s, &v->id); h; h = h->next)
        if (is_recorded(h, v) && has_full_copy(h, v) && (!own || h->report->since > own->since))
            own = h->report;
    for (const struct holder *h = holders_of(s, &v->id); own && h; h = h->next)
        if (!is_recorded(h, v) && could_hold(s, h, v) && is_newer_copy(h->report, own, v))
            return true;
    return false;
}

/* A copy from before the record's last change is not the result of a later move. */
static void confirm_elsewhere(const struct survey *s, struct volume *v)
{
    size_t count;
    const struct holder *h = find_unrecorded(s, v, &count);
    if (s->is_complete && count == 1 && h->offered && recorded_nodes_lack(s, v) &&
        (!h->report->since || h->report->since > v->modify_time))
        confirm_on_node(v, h);
}

static bool is_claimed(const struct snap *snap, const struct volume *v)
{
    struct state_iter it;
    state_claims_by_volume(&it, snap, &v->id);
    return state_next(&it);
}

/* If memory is short, that is assumed. */
static bool has_tied_instance(const struct survey *s, const struct volume *v)
{
    struct uuids users;
    return state_list_former_users(s->snap, v, s->a, &users) < 0 || users.n;
}

/* A node that has not reported may have the data, and a claim would go with the record. Either
 * keeps the record. If another volume waits for its name on the node, only both together do, and
 * an instance's tie then counts as a claim. */
static bool was_deleted(const struct survey *s, const struct volume *v)
{
    if (!v->unconfirmed || !s->is_complete || holders_of(s, &v->id) || !recorded_nodes_lack(s, v))
        return false;
    const struct node *n = state_get_node(s->snap, &v->node_id);
    const bool is_open = map_get(&s->open_pools, str_of(node_pool_of(n)));
    const bool has_claim = is_claimed(s->snap, v);
    if (streq(v->unfinished, VOLUME_DELETE))
        return true;
    if (omap_get(&n->host_volumes, v->name))
        return !is_open || !(has_claim || has_tied_instance(s, v));
    return !is_open && !has_claim;
}

static const char *describe_conflict(const struct survey *s, const struct volume *v)
{
    size_t count;
    const struct holder *h = find_unrecorded(s, v, &count);
    if (!h)
        return v->unconfirmed && !awaits_report(state_get_node(s->snap, &v->node_id))
                   ? "no node has reported a whole copy of it since a snapshot was restored"
                   : "";
    return arena_printf(
        s->a,
        "node %s (%s) has %s%s. No copy is deleted until you choose one with `nomad "
        "volume register` (volumes.md)",
        nonull(h->node->name), UUID_Z(&h->node->id),
        !v->unconfirmed || has_newer_copy(s, v) ? "another copy, which may be newer"
        : !recorded_nodes_lack(s, v) ? "a copy, and the recorded node has not said that it has none"
                                     : "a copy that may not be the newest",
        count > 1 ? ", and so have other nodes" : "");
}

static void log_outcome(const struct volume *old, const struct volume *v)
{
    if (!v)
        log_warn("server", "volume %s (%s) is forgotten: it was deleted after the snapshot",
                 old->name, UUID_Z(&old->id));
    else if (!uuid_eq(&old->node_id, &v->node_id))
        log_warn("server", "volume %s (%s) is on node %s, not on %s as the snapshot said", v->name,
                 UUID_Z(&v->id), UUID_Z(&v->node_id), UUID_Z(&old->node_id));
    if (v && !isempty(v->conflict) && !streq(old->conflict, v->conflict))
        log_warn("server", "volume %s (%s): %s", v->name, UUID_Z(&v->id), v->conflict);
}

static bool needs_review(const struct survey *s, const struct volume *v)
{
    const struct holder *h = holders_of(s, &v->id);
    return v->unconfirmed || !isempty(v->conflict) || (h && (h->next || !is_recorded(h, v)));
}

static int review_record(const struct survey *s, const struct volume *old, uint64_t seed[2],
                         struct objs *commands)
{
    struct volume *v = model_copy(&volume_schema, s->a, old);
    const struct holder *own = holder_on(s, old, &old->node_id);
    int r = v ? 0 : -ENOMEM;
    const bool may_confirm = r == 0 && v->unconfirmed && s->is_complete && !has_newer_copy(s, v);
    if (may_confirm && is_moving(v))
        r = confirm_move(s, v);
    else if (may_confirm && has_full_copy(own, v))
        confirm_on_node(v, own);
    if (r < 0 || review_copies(s, v) < 0)
        return -ENOMEM;
    if (v->unconfirmed)
        confirm_elsewhere(s, v);
    if (s->is_complete && !(v->conflict = describe_conflict(s, v)))
        return -ENOMEM;
    const bool deleted = was_deleted(s, v);
    if (!deleted && model_equal(&volume_schema, old, v, true))
        return 0;
    struct command *c = command_new(s->a, CMD_VOLUME);
    if (!c)
        return -ENOMEM;
    c->volume.op = deleted ? VOLUME_OP_FORGET : VOLUME_OP_FOUND;
    c->volume.object = v;
    log_outcome(old, deleted ? NULL : v);
    r = volume_recovery_add_evals(s->a, s->snap, seed, c);
    return r < 0 ? r : objs_add(s->a, commands, c);
}

int volume_recovery_add_evals(struct arena *a, const struct snap *snap, uint64_t seed[2],
                              struct command *c)
{
    const struct volume *old = state_get_volume(snap, &c->volume.object->id);
    struct objs users = {0};
    if (!old || uuid_eq(&old->node_id, &c->volume.object->node_id))
        return 0;
    int r = volume_displaced_users(a, snap, old, &users);
    for (size_t i = 0; r == 0 && i < users.n; i++) {
        const struct allocation *x = users.items[i];
        struct evaluation *e = controller_new_eval(a, seed, x->job, TRIGGER_ALLOC_STOP);
        r = e ? objs_add(a, &c->evals, e) : -ENOMEM;
    }
    return r;
}

/* --- a volume without a record --- */

/* A node keeps a volume that was forgotten by force. If another one was created for its jobs, they
 * must not find the old data again. Volumes that were adopted themselves do not count. */
static bool was_replaced(const struct snap *snap, const struct holder *h)
{
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_VOLUMES);
    for (const struct volume *v; (v = state_next(&it));)
        if (streq(v->name, h->offered->name) && streq(v->ns, h->report->ns) &&
            v->create_time > h->report->since &&
            (v->create_index < snap_restored(snap) || v->create_time > state_restore_stamp(snap)))
            return true;
    return false;
}

static struct volume *adoption_new(struct arena *a, const struct node *n,
                                   const struct host_volume *h, const char *ns)
{
    const struct volume v = {.id = h->id, .ns = ns, .name = h->name, .node_id = n->id};
    return model_copy(&volume_schema, a, &v);
}

static int review_unknown(const struct survey *s, const struct holder *first, struct objs *ret)
{
    const struct holder *h = NULL;
    size_t count = 0;
    for (const struct holder *one = first; one; one = one->next)
        if (!one->report->arriving) {
            h = one;
            count++;
        }
    if (count != 1 || !h->offered || !h->report->ns || node_is_away(h->node) ||
        h->report->since > state_restore_stamp(s->snap) || was_replaced(s->snap, h))
        return 0;
    struct volume *v = adoption_new(s->a, h->node, h->offered, h->report->ns);
    return v ? objs_add(s->a, ret, v) : -ENOMEM;
}

/* A node that got the volume from an older server has not recorded how it may be used. */
static int allow_all_modes(struct arena *a, struct volume *v)
{
    static const char *const modes[] = {VOLUME_READER, VOLUME_WRITER, VOLUME_SINGLE_WRITER,
                                        VOLUME_MULTI_WRITER};
    for (size_t i = 0; i < ARRAY_LEN(modes); i++) {
        struct volume_capability *c =
            arena_memdup(a, &(struct volume_capability){VOLUME_FILESYSTEM, modes[i]}, sizeof(*c));
        if (!c || objs_add(a, &v->capabilities, c) < 0)
            return -ENOMEM;
    }
    return 0;
}

int volume_recovery_complete(struct arena *a, const struct snap *snap, struct volume *v,
                             const struct volume *described, nsec_t now, struct err *err)
{
    const struct node *n = state_get_node(snap, &v->node_id);
    if (!described)
        return err_set(err, -EINVAL, "the node's agent is too old to describe the volume");
    if (!streq(described->ns, v->ns) || !streq(described->name, v->name))
        return err_set(err, -EINVAL, "the node's volume \"%s\" belongs to another namespace",
                       v->name);
    if (!n || !fsm_may_use_node(snap, v->ns, n))
        return err_set(err, -EINVAL, "namespace \"%s\" may not use the volume's node", v->ns);
    const struct volume *d = model_copy(&volume_schema, a, described);
    if (!d)
        return err_set(err, -ENOMEM, "out of memory");
    v->plugin_id = d->plugin_id;
    v->host_path = d->host_path;
    v->constraints = d->constraints;
    v->parameters = d->parameters;
    v->capacity_min = d->capacity_min;
    v->capacity_max = d->capacity_max;
    v->capacity = d->capacity;
    v->create_time = d->create_time > 0 ? MIN(d->create_time, now) : 1;
    if (!v->capabilities.n)
        v->capabilities = d->capabilities;
    if (!v->capabilities.n && allow_all_modes(a, v) < 0)
        return err_set(err, -ENOMEM, "out of memory");
    int r = volume_check(a, snap, v, NULL, err);
    return r < 0 ? r : volume_check_count(snap, &v->node_id, v->ns, 0, err);
}

/* --- all volumes --- */

/* The index of a restore is later than the clock if the clock has gone back since the snapshot. */
static nsec_t end_of_survey(const struct survey *s, nsec_t now)
{
    const nsec_t restored = state_restore_stamp(s->snap);
    if (restored > now + WAIT_FOR_KNOWN_NODES)
        return now;
    return restored + (s->awaits_nodes ? WAIT_FOR_KNOWN_NODES : WAIT_FOR_NEW_NODES);
}

/* A node that was purged can return with a copy that no record lists. Any other node reports a
 * complete one only for a moment after its deletion. While the volume's own node is away, this one
 * may be the same machine with a new ID. */
static bool is_forgotten_copy(const struct snap *snap, const struct holder *h,
                              const struct volume *v)
{
    const bool is_superseded = h->node->create_index > v->modify_index ||
                               (h->report->since && h->report->since < v->returned_at);
    return h->report->arriving || (is_superseded && node_is_up(state_get_node(snap, &v->node_id)));
}

static int list_forgotten_copies(const struct survey *s, struct objs *commands)
{
    struct state_iter it;
    state_iter_all(&it, s->snap, TABLE_NODES);
    for (const struct node *n; commands->n < COMMANDS_MAX && (n = state_next(&it));)
        OBJS_FOR (const struct volume_report, report, n->volume_reports) {
            const struct holder h = {n, report};
            const struct volume *old = state_get_volume(s->snap, &report->id);
            if (!old || !isempty(old->unfinished) || is_recorded(&h, old) ||
                !is_forgotten_copy(s->snap, &h, old) || volume_has_copy_on(old, &n->id) ||
                !could_hold(s, &h, old))
                continue;
            struct command *c = command_new(s->a, CMD_VOLUME);
            if (!c || !(c->volume.object = model_copy(&volume_schema, s->a, old)) ||
                add_copy(s->a, c->volume.object, &n->id) < 0 || objs_add(s->a, commands, c) < 0)
                return -ENOMEM;
            c->volume.op = VOLUME_OP_FOUND;
        }
    return 0;
}

int volume_recovery_decide(struct arena *a, const struct snap *snap, nsec_t now, uint64_t seed[2],
                           struct volume_recovery *ret)
{
    struct survey s = {.a = a, .snap = snap};
    struct state_iter it;
    struct map_slot *slot;
    *ret = (struct volume_recovery){0};
    if (snap_entry_version(snap) < 6)
        return 0;
    if (!snap_restored(snap))
        return list_forgotten_copies(&s, &ret->commands);
    int r = survey_nodes(&s);
    s.is_complete = now >= end_of_survey(&s, now);
    ret->next = s.is_complete ? 0 : end_of_survey(&s, now);
    state_iter_all(&it, snap, TABLE_VOLUMES);
    for (const struct volume *v; r == 0 && ret->commands.n < COMMANDS_MAX && (v = state_next(&it));)
        if (needs_review(&s, v))
            r = review_record(&s, v, seed, &ret->commands);
    /* The commands may free the name of a volume that is to be adopted. */
    const bool adopts = s.is_complete && !ret->commands.n;
    if (s.is_complete && !adopts)
        ret->next = now + NSEC_SEC;
    for (size_t i = 0; r == 0 && adopts && (slot = map_next(&s.holders, &i));) {
        const struct holder *h = slot->value;
        if (ret->adoptions.n < COMMANDS_MAX && !state_get_volume(snap, &h->report->id))
            r = review_unknown(&s, h, &ret->adoptions);
    }
    survey_free(&s);
    return r;
}

static bool have_same_reports(const struct node *a, const struct node *b)
{
    bool same = a->volume_reports.n == b->volume_reports.n;
    for (size_t i = 0; same && i < a->volume_reports.n; i++)
        same = model_equal(&volume_report_schema, a->volume_reports.items[i],
                           b->volume_reports.items[i], true);
    return same && nodes_have_same_volumes(a, b);
}

bool volume_recovery_is_relevant(const struct store_change *c)
{
    if (c->table == TABLE_VOLUMES) {
        const struct volume *old = state_data(c->old), *now = state_data(c->now);
        return !old || !now || old->unconfirmed || !isempty(old->conflict) ||
               !uuid_eq(&old->node_id, &now->node_id);
    }
    if (c->table != TABLE_NODES)
        return false;
    const struct node *old = state_data(c->old), *now = state_data(c->now);
    if (!old || !now)
        return old || now->host_volumes.n || now->volume_reports.n;
    return !have_same_reports(old, now) || old->outdated != now->outdated ||
           (node_is_away(old) != node_is_away(now) && (now->outdated || now->volume_reports.n));
}

/* --- the operator's choice --- */

/* Only a request that names the volume's ID gives up other copies. */
static int choose_copy(const struct survey *s, struct volume *v, const struct holder *chosen,
                       bool names_id, nsec_t now, struct err *err)
{
    if (!chosen || !could_hold(s, chosen, v))
        return err_set(
            err, -EINVAL,
            "the node has not reported volume %s since the restore, or is not in its pool",
            UUID_Z(&v->id));
    for (const struct holder *h = holders_of(s, &v->id); h; h = h->next) {
        if (h == chosen || !has_full_copy(h, v) || !could_hold(s, h, v))
            continue;
        if (!names_id)
            return err_set(err, -EINVAL,
                           "node %s has a copy of this volume, too. To keep this one and delete "
                           "that one, add `id = \"%s\"`",
                           nonull(h->node->name), UUID_Z(&v->id));
        if (add_copy(s->a, v, &h->node->id) < 0)
            return err_set(err, -ENOMEM, "out of memory");
    }
    confirm_on_node(v, chosen);
    v->conflict = NULL;
    v->chosen_time = now;
    return 1;
}

#define UNFINISHED_COPY "the node's copy is from an unfinished move, and may be incomplete"

/* The copy that a move has left behind lacks whatever was written on the volume's present node. */
static int choose_old_copy(struct arena *a, const struct snap *snap, struct volume *v,
                           const struct holder *chosen, bool names_id, nsec_t now, struct err *err)
{
    const bool is_coming = volume_is_replacing_copy(v) && uuid_eq(&v->node_id, &chosen->node->id);
    const struct uuid holder = is_coming ? v->from_node : v->node_id;
    const struct node *own = state_get_node(snap, &holder);
    const bool is_kept = is_coming || volume_is_kept_on(v, &chosen->node->id);
    if (!isempty(v->unfinished) && (!is_coming || node_is_up(own)))
        return err_set(err, -EINVAL, "the volume is being changed or moved: try again later");
    if (!chosen->report || chosen->report->arriving)
        return err_set(err, -EINVAL, UNFINISHED_COPY);
    if (node_is_up(own) && !volume_is_missing_on(v, own) && !is_kept)
        return err_set(err, -EINVAL,
                       "this is an old copy of a volume that is on node %s, which is up",
                       nonull(own->name));
    struct objs users = {0};
    if (node_is_up(own) && volume_users(a, snap, v, &users) < 0)
        return err_set(err, -ENOMEM, "out of memory");
    if (users.n)
        return err_set(err, -EINVAL, "an allocation still uses the volume on node %s",
                       nonull(own->name));
    if (!names_id)
        return err_set(err, -EINVAL,
                       "this is an old copy, which lacks all that was written after the volume "
                       "had left the node. To use it, and to delete the newer one if its node "
                       "returns, add `id = \"%s\"`",
                       UUID_Z(&v->id));
    if (add_copy(a, v, &holder) < 0)
        return err_set(err, -ENOMEM, "out of memory");
    confirm_on_node(v, chosen);
    v->returned_at = now;
    return 1;
}

int volume_recovery_choose(struct arena *a, const struct snap *snap, const struct volume *wanted,
                           nsec_t now, struct volume **ret, struct err *err)
{
    const struct node *n = state_get_node(snap, &wanted->node_id);
    const struct host_volume *h = n ? omap_get(&n->host_volumes, nonull(wanted->name)) : NULL;
    const bool names_id = !uuid_is_zero(&wanted->id);
    if (!h || uuid_is_zero(&h->id) || (names_id && !uuid_eq(&wanted->id, &h->id)) ||
        !streq(h->path, wanted->host_path))
        return 0;
    const struct volume *old = state_get_volume(snap, &h->id);
    const struct volume_report *report = volume_report_of(n, &h->id);
    const bool is_settled = old && !old->unconfirmed && isempty(old->conflict);
    const bool gives_up_old_copy = is_settled && names_id && uuid_eq(&old->node_id, &n->id) &&
                                   isempty(old->unfinished) && old->kept_on.n;
    if (old && (!streq(old->ns, wanted->ns) ||
                (is_settled && !volume_has_copy_on(old, &n->id) && !gives_up_old_copy)))
        return 0;
    if (report && report->arriving && old && isempty(old->unfinished) &&
        volume_has_copy_on(old, &n->id))
        return err_set(err, -EINVAL, UNFINISHED_COPY); /* The record knows that it was given up. */
    if (report && report->arriving && !names_id && !is_settled)
        return err_set(
            err, -EINVAL,
            "the node's copy is from an unfinished move and may be incomplete. To use it "
            "anyway, add `id = \"%s\"`",
            UUID_Z(&h->id));
    struct volume *v = old ? model_copy(&volume_schema, a, old) : adoption_new(a, n, h, wanted->ns);
    struct survey s = {.a = a, .snap = snap};
    int r = !v || (old && survey_nodes(&s) < 0) ? err_set(err, -ENOMEM, "out of memory") : 1;
    if (r > 0 && gives_up_old_copy)
        v->kept_on.n = 0;
    else if (r > 0 && is_settled)
        r = choose_old_copy(a, snap, v, &(struct holder){n, report, h}, names_id, now, err);
    else if (r > 0 && old)
        r = choose_copy(&s, v, holder_on(&s, v, &n->id), names_id, now, err);
    else if (r > 0)
        v->capabilities = wanted->capabilities;
    survey_free(&s);
    if (r > 0)
        *ret = v;
    return r;
}
