// SPDX-License-Identifier: Apache-2.0
/* node drain, and following one to its end. */
#include <errno.h>
#include <unistd.h>

#include "base/hash.h"
#include "base/vec.h"
#include "cli/node_names.h"
#include "cli/drain.h"
#include "cli/moves.h"
#include "cli/verbs.h"
#include "model/migration.h"
#include "model/orphans.h"
#include "rpc/messages_node.h"

/* --- following --- */

enum { LOOK_S = 3 };      /* at the node while its allocations do not change */
enum { MOVE_POLL_S = 1 }; /* It replaces LOOK_S while a move is about to change. */
enum { SERVICE_POLL_MS = 500 };

struct seen {
    struct uuid id;
    int32_t client, desired;
    bool told;
};

struct seen_wait {
    uint64_t hash;   /* It is the hash of the printed text. */
    bool is_current; /* This round has found it too. */
};

struct seen_move {
    struct uuid id;
    uint64_t text_hash; /* It is the hash of the step that was printed last. */
    nsec_t step_time;
    bool is_hidden;      /* The token may not read its jobs, so their allocations are not listed. */
    bool is_unconfirmed; /* It has neither succeeded nor left its instances to a later move. */
};

/* The services that did not come through a drain, or of which that is not known. */
struct drain_outcome {
    size_t down;
    bool has_unconfirmed;
    bool has_conflict; /* A volume that the drain has moved or left has a conflict. */
};

struct following {
    struct cli *c;
    const char *id; /* of the node */
    bool ignore_system, stopped, down;
    uint64_t node_index, allocs_index;
    struct drain_strategy last;
    const struct drain_metadata *before; /* what the node said of its last drain before this one */
    bool has_metadata; /* The node's last drain has been this one, which began at `began`. */
    nsec_t began;
    VEC(struct seen) allocs;
    VEC(struct seen_wait) waits;
    struct drained_services services;
    /* The allocations that this round has read. The drain strategy decides what is worth a warning,
     * so they are judged once the node has been read. */
    struct objs round_allocs;
    VEC(struct seen_move) moves;
    bool has_moves;        /* The servers have listed moves at least once. */
    bool has_failed_moves; /* The last query for moves has failed. */
    bool lacks_moves;      /* The servers are taken to keep none. */
    int wait_s;            /* The blocking queries wait this many seconds. */
    struct copy_display copies;
};

static int tell(struct following *f, const char *color, const char *text)
{
    struct cli *c = f->c;
    copy_display_erase(&f->copies);
    say("%s", colorize(c, arena_printf(c->arena, "%s%s: %s%s", color, time_text(c, now_wall()),
                                       text, *color ? "[reset]" : "")));
    fflush(stdout);
    return 0;
}

static void report_alloc(struct following *f, const struct allocation *a)
{
    struct arena *arena = f->c->arena;
    struct seen now = {a->id, a->client_status, a->desired_status, alloc_should_migrate(a)};
    struct seen *was = NULL;
    const char *what = NULL;
    for (size_t i = 0; i < f->allocs.n && !was; i++)
        if (uuid_eq(&f->allocs.items[i].id, &a->id))
            was = &f->allocs.items[i];
    if (!was) {
        (void)vec_push(&f->allocs, now);
        return;
    }
    if (was->client != now.client)
        what = arena_printf(arena, "status %s -> %s", enum_text(&alloc_client_texts, was->client),
                            enum_text(&alloc_client_texts, now.client));
    else if (now.told && !was->told)
        what = "marked for migration";
    else if (now.told && was->desired != now.desired && now.desired == ALLOC_STOP)
        what = "draining";
    *was = now;
    if (what)
        tell(f, "",
             arena_printf(arena, "Alloc \"%s\" %s%s", UUID_Z(&a->id), what,
                          drain_job_suffix(f->c, a)));
}

/* Prints each reason once for as long as it holds. */
static void tell_waits(struct following *f, struct strs waits)
{
    for (size_t i = 0; i < waits.n; i++) {
        const struct seen_wait now = {hash_bytes(waits.items[i], strlen(waits.items[i]), 0), true};
        size_t k = 0;
        while (k < f->waits.n && f->waits.items[k].hash != now.hash)
            k++;
        if (k < f->waits.n)
            f->waits.items[k] = now;
        else if (vec_push(&f->waits, now) == 0)
            tell(f, "[yellow]", waits.items[i]);
    }
}

