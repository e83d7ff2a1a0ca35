# SPDX-License-Identifier: Apache-2.0
render_lib = static_library(
  'render',
  'messages.c', 'render.c', 'confine.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  dependencies: [libseccomp, model, template],
)
render = declare_dependency(link_with: render_lib, dependencies: [model, template])
nomad_render = executable(
  'nomad-render',
  'main.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  dependencies: [render],
  install: true,
  install_dir: get_option('libexecdir') / 'nomad',
)
