# SPDX-License-Identifier: Apache-2.0
raft_lib = static_library(
  'raft',
  'boot.c', 'config.c', 'election.c', 'follower.c', 'leader.c', 'log.c', 'msg.c', 'progress.c',
  'raft.c', 'types.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  c_pch: src_dir / 'base/pch.h',
  dependencies: [base],
)
raft = declare_dependency(link_with: raft_lib, dependencies: [base])
