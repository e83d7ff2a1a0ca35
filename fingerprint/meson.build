# SPDX-License-Identifier: Apache-2.0
fingerprint_deps = [model, systemd, libcgroup, libnl, libnl_route]
fingerprint_lib = static_library(
  'fingerprint',
  'arch.c', 'cgroup.c', 'cpu.c', 'dmi.c', 'fingerprint.c', 'host.c', 'landlock.c', 'links.c', 'pressure.c',
  'memory.c', 'network.c', 'nomad.c', 'signal.c', 'smbios.c', 'storage.c', 'systemd.c',
  'topology.c', 'util.c',
  c_args: '-DHAVE_LIBCGROUP=@0@'.format(libcgroup.found().to_int()),
  include_directories: root_inc,
  implicit_include_directories: false,
  c_pch: src_dir / 'model/pch.h',
  dependencies: fingerprint_deps,
)
fingerprint = declare_dependency(link_with: fingerprint_lib, dependencies: fingerprint_deps)
