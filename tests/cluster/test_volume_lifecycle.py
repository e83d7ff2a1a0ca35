# SPDX-License-Identifier: Apache-2.0
"""Tests the lifecycle of a volume through the CLI, from its specification to its use by jobs."""

import json
import re
import signal

import cluster
import pytest
from cluster import wait_until
from conftest import need_binary
from jobs import CONFIG, NO_RETRY, commands, events, job, purge, ready

SPEC = """
type         = "host"
name         = "%s"
capacity_min = "10MiB"

capability {
  access_mode     = "single-node-single-writer"
  attachment_mode = "file-system"
}
"""
ASKS = """
volume "data" {
  type        = "host"
  source      = "%s"
  sticky      = true
  access_mode = "single-node-single-writer"
}
"""
MOUNTS = """
volume_mount {
  volume      = "data"
  destination = "/data"
}
"""
QUICK = 'update {\n min_healthy_time = "1ms"\n}\n'
WRITES = "echo once >>/data/starts; exec sleep 100000"


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    return ready(cluster.Agent(host, args=[], config=CONFIG).start())


def volume_job(name, source, script=WRITES):
    return job(name, script, in_group=NO_RETRY + ASKS % source, in_task=MOUNTS)


def create(agent, name):
    agent.host.write("/tmp/volume.hcl", SPEC % name)
    said = agent.cli("volume", "create", "/tmp/volume.hcl").stdout
    return re.search(r"with ID ([0-9a-f-]{36})", said)[1]


def blocked(agent, name):
    """Returns the reported reason why a job cannot be placed."""
    return wait_until(
        lambda: re.search(r"(?s)Placement Failure.*", agent.cli("job", "status", name).stdout),
        what=f"the reason why {name} waits",
    )[0]


def restart_without(agent, path):
    agent.kill()
    agent.host.run("systemctl", "stop", "nomad.slice")  # The agent takes this for a reboot.
    agent.host.run("mv", path, "/srv/away")
    ready(agent.start())
    wait_until(lambda: agent.get("/v1/volumes?type=host")[0]["State"] == "unavailable")


def lose_and_return(agent, path):
    """The job "db" waits while the directory of its volume is missing."""
    host = agent.host
    restart_without(agent, path)
    reason = f"{path} is missing"
    assert reason in agent.cli("volume", "status", "data").stdout
    (failed,) = agent.wait_allocs("db", status="failed")
    assert any(reason in event["DisplayMessage"] for event in events(agent, failed))
    assert reason in agent.cli("job", "why", "db", check=False).stdout
    agent.cli("job", "eval", "-detach", "-force-reschedule", "db")
    blocked(agent, "db")
    headline = agent.cli("job", "why", "-t", "{{.Summary}}", "db").stdout
    assert 'host volume "data" is not ready' in headline and reason in headline
    resize = agent.cli("volume", "create", "-id", "data", "/tmp/volume.hcl", check=False)
    assert reason in resize.stderr
    assert host.run("test", "-e", path, check=False).returncode == 1
    host.run("mv", "/srv/away", path)
    agent.send(signal.SIGHUP)  # The agent would also try again within a minute.
    wait_until(lambda: host.read(f"{path}/starts") == "once\n" * 3, what="a start with the data")


def lose_and_replace(agent, path):
    """Follows the manual, and returns the new volume."""
    restart_without(agent, path)
    agent.host.write("/root/data.volume.hcl", SPEC % "data")
    text = volume_job("db", "data").replace(NO_RETRY, NO_RETRY + QUICK)
    agent.host.write("/root/db.nomad.hcl", text)
    agent.host.run("sh", "-ec", "cd /root\n" + commands("volumes.md", "lost"))
    view = json.loads(agent.cli("volume", "status", "-json", "data").stdout)
    wait_until(lambda: agent.host.read(f"{view['HostPath']}/starts") == "once\n", what="a start")
    return view


