// SPDX-License-Identifier: Apache-2.0
/* Implements `nomad job usage`. The servers have the usage of tasks that have ended, and the nodes
 * are queried for those that run. */
#include "cli/job_children.h"
#include "cli/usage_advice.h"
#include "cli/usage_text.h"
#include "cli/verbs.h"
#include "model/table.h"
#include "rpc/messages_stub.h"

enum { LAUNCHES_MAX = 100, QUERIES_AT_ONCE = 16, QUERY_TIMEOUT_MS = 10000 };

struct task_report {
    const char *group, *task;
    int64_t measured, unmeasured;
    struct resources requested;
    struct usage_advice advice;
    struct task_usage *total;
    struct strs notes;
    struct objs runs; /* Each is a task_usage. */
    bool is_service;
};

#define S struct task_report
static const struct field report_fields[] = {
    F(1, group, "Group", NULL, FT_STR, CHG_NONE),
    F(2, task, "Task", NULL, FT_STR, CHG_NONE),
    F(3, measured, "Allocations", NULL, FT_INT, CHG_NONE),
    F(4, unmeasured, "UnmeasuredAllocations", NULL, FT_INT, CHG_NONE),
    F(5, requested.cpu, "RequestedCPU", NULL, FT_INT, CHG_NONE),
    F(6, requested.cores, "RequestedCores", NULL, FT_INT, CHG_NONE),
    F(7, requested.memory_mb, "RequestedMemoryMB", NULL, FT_INT, CHG_NONE),
    F(8, requested.memory_max_mb, "RequestedMemoryMaxMB", NULL, FT_INT, CHG_NONE),
    F(9, advice.used_cpu, "UsedCPU", NULL, FT_INT, CHG_NONE, .flags = FF_OPT),
    F(10, advice.used_memory, "UsedMemoryBytes", NULL, FT_INT, CHG_NONE, .flags = FF_OPT),
    F(11, advice.cpu, "SuggestedCPU", NULL, FT_INT, CHG_NONE, .flags = FF_OPT),
    F(12, advice.memory_mb, "SuggestedMemoryMB", NULL, FT_INT, CHG_NONE, .flags = FF_OPT),
    F(13, advice.memory_max_mb, "SuggestedMemoryMaxMB", NULL, FT_INT, CHG_NONE, .flags = FF_OPT),
    F(14, total, "Usage", NULL, FT_OBJ, CHG_NONE, .sub = &task_usage_schema),
    F(15, notes, "Notes", NULL, FT_STRS, CHG_NONE, .flags = FF_THERE),
};
static SCHEMA(report_schema, "TaskUsageReport", report_fields);
#undef S

static struct objs create_reports(struct cli *c, const struct job *j)
{
    struct objs reports = {0};
    OBJS_FOR (const struct task_group, g, j->task_groups)
        OBJS_FOR (const struct task, t, g->tasks) {
            struct task_report *r = arena_new_of(c->arena, struct task_report);
            r->group = g->name;
            r->task = t->name;
            r->requested = t->resources ? *t->resources : (struct resources){0};
            r->total = model_new(&task_usage_schema, c->arena);
            r->is_service = (j->type == JOB_SERVICE || j->type == JOB_SYSTEM) &&
                            (!t->lifecycle || t->lifecycle->sidecar);
            objs_add(c->arena, &reports, r);
        }
    return reports;
}

static void add_allocation(struct cli *c, const struct objs *reports, const struct alloc_stub *a,
                           struct val stats)
{
    OBJS_FOR (struct task_report, r, *reports) {
        const struct task_state *s =
            streq(r->group, a->task_group) ? omap_get(&a->task_states, nonull(r->task)) : NULL;
        struct task_usage *u = s ? usage_of_task(c, stats, nonull(r->task), s) : NULL;
        r->unmeasured += !u && s && s->started_at;
        if (!u)
            continue;
        r->measured++;
        objs_add(c->arena, &r->runs, u);
        task_usage_add(r->total, u);
    }
}

/* A node that does not respond leaves its allocation unmeasured. */
static void add_running(struct cli *c, const struct objs *reports, struct objs allocs)
{
    struct api_source queries[QUERIES_AT_ONCE] = {0};
    struct buf bodies[QUERIES_AT_ONCE] = {0};
    const char *errors[QUERIES_AT_ONCE] = {0};
    OBJS_FOR (const struct alloc_stub, a, allocs)
        queries[a_i] = (struct api_source){
            arena_printf(c->arena, "/v1/client/allocation/%s/stats", UUID_Z(&a->id)), to_buf,
            &bodies[a_i]};
    (void)api_each(c, queries, allocs.n, errors);
    OBJS_FOR (const struct alloc_stub, a, allocs) {
        struct val stats = val_null();
        if (errors[a_i])
            fail(c, "Warning: no statistics of allocation \"%s\": %s", id_short(c, &a->id),
                 errors[a_i]);
        else
            (void)val_from_json(c->arena, buf_str(&bodies[a_i]), &stats, NULL);
        add_allocation(c, reports, a, stats);
        buf_free(&bodies[a_i]);
    }
}

