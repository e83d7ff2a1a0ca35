// SPDX-License-Identifier: Apache-2.0
/* job plan: what a registration would do. Exit 0 nothing, 1 allocations change, 255 error. */
#include "cli/job_children.h"
#include "cli/verbs.h"
#include "model/diff.h"
#include "model/multiregion.h"
#include "rpc/messages_plan.h"
#include "rpc/messages_stub.h"

enum { PLAN_ERROR = 255 };

static const char *victim_type(const struct alloc_stub *x)
{
    return isempty(x->job_id) ? NULL : enum_text(&job_type_texts, x->job_type);
}

static int compare_victims(const void *left, const void *right)
{
    const struct alloc_stub *a = *(void *const *)left, *b = *(void *const *)right;
    int order = strcmp(nonull(victim_type(a)), nonull(victim_type(b)));
    order = order ? order : strcmp(nonull(a->ns), nonull(b->ns));
    return order ? order : strcmp(nonull(a->job_id), nonull(b->job_id));
}

/* Nomad sums up ten or more allocations by their job, and ten or more jobs by their type. */
static void print_victims(struct cli *c, struct objs all)
{
    enum { SUMMARY_FROM = 10 };
    struct table t = {{0}};
    size_t jobs = 1, first = 0;
    qsort(all.items, all.n, sizeof(*all.items), compare_victims);
    for (size_t i = 1; i < all.n; i++)
        jobs += compare_victims(&all.items[i - 1], &all.items[i]) != 0;
    table_head(&t, all.n < SUMMARY_FROM  ? "Alloc ID|Job ID|Task Group"
                   : jobs < SUMMARY_FROM ? "Job ID|Namespace|Job Type|Preemptions"
                                         : "Job Type|Preemptions");
    for (size_t i = 0; i < all.n; i++) {
        const struct alloc_stub *x = all.items[i], *next = i + 1 < all.n ? all.items[i + 1] : NULL;
        if (all.n < SUMMARY_FROM)
            table_row(&t, arena_strdup(c->arena, UUID_Z(&x->id)), x->job_id, x->task_group);
        else if (jobs < SUMMARY_FROM &&
                 (!next || compare_victims(&all.items[i], &all.items[i + 1])))
            table_row(&t, x->job_id, x->ns, victim_type(x), number(c, i + 1 - first));
        else if (!next || !streq(victim_type(x), victim_type(next)))
            table_row(&t, victim_type(x), number(c, i + 1 - first));
        else
            continue;
        first = i + 1;
    }
    say("%s\n%s\n", colorize(c, "[bold][yellow]Preemptions:\n[reset]"), table_format(c->arena, &t));
}

static const char *dry_run_text(struct cli *c, const struct job_plan_reply *p)
{
    const char *out;
    if (p->failed_tg_allocs.n == 0)
        return "[bold][green]- All tasks successfully allocated.[reset]";
    out = "[bold][yellow]- WARNING: Failed to place all allocations.[reset]";
    for (size_t i = 0; i < p->failed_tg_allocs.n; i++) {
        const struct alloc_metric *m = p->failed_tg_allocs.items[i].value;
        out = arena_printf(c->arena,
                           "%s\n  [yellow]Task Group \"%s\" (failed to place %lld allocation%s):\n"
                           "%s[reset]\n",
                           out, p->failed_tg_allocs.items[i].key,
                           (long long)m->coalesced_failures + 1, m->coalesced_failures ? "s" : "",
                           alloc_metrics_text(c, m, false, "    "));
    }
    return out;
}

static int exit_code(const struct job_plan_reply *p)
{
    if (!p->annotations || (p->diff && p->diff->type == DIFF_NONE))
        return 0; /* what waits for room waits already */
    for (size_t i = 0; i < p->annotations->desired_tg_updates.n; i++) {
        const struct desired_updates *d = p->annotations->desired_tg_updates.items[i].value;
        if (d->stop + d->place + d->migrate + d->destructive + d->canary > 0)
            return 1;
    }
    return 0;
}

/* The flags that `job run` needs too, as they were given. */
static const char *same_flags(struct cli *c)
{
    static const char *const names[] = {"address",  "region",      "namespace",      "var",
                                        "var-file", "hcl2-strict", "vault-namespace"};
    const char *all = "";
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        for (const char **v = flag_list(c, names[i]); *v; v++)
            all = arena_printf(c->arena, "%s-%s=%s ", all, names[i], shell_quote(c, *v));
    return all;
}

