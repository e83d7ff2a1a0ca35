# SPDX-License-Identifier: Apache-2.0
filter_lib = static_library(
  'filter',
  'eval.c', 'lex.c', 'parse.c', 'datum.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  dependencies: [model],
)
filter = declare_dependency(link_with: filter_lib, dependencies: [model])
