// SPDX-License-Identifier: Apache-2.0
/* eval status, agent-info, status, version. */
#include <errno.h>

#include "agent/version.h"
#include "cli/stream_follow.h"
#include "cli/node_names.h"
#include "cli/csi.h"
#include "cli/verbs.h"

/* ---- eval status ---- */

int eval_detail(struct cli *c, const char *prefix)
{
    struct evaluation *e;
    struct table t = {{0}};
    int r = find_eval(c, prefix, &e);
    if (r)
        return r;
    if (flag_on(c, "json")) {
        say("%s", print_json(c, &evaluation_schema, e));
        return 0;
    }
    if (flag_on(c, "monitor"))
        return monitor(c, &e->id);
    web_page(c, "View evaluation details", "/evaluations?currentEval=", UUID_Z(&e->id), NULL);
    bool verbose = flag_on(c, "verbose");
    table_row(&t, "ID", id_short(c, &e->id));
    table_row(&t, "Create Time",
              verbose ? time_text(c, e->create_time) : time_ago(c, e->create_time));
    table_row(&t, "Modify Time",
              verbose ? time_text(c, e->modify_time) : time_ago(c, e->modify_time));
    table_row(&t, "Status", enum_text(&eval_status_texts, e->status));
    table_row(&t, "Status Description",
              isempty(e->status_description) ? enum_text(&eval_status_texts, e->status)
                                             : e->status_description);
    table_row(&t, "Type", enum_text(&job_type_texts, e->type));
    table_row(&t, "TriggeredBy", e->triggered_by);
    table_row(&t, "Job ID", e->job_id);
    table_row(&t, "Priority", number(c, e->priority));
    table_row(&t, "Placement Failures",
              e->status == EVAL_BLOCKED ? "N/A - In Progress"
              : e->failed_tg_allocs.n   ? "true"
                                        : "false");
    if (!uuid_is_zero(&e->node_id)) {
        struct node_names names = {0};
        table_row(&t, "Node ID", id_short(c, &e->node_id));
        table_row(&t, "Node Name", node_name_of(c, &names, &e->node_id));
    }
    if (!uuid_is_zero(&e->previous_eval))
        table_row(&t, "Previous Eval", id_short(c, &e->previous_eval));
    if (!uuid_is_zero(&e->next_eval))
        table_row(&t, "Next Eval", id_short(c, &e->next_eval));
    if (!uuid_is_zero(&e->blocked_eval))
        table_row(&t, "Blocked Eval", id_short(c, &e->blocked_eval));
    if (!isempty(e->quota_limit_reached))
        table_row(&t, "Quota Limit Reached", e->quota_limit_reached);
    say("%s", kv_format(c->arena, &t));
    if (e->failed_tg_allocs.n)
        say("%s", colorize(c, "\n[bold]Failed Placements[reset]"));
    for (size_t i = 0; i < e->failed_tg_allocs.n; i++) {
        const struct alloc_metric *m = e->failed_tg_allocs.items[i].value;
        say("Task Group \"%s\" (failed to place %lld allocation%s):\n%s\n",
            e->failed_tg_allocs.items[i].key, (long long)m->coalesced_failures + 1,
            m->coalesced_failures ? "s" : "", alloc_metrics_text(c, m, false, "  "));
    }
    return 0;
}

static int run_eval(struct cli *c)
{
    return eval_detail(c, c->args[0]);
}

static const struct flag_def eval_flags[] = {
    {"monitor", FLAG_BOOL, NULL, "Monitor the evaluation until it completes"},
    {"verbose", FLAG_BOOL, NULL, "Show full IDs and exact times"},
    JSON_FLAGS,
    WEB_FLAG,
    {NULL},
};

/* ---- monitor ---- */

static const char *same_path(struct cli *c, void *path)
{
    return *(const char **)path;
}

static bool print_monitor_data(void *path, const char *p, size_t n)
{
    return to_stdout(NULL, p, n);
}

