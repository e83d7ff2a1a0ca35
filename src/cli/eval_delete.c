// SPDX-License-Identifier: Apache-2.0
/* Implements `eval delete`. */
#include "cli/verbs.h"
#include "rpc/messages_eval.h"

/* Counts the evaluations that match -filter. Returns the exit code. */
static int count_matches(struct cli *c, int64_t *ret)
{
    struct eval_delete_reply *reply;
    if (api_get(c, &eval_delete_reply_schema, list_path(c, "/v1/evaluations/count"),
                (void **)&reply) ||
        !reply)
        return fail_api(c, "counting evaluations");
    *ret = reply->count;
    return 0;
}

static int confirm_deletion(struct cli *c, bool *ret_proceed)
{
    int64_t n = 0;
    int code = count_matches(c, &n);
    const char *question =
        arena_printf(c->arena, "Are you sure you want to delete %lld evals? [y/N]", (long long)n);
    *ret_proceed = code == 0 && confirmed(c, question, "Cancelling eval deletion", &code);
    return code;
}

static int run_delete(struct cli *c)
{
    const char *filter = flag_text(c, "filter");
    struct eval_delete_reply *reply;
    struct evaluation *e = NULL;
    cleanup_buf struct buf body = {0};
    bool proceed = true;
    if ((filter != NULL) == (c->n_args > 0))
        return fail(c, "This command takes an evaluation's ID or -filter");
    int code = filter ? (flag_on(c, "yes") ? 0 : confirm_deletion(c, &proceed))
                      : find_eval(c, c->args[0], &e);
    if (code || !proceed)
        return code;
    buf_addz(&body, filter ? "{\"Filter\":" : "{\"EvalIDs\":[");
    val_to_json(val_str(str_of(filter ? filter : arena_strdup(c->arena, UUID_Z(&e->id)))), &body,
                0);
    buf_addz(&body, filter ? "}" : "]}");
    if (api_send(c, "DELETE", "/v1/evaluations", body.p, &eval_delete_reply_schema,
                 (void **)&reply) ||
        !reply)
        return fail_api(c, "deleting evaluations");
    if (reply->count)
        say("Successfully deleted %lld evaluation%s", (long long)reply->count,
            reply->count == 1 ? "" : "s");
    else
        say("No evaluations were deleted");
    return 0;
}

static const struct flag_def delete_flags[] = {
    {"filter", FLAG_TEXT, "<expression>", "Delete all evaluations that match the expression"},
    {"yes", FLAG_BOOL, NULL, "Do not ask for confirmation"},
    {NULL},
};

const struct cli_command eval_delete_commands[] = {
    {"eval delete", "[<evaluation>]", 0, 1, delete_flags, run_delete,
     .synopsis = "Delete evaluations",
     .help = "Deletes one evaluation, or all that match -filter, to clear a backlog that "
             "overloads the scheduler. Evaluations that allocations refer to are kept. First "
             "pause scheduling with `nomad operator scheduler set-config -pause-eval-broker=true`.",
     .example = "nomad eval delete -filter='Status == \"pending\"'"},
    {NULL},
};
