# SPDX-License-Identifier: Apache-2.0
suites = {
  'test_login.c': 'login',
  'test_oidc.c': 'login-oidc',
}
program = executable('test-login', suites.keys(), dependencies: [login, test_suites])
foreach file, name : suites
  test(name, program, args: file, suite: 'unit')
endforeach
