# SPDX-License-Identifier: Apache-2.0
"""Tests that slow CNI plugins, failed teardowns and changed settings do not let one job take the
ports of another or delay it."""

import json
from itertools import count

import pytest
from cluster import Agent, wait_until
from conftest import need_binary
from jobs import CONFIG, NO_RETRY, alloc_path, events, job, purge, ready
from test_network_privileges import restart_with
from test_networks import has_network, network_leftovers

# Records each call. A file named after the job makes ADD wait or DEL fail.
MAPPER = """#!/usr/bin/python3
import json, os, sys, time
command = os.environ["CNI_COMMAND"]
job = dict(pair.split("=") for pair in os.environ["CNI_ARGS"].split(";"))["NOMAD_JOB_ID"]
with open("/run/calls", "a") as calls:
    print(command, job, file=calls)
while command == "ADD" and os.path.exists(f"/run/wait-{job}"):
    time.sleep(0.05)
if command == "ADD":
    print(json.dumps(json.load(sys.stdin)["prevResult"]))
elif os.path.exists(f"/run/fail-{job}"):
    sys.exit(1)
"""
# The sender keeps one socket, so the kernel sees one flow.
SENDER = """
import socket, time
sender = socket.socket(type=socket.SOCK_DGRAM)
while True:
    sender.sendto(b"x", ("127.0.0.1", 7004))
    time.sleep(0.01)
"""
RECEIVER = "import socket; s = socket.socket(type=2); s.bind((str(), 7004)); s.recv(1)"
IPAM = {"type": "host-local", "ranges": [[{"subnet": "10.77.0.0/24"}]]}
PLUGINS = [
    {"type": "bridge", "bridge": "own0", "ipam": IPAM},
    {"type": "mapper", "capabilities": {"portMappings": True}},
]


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    network = {"cniVersion": "1.0.0", "name": "own", "plugins": PLUGINS}
    host.write("/opt/cni/config/own.conflist", json.dumps(network))
    bridge = PLUGINS[0] | {"bridge": "real0", "isGateway": True}
    bridge["ipam"] = IPAM | {"ranges": [[{"subnet": "10.78.0.0/24"}]]}
    network |= {"name": "real", "plugins": [bridge, PLUGINS[1] | {"type": "portmap"}]}
    host.write("/opt/cni/config/real.conflist", json.dumps(network))
    host.write("/opt/cni/bin/mapper", MAPPER, "0755")
    host.write("/run/calls", "")
    started = ready(Agent(host, args=[], config=CONFIG).start())
    wait_until(lambda: has_network(started, "cni/own"), what="the network on the node")
    started.put("/v1/namespace/other", {"Name": "other"})
    return started


def network_job(name, mode, port="", **options):
    network = f'network {{\n mode = "{mode}"\n port "p" {{ {port} }}\n}}\n'
    return job(name, in_group=NO_RETRY + network, **options)


def try_in_other_namespace(agent, name, mode, port="", script="true"):
    """Runs a batch job to its end and returns its allocation."""
    options = {"script": script, "kind": "batch", "in_job": 'namespace = "other"'}
    agent.run_job(network_job(name, mode, port, **options))

    def ended():
        allocs = agent.get(f"/v1/job/{name}/allocations?namespace=other")
        return [a for a in allocs if a["ClientStatus"] in ("complete", "failed")]

    return wait_until(ended, what=f"the end of {name}")[0]


def count_calls(agent, call):
    return agent.host.read("/run/calls").splitlines().count(call)


def addresses(agent):
    names = agent.host.run("ls", "/var/lib/cni/networks/own").stdout.split()
    return [name for name in names if name.startswith("10.")]


