# SPDX-License-Identifier: Apache-2.0
test('dns-zone', executable('test-dns-zone', 'test_zone.c', dependencies: [dns, cmocka]), suite: 'unit')
