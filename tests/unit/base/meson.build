# SPDX-License-Identifier: Apache-2.0
test('base', executable('test-base', 'test_base.c', dependencies: [base, cmocka]), suite: 'unit')
test('trie', executable('test-trie', 'test_trie.c', dependencies: [base, cmocka, threads]), suite: 'unit')
test('budget', executable('test-budget', 'test_budget.c', dependencies: [base, cmocka]), suite: 'unit')
test('child', executable('test-child', 'test_child.c', dependencies: [base, cmocka]), suite: 'unit')
test('fair-queue', executable('test-fair-queue', 'test_fair_queue.c', dependencies: [base, cmocka]), suite: 'unit')
test('log', executable('test-log', 'test_log.c', dependencies: [base, cmocka]), suite: 'unit')
test('retry', executable('test-retry', 'test_retry.c', dependencies: [base, cmocka]), suite: 'unit')
test('hex', executable('test-hex', 'test_hex.c', dependencies: [base, cmocka]), suite: 'unit')
