# SPDX-License-Identifier: Apache-2.0
calendar_lib = static_library(
  'calendar',
  'cron.c', 'cron_parse.c', 'tz.c', 'tz_rule.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  dependencies: [base],
)
calendar = declare_dependency(link_with: calendar_lib, dependencies: [base])
