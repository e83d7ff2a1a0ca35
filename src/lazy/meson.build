# SPDX-License-Identifier: Apache-2.0
# Link-time optimization does not see what assembly code defines and uses.
without_lto = ['-fno-lto']
lazy_lib = static_library(
  'lazy',
  'lazy.c',
  c_args: without_lto,
  include_directories: root_inc,
  implicit_include_directories: false,
  dependencies: [cc.find_library('dl', required: false)],
)
lazy = declare_dependency(link_with: lazy_lib, include_directories: root_inc)

has_lazy_stubs = host_machine.cpu_family() in ['x86_64', 'aarch64']
# Sanitizers intercept only the functions that the dynamic linker binds.
loads_lazily = has_lazy_stubs and get_option('b_sanitize') == 'none'
lazy_generator = find_program('generate.py')