/* Ends a round. A reason that it has not repeated is printed again if it comes back. */
static void forget_past_waits(struct following *f)
{
    size_t kept = 0;
    for (size_t i = 0; i < f->waits.n; i++)
        if (f->waits.items[i].is_current)
            f->waits.items[kept++] = (struct seen_wait){f->waits.items[i].hash};
    f->waits.n = kept;
}

/* A move that had ended before the first query belongs to the past. */
static void report_move(struct following *f, const struct move *m)
{
    const char *step = move_step_text(f->c, m);
    const bool has_returned = m->step == MOVE_ABANDONED && uuid_eq(&m->target_id, &m->source_id);
    const struct seen_move now = {m->id, hash_bytes(step, strlen(step), 0), m->step_time,
                                  .is_hidden = !m->instances.n,
                                  .is_unconfirmed = m->step != MOVE_DONE && !has_returned};
    size_t i = 0;
    while (i < f->moves.n && !uuid_eq(&f->moves.items[i].id, &m->id))
        i++;
    if (i == f->moves.n && vec_push(&f->moves, (struct seen_move){m->id}) < 0)
        return;
    const bool has_changed = f->moves.items[i].text_hash != now.text_hash;
    const bool is_new = m->step == MOVE_PLANNED && m->wait == MOVE_WAIT_NONE;
    const bool is_setback =
        move_is_stuck(m) || m->step == MOVE_RETURNING || m->step == MOVE_ABANDONED;
    f->moves.items[i] = now;
    if (has_changed && !is_new && (f->has_moves || !move_has_ended(m)))
        tell(f, is_setback ? "[yellow]" : "",
             arena_printf(f->c->arena, "Move of %s: %s", move_subject_text(f->c, m), step));
}

/* Prints the changes of the node's moves. Returns false if those cannot be read. */
static bool follow_moves(struct following *f, const struct node *n, struct objs *ret)
{
    const int r = moves_read(f->c, &n->id, ret);
    /* Servers that lack the method fail in the same way as those that have no leader just now. */
    f->lacks_moves = r && !f->has_moves && (r == 404 || f->has_failed_moves);
    f->has_failed_moves = r;
    if (r)
        return false;
    f->wait_s = f->has_moves ? LOOK_S : MOVE_POLL_S;
    OBJS_FOR (const struct move, m, *ret) {
        report_move(f, m);
        if (!move_has_ended(m) && (move_is_under_way(m) || m->wait == MOVE_WAIT_NONE))
            f->wait_s = MOVE_POLL_S;
    }
    f->has_moves = true;
    return true;
}

/* Prints what the drain is doing and what it waits for. */
static void report_progress(struct following *f, const struct node *n)
{
    struct cli *c = f->c;
    struct objs moves = {0};
    bool is_copying = false;
    if (!follow_moves(f, n, &moves) && !f->lacks_moves) {
        copy_display_erase(&f->copies);
        return; /* The next round repeats the query. */
    }
    OBJS_FOR (const struct move, m, moves)
        is_copying |= m->step == MOVE_COPYING;
    drained_services_record(&f->services, &f->round_allocs, moves, f->last.started_at);
    const struct objs copies = moves_read_progress(c, moves);
    tell_waits(f, drain_wait_reasons(c, &f->round_allocs, f->has_moves ? &moves : NULL, n->drain));
    struct strs waits =
        f->stopped || is_copying ? drain_migrations(c, f->id, &moves, copies.n) : (struct strs){0};
    drain_add_diagnosed_waits(c, f->id, &waits);
    tell_waits(f, waits);
    forget_past_waits(f);
    copy_display_update(c, &f->copies, copies);
}

/* The list lacks the allocations that the token may not read, and a move may bring one back. Only
 * the end of the drain therefore shows that the node is empty. */
static int follow_allocs(struct following *f)
{
    struct cli *c = f->c;
    struct objs allocs;
    size_t left = 0;
    const char *path =
        arena_printf(c->arena, "/v1/node/%s/allocations?index=%llu&wait=%ds", f->id,
                     (unsigned long long)(f->stopped ? 0 : f->allocs_index), f->wait_s);
    if (api_get_list(c, &allocation_schema, path, &allocs))
        return fail(c, "Error monitoring allocations: %s", c->err.text);
    OBJS_FOR (const struct allocation, a, allocs) {
        bool stays = f->ignore_system && a->job && a->job->type == JOB_SYSTEM;
        f->allocs_index = MAX(f->allocs_index, a->modify_index);
        report_alloc(f, a);
        left += !stays && !alloc_client_terminal(a);
    }
    drained_services_record(&f->services, &allocs, (struct objs){0}, f->last.started_at);
    f->round_allocs = allocs;
    f->stopped = left == 0;
    return 0;
}

