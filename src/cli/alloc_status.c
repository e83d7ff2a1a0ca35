// SPDX-License-Identifier: Apache-2.0
/* alloc status. */
#include "cli/csi.h"
#include "cli/device_status.h"
#include "cli/usage_text.h"
#include "cli/verbs.h"
#include "drivers/cores.h"
#include "model/ending.h"
#include "model/job_services.h"
#include "model/legacy_resources.h"
#include "model/resize.h"
#include "rpc/messages_stub.h"

/* The client status "complete" does not say whether batch work has finished. */
static bool is_unfinished_work(const struct allocation *a)
{
    return a->job && job_type_is_batch(a->job->type) && a->client_status == ALLOC_COMPLETE &&
           alloc_end(a) != END_FINISHED;
}

static void print_basic(struct cli *c, const struct allocation *a)
{
    struct table t = {{0}};
    bool verbose = flag_on(c, "verbose");
    table_row(&t, "ID", UUID_Z(&a->id));
    if (flag_on(c, "short")) {
        table_row(&t, "Name", a->name);
    } else {
        table_row(&t, "Eval ID", id_short(c, &a->eval_id));
        table_row(&t, "Name", a->name);
        table_row(&t, "Node ID", id_short(c, &a->node_id));
        table_row(&t, "Node Name", a->node_name);
        table_row(&t, "Job ID", a->job_id);
        table_row(&t, "Job Version", number(c, a->job ? a->job->version : 0));
        table_row(&t, "Client Status", enum_text(&alloc_client_texts, a->client_status));
        table_row(&t, "Client Description", a->client_description);
        if (is_unfinished_work(a))
            table_row(&t, "End", enum_text(&work_end_texts, alloc_end(a)));
        table_row(&t, "Desired Status", enum_text(&alloc_desired_texts, a->desired_status));
        table_row(&t, "Desired Description", a->desired_description);
    }
    table_row(&t, "Created", verbose ? time_text(c, a->create_time) : time_ago(c, a->create_time));
    table_row(&t, "Modified", verbose ? time_text(c, a->modify_time) : time_ago(c, a->modify_time));
    if (alloc_is_canary(a))
        table_row(&t, "Canary", "true");
    if (!uuid_is_zero(&a->next_allocation))
        table_row(&t, "Replacement Alloc ID", id_short(c, &a->next_allocation));
    if (verbose && a->metrics) {
        table_row(&t, "Evaluated Nodes", number(c, a->metrics->nodes_evaluated));
        table_row(&t, "Filtered Nodes", number(c, a->metrics->nodes_filtered));
        table_row(&t, "Exhausted Nodes", number(c, a->metrics->nodes_exhausted));
        table_row(&t, "Failures", number(c, a->metrics->coalesced_failures));
    }
    say("%s", kv_format(c->arena, &t));
}

/* The node need not be asked where there can be none. */
static bool may_have_checks(const struct allocation *a)
{
    const struct task_group *g = a->job ? job_find_group(a->job, a->task_group) : NULL;
    return g && a->client_status == ALLOC_RUNNING && group_has_checks(g);
}

static void print_ports(struct cli *c, const struct allocation *a)
{
    const struct allocated_shared *s = a->resources ? a->resources->shared : NULL;
    struct table t = {{0}};
    if (!s || s->ports.n == 0)
        return;
    table_head(&t, "Label|Dynamic|Address");
    OBJS_FOR (struct port_mapping, p, s->ports)
        table_row(&t, arena_printf(c->arena, "*%s", p->label), "yes",
                  arena_printf(c->arena, "%s:%lld", nonull(p->host_ip), (long long)p->value));
    say("\nAllocation Addresses\n%s", table_format(c->arena, &t));
}

/* "12 MiB" etc. from a statistics answer; NULL when there is none. */
static const struct val *task_usage(struct val stats, const char *task, const char *part)
{
    const struct val *v = val_get(stats, str_of("Tasks"));
    v = v ? val_get(*v, str_of(task)) : NULL;
    v = v ? val_get(*v, str_of("ResourceUsage")) : NULL;
    return v ? val_get(*v, str_of(part)) : NULL;
}

