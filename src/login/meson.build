# SPDX-License-Identifier: Apache-2.0
login_lib = static_library(
  'login',
  'assertion.c', 'bind.c', 'check.c', 'claims.c', 'oidc.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  dependencies: [filter, jwt, model],
)
login = declare_dependency(link_with: login_lib, dependencies: [filter, jwt, model])
