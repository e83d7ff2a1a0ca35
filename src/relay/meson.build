# SPDX-License-Identifier: Apache-2.0
relay_lib = static_library(
  'relay',
  'descriptor.c', 'fd_pass.c', 'journal_queue.c', 'journal_writer.c', 'notify_fd.c', 'notify_state.c',
  'peek.c', 'stream.c', 'target.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  dependencies: [base],
)
relay_dep = declare_dependency(link_with: relay_lib, include_directories: root_inc, dependencies: [base])
relay = executable(
  'nomad-relay',
  'notify_server.c', 'relay.c', 'sockets.c', 'workers.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  dependencies: [relay_dep],
  install: true,
  install_dir: get_option('libexecdir') / 'nomad',
)
