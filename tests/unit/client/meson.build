# SPDX-License-Identifier: Apache-2.0
foreach name : [
  'cores',
  'credentials',
  'damping',
  'policy', 'secrets',
  'files',
  'listing',
  'lvm',
  'network_text',
  'node',
  'orphans',
  'pass', 'plugin',
  'record_store', 'redact',
  'servers', 'alloc_services', 'services',
  'silence', 'slot',
  'hooks',
  'sources',
  'stream',
  'templates',
  'tokens',
  'update', 'usage_history', 'usage_meter', 'users',
  'volume_mounts', 'volumes',
  'watch', 'work',
]
  test(
    'client-' + name,
    executable('test-client-' + name, 'test_' + name + '.c', dependencies: [client, cmocka]),
    suite: 'unit',
  )
endforeach
foreach name : ['alloc_removal', 'previous', 'room', 'service_resync']
  test(
    'client-' + name,
    executable(
      'test-client-' + name,
      'test_' + name + '.c',
      name in ['previous', 'room'] ? 'waiting_node.c' : [],
      '../../sim/host/box.c', '../../sim/host/disk.c', '../../sim/host/helper.c', '../../sim/host/systemd.c',
      dependencies: [client, server_test, cmocka],
    ),
    suite: 'unit',
  )
endforeach
test(
  'client-source_vault',
  executable(
    'test-client-source_vault',
    'test_source_vault.c', '../../sim/host/box.c',
    dependencies: [client, server_test, cmocka],
  ),
  suite: 'unit',
)
test(
  'client-source_consul',
  executable(
    'test-client-source_consul',
    'test_source_consul.c', '../../sim/host/box.c',
    dependencies: [client, server_test, cmocka],
    link_args: [
      '-Wl,--wrap=consul_send,--wrap=consul_index,--wrap=template_watch_reader',
      '-Wl,--wrap=template_watch_publish,--wrap=template_watch_set_error',
    ],
  ),
  suite: 'unit',
)
test(
  'client-tree_clone',
  executable('test-client-tree_clone', 'test_tree_clone.c', dependencies: [client, cmocka], link_args: '-Wl,--wrap=ioctl'),
  suite: 'unit',
)
test(
  'client-fetch',
  executable('test-client-fetch', 'test_fetch.c', dependencies: [fetch, microhttpd, cmocka]),
  suite: 'unit',
)
test('client-s3', executable('test-client-s3', 'test_s3.c', dependencies: [fetch, cmocka]), suite: 'unit')
test(
  'client-migrate',
  executable('test-client-migrate', 'test_migrate.c', dependencies: [fetch, microhttpd, cmocka], link_args: '-Wl,--wrap=archive_write_header'),
  suite: 'unit',
)
test(
  'client-check',
  executable('test-client-check', 'test_check.c', dependencies: [client, net_test, microhttpd, cmocka]),
  suite: 'unit',
)
test(
  'client-task_api',
  executable('test-client-task_api', 'test_task_api.c', dependencies: [client, net_test, cmocka]),
  suite: 'unit',
)
test(
  'client-interpolation',
  executable('test-client-interpolation', 'test_interpolation.c', dependencies: [client, jobspec, cmocka]),
  suite: 'unit',
)
test(
  'client-render',
  executable(
    'test-client-render',
    'test_render.c',
    c_args: ['-DNOMAD_RENDER="@0@"'.format(nomad_render.full_path())],
    dependencies: [client, cmocka],
  ),
  depends: nomad_render,
  suite: 'unit',
)
test(
  'client-template-peers',
  executable('test-client-template-peers', 'test_template_peers.c', dependencies: [client, cmocka]),
  suite: 'unit',
)
test(
  'client-plugin-limits',
  executable('test-client-plugin-limits', 'test_plugin_limits.c', dependencies: [client, cmocka]),
  suite: 'unit',
)
test(
  'client-csi_record',
  executable('test-client-csi_record', 'test_csi_record.c', dependencies: [client, cmocka]),
  args: [meson.project_source_root() / 'tests' / 'golden' / 'csi-mount-1.record'],
  suite: 'unit',
)
