# SPDX-License-Identifier: Apache-2.0
suites = {
  'test_alloc_services.c': 'client-alloc_services',
  'test_check.c': 'client-check',
  'test_cores.c': 'client-cores',
  'test_credentials.c': 'client-credentials',
  'test_csi_record.c': 'client-csi_record',
  'test_damping.c': 'client-damping',
  'test_fetch.c': 'client-fetch',
  'test_fetch_access.c': 'client-fetch_access',
  'test_fetch_damage.c': 'client-fetch_damage',
  'test_fetch_http.c': 'client-fetch_http',
  'test_fetch_property.c': 'client-fetch_property',
  'test_files.c': 'client-files',
  'test_hooks.c': 'client-hooks',
  'test_interpolation.c': 'client-interpolation',
  'test_listing.c': 'client-listing',
  'test_lvm.c': 'client-lvm',
  'test_network_text.c': 'client-network_text',
  'test_node.c': 'client-node',
  'test_plugin.c': 'client-plugin',
  'test_policy.c': 'client-policy',
  'test_record_store.c': 'client-record_store',
  'test_redact.c': 'client-redact',
  'test_render.c': 'client-render',
  'test_s3.c': 'client-s3',
  'test_secrets.c': 'client-secrets',
  'test_services.c': 'client-services',
  'test_slot.c': 'client-slot',
  'test_sources.c': 'client-sources',
  'test_stream.c': 'client-stream',
  'test_task_api.c': 'client-task_api',
  'test_template_peers.c': 'client-template-peers',
  'test_templates.c': 'client-templates',
  'test_tokens.c': 'client-tokens',
  'test_usage_history.c': 'client-usage_history',
  'test_usage_meter.c': 'client-usage_meter',
  'test_users.c': 'client-users',
  'test_volume_mounts.c': 'client-volume_mounts',
  'test_volumes.c': 'client-volumes',
  'test_watch.c': 'client-watch',
  'test_work.c': 'client-work',
}
arguments = {'client-csi_record': files('../../golden/csi-mount-1.record')}
program = executable(
  'test-client', suites.keys(), 'raw_server.c', 'target_dir.c',
  c_args: '-DNOMAD_RENDER="@0@"'.format(nomad_render.full_path()),
  link_depends: nomad_render,
  c_pch: src_dir / 'rpc/pch.h',
  dependencies: [client, jobspec, net_test, microhttpd, zlib, test_suites],
)
foreach file, name : suites
  test(name, program, args: [file] + arguments.get(name, []), suite: 'unit')
endforeach

# A test that replaces a part of the product or of a library needs a program of its own.
foreach name : ['orphans', 'pass', 'servers', 'silence', 'update']
  test(
    'client-' + name,
    executable('test-client-' + name, 'test_' + name + '.c', dependencies: [client, cmocka]),
    suite: 'unit',
  )
endforeach
suites = {
  'test_checks_failing.c': 'client-checks_failing',
  'test_claim.c': 'client-claim',
  'test_previous.c': 'client-previous',
  'test_room.c': 'client-room',
  'test_template_hook.c': 'client-template_hook',
  'test_unit_order.c': 'client-unit_order',
}
program = executable(
  'test-client-simulated', suites.keys(), 'waiting_node.c',
  '../../sim/host/files.c',
  '../../sim/host/box.c', '../../sim/host/disk.c', '../../sim/host/helper.c', '../../sim/host/systemd.c',
  dependencies: [client, server_test, test_suites],
  link_args: '-Wl,--wrap=fetch_unit_start,--wrap=fetch_unit_make_target',
)
foreach file, name : suites
  test(name, program, args: file, suite: 'unit')
endforeach
foreach name : ['alloc_removal', 'service_resync']
  test(
    'client-' + name,
    executable(
      'test-client-' + name,
      'test_' + name + '.c',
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
  'client-migrate',
  executable('test-client-migrate', 'test_migrate.c', dependencies: [fetch, microhttpd, cmocka], link_args: '-Wl,--wrap=archive_write_header'),
  suite: 'unit',
)
test(
  'client-plugin-limits',
  executable('test-client-plugin-limits', 'test_plugin_limits.c', dependencies: [client, cmocka]),
  suite: 'unit',
)
test(
  'client-poll',
  executable(
    'test-client-poll',
    'test_poll.c',
    dependencies: [client, cmocka],
    link_args: [
      '-Wl,--wrap=client_call_new,--wrap=client_call_send,--wrap=client_timer_new,--wrap=env_timer_start',
      '-Wl,--wrap=alloc_runner_new,--wrap=allocs_schedule,--wrap=client_adapt_heartbeats,--wrap=client_gc',
      '-Wl,--wrap=client_keep_orphans,--wrap=client_orphans_time_left,--wrap=client_end_orphans',
      '-Wl,--wrap=client_instances_doubt,--wrap=client_instances_sync',
    ],
  ),
  suite: 'unit',
)
