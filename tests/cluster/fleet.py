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


def server(host, in_server="", more=""):
    values = {"address": host.address, "name": host.label, "in_server": in_server, "more": more}
    return cluster.Agent(host, args=[], config=SERVER % values)


def client(host, servers, in_client="", more=""):
    listed = ", ".join(f'"{one.address}"' for one in servers)
    values = {"address": host.address, "name": host.label, "servers": listed}
    values |= {"in_client": in_client, "more": more}
    return cluster.Agent(host, args=[], config=CLIENT % values)


def start(hosts, **more):
    """A server on the first host, clients on the others; the server's agent first."""
    agents = [server(hosts[0], **more).start()]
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
