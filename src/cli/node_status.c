// SPDX-License-Identifier: Apache-2.0
/* node status: the list, and one node with what runs there and how busy it is. */
#include <errno.h>

#include "cli/node_names.h"
#include "cli/csi.h"
#include "cli/device_status.h"
#include "cli/drain.h"
#include "cli/moves.h"
#include "cli/verbs.h"
#include "model/host_stats.h"
#include "rpc/messages_stub.h"

static const char *size_of(struct cli *c, double used, double total)
{
    return arena_printf(c->arena, "%s/%s", bytes_text(c, used), bytes_text(c, total));
}

static const char *mhz_of(struct cli *c, double used, int64_t total)
{
    return arena_printf(c->arena, "%lld/%lld MHz", (long long)used, (long long)total);
}

static void title(struct cli *c, const char *text)
{
    say("%s", colorize(c, arena_printf(c->arena, "\n[bold]%s[reset]", text)));
}

/* ---- the list ---- */

static int running_allocs(struct cli *c, const struct uuid *node, const char **ret)
{
    struct objs allocs;
    size_t n = 0;
    if (api_get_list(c, &allocation_schema,
                     arena_printf(c->arena, "/v1/node/%s/allocations", UUID_Z(node)), &allocs))
        return fail_api(c, "querying node allocations");
    OBJS_FOR (struct allocation, a, allocs)
        n += a->client_status == ALLOC_RUNNING;
    *ret = number(c, (int64_t)n);
    return 0;
}

static int list_row(struct cli *c, struct table *t, const struct node_stub *n)
{
    const char *running = NULL;
    table_cells(t, id_short(c, &n->id), n->node_pool, n->datacenter, n->name, n->node_class);
    if (flag_on(c, "os"))
        table_cells(t, smap_get(&n->attributes, "os.name"));
    if (flag_on(c, "verbose"))
        table_cells(t, n->address, isempty(n->release) ? n->version : n->release);
    table_cells(t, n->drain ? "true" : "false", enum_text(&node_eligibility_texts, n->eligibility),
                enum_text(&node_status_texts, n->status));
    if (flag_on(c, "allocs") && running_allocs(c, &n->id, &running))
        return 1;
    if (running)
        table_cells(t, running);
    table_end(t);
    return 0;
}

int node_list_of(struct cli *c, const char *path)
{
    struct objs nodes;
    struct table t = {{0}};
    if (flag_on(c, "quiet") && (flag_on(c, "verbose") || flag_on(c, "json")))
        return fail(c, "-quiet cannot be used with -verbose or -json");
    if (api_get_list(c, &node_stub_schema, list_path(c, path), &nodes))
        return fail_api(c, "querying node status");
    const char *next = c->next_token;
    if (flag_on(c, "json")) {
        say("%s", print_json_list(c, &node_stub_schema, &nodes));
        return 0;
    }
    if (flag_on(c, "quiet")) {
        OBJS_FOR (struct node_stub, n, nodes)
            say("%s", UUID_Z(&n->id));
        return 0;
    }
    if (nodes.n == 0) {
        say(flag_on(c, "filter") ? "No nodes match the filter" : "No nodes registered");
        return 0;
    }
    table_head(&t,
               arena_printf(c->arena, "ID|Node Pool|DC|Name|Class%s%s|Drain|Eligibility|Status%s",
                            flag_on(c, "os") ? "|OS" : "",
                            flag_on(c, "verbose") ? "|Address|Version" : "",
                            flag_on(c, "allocs") ? "|Running Allocs" : ""));
    OBJS_FOR (struct node_stub, n, nodes)
        if (list_row(c, &t, n))
            return 1;
    say("%s", table_format(c->arena, &t));
    c->next_token = next;
    say_next_page(c);
    return 0;
}

int node_list(struct cli *c)
{
    if (!flag_on(c, "quiet") && !flag_on(c, "json"))
        web_page(c, "View and manage Nomad clients", "/clients", NULL, NULL);
    flag_accept(c, "short");
    return node_list_of(c, flag_on(c, "os") ? "/v1/nodes?os=true" : "/v1/nodes");
}

/* ---- one node: what it is ---- */

static const char *names(struct cli *c, const struct omap *m)
{
    struct strs all = {0};
    for (size_t i = 0; i < m->n; i++)
        strs_add(c->arena, &all, m->items[i].key);
    return strs_text(c, &all, ",");
}

