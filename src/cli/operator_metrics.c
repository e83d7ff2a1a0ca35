// SPDX-License-Identifier: Apache-2.0
/* Implements `operator metrics`. */
#include "cli/verbs.h"

static int run_metrics(struct cli *c)
{
    const char *format = flag_text(c, "format");
    struct val metrics;
    if (flag_on(c, "json")) {
        flag_accept(c, "pretty");
        if (!streq(format, "json"))
            flag_warn_ignored(c, "format", "with -json or -t");
        if (api_value(c, "/v1/metrics", &metrics))
            return fail_api(c, "querying metrics");
        say("%s", print_val(c, metrics));
        return 0;
    }
    const char *path = arena_printf(c->arena, "/v1/metrics?format=%s%s", url_escape(c, format),
                                    flag_on(c, "pretty") ? "&pretty=1" : "");
    if (api_stream(c, path, to_stdout, NULL))
        return fail_api(c, "getting metrics");
    say("%s", "");
    return 0;
}

static const struct flag_def metrics_flags[] = {
    {"format", FLAG_TEXT, "<format>", "Output format: json (default) or prometheus"},
    {"pretty", FLAG_BOOL, NULL, "Indent the JSON output"},
    JSON_FLAGS,
    {NULL},
};

const struct cli_command operator_metrics_commands[] = {
    {"operator metrics", "", 0, 0, metrics_flags, run_metrics,
     .synopsis = "Print the metrics of an agent",
     .help = "Prints the agent's current metrics as JSON or in the Prometheus text format.",
     .example = "nomad operator metrics -format=prometheus"},
    {NULL},
};
