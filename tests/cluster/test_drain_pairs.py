# SPDX-License-Identifier: Apache-2.0
"""Two drains at a time do not send services or volumes to a node on which they cannot run."""

import fleet
import pytest
from cluster import wait_until
from test_drain import drain, node_of
from test_drain_capacity import PORT, Cluster

pytestmark = pytest.mark.extended
pool = fleet.pool_fixture()


@pytest.fixture
def three(pool):
    """Returns the cluster and the ID of h4. Only h2 is eligible."""
    server, *clients = pool.fleet(4)
    nodes, last = Cluster(server, *clients[:2]), node_of(server, clients[2])["ID"]
    for node in (nodes.spare, last):
        server.cli("node", "eligibility", "-disable", node)
    return nodes, last


def volume_node(nodes, name):
    volumes = nodes.server.get("/v1/volumes?type=host")
    return next(v["NodeID"] for v in volumes if v["Name"] == name and v["State"] == "ready")


def wait_stopping(nodes, name):
    wait_until(lambda: nodes.server.allocs(name)[0]["DesiredStatus"] == "stop", what="the stop")


@pytest.mark.parametrize("other_volume", ["second", None])
def test_two_services_with_one_static_port_are_not_sent_to_one_node(three, other_volume):
    nodes, last = three
    nodes.create_volume("first", mode="multi-writer")
    nodes.run_lingering("first", "first", PORT)
    nodes.open_spare()
    if other_volume:
        nodes.create_volume(other_volume, nodes.spare)
    nodes.run("second", volume=other_volume, in_group=PORT)
    nodes.server.cli("node", "eligibility", "-disable", nodes.spare)
    nodes.server.cli("node", "eligibility", "-enable", last)
    drain(nodes.server, nodes.two, "-detach")
    wait_stopping(nodes, "first")
    drain(nodes.server, nodes.three, "-detach")
    nodes.let_end("first")
    wait_until(lambda: nodes.nodes("first") == ["h4"], what="the first move")
    nodes.wait_kept(nodes.spare)
    assert nodes.nodes("second") == ["h3"]


def test_a_volume_that_has_just_arrived_moves_only_to_a_node_with_capacity(three):
    nodes, last = three
    server, memory = nodes.server, nodes.memory * 2 // 3
    nodes.create_volume("db", mode="multi-writer")
    nodes.run_lingering("db", "db", memory=memory)
    server.cli("node", "eligibility", "-enable", last)
    nodes.run("holder", memory=memory)
    nodes.open_spare()
    drain(server, nodes.two, "-detach")
    wait_stopping(nodes, "db")
    server.cli("operator", "scheduler", "set-config", "-pause-eval-broker=true")
    nodes.let_end("db")
    wait_until(lambda: volume_node(nodes, "db") == nodes.spare, what="the volume's arrival")
    drain(server, nodes.three, "-detach")
    wait_until(lambda: not server.get(f"/v1/node/{nodes.spare}")["Drain"], what="the drain's end")
    assert volume_node(nodes, "db") == nodes.spare
