# SPDX-License-Identifier: Apache-2.0
# Runs in the task's root, like the launcher, and is built like it.
qemu_attendant = executable(
  'nomad-qemu',
  'attendant.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  override_options: ['b_sanitize=none'],
  c_args: optimize_for_size + (get_option('fuzz') ? ['-fno-sanitize=fuzzer-no-link'] : []),
  link_args: ['-static'],
  install: true,
  install_dir: get_option('libexecdir') / 'nomad',
)
