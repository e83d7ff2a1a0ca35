# SPDX-License-Identifier: Apache-2.0
foreach name : ['decode', 'canonical', 'follow', 'json', 'limits', 'validate']
  test(
    'jobspec-' + name,
    executable(
      'test-jobspec-' + name,
      'test_' + name + '.c', 'jobs.c',
      include_directories: root_inc,
      dependencies: [jobspec, cmocka],
    ),
    suite: 'unit',
  )
endforeach
