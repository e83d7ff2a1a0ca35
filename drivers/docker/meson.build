# SPDX-License-Identifier: Apache-2.0
# What the agent and the program beside each container share, and the program.
docker_lib = static_library(
  'docker',
  'container.c', 'dial.c', 'engine.c', 'frames.c', 'http.c', 'image_access.c', 'image_digest.c', 'image_lock.c',
  'image_names.c', 'image_policy.c', 'image_ref.c', 'list_ids.c', 'log_frames.c', 'order.c', 'pull_status.c', 'registry_auth.c', 'tidy.c',
  '../podman/digests.c', '../podman/images.c', '../podman/size.c', '../podman/spec.c', '../podman/spec_limits.c', '../podman/spec_mounts.c',
  '../podman/spec_network.c', '../podman/spec_security.c', '../podman/spec_writer.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  c_pch: src_dir / 'base/pch.h',
  dependencies: [model],
)
docker = declare_dependency(link_with: docker_lib, dependencies: [model])
executable(
  'nomad-docker',
  'attendant.c', 'exec.c', 'hold.c', 'image_choice.c', 'load.c', 'main.c', 'mounts.c', 'output.c', 'pull.c', 'report.c',
  'dockerd.c', 'shutdown.c', '../podman/backend.c', '../podman/conmon.c', '../podman/image_files.c',
  'resize.c', 'scope.c', 'sibling.c', '../secrets_tree.c', '../../src/systemd/volume_open.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  dependencies: [docker, relay_dep],
  install: true,
  install_dir: get_option('libexecdir') / 'nomad',
)
# The program in the image of containers that hold a network: static, like the launcher.
executable(
  'nomad-pause',
  'pause.c',
  override_options: ['b_sanitize=none'],
  c_args: optimize_for_size + (get_option('fuzz') ? ['-fno-sanitize=fuzzer-no-link'] : []),
  link_args: ['-static'],
  install: true,
  install_dir: get_option('libexecdir') / 'nomad',
)
# The filter for archives is a program of its own, so that the shim does not load libarchive.
docker_archive_lib = static_library(
  'docker-archive',
  'archive_filter.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  dependencies: [docker, libarchive],
)
docker_archive = declare_dependency(link_with: docker_archive_lib, dependencies: [docker, libarchive])
executable(
  'nomad-docker-archive',
  'archive_main.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  dependencies: [docker_archive],
  install: true,
  install_dir: get_option('libexecdir') / 'nomad',
)
# For a dockerd that is reached over TLS.
executable(
  'nomad-docker-tls',
  'dial.c', 'tls_main.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  dependencies: [base, openssl],
  install: true,
  install_dir: get_option('libexecdir') / 'nomad',
)
