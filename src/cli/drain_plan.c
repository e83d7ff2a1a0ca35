// SPDX-License-Identifier: Apache-2.0
/* Implements `node drain -dry-run`. */
#include "cli/node_names.h"
#include "cli/drain.h"
#include "rpc/messages_drain.h"
#include "rpc/messages_node.h"

static const char *outcome_text(struct cli *c, const struct drain_plan_entry *e)
{
    static const char *const verbs[DRAIN_ACTION_MAX] = {[DRAIN_ACTION_MOVE] = "moves to",
                                                        [DRAIN_ACTION_NO_PLACE] =
                                                            "cannot be placed",
                                                        [DRAIN_ACTION_FINISH] = "may finish",
                                                        [DRAIN_ACTION_STOP] = "stops",
                                                        [DRAIN_ACTION_STAY] = "stays"};
    const char *action = e->action != DRAIN_ACTION_MOVE
                             ? verbs[e->action]
                             : arena_printf(c->arena, "%s %s (%s)", verbs[e->action],
                                            nonull(e->node_name), id_short(c, &e->node_id));
    return isempty(e->reason) ? action
                              : arena_printf(c->arena, "%s: %s", nonull(action), e->reason);
}

static void print_entries(struct cli *c, const char *title, struct objs entries)
{
    struct table t = {0};
    if (!entries.n)
        return;
    table_head(&t, "ID|Namespace|Name|Outcome");
    OBJS_FOR (const struct drain_plan_entry, e, entries)
        table_row(&t, id_short(c, &e->id), e->ns, e->name, outcome_text(c, e));
    say("%s", colorize(c, arena_printf(c->arena, "[bold]%s[reset]", title)));
    say("%s\n", table_format(c->arena, &t));
}

/* The entries of a group are adjacent, and they share one explanation. */
static void print_failures(struct cli *c, struct objs allocs)
{
    const char *last = "";
    OBJS_FOR (const struct drain_plan_entry, e, allocs) {
        if (!e->metrics)
            continue;
        const char *name = drain_group_text(c, e->ns, e->job_id, e->task_group);
        if (!streq(name, last))
            say("No other node can take %s:\n%s\n", name,
                alloc_metrics_text(c, e->metrics, false, "  "));
        last = name;
    }
}

static void print_plan(struct cli *c, const struct node *n, const struct drain_plan_reply *plan,
                       struct strs conflicts)
{
    print_entries(c, "Allocations", plan->allocs);
    print_entries(c, "Volumes", plan->volumes);
    print_failures(c, plan->allocs);
    if (plan->hidden)
        say("Allocations and volumes that this token may not read: %lld", (long long)plan->hidden);
    const char *result = plan->unplaced ? arena_printf(c->arena, "%lld could not be placed",
                                                       (long long)plan->unplaced)
                                        : "everything that must move can be placed";
    for (size_t i = 0; i < conflicts.n; i++)
        say("%s", conflicts.items[i]);
    say("Dry run for node %s: %s%s. Nothing was changed.", node_label(c, UUID_Z(&n->id), n->name),
        result, conflicts.n ? ", but the drain would fail while a volume has a conflict" : "");
}

static int read_plan(struct cli *c, const struct uuid *node, struct drain_strategy *strategy,
                     struct drain_plan_reply **ret)
{
    struct node_drain_args *args = model_new(&node_drain_args_schema, c->arena);
    args->node_id = *node;
    args->spec = strategy;
    return api_send(c, "PUT", arena_printf(c->arena, "/v1/node/%s/drain/plan", UUID_Z(node)),
                    format_json(c, &node_drain_args_schema, args), &drain_plan_reply_schema,
                    (void **)ret);
}

int drain_dry_run(struct cli *c, const struct node *n, struct drain_strategy *strategy)
{
    struct drain_plan_reply *plan = NULL;
    struct strs conflicts = {0};
    if (!flag_on(c, "json")) /* The plan is useful even if this fails. */
        (void)drain_read_conflicts(c, UUID_Z(&n->id), &conflicts);
    const int r = read_plan(c, &n->id, strategy, &plan);
    if (r == 404 || r == 405)
        return fail(c,
                    "Error planning the drain: %s\nThe agent or its servers may be too old for "
                    "-dry-run. Nothing was changed.",
                    c->err.text);
    if (r || !plan)
        return fail_api(c, "planning the drain");
    if (flag_on(c, "json"))
        say("%s", print_json(c, &drain_plan_reply_schema, plan));
    else
        print_plan(c, n, plan, conflicts);
    return plan->unplaced ? DRAIN_EXIT_UNPLACED : 0;
}
