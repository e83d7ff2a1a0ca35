# SPDX-License-Identifier: Apache-2.0
# Built here, run inside a throwaway systemd host: see each file's head.
executable(
  'systemd_units_test',
  'systemd_units_test.c', 'systemd_relay_test.c', 'systemd_rig.c',
  dependencies: [systemd],
)
executable(
  'client_test',
  'client_test.c', 'client_artifact_test.c', 'client_clean_test.c', 'client_return_test.c',
  'client_rig.c',
  dependencies: [client],
)
# Preloaded into the release build, which knows no sanitizer.
foreach name : ['die_at', 'clock_jump', 'hanging_users', 'threads_left']
  shared_module(
    name, name + '.c',
    name_prefix: '',
    override_options: ['b_sanitize=none'],
    c_args: get_option('fuzz') ? ['-fno-sanitize=fuzzer-no-link'] : [],
  )
endforeach
executable(
  'shop', '../../dist/sample/shop.c',
  override_options: ['b_sanitize=none'],
  c_args: get_option('fuzz') ? ['-fno-sanitize=fuzzer-no-link'] : [],
  link_args: ['-static'],
)
executable('spoil_log', 'spoil_log.c', dependencies: [raft_io])
executable(
  'nomad_next',
  'next_release.c', '../../src/main.c',
  include_directories: root_inc,
  dependencies: [agent, cli, lazy],
)
