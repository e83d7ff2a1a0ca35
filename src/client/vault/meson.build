# SPDX-License-Identifier: Apache-2.0
client_sources += files(
  'confirm.c',
  'node_token.c',
  'replaced_token.c',
  'task_vault.c',
)
