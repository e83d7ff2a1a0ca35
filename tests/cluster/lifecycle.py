# SPDX-License-Identifier: Apache-2.0
"""Checks that apply to every way of installing nomad. Each takes a host where it is installed."""

from cluster import ROOT, wait_until
from test_package import agent_is_ready, main_pid

RESTARTED = ("nomad", "nomad-helper", "nomad-dns")


def configuration(host):
    script = "cd /etc/nomad.d; stat -c '%n %a %U %G' . *; cat *"
    return host.run("sh", "-ec", script).stdout


def check_defaults(host):
    """The Debian package's script, run on an empty directory, must give the same result."""
    found = configuration(host)
    host.run("mv", "/etc/nomad.d", "/etc/saved")
    host.run("install", "-D", f"{ROOT}/units/nomad.hcl", "/etc/nomad.d/nomad.hcl")
    host.run("sh", f"{ROOT}/dist/debian/nomad.postinst", "configure")
    assert found == configuration(host)
    host.run("sh", "-ec", "rm -r /etc/nomad.d; mv /etc/saved /etc/nomad.d")


def run_example(host):
    wait_until(lambda: agent_is_ready(host), what="a ready node")
    host.run("sh", "-ec", "cd /root; nomad job init -short; nomad job run -detach example.nomad")

    def states():
        return [a["ClientStatus"] for a in host.http("GET", "/v1/job/example/allocations")[2]]

    wait_until(lambda: states() == ["running"], what="the example")


def service_pid(host, unit):
    return int(host.unit(unit, "MainPID")["MainPID"])


def check_upgrade(host, upgrade):
    """`upgrade` restarts the services, but neither the relay nor the task, and keeps all edits."""
    edit = "cd /etc/nomad.d; echo '# Edited.' >>nomad.hcl; rm local_operators.hcl; chmod 700 ."
    host.run("sh", "-ec", edit)
    host.run("systemctl", "start", *RESTARTED)
    old = {unit: service_pid(host, unit) for unit in RESTARTED}
    kept = main_pid(host), service_pid(host, "nomad-relay"), configuration(host)
    assert all(kept)
    upgrade()
    for unit, pid in old.items():
        wait_until(lambda: service_pid(host, unit) not in (0, pid), what=f"a new {unit}")
    wait_until(lambda: agent_is_ready(host), what="the agent's return")
    assert (main_pid(host), service_pid(host, "nomad-relay"), configuration(host)) == kept
