# SPDX-License-Identifier: Apache-2.0
region_sim = executable(
  'region_sim',
  'agent.c', 'csi_storage.c', 'csi_users.c', 'disk_ledger.c', 'post.c', 'rules.c', 'sim.c', 'steps.c',
  'transfer.c', 'trouble.c', 'voter.c', 'work_ledger.c',
  host_sources,
  '../server/check.c', '../server/diagnoses.c', '../server/claims.c', '../server/collection.c', '../server/disks.c', '../server/dump.c', '../server/people.c', '../server/quotas.c', '../server/rest.c', '../server/rollouts.c', '../server/secrets.c',
  '../server/devices.c', '../server/preemption.c', '../server/queues.c', '../server/rebalancing.c',
  '../server/move_rules.c', '../server/update_rules.c',
  '../server/usage.c', '../server/tally.c', '../server/world.c',
  c_pch: src_dir / 'rpc/pch.h',
  dependencies: [client, raft_test, seed_range, server_test],
)
