# SPDX-License-Identifier: Apache-2.0
foreach name : ['unit_name', 'unit_state', 'unit_props', 'limits', 'shrink', 'start_queue']
  test(
    'systemd-' + name,
    executable('test-systemd-' + name, 'test_' + name + '.c', dependencies: [systemd, cmocka]),
    suite: 'unit',
  )
endforeach
test(
  'systemd-launch',
  executable('test-systemd-launch', 'test_launch.c', dependencies: [systemd, cmocka]),
  args: [launcher],
  suite: 'unit',
)
