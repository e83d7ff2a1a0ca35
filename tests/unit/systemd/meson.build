# SPDX-License-Identifier: Apache-2.0
suites = {
  'test_limits.c': 'systemd-limits',
  'test_shrink.c': 'systemd-shrink',
  'test_start_queue.c': 'systemd-start_queue',
  'test_unit_name.c': 'systemd-unit_name',
  'test_unit_props.c': 'systemd-unit_props',
  'test_unit_state.c': 'systemd-unit_state',
}
program = executable('test-systemd', suites.keys(), dependencies: [systemd, test_suites])
foreach file, name : suites
  test(name, program, args: file, suite: 'unit')
endforeach

# This test executes its own program.
test(
  'systemd-launch',
  executable('test-systemd-launch', 'test_launch.c', dependencies: [systemd, cmocka]),
  args: [launcher],
  suite: 'unit',
)
