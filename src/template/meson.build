# SPDX-License-Identifier: Apache-2.0
template_lib = static_library(
  'template',
  'address_template.c', 'answer.c', 'call.c', 'call_result.c', 'convert.c', 'eval.c', 'fn_builtin.c', 'fn_catalog.c', 'fn_compare.c',
  'fn_consul.c', 'fn_consul_kv.c', 'fn_digest.c', 'fn_env.c', 'fn_escape.c', 'fn_json.c',
  'fn_json_write.c', 'fn_loop.c', 'fn_map.c', 'fn_maths.c', 'fn_nomad_service.c',
  'fn_nomad_var.c', 'fn_number.c', 'fn_parse.c', 'fn_regex.c', 'fn_regex_syntax.c', 'fn_rune.c',
  'fn_scratch.c', 'fn_sockaddr.c', 'fn_spew.c', 'fn_sprig_case.c', 'fn_sprig_crypto.c',
  'fn_sprig_date.c', 'fn_sprig_decimal.c', 'fn_sprig_dict.c', 'fn_sprig_list.c',
  'fn_sprig_number.c', 'fn_sprig_outside.c', 'fn_sprig_path.c', 'fn_sprig_regex.c',
  'fn_sprig_semver.c', 'fn_sprig_text.c', 'fn_sprig_url.c', 'fn_sprig_value.c', 'fn_text.c',
  'fn_text_parts.c', 'fn_time.c', 'fn_time_layout.c', 'fn_time_read.c', 'fn_toml.c',
  'fn_vault.c', 'fn_yaml_read.c', 'fn_yaml_word.c', 'fn_yaml_write.c', 'format.c',
  'format_number.c', 'format_text.c', 'format_value.c', 'functions.c', 'lex.c', 'literal.c', 'parse.c', 'parse_base.c',
  'parse_pipe.c', 'quote.c', 'redact.c', 'run.c', 'run_limits.c', 'time.c', 'tree.c', 'types.c', 'value.c', 'world.c', 'zone.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  dependencies: [base, calendar, jansson, libcrypt, libyaml, math, openssl, pcre2],
)
template = declare_dependency(link_with: template_lib, dependencies: [base])
