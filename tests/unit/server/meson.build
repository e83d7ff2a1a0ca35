# SPDX-License-Identifier: Apache-2.0
foreach t : ['autopilot', 'blocked', 'broker', 'claims_cache', 'cluster', 'controller', 'drain', 'env', 'founding', 'fsm', 'garbage', 'heartbeat', 'identity', 'keyring', 'node', 'peers', 'report', 'restore', 'route', 'services', 'restart_slots', 'variables', 'vault']
  test(
    'server-' + t,
    executable(
      'test-server-' + t,
      'test_' + t + '.c', 'fixture.c',
      dependencies: [server_test, net_test, cmocka],
    ),
    suite: 'unit',
  )
endforeach
foreach t : ['deployments', 'queue', 'resize', 'scheduling', 'delayed_evals']
  test(
    'server-' + t,
    executable(
      'test-server-' + t,
      'test_' + t + '.c', 'fixture.c', 'leader.c',
      dependencies: [server_test, net_test, cmocka],
    ),
    suite: 'unit',
  )
endforeach
foreach t : ['enrollment', 'events', 'login', 'named', 'page', 'paging', 'query', 'references', 'region_check', 'replicate', 'login_secrets', 'write']
  test(
    'server-' + t,
    executable(
      'test-server-' + t,
      'test_' + t + '.c', 'fixture.c', 'served.c',
      dependencies: [server_test, net_test, cmocka],
    ),
    suite: 'unit',
  )
endforeach
foreach t : ['drain_plan', 'volume_moves', 'volume_recovery', 'volumes']
  test(
    'server-' + t,
    executable(
      'test-server-' + t,
      'test_' + t + '.c', 'fixture.c', 'served.c', 'volume_mock.c',
      dependencies: [server_test, net_test, cmocka],
    ),
    suite: 'unit',
  )
endforeach
foreach name : ['csi_claims', 'diagnosis', 'diagnosis_placement', 'job_waits', 'preemption', 'rebalance']
  test(
    'server-' + name,
    executable(
      'test-server-' + name, 'test_' + name + '.c', 'diagnosed.c', 'fixture.c', 'leader.c',
      dependencies: [server_test, net_test, cmocka],
    ),
    suite: 'unit',
  )
endforeach
test(
  'server-access',
  executable(
    'test-server-access', 'test_access.c', 'fixture.c',
    dependencies: [server_test, client, http, net_test, cmocka],
  ),
  args: [meson.current_source_dir() / 'access.txt'],
  suite: 'unit',
)
test(
  'server-subjects',
  executable(
    'test-server-subjects',
    'test_subjects.c', 'fixture.c', 'served.c',
    dependencies: [server_test, agent, net_test, cmocka],
  ),
  suite: 'unit',
)
test(
  'server-snapshot_files',
  executable(
    'test-server-snapshot_files', 'test_snapshot_files.c', 'fixture.c',
    dependencies: [server_test, net_test, cmocka],
  ),
  suite: 'unit',
)
test(
  'server-golden',
  executable('test-server-golden', 'test_golden.c', dependencies: [server_test, cmocka]),
  args: [meson.project_source_root() / 'tests' / 'golden'],
  suite: 'unit',
)
test(
  'server-extra_kind',
  executable(
    'test-server-extra_kind', 'test_extra_kind.c', 'fixture.c', 'served.c',
    '../../../src/model/kinds.c', '../../../src/state/tables.c',
    c_args: [
      '-iquote' + meson.current_source_dir() / 'extra_kind',
      '-include', meson.current_source_dir() / 'extra_kind/memo.h',
    ],
    dependencies: [server_test, client, http, net_test, cmocka],
  ),
  suite: 'unit',
)
