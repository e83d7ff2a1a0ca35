# SPDX-License-Identifier: Apache-2.0
test(
  'csi',
  executable(
    'test-csi', 'main.c', 'server.c', 'test_codec.c', 'test_connection.c',
    include_directories: root_inc,
    dependencies: [csi, cmocka],
    link_args: ['-Wl,--wrap=loop_timer_start'],
  ),
  suite: 'unit',
)
