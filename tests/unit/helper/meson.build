# SPDX-License-Identifier: Apache-2.0
suites = {
  'test_cni.c': 'cni',
  'test_filter_rules.c': 'filter-rules',
  'test_helper.c': 'helper',
  'test_network.c': 'helper-network',
  'test_tmpfs.c': 'helper-tmpfs',
  'test_volume.c': 'helper-volume',
}
program = executable('test-helper', suites.keys(), dependencies: [helper_root, helper, test_suites])
foreach file, name : suites
  test(name, program, args: file, suite: 'unit')
endforeach
