// SPDX-License-Identifier: Apache-2.0
/* node drain, and following one to its end. */
#include <errno.h>

#include "base/hash.h"
#include "base/vec.h"
#include "cli/verbs.h"
#include "model/moving.h"

/* --- following --- */

enum { LOOK_S = 3 }; /* at the node while its allocations do not change */

struct seen {
    struct uuid id;
    int32_t client, desired;
    bool told;
};

struct following {
    struct cli *c;
    const char *id; /* of the node */
    bool ignore_system, stopped, down;
    uint64_t node_index, allocs_index;
    struct drain_strategy last;
    const struct drain_metadata *before; /* what the node said of its last drain before this one */
    VEC(struct seen) allocs;
    VEC(uint64_t) waits; /* hashes of what was said about jobs that wait */
};

static int tell(struct following *f, const char *color, const char *text)
{
    struct cli *c = f->c;
    say("%s", colorize(c, arena_printf(c->arena, "%s%s: %s%s", color, time_text(c, now_wall()),
                                       text, *color ? "[reset]" : "")));
    fflush(stdout);
    return 0;
}

static void report_alloc(struct following *f, const struct allocation *a)
{
    struct arena *arena = f->c->arena;
    struct seen now = {a->id, a->client_status, a->desired_status, alloc_is_told_to_migrate(a)};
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
        tell(f, "", arena_printf(arena, "Alloc \"%s\" %s", UUID_Z(&a->id), what));
}

/* Each reason once. */
static void tell_waits(struct following *f, struct strs waits)
{
    for (size_t i = 0; i < waits.n; i++) {
        uint64_t hash = hash_bytes(waits.items[i], strlen(waits.items[i]), 0);
        bool said = false;
        for (size_t k = 0; k < f->waits.n; k++)
            said |= f->waits.items[k] == hash;
        if (!said && vec_push(&f->waits, hash) == 0)
            tell(f, "[yellow]", waits.items[i]);
    }
}

