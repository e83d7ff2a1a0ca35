# SPDX-License-Identifier: Apache-2.0
test(
  'raft',
  executable('test-raft', 'rig.c', 'test_raft.c', dependencies: [raft, cmocka]),
  suite: 'unit',
)
test(
  'raft-leader',
  executable('test-raft-leader', 'rig.c', 'test_leader.c', dependencies: [raft, cmocka]),
  suite: 'unit',
)
test(
  'raft-schedules',
  executable('test-raft-schedules', 'test_schedules.c', dependencies: [raft_test, cmocka]),
  suite: 'unit',
)
test(
  'raft-catch-up',
  executable('test-raft-catch-up', 'rig.c', 'test_catch_up.c', dependencies: [raft, cmocka]),
  suite: 'unit',
)
