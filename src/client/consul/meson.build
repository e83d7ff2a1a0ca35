# SPDX-License-Identifier: Apache-2.0
client_sources += files(
  'task_consul.c',
)
