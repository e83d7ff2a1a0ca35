# SPDX-License-Identifier: Apache-2.0
"""Jobs that mean harm: names made for shells, paths and unit files, and links to what is not theirs."""

import json
import urllib.parse

import pytest
from cluster import Agent, wait_until
from conftest import need_binary
from jobs import CONFIG, alloc_path, hexid, main_pid, ready, units, wait_evals

NAMES = [
    "50%n%s%%i",
    "$(reboot)`reboot`;reboot&|>*?~{a,b}",
    "'\"",
    "-rf",
    "..-.service",
    "nomad-relay.service",
    "@.ünï-коd-名前",
    "x" * 128,
]
BROKEN = {"a\nb": "control character", "a\x7fb": "control character", "a/b": "slashes", "..": "reserved"}


def spec(name, command="exec sleep 100000", user=""):
    """A job whose ID, group and task have that name."""
    task = {
        "Name": name,
        "Driver": "raw_exec",
        "User": user,
        "Config": {"command": "/bin/sh", "args": ["-c", command]},
        "Resources": {"CPU": 20, "MemoryMB": 16},
    }
    groups = [{"Name": name, "Count": 1, "Tasks": [task]}]
    return {"ID": name.replace(" ", ""), "Type": "service", "Datacenters": ["dc1"], "TaskGroups": groups}


def path_of(job):
    return "/v1/job/" + urllib.parse.quote(job["ID"], safe="")


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    allowed = 'client {\n artifact {\n allowed_paths = ["/etc"]\n }\n}\n'
    return ready(Agent(host, args=[], config=CONFIG + allowed).start())


@pytest.mark.parametrize("name", NAMES)
def test_a_name_is_a_name_and_nothing_else(agent, name):
    """The task runs, is found in every place by its name, and leaves nothing."""
    job = spec(name, "echo $NOMAD_TASK_NAME; exec sleep 100000")
    agent.put("/v1/jobs", {"Job": job})

    def running():
        (alloc,) = agent.get(path_of(job) + "/allocations")
        return alloc if alloc["ClientStatus"] == "running" else None

    alloc = wait_until(running, 60, "the task to run")
    assert alloc["Name"] == f"{job['ID']}.{name}[0]" and list(alloc["TaskStates"]) == [name]
    assert main_pid(agent, alloc) and len(units(agent, alloc)) == 1
    logs = f"/v1/client/fs/logs/{alloc['ID']}?type=stdout&plain=true&task={urllib.parse.quote(name)}"
    wait_until(lambda: agent.host.http("GET", logs)[2] == name + "\n", 60, "its output")
    assert agent.host.http("DELETE", path_of(job) + "?purge=true")[0] == 200
    wait_until(lambda: not agent.host.units(f"nomad-{hexid(alloc)}*"), 60, "no unit")


@pytest.mark.parametrize("driver", ["raw_exec", "exec"])
def test_the_longest_names_run(agent, driver):
    """Of job, group and task, in a script whose letters take three bytes, four times that in a unit's
    name; the unit that brings an artifact has one, too."""
    job = spec(42 * "名", "cat local/hostname; exec sleep 100000")
    group = job["TaskGroups"][0]
    job["ID"], group["Name"] = 85 * "仕", 100 * "組"
    group["Tasks"][0] |= {"Driver": driver, "Artifacts": [{"GetterSource": "file:///etc/hostname"}]}
    agent.put("/v1/jobs", {"Job": job})
    status = lambda: [a["ClientStatus"] for a in agent.get(path_of(job) + "/allocations")]
    wait_until(lambda: status() not in ([], ["pending"]), 60, "an allocation")
    assert status() == ["running"]
    (alloc,) = agent.get(path_of(job) + "/allocations")
    wait_until(lambda: agent.cli("alloc", "logs", alloc["ID"]).stdout, 60, "its output")
    assert agent.host.http("DELETE", path_of(job) + "?purge=true")[0] == 200
    wait_until(lambda: not agent.host.units(f"nomad-{hexid(alloc)}*"), 60, "no unit")


@pytest.mark.parametrize("name", BROKEN, ids=repr)
def test_some_names_are_refused(agent, name):
    status, _, text = agent.host.http("PUT", "/v1/jobs", {"Job": spec(name)})
    assert status == 400 and BROKEN[name] in text


def test_links_of_a_task_lead_the_agent_nowhere(agent):
    """It puts links where the agent and the relay write, read and clean up."""
    agent.host.write("/srv/victim/key", "mine\n")
    agent.host.run("chmod", "0700", "/srv/victim")
    script = """
echo first; cd $NOMAD_ALLOC_DIR; until [ -s logs/links.stdout.0 ]; do sleep 0.05; done
mv logs old && ln -s /srv/victim logs && ln -s /srv/victim/key data/key
ln -s /srv/victim $NOMAD_TASK_DIR/dir; ln /srv/victim/key data/hard; touch data/up
while :; do head -c 100000 /dev/zero; sleep 0.05; done"""
    job = spec("links", script, "nobody")
    job["TaskGroups"][0]["Tasks"][0]["LogConfig"] = {"MaxFiles": 2, "MaxFileSizeMB": 1}
    agent.put("/v1/jobs", {"Job": job})
    (alloc,) = agent.wait_allocs("links")
    shared = alloc_path(agent, alloc, "alloc")
    wait_until(lambda: agent.host.run("ls", f"{shared}/data/up").stdout, 60, "links")
    for path in ("alloc/data/key", "links/local/dir/key", "alloc/logs/key"):
        status, _, text = agent.host.http("GET", f"/v1/client/fs/cat/{alloc['ID']}?path={path}")
        assert status != 200 and "mine" not in json.dumps(text), path
    size = lambda: int(agent.host.run("du", "-sk", shared).stdout.split()[0])
    wait_until(lambda: size() > 1500, 60, "a second file of output")
    assert agent.host.http("DELETE", "/v1/job/links?purge=true")[0] == 200
    status = lambda: agent.get(f"/v1/allocation/{alloc['ID']}")["ClientStatus"]
    wait_until(lambda: status() == "complete", 60, "its end")
    wait_evals(agent, "links")
    agent.cli("system", "gc")
    there = lambda: agent.host.run("test", "-e", shared, check=False).returncode == 0
    wait_until(lambda: not there(), 60, "its directory to go")
    left = agent.host.run("sh", "-c", "ls /srv/victim; cat /srv/victim/key").stdout
    assert left == "key\nmine\n"
