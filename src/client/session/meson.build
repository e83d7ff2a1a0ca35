# SPDX-License-Identifier: Apache-2.0
client_sources += files(
  'exec_session.c',
  'exec_streams.c',
  'namespaces.c',
  'pipe_bridge.c',
)
