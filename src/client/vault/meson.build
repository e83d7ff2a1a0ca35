# SPDX-License-Identifier: Apache-2.0
client_sources += files(
  'alloc_vault.c',
  'task_vault.c',
)
