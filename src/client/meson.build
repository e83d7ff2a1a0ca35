# SPDX-License-Identifier: Apache-2.0
subdir('fetch')
subdir('render')

client_sources = files('volume_config.c')
subdir('alloc')
subdir('check')
subdir('consul')
subdir('csi')
subdir('env')
subdir('files')
subdir('dns')
subdir('node')
subdir('service')
subdir('session')
subdir('task')
subdir('template')
subdir('vault')
subdir('volume')
subdir('watch')

client_deps = [model, rpc, consul, csi, vault, net, dns_control, drivers, fingerprint, systemd, fetch, render, helper, libuv, openssl]
client_lib = static_library(
  'client',
  client_sources,
  c_args: optimize_for_size, # The client spends its time in system calls and waits for systemd.
  include_directories: root_inc,
  implicit_include_directories: false,
  c_pch: src_dir / 'client/task/pch.h',
  link_with: probe_limits_lib,
  dependencies: client_deps,
)
client = declare_dependency(link_with: client_lib, dependencies: client_deps)
