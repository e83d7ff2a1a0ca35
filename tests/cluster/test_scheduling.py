# SPDX-License-Identifier: Apache-2.0
"""Preemption, queues, dependencies and rebalancing, with real tasks and the manual's commands."""

import re
import signal
from concurrent.futures import ThreadPoolExecutor

import fleet
import pytest
from cluster import wait_until
from jobs import NO_RETRY, commands, job

PORT = 'network {\n port "http" {\n static = 18080\n }\n }'

pool = fleet.pool_fixture()


@pytest.fixture
def agents(pool):
    """Returns the server, and the host of the only one of its two clients that is eligible."""
    server, first, _ = pool.fleet(3)
    server.cli("node", "eligibility", "-disable", "h3")
    return server, first.host


def follow(agent, script):
    return "".join(agent.cli(*line.split()[1:]).stdout for line in script.splitlines())


def why(agent, name):
    return " ".join(agent.cli("job", "why", name, check=False).stdout.split())


def test_a_victim_ends_before_its_port_is_used_and_returns_later(agents):
    agent, host = agents
    follow(agent, commands("preemption.md", "enable"))
    script = "trap '' INT; touch /run/trapped; until [ -e /run/may-end ]; do sleep 0.05; done"
    patient = 'kill_timeout = "30s"'
    agent.run_job(job("low", script, in_job="priority = 10", in_group=PORT, in_task=patient))
    (victim,) = agent.wait_allocs("low")
    wait_until(lambda: host.run("test", "-e", "/run/trapped", check=False).returncode == 0)
    high = job("high", in_group=PORT)
    assert victim["ID"][:8] in agent.cli("job", "plan", "-", stdin=high, check=False).stdout

    agent.run_job(high)
    wait_until(lambda: any(victim["ID"][:8] in str(a["TaskStates"]) for a in agent.allocs("high")))
    assert agent.allocs("high")[0]["ClientStatus"] == "pending"
    host.run("touch", "/run/may-end")
    agent.wait_allocs("high")
    assert "preempted" in why(agent, "low")

    host.run("rm", "/run/may-end")
    agent.cli("job", "stop", "-detach", "high")
    wait_until(lambda: {a["ClientStatus"] for a in agent.allocs("low")} == {"complete", "running"})


@pytest.mark.extended
def test_a_small_job_starts_while_a_large_one_waits_for_its_victim(agents):
    agent, host = agents
    follow(agent, commands("preemption.md", "enable"))
    node = agent.get("/v1/node/" + agent.get("/v1/nodes")[0]["ID"])
    large = f'memory = {node["NodeResources"]["Memory"]["MemoryMB"] * 6 // 10}'
    script = "until [ -e /run/slow-ends ]; do sleep 0.05; done"
    slow = job("slow", script, in_job="priority = 5", in_task='shutdown_delay = "1h"')
    agent.run_job(re.sub(r"memory += \d+", large, slow))
    agent.wait_allocs("slow")
    agent.run_job(re.sub(r"memory += \d+", large, job("large")))
    wait_until(lambda: "free its resources" in str(agent.allocs("large")), what="the wait")
    agent.run_job(job("small"))
    agent.wait_allocs("small")
    assert agent.allocs("large")[0]["ClientStatus"] == "pending"
    host.run("touch", "/run/slow-ends")
    agent.wait_allocs("large")
    agent.cli("job", "stop", "-detach", "-yes", "slow", "large", "small")


def test_dispatches_wait_for_a_slot_and_for_each_other(agents):
    agent, host = agents
    script = "until [ -e /run/go ]; do sleep 0.05; done; echo $NOMAD_JOB_ID >>/run/order"
    limit = "parameterized {\n max_parallel = 1\n }"
    agent.run_job(job("queue", script, kind="batch", in_job=limit, in_group=NO_RETRY))

    def dispatch(*flags):
        words = agent.cli("job", "dispatch", "-detach", *flags, "queue").stdout.split()
        return next(word for word in words if word.startswith("queue/"))

    first, plain, urgent = dispatch(), dispatch(), dispatch("-priority", "90")
    last = dispatch("-priority", "99", "-depends-on", plain)
    table = agent.cli("job", "status", "queue").stdout.split("\nQueue\n")[1].splitlines()
    assert [row.split()[:2] for row in table[1:3]] == [["1", urgent], ["2", plain]]
    assert f'waits for job "{plain}"' in why(agent, last)
    after = job("after", kind="batch", in_job=f'depends_on = ["{last}"]')
    assert f"succeeded: {last}." in agent.cli("job", "plan", "-", stdin=after, check=False).stdout
    host.run("touch", "/run/go")
    agent.wait_allocs(last, "complete")
    assert host.read("/run/order").split() == [first, urgent, plain, last]


