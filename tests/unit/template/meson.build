# SPDX-License-Identifier: Apache-2.0
test(
  'template',
  executable('test-template', 'test_template.c', dependencies: [template, model, cmocka]),
  suite: 'unit',
)
test(
  'language',
  executable(
    'test-language', 'test_language.c',
    c_args: '-DLANGUAGE_TABLE="@0@/language.txt"'.format(meson.current_source_dir()),
    dependencies: [template, model, cmocka],
  ),
  suite: 'unit',
)
test(
  'functions',
  executable(
    'test-functions', 'test_functions.c',
    c_args: '-DTABLES="@0@"'.format(meson.current_source_dir()),
    dependencies: [template, model, cmocka],
  ),
  suite: 'unit',
)
test(
  'fill',
  executable(
    'test-fill', 'test_fill.c',
    c_args: '-DTABLES="@0@"'.format(meson.current_source_dir()),
    dependencies: [template, model, cmocka],
  ),
  suite: 'unit',
)
test(
  'template-limits',
  executable('test-template-limits', 'test_limits.c', dependencies: [template, model, cmocka]),
  suite: 'unit',
)
