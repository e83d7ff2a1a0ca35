// SPDX-License-Identifier: Apache-2.0
/* Implements `job why` and `node why`. */
#include "cli/diagnosis.h"
#include "cli/verbs.h"
#include "rpc/messages_stub.h"

enum { CAUSES_WITH_LOGS = 3 };

static int fail_diagnosis(struct cli *c, int status)
{
    fail_api(c, "querying the diagnosis");
    if (status == 404 || strstr(c->err.text, ".Diagnose"))
        fail(c, "Agents of earlier releases, and those of Nomad, provide no diagnosis.");
    return 1;
}

static int print_one(struct cli *c, const struct diagnosis *d)
{
    const char *title = NULL;
    if (flag_on(c, "json")) {
        say("%s", print_json(c, &diagnosis_schema, d));
        return 0;
    }
    flag_accept(c, "verbose");
    say("%s", diagnosis_text(c, d, true));
    if (d->desired)
        say("\nAllocations: %lld of %lld healthy, %lld starting, %lld failing",
            (long long)d->healthy, (long long)d->desired, (long long)d->starting,
            (long long)d->failing);
    if (d->next_launch)
        say("\nNext launch: %s (%s)", time_text(c, d->next_launch), time_ago(c, d->next_launch));
    for (size_t i = diagnosis_headline_cause(d) ? 1 : 0; i < d->causes.n; i++) {
        const struct cause *cause = d->causes.items[i];
        const char *section = cause->is_past ? "Earlier Events" : "Other Findings";
        if (!streq(title, section))
            say("\n%s", colorize(c, arena_printf(c->arena, "[bold]%s[reset]", section)));
        title = section;
        say("%s%s", one_line(c->arena, nonull(cause->summary)),
            cause_details(c, cause, i < CAUSES_WITH_LOGS));
    }
    return 0;
}

static int print_from(struct cli *c, const char *path)
{
    struct objs list;
    const int r = api_get_list(c, &diagnosis_schema, path, &list);
    if (r)
        return fail_diagnosis(c, r);
    return list.n ? print_one(c, list.items[0]) : fail(c, "The servers have sent no diagnosis");
}

static int print_problems(struct cli *c, const char *path, const char *noun)
{
    struct objs list;
    size_t shown = 0;
    const int r = api_get_list(c, &diagnosis_schema, path, &list);
    if (r)
        return fail_diagnosis(c, r);
    if (flag_on(c, "json")) {
        say("%s", print_json_list(c, &diagnosis_schema, &list));
        return 0;
    }
    for (int32_t health = DIAGNOSIS_FAILING; health >= DIAGNOSIS_PROGRESSING; health--)
        OBJS_FOR (const struct diagnosis, d, list) {
            if (d->health != health)
                continue;
            const bool shows_namespace = streq(c->ns, "*") && !isempty(d->ns);
            say("%s%s", shows_namespace ? arena_printf(c->arena, "[%s] ", d->ns) : "",
                diagnosis_headline(c, d));
            shown++;
        }
    if (!list.n && streq(noun, "job") && namespace_is_missing(c))
        return fail(c, "There is no namespace \"%s\"", c->ns);
    if (!shown)
        say("No %s needs attention (%zu checked).", noun, list.n);
    return 0;
}

/* The whole ID is tried first, because a job that was garbage collected is in no list. */
static int run_job_why(struct cli *c)
{
    const struct job_stub *j;
    if (!c->n_args)
        return print_problems(c, "/v1/jobs/diagnosis", "job");
    const struct diagnosis *d = streq(c->ns, "*") ? NULL : try_job_diagnosis(c, c->ns, c->args[0]);
    if (d)
        return print_one(c, d);
    if (find_job_stub(c, c->args[0], &j))
        return 1;
    c->ns = j->ns;
    return print_from(c, job_diagnosis_path(c, j->ns, j->id));
}

static int run_node_why(struct cli *c)
{
    const char *name = c->n_args ? c->args[0] : NULL;
    struct node *n;
    if (!name && !flag_on(c, "self"))
        return print_problems(c, "/v1/nodes/diagnosis", "node");
    if ((!name && node_self(c, &name)) || find_node(c, name, &n))
        return 1;
    return print_from(c, arena_printf(c->arena, "/v1/nodes/diagnosis?node=%s", UUID_Z(&n->id)));
}

static const struct flag_def node_why_flags[] = {
    {"self", FLAG_BOOL, NULL, "Explain the node of the agent that responds"},
    VERBOSE_FLAG,
    JSON_FLAGS,
    {NULL},
};

const struct cli_command why_commands[] = {
    {"job why", "[<job>]", 0, 1, verbose_json_flags, run_job_why,
     .synopsis = "Explain why a job is not running",
     .help = "Names the root cause of a job's problem in the first line, followed by the evidence, "
             "the next command to run and earlier events. Without an argument, lists the jobs that "
             "are failing, degraded or progressing.",
     .example = "nomad job why web"},
    {"node why", "[<node>]", 0, 1, node_why_flags, run_node_why,
     .synopsis = "Explain why a node is down, idle or still draining",
     .help =
         "Names the root cause in the first line, followed by the evidence and the next command to "
         "run. Without an argument, lists the nodes that are failing, degraded or progressing.",
     .example = "nomad node why worker7"},
    {NULL},
};