@pytest.mark.extended
def test_slow_plugins_run_concurrently_and_delay_nothing_else(agent):
    agent.host.write("/run/wait-slow", "")
    try:
        agent.run_job(network_job("slow", "cni/own", count=6))
        wait_until(lambda: count_calls(agent, "ADD slow") == 6, what="the slow plugins")
        template = 'template {\n data = "{{ 1 }}"\n destination = "local/one"\n}'
        agent.run_job(job("rendered", "true", kind="batch", in_task=template))
        agent.wait_allocs("rendered", "complete")
        for name, mode in ("bridged", "bridge"), ("plugged", "cni/own"):
            assert try_in_other_namespace(agent, name, mode)["ClientStatus"] == "complete"
        assert "did not end in time" not in agent.host.journal()
        agent.cli("job", "stop", "-detach", "slow")
        ended = 'job "slow", group'
        wait_until(lambda: agent.host.journal().count(ended) == 6, what="the tasks' end")
    finally:
        agent.host.run("rm", "/run/wait-slow")
    agent.wait_allocs("slow", "complete", count=6)
    assert count_calls(agent, "ADD slow") == 6
    assert not addresses(agent)
    purge(agent, "slow", "rendered")


@pytest.mark.extended
def test_a_restarted_agent_waits_for_the_plugins_of_its_predecessor(agent):
    agent.host.write("/run/wait-twice", "")
    agent.run_job(network_job("twice", "cni/own"))
    wait_until(lambda: count_calls(agent, "ADD twice"), what="the slow plugin")
    restart_with(agent, CONFIG)
    assert try_in_other_namespace(agent, "beside", "cni/own")["ClientStatus"] == "complete"
    agent.host.run("rm", "/run/wait-twice")
    agent.wait_allocs("twice")
    assert (count_calls(agent, "ADD twice"), count_calls(agent, "DEL twice")) == (1, 0)
    purge(agent, "twice")
    wait_until(lambda: not network_leftovers(agent.host), what="the removal")


def test_a_port_and_address_stay_claimed_until_their_mapping_is_removed(agent):
    agent.run_job(network_job("stuck", "cni/own", "static = 7001"))
    agent.wait_allocs("stuck")
    agent.host.write("/run/fail-stuck", "")
    try:
        agent.cli("job", "stop", "-detach", "stuck")
        agent.wait_allocs("stuck", "complete")
        refused = try_in_other_namespace(agent, "early", "host", "static = 7001")
        assert "port 7001 may still be mapped" in str(refused["TaskStates"])
        assert len(addresses(agent)) == 1
    finally:
        agent.host.run("rm", "/run/fail-stuck")
    wait_until(lambda: not network_leftovers(agent.host), what="the removal")
    assert not addresses(agent)
    tries = (try_in_other_namespace(agent, f"late{i}", "host", "static = 7001") for i in count())
    wait_until(lambda: next(tries)["ClientStatus"] == "complete", what="the port's release")
    purge(agent, "stuck")


def test_a_udp_flow_follows_its_port_from_owner_to_owner(agent):
    agent.host.start_unit("sender", "/usr/bin/python3", "-c", SENDER)
    script = f"timeout 20 /usr/bin/python3 -c '{RECEIVER}'"
    for i, mode in enumerate(("bridge", "bridge", "host", "cni/real", "host", "bridge")):
        alloc = try_in_other_namespace(agent, f"udp{i}", mode, "static = 7004", script)
        assert alloc["ClientStatus"] == "complete", f"owner {i} received nothing"
    agent.host.run("systemctl", "stop", "sender")


@pytest.mark.extended
def test_a_udp_flow_that_began_during_a_firewall_reload_reaches_its_port(agent):
    host = agent.host
    script = f"/usr/bin/python3 -c '{RECEIVER}'"
    agent.run_job(network_job("reloaded", "bridge", "static = 7004", script=script, kind="batch"))
    agent.wait_allocs("reloaded")
    host.run("systemctl", "kill", "--signal=STOP", "nomad-helper")
    host.run("nft", "flush ruleset; table ip own { chain input { ct state invalid drop; }; }")
    host.start_unit("sender", "/usr/bin/python3", "-c", SENDER)
    wait_until(lambda: "dport=7004" in host.run("conntrack", "-L").stdout, what="the flow")
    host.run("systemctl", "kill", "--signal=CONT", "nomad-helper")
    agent.wait_allocs("reloaded", "complete")
    host.run("systemctl", "stop", "sender")
    purge(agent, "reloaded")


