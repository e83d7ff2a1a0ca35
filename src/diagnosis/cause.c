// SPDX-License-Identifier: Apache-2.0
#include "diagnosis/cause.h"

#include "base/name.h"
#include "base/text.h"

enum { CAUSES_MAX = 20, EVIDENCE_MAX = 12, BASE_STEPS = 2000000, STEPS_PER_NODE = 1000 };

static const struct {
    const char *name, *status;
    enum diagnosis_health health;
} kinds[] = {
#define CAUSE(NAME, name, status, health) [CAUSE_##NAME] = {name, status, DIAGNOSIS_##health},
#include "diagnosis/causes.def"
};

struct diagnoser *diagnoser_new(struct arena *a, const struct diagnosis_input *in)
{
    struct diagnoser *d = arena_new_of(a, struct diagnoser);
    const struct budget_limits limits = {
        "the diagnosis",
        .steps = BASE_STEPS + STEPS_PER_NODE * (uint64_t)snap_count(in->snap, TABLE_NODES)};
    if (!d)
        return NULL;
    *d = (struct diagnoser){.in = *in, .arena = a, .budget = budget_make(limits, NULL)};
    d->may_read_nodes = diagnoser_may(d, CAP_NODE_READ, NULL);
    return d;
}

struct objs all_nodes(struct diagnoser *d)
{
    if (!d->nodes.n) {
        struct state_iter it;
        state_iter_all(&it, d->in.snap, TABLE_NODES);
        d->is_out_of_memory |= state_collect(&it, d->arena, &d->nodes) < 0;
    }
    return d->nodes;
}

const struct node *node_of(struct diagnoser *d, const struct allocation *x)
{
    const struct node **slot = &d->recent_nodes[x->node_id.b[0] % RECENT_NODES];
    if (!*slot || !uuid_eq(&(*slot)->id, &x->node_id))
        *slot = state_get_node(d->in.snap, &x->node_id);
    return *slot;
}

const struct node_event *node_ineligibility_event(const struct node *n)
{
    const struct node_event *last = NULL;
    OBJS_FOR (const struct node_event, e, n->events)
        if (streq(e->message, NODE_MARKED_INELIGIBLE))
            last = e;
    return last && (!n->last_drain || n->last_drain->updated_at < last->timestamp) ? last : NULL;
}

void list_append(struct diagnoser *d, struct objs *list, const void *item)
{
    d->is_out_of_memory |= objs_add(d->arena, list, (void *)item) < 0;
}

/* --- causes --- */

static struct cause *or_placeholder(struct diagnoser *d, struct cause *c)
{
    if (c)
        return c;
    d->is_out_of_memory = true;
    d->placeholder = (struct cause){.summary = ""};
    return &d->placeholder;
}

static void set_kind(struct cause *c, enum cause_kind kind)
{
    c->kind = kinds[kind].name;
    c->status = kinds[kind].status;
    c->health = kinds[kind].health;
}

struct cause *cause_new(struct diagnoser *d, enum cause_kind kind, const char *fmt, ...)
{
    struct cause *c = or_placeholder(d, arena_new_of(d->arena, struct cause));
    va_list ap;
    va_start(ap, fmt);
    c->summary = phrase_sentence(d, fmt, ap);
    va_end(ap);
    set_kind(c, kind);
    return c;
}

struct cause *cause_copy(struct diagnoser *d, const struct cause *c)
{
    return or_placeholder(d, model_copy(&cause_schema, d->arena, c));
}

void cause_prefix(struct diagnoser *d, struct cause *c, const char *clause)
{
    c->summary =
        cause_new(d, CAUSE_UNKNOWN, "%s: %s", clause, phrase_clause(d, c->summary))->summary;
}

struct cause *cause_wrap(struct diagnoser *d, enum cause_kind kind, const char *clause,
                         const struct cause *root)
{
    if (!root)
        return cause_new(d, kind, "%s", clause);
    struct cause *c = cause_copy(d, root);
    cause_prefix(d, c, clause);
    set_kind(c, kind);
    c->is_past = false;
    return c;
}

bool cause_is(const struct cause *c, enum cause_kind kind)
{
    return streq(c->kind, kinds[kind].name);
}

nsec_t alloc_event_time(const struct allocation *x)
{
    nsec_t finished_at = 0;
    for (size_t i = 0; alloc_client_terminal(x) && i < x->task_states.n; i++) {
        const struct task_state *s = x->task_states.items[i].value;
        finished_at = s ? MAX(finished_at, s->finished_at) : finished_at;
    }
    const nsec_t time = MIN(x->stop_time ?: INT64_MAX, finished_at ?: INT64_MAX);
    return MIN(MAX(time, x->create_time), x->modify_time);
}

