# SPDX-License-Identifier: Apache-2.0
model_lib = static_library(
  'model',
  'access.c', 'alloc.c', 'binary.c', 'capability.c', 'checksum.c', 'cluster.c', 'collections.c', 'constraint.c', 'deployment.c', 'diff.c',
  'diff_annotate.c', 'diff_match.c', 'diff_tables.c', 'eval.c', 'host_stats.c', 'job.c', 'job_history.c',
  'job_parts.c', 'job_services.c', 'json_in.c', 'json_out.c', 'json_tree.c', 'json_write.c',
  'msgpack_head.c', 'msgpack_in.c',
  'msgpack_out.c', 'multiregion.c', 'node.c', 'ownership.c', 'quota.c', 'regexp.c', 'registration.c', 'resize.c', 'schema.c', 'task_systemd.c', 'usage.c', 'variable.c', 'version.c', 'volume.c',
  'common_strings.c', 'csi.c', 'csi_call.c', 'csi_rules.c', 'device.c', 'diagnosis.c', 'disk_sync.c', 'ending.c', 'group_change.c', 'instance.c', 'move.c', 'enrollment.c', 'job_wait.c', 'kinds.c', 'launch.c', 'legacy_resources.c', 'login.c', 'provider.c', 'release.c', 'work.c',
  'move_text.c', 'volume_size.c', 'volume_use.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  override_options: optimize_under_sanitizers,
  c_pch: src_dir / 'model/pch.h',
  dependencies: [base, calendar, snappy, jansson, pcre2_wide],
)
model = declare_dependency(link_with: model_lib, dependencies: [base, calendar, snappy, jansson, pcre2_wide])
