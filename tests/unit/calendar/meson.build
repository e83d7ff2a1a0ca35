# SPDX-License-Identifier: Apache-2.0
test(
  'calendar',
  executable('test-calendar', 'test_calendar.c', dependencies: [model, cmocka]),
  args: files('launches.tsv'),
  suite: 'unit',
)
