# SPDX-License-Identifier: Apache-2.0
test(
  'filter',
  executable('test-filter', 'test_filter.c', link_args: '-Wl,--wrap=budget_charge_time', dependencies: [filter, cmocka]),
  suite: 'unit',
)
