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
  'probe_thread.c',
  'reach.c',
  'script.c',
  'socket_guard.c',
)

# This file needs <linux/tcp.h>, which conflicts with <netinet/tcp.h> in the client's precompiled header.
probe_limits_lib = static_library(
  'probe-limits',
  'probe_limits.c',
  c_args: optimize_for_size,
  implicit_include_directories: false,
  dependencies: [base, libcurl],
)
