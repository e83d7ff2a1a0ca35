# SPDX-License-Identifier: Apache-2.0
suites = {
  'test_consul.c': 'consul',
  'test_login.c': 'consul-login',
  'test_query.c': 'consul-query',
}
program = executable('test-consul', suites.keys(), dependencies: [consul, test_suites])
foreach file, name : suites
  test(name, program, args: file, suite: 'unit')
endforeach
