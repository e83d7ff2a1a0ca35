# SPDX-License-Identifier: Apache-2.0
"""Agents on several hosts: configurations of servers and clients, and a fleet that is ready."""

import cluster
from cluster import wait_until

SERVER = """
data_dir  = "/var/lib/nomad"
bind_addr = "%(address)s"
name      = "%(name)s"

server {
  enabled = true
  %(in_server)s
}
%(more)s
"""
CLIENT = """
data_dir  = "/var/lib/nomad"
bind_addr = "%(address)s"
name      = "%(name)s"

client {
  enabled = true
  servers = [%(servers)s]
  %(in_client)s
}

plugin "raw_exec" {
  config {
    enabled = true
  }
}
%(more)s
"""
SCHEDULER = "/v1/operator/scheduler/configuration"
# A silent node is down after about 12 seconds instead of 20 or more.
FREQUENT_HEARTBEATS = 'min_heartbeat_ttl = "1s"'


def server(host, in_server="", more=""):
    values = {"address": host.address, "name": host.label, "in_server": in_server, "more": more}
    return cluster.Agent(host, args=[], config=SERVER % values)


def client(host, servers, in_client="", more=""):
    listed = ", ".join(f'"{one.address}"' for one in servers)
    values = {"address": host.address, "name": host.label, "servers": listed}
    values |= {"in_client": in_client, "more": more}
    return cluster.Agent(host, args=[], config=CLIENT % values)


def start(hosts, in_server="", **more):
    """A server on the first host, clients on the others; the server's agent first."""
    agents = [server(hosts[0], in_server, **more).start()]
    agents[0].wait_leader()
    agents += [client(host, hosts[:1], **more).start() for host in hosts[1:]]
    agents[0].wait_nodes(len(hosts) - 1)
    return agents


def start_servers(hosts, count, in_server="", more="", prepare=None):
    """That many servers of one cluster on the first hosts, clients on the others; all are ready.
    prepare: called with each server's agent before it starts."""
    named = ", ".join(f'"{host.address}"' for host in hosts[:count])
    joined = f"""
  bootstrap_expect = {count}
  server_join {{
    retry_join = [{named}]
  }}
  {in_server}"""
    agents = [server(host, joined, more) for host in hosts[:count]]
    for agent in agents:
        if prepare:
            prepare(agent)
        agent.start()
    for agent in agents:
        agent.wait_leader(60)
    agents += [client(host, hosts[:count], more=more).start() for host in hosts[count:]]
    if len(hosts) > count:
        agents[0].wait_nodes(len(hosts) - count)
    return agents


def leader_of(agents):
    """The agent all of these take for the leader; None while they do not agree."""
    seen = {agent.get("/v1/status/leader") for agent in agents}
    address = seen.pop().rsplit(":", 1)[0]
    return None if seen else next((a for a in agents if a.host.address == address), None)


def wait_leader(agents, timeout=60):
    return wait_until(lambda: leader_of(agents), timeout, "a leader for all of them")


# Tests search the journal, so it must not contain the messages of earlier tests.
CLEAR_JOURNAL = "journalctl --sync; journalctl --quiet --rotate --vacuum-size=1"
KILL_TASKS = "systemctl kill --signal=KILL nomad.slice || true"
WIPE = f"""
systemctl kill --signal=KILL nomad.service || true
{KILL_TASKS}
systemctl stop nomad.service nomad.slice || [ $? = 5 ]  # A transient unit may be gone already.
systemctl reset-failed
findmnt -rno TARGET | grep -E '^(/var/lib/nomad/|/run/nomad/secrets)' | tac | xargs -r umount -l
rm -rf /var/lib/nomad
{CLEAR_JOURNAL}
"""


def heal(host):
    """Undoes Host.cut() and removes prohibited routes."""
    link = host.run("ip", "-batch", "-", stdin="route flush type prohibit\nlink show net0\n")
    if "LOWER_UP" not in link.stdout:
        host.heal()


def wipe(hosts):
    """Kills the agents and their tasks, and erases their data directories and the journals."""
    for host in hosts:
        host.run("sh", "-ec", WIPE)
        heal(host)