static const char *describe(struct cli *c, const struct drain_strategy *d)
{
    return arena_printf(c->arena, "drain %s at %s",
                        d->ignore_system_jobs ? "ignoring system jobs and deadline"
                                              : "with deadline",
                        time_text(c, d->force_deadline));
}

/* No drain may also mean that there was none. Servers of Nomad 1.0 do not tell of the last one. */
static bool has_drained(const struct following *f, const struct node *n)
{
    return f->last.started_at ||
           (n->last_drain ? !model_equal(&drain_metadata_schema, f->before, n->last_drain, true)
                          : n->eligibility == NODE_INELIGIBLE);
}

/* Only its move shows what becomes of a service that the token may not read. */
static bool awaits_hidden_moves(struct following *f, const struct node *n, nsec_t waited)
{
    struct objs moves;
    if (f->lacks_moves)
        return false;
    if (!follow_moves(f, n, &moves))
        return !f->lacks_moves && waited < FOLLOW_TIMEOUT;
    OBJS_FOR (const struct move, m, moves)
        if (!m->instances.n && !move_has_ended(m))
            return waited < RESERVATION_TIME;
    return false;
}

/* Returns whether the move of a service that the token may not read has not succeeded. */
static bool report_hidden_moves(struct following *f, const struct node *n)
{
    const nsec_t since = n->last_drain ? n->last_drain->started_at : 0;
    size_t hidden = 0, unconfirmed = 0;
    for (size_t i = 0; i < f->moves.n; i++) {
        const struct seen_move *m = &f->moves.items[i];
        const bool counts = m->is_hidden && m->step_time >= since;
        hidden += counts;
        unconfirmed += counts && m->is_unconfirmed;
    }
    if (hidden)
        tell(f, "[yellow]",
             arena_printf(f->c->arena,
                          "This token may not read the jobs of %zu move%s, of which %zu "
                          "succeeded. Their services and ephemeral disks were not checked",
                          hidden, hidden == 1 ? "" : "s", hidden - unconfirmed));
    return unconfirmed;
}

/* Checks the services whose verdict is still open. The texts of the final verdicts are allocated in
 * f->services.arena. */
static int check_services(struct following *f, const struct node *n, nsec_t waited,
                          struct service_report *verdicts, bool *ret_is_final)
{
    *ret_is_final = !awaits_hidden_moves(f, n, waited);
    for (size_t i = 0; i < f->services.all.n; i++) {
        const struct drained_service *s = &f->services.all.items[i];
        struct service_report *v = &verdicts[i];
        if (v->state != SERVICE_STARTING)
            continue;
        if (drained_service_check(f->c, n, s, waited, v))
            return fail(f->c, "The drain is complete, but the status of %s cannot be read: %s",
                        drain_job_text(f->c, s->ns, s->job_id), f->c->err.text);
        if (v->state == SERVICE_STARTING)
            tell_waits(f, (struct strs){&v->text, 1});
        else if (v->text)
            v->text = arena_strdup(f->services.arena, v->text);
        *ret_is_final &= v->state != SERVICE_STARTING;
    }
    return 0;
}

static bool has_allowed_downtime(const struct node *n)
{
    return n->last_drain && n->last_drain->allowed_downtime;
}

/* Waits until each service that had an instance on the node runs or is down, and lists those that
 * lack instances. A drain that allows downtime neither waits nor counts them. Returns 0 or an exit
 * code. */
