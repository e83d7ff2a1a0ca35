// SPDX-License-Identifier: Apache-2.0
/* Builds causes and their texts for the other files of this directory.
 *
 * A summary is a sentence. A clause begins in lower case and has no full stop. None of these
 * functions fails: if memory is short, they return a placeholder and mark the diagnoser, whose
 * result is then discarded. */
#pragma once
#include "base/budget.h"
#include "diagnosis/diagnosis.h"

enum { RECENT_NODES = 256 };

struct diagnoser {
    struct diagnosis_input in;
    struct arena *arena;
    struct budget budget;         /* It limits the comparisons of task groups with nodes. */
    struct objs nodes;            /* See all_nodes(). */
    struct candidate *candidates; /* See obstacle.h. */
    const struct node *recent_nodes[RECENT_NODES]; /* See node_of(). */
    struct objs troubled_volumes; /* volume.c fills this list, and sets has_read_volumes. */
    bool has_read_volumes;
    bool may_read_nodes, is_out_of_memory;
    struct cause placeholder;
};

static inline bool diagnoser_may(const struct diagnoser *d, enum capability c, const char *ns)
{
    return d->in.may_cb && d->in.may_cb(d->in.ctx, c, ns);
}

static inline bool node_is_unreachable(const struct node *n)
{
    return node_is_away(n) || n->is_overdue;
}
#define OVERDUE_EVIDENCE                                                                           \
    "a new leader waits for failover_heartbeat_ttl before it marks a node down and moves its work"

enum cause_kind {
#define CAUSE(NAME, ...) CAUSE_##NAME,
#include "diagnosis/causes.def"
};

/* --- cause.c --- */

struct objs all_nodes(struct diagnoser *d);
/* Returns NULL if the node has been removed. It remembers recent results. */
const struct node *node_of(struct diagnoser *d, const struct allocation *x);
/* Returns the event of the last `node eligibility -disable`, unless a drain has followed it. */
const struct node_event *node_ineligibility_event(const struct node *n);
void list_append(struct diagnoser *d, struct objs *list, const void *item);

/* The formatted clause becomes the summary. */
struct cause *cause_new(struct diagnoser *d, enum cause_kind kind, const char *fmt, ...)
    printf_like(3, 4);
/* Returns a cause of another kind with the evidence of `root`, whose summary follows the clause.
 * `root` may be NULL. */
struct cause *cause_wrap(struct diagnoser *d, enum cause_kind kind, const char *clause,
                         const struct cause *root);
struct cause *cause_copy(struct diagnoser *d, const struct cause *c);
bool cause_is(const struct cause *c, enum cause_kind kind);
/* Puts a clause before the summary. */
void cause_prefix(struct diagnoser *d, struct cause *c, const char *clause);
/* Returns when the allocation was stopped or has ended, or else when it last changed. Unlike its
 * modify_time, the result stays the same when the node repeats its report. */
nsec_t alloc_event_time(const struct allocation *x);
void cause_set_alloc(struct cause *c, const struct allocation *x);
/* Returns a command line whose words are quoted for a shell. `ns` and `argument` may be NULL. */
const char *cause_command(struct diagnoser *d, const char *verb, const char *ns,
                          const char *argument);
/* The next four functions do nothing in a brief diagnosis. A command gets the job's namespace. */
void cause_add_evidence(struct diagnoser *d, struct cause *c, const char *fmt, ...)
    printf_like(3, 4);
void cause_suggest(struct diagnoser *d, struct cause *c, const char *verb, const char *ns,
                   const char *argument);
void cause_suggest_for_alloc(struct diagnoser *d, struct cause *c, const char *verb,
                             const struct allocation *x);
void cause_suggest_for_node(struct diagnoser *d, struct cause *c, const char *verb,
                            const struct node *n);

/* Returns an empty diagnosis, or NULL. */
struct diagnosis *diagnosis_new(struct diagnoser *d);
/* Orders the causes by health, and keeps the most important ones. The first one, if there is any,
 * gives the diagnosis its health, status and summary. */
void diagnosis_conclude(struct diagnoser *d, struct diagnosis *out);
/* Prepares a diagnosis for the caller. Returns it, or NULL if memory was short. */
struct diagnosis *diagnosis_deliver(struct diagnoser *d, struct diagnosis *out);

/* --- text.c --- */

const char *phrase(struct diagnoser *d, const char *fmt, ...) printf_like(2, 3);
const char *phrase_sentence(struct diagnoser *d, const char *fmt, va_list ap) printf_like(2, 0);
/* Turns a summary back into a clause. */
const char *phrase_clause(struct diagnoser *d, const char *summary);
/* Returns a message of a node or a job as one short line, without the credentials and queries of
 * URLs. */
const char *phrase_quote(struct diagnoser *d, const char *message);
const char *phrase_count(struct diagnoser *d, int64_t n, const char *noun); /* "2 nodes" */
const char *phrase_time(struct diagnoser *d, nsec_t t);                     /* "5m ago" */
const char *phrase_due(struct diagnoser *d, nsec_t t); /* "5s from now", "now" */
const char *phrase_duration(struct diagnoser *d, nsec_t t);
const char *phrase_actor(struct diagnoser *d, const char *actor); /* " by token "x"", or "" */
/* These name a node or a job only if the caller may read it. */
const char *phrase_node(struct diagnoser *d, const struct node *n);
const char *phrase_job(struct diagnoser *d, const char *ns, const char *id);