static const char *drivers(struct cli *c, const struct node *n)
{
    const char *out = "";
    for (size_t i = 0; i < n->drivers.n; i++) {
        const struct driver_info *d = n->drivers.items[i].value;
        if (d->detected)
            out = arena_printf(c->arena, "%s%s%s%s", out, *out ? "," : "", n->drivers.items[i].key,
                               d->healthy ? "" : " (unhealthy)");
    }
    return out;
}

static const char *drain(struct cli *c, const struct node *n)
{
    const struct drain_strategy *d = n->drain;
    if (!d)
        return "false";
    const char *when = d->deadline < 0 ? "force drain"
                       : d->force_deadline == 0
                           ? "no deadline"
                           : arena_printf(c->arena, "%s deadline", time_text(c, d->force_deadline));
    return arena_printf(c->arena, "true; %s%s", when,
                        d->ignore_system_jobs ? "; ignoring system jobs" : "");
}

/* "draining since …; message: disk is to be changed" */
static const char *last_drain(struct cli *c, const struct drain_metadata *d)
{
    bool on = d->status == DRAIN_DRAINING;
    const char *out =
        arena_printf(c->arena, "%s %s %s", enum_text(&drain_status_texts, d->status),
                     on ? "since" : "at", time_text(c, on ? d->started_at : d->updated_at));
    for (size_t i = 0; i < d->meta.n; i++)
        out = arena_printf(c->arena, "%s; %s: %s", out, d->meta.items[i].key,
                           nonull(d->meta.items[i].value));
    return out;
}

static const char *uptime(struct cli *c, const struct host_stats *s)
{
    cleanup_buf struct buf b = {0};
    duration_format(&b, (nsec_t)s->uptime * NSEC_SEC);
    return arena_strndup(c->arena, nonull(b.p), b.n);
}

/* Returns the IDs of the CSI volumes that running allocations use. */
static const char *csi_volume_ids(struct cli *c, const struct objs *allocs)
{
    struct strs ids = {0};
    OBJS_FOR (const struct allocation, a, *allocs) {
        const struct task_group *g = a->job ? job_find_group(a->job, a->task_group) : NULL;
        for (size_t i = 0; g && a->client_status == ALLOC_RUNNING && i < g->volumes.n; i++) {
            const struct volume_request *q = g->volumes.items[i].value;
            const char *id = volume_source(c->arena, q, a->name);
            if (volume_is_csi(q) && !strs_has(&ids, id))
                strs_add(c->arena, &ids, id);
        }
    }
    sort_texts(&ids);
    return strs_text(c, &ids, ",");
}

static void print_csi_volumes(struct cli *c, const struct node *n)
{
    const char *path =
        arena_printf(c->arena, "/v1/volumes?type=csi&namespace=*&node_id=%s", UUID_Z(&n->id));
    const struct objs stubs = api_try_list(c, &csi_volume_stub_schema, path);
    if (stubs.n)
        say_section(c, "CSI Volumes", csi_volume_table(c, &stubs, true));
}

static void print_basic(struct cli *c, const struct node *n, const struct objs *allocs,
                        const struct host_stats *s)
{
    struct table t = {{0}};
    table_row(&t, "ID", UUID_Z(&n->id));
    table_row(&t, "Name", n->name);
    table_row(&t, "Node Pool", n->node_pool);
    table_row(&t, "Class", n->node_class);
    table_row(&t, "DC", n->datacenter);
    table_row(&t, "Drain", drain(c, n));
    if (n->last_drain)
        table_row(&t, "Last Drain", last_drain(c, n->last_drain));
    table_row(&t, "Eligibility", enum_text(&node_eligibility_texts, n->eligibility));
    table_row(&t, "Status", enum_text(&node_status_texts, n->status));
    table_row(&t, "CSI Controllers", names(c, &n->csi_controllers));
    table_row(&t, "CSI Drivers", names(c, &n->csi_nodes));
    if (s)
        table_row(&t, "Uptime", uptime(c, s));
    if (!flag_on(c, "verbose") || flag_on(c, "short")) {
        table_row(&t, "Host Volumes", names(c, &n->host_volumes));
        table_row(&t, "Host Networks", names(c, &n->host_networks));
        table_row(&t, "CSI Volumes", csi_volume_ids(c, allocs));
        table_row(&t, "Driver Status", drivers(c, n));
    }
    say("%s", kv_format(c->arena, &t));
}