def delete_all(agent, listing, path):
    """Deletes each listed object at `path`, which is formatted with the object's fields."""

    def is_empty():
        for each in agent.get(listing):
            status, _, body = agent.http("DELETE", path.format(**each))
            assert status < 300, body
        return not agent.get(listing)

    wait_until(is_empty, what=f"an empty {listing}")


def reset(agents, scheduler_config):
    """Leaves a fleet from start() with ready, eligible nodes and no jobs, volumes or variables."""
    leader, *clients = agents
    for agent in agents:
        heal(agent.host)
        if not agent.alive():
            agent.start().wait_leader()
    leader.put(SCHEDULER, scheduler_config)
    delete_all(leader, "/v1/jobs", "/v1/job/{ID}?purge=true&no_shutdown_delay=true")
    for node in leader.wait_nodes(len(clients)):
        path = f"/v1/node/{node['ID']}"
        if node["Drain"]:
            leader.put(f"{path}/drain", {"DrainSpec": None})
        leader.put(f"{path}/eligibility", {"Eligibility": "eligible"})
        # After a restart of the server, a node counts as ready before it has reconnected.
        wait_until(lambda n=node: leader.get(f"/v1/client/stats?node_id={n['ID']}"))
    for agent in clients:
        agent.host.run("sh", "-c", KILL_TASKS)

    def is_collected():
        leader.put("/v1/system/gc")
        return not leader.get("/v1/allocations") and not leader.get("/v1/evaluations")

    wait_until(is_collected, what="the collection of all allocations and evaluations")
    delete_all(leader, "/v1/volumes?type=host", "/v1/volume/host/{ID}/delete")
    delete_all(leader, "/v1/vars", "/v1/var/{Path}")
    for agent in agents:
        agent.host.run("sh", "-ec", CLEAR_JOURNAL)


class Pool:
    """Lends the hosts h1, h2 and so on to the tests of a file, and boots each at its first use.

    A test calls one of fleet(), hosts() and fresh_hosts(), which cleans up after the previous test.
    Files that a test writes outside the data directory stay, so their names must be its own."""

    def __init__(self, boot, drop):
        self.boot, self.drop = boot, drop
        self.booted, self.in_use, self.is_reusable = [], [], True
        self.agents = self.settings = self.scheduler = None

    def fleet(self, count, **settings):
        """Returns agents as start() does. They are the previous test's if the settings match."""
        # If the reset fails, the next test gets new agents.
        previous, self.settings = self.settings, None
        if previous == (count, settings):
            reset(self.agents, self.scheduler)
        else:
            self.agents = start(self.hosts(count), **settings)
            self.scheduler = self.agents[0].get(SCHEDULER)["SchedulerConfig"]
        self.settings = (count, settings)
        return self.agents

    def hosts(self, count):
        """Returns hosts without agents or their data. The package may be installed."""
        self.settings = None
        if not self.is_reusable:
            self.close()
        wipe(self.in_use)
        for i in range(len(self.booted) + 1, count + 1):
            self.booted.append(self.boot(f"h{i}", f"{cluster.BRIDGE}=10.99.0.{i}/24"))
        self.in_use = self.booted[:count]
        return self.booted[:count]

    def fresh_hosts(self, count):
        """Returns hosts that no other test uses, before or afterwards."""
        self.close()
        hosts = self.hosts(count)
        self.is_reusable = False
        return hosts

    def close(self):
        while self.booted:
            self.drop(self.booted.pop())
        self.in_use, self.is_reusable = [], True


def pool_fixture():
    """A test file defines its Pool with `pool = fleet.pool_fixture()`. Such a file cannot use the
    fixtures `hosts` and `module_hosts`, because their hosts have the same names."""
    # Benchmarks import this module too, and conftest would change how they run their agents.
    import conftest
    import pytest

    @pytest.fixture(scope="module")
    def pool():
        conftest.need_binary()
        made = Pool(conftest.boot, conftest.drop)
        yield made
        made.close()

    return pool
