# SPDX-License-Identifier: Apache-2.0
consul_lib = static_library(
  'consul',
  'attributes.c', 'consul.c', 'sync.c', 'login.c', 'query.c', 'service.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  dependencies: [model, net],
)
consul = declare_dependency(link_with: consul_lib, dependencies: [model, net])
