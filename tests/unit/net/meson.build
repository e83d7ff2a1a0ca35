# SPDX-License-Identifier: Apache-2.0
foreach name : ['net', 'owner', 'yamux']
  test(
    name,
    executable(
      'test-' + name, 'test_' + name + '.c',
      include_directories: root_inc,
      dependencies: [net_test, cmocka],
    ),
    suite: 'unit',
  )
endforeach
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
