# SPDX-License-Identifier: Apache-2.0
client_sources += files(
  'confirm.c',
  'task_vault.c',
)
