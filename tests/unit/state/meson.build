# SPDX-License-Identifier: Apache-2.0
suites = {
  'test_state.c': 'state',
  'test_store.c': 'store',
  'test_threads.c': 'state-threads',
}
program = executable('test-state', suites.keys(), 'fixture.c', dependencies: [state, threads, test_suites])
foreach file, name : suites
  test(name, program, args: file, suite: 'unit')
endforeach
