# SPDX-License-Identifier: Apache-2.0

# RHEL has no wslay, which `nomad alloc exec` needs.
%if 0%{?rhel}
%bcond_with websocket
%else
%bcond_without websocket
%endif
%bcond_without ui

%global selinuxtype targeted
%global selinux_module %{_datadir}/selinux/packages/%{selinuxtype}/nomad.pp.bz2
# The tests cover builds without link-time optimization.
%global _lto_cflags %{nil}

%global copy_mark The removed package nomad has left this copy.
%global delete_unit_copies grep -lsF '%{copy_mark}' /run/systemd/system/nomad* | xargs -r rm -f
%global count_tasks systemctl list-units --plain --no-legend --state=running 'nomad-*-*.service' | wc -l

Name:           nomad
Version:        0.2.0
Release:        1%{?dist}
Summary:        Cluster orchestrator for bare metal, native to systemd
# The web interface contains CodeMirror, preact and xterm (MIT), and d3-shape (BSD).
License:        Apache-2.0 AND MIT AND BSD-3-Clause
Source0:        nomad-%{version}.tar.xz
Source1:        nomad.sysusers.conf
ExclusiveArch:  x86_64 aarch64

BuildRequires:  bzip2
BuildRequires:  firewalld-filesystem
BuildRequires:  gcc
BuildRequires:  glibc-static
BuildRequires:  libdeflate-devel
BuildRequires:  make
BuildRequires:  meson >= 0.63
BuildRequires:  pkgconfig(jansson)
BuildRequires:  pkgconfig(ldns)
BuildRequires:  pkgconfig(libarchive)
BuildRequires:  pkgconfig(libcrypt)
BuildRequires:  pkgconfig(libcurl)
BuildRequires:  pkgconfig(libmicrohttpd)
BuildRequires:  pkgconfig(libnftables)
BuildRequires:  pkgconfig(libnghttp2)
BuildRequires:  pkgconfig(libnl-3.0)
BuildRequires:  pkgconfig(libnl-nf-3.0)
BuildRequires:  pkgconfig(libnl-route-3.0)
BuildRequires:  pkgconfig(libpcre2-32)
BuildRequires:  pkgconfig(libpcre2-8)
BuildRequires:  pkgconfig(libprotobuf-c)
BuildRequires:  pkgconfig(libseccomp)
BuildRequires:  pkgconfig(libsystemd)
BuildRequires:  pkgconfig(libuv)
BuildRequires:  pkgconfig(libxml-2.0)
BuildRequires:  pkgconfig(libzstd)
BuildRequires:  pkgconfig(openssl)
BuildRequires:  pkgconfig(yaml-0.1)
BuildRequires:  pkgconfig(zlib)
BuildRequires:  protobuf-c-compiler
BuildRequires:  selinux-policy-devel
BuildRequires:  snappy-devel
BuildRequires:  systemd-rpm-macros
%if %{with websocket}
BuildRequires:  wslay-devel
%endif
%if 0%{?fedora}
BuildRequires:  lowdown
%endif

Requires:       dbus
Requires:       firewalld-filesystem
Requires:       systemd >= 252
Requires:       tzdata
Requires:       (%{name}-selinux = %{version}-%{release} if selinux-policy-%{selinuxtype})
Requires(post): coreutils, findutils, grep
Requires(postun): coreutils, findutils, grep
%{?systemd_requires}
%{?sysusers_requires_compat}
%if %{with ui}
Provides:       bundled(npm(codemirror))
Provides:       bundled(npm(d3-shape))
Provides:       bundled(npm(preact))
Provides:       bundled(npm(xterm))
%endif

%description
Nomad schedules programs, containers and virtual machines across a cluster.
This implementation uses the job files, commands and HTTP API of HashiCorp
Nomad. Every task is a systemd unit, and keeps running while the agent is
restarted or upgraded.

%package selinux
Summary:        SELinux policy module for nomad
License:        Apache-2.0
BuildArch:      noarch
Requires:       selinux-policy-%{selinuxtype}
Requires(post): selinux-policy-%{selinuxtype}
%{?selinux_requires}

%description selinux
The labels and rules that let the nomad agent start tasks while SELinux is
enforcing.

%prep
%autosetup

