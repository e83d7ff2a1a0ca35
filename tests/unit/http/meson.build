# SPDX-License-Identifier: Apache-2.0
foreach name : ['response_cache', 'cross_site', 'uri', 'router', 'rows', 'server'] + (get_option('websocket') ? ['websocket'] : [])
  test(
    'http-' + name,
    executable(
      'test-http-' + name,
      'test_' + name + '.c',
      dependencies: [http, net_test, cmocka, libcurl, threads],
    ),
    suite: 'unit',
  )
endforeach
