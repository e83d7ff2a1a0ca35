# SPDX-License-Identifier: Apache-2.0
net_lib = static_library(
  'net',
  'blocking.c', 'bridge.c', 'certificate.c', 'cgroup_find.c', 'curl_loop.c', 'remote.c', 'dispatch.c', 'mux.c', 'net.c', 'net_dial.c', 'net_listen.c', 'net_resolve.c', 'net_tcp.c', 'netlink.c', 'outbox.c', 'owner.c', 'owner_peer.c', 'owner_route.c', 'system_ca.c', 'tls.c',
  'certificate_internal.c', 'key_pair.c', 'proxy.c', 'tls_check.c', 'tls_config.c', 'sync_set.c', 'timer.c', 'yamux.c', 'yamux_stream.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  c_pch: src_dir / 'net/pch.h',
  dependencies: [base, libcurl, libuv, openssl, threads],
)
net = declare_dependency(link_with: net_lib, dependencies: [base, libcurl, libuv, openssl, threads])