%build
%meson -Dsystemd_dir=%{_systemd_util_dir} %{!?with_ui:-Dui=false} %{!?with_websocket:-Dwebsocket=false}
%meson_build
make -C dist/selinux -f %{_datadir}/selinux/devel/Makefile nomad.pp
bzip2 -9 dist/selinux/nomad.pp

%install
%meson_install
mv %{buildroot}%{_datadir}/zsh/vendor-completions %{buildroot}%{_datadir}/zsh/site-functions
install -D -p -m 0644 -t %{buildroot}%{_datadir}/nomad units/*.hcl
install -p units/install-config %{buildroot}%{_datadir}/nomad
install -D -m 0644 dist/selinux/nomad.pp.bz2 %{buildroot}%{selinux_module}

%check
%{buildroot}%{_bindir}/nomad version | grep -Fx 'Nomad v%{version}'

%pre
%sysusers_create_compat %{SOURCE1}

%post
%delete_unit_copies
%systemd_post nomad.service
%tmpfiles_create %{_tmpfilesdir}/nomad.conf
%{_datadir}/nomad/install-config
%firewalld_reload

%preun
%systemd_preun nomad.service
# Tasks keep running without the agent, and need the other services.
if [ "$1" -eq 0 ] && [ -d /run/systemd/system ]; then
    # The helper restores the host's network once its program and the last task are gone.
    [ ! -d /run/nomad/netns ] || systemctl start nomad-helper.service || :
    # systemd forgets the settings, sockets and stored descriptors of a unit whose file is gone.
    for file in %{_unitdir}/nomad.slice %{_unitdir}/nomad-relay.* %{_unitdir}/nomad-helper.* %{_unitdir}/nomad-dns.*; do
        unit=$(basename "$file")
        [ -e "/run/systemd/system/$unit" ] || {
            echo '# %{copy_mark}'
            cat "$file"
            [ "$unit" != nomad-dns.service ] || printf '[Unit]\nBindsTo=nomad-helper.service\n'
        } >"/run/systemd/system/$unit" || :
    done
fi

%postun
# Each service restarts with its socket. The relay holds the output of tasks and keeps running.
%systemd_postun_with_restart nomad-helper.socket nomad-dns.socket nomad.service
if [ "$1" -eq 0 ] && [ -d /run/systemd/system ]; then
    running=$(%count_tasks)
    if [ "$running" -gt 0 ]; then
        echo "nomad: tasks go on running: $running; to end them: systemctl stop nomad.slice"
    else
        systemctl stop nomad-dns.socket nomad-dns.service nomad-helper.socket nomad-helper.service 2>/dev/null || :
        # The relay's socket refuses to stop as long as it has a unit file.
        %delete_unit_copies
        systemctl daemon-reload || :
        systemctl stop nomad-relay.socket nomad-relay.service 2>/dev/null || :
    fi
fi

%pre selinux
%selinux_relabel_pre -s %{selinuxtype}

%post selinux
%selinux_modules_install -s %{selinuxtype} %{selinux_module}

%postun selinux
if [ "$1" -eq 0 ]; then
    %selinux_modules_uninstall -s %{selinuxtype} nomad
fi

%posttrans selinux
%selinux_relabel_post -s %{selinuxtype}

%files
%license LICENSE dist/debian/copyright
%{_docdir}/nomad/
%{_mandir}/man[158]/nomad*
%{_bindir}/nomad
%{_libexecdir}/nomad/
%{_datadir}/nomad/
%{_datadir}/bash-completion/
%{_datadir}/zsh/
%{_unitdir}/nomad*
%{_presetdir}/90-nomad.preset
%{_systemd_util_dir}/network/05-nomad.network
%{_sysusersdir}/nomad.conf
%{_tmpfilesdir}/nomad.conf
%{_prefix}/lib/firewalld/services/nomad*.xml
# install-config creates these. rpm would reset their modes in an upgrade, and would replace an
# edited nomad.hcl with the default when the package is removed and installed again.
%ghost %dir %attr(0750,root,nomad) %{_sysconfdir}/nomad.d
%ghost %config(noreplace) %attr(0640,root,nomad) %{_sysconfdir}/nomad.d/nomad.hcl

%files selinux
%license LICENSE
%{selinux_module}

%changelog
* Thu Dec 31 2026 The nomad maintainers <maintainers@nomad.invalid> - 0.2.0-1
- See CHANGELOG.md.
