# SPDX-License-Identifier: Apache-2.0
test(
  'acl',
  executable('test-acl', 'test_acl.c', dependencies: [acl, cmocka]),
  suite: 'unit',
)
