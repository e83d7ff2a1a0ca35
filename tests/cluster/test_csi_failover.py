# SPDX-License-Identifier: Apache-2.0
"""Tests CSI across leader changes, restores and node losses, in a cluster with ACLs.

The hosts h1 to h3 are servers. The node plugin runs on h4 to h6, and controllers on h4 and h5.
"""

from concurrent.futures import ThreadPoolExecutor

import cluster
import csi
import fleet
import pytest
from cluster import wait_until
from conftest import boot, drop, need_binary
from csi import create_volume, plugin_job, user_job, wait_claim, wait_counts, wait_undone
from csi_storage import Storage
from jobs import main_pid
from test_csi import DOWN, UP, calls_for, succeeded
from test_csi_database import HEARTBEATS

ACL = "acl {\n enabled = true\n}"
NODE_NAME = 'constraint {\n attribute = "${node.unique.name}"\n regexp = "%s"\n}'


@pytest.fixture(scope="module")
def storage(tmp_path_factory):
    return Storage(tmp_path_factory.mktemp("storage"))


@pytest.fixture(scope="module")
def agents(storage):
    need_binary()
    binds = csi.host_binds(storage)
    hosts = [boot(f"h{i}", f"{cluster.BRIDGE}=10.99.0.{i}/24", binds) for i in range(1, 7)]
    made = fleet.start_servers(hosts[:3], 3, HEARTBEATS, ACL)
    made += [fleet.client(host, hosts[:3], more=ACL).start() for host in hosts[3:]]
    token = made[0].put("/v1/acl/bootstrap")["SecretID"]
    for agent in made:
        agent.token = token
    made[0].wait_nodes(3)
    made[0].run_job(plugin_job(role="node"))
    made[0].run_job(plugin_job(role="controller", kind="system", in_job=NODE_NAME % "h[45]"))
    yield made
    for host in hosts:
        drop(host)


@pytest.fixture
def server(agents, storage):
    """Returns a server when all plugins are healthy, and checks their calls afterwards."""
    known = len(storage.violations())
    wait_counts(agents[0], "test", 3, 2)
    yield agents[0]
    for method in UP + DOWN:
        storage.heal(method)
    assert storage.violations()[known:] == []


def node_id(server, name):
    return next(node["ID"] for node in server.get("/v1/nodes") if node["Name"] == name)


def run_user(server, name, nodes):
    server.run_job(user_job(name, name, in_job=NODE_NAME % nodes))


def wait_writer(server, storage, name, node):
    """Waits until the volume's only claim is that of a running allocation on the node."""

    def find_writer():
        (claim,) = csi.claims(server, name)
        (alloc,) = [a for a in server.allocs(name) if a["ClientStatus"] == "running"]
        assert (claim["Step"], claim["AllocID"]) == ("mounted", alloc["ID"])
        assert [mount["node"] for mount in storage.mounts(f"vol-{name}")] == [node, node]
        assert storage.attachments(f"vol-{name}") == [node] == [alloc["NodeName"]]
        return alloc

    return wait_until(find_writer, what=f"the writer of {name} on {node}")


def end_users(server, storage, *names):
    for name in names:
        server.cli("job", "stop", "-detach", name)
    for name in names:
        wait_undone(server, storage, name)


def test_the_counts_of_instances_follow_scaling_a_drain_and_a_stop(server):
    distinct = "constraint {\n distinct_hosts = true\n}\n" + NODE_NAME % "h[45]"
    server.run_job(plugin_job("count", "node"))
    server.run_job(plugin_job("count", "controller", in_job=distinct))
    wait_counts(server, "count", 3, 1)
    for command, nodes, controllers in (
        ("job scale -detach count-controller 2", 3, 2),
        (f"node drain -enable -yes {node_id(server, 'h6')}", 2, 2),
        ("job scale -detach count-controller 1", 2, 1),
        (f"node eligibility -enable {node_id(server, 'h6')}", 3, 1),
        ("job stop -detach count-node", 0, 1),
    ):
        server.cli(*command.split())
        wait_counts(server, "count", nodes, controllers)
    server.cli("job", "stop", "-detach", "count-controller")
    wait_until(lambda: server.http("GET", "/v1/plugin/csi/count")[0] == 404)


