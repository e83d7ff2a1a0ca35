# SPDX-License-Identifier: Apache-2.0
suites = {
  'test_base.c': 'base',
  'test_budget.c': 'budget',
  'test_child.c': 'child',
  'test_fair_queue.c': 'fair-queue',
  'test_hex.c': 'hex',
  'test_log.c': 'log',
  'test_regex.c': 'regex',
  'test_retry.c': 'retry',
  'test_trie.c': 'trie',
  'test_write.c': 'write',
}
arguments = {'regex': files('regex.tsv')}
program = executable('test-base', suites.keys(), dependencies: [base_parsers, model, test_suites])
foreach file, name : suites
  test(name, program, args: [file] + arguments.get(name, []), suite: 'unit')
endforeach
