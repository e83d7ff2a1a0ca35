# SPDX-License-Identifier: Apache-2.0
"""Tests per-namespace Unix users, on a machine whose tasks previously shared one user."""

import os
import re

import pytest
from cluster import Agent, wait_until
from conftest import need_binary
from jobs import CONFIG, NO_RETRY, events, ready, restart_hard
from test_exec_driver import exec_job, output

VOLUME = """
client {
  host_volume "data" {
    path   = "/srv/volumes/data"
    create = true
    mode   = "0700"
  }
}
"""
SWITCH = """
client {
  users {
    per_namespace    = true
    dynamic_user_min = %d
    dynamic_user_max = %d
  }
}
"""
NO_CAPS = 'cap_drop = ["all"]\n'
# Each start adds its user to files that nobody else may open.
APPEND = "umask 077; for f in %s; do id -un >>$f && cat $f; done; exec sleep 100000"
DISK = APPEND % "/local/own /alloc/data/shared"
STICKY = "ephemeral_disk {\n sticky = true\n migrate = true\n }"
MOUNTS = {
    "in_group": 'volume "v" {\n type = "host"\n source = "data"\n }',
    "task": 'volume_mount {\n volume = "v"\n destination = "/data"\n }',
}
# The volume is on a tmpfs, which can map owners since Linux 6.3.
MAPS_OWNERS = tuple(int(n) for n in re.findall(r"\d+", os.uname().release)[:2]) >= (6, 3)


def start(agent, name, script, namespace="default", status="running", **more):
    """Submits the job, or a new version of it, and returns the new allocation."""
    path = f"/v1/allocations?namespace={namespace}"
    known = {a["ID"] for a in agent.get(path)}
    agent.run_job(exec_job(name, script, in_job=f'namespace = "{namespace}"', **more))

    def new():
        return [a for a in agent.get(path) if a["ID"] not in known and a["ClientStatus"] == status]

    return wait_until(new, what=f"a {status} allocation of {name}")[0]


def lines(agent, alloc, count):
    wait_until(lambda: output(agent, alloc).count("\n") >= count, what=f"{count} lines")
    return output(agent, alloc).splitlines()


@pytest.fixture(scope="module")
def before(host):
    """The agent after the switch, and an allocation that began before it."""
    need_binary()
    host.run("sh", "-ec", "mkdir /srv/volumes; mount -t tmpfs none /srv/volumes")
    agent = ready(Agent(host, args=[], config=CONFIG + VOLUME).start())
    for name in ("a", "b"):
        agent.put(f"/v1/namespace/{name}", {"Name": name})
    old = start(agent, "sticky", DISK, config=NO_CAPS, in_group=STICKY)
    assert lines(agent, old, 2) == ["nomad-task"] * 2
    assert lines(agent, start(agent, "volume", APPEND % "/data/file", **MOUNTS), 1) == [
        "nomad-task"
    ]
    agent.config += SWITCH % (70000, 70009)
    restart_hard(agent)
    return agent, old


@pytest.fixture
def agent(before):
    return before[0]


def test_a_running_allocation_keeps_its_user_and_its_replacement_gets_the_data(before):
    agent, old = before
    agent.cli("alloc", "restart", old["ID"])
    assert lines(agent, old, 6) == ["nomad-task"] * 6
    new = start(agent, "sticky", DISK + " # changed", config=NO_CAPS, in_group=STICKY)
    assert lines(agent, new, 6) == ["nomad-task", "nomad-task", "nomad-ns-default"] * 2


def test_an_existing_volume_stays_usable(agent):
    script = "stat -c %U /data; echo x >/data/new; " + APPEND % "/data/file"
    alloc = start(agent, "reader", script, "a", config=NO_CAPS if MAPS_OWNERS else "", **MOUNTS)
    seen, on_disk = ("nomad-ns-a", "nomad-task") if MAPS_OWNERS else ("nomad-task", "nomad-ns-a")
    assert lines(agent, alloc, 3) == [seen, "nomad-task", "nomad-ns-a"]
    assert (
        agent.host.run("stat", "-c", "%U:%G", "/srv/volumes/data/new").stdout
        == f"{on_disk}:{on_disk}\n"
    )


