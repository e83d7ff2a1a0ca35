# SPDX-License-Identifier: Apache-2.0
suites = {
  'test_cluster.c': 'raft-cluster',
  'test_faults.c': 'raft-faults',
  'test_host.c': 'raft-host',
  'test_wal.c': 'raft-wal',
}
program = executable('test-raft-io', suites.keys(), dependencies: [raft_test, test_suites])
foreach file, name : suites
  test(name, program, args: file, suite: 'unit', timeout: 120)
endforeach

# A test that replaces a part of the product or of a library needs a program of its own.
test(
  'raft-net',
  executable('test-raft-net', 'test_net.c', dependencies: [raft_io, cmocka]),
  suite: 'unit',
)