static double number_of(const struct val *v, const char *key)
{
    const struct val *n = v ? val_get(*v, str_of(key)) : NULL;
    return n && val_is_number(*n) ? val_as_double(*n) : 0;
}

/* What -stats may show, in the order of the names. */
struct figure {
    const char *name, *field;
    enum { FIGURE_BYTES, FIGURE_COUNT, FIGURE_PERCENT } kind;
};
static const struct figure memory_figures[] = {
    {"Cache", "Cache", FIGURE_BYTES},
    {"Kernel Max Usage", "KernelMaxUsage", FIGURE_BYTES},
    {"Kernel Usage", "KernelUsage", FIGURE_BYTES},
    {"Max Usage", "MaxUsage", FIGURE_BYTES},
    {"RSS", "RSS", FIGURE_BYTES},
    {"Swap", "Swap", FIGURE_BYTES},
    {"Usage", "Usage", FIGURE_BYTES},
};
static const struct figure cpu_figures[] = {
    {"Percent", "Percent", FIGURE_PERCENT},
    {"System Mode", "SystemMode", FIGURE_PERCENT},
    {"Throttled Periods", "ThrottledPeriods", FIGURE_COUNT},
    {"Throttled Time", "ThrottledTime", FIGURE_COUNT},
    {"User Mode", "UserMode", FIGURE_PERCENT},
};

static bool is_measured(const struct val *stats, const char *name)
{
    const struct val *list = stats ? val_get(*stats, str_of("Measured")) : NULL;
    for (size_t i = 0; list && list->type == VAL_LIST && i < list->list.n; i++)
        if (list->list.items[i].type == VAL_STR && str_eqz(list->list.items[i].s, name))
            return true;
    return false;
}

static const char *figure_text(struct cli *c, const struct val *stats, const struct figure *f)
{
    double n = number_of(stats, f->field);
    if (f->kind == FIGURE_PERCENT)
        return arena_printf(c->arena, "%.2f%%", n);
    if (f->kind == FIGURE_COUNT)
        return arena_printf(c->arena, "%.0f", n);
    const struct val *sampled = val_get(*stats, str_of("MaxUsageSampled"));
    bool guess = streq(f->name, "Max Usage") && sampled && sampled->type == VAL_BOOL && sampled->b;
    return arena_printf(c->arena, "%s%s", bytes_text(c, n), guess ? " (sampled)" : "");
}

static void print_figures(struct cli *c, const char *title, const struct val *stats,
                          const struct figure *list, size_t n)
{
    struct table t = {{0}};
    size_t shown = 0;
    for (size_t i = 0; i < n; i++)
        if (is_measured(stats, list[i].name)) {
            table_cells(&t, list[i].name);
            shown++;
        }
    table_end(&t);
    for (size_t i = 0; i < n; i++)
        if (is_measured(stats, list[i].name))
            table_cells(&t, figure_text(c, stats, &list[i]));
    table_end(&t);
    const char *text = table_format(c->arena, &t);
    if (shown)
        say("\n%s\n%s", title, text);
}

/* "2000 MHz", and of reserved processors which ones. */
static const char *cpu_text(struct cli *c, const struct allocated_cpu *cpu)
{
    struct cpuset own = {0};
    cleanup_buf struct buf b = {0};
    buf_printf(&b, "%lld MHz", cpu ? (long long)cpu->shares : 0);
    if (cpu && cpu->reserved_cores.n) {
        cores_add(&cpu->reserved_cores, NULL, &own);
        buf_addz(&b, ", cores ");
        cpuset_print(&own, &b);
    }
    return arena_strdup(c->arena, nonull(b.p));
}

static void print_unfinished_resize(const struct allocation *a, const char *task,
                                    const struct allocated_task *r)
{
    const struct task_state *s = omap_get(&a->task_states, task);
    const enum resize_state state = alloc_terminal(a) ? RESIZE_DONE : task_resize_state(r, s);
    if (state == RESIZE_PENDING)
        say("Resize pending: the node has not confirmed these limits yet");
    else if (state == RESIZE_FAILED)
        say("Resize failed: %s", nonull(smap_get(&s->outages, "resize")));
}

