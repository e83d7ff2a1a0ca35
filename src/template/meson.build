# SPDX-License-Identifier: Apache-2.0
template_lib = static_library(
  'template',
  'address_template.c', 'response.c', 'call.c', 'call_result.c', 'convert.c', 'eval.c', 'functions/builtin.c', 'functions/catalog.c', 'functions/compare.c',
  'functions/consul.c', 'functions/consul_kv.c', 'functions/digest.c', 'functions/env.c', 'functions/escape.c', 'functions/json.c',
  'functions/json_write.c', 'functions/loop.c', 'functions/map.c', 'functions/maths.c', 'functions/nomad_service.c',
  'functions/nomad_var.c', 'functions/number.c', 'functions/parse.c', 'functions/regex.c', 'functions/rune.c',
  'functions/scratch.c', 'functions/sockaddr.c', 'functions/spew.c', 'functions/sprig_case.c', 'functions/sprig_crypto.c',
  'functions/sprig_date.c', 'functions/sprig_decimal.c', 'functions/sprig_dict.c', 'functions/sprig_list.c',
  'functions/sprig_number.c', 'functions/sprig_impure.c', 'functions/sprig_path.c', 'functions/sprig_regex.c',
  'functions/sprig_semver.c', 'functions/sprig_text.c', 'functions/sprig_url.c', 'functions/sprig_value.c', 'functions/text.c',
  'functions/text_helpers.c', 'functions/time.c', 'functions/time_layout.c', 'functions/time_read.c', 'functions/timestamp.c', 'functions/toml.c',
  'functions/vault.c', 'functions/yaml_read.c', 'functions/yaml_scalar.c', 'functions/yaml_write.c', 'format.c',
  'format_number.c', 'format_text.c', 'format_value.c', 'functions.c', 'lex.c', 'literal.c', 'parse.c', 'parse_base.c',
  'parse_pipe.c', 'quote.c', 'redact.c', 'run.c', 'run_limits.c', 'tree.c', 'types.c', 'value.c', 'inputs.c', 'zone.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  override_options: optimize_under_sanitizers, # At -O0 the deepest allowed nesting overflows the stack.
  c_pch: src_dir / 'base/pch.h',
  dependencies: [base, base_parsers, calendar, jansson, libcrypt, libyaml, math, openssl, pcre2],
)
template = declare_dependency(link_with: template_lib, dependencies: [base])
