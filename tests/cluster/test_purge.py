# SPDX-License-Identifier: Apache-2.0
"""Tests that purging the package keeps the data of volumes and restores the host's network.

test_firewalls.py covers firewalld, and vm/soak/test_arm64.py the volumes that need real disks.
"""

import deb
import packages
import pytest
from cluster import Agent, wait_until
from jobs import job, ready
from test_firewalls import UFW
from test_host_traffic import PURGE, SETTINGS, gateway, run_bridged  # noqa: F401

STATE = "/var/lib/nomad"
STATIC = [f"{STATE}/db", f"{STATE}/client/it's [a] db", "/etc/nomad.d/data", "/srv/static"]
REGISTERED = f"{STATE}/server/registered"
MOUNTED = f"{STATE}/alloc/disk 1"
VOLUME = """
type = "host"
name = "%s"
%s
capability {
  access_mode     = "single-node-writer"
  attachment_mode = "file-system"
}
"""
NETWORK = f"""
{SETTINGS}
ip -brief link | cut -d' ' -f1
nft --stateless list ruleset
grep nsfs /proc/mounts
"""


def start(host, package, config=""):
    """The settings go into nomad.hcl, which dpkg deletes before it runs the purge script."""
    deb.install(host, package)
    host.run("sed", "-i", "s/enabled = false/enabled = true/", "/etc/nomad.d/nomad.hcl")
    host.run("tee", "-a", "/etc/nomad.d/nomad.hcl", stdin=config)
    host.run("systemctl", "start", "nomad")
    agent = ready(Agent(host))
    agent.run_job(job("app"))
    agent.wait_allocs("app")
    return agent


def create_volume(agent):
    agent.cli("volume", "create", "-", stdin=VOLUME % ("dynamic", 'plugin_id = "mkdir"'))
    (volume,) = agent.get("/v1/volumes?type=host")
    return agent.get(f"/v1/volume/host/{volume['ID']}")["HostPath"]


def register_volume(agent, path):
    where = f'node_id = "{agent.wait_nodes()[0]["ID"]}"\nhost_path = "{path}"'
    agent.cli("volume", "register", "-", stdin=VOLUME % ("registered", where))


def list_files(host):
    argv = ["find", STATE, "/etc/nomad.d", "/srv/static", "/srv/nomad", "!", "-type", "d"]
    return set(host.run(*argv, check=False).stdout.splitlines())


def run_printed_commands(host, output):
    host.run("sh", "-ec", "\n".join(x for x in output.splitlines() if x.startswith("    ")))


def test_volumes_outlive_a_purge_and_a_new_installation_adopts_them(fresh_host, package):
    host = fresh_host
    host.run("mkdir", "-p", *STATIC, REGISTERED, "/srv/disk")
    blocks = "".join(f'host_volume "v{i}" {{ path = "{p}/" }}\n' for i, p in enumerate(STATIC))
    agent = start(host, package, f"client {{\n{blocks}}}\n")
    dynamic = create_volume(agent)
    register_volume(agent, REGISTERED)
    # A bind mount has the device of its parent, so `rm --one-file-system` would enter it.
    host.run("mount", "--mkdir", "--bind", "/srv/disk", MOUNTED)
    host.run("ln", "-s", "/srv/static", f"{STATE}/alloc/link")
    data = {f"{p}/rows" for p in [*STATIC, REGISTERED, MOUNTED, dynamic, f"{STATE}/forgotten"]}
    for path in [*data, "/etc/nomad.d/credentials/key"]:
        host.write(path, "precious")

    output = host.run("apt-get", "purge", "-y", "nomad").stdout
    assert list_files(host) == data
    assert f"kept {STATE}," in output and "deleting /etc/nomad.d/credentials" in output

    agent = start(host, package)
    register_volume(agent, dynamic)
    assert data <= list_files(host)
    host.run("dpkg", "--purge", "nomad")
    run_printed_commands(host, output)
    assert list_files(host) == {"/srv/static/rows"}
    assert host.read("/srv/disk/rows") == "precious"


def test_directories_elsewhere_are_kept_and_named(fresh_host, package):
    host = fresh_host
    config = '{"data_dir": "/srv/nomad/data", "client": {"host_volumes_dir": "/srv/nomad/a b"}}'
    host.write("/etc/nomad.d/site.json", config)
    rows = create_volume(start(host, package, '# data_dir = "/srv"\n')) + "/rows"
    host.write(rows, "precious")
    assert "nomad-secrets" in host.read("/proc/mounts")
    output = host.run("dpkg", "--purge", "nomad").stdout
    assert host.read(rows) == "precious"
    assert "nomad-secrets" not in host.read("/proc/mounts")
    run_printed_commands(host, output)
    assert host.run("ls", "-A", "/srv/nomad").stdout == ""


@pytest.mark.parametrize(
    "has_task, before, between",
    [
        (True, "", ""),
        (True, "", "systemctl kill --signal=KILL nomad-helper"),
        (True, "systemctl mask --now nomad-helper.service", ""),
        (False, "systemctl stop nomad nomad-helper.socket nomad-helper", ""),
    ],
    ids=["running", "helper-killed-after-remove", "helper-masked", "all-stopped"],
)
@pytest.mark.extended
def test_the_network_is_as_before(gateway, has_task, before, between):  # noqa: F811
    packages.unpack(gateway, "ufw")
    gateway.run("sh", "-c", UFW)
    original = gateway.run("sh", "-ec", NETWORK).stdout
    agent = run_bridged(gateway)
    wait_until(lambda: "nomad" in gateway.run("iptables-save").stdout, what="the bridge's rules")
    if not has_task:
        agent.cli("job", "stop", "-detach", "app")
        agent.wait_allocs("app", "complete")
    *remove, purge = PURGE.splitlines()
    done = gateway.run("sh", "-ec", "\n".join([before, *remove, between, purge]))
    assert gateway.run("sh", "-ec", NETWORK).stdout == original
    assert "may remain" not in done.stderr and "kept" not in done.stdout


def test_the_helper_leaves_the_network_of_running_tasks(gateway):  # noqa: F811
    agent = run_bridged(gateway)
    done = gateway.run("/usr/libexec/nomad/nomad-helper", "--uninstall", check=False)
    assert done.returncode == 1 and "tasks are still running" in done.stderr
    gateway.run("nsenter", f"--net={agent.netns}", "ip", "link", "show", "eth0")
