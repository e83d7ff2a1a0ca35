# SPDX-License-Identifier: Apache-2.0
"""Installs nomad-selinux into a store with Debian's policy, and queries the linked policy."""

import os

import packages
import pytest
from conftest import boot, drop
from test_rpm import rpm

# Debian's policy lacks Fedora's domain for services that have none of their own.
STORE = """
mv /etc/selinux/default /etc/selinux/targeted
mkdir -p /var/lib/selinux
id sddm || useradd --system sddm  # semodule warns without this user of the policy.
echo '(type unconfined_service_t)' >/tmp/fedora.cil
semodule --noreload --store targeted --install /usr/share/selinux/default/*.pp.bz2 /tmp/fedora.cil
"""
STREAMS = [
    ("var_run_t", "fifo_file"),
    ("unconfined_service_t", "fifo_file"),
    ("unconfined_service_t", "unix_stream_socket"),
]


@pytest.fixture
def host():
    one = boot("selinux", binds=[os.environ["NOMAD_TEST_RPMS"] + ":/srv/rpms"])
    packages.unpack(one, "selinux-policy-default")
    one.run("sh", "-ec", STORE, timeout=900)
    yield one
    drop(one)


def allowed_streams(host, domain, permission, streams=STREAMS):
    query = f"sesearch -A -s {domain} -p {permission} -t $0 -c $1 /etc/selinux/targeted/policy/*"
    return [stream for stream in streams if host.run("sh", "-ec", query, *stream).stdout]


def test_the_bus_may_pass_the_streams_of_tasks_only_with_the_module(host):
    rpm(host, "--install /srv/rpms/nomad-selinux-*.rpm")
    for domain in "init_t", "system_dbusd_t":
        for permission in "read", "write":
            assert allowed_streams(host, domain, permission) == STREAMS
    assert allowed_streams(host, "system_dbusd_t", "open", STREAMS[:2]) == []
    contexts = "/etc/selinux/targeted/contexts/files/file_contexts"
    launcher = "/usr/local/libexec/nomad/nomad-launcher"
    assert ":bin_t:" in host.run("matchpathcon", "-f", contexts, launcher).stdout
    rpm(host, "--erase nomad-selinux")
    assert allowed_streams(host, "system_dbusd_t", "write") == []
