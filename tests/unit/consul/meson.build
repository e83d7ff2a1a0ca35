# SPDX-License-Identifier: Apache-2.0
test(
  'consul',
  executable(
    'test-consul', 'test_consul.c',
    include_directories: root_inc,
    dependencies: [consul, cmocka],
  ),
  suite: 'unit',
)
foreach name : ['login', 'query']
  test(
    'consul-' + name,
    executable(
      'test-consul-' + name, 'test_' + name + '.c',
      include_directories: root_inc,
      dependencies: [consul, cmocka],
    ),
    suite: 'unit',
  )
endforeach