def test_a_claim_made_during_an_expansion_survives_on_all_servers(server, agents, storage):
    path = csi.volume_path("grown") + "?stale"
    create_volume(server, "grown", RequestedCapacityMin=1024)
    storage.fail("ControllerExpandVolume", hold=True)
    with ThreadPoolExecutor() as pool:
        expansion = pool.submit(create_volume, server, "grown", RequestedCapacityMin=2048)
        csi.wait_held(storage, "grown")
        run_user(server, "grown", "h6")
        (claim,) = wait_until(lambda: csi.claims(server, "grown"))
        server.cli("system", "gc")
        wait_until(lambda: [one.get(path)["Capacity"] for one in agents[:3]] == 3 * [1024])
        storage.heal("ControllerExpandVolume")
        assert expansion.result()["Capacity"] == 2048
    assert wait_writer(server, storage, "grown", "h6")["ID"] == claim["AllocID"]
    wait_until(lambda: "NodeExpandVolume" in succeeded(storage, "grown"))
    wait_until(lambda: all(one.get(path) == server.get(path) for one in agents[1:3]))
    volume = server.get(path)
    assert (volume["Capacity"], list(volume["WriteAllocs"])) == (2048, [claim["AllocID"]])
    end_users(server, storage, "grown")


def test_a_request_passes_over_a_controller_that_cannot_be_reached(server, agents, storage):
    for away, other in (agents[3:5], agents[4:2:-1]):
        away.kill()
        create_volume(server, f"by-{other.host.label}")
        away.start()
        assert storage.calls("CreateVolume")[-1]["node"] == other.host.label
        wait_counts(server, "test", 3, 2)


def test_a_deletion_is_not_repeated_while_a_controller_may_be_working_on_it(server, storage):
    create_volume(server, "stalled")
    storage.fail("DeleteVolume", code="DEADLINE_EXCEEDED", times=1)
    server.cli("volume", "delete", "stalled", check=False)
    storage.fail("Probe", "h4", not_ready=True)
    h4, h5 = (node_id(server, name) for name in ("h4", "h5"))

    def only_h4_is_unhealthy():
        found = server.get("/v1/plugin/csi/test")["Controllers"]
        return (found[h4]["Healthy"], found[h5]["Healthy"]) == (False, True)

    wait_until(only_h4_is_unhealthy)
    refusal = server.cli("volume", "delete", "stalled", check=False).stderr
    storage.heal("Probe", "h4")
    assert "may still be deleting" in refusal
    wait_counts(server, "test", 3, 2)
    server.cli("volume", "delete", "stalled")


def test_a_lost_nodes_volumes_move_after_a_detach_or_a_purge(server, agents, storage):
    """The lost node has one controller, and the other is on an ineligible node."""
    lost, allocs = agents[3], []
    lost_id, controller_id, spare_id = (node_id(server, name) for name in ("h4", "h5", "h6"))
    for node in (controller_id, spare_id):
        server.cli("node", "eligibility", "-disable", node)
    for name in ("detached", "purged"):
        create_volume(server, name, OnNodeLoss="wait")
        server.run_job(user_job(name, name))
        allocs.append(wait_writer(server, storage, name, "h4"))
    server.cli("node", "eligibility", "-enable", spare_id)
    detach = ("volume", "detach", "detached", lost_id)
    assert "volume in use" in server.cli(*detach, check=False).stderr

    lost.kill()
    wait_counts(server, "test", 2, 1)
    for name, release in (
        ("detached", lambda: server.cli(*detach)),
        ("purged", lambda: server.put(f"/v1/node/{lost_id}/purge")),
    ):
        wait_claim(server, name, "waiting", "is down and may still use it")
        wait_claim(server, name, "unmounting")
        assert succeeded(storage, name) == UP
        release()
        wait_writer(server, storage, name, "h6")
        assert succeeded(storage, name) == UP + DOWN[2:] + UP
        moves = [(c["node"], c["request"]["node_id"]) for c in calls_for(storage, name)[3:5]]
        assert moves == [("h5", "h4"), ("h5", "h6")]
    wait_counts(server, "test", 2, 1)

    assert all(main_pid(lost, alloc) for alloc in allocs)
    server.cli("node", "eligibility", "-enable", controller_id)
    lost.start()
    wait_until(lambda: not any(main_pid(lost, alloc) for alloc in allocs), what="the tasks' end")
    wait_until(lambda: "/vol-" not in lost.host.read("/proc/1/mountinfo"), what="the unmounting")
    for name in ("detached", "purged"):
        wait_writer(server, storage, name, "h6")
    end_users(server, storage, "detached", "purged")


