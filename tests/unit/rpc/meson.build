# SPDX-License-Identifier: Apache-2.0
suites = {
  'test_kinds.c': 'kinds',
  'test_local_policy.c': 'local-policy',
  'test_rpc.c': 'rpc',
  'test_stream_guard.c': 'stream-guard',
  'test_wire.c': 'wire',
}
program = executable('test-rpc', suites.keys(), dependencies: [server, client, net_test, test_suites])
foreach file, name : suites
  test(name, program, args: file, suite: 'unit')
endforeach
