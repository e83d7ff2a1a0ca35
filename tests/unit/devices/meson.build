# SPDX-License-Identifier: Apache-2.0
test(
  'device-scan',
  executable('test-device-scan', 'test_scan.c', dependencies: [device_scan, cmocka], link_depends: nvml_stand_in),
  suite: 'unit',
)
