# SPDX-License-Identifier: Apache-2.0
project(
  'nomad',
  'c',
  version: '0.2.0',
  license: 'Apache-2.0',
  meson_version: '>= 0.63.0',
  default_options: [
    'c_std=gnu2x', # It is C23, under the name that the compilers of Debian 12 and RHEL 9 know too.
    'warning_level=2',
    'buildtype=debugoptimized',
    'b_ndebug=false',
  ],
)

cc = meson.get_compiler('c')
add_project_arguments(
  cc.get_supported_arguments(
    '-D_GNU_SOURCE',
    '-D_FILE_OFFSET_BITS=64',
    '-fno-strict-aliasing',
    '-fno-common',
    '-fzero-init-padding-bits=all', # Otherwise gcc 15 clears only the first member of a union with {0}.
    '-ffp-contract=off',
    '-fstack-protector-strong',
    '-Wshadow',
    '-Wstrict-prototypes',
    '-Wmissing-prototypes',
    '-Wold-style-definition',
    '-Wformat=2',
    '-Wno-format-nonliteral',
    '-Wformat-signedness',
    '-Wundef',
    '-Wpointer-arith',
    '-Wvla',
    '-Wimplicit-fallthrough',
    '-Wno-missing-field-initializers',
    '-Wno-unused-parameter',
    '-Wno-override-init',
    '-Wno-initializer-overrides',
    '-Wno-format-truncation',
    '-Wno-stringop-truncation',
  ),
  language: 'c',
)

# Debug packages and core dumps identify a program by its build ID. Only distributions' compilers add one by default.
add_project_link_arguments(cc.get_supported_link_arguments('-Wl,--build-id'), language: 'c')

# At -O3 gcc inlines so far that it doubts values written "only on success".
if get_option('optimization') == '3'
  add_project_arguments(
    cc.get_supported_arguments('-Wno-maybe-uninitialized'),
    language: 'c',
  )
endif

# Some libraries have their own optimization level. A build at -O0 is meant to compile quickly, so it ignores those levels.
# The sanitizers would make it too slow for the tests, though, unless the libraries that do most of the work are optimized.
is_optimized = get_option('optimization') != '0' or get_option('buildtype') == 'plain'
optimize_for_size = is_optimized ? ['-Os'] : []
optimize_under_sanitizers = is_optimized or get_option('b_sanitize') == 'none' ? [] : ['optimization=1']

# Coverage feedback for tests/fuzz; the libraries must carry it too.
if get_option('fuzz')
  add_project_arguments('-fsanitize=fuzzer-no-link', language: 'c')
endif

# A cross build cannot run its own programs directly.
emulator = meson.is_cross_build() ? find_program('qemu-' + host_machine.cpu_family(), native: true) : []

src_dir = meson.project_source_root() / 'src'
root_inc = include_directories('src', '.')
math = cc.find_library('m')
threads = dependency('threads')
libuv = dependency('libuv')
libsystemd = dependency('libsystemd')
libcurl = dependency('libcurl', version: '>= 7.76.0')
libarchive = dependency('libarchive')
libxml = dependency('libxml-2.0', include_type: 'system')
openssl = dependency('openssl', version: '>= 3.0.0')
libnl = dependency('libnl-3.0')
libnl_route = dependency('libnl-route-3.0')
libnl_nf = dependency('libnl-nf-3.0')
libnftables = dependency('libnftables')
libcgroup = dependency('libcgroup', required: false)
if not libcgroup.found()
  libcgroup = cc.find_library('cgroup', has_headers: 'libcgroup.h', required: false)
endif
microhttpd = dependency('libmicrohttpd')
jansson = dependency('jansson')
zlib = dependency('zlib')
libdeflate = cc.find_library('deflate', has_headers: 'libdeflate.h') # Old versions have no pkg-config file.
zstd = dependency('libzstd')
wslay = []
if get_option('websocket')
  wslay = cc.find_library('wslay', has_headers: 'wslay/wslay.h', required: false)
  assert(wslay.found(), '`nomad alloc exec` needs wslay: install it, or configure with -Dwebsocket=false.')
endif
pcre2 = dependency('libpcre2-8', version: '>= 10.40')
pcre2_wide = dependency('libpcre2-32')
libseccomp = dependency('libseccomp', version: '>= 2.5.0')
libyaml = dependency('yaml-0.1')
snappy = cc.find_library('snappy', has_headers: 'snappy-c.h')
libcrypt = dependency('libcrypt')
ldns = dependency('ldns')
nghttp2 = dependency('libnghttp2')
protobuf_c = dependency('libprotobuf-c')
protoc_c = find_program('protoc-c', native: true)
cmocka = dependency('cmocka', required: get_option('tests') or get_option('simulators'))

# Each directory is a static library that may include only the ones it names: the table in
# docs/source-layout.md, enforced by the linker and the include path.
subdir('src')
subdir('drivers')
subdir('fingerprint')
subdir('src/client')
subdir('src/job-check')
subdir('src/ui')
subdir('src/http')
subdir('src/agent')
subdir('src/doctor')
subdir('src/cli')
# Packing the relocations of the many constant tables saves 8 % of the binary. It needs glibc 2.36.
packed_relocations = []
if cc.get_linker_id() == 'ld.bfd' and cc.has_header_symbol('elf.h', 'DT_RELR')
  packed_relocations = cc.get_supported_link_arguments('-Wl,-z,pack-relative-relocs')
endif
nomad_dependencies = [agent, cli, lazy]
nomad_stubs = []
if loads_lazily
  # Nearly every command needs these libraries. src/lazy/lazy.h explains the rest.
  generator_args = [
    executable('nomad-linked', 'src/main.c', dependencies: nomad_dependencies),
    'libm,libjansson',
    cc.cmd_array(),
  ]
  nomad_stubs = custom_target(output: 'stubs.c', command: [lazy_generator, 'stubs', generator_args], capture: true)
  executable(
    'nomad-libraries',
    custom_target(output: 'references.c', command: [lazy_generator, 'references', generator_args], capture: true),
    dependencies: nomad_dependencies,
    install: true,
    install_dir: get_option('libexecdir') / 'nomad',
  )
endif
executable(
  'nomad',
  'src/main.c', nomad_stubs,
  c_args: without_lto,
  link_args: packed_relocations,
  dependencies: nomad_dependencies,
  install: true,
)

subdir('docs')
subdir('units')

if get_option('tests') or get_option('simulators')
  subdir('tests')
endif
