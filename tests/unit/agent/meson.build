# SPDX-License-Identifier: Apache-2.0
foreach name : ['audit', 'token-cache', 'certificates', 'config', 'new-driver', 'outputs', 'renewal-policy', 'user-database']
  test(
    'agent-' + name,
    executable(
      'test-agent-' + name, 'test_' + name.underscorify() + '.c',
      include_directories: root_inc,
      c_args: '-DDOCS="' + meson.project_source_root() / 'docs' + '"',
      dependencies: [agent, cmocka],
    ),
    suite: 'unit',
  )
endforeach
