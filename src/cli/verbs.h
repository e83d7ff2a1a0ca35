// SPDX-License-Identifier: Apache-2.0
/* Every command; commands.c lists them. */
#pragma once
#include "cli/internal.h"
#include "model/kinds.h"

extern const struct cli_command cmd_agent_info, cmd_monitor, cmd_alloc_checks, cmd_job_action,
    cmd_alloc_exec, cmd_alloc_fs, cmd_alloc_logs, cmd_alloc_restart, cmd_alloc_pause,
    cmd_alloc_signal, cmd_alloc_status, cmd_alloc_stop, cmd_check, cmd_config_reference,
    cmd_config_validate, cmd_eval_delete, cmd_eval_list, cmd_eval_status, cmd_fmt, cmd_job_allocs,
    cmd_job_eval, cmd_job_history, cmd_job_init, cmd_job_inspect, cmd_job_plan, cmd_job_revert,
    cmd_job_run, cmd_job_scale, cmd_job_status, cmd_job_stop, cmd_job_validate, cmd_node_config,
    cmd_node_drain, cmd_node_eligibility, cmd_node_status, cmd_operator_api, cmd_operator_metrics,
    cmd_operator_scheduler_get, cmd_job_restart, cmd_job_scaling_events, cmd_job_start,
    cmd_operator_scheduler_set, cmd_status, cmd_ui, cmd_version, cmd_node_meta_apply,
    cmd_node_meta_read, cmd_operator_debug, cmd_node_identity_get, cmd_node_identity_renew,
    cmd_node_intro_create, cmd_node_stop_orphans;
/* alloc_checks.c: as a part of what is said of an allocation; nothing where there are none */
void alloc_checks_summary(struct cli *c, const struct allocation *a);
/* Returns whether the checks that count for the allocation's health pass. They are taken to pass if
 * the agent lacks the route or refuses it. */
bool alloc_checks_pass(struct cli *c, const struct uuid *id);
/* acl_policy.c, acl_role.c, acl_token.c; policies are a kind of model/kinds.h too */
extern const struct cli_command cmd_acl_bootstrap, cmd_acl_policy_apply, cmd_acl_policy_self,
    cmd_acl_policy_list, cmd_acl_policy_info, cmd_acl_policy_delete, cmd_acl_role_create,
    cmd_acl_role_delete, cmd_acl_role_info, cmd_acl_role_list, cmd_acl_role_update,
    cmd_acl_token_create, cmd_acl_token_delete, cmd_acl_token_info, cmd_acl_token_list,
    cmd_acl_token_self, cmd_acl_token_update;
/* acl_auth_method.c, acl_binding_rule.c, login.c */
extern const struct cli_command cmd_acl_auth_method_create, cmd_acl_auth_method_delete,
    cmd_acl_auth_method_info, cmd_acl_auth_method_list, cmd_acl_auth_method_update,
    cmd_acl_binding_rule_create, cmd_acl_binding_rule_delete, cmd_acl_binding_rule_info,
    cmd_acl_binding_rule_list, cmd_acl_binding_rule_update, cmd_login;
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
/* job_launch.c, scaling_verbs.c */
extern const struct cli_command cmd_job_dispatch, cmd_job_periodic_force, cmd_scaling_policy_info,
    cmd_scaling_policy_list;
/* deployment_verbs.c */
extern const struct cli_command cmd_deployment_fail, cmd_deployment_list, cmd_deployment_pause,
    cmd_deployment_promote, cmd_deployment_resume, cmd_deployment_status, cmd_deployment_unblock,
    cmd_job_deployments, cmd_job_promote;
/* job_versions.c */
extern const struct cli_command cmd_job_tag_apply, cmd_job_tag_unset;
/* gossip_verbs.c */
extern const struct cli_command cmd_operator_gossip_generate, cmd_operator_gossip_install,
    cmd_operator_gossip_list, cmd_operator_gossip_remove, cmd_operator_gossip_use,
    cmd_operator_keygen, cmd_server_force_leave, cmd_server_members, cmd_service_delete,
    cmd_service_info, cmd_service_list;
/* raft_verbs.c */
extern const struct cli_command cmd_operator_autopilot_get, cmd_operator_autopilot_health,
    cmd_operator_autopilot_set, cmd_operator_raft_list_peers, cmd_operator_raft_remove_peer,
    cmd_operator_raft_transfer, cmd_server_join;
/* monitor_export.c */
extern const struct cli_command cmd_monitor_export;
/* client_state.c, raft_dump.c */
extern const struct cli_command cmd_operator_client_state, cmd_operator_raft_info,
    cmd_operator_raft_logs, cmd_operator_raft_state;
/* snapshot_verbs.c */
extern const struct cli_command cmd_operator_raft_recover, cmd_operator_raft_repair,
    cmd_operator_snapshot_inspect, cmd_operator_snapshot_restore, cmd_operator_snapshot_save,
    cmd_operator_snapshot_redact, cmd_operator_snapshot_state;
/* Returns what to add to the error of a step of disaster recovery with this HTTP status, or "". */
const char *recovery_hint(long status);
/* named_verbs.c */
extern const struct cli_command cmd_namespace_apply, cmd_namespace_list, cmd_namespace_delete,
    cmd_node_pool_list, cmd_node_pool_delete, cmd_node_pool_info, cmd_quota_list, cmd_quota_delete,
    cmd_namespace_inspect, cmd_namespace_status, cmd_node_pool_apply, cmd_node_pool_init,
    cmd_node_pool_jobs, cmd_node_pool_nodes, cmd_quota_apply, cmd_quota_init, cmd_quota_inspect,
    cmd_quota_status;
/* root_key_verbs.c */
extern const struct cli_command cmd_operator_root_export, cmd_operator_root_import,
    cmd_operator_root_list, cmd_operator_root_remove, cmd_operator_root_rotate;
/* var*.c */
extern const struct cli_command cmd_var_get, cmd_var_init, cmd_var_list, cmd_var_lock,
    cmd_var_purge, cmd_var_put;
/* setup_*.c */
extern const struct cli_command cmd_setup_consul, cmd_setup_vault;
int setup_vault_check(struct cli *c); /* It returns the exit code. */
/* system_verbs.c */
extern const struct cli_command cmd_system_gc, cmd_system_reconcile_summaries;
/* volume_*.c */
extern const struct cli_command cmd_volume_claim_delete, cmd_volume_claim_list, cmd_volume_create,
    cmd_volume_delete, cmd_volume_init, cmd_volume_register, cmd_volume_snapshot_create,
    cmd_volume_snapshot_delete, cmd_volume_snapshot_list, cmd_volume_snapshot_restore,
    cmd_volume_status;
/* tls_verbs.c */
extern const struct cli_command cmd_tls_ca_create, cmd_tls_ca_info, cmd_tls_cert_create,
    cmd_tls_cert_info;
