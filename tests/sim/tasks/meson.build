# SPDX-License-Identifier: Apache-2.0
tasks_sim = executable(
  'tasks_sim',
  'consul.c', 'jobs.c', 'ledger.c', 'machine.c', 'process.c', 'remote.c', 'rules.c', 'sim.c', 'stories.c', 'vault.c',
  host_sources,
  link_with: world_lib,
  c_pch: src_dir / 'rpc/pch.h',
  dependencies: [client, jobspec, server_test, seed_range],
)
