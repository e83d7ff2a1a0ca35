# SPDX-License-Identifier: Apache-2.0
sched_lib = static_library(
  'sched',
  'absent.c', 'availability.c', 'cores.c', 'distinct.c', 'failed.c', 'feasible.c', 'held.c', 'host_ports.c', 'instances.c',
  'ledger.c', 'members.c', 'metric.c', 'migrate.c', 'names.c', 'offer.c', 'outgoing.c', 'placer.c', 'ports.c',
  'quotas.c', 'rechecks.c', 'reconcile.c', 'reconcile_group.c', 'reconcile_system.c', 'removed.c', 'requests.c', 'resize.c',
  'rescaled.c', 'reschedule.c', 'rollout.c', 'rollout_system.c', 'run.c', 'run_cost.c', 'score.c', 'surplus.c',
  'update.c', 'vacancies.c', 'versions.c', 'volumes.c', 'volumes_run.c', 'volumes_admit.c',
  'alloc_limit.c', 'countable.c', 'device_match.c', 'device_rules.c', 'devices_run.c', 'ports_run.c', 'resources.c',
  'csi_claims.c', 'csi_fit.c', 'csi_pins.c', 'csi_run.c', 'csi_stranded.c', 'preempt.c', 'preempt_spare.c', 'rebalance.c', 'residents.c', 'victims.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  c_pch: src_dir / 'state/pch.h',
  dependencies: [model, state, math, openssl],
  c_args: cc.get_supported_arguments('-Wno-psabi'),
  override_options: is_optimized ? ['optimization=3'] : [],
)
sched = declare_dependency(link_with: sched_lib, dependencies: [model, state, math, openssl])
