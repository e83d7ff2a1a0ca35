# SPDX-License-Identifier: Apache-2.0
client_sources += files(
  'alloc_clock.c',
  'alloc_data.c',
  'alloc_fsm.c',
  'alloc_health.c',
  'alloc_holder.c',
  'alloc_job.c',
  'alloc_move.c',
  'alloc_network.c',
  'alloc_owner.c',
  'alloc_ports.c',
  'alloc_runner.c',
  'alloc_secrets.c',
  'alloc_steps.c',
  'alloc_user.c',
  'allocs.c',
  'stale_networks.c',
)
