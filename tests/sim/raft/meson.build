# SPDX-License-Identifier: Apache-2.0
raft_killer = executable('raft_killer', 'raft_killer.c', dependencies: [raft_io, seed_range])
raft_sim = executable(
  'raft_sim',
  'rules.c', 'sim.c', 'trouble.c',
  dependencies: [raft_test, seed_range],
)
