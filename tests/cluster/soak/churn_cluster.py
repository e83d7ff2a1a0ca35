# SPDX-License-Identifier: Apache-2.0
"""Starts the cluster of test_churn.py, whose agents retain objects for seconds instead of hours."""

from dataclasses import dataclass
from typing import Any

import fleet
from cluster import Agent, Host, wait_until
from installation import BUILD

AGENT = BUILD / "tests/cluster/soak/nomad_short_retention"
SERVER = """
  job_gc_interval             = "1s"
  job_gc_threshold            = "2s"
  eval_gc_threshold           = "2s"
  batch_eval_gc_threshold     = "2s"
  deployment_gc_threshold     = "2s"
  node_gc_threshold           = "2s"
  acl_token_gc_threshold      = "1s"
  root_key_rotation_threshold = "2m"
  event_buffer_size           = 10
  min_heartbeat_ttl           = "1s"
  max_heartbeats_per_second   = 200
  heartbeat_grace             = "5s"
  mass_loss_share             = 0
"""
CLIENT = """
  network_interface = "net0"
  gc_interval       = "1s"
  cpu_total_compute = 20000
"""
COMMON = """
acl {
  enabled                  = true
  token_ttl                = "1s"
  token_min_expiration_ttl = "1s"
}
limits {
  http_max_conns_per_client = 0
  rpc_max_conns_per_client  = 0
}
telemetry {
  publish_allocation_metrics = true
  publish_node_metrics       = true
}
"""
# glibc counts the free blocks in a thread's cache as allocated.
NO_THREAD_CACHE = "Environment=GLIBC_TUNABLES=glibc.malloc.tcache_count=0"


@dataclass(frozen=True)
class Cluster:
    servers: list[Agent]  # The leader is first.
    client: Agent

    @property
    def agents(self) -> list[Agent]:
        return [*self.servers, self.client]


def delete(agent: Agent, path: str) -> bool:
    status, _, body = agent.http("DELETE", path)
    assert status in (200, 204), f"DELETE {path}: {status} {body}"
    return True


def register(agent: Agent, text: str, namespace: str = "default") -> Any:
    job = agent.put("/v1/jobs/parse", {"JobHCL": text, "Canonicalize": True})
    body = {"Job": job | {"Namespace": namespace}, "Submission": {"Source": text, "Format": "hcl2"}}
    return agent.put(f"/v1/jobs?namespace={namespace}", body)


def install_agent(agent: Agent) -> None:
    agent.host.install_package([])
    agent.host.run("cp", str(AGENT), "/usr/bin/nomad")
    agent.properties.append(NO_THREAD_CACHE)


def start_cluster(hosts: list[Host]) -> Cluster:
    """The last host becomes the client, and the others become servers."""
    servers = fleet.start_servers(hosts[:-1], len(hosts) - 1, SERVER, COMMON, install_agent)
    leader = fleet.wait_leader(servers)
    client = fleet.client(hosts[-1], [leader.host], CLIENT, COMMON)
    cluster = Cluster(sorted(servers, key=lambda server: server is not leader), client)
    token = leader.put("/v1/acl/bootstrap")["SecretID"]
    for agent in cluster.agents:
        agent.token = token
    wait_until(lambda: leader.get("/v1/operator/keyring/keys"), what="the first root key")
    install_agent(client)
    client.start()
    leader.wait_nodes()
    return cluster
