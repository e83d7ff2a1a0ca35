# SPDX-License-Identifier: Apache-2.0
raft_io_lib = static_library(
  'raft_io',
  'fs_real.c', 'host.c', 'host_apply.c', 'host_exchange.c', 'host_lead.c', 'host_open.c',
  'host_snapshot.c', 'log_thread.c', 'manifest.c', 'raft_net.c', 'recover.c', 'segment.c', 'snapshot.c',
  'transfer.c', 'wal.c', 'wal_commit.c', 'wal_marks.c', 'wal_open.c', 'wal_read.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  c_pch: src_dir / 'net/pch.h',
  dependencies: [raft, net, libuv, threads],
)
raft_io = declare_dependency(link_with: raft_io_lib, dependencies: [raft, net, libuv, threads])
