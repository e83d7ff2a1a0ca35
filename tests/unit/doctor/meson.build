# SPDX-License-Identifier: Apache-2.0
test('doctor', executable('test-doctor', 'test_judge.c', dependencies: [doctor, cmocka]), suite: 'unit')
