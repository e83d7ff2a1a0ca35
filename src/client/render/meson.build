# SPDX-License-Identifier: Apache-2.0
render_lib = static_library(
  'render',
  'messages.c', 'render.c', 'confine.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  dependencies: [libseccomp, model, template],
)
render = declare_dependency(link_with: render_lib, dependencies: [model, template])
render_stubs = []
if loads_lazily
  render_stubs = custom_target(
    output: 'render_stubs.c',
    command: [
      lazy_generator, 'stubs',
      executable('nomad-render-linked', 'main.c', dependencies: [lazy, render]),
      'libm,libjansson,libseccomp', cc.cmd_array(),
    ],
    capture: true,
  )
endif
nomad_render = executable(
  'nomad-render',
  'main.c', render_stubs,
  c_args: without_lto,
  include_directories: root_inc,
  implicit_include_directories: false,
  dependencies: [lazy, render],
  install: true,
  install_dir: get_option('libexecdir') / 'nomad',
)