static void print_volumes_and_networks(struct cli *c, const struct node *n)
{
    struct table v = {{0}}, w = {{0}};
    if (n->host_volumes.n) {
        title(c, "Host Volumes");
        table_head(&v, "Name|ReadOnly|Source");
        for (size_t i = 0; i < n->host_volumes.n; i++) {
            const struct host_volume *h = n->host_volumes.items[i].value;
            table_row(&v, n->host_volumes.items[i].key, h->read_only ? "true" : "false", h->path);
        }
        say("%s", table_format(c->arena, &v));
    }
    if (n->host_networks.n) {
        title(c, "Host Networks");
        table_head(&w, "Name|CIDR|Interface|ReservedPorts");
        for (size_t i = 0; i < n->host_networks.n; i++) {
            const struct host_network *h = n->host_networks.items[i].value;
            table_row(&w, n->host_networks.items[i].key, h->cidr, h->interface, h->reserved_ports);
        }
        say("%s", table_format(c->arena, &w));
    }
}

static void print_drivers(struct cli *c, const struct node *n)
{
    struct table t = {{0}};
    title(c, "Drivers");
    table_head(&t, "Driver|Detected|Healthy|Message|Time");
    for (size_t i = 0; i < n->drivers.n; i++) {
        const struct driver_info *d = n->drivers.items[i].value;
        table_row(&t, n->drivers.items[i].key, d->detected ? "true" : "false",
                  d->healthy ? "true" : "false", d->health_description,
                  time_text(c, d->update_time));
    }
    say("%s", table_format(c->arena, &t));
}

static const char *details(struct cli *c, const struct node_event *e)
{
    const char *out = "";
    for (size_t i = 0; i < e->details.n; i++)
        out = arena_printf(c->arena, "%s%s%s: %s", out, *out ? ", " : "", e->details.items[i].key,
                           nonull(e->details.items[i].value));
    return out;
}

static void print_events(struct cli *c, const struct node *n)
{
    struct table t = {{0}};
    bool verbose = flag_on(c, "verbose");
    title(c, "Node Events");
    table_head(&t, verbose ? "Time|Subsystem|Message|Details" : "Time|Subsystem|Message");
    for (size_t i = n->events.n; i-- > 0;) {
        const struct node_event *e = n->events.items[i];
        table_cells(&t, time_text(c, e->timestamp), e->subsystem, e->message);
        if (verbose)
            table_cells(&t, details(c, e));
        table_end(&t);
    }
    say("%s", table_format(c->arena, &t));
}

static void print_map(struct cli *c, const char *what, const struct smap *m)
{
    struct table t = {{0}};
    title(c, what);
    for (size_t i = 0; i < m->n; i++)
        table_row(&t, m->items[i].key, m->items[i].value);
    say("%s", kv_format(c->arena, &t));
}

/* ---- what is promised and what is used ---- */

#define MIB ((double)(1 << 20))

static void print_allocated(struct cli *c, const struct node *n, const struct objs *allocs)
{
    struct capacity cap = node_capacity(n), used = {0};
    struct table t = {{0}};
    int64_t running = 0;
    OBJS_FOR (struct allocation, a, *allocs) {
        if (a->client_status != ALLOC_RUNNING)
            continue;
        struct capacity u = alloc_usage(a->resources);
        used.cpu += u.cpu;
        used.memory_mb += u.memory_mb;
        used.disk_mb += u.disk_mb;
        running++;
    }
    title(c, "Allocated Resources");
    table_head(&t, "CPU|Memory|Disk|Alloc Count");
    table_row(&t, mhz_of(c, (double)used.cpu, cap.cpu),
              size_of(c, (double)used.memory_mb * MIB, (double)cap.memory_mb * MIB),
              size_of(c, (double)used.disk_mb * MIB, (double)cap.disk_mb * MIB),
              n->max_allocs ? arena_printf(c->arena, "%lld/%lld", (long long)running,
                                           (long long)n->max_allocs)
                            : number(c, running));
    say("%s", table_format(c->arena, &t));
}

static double usage(const struct val *usage, const char *part, const char *key)
{
    const struct val *v = usage ? val_get(*usage, str_of(part)) : NULL;
    v = v ? val_get(*v, str_of(key)) : NULL;
    return v && val_is_number(*v) ? val_as_double(*v) : 0;
}