static int report_services(struct following *f, const struct node *n, struct drain_outcome *ret)
{
    struct cli *c = f->c;
    struct arena *outer = c->arena;
    struct objs allocs, moves;
    if (api_get_list(c, &allocation_schema,
                     arena_printf(outer, "/v1/node/%s/allocations", UUID_Z(&n->id)), &allocs))
        return fail(c, "Error monitoring allocations: %s", c->err.text);
    if (!allocs.n || f->lacks_moves || moves_read(c, &n->id, &moves))
        moves = (struct objs){0};
    drained_services_record(&f->services, &allocs, moves,
                            n->last_drain ? n->last_drain->started_at : 0);
    const size_t count = f->services.all.n;
    struct service_report *verdicts = arena_array(outer, struct service_report, count + 1);
    for (size_t i = 0; i < count; i++)
        verdicts[i].state = SERVICE_STARTING;
    const nsec_t began = now_mono();
    int r = 0;
    for (bool is_final = false; r == 0 && !is_final;) {
        if (!(c->arena = arena_new(0)))
            abort();
        r = check_services(f, n, now_mono() - began, verdicts, &is_final);
        arena_free(c->arena);
        is_final |= has_allowed_downtime(n);
        if (r == 0 && !is_final)
            usleep(SERVICE_POLL_MS * 1000);
    }
    c->arena = outer;
    for (size_t i = 0; r == 0 && i < count; i++) {
        if (verdicts[i].text && verdicts[i].state != SERVICE_STARTING)
            tell(f, verdicts[i].state == SERVICE_DOWN ? "[red]" : "[yellow]", verdicts[i].text);
        ret->down += verdicts[i].state == SERVICE_DOWN && !has_allowed_downtime(n);
    }
    ret->has_unconfirmed = r == 0 && report_hidden_moves(f, n) && !has_allowed_downtime(n);
    return r;
}

/* The event that ends a drain lists only what has stayed at that moment, but a conflict can appear
 * until the last node has reported. Servers that keep no moves may lack the diagnosis too. Call
 * this after report_services(). Returns 0 or an exit code. */
static int report_conflicts(struct following *f, const struct node *n,
                            struct drain_outcome *outcome)
{
    struct strs conflicts = {0};
    if (f->has_moves && drain_read_conflicts(f->c, UUID_Z(&n->id), &conflicts))
        return fail(f->c,
                    "The drain is complete, but its volumes cannot be checked for conflicts: %s",
                    f->c->err.text);
    tell_waits(f, conflicts);
    outcome->has_conflict = conflicts.n;
    return 0;
}

static void report_orphans(struct following *f, const struct node *n)
{
    if (node_has_orphans(n))
        tell(f, "[yellow]", arena_printf(f->c->arena, NODE_ORPHANS_WARNING, UUID_Z(&n->id)));
}

/* A service that is down explains its disk, and has its own exit code. */
static bool has_left_data(const struct node *n, const struct drain_leftovers *left,
                          const struct drain_outcome *outcome)
{
    return left->has_failed ||
           (left->has_waiting_disk && !outcome->down && !has_allowed_downtime(n));
}

static int exit_code_of(const struct drain_outcome *outcome, bool failed)
{
    return failed || outcome->has_conflict ? 1
           : outcome->down                 ? DRAIN_EXIT_UNPLACED
                                           : outcome->has_unconfirmed;
}

/* The operator who switches the node off has to know what is still there, and what is down. */
static int tell_end(struct following *f, const struct node *n)
{
    struct arena *a = f->c->arena;
    struct drain_outcome outcome = {0};
    const struct drain_leftovers left = drain_leftovers(f->c, n);
    tell_waits(f, left.messages);
    if (report_services(f, n, &outcome) || report_conflicts(f, n, &outcome))
        return 1;
    const bool failed = has_left_data(n, &left, &outcome);
    const size_t down = outcome.down;
    const char *text =
        arena_printf(a, "Drain complete for node %s%s", node_label(f->c, f->id, n->name),
                     failed ? ", but data that should have left it have not" : "");
    if (down)
        text = arena_printf(a, "%s, %s %zu %s down", text, failed ? "and" : "but", down,
                            down == 1 ? "service is" : "services are");
    if (outcome.has_unconfirmed)
        text = arena_printf(a, "%s, %s a service that this token may not read may be down", text,
                            failed || down ? "and" : "but");
    if (outcome.has_conflict)
        text = arena_printf(a, "%s, %s a volume has a conflict", text,
                            failed || down || outcome.has_unconfirmed ? "and" : "but");
    const int code = exit_code_of(&outcome, failed);
    report_orphans(f, n);
    if (node_has_orphans(n))
        text = arena_printf(a, "%s, %s orphans still run there", text, code ? "and" : "but");
    tell(f, code ? "[red]" : node_has_orphans(n) ? "[yellow]" : "[green]", text);
    return code;
}

