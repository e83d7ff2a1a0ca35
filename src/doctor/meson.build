# SPDX-License-Identifier: Apache-2.0
doctor_lib = static_library(
  'doctor',
  'doctor.c', 'ports.c', 'report.c', 'ruleset.c', 'ruleset_iptables.c', 'ruleset_nft.c', 'targets.c',
  'judge_agent.c', 'judge_certificate.c', 'judge_firewall.c', 'judge_host.c', 'judge_network.c', 'judge_servers.c',
  'probe_agent.c', 'probe_firewall.c', 'probe_host.c', 'probe_ports.c', 'probe_servers.c',
  c_args: optimize_for_size, # The checks spend their time waiting.
  include_directories: root_inc,
  implicit_include_directories: false,
  c_pch: src_dir / 'base/pch.h',
  dependencies: [agent],
)
doctor = declare_dependency(link_with: doctor_lib, dependencies: [agent])