/* Left out when a client does not answer, as in Nomad. */
static void print_usage(struct cli *c, const struct node *n, const struct objs *allocs)
{
    struct capacity cap = node_capacity(n);
    struct table t = {{0}};
    double ticks = 0, memory = 0;
    OBJS_FOR (struct allocation, a, *allocs) {
        struct val v;
        if (a->client_status != ALLOC_RUNNING)
            continue;
        if (api_value(c, arena_printf(c->arena, "/v1/client/allocation/%s/stats", UUID_Z(&a->id)),
                      &v))
            return;
        const struct val *u = val_get(v, str_of("ResourceUsage"));
        ticks += usage(u, "CpuStats", "TotalTicks");
        memory += MAX(usage(u, "MemoryStats", "Usage"), usage(u, "MemoryStats", "RSS"));
    }
    title(c, "Allocation Resource Utilization");
    table_head(&t, "CPU|Memory");
    table_row(&t, mhz_of(c, ticks, cap.cpu), size_of(c, memory, (double)cap.memory_mb * MIB));
    say("%s", table_format(c->arena, &t));
}

static void print_host(struct cli *c, const struct node *n, const struct host_stats *s)
{
    struct table t = {{0}};
    const struct host_disk_stats *d = s->alloc_dir;
    int64_t mhz = n->resources && n->resources->cpu ? n->resources->cpu->shares : 0;
    title(c, "Host Resource Utilization");
    table_head(&t, "CPU|Memory|Disk");
    table_row(&t, mhz_of(c, s->cpu_ticks, mhz),
              s->memory ? size_of(c, (double)s->memory->used, (double)s->memory->total) : NULL,
              d ? size_of(c, (double)d->used, (double)d->size) : NULL);
    say("%s", table_format(c->arena, &t));
}

/* ---- -stats ---- */

static const char *percent(struct cli *c, double p)
{
    return arena_printf(c->arena, "%.2f%%", p);
}

static void print_disk(struct cli *c, const struct host_disk_stats *d)
{
    struct table t = {{0}};
    table_row(&t, "Device", d->device);
    table_row(&t, "MountPoint", d->mountpoint);
    table_row(&t, "Size", bytes_text(c, (double)d->size));
    table_row(&t, "Used", bytes_text(c, (double)d->used));
    table_row(&t, "Available", bytes_text(c, (double)d->available));
    table_row(&t, "Used Percent", percent(c, d->used_percent));
    table_row(&t, "Inodes Percent", percent(c, d->inodes_used_percent));
    say("%s", kv_format(c->arena, &t));
}

static void print_stats(struct cli *c, const struct host_stats *s)
{
    struct table memory = {{0}};
    title(c, "CPU Stats");
    OBJS_FOR (struct host_cpu_stats, p, s->cpu) {
        struct table t = {{0}};
        table_row(&t, "CPU", p->cpu);
        table_row(&t, "User", percent(c, p->user));
        table_row(&t, "System", percent(c, p->system));
        table_row(&t, "Idle", percent(c, p->idle));
        say("%s%s", kv_format(c->arena, &t), p_i + 1 < s->cpu.n ? "\n" : "");
    }
    if (s->memory) {
        title(c, "Memory Stats");
        table_row(&memory, "Total", bytes_text(c, (double)s->memory->total));
        table_row(&memory, "Available", bytes_text(c, (double)s->memory->available));
        table_row(&memory, "Used", bytes_text(c, (double)s->memory->used));
        table_row(&memory, "Free", bytes_text(c, (double)s->memory->free));
        say("%s", kv_format(c->arena, &memory));
    }
    title(c, "Disk Stats");
    OBJS_FOR (struct host_disk_stats, d, s->disks) {
        print_disk(c, d);
        if (d_i + 1 < s->disks.n)
            say("%s", "");
    }
}

/* ---- all of it ---- */

static void print_allocs(struct cli *c, struct objs *allocs)
{
    struct table t = {{0}};
    title(c, "Allocations");
    if (allocs->n == 0) {
        say("No allocations placed");
        return;
    }
    newest_first(allocs, struct allocation);
    bool has_canary = false;
    OBJS_FOR (const struct allocation, a, *allocs)
        has_canary |= alloc_is_canary(a);
    table_head(
        &t, arena_printf(c->arena,
                         "ID|Node ID|Task Group|Version|Desired|Status|Created|Modified|Job ID%s",
                         has_canary ? "|Role" : ""));
    OBJS_FOR (struct allocation, a, *allocs) {
        table_cells(&t, id_short(c, &a->id), id_short(c, &a->node_id), a->task_group,
                    number(c, a->job ? a->job->version : 0),
                    enum_text(&alloc_desired_texts, a->desired_status),
                    enum_text(&alloc_client_texts, a->client_status), time_ago(c, a->create_time),
                    time_ago(c, a->modify_time), a->job_id);
        if (has_canary)
            table_cells(&t, alloc_role_text(alloc_is_canary(a)));
        table_end(&t);
    }
    say("%s", table_format(c->arena, &t));
}

