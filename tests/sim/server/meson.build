# SPDX-License-Identifier: Apache-2.0
world_lib = static_library(
  'world',
  'alone.c', 'check.c', 'claims.c', 'collection.c', 'disks.c', 'csi.c', 'dump.c', 'golden.c', 'hosts.c', 'launches.c', 'people.c', 'quotas.c', 'rest.c', 'rollouts.c',
  'devices.c', 'preemption.c', 'queues.c', 'rebalancing.c', 'diagnoses.c', 'enrollment.c', 'move_rules.c', 'secrets.c', 'tally.c', 'update_events.c', 'update_region.c', 'update_rules.c', 'usage.c', 'volume_hosts.c', 'volumes.c', 'world.c',
  c_pch: src_dir / 'server/pch.h',
  dependencies: [server_test, seed_range],
)
server_sim = executable(
  'server_sim',
  'outside.c', 'sim.c',
  link_with: world_lib,
  dependencies: [server_test, seed_range],
)
server_anything = executable(
  'server_anything',
  'anything.c', 'outside.c', 'sparse.c',
  link_with: world_lib,
  dependencies: [server_test, http, seed_range],
)
server_moves = executable(
  'server_moves',
  'moves.c', 'moves_data.c', 'moves_interference.c', 'moves_jobs.c', 'moves_outcome.c',
  'moves_progress.c', 'moves_restore.c', 'moves_returns.c', 'moves_services.c',
  'moves_tasks.c', 'moves_volumes.c', 'outside.c',
  link_with: world_lib,
  dependencies: [server_test, jobspec, seed_range],
)
server_updates = executable(
  'server_updates',
  'updates.c',
  link_with: world_lib,
  dependencies: [server_test, seed_range],
)
foreach name, sources : {
  'update-stories': ['update_stories.c'],
  'server-years': ['years.c'],
}
  program = executable(name.underscorify(), sources, link_with: world_lib, dependencies: [server_test, http, cmocka])
  test(name, program, suite: 'sim', timeout: 120)
endforeach