static int run_monitor(struct cli *c)
{
    struct node *node = NULL;
    const char *level = flag_text(c, "log-level"), *server = flag_text(c, "server-id"),
               *prefix = flag_text(c, "node-id");
    int r = isempty(prefix) ? 0 : find_node(c, prefix, &node);
    if (r)
        return r;
    const char *path = arena_printf(
        c->arena, "/v1/agent/monitor?plain=true&log_level=%s&log_json=%s%s%s%s%s",
        url_escape(c, isempty(level) ? "INFO" : level), flag_on(c, "json") ? "true" : "false",
        node ? "&node_id=" : "", node ? UUID_Z(&node->id) : "",
        isempty(server) ? "" : "&server_id=", isempty(server) ? "" : url_escape(c, server));
    const struct followed_stream stream = {same_path, print_monitor_data, &path};
    return streams_follow(c, &stream, 1) ? fail_api(c, "starting monitor") : 0;
}

static const struct flag_def monitor_flags[] = {
    {"log-level", FLAG_TEXT, "<level>", "Minimum log level (default INFO)"},
    {"node-id", FLAG_TEXT, "<node>", "Show the log of the agent on this node"},
    {"server-id", FLAG_TEXT, "<server>",
     "Show the log of this server: its name, its ID, or \"leader\""},
    {"json", FLAG_BOOL, NULL, "Output one JSON object per line"},
    {NULL},
};

/* ---- agent-info ---- */

static int run_info(struct cli *c)
{
    struct val self;
    if (api_value(c, "/v1/agent/self", &self))
        return fail_api(c, "querying agent info");
    if (flag_on(c, "json")) {
        say("%s", print_val(c, self));
        return 0;
    }
    const struct val *stats = val_get(self, str_of("stats"));
    for (size_t i = 0; stats && stats->type == VAL_MAP && i < stats->map.n; i++) {
        struct val section = stats->map.entries[i].value;
        say("%s", stats->map.entries[i].key.p);
        for (size_t k = 0; section.type == VAL_MAP && k < section.map.n; k++)
            say("  %s = %s", section.map.entries[k].key.p,
                section.map.entries[k].value.type == VAL_STR ? section.map.entries[k].value.s.p
                                                             : "");
    }
    return 0;
}

/* ---- status: whatever the prefix is ---- */

static int run_with_id(struct cli *c, int (*run)(struct cli *c), const char *id)
{
    c->args[0] = (char *)id;
    c->n_args = 1;
    return run(c);
}

static int show_deployment(struct cli *c, const char *prefix)
{
    return run_with_id(c, deployment_status_run, prefix);
}

static int show_namespace(struct cli *c, const char *prefix)
{
    return run_with_id(c, namespace_status_run, prefix);
}

static int show_plugin(struct cli *c, const char *prefix)
{
    return run_with_id(c, plugin_status_run, prefix);
}

static int show_csi_volume(struct cli *c, const char *prefix)
{
    struct any_volume v;
    return volume_find_any(c, VOLUME_TYPE_CSI, prefix, false, &v) ?: csi_print_volume(c, v.csi->id);
}

static const struct {
    const char *context, *word;
    int (*show)(struct cli *c, const char *prefix);
    bool is_fallback;    /* It counts only if nothing else matches. */
    bool yields_to_node; /* A node with that name takes precedence too. */
} kinds[] = {
    {"jobs", "job", job_detail},
    {"allocs", "alloc", alloc_detail},
    {"nodes", "node", node_detail},
    {"evals", "eval", eval_detail},
    {"deployment", "deployment", show_deployment, true},
    {"namespaces", "namespace", show_namespace, true},
    {"volumes", "volume", show_csi_volume, true, true},
    {"plugins", "plugin", show_plugin, true, true},
};

/* All contexts, those too that have no command to show them. */
static int several_matches(struct cli *c, const char *prefix, struct val matches)
{
    fail(c, "Multiple matches found for id \"%s\"", prefix);
    for (size_t i = 0; matches.type == VAL_MAP && i < matches.map.n; i++) {
        struct val l = matches.map.entries[i].value;
        const char *word = matches.map.entries[i].key.p, *ids = "";
        for (size_t k = 0; l.type == VAL_LIST && k < l.list.n; k++)
            ids = arena_printf(c->arena, "%s%s%s", ids, k ? ", " : "",
                               l.list.items[k].type == VAL_STR ? l.list.items[k].s.p : "");
        if (*ids)
            fail(c, "\n%c%s:\n%s", word[0] - 'a' + 'A', word + 1, ids);
    }
    return 1;
}