@pytest.mark.parametrize("name", ["crashed", pytest.param("cut", marks=pytest.mark.extended)])
def test_an_ineligible_node_that_was_down_unmounts_its_volumes(server, agents, storage, name):
    lost, lost_id = agents[5], node_id(server, "h6")
    leave, come_back = (lost.host.cut, lost.host.heal) if name == "cut" else (lost.kill, lost.start)
    create_volume(server, name, OnNodeLoss="wait")
    run_user(server, name, "h6")
    wait_writer(server, storage, name, "h6")
    server.cli("node", "eligibility", "-disable", lost_id)
    leave()
    wait_claim(server, name, "unmounting", "is down and may still use it")
    if name == "crashed":
        lost.host.run("systemctl", "kill", "-sKILL", "nomad-*-test-node-*.service")
    come_back()
    wait_undone(server, storage, name)
    end_users(server, storage, name)
    server.cli("node", "eligibility", "-enable", lost_id)


def drain(server, name, *flags):
    server.cli("node", "drain", "-enable", "-yes", "-detach", *flags, node_id(server, name))


def show_waits(server, name):
    return server.cli("node", "status", node_id(server, name)).stdout.partition("Drain Waits")[2]


def wait_drained(server, *names):
    """Makes the nodes eligible again once their drains have ended."""
    for node in (node_id(server, name) for name in names):
        wait_until(lambda: not server.get(f"/v1/node/{node}")["DrainStrategy"], what="the drain")
    for name in names:
        server.cli("node", "eligibility", "-enable", node_id(server, name))


@pytest.mark.parametrize("flag", ["-no-deadline", "-force"])
def test_the_last_controllers_wait_for_the_drain_of_another_node(server, storage, flag):
    create_volume(server, "last")
    run_user(server, "last", "h6")
    wait_writer(server, storage, "last", "h6")
    storage.fail("NodeUnstageVolume", message="target is busy")
    for name in ("h6", "h4", "h5"):
        drain(server, name, flag)
    wait_until(lambda: "keeps a controller until node" in show_waits(server, "h5"))
    server.cli("job", "stop", "-detach", "last")
    wait_until(lambda: "target is busy" in show_waits(server, "h6"))
    storage.heal("NodeUnstageVolume")
    wait_undone(server, storage, "last")
    wait_drained(server, "h4", "h5", "h6")


def test_a_service_jobs_controller_waits_for_another_forced_drain(server, storage):
    server.run_job(plugin_job("solo", "node"))
    server.run_job(plugin_job("solo", "controller", in_job=NODE_NAME % "h4"))
    wait_counts(server, "solo", 3, 1)
    create_volume(server, "solo", plugin="solo")
    run_user(server, "solo", "h6")
    wait_writer(server, storage, "solo", "h6")
    storage.fail("NodeUnstageVolume", message="target is busy")
    for name in ("h6", "h4"):
        drain(server, name, "-force")
    wait_until(lambda: "keeps a controller until node" in show_waits(server, "h4"))
    storage.heal("NodeUnstageVolume")
    end_users(server, storage, "solo")
    wait_drained(server, "h4", "h6")
    server.cli("job", "stop", "-detach", "solo-node", "solo-controller")


