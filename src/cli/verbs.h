// SPDX-License-Identifier: Apache-2.0
/* Declares the command tables, and a few helpers that command files share. To add a command, add
 * a row to the table at the end of its file. A new table is also listed here and in commands.c. */
#pragma once
#include "cli/internal.h"
#include "model/kinds.h"

extern const struct cli_command acl_auth_method_commands[], acl_binding_rule_commands[],
    acl_policy_commands[], acl_role_commands[], acl_token_commands[], alloc_checks_commands[],
    alloc_exec_commands[], alloc_fs_commands[], alloc_status_commands[], alloc_commands[],
    client_state_commands[], config_commands[], csi_volume_commands[], deployment_commands[],
    disk_commands[], doctor_commands[], eval_delete_commands[], eval_list_commands[],
    fmt_commands[], gossip_commands[], job_change_commands[], job_launch_commands[],
    rebalance_commands[], job_logs_commands[], job_plan_commands[], job_resize_commands[],
    job_restart_commands[], job_run_commands[], job_start_commands[], job_status_commands[],
    why_commands[], job_usage_commands[], job_versions_commands[], login_commands[],
    monitor_export_commands[], named_commands[], node_drain_commands[], node_identity_commands[],
    node_meta_commands[], node_orphans_commands[], node_status_commands[], node_commands[],
    operator_debug_commands[], operator_metrics_commands[], operator_commands[], other_commands[],
    plugin_commands[], quota_commands[], raft_dump_commands[], raft_commands[], root_key_commands[],
    scaling_commands[], service_commands[], setup_consul_commands[], setup_vault_commands[],
    setup_access_commands[], setup_credential_commands[], setup_join_commands[],
    setup_server_commands[], snapshot_commands[], system_commands[], tls_commands[],
    var_lock_commands[], var_put_commands[], var_commands[], volume_claim_commands[],
    volume_snapshot_commands[], volume_status_commands[], volume_commands[], web_commands[];

/* alloc_checks.c: as a part of what is said of an allocation; nothing where there are none */
void alloc_checks_summary(struct cli *c, const struct allocation *a);
/* Returns whether the checks that count for the allocation's health pass. They are taken to pass if
 * the agent lacks the route or refuses it. */
bool alloc_checks_pass(struct cli *c, const struct uuid *id);
/* oidc_callback.c: for a browser that comes back to this machine. */
struct callback;
struct login_args;
int callback_listen(struct cli *c, const char *address, struct callback **ret); /* -errno, c->err */
const char *callback_url(const struct callback *cb);
const char *callback_nonce(struct cli *c);
/* Fills in what the provider says. -errno with c->err: it refuses. */
int callback_wait(struct cli *c, struct callback *cb, struct login_args *args);
void callback_close(struct callback *cb);
bool browser_open(const char *url);               /* false: there is no program for it */
const char *moment_text(struct cli *c, nsec_t t); /* as Nomad shows it there, in UTC */
/* Returns what to add to the error of a step of disaster recovery with this HTTP status, or "". */
const char *recovery_hint(long status);
int setup_vault_check(struct cli *c); /* Returns the exit code. */
/* `nomad status` also runs these commands. */
int deployment_status_run(struct cli *c);
int namespace_status_run(struct cli *c);
int plugin_status_run(struct cli *c);
