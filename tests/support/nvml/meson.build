# SPDX-License-Identifier: Apache-2.0
nvml_stand_in = shared_module(
  'nvml-stand-in',
  'stand_in.c',
  name_prefix: '',
  include_directories: root_inc,
  override_options: ['b_sanitize=none'],
  c_args: get_option('fuzz') ? ['-fno-sanitize=fuzzer-no-link'] : [],
)
