# SPDX-License-Identifier: Apache-2.0
"""A drain deletes the old copy of a volume, unless both nodes see the same directory."""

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
create) mkdir -p "$path" && printf '{"path": "%s"}' "$path" ;;
delete) rm -rf "$path" ;;
esac
"""


@pytest.fixture
def agents(tmp_path):
    need_binary()
    binds = [f"{tmp_path}:/srv/shared"]
    hosts = [boot(f"nas{i}", f"{BRIDGE}=10.77.0.{i}/24", binds) for i in (1, 2)]
    for host in hosts:
        host.write("/srv/plugins/named", PLUGIN, "0755")
    yield [
        Agent(host, args=[], config=CONFIG % host.address + more).start()
        for host, more in zip(hosts, (SERVER, ""), strict=True)
    ]
    for host in hosts:
        drop(host)


def test_a_drain_deletes_only_a_copy_that_is_distinct(agents):
    old, new = agents
    old.wait_leader()
    old.wait_nodes(2)
    (node,) = [n["ID"] for n in old.get("/v1/nodes") if n["Name"] == old.host.name]
    paths = {}
    for name in ("shared", "local"):
        spec = {"Volume": {"Name": name, "PluginID": "named", "NodeID": node}}
        paths[name] = old.put("/v1/volume/host/create", spec)["Volume"]["HostPath"]
        old.host.write(f"{paths[name]}/data", name)
        old.run_job(job(name, in_group=f'volume "v" {{\n type = "host"\n source = "{name}"\n}}'))
        old.wait_allocs(name)
    old.cli("node", "drain", "-enable", "-force", "-yes", node)
    wait_until(lambda: not old.get(f"/v1/node/{node}")["HostVolumes"])
    for name, path in paths.items():
        assert new.host.read(f"{path}/data") == name
    old.host.run("test", "!", "-e", paths["local"])
