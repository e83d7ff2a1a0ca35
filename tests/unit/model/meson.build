# SPDX-License-Identifier: Apache-2.0
foreach name : ['common_strings', 'constraint', 'diff', 'json', 'model', 'msgpack', 'multiregion', 'quota']
  test(
    name,
    executable('test-' + name, 'test_' + name + '.c', dependencies: [model, cmocka]),
    suite: 'unit',
  )
endforeach
test(
  'model-limits',
  executable('test-model-limits', 'test_limits.c', dependencies: [model, cmocka]),
  suite: 'unit',
)
