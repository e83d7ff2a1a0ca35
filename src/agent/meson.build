# SPDX-License-Identifier: Apache-2.0
configure_file(
  output: 'release.h',
  configuration: {
    'NOMAD_RELEASE': '"' + meson.project_version() + '"',
    'NOMAD_UI_DEFAULT': '"' + get_option('ui').to_string() + '"',
  },
)
agent_lib = static_library(
  'agent',
  'access.c', 'agent.c', 'audit.c', 'audit_calls.c', 'audit_line.c', 'token_cache.c', 'certificates.c', 'command.c', 'config.c', 'config_check.c', 'config_compat.c', 'config_discovery.c', 'config_fixed.c',
  'config_host.c', 'config_net.c',
  'config_text.c', 'consul.c', 'consul_keys.c', 'peer_check.c', 'group_member.c', 'flags.c', 'host.c', 'joining.c', 'listen.c', 'log_file.c', 'log_outputs.c', 'methods.c', 'metric_set.c', 'metric_sinks.c', 'metrics.c', 'process_metrics.c', 'monitor.c', 'nomad_data.c', 'parse.c',
  'log_history.c', 'monitor_export.c', 'token_owner.c', 'vault.c',
  'certificate_files.c', 'renewal.c', 'renewal_policy.c',
  'reload.c', 'settings.c', 'status.c', 'wire.c',
  c_args: optimize_for_size, # Most of this runs once.
  include_directories: root_inc,
  implicit_include_directories: false,
  c_pch: src_dir / 'rpc/pch.h',
  dependencies: [client, http, job_check, jobspec, server, systemd],
)
agent = declare_dependency(
  link_with: agent_lib,
  dependencies: [client, http, job_check, jobspec, server, systemd],
)
