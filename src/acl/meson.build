# SPDX-License-Identifier: Apache-2.0
acl_lib = static_library(
  'acl',
  'decide.c', 'rules.c', 'rules_json.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  dependencies: [hcl, model],
)
acl = declare_dependency(link_with: acl_lib, dependencies: [hcl, model])
