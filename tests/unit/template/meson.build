# SPDX-License-Identifier: Apache-2.0
suites = {
  'test_fill.c': 'fill',
  'test_functions.c': 'functions',
  'test_language.c': 'language',
  'test_limits.c': 'template-limits',
  'test_template.c': 'template',
}
program = executable(
  'test-template', suites.keys(),
  c_args: [
    '-DLANGUAGE_TABLE="@0@/language.txt"'.format(meson.current_source_dir()),
    '-DTABLES="@0@"'.format(meson.current_source_dir()),
  ],
  dependencies: [template, model, test_suites],
)
foreach file, name : suites
  test(name, program, args: file, suite: 'unit')
endforeach