@pytest.mark.extended
def test_a_mapping_follows_a_change_of_the_host_networks(agent):
    def maps_in_use():
        def has_port(name):
            return "7002" in agent.host.run("nft", "list", "map", "inet", "nomad", name).stdout

        return list(filter(has_port, ("ports4", "address_ports4")))

    agent.run_job(network_job("moved", "bridge", "static = 7002"))
    agent.wait_allocs("moved")
    local = 'client {\n host_network "local" { cidr = "127.0.0.1/32" }\n'
    restart_with(agent, CONFIG.replace("client {", local))
    wait_until(lambda: maps_in_use() == ["address_ports4"], what="a mapping of one address")
    restart_with(agent, CONFIG)
    agent.cli("job", "stop", "-detach", "moved")
    agent.wait_allocs("moved", "complete")
    assert not maps_in_use()
    purge(agent, "moved")


@pytest.mark.extended
def test_a_new_agent_finishes_the_setup_that_followed_a_reboot(agent):
    agent.run_job(network_job("resumed", "cni/own", count=4))
    allocs = agent.wait_allocs("resumed", count=4)
    agent.stop()
    agent.host.restart()
    for name in "calls", "wait-resumed":
        agent.host.write(f"/run/{name}", "")
    ready(agent.start())
    wait_until(lambda: count_calls(agent, "ADD resumed") == 4, what="the slow plugins")
    restart_with(agent, CONFIG)
    agent.host.run("rm", "/run/wait-resumed")
    wait_until(lambda: all(len(events(agent, a, "Started")) == 2 for a in allocs), what="the tasks")
    assert count_calls(agent, "ADD resumed") == 4
    purge(agent, "resumed")


@pytest.mark.extended
def test_artifacts_in_secrets_are_downloaded_again_after_a_reboot(agent):
    """The artifact on disk is not, so it may have disappeared from its source."""
    files = 'client {\n artifact { allowed_paths = ["/srv/files"] }\n'
    restart_with(agent, CONFIG.replace("client {", files))
    artifacts = ""
    for name, destination in ("disk", "${NOMAD_TASK_DIR}"), ("key", "${NOMAD_SECRETS_DIR}"):
        agent.host.write(f"/srv/files/{name}", f"{name}\n")
        source = f"file:///srv/files/{name}"
        artifacts += f'artifact {{\n source = "{source}"\n destination = "{destination}"\n}}\n'
    agent.run_job(job("fetched", in_group=NO_RETRY, in_task=artifacts))
    (alloc,) = agent.wait_allocs("fetched")
    agent.stop()
    agent.host.run("rm", "/srv/files/disk")
    agent.host.restart()
    ready(agent.start())
    wait_until(lambda: len(events(agent, alloc, "Started")) == 2, what="the task")
    paths = [alloc_path(agent, alloc, path) for path in ("t/local/disk", "t/secrets/key")]
    assert agent.host.run("cat", *paths).stdout == "disk\nkey\n"
    purge(agent, "fetched")


def test_no_task_resumes_after_a_reboot_if_its_allocation_is_refused(agent):
    agent.run_job(network_job("back", "bridge", "static = 7003"))
    (alloc,) = agent.wait_allocs("back")
    agent.stop()
    agent.host.restart()
    agent.config = CONFIG.replace("client {", 'client {\n reserved { reserved_ports = "7003" }\n')
    ready(agent.start())
    agent.wait_allocs("back", "failed")
    assert "port 7003 is reserved" in str(events(agent, alloc, "Setup Failure"))
    assert len(events(agent, alloc, "Started")) == 1
