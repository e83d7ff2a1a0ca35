# SPDX-License-Identifier: Apache-2.0
# The seeded simulators have no test(): seeds.txt lists what the gate runs of them.
seed_range = declare_dependency(
  link_with: static_library('seed_range', 'digest.c', 'seed_range.c', dependencies: [base], include_directories: root_inc),
)
host_sources = files(
  'host/box.c', 'host/csi.c', 'host/disk.c', 'host/files.c', 'host/helper.c', 'host/node.c', 'host/systemd.c',
)
subdir('raft')
subdir('region')
subdir('server')
subdir('tasks')
