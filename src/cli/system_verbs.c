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

static const struct flag_def no_flags[] = {{NULL}};
const struct cli_command cmd_system_gc = {
    "system gc", "", "Run the system garbage collection process", NULL, no_flags, 0, 0, run_gc};
const struct cli_command cmd_system_reconcile_summaries = {
    "system reconcile summaries",
    "",
    "Reconciles the summaries of all registered jobs",
    NULL,
    no_flags,
    0,
    0,
    run_summaries};