@pytest.mark.extended
def test_a_plugin_starts_first_if_its_users_have_no_other_node(server, storage):
    server.run_job(plugin_job("lone", kind="service", in_job=NODE_NAME % "h6"))
    csi.wait_plugin(server, "lone")
    server.run_job(plugin_job("lone", kind="service", in_job=NODE_NAME % "h[56]"))
    create_volume(server, "follower", plugin="lone")
    run_user(server, "follower", "h[456]")
    wait_writer(server, storage, "follower", "h6")
    drain(server, "h6", "-no-deadline")
    wait_writer(server, storage, "follower", "h5")
    wait_drained(server, "h6")
    end_users(server, storage, "follower")
    server.cli("job", "stop", "-detach", "lone-monolith")


def test_a_drain_that_ignores_a_system_job_leaves_it_its_plugin(server, storage):
    server.run_job(plugin_job("own", kind="service", in_job=NODE_NAME % "h6"))
    csi.wait_plugin(server, "own")
    server.run_job(plugin_job("own", kind="service"))
    create_volume(server, "ignored", plugin="own")
    server.run_job(user_job("ignored", "ignored", kind="system"))
    wait_writer(server, storage, "ignored", "h6")
    dry_run = ("node", "drain", "-enable", "-dry-run", "-ignore-system", node_id(server, "h6"))
    assert "stays: an ignored system job needs this CSI plugin" in server.cli(*dry_run).stdout
    drain(server, "h6", "-ignore-system")
    wait_drained(server, "h6")
    assert [(a["NodeName"], a["DesiredStatus"]) for a in server.allocs("own-monolith")] == [
        ("h6", "run")
    ]
    end_users(server, storage, "ignored")
    server.cli("job", "stop", "-detach", "own-monolith")


def test_a_new_leader_continues_a_claim_from_each_call(server, agents, storage):
    """Each volume has the name of the call that is in progress when the leader dies."""
    for name in UP + DOWN:
        create_volume(server, name)
        storage.fail(name, hold=True, volume=f"vol-{name}")
        run_user(server, name, "h6")
    for name in DOWN:
        wait_writer(server, storage, name, "h6")
        server.cli("job", "stop", "-detach", name)
    for name in UP + DOWN:
        csi.wait_held(storage, name)
    old = fleet.wait_leader(agents[:3])
    old.kill()
    for name in UP + DOWN:
        storage.heal(name)
    new = fleet.wait_leader([one for one in agents[:3] if one is not old])
    for name in UP:
        wait_writer(new, storage, name, "h6")
    end_users(new, storage, *UP)
    old.start().wait_leader()
    for name in UP + DOWN:
        wait_undone(new, storage, name)
        assert succeeded(storage, name) == UP + DOWN and len(new.allocs(name)) == 1


@pytest.mark.extended
def test_a_restore_from_before_a_move_brings_the_volume_back_with_one_writer(server, storage):
    create_volume(server, "moved")
    run_user(server, "moved", "h5")
    wait_writer(server, storage, "moved", "h5")
    server.cli("operator", "snapshot", "save", "/tmp/before.snap")
    run_user(server, "moved", "h6")
    wait_writer(server, storage, "moved", "h6")
    server.cli("operator", "snapshot", "restore", "/tmp/before.snap")
    wait_writer(server, storage, "moved", "h5")
    end_users(server, storage, "moved")
    calls = calls_for(storage, "moved")
    mounts = [(c["node"], c["method"]) for c in calls if c["method"].startswith("Node")]
    assert mounts == [(node, step) for node in ("h5", "h6", "h5") for step in UP[1:] + DOWN[:2]]
    assert not [call for call in calls if "forced" in call]