def test_a_job_waits_for_its_volume_and_keeps_it(agent):
    """The job starts when the volume appears and uses it exclusively. Its replacement finds the
    data, and never gets an empty directory instead."""
    agent.run_job(volume_job("db", "data"))
    assert 'host volume "data" is not there: ' in blocked(agent, "db")
    volume = create(agent, "data")
    (first,) = agent.wait_allocs("db")
    agent.run_job(volume_job("second", "data"))
    assert f'has another writer (allocation {first["ID"][:8]})' in blocked(agent, "second")
    purge(agent, "second")
    status = agent.cli("volume", "status", "data").stdout
    assert volume in status and first["ID"][:8] in status and re.search(r"Used +=", status)
    refused = agent.cli("volume", "delete", "-type", "host", "data", check=False)
    assert refused.returncode == 1 and first["ID"] in refused.stderr
    agent.host.write("/tmp/volume.hcl", (SPEC % "data").replace("10MiB", "20MiB"))
    agent.cli("volume", "create", "-id", volume[:8], "/tmp/volume.hcl")
    agent.cli("alloc", "stop", "-detach", first["ID"])
    (second,) = wait_until(
        lambda: [a for a in agent.wait_allocs("db") if a["ID"] != first["ID"]] or None,
        what="the allocation that takes its place",
    )
    view = json.loads(agent.cli("volume", "status", "-json", "data").stdout)
    path = f"{view['HostPath']}/starts"
    wait_until(lambda: agent.host.read(path) == "once\nonce\n", what="the data of both")
    claims = agent.get("/v1/volumes/claims")
    assert [(c["AllocID"], c["VolumeID"]) for c in claims] == [(second["ID"], volume)]
    lose_and_return(agent, view["HostPath"])
    view = lose_and_replace(agent, view["HostPath"])
    volume = view["ID"]
    purge(agent, "db")
    assert agent.get("/v1/volumes/claims") == []
    wait_until(
        lambda: agent.cli("volume", "delete", "-type", "host", volume, check=False).returncode == 0,
        what="the end of the volume",
    )
    assert agent.host.run("test", "-e", view["HostPath"], check=False).returncode == 1
    assert "No dynamic host volumes" in agent.cli("volume", "status").stderr


def test_a_failed_creation_leaves_no_volume(agent):
    agent.host.write("/tmp/volume.hcl", SPEC % "odd" + 'plugin_id = "none"\n')
    said = agent.cli("volume", "create", "/tmp/volume.hcl", check=False)
    assert said.returncode == 1 and "no node meets constraints" in said.stderr
    agent.host.write("/tmp/volume.hcl", SPEC % "odd" + "parameters {\n size = 1\n}\n")
    said = agent.cli("volume", "create", "/tmp/volume.hcl", check=False)
    assert said.returncode == 1 and "unknown parameter" in said.stderr
    assert agent.get("/v1/volumes?type=host") == []


def test_a_volume_is_free_again_when_its_purged_node_is_back(agent):
    """The node forgets the writer, which the servers count until the node reports its end."""
    create(agent, "left")
    agent.run_job(volume_job("writer", "left"))
    (first,) = agent.wait_allocs("writer")
    agent.put(f"/v1/node/{first['NodeID']}/purge")
    wait_until(
        lambda: [a for a in agent.wait_allocs("writer") if a["ID"] != first["ID"]],
        what="the next writer",
    )
    assert agent.get(f"/v1/allocation/{first['ID']}")["ClientStatus"] == "complete"


@pytest.mark.extended
def test_a_waiting_job_does_not_take_the_room_of_a_service_after_a_restore(agent):
    create(agent, "kept")
    port = 'network {\n port "p" { static = 23456 }\n}\n'
    text = job("owner", WRITES, in_group=QUICK + port + ASKS % "kept", in_task=MOUNTS)
    agent.run_job(text)
    (first,) = agent.wait_allocs("owner")
    agent.run_job(job("rival", in_group=port))
    blocked(agent, "rival")
    agent.cli("operator", "snapshot", "save", "/root/owner.snap")
    agent.run_job(text.replace("once", "twice"))

    def find_successor(known):
        return [a["ID"] for a in agent.wait_allocs("owner") if a["ID"] not in known]

    (second,) = wait_until(lambda: find_successor([first["ID"]]))
    agent.cli("operator", "snapshot", "restore", "/root/owner.snap")
    wait_until(lambda: agent.allocs("rival") or len(agent.allocs("owner")) > 1)
    assert not agent.allocs("rival")
    wait_until(lambda: find_successor([first["ID"], second]))
    purge(agent, "rival", "owner")