/* *ret_over: the drain is. */
static int follow_node(struct following *f, bool *ret_over)
{
    struct cli *c = f->c;
    struct node *n;
    const char *path =
        arena_printf(c->arena, "/v1/node/%s?index=%llu&wait=%ds", f->id,
                     (unsigned long long)(f->stopped ? f->node_index : 0), f->wait_s);
    if (api_get(c, &node_schema, path, (void **)&n) || !n)
        return fail(c, "Error monitoring node: %s", c->err.text);
    f->node_index = n->modify_index;
    *ret_over = !n->drain;
    if (!n->drain && !has_drained(f, n))
        return fail(c,
                    "Node \"%s\" does not drain: the servers took the request and changed nothing",
                    f->id);
    if (!n->drain && f->has_metadata && (!n->last_drain || n->last_drain->started_at < f->began))
        return fail(c,
                    "The servers no longer know the drain of node \"%s\", as after the restore of "
                    "a snapshot",
                    f->id);
    if (!n->drain && n->last_drain && n->last_drain->status == DRAIN_CANCELED) {
        tell(f, "[yellow]",
             arena_printf(c->arena, "Drain canceled for node %s", node_label(c, f->id, n->name)));
        return 1;
    }
    if (!n->drain) {
        f->allocs_index = 0; /* what became of them since the last look */
        if (follow_allocs(f))
            return 1;
        if (f->stopped)
            tell(f, "[green]",
                 arena_printf(c->arena, "All allocations on node \"%s\" have stopped", f->id));
        copy_display_erase(&f->copies);
        return tell_end(f, n);
    }
    if (n->status == NODE_DOWN && !f->down)
        tell(f, "[yellow]", arena_printf(c->arena, "Node \"%s\" down", f->id));
    f->down = n->status == NODE_DOWN;
    if (f->last.started_at && !model_equal(&drain_strategy_schema, &f->last, n->drain, true))
        tell(f, "[green]",
             arena_printf(c->arena, "Node \"%s\" drain updated: %s", f->id, describe(c, n->drain)));
    f->last = *n->drain;
    f->has_metadata = n->last_drain;
    f->began = n->last_drain ? n->last_drain->started_at : 0;
    report_progress(f, n);
    return 0;
}

static void following_clear(struct following *f)
{
    vec_free(&f->allocs);
    vec_free(&f->moves);
    vec_free(&f->waits);
    vec_free(&f->services.all);
}

/* Follows the drain to its end, and returns the exit code. It may take days, so each round has
 * memory of its own. */
static int follow(struct cli *c, const struct node *n, bool ignore_system)
{
    struct following f = {.c = c,
                          .id = arena_strdup(c->arena, UUID_Z(&n->id)),
                          .ignore_system = ignore_system,
                          .before = n->last_drain,
                          .wait_s = LOOK_S,
                          .services.arena = c->arena};
    struct arena *lasting = c->arena;
    bool over = false;
    int r = 0;
    api_begin_following(c);
    while (r == 0 && !over) {
        if (!(c->arena = arena_new(0)))
            abort();
        f.round_allocs = (struct objs){0};
        r = follow_allocs(&f);
        if (r == 0)
            r = follow_node(&f, &over);
        arena_free(c->arena);
    }
    c->arena = lasting;
    following_clear(&f);
    return r;
}

/* A script may start to monitor a short drain only after its end. */
static int report_last_drain(struct cli *c, const struct node *n)
{
    struct following f = {.c = c, .services.arena = c->arena};
    struct drain_outcome outcome = {0};
    say("No drain strategy set");
    api_begin_following(c);
    if (!n->last_drain || n->last_drain->status != DRAIN_COMPLETE ||
        n->eligibility == NODE_ELIGIBLE)
        return 0;
    const struct drain_leftovers left = drain_leftovers(c, n);
    tell_waits(&f, left.messages);
    report_orphans(&f, n);
    int r = report_services(&f, n, &outcome) ?: report_conflicts(&f, n, &outcome);
    following_clear(&f);
    return r ?: exit_code_of(&outcome, has_left_data(n, &left, &outcome));
}

/* --- the command --- */

