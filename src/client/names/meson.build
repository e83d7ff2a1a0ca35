# SPDX-License-Identifier: Apache-2.0
client_sources += files(
  'answer.c',
  'forward.c',
  'listen.c',
  'lookup.c',
  'message.c',
  'names.c',
  'reply.c',
  'take.c',
)
