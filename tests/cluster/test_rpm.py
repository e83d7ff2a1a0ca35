# SPDX-License-Identifier: Apache-2.0
"""The RPM package is installed, upgraded and erased with Debian's rpm while a task runs."""

import os
import subprocess

import lifecycle
import packages
import pytest
from cluster import ROOT, wait_until
from conftest import boot, drop
from jobs import commands
from test_firewalls import FIREWALLD
from test_package import main_pid

NOTICES = ("nomad: ", "Creating ", "Removed ", "libsemanage.semanage_direct_remove_key: Removing")


def build_rpm(*args):
    return subprocess.run([f"{ROOT}/dist/build-rpm", *args], capture_output=True, text=True)


def build(out, release):
    done = build_rpm("--built", "--release", release, out)
    assert done.returncode == 0, done.stdout + done.stderr
    return out


def rpm(host, arguments):
    """Debian's rpm knows of no installed package. A failed script is only a warning to it."""
    said = host.run("sh", "-c", f"rpm --force-debian --nodeps {arguments} 2>&1").stdout
    for line in said.splitlines():
        assert line.startswith(NOTICES), said
    return said


def install(host, which):
    return rpm(host, f"--upgrade /srv/{which}/nomad-[0-9]*.$(uname -m).rpm")


@pytest.fixture(scope="module")
def host(tmp_path_factory):
    old = os.environ.get("NOMAD_TEST_RPMS") or build(tmp_path_factory.mktemp("old"), "1")
    new = build(tmp_path_factory.mktemp("new"), "99")
    one = boot("rpm", binds=[f"{old}:/srv/old", f"{new}:/srv/new"])
    yield one
    drop(one)


@pytest.mark.parametrize("args", [["--with", "x"], ["--release"], ["--built", "--without", "ui"]])
def test_a_wrong_option_is_named(args):
    done = build_rpm(*args)
    assert done.returncode == 1 and done.stderr.startswith(f"dist/build-rpm: {args[0]} ")


def test_the_first_installation_has_secure_defaults_and_starts_nothing(host):
    assert "systemctl enable --now nomad" in install(host, "old")
    state = host.unit("nomad", "ActiveState", "UnitFileState")
    assert state == {"ActiveState": "inactive", "UnitFileState": "disabled"}
    lifecycle.check_defaults(host)
    rpm(host, "--verify nomad")


def test_it_runs_the_example(host):
    host.run("systemctl", "enable", "--now", "nomad")
    lifecycle.run_example(host)


def test_an_upgrade_keeps_the_task_and_the_configuration(host):
    lifecycle.check_upgrade(host, lambda: install(host, "new"))
    assert host.unit("nomad", "UnitFileState") == {"UnitFileState": "enabled"}


def test_the_task_and_the_configuration_outlive_the_package(host):
    before = main_pid(host), lifecycle.configuration(host)
    assert "tasks go on running: 1;" in rpm(host, "--erase nomad")
    assert lifecycle.service_pid(host, "nomad") == 0
    assert host.unit("nomad-helper", "KillMode") == {"KillMode": "mixed"}
    assert "status: NOERROR" in host.run("dig", "@127.0.0.46", "SOA", "nomad").stdout
    install(host, "new")
    host.run("systemctl", "start", "nomad")
    assert not host.unit("nomad-relay", "FragmentPath")["FragmentPath"].startswith("/run")
    assert (main_pid(host), lifecycle.configuration(host)) == before


def test_an_agent_that_was_installed_in_another_way_gets_no_defaults(host):
    before = lifecycle.configuration(host)
    host.run("rm", "/etc/nomad.d/.installed")
    host.run("/usr/share/nomad/install-config")
    assert lifecycle.configuration(host) == before


def test_the_firewalld_services_open_the_ports(host):
    packages.unpack(host, "firewalld")
    host.run("sh", "-c", FIREWALLD)
    assert "dport 4647" not in host.run("nft", "list", "ruleset").stdout
    host.run("sh", "-ec", commands("rpm.md", "firewall"))
    rules = host.run("nft", "list", "table", "inet", "firewalld").stdout
    for protocol, ports in ("tcp", "4646 4647 4648 20000-32000"), ("udp", "4648 20000-32000"):
        for port in ports.split():
            assert f"{protocol} dport {port} " in rules
    host.run("systemctl", "stop", "firewalld")


def test_erased_without_tasks_it_leaves_only_its_data(host):
    host.run("nomad", "job", "stop", "-detach", "example")
    wait_until(lambda: not host.units("nomad-*-*.service"), what="the end of the task")
    rpm(host, "--erase nomad")
    active = ["systemctl", "list-units", "--no-legend", "--state=active", "--type=service,socket"]
    assert host.run(*active, "nomad*").stdout == ""
    assert "nomad" not in host.run("ls", "/run/systemd/system", "/usr/libexec").stdout
    host.run("test", "-d", "/var/lib/nomad/server")
