# SPDX-License-Identifier: Apache-2.0
# What agents use: messages, and asking.
helper_lib = static_library(
  'helper',
  'address.c', 'call.c', 'cni.c', 'cni_dir.c', 'cni_rules.c', 'elements.c', 'filter_rules.c',
  'iptables.c', 'listeners.c', 'message.c', 'rules.c', 'saved_rules.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  c_args: optimize_for_size, # Each request waits for another process.
  c_pch: src_dir / 'base/pch.h',
  dependencies: [model, relay_dep],
)
helper = declare_dependency(link_with: helper_lib, include_directories: root_inc, dependencies: [model, relay_dep])
# What only root can do.
helper_root_lib = static_library(
  'helper-root',
  'attachment.c', 'bridge.c', 'desired.c', 'firewall.c', 'filter_chains.c', 'firewalld.c', 'conntrack.c', 'forwarding.c',
  'links.c', 'tmpfs.c',
  'name_mounts.c', 'netns.c', 'network.c', 'nft.c', 'nft_listing.c',
  'subdir.c', 'plugin_rules.c', 'plugins.c', 'repair.c', 'routes.c',
  'socket_filter.c', 'strays.c', 'unmap.c', 'volume.c', 'workers.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  c_pch: src_dir / 'base/pch.h',
  dependencies: [helper, libnl, libnl_nf, libnl_route, libnftables],
)
helper_root = declare_dependency(
  link_with: helper_root_lib,
  dependencies: [helper, libnl, libnl_nf, libnl_route, libnftables],
)
executable(
  'nomad-helper',
  'main.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  dependencies: [helper_root],
  install: true,
  install_dir: get_option('libexecdir') / 'nomad',
)
