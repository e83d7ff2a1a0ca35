# SPDX-License-Identifier: Apache-2.0
# tests/cluster/test_costs.py needs these in the release build.
bench_load = static_library('bench-load', 'load.c', dependencies: [server])
executable('fleet', 'fleet.c', link_with: bench_load, dependencies: [server])
executable(
  'render-templates',
  'render.c',
  c_args: '-DWORLD="@0@/tests/unit/template/world.json"'.format(meson.project_source_root()),
  include_directories: root_inc,
  dependencies: [template, model],
)
shared_module('count-bytes', 'count_bytes.c', name_prefix: '', override_options: ['b_sanitize=none'])
if not get_option('tests')
  subdir_done()
endif

# Run by tests/run bench, or by hand: ninja -C build-bench && build-bench/tests/bench/bench-trie
executable('bench-trie', 'bench_trie.c', dependencies: [base])
executable('bench-state', 'bench_state.c', dependencies: [state])
executable('bench-sched', 'bench_sched.c', dependencies: [sched])
executable('bench-raft', 'bench_raft.c', dependencies: [raft_io])
executable(
  'bench-api',
  'bench_api.c',
  include_directories: root_inc,
  link_with: bench_load,
  dependencies: [http, server, microhttpd],
)
executable(
  'bench-queue',
  'bench_queue.c', '../unit/server/fixture.c', '../unit/server/leader.c',
  dependencies: [server_test, cmocka],
)
executable('bench-json', 'bench_json.c', dependencies: [server])
executable(
  'bench-limits',
  'bench_limits.c', 'limits_cases.c',
  include_directories: root_inc,
  dependencies: [client, server],
)
# The parts of bench_servers.py, which loads real agents with them.
executable('services', 'services.c', link_with: bench_load, dependencies: [server])
executable('writes', 'writes.c', link_with: bench_load, dependencies: [server])
# The parts of bench_tasks.py, which runs them inside throwaway systemd hosts.
executable('units-loop', 'bench_units.c', dependencies: [systemd])
executable(
  'pause',
  'pause.c',
  override_options: ['b_sanitize=none'],
  c_args: ['-Os'] + (get_option('fuzz') ? ['-fno-sanitize=fuzzer-no-link'] : []),
  link_args: ['-static'],
)