static int follow_allocs(struct following *f)
{
    struct cli *c = f->c;
    struct objs allocs;
    size_t left = 0;
    const char *path = arena_printf(c->arena, "/v1/node/%s/allocations?index=%llu&wait=%ds", f->id,
                                    (unsigned long long)f->allocs_index, LOOK_S);
    if (api_get_list(c, &allocation_schema, path, &allocs))
        return fail(c, "Error monitoring allocations: %s", c->err.text);
    OBJS_FOR (const struct allocation, a, allocs) {
        bool stays = f->ignore_system && a->job && a->job->type == JOB_SYSTEM;
        f->allocs_index = MAX(f->allocs_index, a->modify_index);
        report_alloc(f, a);
        left += !stays && !alloc_client_terminal(a);
    }
    tell_waits(f, drain_waits(c, &allocs));
    f->stopped = left == 0;
    return f->stopped
               ? tell(f, "[green]",
                      arena_printf(c->arena, "All allocations on node \"%s\" have stopped", f->id))
               : 0;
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

/* Whoever switches it off has to know what is still there. */
static int tell_end(struct following *f, const struct node *n)
{
    bool failed;
    struct arena *a = f->c->arena;
    tell_waits(f, drain_left(f->c, n, &failed));
    tell(f, failed ? "[red]" : "[green]",
         arena_printf(a, "Drain complete for node %s%s", f->id,
                      failed ? ", but data that should have left it have not" : ""));
    return failed;
}

/* *ret_over: the drain is. */
static int follow_node(struct following *f, bool *ret_over)
{
    struct cli *c = f->c;
    struct node *n;
    const char *path = arena_printf(c->arena, "/v1/node/%s?index=%llu&wait=%ds", f->id,
                                    (unsigned long long)(f->stopped ? f->node_index : 0), LOOK_S);
    if (api_get(c, &node_schema, path, (void **)&n) || !n)
        return fail(c, "Error monitoring node: %s", c->err.text);
    f->node_index = n->modify_index;
    *ret_over = !n->drain;
    if (!n->drain && !has_drained(f, n))
        return fail(c,
                    "Node \"%s\" does not drain: the servers took the request and changed nothing",
                    f->id);
    if (!n->drain && n->last_drain && n->last_drain->status == DRAIN_CANCELED) {
        tell(f, "[yellow]", arena_printf(c->arena, "Drain canceled for node %s", f->id));
        return 1;
    }
    if (!n->drain) {
        f->allocs_index = 0; /* what became of them since the last look */
        if (!f->stopped && follow_allocs(f))
            return 1;
        return tell_end(f, n);
    }
    if (n->status == NODE_DOWN && !f->down)
        tell(f, "[yellow]", arena_printf(c->arena, "Node \"%s\" down", f->id));
    f->down = n->status == NODE_DOWN;
    if (f->last.started_at && !model_equal(&drain_strategy_schema, &f->last, n->drain, true))
        tell(f, "[green]",
             arena_printf(c->arena, "Node \"%s\" drain updated: %s", f->id, describe(c, n->drain)));
    f->last = *n->drain;
    if (f->stopped)
        tell_waits(f, drain_moves(c, f->id));
    return 0;
}

/* Until the drain is over: 0, or 1 when somebody canceled it or nobody answers. It may take days:
 * each round has memory of its own. */
static int follow(struct cli *c, const struct node *n, bool ignore_system)
{
    struct following f = {.c = c,
                          .id = arena_strdup(c->arena, UUID_Z(&n->id)),
                          .ignore_system = ignore_system,
                          .before = n->last_drain};
    struct arena *lasting = c->arena;
    bool over = false;
    int r = 0;
    while (r == 0 && !over) {
        if (!(c->arena = arena_new(0)))
            abort();
        r = f.stopped ? 0 : follow_allocs(&f);
        if (r == 0)
            r = follow_node(&f, &over);
        arena_free(c->arena);
    }
    c->arena = lasting;
    vec_free(&f.allocs);
    vec_free(&f.waits);
    return r;
}

/* --- the command --- */

static int check_flags(struct cli *c)
{
    bool enable = flag_on(c, "enable"), disable = flag_on(c, "disable"),
         monitor = flag_on(c, "monitor"), force = flag_on(c, "force"),
         none = flag_on(c, "no-deadline");
    const char *deadline = flag_text(c, "deadline");
    if (monitor && (enable || disable))
        return fail(c, "The -monitor flag cannot be used with the '-enable' or '-disable' flags");
    if (!monitor && enable == disable)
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
                                   .ignore_system_jobs = flag_on(c, "ignore-system")};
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
    bool enable = flag_on(c, "enable");
    args->node_id = n->id;
    args->spec = enable ? d : NULL;
    args->mark_eligible = !flag_on(c, "keep-ineligible");
    fill_meta(c, n, enable, &args->meta);
    if (api_send(c, "PUT", arena_printf(c->arena, "/v1/node/%s/drain", UUID_Z(&n->id)),
                 format_json(c, &node_drain_args_schema, args), NULL, NULL))
        return fail_api(c, "updating drain specification");
    if (enable && !flag_on(c, "detach")) {
        struct following f = {.c = c};
        tell(&f, "[green]", "Ctrl-C to stop monitoring: will not cancel the node drain");
        tell(&f, "", arena_printf(c->arena, "Node \"%s\" drain strategy set", UUID_Z(&n->id)));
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
    if (flag_on(c, "monitor")) {
        struct following f = {.c = c};
        if (!n->drain) {
            say("No drain strategy set");
            return 0;
        }
        tell(&f, "[green]",
             arena_printf(c->arena, "Monitoring node \"%s\": Ctrl-C to detach monitoring",
                          UUID_Z(&n->id)));
        if (n->last_drain && smap_get(&n->last_drain->meta, "message"))
            tell(&f, "",
                 arena_printf(c->arena, "Reason: %s", smap_get(&n->last_drain->meta, "message")));
        return follow(c, n, n->drain->ignore_system_jobs);
    }
    const char *question =
        arena_printf(c->arena, "Are you sure you want to %s drain mode for node \"%s\"? [y/N]",
                     flag_on(c, "enable") ? "enable" : "disable", UUID_Z(&n->id));
    if (!streq(prefix, UUID_Z(&n->id)) && !flag_on(c, "yes") &&
        !confirmed(c, question, "Canceling drain toggle", &r))
        return r;
    return update(c, n, &d);
}

static const struct flag_def drain_flags[] = {
    {"enable", FLAG_BOOL, NULL, "Move all work off the node; no new work comes"},
    {"disable", FLAG_BOOL, NULL, "End the drain; the node may be used again"},
    {"deadline", FLAG_TEXT, "<duration>",
     "Time limit of the drain; what still runs then is stopped (1h)"},
    {"force", FLAG_BOOL, NULL, "Stop everything at once"},
    {"no-deadline", FLAG_BOOL, NULL, "Wait as long as it takes"},
    {"ignore-system", FLAG_BOOL, NULL, "System jobs stay; otherwise they stop last"},
    {"keep-ineligible", FLAG_BOOL, NULL, "With -disable: leave the node ineligible for new work"},
    {"m", FLAG_TEXT, "<message>", "Reason for the drain, shown with the node"},
    {"meta", FLAG_LIST, "<key>=<value>", "Further information about the drain; may be repeated"},
    {"self", FLAG_BOOL, NULL, "The node of the agent that this command asks"},
    {"monitor", FLAG_BOOL, NULL, "Follow a drain without changing it"},
    {"detach", FLAG_BOOL, NULL, "Return at once instead of following the drain"},
    {"yes", FLAG_BOOL, NULL, "Do not ask"},
    {NULL},
};
const struct cli_command cmd_node_drain = {
    "node drain", "[<node>]", "Toggle drain mode on a given node", NULL, drain_flags, 0, 1,
    run_drain};