void cause_set_alloc(struct cause *c, const struct allocation *x)
{
    c->alloc_id = x->id;
    c->group = x->task_group;
    c->node_id = x->node_id;
    c->node_name = x->node_name;
    c->job_version = x->job_version;
    /* The node's clock may be ahead. */
    c->time = c->time > 0 ? MIN(c->time, x->modify_time) : alloc_event_time(x);
}

void cause_add_evidence(struct diagnoser *d, struct cause *c, const char *fmt, ...)
{
    va_list ap;
    if (!d->in.is_detailed || c->evidence.n >= EVIDENCE_MAX)
        return;
    va_start(ap, fmt);
    const char *text = phrase_sentence(d, fmt, ap);
    va_end(ap);
    if (!strs_has(&c->evidence, text))
        d->is_out_of_memory |= strs_add(d->arena, &c->evidence, text) < 0;
}

/* --- commands --- */

const char *cause_command(struct diagnoser *d, const char *verb, const char *ns,
                          const char *argument)
{
    const char *command = phrase(d, "nomad %s", verb);
    if (!isempty(ns) && !streq(ns, "default"))
        command = phrase(d, "%s -namespace=%s", command, nonull(text_shell_word(d->arena, ns)));
    if (argument)
        command = phrase(d, "%s %s%s", command, *argument == '-' ? "-- " : "",
                         nonull(text_shell_word(d->arena, argument)));
    return command;
}

void cause_suggest(struct diagnoser *d, struct cause *c, const char *verb, const char *ns,
                   const char *argument)
{
    if (d->in.is_detailed)
        c->command = cause_command(d, verb, ns, argument);
}

void cause_suggest_for_alloc(struct diagnoser *d, struct cause *c, const char *verb,
                             const struct allocation *x)
{
    if (d->in.is_detailed)
        cause_suggest(d, c, verb, x->ns, phrase(d, "%.8s", UUID_Z(&x->id)));
}

/* A name such as "db1" may also be the beginning of an ID. */
static bool name_identifies(struct diagnoser *d, const struct node *n)
{
    const struct objs nodes = all_nodes(d);
    struct state_iter by_id;
    (void)state_iter_uuid_prefix(&by_id, d->in.snap, TABLE_NODES, n->name);
    if (!name_is_valid(str_of(n->name), "-_.") || state_next(&by_id) ||
        !budget_step(&d->budget, nodes.n))
        return false;
    OBJS_FOR (const struct node, other, nodes)
        if (other != n && streq(other->name, n->name))
            return false;
    return true;
}

void cause_suggest_for_node(struct diagnoser *d, struct cause *c, const char *verb,
                            const struct node *n)
{
    if (d->in.is_detailed && d->may_read_nodes)
        cause_suggest(d, c, verb, NULL,
                      name_identifies(d, n) ? n->name : phrase(d, "%.8s", UUID_Z(&n->id)));
}

/* --- diagnoses --- */

struct diagnosis *diagnosis_new(struct diagnoser *d)
{
    struct diagnosis *out = arena_new_of(d->arena, struct diagnosis);
    d->is_out_of_memory |= !out;
    if (out)
        out->revert_version = INT_UNSET;
    return out;
}

void diagnosis_conclude(struct diagnoser *d, struct diagnosis *out)
{
    struct objs sorted = {0};
    for (int32_t health = DIAGNOSIS_FAILING; health >= DIAGNOSIS_INACTIVE; health--)
        OBJS_FOR (const struct cause, c, out->causes)
            if (c->health == health && sorted.n < CAUSES_MAX)
                list_append(d, &sorted, c);
    out->causes = sorted;
    if (!sorted.n)
        return;
    const struct cause *first = sorted.items[0];
    out->health = first->health;
    out->status = first->status;
    out->kind = first->kind;
    out->summary = first->summary;
}

struct diagnosis *diagnosis_deliver(struct diagnoser *d, struct diagnosis *out)
{
    if (!out)
        return NULL;
    if (!d->in.is_detailed)
        out->causes = (struct objs){0};
    OBJS_FOR (struct cause, c, out->causes) {
        const struct allocation *x = state_get_alloc(d->in.snap, &c->alloc_id);
        const struct node *n = x ? node_of(d, x) : NULL;
        c->has_logs =
            c->has_logs && n && !node_is_unreachable(n) &&
            (diagnoser_may(d, CAP_READ_LOGS, x->ns) || diagnoser_may(d, CAP_READ_FS, x->ns));
        if (!isempty(c->node_evidence) && d->may_read_nodes)
            cause_add_evidence(d, c, "%s", c->node_evidence);
    }
    return d->is_out_of_memory ? NULL : out;
}
