# SPDX-License-Identifier: Apache-2.0
"""Runs three servers and a client through a simulated week, in which their usage must level off.

A day is a fixed amount of work with new names. It ends when the automatic garbage collection has
removed all of that work, so the agents hold the same objects in every sample.
"""

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

import churn_jobs
import churn_requests
import churn_usage
import fleet
from churn_cluster import Cluster, start_cluster
from churn_jobs import RESIDENT
from cluster import Agent, Host, wait_until

DAYS = 7
READINGS = 3
PEAK_NODES = 150  # No day has as many nodes or node classes.
FLUSH_ENTRIES = 1600  # This spans three of the snapshot intervals in short_retention.py.
# Each row has an operation, how often it runs in a day, and how many of it run at once.
WORK: list[tuple[Callable[[Agent, int], None], int, int]] = [
    (churn_jobs.run_service, 12, 6),
    (churn_jobs.run_periodic, 12, 4),
    (churn_jobs.run_parameterized, 12, 1),
    (churn_jobs.run_on_simulated_node, 120, 4),
    (churn_requests.use_variable, 300, 1),
    (churn_requests.use_token, 300, 1),
    (churn_requests.abandon_streams, 300, 1),
]
# These objects remain at night: the resident service, the client and the management token.
REMAINING = {
    "jobs": 1,
    "allocations": 2,
    "evaluations": 1,
    "deployments": 1,
    "services": 1,
    "vars": 1,
    "nodes": 1,
    "acl/tokens": 1,
}


def start_resident_among_many_nodes(leader: Agent) -> None:
    """The scheduler's arrays keep their largest size, which would otherwise depend on timing."""
    with ExitStack() as nodes:
        for number in range(PEAK_NODES):
            nodes.enter_context(churn_jobs.simulated_node(leader, number))
        leader.wait_nodes(PEAK_NODES + 1)
        churn_jobs.start_resident(leader)


def run_day(cluster: Cluster, day: int) -> None:
    def repeat(operation: Callable[[Agent, int], None], count: int, at_once: int) -> None:
        needs_server = operation is churn_jobs.run_on_simulated_node
        agents = cluster.servers if needs_server else cluster.agents
        numbers = range(day * 1000, day * 1000 + count)
        with ThreadPoolExecutor(at_once) as pool:
            list(pool.map(lambda n: operation(agents[n % len(agents)], n), numbers))

    with ThreadPoolExecutor(len(WORK)) as rows:
        list(rows.map(lambda row: repeat(*row), WORK))


def is_collected(cluster: Cluster) -> bool:
    for kind, count in REMAINING.items():
        objects = cluster.servers[0].get(f"/v1/{kind}?namespace=*")
        assert len(objects) <= count, f"{len(objects)} {kind} remain, such as {objects[-1]}"
    directories = cluster.client.host.run("ls", f"{cluster.client.data_dir}/alloc").stdout.split()
    assert len(directories) == REMAINING["allocations"], directories
    return True


def flush_history(cluster: Cluster) -> None:
    """Makes small changes until they fill the event buffer and both snapshots of each server."""
    leader = cluster.servers[0]
    for number in range(FLUSH_ENTRIES):
        leader.put("/v1/namespace/default", {"Name": "default", "Description": str(number)})
    cluster.client.get("/v1/agent/self")  # Resolving a token evicts the expired ones.


def take_sample(cluster: Cluster) -> churn_usage.Sample:
    """Takes the lowest of several readings, because a health check or a heartbeat may be active."""
    sample: churn_usage.Sample = {}
    roles = ("leader", "follower 1", "follower 2", "client")
    for role, agent in list(zip(roles, cluster.agents)) * READINGS:
        measure = churn_usage.measure_client if role == "client" else churn_usage.measure_agent
        for quantity, value in wait_until(lambda: measure(agent), what="a reading").items():
            sample[role, quantity] = min(value, sample.get((role, quantity), value))
    return sample


def test_resource_usage_levels_off(hosts: Callable[[int], list[Host]]) -> None:
    cluster = start_cluster(hosts(4))
    leader = cluster.servers[0]
    churn_requests.create_policy(leader)
    start_resident_among_many_nodes(leader)
    week = []
    for day in range(1, DAYS + 1):
        run_day(cluster, day)
        wait_until(lambda: is_collected(cluster), what=f"the garbage collection of day {day}")
        flush_history(cluster)
        week.append(take_sample(cluster))
    print(f"\n{churn_usage.format_table(week)}\n")
    leader.wait_allocs(RESIDENT, count=2)
    assert fleet.leader_of(cluster.servers) is leader, "the samples are of different leaders"
    growing = churn_usage.growing_quantities(week)
    assert not growing, f"these keep growing: {growing}"