static int check_flags(struct cli *c)
{
    bool enable = flag_on(c, "enable"), disable = flag_on(c, "disable"),
         monitor = flag_on(c, "monitor"), force = flag_on(c, "force"),
         none = flag_on(c, "no-deadline"), dry_run = flag_on(c, "dry-run");
    const char *deadline = flag_text(c, "deadline");
    if (monitor && (enable || disable))
        return fail(c, "The -monitor flag cannot be used with the '-enable' or '-disable' flags");
    if (dry_run && (monitor || disable))
        return fail(c, "-dry-run can't be combined with -monitor or -disable");
    if (!dry_run && flag_on(c, "json"))
        return fail(c, "-json and -t can only be used with -dry-run");
    if (!monitor && !dry_run && enable == disable)
        return fail(c, "Either the '-enable' or '-disable' flag must be set, unless using "
                       "'-monitor'");
    if (flag_on(c, "self") ? c->n_args != 0 : c->n_args != 1)
        return fail(c, "Node ID must be specified if -self isn't being used");
    if (disable && (deadline || force || none || flag_on(c, "ignore-system")))
        return fail(c, "-disable can't be combined with flags configuring drain strategy");
    if (deadline && (force || none))
        return fail(c, "-deadline can't be combined with -force or -no-deadline");
    if (force && none)
        return fail(c, "-force and -no-deadline are mutually exclusive");
    return 0;
}

static int read_strategy(struct cli *c, struct drain_strategy *ret)
{
    const char *deadline = flag_text(c, "deadline");
    *ret = (struct drain_strategy){.deadline = NSEC_HOUR,
                                   .ignore_system_jobs = flag_on(c, "ignore-system"),
                                   .allows_downtime = TRI_UNSET};
    if (flag_on(c, "enable") && !flag_on(c, "dry-run") && flag_text(c, "allow-downtime"))
        ret->allows_downtime = flag_on(c, "allow-downtime") ? 1 : 0;
    if (flag_on(c, "force"))
        ret->deadline = -NSEC_SEC;
    if (flag_on(c, "no-deadline"))
        ret->deadline = 0;
    if (deadline && duration_parse(str_of(deadline), &ret->deadline) < 0)
        return fail(c, "Failed to parse deadline \"%s\": a duration like 30m or 1h30m is wanted",
                    deadline);
    if (deadline && ret->deadline <= 0)
        return fail(c, "A positive drain duration must be given");
    return 0;
}

/* Why, for who looks at the node later. A canceled drain keeps what was said at its start. */
static void fill_meta(struct cli *c, const struct node *n, bool enable, struct smap *meta)
{
    const char *message = flag_text(c, "m");
    if (!enable && n->last_drain)
        *meta = n->last_drain->meta;
    if (message)
        smap_set(c->arena, meta, enable ? "message" : "cancel_message", message);
    for (const char **m = flag_list(c, "meta"); *m; m++) {
        const char *is = strchr(*m, '=');
        smap_set(c->arena, meta, is ? arena_strndup(c->arena, *m, (size_t)(is - *m)) : *m,
                 is ? is + 1 : "");
    }
}

static int update(struct cli *c, const struct node *n, struct drain_strategy *d)
{
    struct node_drain_args *args = model_new(&node_drain_args_schema, c->arena);
    struct node_change_reply *reply;
    bool enable = flag_on(c, "enable");
    args->node_id = n->id;
    args->spec = enable ? d : NULL;
    args->mark_eligible = !flag_on(c, "keep-ineligible");
    fill_meta(c, n, enable, &args->meta);
    if (api_send(c, "PUT", arena_printf(c->arena, "/v1/node/%s/drain", UUID_Z(&n->id)),
                 format_json(c, &node_drain_args_schema, args), &node_change_reply_schema,
                 (void **)&reply))
        return fail_api(c, "updating drain specification");
    if (reply && !isempty(reply->warnings))
        (void)fail(c, "Warning: %s", reply->warnings);
    if (enable && !flag_on(c, "detach")) {
        struct following f = {.c = c};
        tell(&f, "[green]", "Ctrl-C to stop monitoring: will not cancel the node drain");
        tell(&f, "",
             node_label(c, arena_printf(c->arena, "Node \"%s\" drain strategy set", UUID_Z(&n->id)),
                        n->name));
        return follow(c, n, d->ignore_system_jobs);
    }
    say("Node \"%s\" drain strategy %s", UUID_Z(&n->id), enable ? "set" : "unset");
    return 0;
}

