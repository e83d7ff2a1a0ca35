# SPDX-License-Identifier: Apache-2.0
# Not named like the system's own library.
systemd_lib = static_library(
  'systemd-units',
  'bus.c', 'bus_error.c', 'bus_loop.c', 'cgstat.c', 'cpuset.c', 'elf_machine.c',
  'launch.c', 'limits.c', 'notify.c', 'shrink.c',
  'relay_stream.c', 'relay_unit.c', 'resolved.c', 'shutdown_lock.c', 'socket_unit.c', 'start_queue.c',
  'listen_socket.c', 'relay_dir.c', 'relay_sockets.c', 'unit_name.c',
  'unit_props.c', 'unit_props_bus.c', 'unit_spec.c', 'unit_state.c', 'unit_state_bus.c', 'units.c',
  'units_loaded.c', 'units_order.c', 'units_query.c', 'units_start.c', 'units_verbs.c', 'units_watch.c', 'volume_open.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  c_args: optimize_for_size, # libsystemd does the work on the messages.
  c_pch: src_dir / 'net/pch.h',
  dependencies: [base, relay_dep, libuv, libsystemd],
)
systemd = declare_dependency(
  link_with: systemd_lib,
  include_directories: root_inc,
  dependencies: [base, relay_dep, libuv, libsystemd],
)
