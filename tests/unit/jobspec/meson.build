# SPDX-License-Identifier: Apache-2.0
suites = {
  'test_canonical.c': 'jobspec-canonical',
  'test_decode.c': 'jobspec-decode',
  'test_follow.c': 'jobspec-follow',
  'test_json.c': 'jobspec-json',
  'test_limits.c': 'jobspec-limits',
  'test_round_trip.c': 'jobspec-round-trip',
  'test_validate.c': 'jobspec-validate',
}
program = executable('test-jobspec', suites.keys(), 'jobs.c', dependencies: [jobspec, test_suites])
foreach file, name : suites
  test(name, program, args: file, suite: 'unit')
endforeach
