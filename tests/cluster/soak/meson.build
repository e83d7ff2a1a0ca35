# SPDX-License-Identifier: Apache-2.0
# This is the agent of test_churn.py. Its own objects take the place of those in the libraries.
# The sources are always generated, so that the build fails when a pattern no longer matches.
short_retention = []
foreach source : [
  'base/metric.c', 'client/check/checks.c', 'diagnosis/records.c', 'http/server.c',
  'raft-io/host_open.c', 'server/keys/claims_cache.c', 'server/keys/keyring.c', 'state/store_keys.c',
]
  short_retention += custom_target(
    input: '../../../src' / source,
    output: source.underscorify() + '.c',
    command: [files('short_retention.py'), '@INPUT@'],
    capture: true,
    build_by_default: true,
  )
endforeach
executable(
  'nomad_short_retention',
  '../../../src/main.c', nomad_stubs, short_retention,
  c_args: without_lto,
  include_directories: root_inc,
  dependencies: nomad_dependencies,
  build_by_default: false,
)
