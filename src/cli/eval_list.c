// SPDX-License-Identifier: Apache-2.0
/* Implements `eval list`. */
#include "cli/node_names.h"
#include "cli/verbs.h"

static const char *eval_table(struct cli *c, const struct objs *evals)
{
    struct table t = {{0}};
    struct node_names names = {0};
    table_head(
        &t,
        "ID|Priority|Triggered By|Job ID|Namespace|Node ID|Status|Placement Failures|Node Name");
    OBJS_FOR (const struct evaluation, e, *evals)
        table_row(&t, id_short(c, &e->id), number(c, e->priority), e->triggered_by, e->job_id,
                  e->ns, uuid_is_zero(&e->node_id) ? NULL : id_short(c, &e->node_id),
                  enum_text(&eval_status_texts, e->status),
                  e->status == EVAL_BLOCKED ? "N/A - In Progress"
                  : e->failed_tg_allocs.n   ? "true"
                                            : "false",
                  node_name_of(c, &names, &e->node_id));
    return table_format(c->arena, &t);
}

static int run_list(struct cli *c)
{
    struct objs evals;
    const char *job = flag_text(c, "job"), *status = flag_text(c, "status");
    const char *path = arena_printf(c->arena, "/v1/evaluations?job=%s&status=%s",
                                    url_escape(c, job), url_escape(c, status));
    if (api_get_list(c, &evaluation_schema, list_path(c, path), &evals))
        return fail_api(c, "querying evaluations");
    newest_first(&evals, struct evaluation); /* As in Nomad, each page is sorted separately. */
    if (flag_on(c, "json")) {
        say("%s", print_json_list(c, &evaluation_schema, &evals));
        return 0;
    }
    if (evals.n)
        web_page(c, "View evaluations", "/evaluations", NULL, NULL);
    say("%s", evals.n ? eval_table(c, &evals) : "No evals found");
    say_next_page(c);
    return 0;
}

static const struct flag_def list_flags[] = {
    {"job", FLAG_TEXT, "<job>", "Filter by job"},
    {"status", FLAG_TEXT, "<status>", "Filter by blocked, pending, complete, failed or canceled"},
    LIST_FLAGS,
    VERBOSE_FLAG,
    JSON_FLAGS,
    WEB_FLAG,
    {NULL},
};

const struct cli_command eval_list_commands[] = {
    {"eval list", "", 0, 0, list_flags, run_list, .synopsis = "List evaluations",
     .help = "Lists evaluations with their triggers and whether any placement failed.",
     .example = "nomad eval list -job=web -status=blocked"},
    {NULL},
};
