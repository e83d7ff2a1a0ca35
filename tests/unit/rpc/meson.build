# SPDX-License-Identifier: Apache-2.0
test(
  'rpc',
  executable(
    'test-rpc', 'test_rpc.c',
    include_directories: root_inc,
    dependencies: [rpc, cmocka],
  ),
  suite: 'unit',
)
test(
  'kinds',
  executable(
    'test-kinds', 'test_kinds.c',
    include_directories: root_inc,
    dependencies: [server, client, cmocka],
  ),
  suite: 'unit',
)
test(
  'wire',
  executable(
    'test-wire', 'test_wire.c',
    include_directories: root_inc,
    dependencies: [rpc, net_test, cmocka],
  ),
  suite: 'unit',
)
test(
  'local-policy',
  executable(
    'test-local-policy', 'test_local_policy.c',
    include_directories: root_inc,
    dependencies: [rpc, cmocka],
  ),
  suite: 'unit',
)
test(
  'stream-guard',
  executable('test-stream-guard', 'test_stream_guard.c', dependencies: [rpc, cmocka]),
  suite: 'unit',
)
