# SPDX-License-Identifier: Apache-2.0
hcl_lib = static_library(
  'hcl',
  'call.c', 'csv.c', 'eval.c', 'eval_for.c', 'expand.c', 'fn_cidr.c', 'fn_collection.c',
  'fn_crypto.c', 'fn_date.c', 'fn_encode.c', 'fn_file.c', 'fn_format.c', 'fn_number.c',
  'fn_regex.c', 'fn_set.c', 'fn_string.c', 'format.c', 'format_code.c', 'json.c', 'lex.c', 'names.c', 'number.c', 'object.c', 'ops.c',
  'parse.c', 'parse_expr.c', 'parse_template.c', 'site.c', 'source.c', 'type.c',
  'variables.c', 'write.c', 'yaml.c', 'yaml_read.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  c_pch: src_dir / 'base/pch.h',
  dependencies: [base, base_parsers, pcre2, openssl, libyaml, libcrypt],
)
hcl = declare_dependency(link_with: hcl_lib, include_directories: root_inc, dependencies: [base])
