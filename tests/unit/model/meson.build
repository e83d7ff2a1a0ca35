# SPDX-License-Identifier: Apache-2.0
suites = {
  'test_common_strings.c': 'common_strings',
  'test_constraint.c': 'constraint',
  'test_diff.c': 'diff',
  'test_json.c': 'json',
  'test_limits.c': 'model-limits',
  'test_model.c': 'model',
  'test_msgpack.c': 'msgpack',
  'test_multiregion.c': 'multiregion',
  'test_quota.c': 'quota',
}
program = executable('test-model', suites.keys(), dependencies: [model, test_suites])
foreach file, name : suites
  test(name, program, args: file, suite: 'unit')
endforeach
