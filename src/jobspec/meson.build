# SPDX-License-Identifier: Apache-2.0
jobspec_lib = static_library(
  'jobspec',
  'canonical.c', 'checks.c', 'consul.c', 'decode.c', 'findings.c', 'follow.c', 'identities.c', 'inherit.c', 'round_trip.c', 'json.c', 'launches.c', 'cost.c', 'limits.c', 'parse.c', 'print.c', 'secrets.c', 'services.c', 'special.c', 'template_text.c', 'templates.c', 'validate.c', 'vault.c', 'volumes.c', 'csi.c', 'validate_group.c', 'validate_parts.c',
  'as_given.c', 'blanks.c', 'ignored.c', 'validate_numbers.c', 'validate_systemd.c', 'validate_task.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  c_args: optimize_for_size, # Most of this is the text of findings.
  c_pch: src_dir / 'model/pch.h',
  dependencies: [model, hcl, template],
)
jobspec = declare_dependency(link_with: jobspec_lib, dependencies: [model, hcl, template])
