// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/collector.h"

#include <errno.h>

#include "base/log.h"
#include "base/vec.h"
#include "diagnosis/records.h"

enum { PIECE = 1000 }; /* deletions of one log entry */
#define LOOK_EVERY (10 * NSEC_SEC)

struct asker {
    void (*done_cb)(void *ctx, int r);
    void *ctx;
};

struct collection {
    struct arena *arena;
    struct snap *snap; /* until it was searched */
    uint64_t seen_index;
    nsec_t now;
    struct garbage found;      /* what is left to delete */
    bool is_obsolete;          /* The collector was stopped meanwhile, perhaps for a restore. */
    struct objs cause_records; /* These are written before anything is deleted. */
    size_t deleted;
    int r;
};

struct collector {
    struct server_env *env;
    struct state *st;
    struct garbage_options o;
    nsec_t interval, next; /* next: monotonic, when it is due */
    bool leading, running;
    struct collection run;
    struct env_timer *timer;
    size_t left;                      /* objects after the last run */
    uint64_t written;                 /* This was state_bytes_written() when the last run began. */
    VEC(struct asker) served, asking; /* They wait for this run, and for the next one. */
    void (*freed_cb)(void *);
    void *freed_ctx;
};

static void begin(struct collector *c);

static size_t count(struct collector *c)
{
    cleanup_snap struct snap *snap = state_pin(c->st);
    return snap_count(snap, TABLE_JOBS) + snap_count(snap, TABLE_ALLOCS) +
           snap_count(snap, TABLE_EVALS);
}

static void finish_free(struct collector *c)
{
    c->freed_cb(c->freed_ctx);
    vec_free(&c->asking);
    free(c);
}

static void end(struct collector *c, int r)
{
    if (c->run.deleted)
        log_info("server", "garbage collected: objects=%zu", c->run.deleted);
    c->left = count(c);
    c->next = c->env->mono(c->env) + c->interval;
    for (size_t i = 0; i < c->served.n; i++)
        c->served.items[i].done_cb(c->served.items[i].ctx, r);
    vec_free(&c->served);
    arena_free(c->run.arena);
    c->running = false;
    if (c->freed_cb)
        finish_free(c);
    else if (c->asking.n)
        begin(c);
}

/* --- deleting --- */

/* Moves as many items from one list to the other as there is room for. */
#define TAKE(from, to, room)                                                                       \
    do {                                                                                           \
        (to) = (from);                                                                             \
        (to).n = MIN((from).n, (room));                                                            \
        (from).items = (to).n ? (from).items + (to).n : (from).items;                              \
        (from).n -= (to).n;                                                                        \
        (room) -= (to).n;                                                                          \
    } while (0)

static size_t take_piece(struct garbage *g, struct command *c)
{
    size_t room = PIECE;
    TAKE(g->jobs, c->reap.jobs, room);
    TAKE(g->instances, c->reap.instances, room);
    TAKE(g->kept_disks, c->reap.kept_disks, room);
    TAKE(g->orphans, c->reap.orphans, room);
    TAKE(g->allocs, c->reap.allocs, room);
    TAKE(g->evals, c->reap.evals, room);
    TAKE(g->deployments, c->reap.deployments, room);
    TAKE(g->nodes, c->reap.nodes, room);
    TAKE(g->tokens, c->reap.tokens, room);
    TAKE(g->one_time_tokens, c->reap.one_time_tokens, room);
    return PIECE - room;
}

static size_t take_cause_records(struct objs *left, struct command *c)
{
    enum { BYTES_MAX = 1 << 20 };
    size_t n = 0;
    for (size_t bytes = 0; n < left->n && bytes < BYTES_MAX; n++)
        bytes += model_encoded_size(&cause_record_schema, left->items[n]);
    TAKE(*left, c->reap.cause_records, n);
    return c->reap.cause_records.n;
}

/* Proposes the next piece after the search and after each piece, until none is left or `r` is an
 * error. */
static void delete_next(void *ctx, int r, const struct fsm_result *res unused_arg)
{
    struct collector *c = ctx;
    struct collection *run = &c->run;
    r = r < 0 ? r : run->is_obsolete ? -ENOTCONN : 0;
    struct command *piece = r < 0 ? NULL : command_new(run->arena, CMD_REAP);
    if (!piece) {
        end(c, r < 0 ? r : -ENOMEM);
        return;
    }
    if (c->env->command_version < DIAGNOSIS_FORMAT) /* Older servers cannot read them. */
        run->cause_records.n = 0;
    if (c->env->command_version < INSTANCE_FORMAT)
        run->found.instances.n = run->found.kept_disks.n = 0;
    const size_t records = take_cause_records(&run->cause_records, piece);
    const size_t deletions = run->cause_records.n ? 0 : take_piece(&run->found, piece);
    piece->reap.seen_index = run->seen_index;
    run->deleted += deletions;
    if (!records && !deletions)
        end(c, 0);
    else if ((r = env_propose_decision(c->env, piece, delete_next, c)) < 0)
        end(c, r);
}

