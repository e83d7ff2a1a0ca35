# SPDX-License-Identifier: Apache-2.0
suites = {
  'test_packet.c': 'gossip-packet',
  'test_pool.c': 'gossip-pool',
  'test_serf.c': 'gossip-serf',
}
program = executable('test-gossip', suites.keys(), 'lzw_write.c', 'net.c', dependencies: [gossip, net_test, test_suites])
foreach file, name : suites
  test(name, program, args: file, suite: 'unit', timeout: 120)
endforeach
