// SPDX-License-Identifier: Apache-2.0
/* Collects the command tables that the files of this directory export. */
#include <assert.h>

#include "cli/verbs.h"

static const struct cli_command *const tables[] = {
    acl_auth_method_commands,
    acl_binding_rule_commands,
    acl_policy_commands,
    acl_role_commands,
    acl_token_commands,
    alloc_checks_commands,
    alloc_exec_commands,
    alloc_fs_commands,
    alloc_status_commands,
    alloc_commands,
    client_state_commands,
    config_commands,
    csi_volume_commands,
    deployment_commands,
    disk_commands,
    doctor_commands,
    eval_delete_commands,
    eval_list_commands,
    fmt_commands,
    gossip_commands,
    job_change_commands,
    job_launch_commands,
    rebalance_commands,
    job_logs_commands,
    job_plan_commands,
    job_resize_commands,
    job_restart_commands,
    job_run_commands,
    job_start_commands,
    job_status_commands,
    why_commands,
    job_usage_commands,
    job_versions_commands,
    login_commands,
    monitor_export_commands,
    named_commands,
    node_drain_commands,
    node_identity_commands,
    node_meta_commands,
    node_orphans_commands,
    node_status_commands,
    node_commands,
    operator_debug_commands,
    operator_metrics_commands,
    operator_commands,
    other_commands,
    plugin_commands,
    quota_commands,
    raft_dump_commands,
    raft_commands,
    root_key_commands,
    scaling_commands,
    service_commands,
    setup_access_commands,
    setup_consul_commands,
    setup_credential_commands,
    setup_join_commands,
    setup_server_commands,
    setup_vault_commands,
    snapshot_commands,
    system_commands,
    tls_commands,
    var_lock_commands,
    var_put_commands,
    var_commands,
    volume_claim_commands,
    volume_snapshot_commands,
    volume_status_commands,
    volume_commands,
    web_commands,
};

static int by_name(const void *pa, const void *pb)
{
    const struct cli_command *const *a = pa, *const *b = pb;
    return strcmp((*a)->name, (*b)->name);
}

const struct cli_command *const *all_commands(void)
{
    static const struct cli_command *sorted[512];
    size_t n = 0;
    if (sorted[0])
        return sorted;
    for (size_t i = 0; i < ARRAY_LEN(tables); i++)
        for (const struct cli_command *cmd = tables[i]; cmd->name; cmd++) {
            assert(n + 1 < ARRAY_LEN(sorted));
            sorted[n++] = cmd;
        }
    qsort(sorted, n, sizeof(*sorted), by_name);
    return sorted;
}
