# SPDX-License-Identifier: Apache-2.0
suites = {
  'test_cross_site.c': 'http-cross_site',
  'test_response_cache.c': 'http-response_cache',
  'test_router.c': 'http-router',
  'test_rows.c': 'http-rows',
  'test_server.c': 'http-server',
  'test_uri.c': 'http-uri',
}
if get_option('websocket')
  suites += {'test_websocket.c': 'http-websocket'}
endif
program = executable('test-http', suites.keys(), dependencies: [http, net_test, libcurl, threads, test_suites])
foreach file, name : suites
  test(name, program, args: file, suite: 'unit')
endforeach
