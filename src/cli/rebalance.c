// SPDX-License-Identifier: Apache-2.0
/* Implements `job rebalance` and `operator rebalance`. */
#include "cli/drain.h"
#include "cli/verbs.h"
#include "model/deployment.h"
#include "rpc/messages_rebalance.h"
#include "rpc/messages_stub.h"
#include "model/migration.h"

enum { EXIT_INCOMPLETE = 2 };

static void print_plan(struct cli *c, const struct rebalance_args *args,
                       const struct rebalance_reply *reply)
{
    const size_t n = reply->plan.moves.n + (size_t)reply->hidden;
    struct table t = {{0}};
    table_head(&t, "Alloc ID|Namespace|Name|From|To|Reason");
    OBJS_FOR (const struct rebalance_move, m, reply->plan.moves)
        table_row(&t, id_short(c, &m->alloc_id), m->ns, m->name, m->from_name, m->to_name,
                  enum_text(&rebalance_reason_texts, m->reason));
    const char *rows = table_format(c->arena, &t);
    if (reply->plan.moves.n)
        say("%s\n", rows);
    OBJS_FOR (const struct rebalance_note, note, reply->plan.notes)
        say("Job \"%s\" in namespace \"%s\": %s.", nonull(note->job_id), nonull(note->ns),
            nonull(note->text));
    if (args->cancel)
        say("%s %zu move%s.", args->dry_run ? "This would cancel" : "Cancelled", n,
            n == 1 ? "" : "s");
    else if (n)
        say("%zu allocation%s %s move.", n, n == 1 ? "" : "s", args->dry_run ? "would" : "will");
    else
        say("No allocation is moved.");
    if (reply->hidden)
        say("Your token may not read the jobs of %lld of them.", (long long)reply->hidden);
}

static int fetch_alloc(struct cli *c, const struct uuid *id, uint64_t index,
                       struct allocation **ret)
{
    const char *path = arena_printf(c->arena, "/v1/allocation/%s?index=%llu&wait=30s", UUID_Z(id),
                                    (unsigned long long)index);
    api_begin_following(c);
    const int r = api_get(c, &allocation_schema, path, (void **)ret);
    if (r != 404)
        return r || !*ret ? fail_api(c, "following a move") : 0;
    say("Allocation %s was garbage collected, so the result of its move is unknown.",
        id_short(c, id));
    return EXIT_INCOMPLETE;
}

static int follow_move(struct cli *c, const struct rebalance_move *m)
{
    struct allocation *x = NULL;
    c->ns = m->ns;
    fflush(stdout);
    do {
        const int code = fetch_alloc(c, &m->alloc_id, x ? c->last_index : 0, &x);
        if (code)
            return code;
    } while (alloc_is_being_rebalanced(x));
    if (uuid_is_zero(&x->next_allocation)) {
        say("%s was not moved; the move was cancelled, or the allocation has ended.",
            nonull(m->name));
        return EXIT_INCOMPLETE;
    }
    if (!alloc_rebalance_target(x)) {
        say("The move of %s was given up; see `nomad alloc status %s`.", nonull(m->name),
            id_short(c, &x->next_allocation));
        return EXIT_INCOMPLETE;
    }
    const struct uuid next = x->next_allocation;
    x = NULL;
    do {
        const int code = fetch_alloc(c, &next, x ? c->last_index : 0, &x);
        if (code)
            return code;
    } while (!alloc_terminal(x) && x->client_status != ALLOC_UNKNOWN &&
             deployment_health_of(x) == TRI_UNSET);
    const bool is_healthy =
        !alloc_terminal(x) && x->client_status == ALLOC_RUNNING && deployment_health_of(x) == 1;
    say("%s %s on node \"%s\".", nonull(m->name),
        is_healthy ? "is healthy" : "did not become healthy", nonull(x->node_name));
    const char *loss;
    if (alloc_started_without_data(x, 0, &loss)) {
        say("%s: %s", nonull(m->name), one_line(c->arena, loss));
        return EXIT_INCOMPLETE;
    }
    return is_healthy && uuid_eq(&x->node_id, &m->to_id) ? 0 : EXIT_INCOMPLETE;
}

static int request_rebalancing(struct cli *c, const char *path)
{
    const struct rebalance_args args = {.dry_run = flag_on(c, "dry-run"),
                                        .local_data = flag_on(c, "local-data"),
                                        .cancel = flag_on(c, "cancel")};
    const bool follows = !flag_on(c, "detach") && !args.dry_run && !args.cancel;
    struct rebalance_reply *reply;
    cleanup_buf struct buf body = {0};
    int code = 0;
    model_json(&rebalance_args_schema, &args, &body, 0);
    if (api_send(c, "PUT", path, body.p, &rebalance_reply_schema, (void **)&reply) || !reply)
        return fail_api(c, "rebalancing");
    if (flag_on(c, "json")) {
        say("%s", print_json(c, &rebalance_reply_schema, reply));
        return 0;
    }
    print_plan(c, &args, reply);
    if (follows && reply->plan.moves.n)
        say("The moves continue if you interrupt this command. `nomad job why` says what they wait "
            "for.");
    for (size_t i = 0; follows && code != 1 && i < reply->plan.moves.n; i++) {
        const int result = follow_move(c, reply->plan.moves.items[i]);
        code = result ? result : code;
    }
    return code;
}

static int run_job_rebalance(struct cli *c)
{
    const struct job_stub *j;
    if (find_job_stub(c, c->args[0], &j))
        return 1;
    return request_rebalancing(
        c, arena_printf(c->arena, "/v1/job/%s/rebalance", url_escape(c, j->id)));
}

static int run_operator_rebalance(struct cli *c)
{
    return request_rebalancing(c, "/v1/operator/rebalance");
}

static const struct flag_def rebalance_flags[] = {
    {"dry-run", FLAG_BOOL, NULL, "Show the moves without making them"},
    {"local-data", FLAG_BOOL, NULL, "Also move allocations that have a volume or a sticky disk"},
    {"cancel", FLAG_BOOL, NULL, "Cancel the moves that have not begun"},
    {"detach", FLAG_BOOL, NULL, "Return without waiting for the moves"},
    {"json", FLAG_BOOL, NULL, "Print the moves as JSON, and return without waiting"},
    VERBOSE_FLAG,
    {NULL},
};

const struct cli_command rebalance_commands[] = {
    {"job rebalance", "<job>", 1, 1, rebalance_flags, run_job_rebalance,
     .synopsis = "Move a service's allocations to better nodes",
     .help = "Moves the allocations that violate their constraints or spread, or that would be "
             "placed much better now. The group's migrate block limits how many move at once. The "
             "exit code is 2 if a move did not end as planned.",
     .example = "nomad job rebalance -dry-run web"},
    {"operator rebalance", "", 0, 0, rebalance_flags, run_operator_rebalance,
     .synopsis = "Move the allocations of all services to better nodes",
     .help =
         "Does the same as `job rebalance` for the service jobs of all namespaces, in one plan.",
     .example = "nomad operator rebalance -dry-run"},
    {NULL},
};
