# SPDX-License-Identifier: Apache-2.0
# The test files of a directory share one program: see suite.h.
test_suites = declare_dependency(
  compile_args: ['-include', meson.current_source_dir() / 'suite.h'],
  link_whole: static_library('suite', 'suite.c'),
  include_directories: root_inc,
  dependencies: cmocka,
)

subdir('base')
subdir('calendar')
subdir('jwt')
subdir('hcl')
subdir('raft')
subdir('raft-io')
subdir('gossip')
subdir('http')
subdir('model')
subdir('filter')
subdir('acl')
subdir('login')
subdir('template')
subdir('net')
subdir('consul')
subdir('vault')
subdir('csi')
subdir('jobspec')
subdir('rpc')
subdir('state')
subdir('sched')
subdir('relay')
subdir('dns')
subdir('helper')
subdir('server')
subdir('systemd')
subdir('client')
subdir('job-check')
subdir('devices')
subdir('drivers')
subdir('fingerprint')
subdir('agent')
subdir('doctor')
subdir('cli')
