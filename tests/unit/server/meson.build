# SPDX-License-Identifier: Apache-2.0
suites = {
  'test_access.c': 'server-access',
  'test_autopilot.c': 'server-autopilot',
  'test_blocked.c': 'server-blocked',
  'test_broker.c': 'server-broker',
  'test_claims_cache.c': 'server-claims_cache',
  'test_cluster.c': 'server-cluster',
  'test_controller.c': 'server-controller',
  'test_csi_claims.c': 'server-csi_claims',
  'test_delayed_evals.c': 'server-delayed_evals',
  'test_deployments.c': 'server-deployments',
  'test_diagnosis.c': 'server-diagnosis',
  'test_diagnosis_disks.c': 'server-diagnosis_disks',
  'test_diagnosis_placement.c': 'server-diagnosis_placement',
  'test_drain.c': 'server-drain',
  'test_drain_plan.c': 'server-drain_plan',
  'test_enrollment.c': 'server-enrollment',
  'test_env.c': 'server-env',
  'test_events.c': 'server-events',
  'test_founding.c': 'server-founding',
  'test_fsm.c': 'server-fsm',
  'test_garbage.c': 'server-garbage',
  'test_instances.c': 'server-instances',
  'test_golden.c': 'server-golden',
  'test_heartbeat.c': 'server-heartbeat',
  'test_identity.c': 'server-identity',
  'test_job_waits.c': 'server-job_waits',
  'test_keyring.c': 'server-keyring',
  'test_login.c': 'server-login',
  'test_login_secrets.c': 'server-login_secrets',
  'test_named.c': 'server-named',
  'test_node.c': 'server-node',
  'test_page.c': 'server-page',
  'test_paging.c': 'server-paging',
  'test_peers.c': 'server-peers',
  'test_preemption.c': 'server-preemption',
  'test_query.c': 'server-query',
  'test_queue.c': 'server-queue',
  'test_rebalance.c': 'server-rebalance',
  'test_references.c': 'server-references',
  'test_region_check.c': 'server-region_check',
  'test_replicate.c': 'server-replicate',
  'test_report.c': 'server-report',
  'test_resize.c': 'server-resize',
  'test_restart_slots.c': 'server-restart_slots',
  'test_restore.c': 'server-restore',
  'test_route.c': 'server-route',
  'test_scheduling.c': 'server-scheduling',
  'test_services.c': 'server-services',
  'test_snapshot_files.c': 'server-snapshot_files',
  'test_subjects.c': 'server-subjects',
  'test_variables.c': 'server-variables',
  'test_vault.c': 'server-vault',
  'test_volume_moves.c': 'server-volume_moves',
  'test_volume_recovery.c': 'server-volume_recovery',
  'test_volumes.c': 'server-volumes',
  'test_write.c': 'server-write',
}
arguments = {'server-access': files('access.txt'), 'server-golden': [meson.project_source_root() / 'tests/golden']}
program = executable(
  'test-server', suites.keys(), 'diagnosed.c', 'fixture.c', 'leader.c', 'moving.c', 'served.c',
  'volume_mock.c',
  c_pch: src_dir / 'rpc/pch.h',
  dependencies: [server_test, agent, net_test, test_suites],
)
foreach file, name : suites
  test(name, program, args: [file] + arguments.get(name, []), suite: 'unit')
endforeach

# A test that replaces a part of the product or of a library needs a program of its own.
test(
  'server-extra_kind',
  executable(
    'test-server-extra_kind', 'test_extra_kind.c', 'fixture.c', 'served.c',
    '../../../src/model/kinds.c', '../../../src/state/tables.c',
    c_args: [
      '-iquote' + meson.current_source_dir() / 'extra_kind',
      '-include', meson.current_source_dir() / 'extra_kind/memo.h',
    ],
    dependencies: [server_test, client, http, net_test, cmocka],
  ),
  suite: 'unit',
)
test(
  'server-extra_resource',
  executable(
    'test-server-extra_resource', 'test_extra_resource.c', 'diagnosed.c', 'fixture.c', 'leader.c',
    sched_place_sources,
    c_args: ['-iquote' + meson.current_source_dir() / 'extra_resource', cc.get_supported_arguments('-Wno-psabi')],
    dependencies: [server_test, client, http, net_test, cmocka],
  ),
  suite: 'unit',
)
