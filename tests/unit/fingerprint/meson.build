# SPDX-License-Identifier: Apache-2.0
suites = {
  'test_cpu.c': 'fingerprint-cpu',
  'test_fingerprint.c': 'fingerprint-fingerprint',
  'test_network.c': 'fingerprint-network',
}
program = executable('test-fingerprint', suites.keys(), 'fake.c', dependencies: [fingerprint, test_suites])
foreach file, name : suites
  test(name, program, args: file, suite: 'unit')
endforeach
