# SPDX-License-Identifier: Apache-2.0
# Manual pages: from the tables of commands and settings, from Markdown, and by hand.
released = '2026-12-17'
manual = executable(
  'manual',
  'manual.c',
  include_directories: root_inc,
  dependencies: [agent, cli],
)
meson.add_install_script(
  'install-man.sh', manual, get_option('mandir'), released, meson.project_version(), emulator,
)
install_man('nomad-relay.8')
lowdown = find_program('lowdown', required: false)
if lowdown.found()
  custom_target(
    'nomad-job.5',
    input: 'job-files.md',
    output: 'nomad-job.5',
    command: [
      find_program('markdown-man.sh'), lowdown, 'nomad-job', '5', 'job files of nomad', released,
      '@INPUT@', '@OUTPUT@',
    ],
    install: true,
    install_dir: get_option('mandir') / 'man5',
  )
endif
install_data(
  'README.md', 'access.md', 'architecture.md', 'artifacts.md', 'batch.md', 'certificates.md',
  'configuration.md', 'csi.md', 'csi-internals.md', 'deletion.md', 'deploying.md', 'differences.md', 'diagnosis.md', 'disconnect.md', 'docker.md', 'podman.md',
  'drains.md', 'exec.md', 'from-cron.md', 'getting-started.md', 'identity.md',
  'interoperability.md', 'java.md', 'job-files.md', 'limits.md', 'login.md', 'metrics.md',
  'migrating.md', 'namespaces.md', 'networking.md', 'qemu.md', 'raft.md', 'raw_exec.md',
  'security.md', 'servers.md', 'services.md', 'setup.md', 'templates.md', 'troubleshooting.md', 'updates.md',
  'agent-internals.md', 'client-internals.md', 'server-internals.md', 'source-layout.md',
  'packages.md', 'devices.md', 'logs.md', 'resources.md', 'static-binary.md', 'systemd.md',
  'variables.md', 'volumes.md', 'web.md', 'web-ui.png', '../CHANGELOG.md',
  'building.md', 'cli.md', 'disks.md', 'rpm.md', 'preemption.md', 'rebalancing.md',
  install_dir: get_option('datadir') / 'doc' / 'nomad',
)
install_data(
  '../dist/completions/nomad.bash',
  rename: 'nomad',
  install_dir: get_option('datadir') / 'bash-completion' / 'completions',
)
install_data('../dist/completions/_nomad', install_dir: get_option('datadir') / 'zsh' / 'vendor-completions')
