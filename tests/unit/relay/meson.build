# SPDX-License-Identifier: Apache-2.0
test('relay', executable('test-relay', 'test_relay.c', dependencies: [relay_dep, cmocka]), suite: 'unit')
foreach name : ['journal_queue', 'notify_state']
  program = executable('test-' + name, 'test_' + name + '.c', dependencies: [relay_dep, cmocka])
  test('relay-' + name.replace('_', '-'), program, suite: 'unit')
endforeach