static void print_resources(struct cli *c, const struct allocation *a, const char *task,
                            struct val stats)
{
    const struct allocated_task *r = a->resources ? omap_get(&a->resources->tasks, task) : NULL;
    const struct val *cpu = task_usage(stats, task, "CpuStats");
    const struct val *mem = task_usage(stats, task, "MemoryStats");
    const struct val *devices = task_usage(stats, task, "DeviceStats");
    struct table t = {{0}};
    if (!r)
        return;
    long long mb = r->memory ? memory_with_held(r->memory).mb : 0;
    long long disk = a->resources->shared ? a->resources->shared->disk_mb : 0;
    double used = number_of(mem, is_measured(mem, "RSS") ? "RSS" : "Usage");
    const char *ticks = cpu ? arena_printf(c->arena, "%.0f/", number_of(cpu, "TotalTicks")) : "";
    const char *bytes = mem ? arena_printf(c->arena, "%s/", bytes_text(c, used)) : "";
    say("Task Resources");
    table_head(&t, "CPU|Memory|Disk|Addresses");
    table_row(&t, arena_printf(c->arena, "%s%s", ticks, cpu_text(c, r->cpu)),
              arena_printf(c->arena, "%s%lld MiB", bytes, mb),
              arena_printf(c->arena, "%lld MiB", disk));
    say("%s", table_format(c->arena, &t));
    print_unfinished_resize(a, task, r);
    device_print_assigned(c, r->devices, devices ? *devices : val_null());
    if (!flag_on(c, "stats"))
        return;
    print_figures(c, "Memory Stats", mem, memory_figures, ARRAY_LEN(memory_figures));
    print_figures(c, "CPU Stats", cpu, cpu_figures, ARRAY_LEN(cpu_figures));
    if (devices)
        device_print_stats(c, *devices);
}

static void print_usage(struct cli *c, const struct task_usage *u)
{
    struct table t = {{0}};
    if (!u)
        return;
    table_head(&t, USAGE_COLUMNS);
    usage_end_row(c, &t, u);
    say("\nTask Usage\n%s", table_format(c->arena, &t));
}

static void print_events(struct cli *c, const struct task_state *s)
{
    struct table kv = {{0}}, t = {{0}};
    say("\nTask Events:");
    if (!isempty(s->status_text))
        table_row(&kv, "Status", s->status_text);
    table_row(&kv, "Started At", time_text(c, s->started_at));
    table_row(&kv, "Finished At", time_text(c, s->finished_at));
    table_row(&kv, "Total Restarts", number(c, s->restarts));
    table_row(&kv, "Last Restart", time_text(c, s->last_restart));
    say("%s\n\nRecent Events:", kv_format(c->arena, &kv));
    table_head(&t, "Time|Type|Description");
    for (size_t i = s->events.n; i-- > 0;) {
        const struct task_event *e = s->events.items[i];
        table_row(&t, time_text(c, e->time), e->type,
                  isempty(e->display_message) ? nonull(e->message) : e->display_message);
    }
    say("%s", table_format(c->arena, &t));
}

static struct val read_stats(struct cli *c, const struct allocation *a)
{
    struct val v = val_null();
    (void)api_value(c, arena_printf(c->arena, "/v1/client/allocation/%s/stats", UUID_Z(&a->id)),
                    &v);
    return v;
}

/* "main", "prestart", "prestart sidecar" */
static const char *lifecycle_text(struct cli *c, const struct allocation *a, const char *task)
{
    const struct task_group *g = a->job ? job_find_group(a->job, a->task_group) : NULL;
    const struct task *t = g ? group_find_task(g, task) : NULL;
    if (!t || !t->lifecycle || isempty(t->lifecycle->hook))
        return "main";
    return arena_printf(c->arena, "%s%s", t->lifecycle->hook,
                        t->lifecycle->sidecar ? " sidecar" : "");
}

