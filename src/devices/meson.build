# SPDX-License-Identifier: Apache-2.0
devices_lib = static_library(
  'devices',
  'report.c', 'settings.c',
  implicit_include_directories: false,
  dependencies: [model],
)
devices = declare_dependency(link_with: devices_lib, dependencies: [model])

device_scan_deps = [devices, base_parsers, libsystemd, cc.find_library('dl')]
device_scan_lib = static_library(
  'device-scan',
  'cdi.c', 'cdi_document.c', 'drm.c', 'enumerate.c', 'listed.c', 'nvidia.c', 'nvml.c', 'scan.c', 'usb.c',
  implicit_include_directories: false,
  dependencies: device_scan_deps,
)
device_scan = declare_dependency(link_with: device_scan_lib, dependencies: device_scan_deps)

executable(
  'nomad-devices',
  'main.c',
  implicit_include_directories: false,
  dependencies: [device_scan],
  install: true,
  install_dir: get_option('libexecdir') / 'nomad',
)
