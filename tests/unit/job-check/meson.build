# SPDX-License-Identifier: Apache-2.0
test(
  'job-check',
  executable('test-job-check', 'test_job_check.c', dependencies: [job_check, cmocka]),
  suite: 'unit',
)
