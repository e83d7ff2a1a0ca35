# SPDX-License-Identifier: Apache-2.0
base_lib = static_library(
  'base',
  'address.c', 'arena.c', 'base64.c', 'budget.c', 'buf.c', 'child.c', 'cidr.c', 'clock.c', 'dir.c', 'err.c', 'fair_queue.c', 'priority_queue.c',
  'hash.c', 'hex.c', 'json_repair.c', 'log.c', 'metric.c', 'name.c', 'number.c', 'path.c', 'percent.c',
  'plain_file.c', 'program.c',
  'clock_random.c', 'quoted.c', 'read.c', 'redact.c', 'regex_cost.c', 'regex_syntax.c', 'retry.c', 'signal_probe.c', 'signals.c', 'str.c', 'strs.c', 'text.c', 'text_file.c', 'trie.c', 'trie_heap.c',
  'trie_write.c', 'uuid.c', 'value.c', 'write.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  override_options: optimize_under_sanitizers,
  c_pch: src_dir / 'base/pch.h',
  dependencies: [math, threads],
)
base = declare_dependency(link_with: base_lib, include_directories: root_inc, dependencies: [math, threads])

# These parts need other libraries, which the small programs must not load.
base_parsers_lib = static_library(
  'base-parsers',
  'regex.c', 'yaml_reader.c',
  implicit_include_directories: false,
  dependencies: [base, libyaml, pcre2],
)
base_parsers = declare_dependency(link_with: base_parsers_lib, dependencies: [base, libyaml, pcre2])
