# SPDX-License-Identifier: Apache-2.0
"""A drain deletes the old copy of a volume, unless both nodes see the same directory."""

import fleet
import pytest
from cluster import BRIDGE, Agent, wait_until
from conftest import boot, drop, need_binary
from jobs import job

CONFIG = """
data_dir  = "/var/lib/nomad"
bind_addr = "%s"

client {
  enabled                = true
  network_interface      = "net0"
  servers                = ["10.77.0.1"]
  host_volume_plugin_dir = "/srv/plugins"
}

plugin "raw_exec" {
  config {
    enabled = true
  }
}
"""
SERVER = "server {\n enabled = true\n bootstrap_expect = 1\n}\n"
PLUGIN = """#!/bin/sh
path=/srv/$DHV_VOLUME_NAME/$DHV_VOLUME_ID
case $1 in
fingerprint) echo '{"version": "1.0.0"}' ;;
create) mkdir -p "$path" && . /srv/hook && printf '{"path": "%s"}' "$path" ;;
delete) rm -rf "$path" ;;
esac
"""


@pytest.fixture(scope="module")
def machines(tmp_path_factory):
    need_binary()
    binds = [f"{tmp_path_factory.mktemp('shared')}:/srv/shared"]
    hosts = [boot(f"nas{i}", f"{BRIDGE}=10.77.0.{i}/24", binds) for i in (1, 2)]
    yield hosts
    for host in hosts:
        drop(host)


@pytest.fixture
def agents(machines):
    """The directories of earlier tests stay, but each is named after its volume's random ID."""
    for host in machines:
        host.write("/srv/plugins/named", PLUGIN, "0755")
        host.write("/srv/hook", "")
    yield [
        Agent(host, args=[], config=CONFIG % host.address + more).start()
        for host, more in zip(machines, (SERVER, ""), strict=True)
    ]
    fleet.wipe(machines)


def node_of(agent):
    (node,) = [n["ID"] for n in agent.get("/v1/nodes") if n["Name"] == agent.host.name]
    return node


def used_volume(agent, name):
    """Creates a volume with one file on the agent's node, and runs a job that uses it."""
    agent.wait_leader()
    agent.wait_nodes(2)
    spec = {"Volume": {"Name": name, "PluginID": "named", "NodeID": node_of(agent)}}
    volume = agent.put("/v1/volume/host/create", spec)["Volume"]
    agent.host.write(f"{volume['HostPath']}/data", name)
    agent.run_job(job(name, in_group=f'volume "v" {{\n type = "host"\n source = "{name}"\n}}'))
    agent.wait_allocs(name)
    return volume


def start_drain(agent):
    agent.cli("node", "drain", "-enable", "-force", "-yes", "-detach", node_of(agent))


def wait_for_no_volumes(agent):
    wait_until(lambda: not agent.get(f"/v1/node/{node_of(agent)}")["HostVolumes"], 60)


def test_a_drain_copies_and_deletes_only_a_directory_that_is_distinct(agents):
    old, new = agents
    shared, local = (used_volume(old, name)["HostPath"] for name in ("shared", "local"))
    old.host.run("ln", f"{shared}/data", f"{shared}/link")
    listing = ("find", shared, "-mindepth", "1", "-printf", "%p %i %s %C@\n")
    before = old.host.run(*listing).stdout
    start_drain(old)
    wait_for_no_volumes(old)
    assert new.host.run(*listing).stdout == before
    assert new.host.read(f"{shared}/data") == "shared"
    assert new.host.run("ls", "-A", local).stdout == "data\n"
    assert new.host.read(f"{local}/data") == "local"
    old.host.run("test", "!", "-e", local)


def test_a_restart_of_the_target_does_not_delete_shared_data(agents):
    old, new = agents
    path = used_volume(old, "shared")["HostPath"]
    new.host.write("/srv/hook", ": >/srv/hook; sleep 600\n")
    start_drain(old)
    wait_until(lambda: new.host.read("/srv/hook") == "")
    new.kill()
    new.start()
    wait_for_no_volumes(old)
    assert new.host.read(f"{path}/data") == "shared"


def test_a_move_leaves_mounts_in_the_target_alone(agents):
    old, new = agents
    volume = used_volume(old, "local")
    path = volume["HostPath"]
    new.host.write("/srv/archive/file", "kept")
    new.host.write("/srv/hook", 'mount --mkdir --bind /srv/archive "$path/sub/archive"\n')
    start_drain(old)
    failure = wait_until(lambda: old.get(f"/v1/volume/host/{volume['ID']}").get("Failure"))
    assert "sub is missing on the old node, but has a mount inside it" in failure
    old.host.run("mkdir", f"{path}/sub")
    wait_for_no_volumes(old)
    assert new.host.read(f"{path}/sub/archive/file") == "kept"
    assert new.host.read(f"{path}/data") == "local"


def test_a_move_does_not_take_a_bare_mount_point_for_the_volume(agents):
    old, new = agents
    volume = used_volume(old, "local")
    path = volume["HostPath"]
    old.host.run("sh", "-c", f"mv {path} {path}.away && mkdir {path}")
    start_drain(old)
    failure = wait_until(lambda: old.get(f"/v1/volume/host/{volume['ID']}").get("Failure"))
    assert "has been replaced by an empty directory" in failure
    old.host.run("mv", "-T", f"{path}.away", path)
    wait_for_no_volumes(old)
    assert new.host.read(f"{path}/data") == "local"


def test_an_update_after_a_restore_makes_no_empty_volume(agents):
    old, _ = agents
    volume = used_volume(old, "local")
    old.cli("operator", "snapshot", "save", "/root/before.snap")
    start_drain(old)
    wait_for_no_volumes(old)
    old.cli("operator", "snapshot", "restore", "/root/before.snap")
    old.host.write("/root/v.hcl", f'type = "host"\nname = "local"\nid = "{volume["ID"]}"\n')
    refused = old.cli("volume", "create", "-detach", "/root/v.hcl", check=False)
    assert "its node has no record of it" in refused.stderr
    old.host.run("test", "!", "-e", volume["HostPath"])
