# SPDX-License-Identifier: Apache-2.0
test(
  'login',
  executable(
    'test-login', 'test_login.c',
    include_directories: root_inc,
    dependencies: [login, cmocka],
  ),
  suite: 'unit',
)
test(
  'login-oidc',
  executable(
    'test-login-oidc', 'test_oidc.c',
    include_directories: root_inc,
    dependencies: [login, cmocka],
  ),
  suite: 'unit',
)
