# SPDX-License-Identifier: Apache-2.0
suites = {
  'test_acl.c': 'cli-acl',
  'test_complete.c': 'cli-complete',
  'test_connection_error.c': 'cli-connection-error',
  'test_csi.c': 'cli-csi',
  'test_deployment.c': 'cli-deployment',
  'test_disks.c': 'cli-disks',
  'test_drain_dry_run.c': 'cli-drain-dry-run',
  'test_drain_volumes.c': 'cli-drain-volumes',
  'test_flags.c': 'cli-flags',
  'test_hollow.c': 'cli-hollow',
  'test_log_cursor.c': 'cli-log-cursor',
  'test_login.c': 'cli-login',
  'test_names.c': 'cli-names',
  'test_node_drain.c': 'cli-node-drain',
  'test_nodes.c': 'cli-nodes',
  'test_offline.c': 'cli-offline',
  'test_plain_http.c': 'cli-plain-http',
  'test_rollout.c': 'cli-rollout',
  'test_servers.c': 'cli-servers',
  'test_setup.c': 'cli-setup',
  'test_setup_plan.c': 'cli-setup-plan',
  'test_text.c': 'cli-text',
  'test_unsupported.c': 'cli-unsupported',
  'test_usage_advice.c': 'cli-usage-advice',
  'test_var.c': 'cli-var',
  'test_var_lock.c': 'cli-var-lock',
  'test_verbs.c': 'cli-verbs',
  'test_volumes.c': 'cli-volumes',
  'test_web.c': 'cli-web',
}
arguments = {'cli-offline': [meson.project_source_root() / 'tests/golden']}
program = executable(
  'test-cli', suites.keys(), 'fake.c',
  c_pch: src_dir / 'rpc/pch.h',
  dependencies: [cli, microhttpd, test_suites],
)
foreach file, name : suites
  test(name, program, args: [file] + arguments.get(name, []), suite: 'unit')
endforeach
