# SPDX-License-Identifier: Apache-2.0
client_sources += files(
  'address.c',
  'alloc_services.c',
  'instance.c',
  'registry.c',
)
