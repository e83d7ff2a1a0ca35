# SPDX-License-Identifier: Apache-2.0
suites = {
  'test_cores.c': 'sched-cores',
  'test_devices.c': 'sched-devices',
  'test_disconnect.c': 'sched-disconnect',
  'test_placer.c': 'sched-placer',
  'test_ports.c': 'sched-ports',
  'test_preemption.c': 'sched-preemption',
  'test_reconcile.c': 'sched-reconcile',
  'test_system.c': 'sched-system',
  'test_volumes.c': 'sched-volumes',
}
program = executable('test-sched', suites.keys(), 'fixture.c', 'placing.c', dependencies: [sched, test_suites])
foreach file, name : suites
  test(name, program, args: file, suite: 'unit')
endforeach
