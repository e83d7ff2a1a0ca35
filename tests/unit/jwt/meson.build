# SPDX-License-Identifier: Apache-2.0
test('jwt', executable('test-jwt', 'test_jwt.c', dependencies: [jwt, cmocka]), suite: 'unit')