static int plan(struct cli *c, const struct job *j)
{
    struct job_plan_reply *p;
    const char *diff_flag = flag_text(c, "diff");
    bool diff = !diff_flag || flag_on(c, "diff");
    const char *path = arena_printf(c->arena, "/v1/job/%s/plan", url_escape(c, j->id));
    if (api_send(c, "PUT", path, job_body(c, j, ",\"Diff\":true"), &job_plan_reply_schema,
                 (void **)&p) ||
        !p) {
        fail_api(c, "during plan");
        return PLAN_ERROR;
    }
    if (flag_on(c, "json-output")) {
        struct job_plan_reply shown = *p;
        shown.diff = diff ? p->diff : NULL;
        say("%s", print_json(c, &job_plan_reply_schema, &shown));
        return exit_code(p);
    }
    if (diff && p->diff)
        say("%s\n", colorize(c, plan_diff_text(c->arena, p->diff, flag_on(c, "verbose"))));
    say("%s", colorize(c, "[bold]Scheduler dry-run:[reset]"));
    say("%s\n", colorize(c, dry_run_text(c, p)));
    if (p->next_periodic_launch && j->periodic)
        say("- If submitted now, next periodic launch would be at %s.\n",
            launch_time_text(c, j, p->next_periodic_launch));
    if (j->depends_on.n)
        say("- The job is placed only once these jobs have succeeded: %s.\n",
            strs_join(c->arena, &j->depends_on));
    say_warnings(c, p->warnings);
    if (p->annotations && p->annotations->preempted_allocs.n)
        print_victims(c, p->annotations->preempted_allocs);
    if (job_spans_regions(j)) /* each has an index of its own */
        return exit_code(p);
    say("%s", colorize(c, arena_printf(c->arena, "[reset][bold]Job Modify Index: %llu[reset]",
                                       (unsigned long long)p->job_modify_index)));
    say("To submit the job with version verification run:\n\nnomad job run -check-index %llu "
        "%s%s%s\n",
        (unsigned long long)p->job_modify_index, flag_on(c, "verbose") ? "-verbose " : "",
        same_flags(c), shell_quote(c, c->args[0]));
    say("When running the job with the check-index flag, the job will only be run if the\n"
        "job modify index given matches the server-side version. If the index has\n"
        "changed, another user has modified the job and the plan's results are\n"
        "potentially invalid.");
    return exit_code(p);
}

static int run_plan(struct cli *c)
{
    struct job *j;
    int code = 0;
    flag_warn_ignored(c, "policy-override", "because Sentinel policies are not supported");
    if (read_job(c, c->args[0], &j) < 0) {
        fail(c, "Error getting job struct: %s", c->err.text);
        return PLAN_ERROR;
    }
    if (!job_spans_regions(j))
        return plan(c, j);
    OBJS_FOR (const struct job_region, r, j->multiregion->regions) {
        c->region = r->name;
        if (!flag_on(c, "json-output"))
            say("Region: \"%s\"", r->name);
        code |= plan(c, j);
    }
    return code;
}

static const struct flag_def plan_flags[] = {
    {"diff", FLAG_BOOL, NULL, "Show the differences from the registered job (default true)"},
    {"json-output", FLAG_BOOL, NULL, "Output the plan as JSON"},
    TEMPLATE_FLAG,
    {"verbose", FLAG_BOOL, NULL, "Show all fields of added and removed blocks"},
    JOB_FILE_FLAGS,
    {"policy-override", FLAG_BOOL, NULL, "Ignored; accepted for compatibility"},
    {NULL},
};

const struct cli_command job_plan_commands[] = {
    {"job plan", "<path>", 1, 1, plan_flags, run_plan,
     .synopsis = "Preview the effects of a job file",
     .help = "Shows how a job file differs from the registered job and what the scheduler would "
             "do, without changing anything. Exits with 0 if no allocations would be created or "
             "stopped, with 1 if some would, and with 255 on errors.",
     .example = "nomad job plan web.nomad.hcl"},
    {NULL},
};