/* --- looking --- */

static int add_job(const struct collection *run, const char *ns, const char *id, struct objs *jobs)
{
    const struct job *j = state_get_job(run->snap, ns, id);
    return !j || (jobs->n && jobs->items[jobs->n - 1] == j) ? 0
                                                            : objs_add(run->arena, jobs, (void *)j);
}

/* Records the causes that only the garbage still shows. */
static int find_cause_records(struct collection *run)
{
    const struct garbage *g = &run->found;
    struct objs jobs = {0};
    int r = 0;
    OBJS_FOR (const struct job_ref, ref, g->jobs)
        r = r ?: add_job(run, ref->ns, ref->id, &jobs);
    for (size_t i = 0; r == 0 && i < g->allocs.n; i++) {
        const struct allocation *x = state_get_alloc(run->snap, &g->allocs.items[i]);
        r = add_job(run, x->ns, x->job_id, &jobs);
    }
    for (size_t i = 0; r == 0 && i < g->evals.n; i++) {
        const struct evaluation *e = state_get_eval(run->snap, &g->evals.items[i]);
        r = e->failed_tg_allocs.n ? add_job(run, e->ns, e->job_id, &jobs) : 0;
    }
    for (size_t i = 0; r == 0 && i < g->deployments.n; i++) {
        const struct deployment *d = state_get_deployment(run->snap, &g->deployments.items[i]);
        r = d->status == DEPLOYMENT_FAILED ? add_job(run, d->ns, d->job_id, &jobs) : 0;
    }
    return r ?: cause_records_update(run->arena, run->snap, run->now, jobs, &run->cause_records);
}

static void search(void *ctx)
{
    struct collector *c = ctx;
    struct collection *run = &c->run;
    const struct garbage_options forced = {.max_ended = SIZE_MAX,
                                           .max_ended_bytes = SIZE_MAX,
                                           .keep_global_tokens = c->o.keep_global_tokens};
    run->r =
        garbage_find(run->arena, run->snap, c->served.n ? &forced : &c->o, run->now, &run->found)
            ?: find_cause_records(run);
}

static void searched(void *ctx)
{
    struct collector *c = ctx;
    state_unpin(c->run.snap);
    delete_next(c, c->run.r, NULL);
}

static void begin(struct collector *c)
{
    c->run = (struct collection){
        .arena = arena_new(0), .snap = state_pin(c->st), .now = c->env->now(c->env)};
    if (!c->run.arena)
        abort();
    c->run.seen_index = snap_index(c->run.snap);
    c->served = c->asking;
    memset(&c->asking, 0, sizeof(c->asking));
    c->written = state_bytes_written(c->st);
    c->running = true;
    c->env->work(c->env, search, searched, c);
}

static void look(void *ctx)
{
    struct collector *c = ctx;
    size_t n = count(c);
    bool crowded = n > c->o.max_ended && n > c->left + c->o.max_ended / 4;
    crowded |= state_bytes_written(c->st) - c->written > c->o.max_ended_bytes / 4;
    c->timer = c->env->timer(c->env, MIN(c->interval, LOOK_EVERY), look, c);
    if (!c->running && (crowded || c->env->mono(c->env) >= c->next))
        begin(c);
}

/* --- life --- */

struct collector *collector_new(struct server_env *env, struct state *st,
                                const struct garbage_options *o, nsec_t interval)
{
    struct collector *c = calloc(1, sizeof(*c));
    if (c)
        *c = (struct collector){.env = env, .st = st, .o = *o, .interval = interval};
    return c;
}

void collector_start(struct collector *c)
{
    assert(!c->leading);
    c->leading = true;
    c->left = 0;
    c->next = c->env->mono(c->env) + c->interval;
    c->timer = c->env->timer(c->env, MIN(c->interval, LOOK_EVERY), look, c);
}

void collector_stop(struct collector *c)
{
    c->leading = false;
    c->run.is_obsolete = true;
    env_cancel_timer(c->env, &c->timer);
}

void collector_run(struct collector *c, void (*done_cb)(void *ctx, int r), void *ctx)
{
    struct asker a = {done_cb, ctx};
    if (!c->leading || vec_push(&c->asking, a) < 0)
        done_cb(ctx, c->leading ? -ENOMEM : -ENOTCONN);
    else if (!c->running)
        begin(c);
}

void collector_free(struct collector *c, void (*freed_cb)(void *), void *ctx)
{
    assert(!c->leading);
    c->freed_cb = freed_cb;
    c->freed_ctx = ctx;
    if (!c->running)
        finish_free(c);
}
