# SPDX-License-Identifier: Apache-2.0
diagnosis_lib = static_library(
  'diagnosis',
  'alloc.c', 'cause.c', 'csi.c', 'disk.c', 'drain.c', 'failure.c', 'group.c', 'history.c', 'host.c',
  'job.c', 'job_list.c', 'launch.c', 'node.c', 'obstacle.c', 'obstacle_text.c', 'placement.c', 'records.c',
  'move.c', 'task.c', 'text.c', 'update.c', 'volume.c', 'wait.c', 'workload.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  c_args: optimize_for_size, # A diagnosis runs when a person asks for it.
  c_pch: src_dir / 'state/pch.h',
  dependencies: [sched, state],
)
diagnosis = declare_dependency(link_with: diagnosis_lib, dependencies: [sched, state])
