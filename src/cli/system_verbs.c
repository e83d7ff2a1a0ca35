// SPDX-License-Identifier: Apache-2.0
/* system gc, system reconcile summaries. */
#include "cli/verbs.h"

static int run_gc(struct cli *c)
{
    if (api_send(c, "PUT", "/v1/system/gc", NULL, NULL, NULL))
        return fail_api(c, "running system garbage-collection");
    return 0;
}

static int run_summaries(struct cli *c)
{
    if (api_send(c, "PUT", "/v1/system/reconcile/summaries", NULL, NULL, NULL))
        return fail_api(c, "running system summary reconciliation");
    return 0;
}

const struct cli_command system_commands[] = {
    {"system gc", "", 0, 0, NULL, run_gc, .synopsis = "Run garbage collection now",
     .help = "Removes finished jobs, evaluations, allocations and deployments, and down nodes, "
             "without waiting for their garbage collection thresholds.",
     .example = "nomad system gc"},
    {"system reconcile summaries", "", 0, 0, NULL, run_summaries,
     .synopsis = "Recompute job summaries",
     .help = "Recomputes the allocation counts in the summary of every job.",
     .example = "nomad system reconcile summaries"},
    {NULL},
};
