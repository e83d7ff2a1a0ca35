# SPDX-License-Identifier: Apache-2.0
suites = {
  'test_journal_queue.c': 'relay-journal-queue',
  'test_notify_state.c': 'relay-notify-state',
  'test_relay.c': 'relay',
}
program = executable('test-relay', suites.keys(), dependencies: [relay_dep, test_suites])
foreach file, name : suites
  test(name, program, args: file, suite: 'unit')
endforeach
