# SPDX-License-Identifier: Apache-2.0
gossip_lib = static_library(
  'gossip',
  'exchange.c', 'gossip.c', 'keyring.c', 'lzw.c', 'message.c', 'packet.c', 'pool.c', 'pool_intent.c', 'pool_member.c',
  'pool_probe.c', 'pool_query.c', 'pool_queue.c', 'pool_state.c', 'text_list.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  c_pch: src_dir / 'net/pch.h',
  dependencies: [net, model, libuv, openssl, zlib, math],
)
gossip = declare_dependency(link_with: gossip_lib, dependencies: [net, model, libuv, openssl, zlib, math])
