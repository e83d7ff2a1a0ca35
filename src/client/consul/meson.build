# SPDX-License-Identifier: Apache-2.0
client_sources += files(
  'alloc_consul.c',
  'task_consul.c',
)
