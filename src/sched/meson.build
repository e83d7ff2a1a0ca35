# SPDX-License-Identifier: Apache-2.0
sched_place_sources = files(
  'place/alloc_limit.c', 'place/cores.c', 'place/countable.c', 'place/csi_run.c',
  'place/devices_run.c', 'place/held.c', 'place/holds.c', 'place/host_ports.c', 'place/ledger.c',
  'place/ledger_load.c', 'place/members.c', 'place/metric.c', 'place/offer.c', 'place/placer.c',
  'place/ports_run.c', 'place/preempt.c', 'place/preempt_spare.c', 'place/probe.c',
  'place/quotas.c', 'place/rebalance.c', 'place/residents.c', 'place/room.c', 'place/run.c',
  'place/run_cost.c', 'place/score.c', 'place/victims.c', 'place/volumes.c',
  'place/volumes_admit.c', 'place/volumes_run.c',
)
sched_lib = static_library(
  'sched',
  'rules/availability.c', 'rules/csi_claims.c', 'rules/csi_fit.c',
  'rules/device_match.c', 'rules/device_rules.c', 'rules/distinct.c', 'rules/feasible.c',
  'rules/resources.c',
  sched_place_sources,
  'reconcile/absent.c', 'reconcile/classify.c', 'reconcile/csi_pins.c', 'reconcile/distinct.c',
  'reconcile/failed.c', 'reconcile/instances.c', 'reconcile/migrate.c',
  'reconcile/outgoing.c', 'reconcile/rechecks.c', 'reconcile/reconcile.c',
  'reconcile/reconcile_group.c', 'reconcile/reconcile_system.c', 'reconcile/removed.c',
  'reconcile/requests.c', 'reconcile/rescaled.c', 'reconcile/reschedule.c', 'reconcile/resize.c',
  'reconcile/rollout.c', 'reconcile/rollout_system.c', 'reconcile/surplus.c', 'reconcile/update.c',
  'reconcile/vacancies.c', 'reconcile/versions.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  c_pch: src_dir / 'state/pch.h',
  dependencies: [model, state, math, openssl],
  c_args: cc.get_supported_arguments('-Wno-psabi'),
  override_options: is_optimized ? ['optimization=3'] : [],
)
sched = declare_dependency(link_with: sched_lib, dependencies: [model, state, math, openssl])
