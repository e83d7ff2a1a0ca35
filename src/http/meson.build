# SPDX-License-Identifier: Apache-2.0
http_deps = [jobspec, jwt, rpc, net, microhttpd, openssl, wslay, libdeflate, zstd]
http_lib = static_library(
  'http',
  'absent.c', 'access.c', 'agents.c', 'allocs.c', 'audit.c', 'caller.c', 'deployments.c', 'digest.c', 'evals.c', 'exchange.c', 'fs.c', 'handshake.c',
  'ignored.c', 'jobs.c', 'keyring.c', 'listen.c', 'objects.c', 'nodes.c', 'router.c', 'preauthorize.c', 'server.c', 'services.c', 'setup.c', 'stream.c',
  'tls_front.c', 'upload.c', 'uri.c', 'variables.c', 'volumes.c', 'csi.c', 'watch.c',
  get_option('websocket') ? 'websocket.c' : 'no_websocket.c',
  'response_cache.c', 'coding.c', 'rows.c', 'cached_routes.c', 'cross_site.c', 'events.c', 'ui.c', ui_assets,
  include_directories: root_inc,
  implicit_include_directories: false,
  c_pch: src_dir / 'rpc/pch.h',
  dependencies: http_deps,
)
http = declare_dependency(link_with: http_lib, dependencies: http_deps)
