# SPDX-License-Identifier: Apache-2.0
client_sources += files(
  'attachments.c',
  'calls.c',
  'feed.c',
  'files.c',
  'instances.c',
  'manager.c',
  'mount_record.c',
  'mount_steps.c',
  'mounts.c',
)