static int add_job(struct cli *c, const struct objs *reports, const char *id, struct objs *running)
{
    struct objs allocs;
    if (api_get_list(c, &alloc_stub_schema,
                     arena_printf(c->arena, "/v1/job/%s/allocations", url_escape(c, id)), &allocs))
        return fail_api(c, "retrieving allocations");
    OBJS_FOR (struct alloc_stub, a, allocs) {
        if (a->client_status == ALLOC_RUNNING)
            objs_add(c->arena, running, a);
        else
            add_allocation(c, reports, a, val_null());
    }
    return 0;
}

static int gather_usage(struct cli *c, const struct job *j, const struct objs *reports)
{
    struct objs launches = {0}, running = {0};
    int r = job_is_template(j) ? fetch_children(c, j->id, &launches)
                               : add_job(c, reports, j->id, &running);
    for (size_t i = 0; r == 0 && i < MIN(launches.n, (size_t)LAUNCHES_MAX); i++)
        r = add_job(c, reports, ((const struct job_stub *)launches.items[i])->id, &running);
    c->timeout_ms = QUERY_TIMEOUT_MS;
    for (size_t i = 0; r == 0 && i < running.n; i += QUERIES_AT_ONCE)
        add_running(c, reports,
                    (struct objs){running.items + i, MIN(running.n - i, (size_t)QUERIES_AT_ONCE)});
    return r;
}

static void add_advice(struct cli *c, struct task_report *r)
{
    r->advice = usage_advise(&r->requested, r->is_service, &r->runs);
    for (enum advice_note note = 0; note < ADVICE_NOTES; note++)
        if (r->advice.notes >> note & 1)
            strs_add(c->arena, &r->notes, advice_note_text(note));
    if (r->unmeasured)
        strs_add(c->arena, &r->notes,
                 arena_printf(c->arena, "The usage of %lld of its allocations is not known.",
                              (long long)r->unmeasured));
}

static const char *amount_text(struct cli *c, int64_t n, const char *unit)
{
    return n == INT_UNSET ? "unknown" : arena_printf(c->arena, "%lld %s", (long long)n, unit);
}

static void add_comparison(struct cli *c, struct table *t, const struct task_report *r)
{
    const struct usage_advice *a = &r->advice;
    const char *cpu = amount_text(c, a->used_cpu, "MHz");
    const bool is_lower_bound = r->total->is_memory_sampled || a->notes & 1U << ADVICE_PAGE_CACHE;
    const char *memory = usage_bytes_text(c, a->used_memory, is_lower_bound);
    if (r->requested.cores > 0)
        table_row(t, r->group, r->task, "cores", number(c, r->requested.cores), cpu, "");
    else
        table_row(t, r->group, r->task, "cpu", amount_text(c, r->requested.cpu, "MHz"), cpu,
                  amount_text(c, a->cpu, "MHz"));
    table_row(t, r->group, r->task, "memory", amount_text(c, r->requested.memory_mb, "MiB"), memory,
              amount_text(c, a->memory_mb, "MiB"));
    if (r->requested.memory_max_mb > 0)
        table_row(t, r->group, r->task, "memory_max",
                  amount_text(c, r->requested.memory_max_mb, "MiB"), memory,
                  amount_text(c, a->memory_max_mb, "MiB"));
}

static void print_reports(struct cli *c, const struct objs *reports)
{
    struct table comparison = {{0}}, totals = {{0}};
    cleanup_buf struct buf notes = {0};
    table_head(&comparison, "Group|Task|Resource|Requested|Used|Suggested");
    table_head(&totals, "Group|Task|Allocations|" USAGE_COLUMNS);
    OBJS_FOR (const struct task_report, r, *reports) {
        add_comparison(c, &comparison, r);
        table_cells(&totals, r->group, r->task, number(c, r->measured));
        usage_end_row(c, &totals, r->total);
        for (size_t i = 0; i < r->notes.n; i++)
            buf_printf(&notes, "\n%s.%s: %s", one_line(c->arena, nonull(r->group)),
                       one_line(c->arena, nonull(r->task)), r->notes.items[i]);
    }
    say("%s", table_format(c->arena, &comparison));
    say("\n%s\n%s", colorize(c, "[bold]Totals[reset]"), table_format(c->arena, &totals));
    if (notes.n)
        say("\n%s%s", colorize(c, "[bold]Notes[reset]"), notes.p);
}

static int run_usage(struct cli *c)
{
    struct job *j;
    int r = find_job(c, c->args[0], &j);
    if (r)
        return r;
    c->ns = j->ns;
    const struct objs reports = create_reports(c, j);
    if ((r = gather_usage(c, j, &reports)))
        return r;
    OBJS_FOR (struct task_report, report, reports)
        add_advice(c, report);
    if (flag_on(c, "json"))
        say("%s", print_json_list(c, &report_schema, &reports));
    else
        print_reports(c, &reports);
    return 0;
}

const struct cli_command job_usage_commands[] = {
    {"job usage", "<job>", 1, 1, json_flags, run_usage,
     .synopsis = "Compare a job's resource usage with its requests",
     .help =
         "Shows the CPU and memory that each task has used in its running and ended allocations, "
         "and suggests values for its resources block. For a periodic or parameterized job, it "
         "covers the latest 100 launches.",
     .example = "nomad job usage web"},
    {NULL},
};
