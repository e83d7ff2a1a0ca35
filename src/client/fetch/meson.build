# SPDX-License-Identifier: Apache-2.0
fetch_lib = static_library(
  'fetch',
  'fetch_copy.c', 'fetch_digest.c', 'fetch_download.c', 'fetch_format.c', 'fetch_git.c',
  'fetch_cache_key.c', 'fetch_local.c', 'fetch_locate.c', 'fetch_main.c', 'fetch_migrate.c', 'tree_sync.c', 'fetch_spec.c', 'fetch_unescape.c', 'fetch_unpack.c', 'pack.c', 'xattrs.c',
  'fetch_decode.c', 'fetch_headers.c', 'fetch_request.c', 'fetch_response.c', 'fetch_url.c', 'fetch_verify.c', 'gzip_reader.c', 'netrc.c',
  's3_download.c', 's3_sign.c', 's3_source.c', 's3_xml.c',
  'zip_data.c', 'zip_directory.c',
  c_args: optimize_for_size, # Libraries do the work on the data.
  include_directories: root_inc,
  implicit_include_directories: false,
  c_pch: src_dir / 'base/pch.h',
  dependencies: [model, net, libcurl, libarchive, libxml, zlib, openssl, threads],
)
fetch = declare_dependency(link_with: fetch_lib, dependencies: [model, net, libcurl, libarchive, libxml, zlib, openssl])
nomad_fetch = executable(
  'nomad-fetch',
  'main.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  dependencies: [fetch],
)
