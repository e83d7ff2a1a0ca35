# SPDX-License-Identifier: Apache-2.0
suites = {
  'test_audit.c': 'agent-audit',
  'test_certificates.c': 'agent-certificates',
  'test_config.c': 'agent-config',
  'test_nomad_data.c': 'agent-nomad-data',
  'test_outputs.c': 'agent-outputs',
  'test_renewal_policy.c': 'agent-renewal-policy',
  'test_token_cache.c': 'agent-token-cache',
}
program = executable(
  'test-agent', suites.keys(),
  c_args: '-DDOCS="' + meson.project_source_root() / 'docs' + '"',
  dependencies: [agent, test_suites],
)
foreach file, name : suites
  test(name, program, args: file, suite: 'unit')
endforeach

# A test that replaces a part of the product or of a library needs a program of its own.
test(
  'agent-new-driver',
  executable('test-agent-new-driver', 'test_new_driver.c', dependencies: [agent, cmocka]),
  suite: 'unit',
)
test(
  'agent-user-database',
  executable('test-agent-user-database', 'test_user_database.c', dependencies: [agent, cmocka]),
  suite: 'unit',
)
