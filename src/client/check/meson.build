# SPDX-License-Identifier: Apache-2.0
client_sources += files(
  'check_consul.c',
  'check_failure.c', 'check_id.c',
  'check_poll.c',
  'check_record.c',
  'check_rules.c',
  'check_run.c',
  'check_subject.c',
  'checks.c',
  'grpc_health.c',
  'lookup_quota.c',
  'probe.c',
  'probe_limits.c',
  'probe_thread.c',
  'reach.c',
  'script.c',
  'socket_guard.c',
)
