# SPDX-License-Identifier: Apache-2.0
# Paths in these files are those of a package: configure with --prefix=/usr.
systemd_dir = get_option('systemd_dir')
install_data(
  'nomad.service', 'nomad.slice', 'nomad-helper.service', 'nomad-helper.socket',
  'nomad-dns.service', 'nomad-dns.socket', 'nomad-relay.service', 'nomad-relay.socket',
  install_dir: systemd_dir / 'system',
)
install_data('05-nomad.network', install_dir: systemd_dir / 'network')
install_data('90-nomad.preset', install_dir: systemd_dir / 'system-preset')
install_data('nomad.sysusers.conf', rename: 'nomad.conf', install_dir: 'lib/sysusers.d')
install_data('nomad.tmpfiles.conf', rename: 'nomad.conf', install_dir: 'lib/tmpfiles.d')
install_data(
  'nomad.hcl',
  install_dir: get_option('sysconfdir') / 'nomad.d',
  install_mode: 'rw-r-----',
)
