# SPDX-License-Identifier: Apache-2.0
cli_lib = static_library(
  'cli',
  'device_status.c', 'diagnosis.c', 'doctor.c', 'why.c',
  'unsupported.c', 'acl_auth_method.c', 'acl_binding_rule.c', 'acl_policy.c', 'acl_role.c', 'acl_token.c', 'alloc_checks.c', 'alloc_exec.c', 'alloc_fs.c', 'alloc_status.c', 'alloc_verbs.c', 'artifact_diff.c', 'oidc_callback.c', 'commands.c',
  'complete.c', 'complete_objects.c', 'config_verbs.c', 'deployment.c', 'deployment_follow.c', 'deployment_verbs.c', 'drain_plan.c', 'drain_services.c', 'drain_text.c', 'drain_waits.c', 'eval_delete.c', 'eval_list.c', 'find.c', 'flags.c', 'fmt.c', 'gossip_verbs.c',
  'csi_snapshot.c', 'csi_spec.c', 'csi_status.c', 'csi_verbs.c', 'plugin_status.c', 'volume.c', 'volume_find.c',
  'job_logs.c', 'log_cursor.c', 'log_merge.c',
  'http.c', 'plain_http.c', 'job_change.c', 'job_children.c', 'job_launch.c', 'job_plan.c', 'job_resize.c', 'rebalance.c', 'resize_wait.c',
  'job_usage.c', 'usage_advice.c', 'usage_text.c', 'scaling_verbs.c',
  'job_restart.c', 'job_run.c', 'job_start.c', 'job_status.c', 'job_versions.c', 'job_wait.c', 'jobfile.c', 'lists.c', 'login.c',
  'lookup.c', 'main.c', 'metrics.c', 'monitor.c', 'objects.c', 'named_verbs.c', 'connection_error.c', 'node_drain.c',
  'node_identity.c', 'node_meta.c', 'node_names.c',
  'node_orphans.c', 'node_status.c', 'node_verbs.c', 'operator_debug.c', 'service_status.c', 'service_verbs.c', 'operator_metrics.c',
  'operator_verbs.c', 'other_verbs.c', 'out.c', 'terminal.c', 'pagination.c', 'plan_diff.c', 'proxy.c', 'quota_verbs.c', 'raft_verbs.c',
  'root_key_verbs.c', 'snapshot_verbs.c', 'spec.c', 'system_verbs.c', 'tls_verbs.c', 'var.c', 'var_lock.c', 'var_put.c', 'var_verbs.c', 'volume_claim.c', 'volume_snapshot.c', 'volume_spec.c', 'volume_status.c', 'volume_verbs.c', 'watch.c', 'web.c',
  get_option('websocket') ? 'websocket.c' : 'no_websocket.c',
  'client_state.c', 'dump.c', 'monitor_export.c', 'raft_dump.c', 'stored_files.c',
  'environment.c', 'secret_files.c', 'setup/access.c', 'setup/credentials.c', 'setup/existing.c', 'setup/files.c',
  'setup/grants.c', 'setup/initialize.c', 'setup/join.c', 'setup/machine.c', 'setup/network.c',
  'setup/plan.c', 'setup/report.c', 'setup/requests.c', 'setup/root_token.c', 'setup/server.c', 'setup/service.c',
  'setup/token_text.c',
  'integration.c', 'setup_consul.c', 'setup_vault.c', 'setup_vault_check.c',
  c_args: ['-Os'], # Commands spend their time waiting for the agent.
  include_directories: root_inc,
  implicit_include_directories: false,
  dependencies: [agent, doctor, template, jobspec, rpc, net, libcurl, jansson, wslay],
)
cli = declare_dependency(link_with: cli_lib, dependencies: [agent, doctor, template, jobspec, rpc, libcurl, jansson])
