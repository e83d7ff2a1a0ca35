# SPDX-License-Identifier: Apache-2.0
csi_messages = custom_target(
  input: 'csi.proto',
  output: ['csi.pb-c.c', 'csi.pb-c.h'],
  command: [find_program('generate.py'), protoc_c, '@INPUT@', '@OUTDIR@'],
)
csi_lib = static_library(
  'csi',
  'connection.c', 'decode.c', 'encode.c', 'error_text.c', 'grpc.c', 'grpc_response.c', csi_messages,
  c_args: optimize_for_size, # Calls are rare, and spend their time waiting for the plugin.
  include_directories: root_inc,
  implicit_include_directories: false,
  dependencies: [model, net, nghttp2, protobuf_c],
)
csi = declare_dependency(link_with: csi_lib, dependencies: [model, net, nghttp2, protobuf_c])
