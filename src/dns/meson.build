# SPDX-License-Identifier: Apache-2.0
# The agent uses these.
dns_control_lib = static_library(
  'dns-control',
  'control.c', 'resolv_conf.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  dependencies: [model, net],
)
dns_control = declare_dependency(link_with: dns_control_lib, dependencies: [model, net])
dns_deps = [dns_control, relay_dep, ldns]
dns_lib = static_library(
  'dns',
  'catalog.c', 'forward.c', 'listen.c', 'message.c', 'name.c', 'resolve.c', 'service.c', 'upstream.c',
  'zone.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  dependencies: dns_deps,
)
dns = declare_dependency(link_with: dns_lib, dependencies: dns_deps)
executable(
  'nomad-dns',
  'main.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  dependencies: [dns],
  install: true,
  install_dir: get_option('libexecdir') / 'nomad',
)
