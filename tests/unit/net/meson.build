# SPDX-License-Identifier: Apache-2.0
suites = {
  'test_net.c': 'net',
  'test_owner.c': 'owner',
  'test_yamux.c': 'yamux',
}
program = executable('test-net', suites.keys(), dependencies: [net_test, test_suites])
foreach file, name : suites
  test(name, program, args: file, suite: 'unit')
endforeach

# A test that replaces a part of the product or of a library needs a program of its own.
test(
  'remote',
  executable('test-remote', 'test_remote.c', include_directories: root_inc, dependencies: [net_test, microhttpd, cmocka]),
  suite: 'unit',
)
test(
  'resolve',
  executable('test-resolve', 'test_resolve.c', dependencies: [net, cmocka], link_args: '-Wl,--wrap=getaddrinfo'),
  suite: 'unit',
)
