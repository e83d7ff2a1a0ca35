# SPDX-License-Identifier: Apache-2.0
suites = {
  'test_catch_up.c': 'raft-catch-up',
  'test_leader.c': 'raft-leader',
  'test_raft.c': 'raft',
  'test_schedules.c': 'raft-schedules',
}
program = executable('test-raft', suites.keys(), 'rig.c', dependencies: [raft_test, test_suites])
foreach file, name : suites
  test(name, program, args: file, suite: 'unit')
endforeach

# This test replaces a part of the simulator, so it needs a program of its own.
test(
  'raft-sim_faults',
  executable('test-raft-sim_faults', 'test_sim_faults.c', '../../sim/raft/trouble.c', dependencies: [raft_test, cmocka]),
  suite: 'unit',
)
