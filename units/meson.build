# SPDX-License-Identifier: Apache-2.0
prefix = get_option('prefix')
# systemd and firewalld search fixed directories, whatever the prefix is.
system_lib = prefix == '/usr' ? '/usr/lib' : '/usr/local/lib'
systemd_dir = get_option('systemd_dir')
if systemd_dir == ''
  systemd_dir = prefix == '/usr' ? '/lib/systemd' : system_lib / 'systemd'
endif

# The source files have the paths of a package.
foreach unit : ['nomad.service', 'nomad-dns.service', 'nomad-helper.service', 'nomad-relay.service']
  custom_target(
    input: unit,
    output: unit,
    command: [
      'sed',
      '-e', 's|=/usr/bin/nomad|=@0@/nomad|'.format(prefix / get_option('bindir')),
      '-e', 's|=/usr/libexec/nomad|=@0@/nomad|'.format(prefix / get_option('libexecdir')),
      '@INPUT@',
    ],
    capture: true,
    install: true,
    install_dir: systemd_dir / 'system',
  )
endforeach
install_data(
  'nomad.slice', 'nomad-helper.socket', 'nomad-dns.socket', 'nomad-relay.socket',
  install_dir: systemd_dir / 'system',
)
install_data('05-nomad.network', install_dir: systemd_dir / 'network')
install_data('90-nomad.preset', install_dir: systemd_dir / 'system-preset')
install_data('nomad.sysusers.conf', rename: 'nomad.conf', install_dir: system_lib / 'sysusers.d')
install_data('nomad.tmpfiles.conf', rename: 'nomad.conf', install_dir: system_lib / 'tmpfiles.d')
install_data('firewalld/nomad.xml', 'firewalld/nomad-tasks.xml', install_dir: '/usr/lib/firewalld/services')
meson.add_install_script('finish-install')
