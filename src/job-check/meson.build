# SPDX-License-Identifier: Apache-2.0
job_check_lib = static_library(
  'job-check',
  'job_check.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  dependencies: [model, drivers, fetch],
)
job_check = declare_dependency(link_with: job_check_lib, dependencies: [model, drivers, fetch])
