// SPDX-License-Identifier: Apache-2.0
/* monitor export: prints the past log of an agent. */
#include <errno.h>

#include "cli/stream_follow.h"
#include "cli/verbs.h"

struct output {
    const char *path;  /* It lacks the parameter logs_since. */
    nsec_t printed_at; /* This is monotonic time. */
    size_t bytes;
    int error;
};

static bool print_log_cb(void *ctx, const char *p, size_t n)
{
    struct output *out = ctx;
    out->bytes += n;
    out->printed_at = now_mono();
    if (!to_stdout(NULL, p, n))
        out->error = errno;
    return out->error == 0;
}

static const char *escaped_flag(struct cli *c, const char *name)
{
    return url_escape(c, nonull(flag_text(c, name)));
}

/* A repeated request begins at the time when the last entry arrived. */
static const char *next_path(struct cli *c, void *ctx)
{
    const struct output *out = ctx;
    const char *since = out->bytes
                            ? arena_printf(c->arena, "%lldus",
                                           (long long)((now_mono() - out->printed_at) / NSEC_USEC))
                            : escaped_flag(c, "logs-since");
    return arena_printf(c->arena, "%s&logs_since=%s", out->path, since);
}

static int run_monitor_export(struct cli *c)
{
    const char *prefix = flag_text(c, "node-id");
    struct node *node = NULL;
    struct output out = {0};
    /* The agent cannot refuse this, because Nomad's command line always sends both. */
    if (flag_on(c, "on-disk") && flag_text(c, "logs-since"))
        return fail(c, "-logs-since applies only to the journal, and cannot be used with -on-disk");
    int r = isempty(prefix) ? 0 : find_node(c, prefix, &node);
    if (r)
        return r;
    out.path =
        arena_printf(c->arena,
                     "/v1/agent/monitor/export?plain=true&on_disk=%d&follow=%d&service_name=%s"
                     "&server_id=%s&node_id=%s",
                     flag_on(c, "on-disk"), flag_on(c, "follow"), escaped_flag(c, "service-name"),
                     escaped_flag(c, "server-id"), node ? UUID_Z(&node->id) : "");
    const struct followed_stream stream = {next_path, print_log_cb, &out};
    if (flag_on(c, "follow") ? streams_follow(c, &stream, 1)
                             : api_stream(c, next_path(c, &out), print_log_cb, &out))
        return fail_api(c, out.bytes ? "monitoring logs" : "starting monitor");
    if (out.error)
        return fail(c, "Error writing the log: %s", strerror(out.error));
    if (out.bytes == 0)
        return fail(c, "Returned no data: %s",
                    flag_on(c, "on-disk")
                        ? "the log file is empty"
                        : "the journal has no entries of that period that the agent can read");
    return 0;
}

static const struct flag_def export_flags[] = {
    {"service-name", FLAG_TEXT, "<unit>", "Read the journal of the agent's service, usually nomad"},
    {"logs-since", FLAG_TEXT, "<time>", "How far back to read the journal (default 72h)"},
    {"follow", FLAG_BOOL, NULL, "Keep printing new journal entries until Ctrl-C"},
    {"on-disk", FLAG_BOOL, NULL, "Read the agent's log_file instead of the journal"},
    {"node-id", FLAG_TEXT, "<node>", "Export the log of the agent on this node"},
    {"server-id", FLAG_TEXT, "<server>",
     "Export the log of this server: its name, its ID, or \"leader\""},
    {NULL},
};

const struct cli_command monitor_export_commands[] = {
    {"monitor export", "", 0, 0, export_flags, run_monitor_export,
     .synopsis = "Print the past log of an agent",
     .help = "Prints an agent's log from the journal or from its log file. Either -service-name "
             "or -on-disk is required. With ACLs, the token needs agent:read.",
     .example = "nomad monitor export -service-name=nomad -logs-since=1h"},
    {NULL},
};