static int run_drain(struct cli *c)
{
    const char *prefix = c->n_args ? c->args[0] : NULL;
    struct drain_strategy d;
    struct node *n;
    int r = check_flags(c);
    if (r || (r = read_strategy(c, &d)) || (!prefix && (r = node_self(c, &prefix))) ||
        (r = find_node(c, prefix, &n)))
        return r;
    if (flag_on(c, "dry-run"))
        return drain_dry_run(c, n, &d);
    if (flag_on(c, "monitor")) {
        static const char *const ignored[] = {"deadline", "force", "no-deadline",
                                              "m",        "meta",  "detach"};
        const bool ignore_system = flag_on(c, "ignore-system");
        struct following f = {.c = c};
        for (size_t i = 0; i < ARRAY_LEN(ignored); i++)
            flag_warn_ignored(c, ignored[i], "with -monitor, which does not change the drain");
        if (!n->drain)
            return report_last_drain(c, n);
        tell(&f, "[green]",
             arena_printf(c->arena, "Monitoring node \"%s\": Ctrl-C to detach monitoring",
                          UUID_Z(&n->id)));
        if (n->last_drain && smap_get(&n->last_drain->meta, "message"))
            tell(&f, "",
                 arena_printf(c->arena, "Reason: %s", smap_get(&n->last_drain->meta, "message")));
        return follow(c, n, ignore_system || n->drain->ignore_system_jobs);
    }
    const char *quoted_id = arena_printf(c->arena, "\"%s\"", UUID_Z(&n->id));
    const char *question = arena_printf(
        c->arena, "Are you sure you want to %s drain mode for node %s? [y/N]",
        flag_on(c, "enable") ? "enable" : "disable", node_label(c, quoted_id, n->name));
    if (!streq(prefix, UUID_Z(&n->id)) && !flag_on(c, "yes") &&
        !confirmed(c, question, "Canceling drain toggle", &r))
        return r;
    return update(c, n, &d);
}

static const struct flag_def drain_flags[] = {
    {"enable", FLAG_BOOL, NULL, "Start draining the node"},
    {"disable", FLAG_BOOL, NULL, "Cancel the drain and make the node eligible again"},
    {"deadline", FLAG_TEXT, "<duration>",
     "Stop the remaining allocations after this time (default 1h)"},
    {"force", FLAG_BOOL, NULL, "Stop all allocations immediately"},
    {"no-deadline", FLAG_BOOL, NULL, "Drain without a deadline"},
    {"ignore-system", FLAG_BOOL, NULL, "Keep system jobs running instead of stopping them last"},
    {"allow-downtime", FLAG_BOOL, NULL,
     "Stop instances that no other node can take, and exit with 0"},
    {"keep-ineligible", FLAG_BOOL, NULL, "With -disable: leave the node ineligible"},
    {"m", FLAG_TEXT, "<message>", "Reason for the drain, shown with the node"},
    {"meta", FLAG_LIST, "<key>=<value>", "Metadata to store with the drain; may be repeated"},
    {"self", FLAG_BOOL, NULL, "Use the node of the agent at -address"},
    {"monitor", FLAG_BOOL, NULL, "Monitor a drain without changing it"},
    {"detach", FLAG_BOOL, NULL, "Return immediately instead of monitoring the drain"},
    {"dry-run", FLAG_BOOL, NULL, "Show where allocations and volumes would move; change nothing"},
    {"json", FLAG_BOOL, NULL, "With -dry-run: show the plan as JSON"},
    TEMPLATE_FLAG,
    {"yes", FLAG_BOOL, NULL, "Do not ask for confirmation"},
    {NULL},
};

const struct cli_command node_drain_commands[] = {
    {"node drain", "[<node>]", 0, 1, drain_flags, run_drain,
     .synopsis = "Start, monitor or cancel a node drain",
     .help = "Migrates the allocations off a node and makes it ineligible for new ones. Exits "
             "with 0 when the node is empty and every migrated service runs, with 2 if a service "
             "is down afterwards unless the drain allows downtime, and with 1 on errors, if the "
             "drain is canceled, if data "
             "could not be migrated, or if a volume has a conflict. With -dry-run, exits with 2 if "
             "something could not be placed.",
     .example = "nomad node drain -enable -deadline=30m worker7"},
    {NULL},
};
