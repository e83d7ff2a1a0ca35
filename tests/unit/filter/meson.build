# SPDX-License-Identifier: Apache-2.0
test(
  'filter',
  executable('test-filter', 'test_filter.c', dependencies: [filter, cmocka]),
  suite: 'unit',
)
