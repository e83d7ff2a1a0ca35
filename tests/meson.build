# SPDX-License-Identifier: Apache-2.0
subdir('support/net')
subdir('support/nvml')
subdir('support/raft')
subdir('support/server')
subdir('sim')
if get_option('tests')
  subdir('unit')
  subdir('cluster')
  subdir('fuzz')
endif
subdir('bench')
subdir('cluster/soak')
