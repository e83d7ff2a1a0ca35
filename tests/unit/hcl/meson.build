# SPDX-License-Identifier: Apache-2.0
suites = {
  'test_body.c': 'hcl-body',
  'test_errors.c': 'hcl-errors',
  'test_eval.c': 'hcl-eval',
  'test_format.c': 'hcl-format',
  'test_functions.c': 'hcl-functions',
  'test_limits.c': 'hcl-limits',
  'test_variables.c': 'hcl-variables',
}
program = executable('test-hcl', suites.keys(), 'cases.c', dependencies: [hcl, base, test_suites])
foreach file, name : suites
  test(name, program, args: file, suite: 'unit', timeout: 120)
endforeach
