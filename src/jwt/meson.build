# SPDX-License-Identifier: Apache-2.0
jwt_lib = static_library(
  'jwt',
  'alg.c', 'claims.c', 'jwk.c', 'key.c', 'token.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  dependencies: [base, jansson, openssl],
)
jwt = declare_dependency(link_with: jwt_lib, dependencies: [base, jansson, openssl])
