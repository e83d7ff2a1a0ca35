# SPDX-License-Identifier: Apache-2.0
state_lib = static_library(
  'state',
  'alloc_record.c', 'by_group.c', 'cause_records.c', 'count.c', 'csi.c', 'image_read.c', 'image_write.c', 'instances.c', 'homes.c', 'moves.c', 'volume_ties.c', 'invariants.c', 'iter.c', 'legacy_outcome.c', 'write_instance.c', 'job_waits.c', 'quota_sums.c', 'record.c', 'state.c', 'store.c', 'store_keys.c', 'store_txn.c',
  'store_watch.c', 'tables.c', 'txn.c', 'write.c', 'write_access.c', 'write_alloc.c', 'write_deployment.c', 'write_eval.c',
  'write_history.c', 'write_job.c', 'write_service.c', 'write_variable.c', 'volumes.c', 'enrollment.c', 'offline.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  override_options: optimize_under_sanitizers,
  c_pch: src_dir / 'state/pch.h',
  dependencies: [model, threads],
)
state = declare_dependency(link_with: state_lib, dependencies: [model, threads])
