# SPDX-License-Identifier: Apache-2.0
client_sources += files(
  'alloc_files.c',
  'fs_stream.c',
  'log_reader.c',
)
