# SPDX-License-Identifier: Apache-2.0
vault_lib = static_library(
  'vault',
  'response.c', 'request.c', 'attributes.c', 'format.c', 'vault.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  dependencies: [model, net],
)
vault = declare_dependency(link_with: vault_lib, dependencies: [model, net])
