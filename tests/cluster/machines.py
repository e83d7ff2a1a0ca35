# SPDX-License-Identifier: Apache-2.0
"""Helpers for tests that use machines as an operator does after `nomad setup`."""

import json
import re

from cluster import wait_until
from conftest import need_binary
from jobs import job

TLS = "/etc/nomad.d/tls"
TOKEN_FILE = "/etc/nomad.d/credentials/management.token"
RECOVERY_KEY = "/etc/nomad.d/credentials/recovery.key"
# Prints what a refused command must leave alone. A running agent renews agent.pem by itself.
FOOTPRINT = """
find /etc/nomad.d -type f ! -name 'agent.pem*' -exec sha256sum {} + | sort
find /etc/nomad.d /var/lib/nomad -maxdepth 2 -type d 2>/dev/null | sort
systemctl show nomad -p ActiveState,UnitFileState,InvocationID
"""


def install(machines):
    need_binary()
    for host in machines:
        host.install_package([])
    return machines


def shell(host, script, check=True, **variables):
    """Runs a script as root in /root. It ends at the first command that fails."""
    env = [f"{name}={value}" for name, value in variables.items()]
    bash = ["bash", "-e", "-o", "pipefail", "-c", script]
    return host.run("env", "-C", "/root", *env, *bash, check=check)


def api(host, path):
    return json.loads(host.run("nomad", "operator", "api", path).stdout)


def join_commands(output):
    return re.findall(r"nomad setup join \S+ nomad-\S+(?: -server)?", output)


def new_join_command(server, flags=""):
    return shell(server, f"nomad setup token {flags}").stdout.strip()


def footprint(host):
    return host.run("sh", "-c", FOOTPRINT).stdout


def assert_refused(host, command, message):
    before = footprint(host)
    done = shell(host, command, check=False)
    assert done.returncode == 1 and message in done.stderr, done
    assert "This machine was not changed." in done.stderr
    assert footprint(host) == before


def status_text(host):
    return host.unit("nomad", "StatusText")["StatusText"]


def has_expired(host):
    argv = ["openssl", "x509", "-noout", "-checkend", "0", "-in", f"{TLS}/agent.pem"]
    return "will expire" in host.run(*argv, check=False).stdout


def node_of(server, host):
    return api(server, "/v1/node/" + host.read("/var/lib/nomad/client/client-id").strip())


def run_job(server, name, *script, count=1, **parts):
    """Runs a job with the `exec` driver, and returns `count` running allocations."""
    text = job(name, *script, **parts).replace('"raw_exec"', '"exec"')
    server.run("nomad", "job", "run", "-detach", "-", stdin=text)

    def running():
        allocations = api(server, f"/v1/job/{name}/allocations")
        found = [a for a in allocations if a["ClientStatus"] == "running"]
        return len(found) == count and found

    return wait_until(running, what=f"the allocations of {name}")


def task_processes(host):
    shown = host.run("systemctl", "show", "-p", "Id,MainPID", "nomad-*-t-*.service").stdout
    assert "MainPID" in shown
    return sorted(shown.split())


def wipe(host):
    """Returns the machine to the state after the package's installation."""
    shell(host, "systemctl disable --now nomad; systemctl stop nomad.slice")
    shell(host, "cd /etc/nomad.d; rm -rf tls credentials* s*.hcl* zzz* /var/lib/nomad")
