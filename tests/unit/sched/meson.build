# SPDX-License-Identifier: Apache-2.0
foreach t : ['cores', 'devices', 'disconnect', 'placer', 'ports', 'preemption', 'reconcile', 'system', 'volumes']
  test(
    'sched-' + t,
    executable(
      'test-sched-' + t, 'test_' + t + '.c', 'fixture.c', 'placing.c', dependencies: [sched, cmocka],
    ),
    suite: 'unit',
  )
endforeach
