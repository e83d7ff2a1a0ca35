# SPDX-License-Identifier: Apache-2.0
test(
  'vault',
  executable(
    'test-vault', 'test_vault.c',
    include_directories: root_inc,
    dependencies: [vault, cmocka],
  ),
  suite: 'unit',
)