static const char *task_title(struct cli *c, const struct allocation *a, const char *task)
{
    const char *role = lifecycle_text(c, a, task);
    return streq(role, "main") ? arena_printf(c->arena, "\"%s\"", task)
                               : arena_printf(c->arena, "\"%s\" (%s)", task, role);
}

int alloc_detail(struct cli *c, const char *prefix)
{
    struct allocation *a;
    int r = find_alloc(c, prefix, &a);
    if (r)
        return r;
    if (flag_on(c, "json")) {
        struct buf text = {0};
        struct json_writer w = json_writer(&text, JSONF_PRETTY | JSONF_SECRETS);
        jw_obj(&w, &allocation_schema, a);
        jw_obj_reopen(&w);
        legacy_write_alloc(&w, a);
        jw_obj_end(&w);
        say("%s", print_text(c, &text));
        return 0;
    }
    web_page(c, "View allocation details", "/allocations/", UUID_Z(&a->id), NULL);
    print_basic(c, a);
    if (flag_on(c, "short")) {
        struct table t = {{0}};
        say("%s", colorize(c, "\n[bold]Tasks[reset]"));
        table_head(&t, "Name|State|Last Event|Time|Lifecycle");
        for (size_t i = 0; i < a->task_states.n; i++) {
            const struct task_state *s = a->task_states.items[i].value;
            const struct task_event *e = s->events.n ? s->events.items[s->events.n - 1] : NULL;
            table_row(&t, a->task_states.items[i].key, enum_text(&task_run_state_texts, s->state),
                      e ? e->type : "", e ? time_text(c, e->time) : "",
                      lifecycle_text(c, a, a->task_states.items[i].key));
        }
        say("%s", table_format(c->arena, &t));
        return 0;
    }
    flag_accept(c, "stats"); /* Only running tasks have statistics. */
    print_ports(c, a);
    say_alloc_services(c, a);
    if (may_have_checks(a))
        alloc_checks_summary(c, a);
    struct val stats = a->client_status == ALLOC_RUNNING ? read_stats(c, a) : val_null();
    for (size_t i = 0; i < a->task_states.n; i++) {
        const struct task_state *s = a->task_states.items[i].value;
        say("%s", colorize(c, arena_printf(c->arena, "\n[bold]Task %s is \"%s\"[reset]",
                                           task_title(c, a, a->task_states.items[i].key),
                                           enum_text(&task_run_state_texts, s->state))));
        print_resources(c, a, a->task_states.items[i].key, stats);
        print_usage(c, usage_of_task(c, stats, a->task_states.items[i].key, s));
        csi_print_task_volumes(c, a, a->task_states.items[i].key);
        print_events(c, s);
    }
    if (flag_on(c, "verbose") && a->metrics) {
        say("%s", colorize(c, "\n[bold]Placement Metrics[reset]"));
        say("%s", alloc_metrics_text(c, a->metrics, true, "  "));
    }
    return 0;
}

static int run_status(struct cli *c)
{
    struct objs all;
    if (c->n_args)
        return alloc_detail(c, c->args[0]);
    if (!flag_on(c, "json"))
        return wrong_arguments(c->cmd);
    if (api_get_list(c, &alloc_stub_schema, "/v1/allocations", &all))
        return fail_api(c, "querying allocations");
    say("%s", print_json_list(c, &alloc_stub_schema, &all));
    return 0;
}

static const struct flag_def status_flags[] = {
    {"short", FLAG_BOOL, NULL, "Show only the most recent event of each task"},
    {"stats", FLAG_BOOL, NULL, "Show detailed resource usage"},
    {"verbose", FLAG_BOOL, NULL, "Show full IDs, exact times and placement metrics"},
    JSON_FLAGS,
    WEB_FLAG,
    {NULL},
};

const struct cli_command alloc_status_commands[] = {
    {"alloc status", "<allocation>", 0, 1, status_flags, run_status,
     .synopsis = "Show the status of an allocation",
     .help = "Shows an allocation with the state, resources and recent events of its tasks. With "
             "-json or -t and no argument, lists all allocations.",
     .example = "nomad alloc status 5f3a9c1e"},
    {NULL},
};
