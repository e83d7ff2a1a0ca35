# SPDX-License-Identifier: Apache-2.0
subdir('docker')
subdir('qemu')
drivers_lib = static_library(
  'drivers',
  'caps.c', 'command.c', 'config.c', 'container_user.c', 'cores.c', 'docker.c', 'docker/config.c', 'docker/options.c',
  'docker/request.c', 'docker/request_files.c', 'docker/request_holder.c', 'docker/request_logging.c', 'docker/request_network.c',
  'docker/warnings.c', 'docker/fingerprint.c', 'podman.c', 'podman/config.c', 'podman/info.c', 'podman/options.c',
  'docker/request_rights.c', 'driver.c', 'exec.c', 'exec2.c', 'java.c', 'limit_options.c', 'limits.c', 'mock.c', 'program.c', 'qemu.c',
  'devices.c', 'path_open.c', 'qemu/command.c', 'raw_exec.c', 'secrets_tree.c', 'table.c', 'traits.c', 'unveil.c',
  c_args: optimize_for_size, # A driver runs once for each start of a task.
  include_directories: root_inc,
  implicit_include_directories: false,
  c_pch: src_dir / 'model/pch.h',
  dependencies: [systemd, model, devices, docker],
)
drivers = declare_dependency(link_with: drivers_lib, dependencies: [systemd, model, devices, docker])
