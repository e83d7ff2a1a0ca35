# SPDX-License-Identifier: Apache-2.0
test('cni', executable('test-cni', 'test_cni.c', dependencies: [helper, cmocka]), suite: 'unit')
test(
  'filter-rules',
  executable('test-filter-rules', 'test_filter_rules.c', dependencies: [helper, cmocka]),
  suite: 'unit',
)
test('helper', executable('test-helper', 'test_helper.c', dependencies: [helper, cmocka]), suite: 'unit')
test(
  'helper-network',
  executable('test-helper-network', 'test_network.c', dependencies: [helper_root, cmocka]),
  suite: 'unit',
)
test(
  'helper-tmpfs',
  executable('test-helper-tmpfs', 'test_tmpfs.c', dependencies: [helper_root, cmocka]),
  suite: 'unit',
)
test(
  'helper-volume',
  executable('test-helper-volume', 'test_volume.c', dependencies: [helper_root, cmocka]),
  suite: 'unit',
)
