# SPDX-License-Identifier: Apache-2.0
test(
  'cli-text',
  executable(
    'test-cli-text', 'test_text.c',
    include_directories: root_inc,
    dependencies: [cli, cmocka],
  ),
  suite: 'unit',
)
test(
  'cli-usage-advice',
  executable(
    'test-cli-usage-advice', 'test_usage_advice.c',
    include_directories: root_inc,
    dependencies: [cli, cmocka],
  ),
  suite: 'unit',
)
test(
  'cli-verbs',
  executable(
    'test-cli-verbs', 'test_verbs.c', 'fake.c',
    include_directories: root_inc,
    dependencies: [cli, microhttpd, cmocka],
  ),
  suite: 'unit',
)
test(
  'cli-acl',
  executable(
    'test-cli-acl', 'test_acl.c', 'fake.c',
    include_directories: root_inc,
    dependencies: [cli, microhttpd, cmocka],
  ),
  suite: 'unit',
)
test(
  'cli-login',
  executable(
    'test-cli-login', 'test_login.c', 'fake.c',
    include_directories: root_inc,
    dependencies: [cli, microhttpd, cmocka],
  ),
  suite: 'unit',
)
test(
  'cli-log-cursor',
  executable('test-cli-log-cursor', 'test_log_cursor.c', dependencies: [cli, cmocka]),
  suite: 'unit',
)
test(
  'cli-nodes',
  executable(
    'test-cli-nodes', 'test_nodes.c', 'fake.c',
    include_directories: root_inc,
    dependencies: [cli, microhttpd, cmocka],
  ),
  suite: 'unit',
)
test(
  'cli-node-drain',
  executable(
    'test-cli-node-drain', 'test_node_drain.c', 'fake.c',
    include_directories: root_inc,
    dependencies: [cli, microhttpd, cmocka],
  ),
  suite: 'unit',
)
test(
  'cli-complete',
  executable(
    'test-cli-complete', 'test_complete.c',
    include_directories: root_inc,
    dependencies: [cli, cmocka],
  ),
  suite: 'unit',
)
test(
  'cli-flags',
  executable(
    'test-cli-flags', 'test_flags.c', 'fake.c',
    include_directories: root_inc,
    dependencies: [cli, microhttpd, cmocka],
  ),
  suite: 'unit',
)
test(
  'cli-hollow',
  executable(
    'test-cli-hollow', 'test_hollow.c', 'fake.c',
    include_directories: root_inc,
    dependencies: [cli, microhttpd, cmocka],
  ),
  suite: 'unit',
)
test(
  'cli-servers',
  executable(
    'test-cli-servers', 'test_servers.c', 'fake.c',
    include_directories: root_inc,
    dependencies: [cli, microhttpd, cmocka],
  ),
  suite: 'unit',
)
test(
  'cli-connection-error',
  executable(
    'test-cli-connection-error', 'test_connection_error.c', 'fake.c',
    include_directories: root_inc,
    dependencies: [cli, microhttpd, cmocka],
  ),
  suite: 'unit',
)
test(
  'cli-offline',
  executable(
    'test-cli-offline', 'test_offline.c',
    include_directories: root_inc,
    dependencies: [cli, cmocka],
  ),
  args: [meson.project_source_root() / 'tests' / 'golden'],
  suite: 'unit',
)
test(
  'cli-setup',
  executable(
    'test-cli-setup', 'test_setup.c', 'fake.c',
    include_directories: root_inc,
    dependencies: [cli, microhttpd, cmocka],
  ),
  suite: 'unit',
)
test(
  'cli-unsupported',
  executable(
    'test-cli-unsupported', 'test_unsupported.c', 'fake.c',
    include_directories: root_inc,
    dependencies: [cli, microhttpd, cmocka],
  ),
  suite: 'unit',
)
test(
  'cli-deployment',
  executable(
    'test-cli-deployment', 'test_deployment.c', 'fake.c',
    include_directories: root_inc,
    dependencies: [cli, microhttpd, cmocka],
  ),
  suite: 'unit',
)
test(
  'cli-rollout',
  executable(
    'test-cli-rollout', 'test_rollout.c', 'fake.c',
    include_directories: root_inc,
    dependencies: [cli, microhttpd, cmocka],
  ),
  suite: 'unit',
)
test(
  'cli-var',
  executable(
    'test-cli-var', 'test_var.c', 'fake.c',
    include_directories: root_inc,
    dependencies: [cli, microhttpd, cmocka],
  ),
  suite: 'unit',
)
test(
  'cli-web',
  executable(
    'test-cli-web', 'test_web.c', 'fake.c',
    include_directories: root_inc,
    dependencies: [cli, microhttpd, cmocka],
  ),
  suite: 'unit',
)
test(
  'cli-volumes',
  executable(
    'test-cli-volumes', 'test_volumes.c', 'fake.c',
    include_directories: root_inc,
    dependencies: [cli, microhttpd, cmocka],
  ),
  suite: 'unit',
)
test(
  'cli-csi',
  executable(
    'test-cli-csi', 'test_csi.c', 'fake.c',
    include_directories: root_inc,
    dependencies: [cli, microhttpd, cmocka],
  ),
  suite: 'unit',
)
test(
  'cli-setup-plan',
  executable(
    'test-cli-setup-plan', 'test_setup_plan.c',
    include_directories: root_inc,
    dependencies: [cli, cmocka],
  ),
  suite: 'unit',
)
test(
  'cli-names',
  executable(
    'test-cli-names', 'test_names.c', 'fake.c',
    include_directories: root_inc,
    dependencies: [cli, microhttpd, cmocka],
  ),
  suite: 'unit',
)
test(
  'cli-plain-http',
  executable('test-cli-plain-http', 'test_plain_http.c', dependencies: [cli, cmocka, threads]),
  suite: 'unit',
)