static int run_status(struct cli *c)
{
    struct search_reply *found;
    size_t hits = 0, which = 0;
    if (c->n_args == 0)
        return job_list(c);
    const char *prefix = c->args[c->n_args - 1];
    for (size_t i = 0; c->n_args == 2 && i < ARRAY_LEN(kinds); i++)
        if (streq(c->args[0], kinds[i].word))
            return kinds[i].show(c, prefix);
    if (c->n_args == 2)
        argument_warn_ignored(c->args[0], "because it names no kind of object");
    if (api_search(c, prefix, "all", &found) || !found)
        return fail_api(c, "querying search with id");
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        const struct val *l = val_get(found->matches, str_of(kinds[i].context));
        if (!l || l->type != VAL_LIST || l->list.n == 0 || (hits && kinds[i].is_fallback))
            continue;
        if (kinds[i].yields_to_node && node_has_name(c, NULL, prefix))
            break;
        /* A job of exactly this name is meant, whatever else begins like it. */
        for (size_t k = 0; k < l->list.n; k++)
            if (l->list.items[k].type == VAL_STR && str_eqz(l->list.items[k].s, prefix))
                return kinds[i].show(c, prefix);
        hits++;
        which = i;
    }
    if (hits == 0 && node_has_name(c, NULL, prefix))
        return node_detail(c, prefix);
    if (hits == 0)
        return fail(c, "Unable to resolve ID: \"%s\"", prefix);
    if (hits == 1)
        return kinds[which].show(c, prefix);
    return several_matches(c, prefix, found->matches);
}

static const struct flag_def status_flags[] = {
    {"short", FLAG_BOOL, NULL, "Show only basic information"},
    {"verbose", FLAG_BOOL, NULL, "Show full IDs and exact times"},
    {"evals", FLAG_BOOL, NULL, "Also show the job's evaluations"},
    {"all-allocs", FLAG_BOOL, NULL, "Include allocations of a purged job with the same ID"},
    {"stats", FLAG_BOOL, NULL, "Show detailed resource usage"},
    JSON_FLAGS,
    WEB_FLAG,
    {NULL},
};

/* ---- version ---- */

static int run_version(struct cli *c)
{
    say("Nomad v%s", NOMAD_RELEASE);
    return 0;
}

const struct cli_command other_commands[] = {
    {"eval status", "<evaluation>", 1, 1, eval_flags, run_eval,
     .synopsis = "Show the status of an evaluation",
     .help = "Shows what triggered an evaluation and why any allocations could not be placed.",
     .example = "nomad eval status 5f3a9c1e"},
    {"monitor", "", 0, 0, monitor_flags, run_monitor, .synopsis = "Follow the log of an agent",
     .help = "Prints an agent's new log messages until interrupted. For past messages, use `nomad "
             "monitor export`.",
     .example = "nomad monitor -log-level=DEBUG -server-id=leader"},
    {"agent-info", "", 0, 0, json_flags, run_info, .synopsis = "Show the statistics of an agent",
     .help = "Shows the internal statistics of the agent at -address, grouped by subsystem.",
     .example = "nomad agent-info"},
    {"status", "[job|alloc|node|eval] [<identifier>]", 0, 2, status_flags, run_status,
     .synopsis = "Show the status of a job or other object",
     .help = "Finds the job, allocation, node or other object with this ID or prefix, and shows "
             "its status. Without an argument, lists jobs.",
     .example = "nomad status web"},
    {"version", "", 0, 0, NULL, run_version, .synopsis = "Print the version",
     .help = "Prints the version of this program, which may differ from that of a running agent.",
     .example = "nomad version"},
    {NULL},
};
