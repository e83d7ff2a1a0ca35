# SPDX-License-Identifier: Apache-2.0
"""Tests restart slots: all instances get a changed value at once, but restart a few at a time."""

import os
import time

import fleet
import pytest
from cluster import wait_until
from conftest import need_binary
from jobs import events, job, restart_hard
from test_steps import COUNTER, DIE_AT, Mortal

pytestmark = pytest.mark.extended

COUNT, PARALLEL = 50, 5
CLIENT = """
client {
  enabled = true
}

plugin "raw_exec" {
  config {
    enabled = true
  }
}
"""
UPDATE = f"""
update {{
  max_parallel     = {PARALLEL}
  min_healthy_time = "0s"
}}
"""
TEMPLATE = """
template {
  destination = "local/env"
  env         = true
  rolling     = true
  data        = "{{ with nomadVar \\"nomad/jobs/many\\" }}WORD={{ .word }}{{ end }}\\n"
}
"""
SCRIPT = "echo $WORD >>$NOMAD_TASK_DIR/starts; exec sleep 100000"


@pytest.fixture(scope="module")
def agents(module_hosts):
    """A combined server and client, and two more clients. The last supports crash injection."""
    need_binary()
    one, two, three = module_hosts(3)
    patient = 'heartbeat_grace = "10m"'  # for the node whose agent is killed repeatedly
    server = fleet.server(one, patient, more=CLIENT).start()
    server.wait_leader()
    mortal = Mortal(three, config=fleet.client(three, [one]).config)
    agents = [server, fleet.client(two, [one]).start(), mortal.start()]
    server.wait_nodes(3)
    wait_until(lambda: server.get("/v1/operator/keyring/keys"), 60, "a root key")
    return agents


def put(agents, word):
    agents[0].cli("var", "put", "-force", "nomad/jobs/many", f"word={word}")


def read_all(agents, name):
    """Returns the contents of the named file of each task, by allocation directory."""
    found = {}
    for agent in agents:
        script = f"grep -H . {agent.data_dir}/alloc/*/t/local/{name}"
        for line in agent.host.run("sh", "-c", script, check=False).stdout.splitlines():
            path, text = line.split(":", 1)
            found.setdefault(path, []).append(text)
    return found


def wait_all(agents, name, texts, timeout=60):
    """Waits until the files of all tasks have exactly the expected contents."""

    def all_match():
        return list(read_all(agents, name).values()) == [texts] * COUNT

    wait_until(all_match, timeout, f"{texts} in {name} of {COUNT} tasks")


def last_written(agents, name):
    script = f"stat -c %.Y {{}}/alloc/*/t/local/{name}"
    said = [agent.host.run("sh", "-c", script.format(agent.data_dir)).stdout for agent in agents]
    return max(float(moment) for text in said for moment in text.split())


def restart_after(server, alloc, since):
    """Returns the times of a restart's signal and start, or None until both are reported."""
    last = {event["Type"]: event["Time"] for event in events(server, alloc)}
    begun, started = last["Restart Signaled"], last["Started"]
    return (begun, started) if since * 1e9 < begun < started else None


def peak_restarts(agents, since):
    """Returns the peak number of concurrent restarts after `since`, according to task events."""
    times = []
    for alloc in agents[0].wait_allocs("many", count=COUNT):
        begun, started = wait_until(lambda: restart_after(agents[0], alloc, since), what="restart")
        times += [(begun, 1), (started, -1)]
    most = now = 0
    for _, change in sorted(times):
        now += change
        most = max(most, now)
    return most


def test_fifty_tasks_get_a_new_value_at_once_and_restart_in_batches(agents):
    put(agents, "one")
    agents[0].run_job(job("many", SCRIPT, COUNT, memory=10, in_group=UPDATE, in_task=TEMPLATE))
    wait_all(agents, "starts", ["one"])
    agents[0].wait_allocs("many", count=COUNT)
    begun = time.time()
    put(agents, "two")
    wait_all(agents, "env", ["WORD=two"])
    print(f"\n{COUNT} tasks on 3 nodes had it after {last_written(agents, 'env') - begun:.2f} s")
    wait_all(agents, "starts", ["one", "two"], 180)
    print(f"all had restarted after {last_written(agents, 'starts') - begun:.2f} s")
    assert peak_restarts(agents, begun) <= PARALLEL


def test_an_agent_that_dies_at_each_step_neither_loses_nor_doubles_a_restart(agents):
    if not os.access(DIE_AT, os.R_OK):
        pytest.skip("die_at.so is not built")
    mortal = agents[-1]
    mortal.host.write(COUNTER, "1 3\n")
    mortal.kill()
    begun = time.time()
    put(agents, "three")
    restart_hard(agents[0])  # the server, too
    wait_all(agents, "starts", ["one", "two", "three"], 600)
    print(f"\nthe agent has died until step {mortal.step()}")
    mortal.live()
    assert peak_restarts(agents, begun) <= PARALLEL
    assert set(map(tuple, read_all(agents, "starts").values())) == {("one", "two", "three")}