static void print_long(struct cli *c, const struct node *n, const struct objs *allocs)
{
    struct host_stats *s = NULL;
    const char *path = arena_printf(c->arena, "/v1/client/stats?node_id=%s", UUID_Z(&n->id));
    int r = api_get(c, &host_stats_schema, path, (void **)&s);
    if (r)
        fail(c, "\nerror fetching node stats: %s", c->err.text);
    print_basic(c, n, allocs, s);
    if (flag_on(c, "verbose")) {
        print_volumes_and_networks(c, n);
        print_csi_volumes(c, n);
        print_drivers(c, n);
    }
    print_events(c, n);
    print_allocated(c, n, allocs);
    print_usage(c, n, allocs);
    if (s)
        print_host(c, n, s);
    device_print_node(c, n, s ? s->devices : val_null());
    if (flag_on(c, "stats") && s) {
        print_stats(c, s);
        device_print_stats(c, s->devices);
    }
}

int node_detail(struct cli *c, const char *prefix)
{
    struct node *n;
    struct objs allocs;
    int r = find_node(c, prefix, &n);
    if (r)
        return r;
    if (flag_on(c, "json")) {
        say("%s", print_json(c, &node_schema, n));
        return 0;
    }
    if (api_get_list(c, &allocation_schema,
                     arena_printf(c->arena, "/v1/node/%s/allocations", UUID_Z(&n->id)), &allocs))
        return fail_api(c, "querying node allocations");
    web_page(c, "View client details and metrics", "/clients/", UUID_Z(&n->id), NULL);
    if (flag_on(c, "short"))
        print_basic(c, n, &allocs, NULL);
    else
        print_long(c, n, &allocs);
    struct objs moves;
    const bool has_moves = moves_read(c, &n->id, &moves) == 0;
    if (has_moves)
        moves_print(c, &n->id, moves);
    struct strs waits = n->drain
                            ? drain_wait_reasons(c, &allocs, has_moves ? &moves : NULL, n->drain)
                            : (struct strs){0};
    if (n->drain)
        drain_add_diagnosed_waits(c, UUID_Z(&n->id), &waits);
    if (waits.n)
        title(c, "Drain Waits");
    for (size_t i = 0; i < waits.n; i++)
        say("%s", waits.items[i]);
    print_allocs(c, &allocs);
    if (flag_on(c, "verbose")) {
        print_map(c, "Attributes", &n->attributes);
        device_print_attributes(c, n);
        print_map(c, "Meta", &n->meta);
    }
    return 0;
}

static int show_status(struct cli *c)
{
    const char *prefix = c->n_args ? c->args[0] : NULL;
    int r = flag_on(c, "self") ? node_self(c, &prefix) : 0;
    if (r)
        return r;
    if (c->n_args && !has_prefix(prefix, c->args[0]) && !node_has_name(c, prefix, c->args[0]))
        argument_warn_ignored(c->args[0], "with -self");
    return prefix ? node_detail(c, prefix) : node_list(c);
}

static int run_status(struct cli *c)
{
    bool allocs = flag_on(c, "allocs") || c->n_args || flag_on(c, "self");
    if (!flag_on(c, "watch"))
        return show_status(c);
    return watch_events(c, allocs ? "topic=Node&topic=Allocation&namespace=*" : "topic=Node",
                        show_status);
}

static const struct flag_def status_flags[] = {
    WATCH_FLAG,
    {"self", FLAG_BOOL, NULL, "Use the node of the agent at -address"},
    {"allocs", FLAG_BOOL, NULL, "Add the number of running allocations to the list"},
    {"os", FLAG_BOOL, NULL, "Add the operating system to the list"},
    {"short", FLAG_BOOL, NULL, "Omit events, resources and usage"},
    {"quiet", FLAG_BOOL, NULL, "List only the node IDs"},
    LIST_FLAGS,
    {"verbose", FLAG_BOOL, NULL, "Show full IDs, attributes, drivers and networks"},
    {"stats", FLAG_BOOL, NULL, "Show the usage of each CPU, disk and device"},
    JSON_FLAGS,
    WEB_FLAG,
    {NULL},
};

const struct cli_command node_status_commands[] = {
    {"node status", "[<node>]", 0, 1, status_flags, run_status,
     .synopsis = "List nodes or show the status of one",
     .help = "Shows a node with its events, resources and allocations. The argument is a name, an "
             "ID or an ID prefix. Without an argument or -self, lists nodes.",
     .example = "nomad node status -verbose worker7"},
    {NULL},
};