def test_namespaces_have_different_users_for_good(agent):
    script = "id -u; stat -L -c %U /secrets /secrets/nomad_token; chown -h nomad-task /secrets;"
    script += " setpriv --reuid=daemon true || echo stays; exec sleep 100000"
    identity = "identity {\n file = true\n }"
    allocs = {ns: start(agent, "who", script, ns, task=identity) for ns in ("a", "b")}
    seen = {ns: lines(agent, alloc, 4) for ns, alloc in allocs.items()}
    for ns, (uid, *rest) in seen.items():
        assert 70000 <= int(uid) <= 70009 and rest == [f"nomad-ns-{ns}"] * 2 + ["stays"]
    assert seen["a"][0] != seen["b"][0]
    restart_hard(agent)
    session = agent.cli("alloc", "exec", "-namespace=b", "-t=false", allocs["b"]["ID"], "id", "-un")
    assert session.stdout == "nomad-ns-b\n"


@pytest.mark.parametrize(
    "user, answer",
    [
        ("nomad-ns-b", "reserved for another namespace"),
        ("nomad-ns-not-yet", "reserved for another namespace"),
        ("the number of b", "reserved for another namespace"),
        ("nomad-task", "client.users.allow_shared_user"),
    ],
)
def test_a_job_cannot_name_the_user_of_others(agent, user, answer):
    name = user.replace(" ", "-")
    if user == "the number of b":
        user = agent.host.run("id", "-u", "nomad-ns-b").stdout.strip()
    alloc = start(
        agent, name, "true", "a", "failed", kind="batch", in_group=NO_RETRY, task=f'user = "{user}"'
    )
    assert any(answer in event["DisplayMessage"] for event in events(agent, alloc))


def test_the_shared_user_can_be_allowed_and_a_full_range_is_reported(agent):
    taken = int(agent.host.run("id", "-u", "nomad-ns-b").stdout)
    agent.config += (
        SWITCH % (taken, taken) + "client {\n users {\n allow_shared_user = true\n }\n}\n"
    )
    restart_hard(agent)
    alloc = start(agent, "shared", "id -un; exec sleep 100000", "a", task='user = "nomad-task"')
    assert lines(agent, alloc, 1) == ["nomad-task"]
    agent.put("/v1/namespace/c", {"Name": "c"})
    alloc = start(agent, "late", "true", "c", "failed", kind="batch", in_group=NO_RETRY)
    (failure,) = events(agent, alloc, "Setup Failure")
    assert 'cannot create the user "nomad-ns-c" (client.users' in failure["DisplayMessage"]


def test_a_disk_moves_to_a_node_where_the_user_has_another_number(hosts):
    need_binary()
    one, two = hosts(2)
    config = CONFIG.replace("127.0.0.1", one.address) + SWITCH % (70000, 70009)
    agent = ready(Agent(one, args=[], config=config).start())
    old = start(agent, "moves", DISK, config=NO_CAPS, in_group=STICKY)
    lines(agent, old, 2)
    client = f'data_dir = "/var/lib/nomad"\nbind_addr = "{two.address}"\n'
    client += f'client {{\n enabled = true\n servers = ["{one.address}"]\n}}\n'
    Agent(two, args=[], config=client + SWITCH % (71000, 71009)).start()
    agent.wait_nodes(2)
    agent.cli("node", "drain", "-enable", "-yes", "-detach", old["NodeID"])

    def moved():
        return [
            a
            for a in agent.allocs("moves")
            if a["ID"] != old["ID"] and a["ClientStatus"] == "running"
        ]

    (new,) = wait_until(moved, what="the replacement")
    assert lines(agent, new, 4) == ["nomad-ns-default"] * 4