def test_a_rebalancing_uses_a_new_node_once(agents):
    agent, _ = agents
    healthy = '{\n min_healthy_time = "10ms"\n }\n'
    agent.run_job(job("web", count=4, in_group=f"update {healthy} migrate {healthy}"))
    wait_until(lambda: (agent.get("/v1/job/web/deployment") or {}).get("Status") == "successful")
    agent.cli("node", "eligibility", "-enable", "h3")

    output = follow(agent, commands("rebalancing.md", "rebalance"))
    assert "2 allocations would move." in output
    assert output.count('is healthy on node "h3".') == 2
    wait_until(lambda: agent.cli("job", "rebalance", "web").stdout == "No allocation is moved.\n")
    follow(agent, commands("rebalancing.md", "automatic"))
    config = agent.get("/v1/operator/scheduler/configuration")["SchedulerConfig"]
    assert config["RebalanceOnNodeReturn"]
    # Nomad's programs send the configuration back without the setting that they do not know.
    path = "/v1/operator/scheduler/configuration"
    agent.put(path, {key: value for key, value in config.items() if key != "RebalanceOnNodeReturn"})
    assert agent.get(path)["SchedulerConfig"]["RebalanceOnNodeReturn"]
    agent.cli("operator", "scheduler", "set-config", "-rebalance-on-node-return=false")
    assert "RebalanceOnNodeReturn" not in agent.get(path)["SchedulerConfig"]


def test_a_move_whose_replacement_fails_is_no_success(agents):
    agent, host = agents
    host.run("touch", "/run/works-here")
    rules = f"""{NO_RETRY}
    update {{\n min_healthy_time = "10ms"\n }}
    affinity {{\n attribute = "${{node.unique.name}}"\n value = "h3"\n }}"""
    agent.cli("node", "eligibility", "-disable", "h3")
    agent.run_job(job("one", "test -e /run/works-here && exec sleep 999; sleep 1", in_group=rules))
    wait_until(lambda: (agent.get("/v1/job/one/deployment") or {}).get("Status") == "successful")
    agent.cli("node", "eligibility", "-enable", "h3")
    result = agent.cli("job", "rebalance", "one", check=False)
    assert result.returncode == 2 and 'did not become healthy on node "h3"' in result.stdout


@pytest.mark.extended
def test_a_move_whose_replacement_is_paused_is_no_success(agents):
    agent, _ = agents
    rules = """update {\n min_healthy_time = "10ms"\n }
    migrate {\n start_first = true\n min_healthy_time = "4m"\n }
    affinity {\n attribute = "${node.unique.name}"\n value = "h3"\n }"""
    agent.cli("node", "eligibility", "-disable", "h3")
    agent.run_job(job("two", in_group=rules))
    wait_until(lambda: (agent.get("/v1/job/two/deployment") or {}).get("Status") == "successful")
    agent.cli("node", "eligibility", "-enable", "h3")
    with ThreadPoolExecutor() as pool:
        moving = pool.submit(agent.cli, "job", "rebalance", "two", check=False)
        (new,) = [a for a in agent.wait_allocs("two", count=2) if a["NodeName"] == "h3"]
        agent.cli("alloc", "pause", new["ID"])
        assert moving.result().returncode == 2
    assert agent.wait_allocs("two")[0]["NodeName"] == "h2"


def test_a_wait_for_a_dispatch_outlasts_a_restart_of_the_server(agents):
    agent, _ = agents
    agent.cli("node", "eligibility", "-enable", "h3")
    held = 'constraint {\n attribute = "${meta.open}"\n value = "yes"\n }\n parameterized {}'
    agent.run_job(job("held", "exit 7", kind="batch", in_job=held, in_group=NO_RETRY))
    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(agent.cli, "job", "dispatch", "-wait", "held", check=False)
        wait_until(lambda: "constraint" in why(agent, "held"), what="the blocked run")
        agent.kill(signal.SIGTERM)
        agent.start()
        opening = ("node", "meta", "apply", "-node-id", "h3", "open=yes")
        wait_until(lambda: agent.cli(*opening, check=False).returncode == 0, what="the node")
        assert waiting.result().returncode == 7, waiting.result().stderr


def test_a_victim_keeps_its_sticky_disk_on_a_busy_node(pool):
    limits = "client {\n gc_max_allocs = 1\n gc_disk_usage_threshold = 100\n}"
    agent, client = pool.fleet(2, more=limits)
    follow(agent, commands("preemption.md", "enable"))
    script = "cd $NOMAD_ALLOC_DIR/data; echo run >>runs; cat runs >>/run/seen; exec sleep infinity"
    sticky = PORT + "\n ephemeral_disk { sticky = true }"
    client.host.write("/run/seen", "")
    agent.run_job(job("low", script, in_job="priority = 10", in_group=sticky))
    wait_until(lambda: client.host.read("/run/seen"))
    agent.run_job(job("high", in_group=PORT))
    agent.wait_allocs("high")
    agent.run_job(job("other", "true", kind="batch"))
    (other,) = agent.wait_allocs("other", "complete")
    wait_until(lambda: f"collecting allocation: alloc_id={other['ID']}" in client.host.journal())
    agent.cli("job", "stop", "-detach", "high")
    wait_until(lambda: client.host.read("/run/seen") != "run\n")
    assert client.host.read("/run/seen") == "run\n" * 3
