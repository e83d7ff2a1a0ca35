# SPDX-License-Identifier: Apache-2.0
"""What a client machine tells of itself, and how it keeps its disk in order, as configured."""

import cluster
import pytest
from cluster import wait_until
from conftest import need_binary
from jobs import CONFIG, alloc_path, job, purge, ready

NODE = """
client {
  disk_total_mb = 5000
  gc_max_allocs = 3
  min_dynamic_port = 25000
  max_dynamic_port = 25001
  reserved {
    memory = 100
    cores  = "0"
  }
  host_network "loop" {
    cidr           = "127.0.0.0/8"
    reserved_ports = "22"
  }
  options {
    "fingerprint.denylist" = "signal"
  }
}
"""


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    started = cluster.Agent(host, args=["-config=/etc/nomad-test/node.hcl"], config=CONFIG)
    host.write("/etc/nomad-test/node.hcl", NODE)
    return ready(started.start())


def the_node(agent):
    return agent.get(f"/v1/node/{agent.get('/v1/nodes')[0]['ID']}")


def test_the_node_is_as_the_configuration_says(agent):
    """Reserves, networks and what is not to be looked at."""
    node = the_node(agent)
    assert node["NodeResources"]["Disk"]["DiskMB"] == 5000
    ports = [node["NodeResources"][f"{end}DynamicPort"] for end in ("Min", "Max")]
    assert ports == [25000, 25001]
    cores = int(node["Attributes"]["cpu.numcores"])
    assert node["Attributes"]["cpu.reservablecores"] == str(cores - 1)
    assert "os.signals" not in node["Attributes"]
    networks = {
        a["Alias"]: a
        for network in node["NodeResources"]["NodeNetworks"]
        for a in network["Addresses"] or []
    }
    assert networks["loop"]["Address"] == "127.0.0.1"
    assert networks["loop"]["ReservedPorts"] == "22"
    out = agent.cli("node", "status", "-self", "-stats").stdout
    assert "Host Networks   = loop" in out and "CPU Stats" in out and "Uptime" in out


def test_usage_is_of_now(agent):
    """A busy processor shows, and an unknown node is none."""
    stats = agent.get("/v1/client/stats")
    assert stats["Memory"]["Total"] > stats["Memory"]["Used"] > 0
    assert stats["AllocDirStats"]["Size"] > 0 and len(stats["CPU"]) > 0
    status, _, _ = agent.host.http("GET", f"/v1/client/stats?node_id={'1' * 8}-1111-1111-1111-{'1' * 12}")
    assert status == 404


def test_a_changed_address_is_told(agent):
    """SIGHUP makes the agent look at once."""
    agent.host.run("ip", "address", "add", "127.7.7.7/32", "dev", "lo")
    agent.host.run("systemctl", "kill", "--kill-whom=main", "-s", "HUP", agent.unit)
    wait_until(lambda: "127.7.7.7" in str(the_node(agent)["NodeResources"]), 60, "the new address")
    agent.host.run("ip", "address", "del", "127.7.7.7/32", "dev", "lo")


def there(agent):
    return agent.host.run("ls", f"{agent.data_dir}/alloc").stdout.split()


def test_ended_allocations_make_room(agent):
    """Four have ended, three may stay; what is asked for goes, what runs does not."""
    allocs = []
    for i in range(4):
        agent.run_job(job(f"batch{i}", "exit 0", kind="batch"))
        allocs += agent.wait_allocs(f"batch{i}", status="complete")
    wait_until(lambda: allocs[0]["ID"] not in there(agent), 60, "the oldest to go")
    assert allocs[3]["ID"] in there(agent)
    agent.run_job(job("runs"))
    (runs,) = agent.wait_allocs("runs")
    status, _, text = agent.host.http("GET", f"/v1/client/allocation/{runs['ID']}/gc")
    assert status == 500 and "not eligible for GC" in text
    agent.put("/v1/client/gc")
    wait_until(lambda: there(agent) == [runs["ID"]], 60, "only the running one")
    purge(agent, "runs")


def test_a_sticky_disk_follows_an_update(agent):
    """The replacement of a destructive update finds the data."""
    sticky = "ephemeral_disk {\n sticky = true\n}"
    script = "echo x >>local/n; exec sleep 100000"
    agent.run_job(job("sticky", script, in_group=sticky))
    (old,) = agent.wait_allocs("sticky")
    agent.run_job(job("sticky", script + " # new", in_group=sticky))
    new = wait_until(
        lambda: [a for a in agent.wait_allocs("sticky") if a["ID"] != old["ID"]], 60, "a replacement"
    )[0]
    path = alloc_path(agent, new, "t/local/n")
    wait_until(lambda: agent.host.read(path) == "x\nx\n", 60, "the data of both")
    purge(agent, "sticky")
