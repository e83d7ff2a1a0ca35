# SPDX-License-Identifier: Apache-2.0
compile_filters = executable(
  'compile-filters',
  'compile_filters.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  dependencies: [libseccomp],
)
filters = custom_target(output: 'filters.c', command: [emulator, compile_filters], capture: true)

# Works where a task's libraries may be mounted already: static, and without the sanitizers' run
# time, so what it shares is compiled once more.
launcher = executable(
  'nomad-launcher',
  'fail.c', 'launcher.c', 'main_pid.c', 'merge.c', 'sandbox.c', 'session.c', '../relay/fd_pass.c',
  '../relay/notify_fd.c', '../systemd/volume_open.c', 'host_files.c', 'owner_map.c',
  '../systemd/elf_machine.c', 'host_view.c',
  'hide.c', 'kernel_fs.c', 'listen_fds.c', 'mounts.c', 'syscall_filter.c', 'user_ns.c', filters,
  include_directories: root_inc,
  implicit_include_directories: false,
  override_options: ['b_sanitize=none'],
  c_args: optimize_for_size + (get_option('fuzz') ? ['-fno-sanitize=fuzzer-no-link'] : []),
  link_args: ['-static'],
  install: true,
  install_dir: get_option('libexecdir') / 'nomad',
)
