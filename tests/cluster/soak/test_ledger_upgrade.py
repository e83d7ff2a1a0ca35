# SPDX-License-Identifier: Apache-2.0
"""Tests that an upgrade neither repeats batch work nor loses an ephemeral disk.

The old commit infers both the results of work and the places of disks from ended allocations. The
tasks write a ledger, which shows whether the upgraded cluster has drawn the same conclusions.
"""

import ledger
import pytest
from jobs import wait_evals
from ledger_jobs import Job, Workload
from test_package_upgrade import ONE_PER_NODE, ORDERS, Cluster, old_package

COMMIT = "358529dc"
FIRST_INDEX_FINISHES = "$([ $NOMAD_ALLOC_INDEX = 0 ] && echo 1 || echo hold)"
CONSTRAINT = 'constraint {\n attribute = "${%s}"\n value = "%s"\n}\n'
NEEDS_CAPACITY = CONSTRAINT % ("meta.capacity", "yes")


def only_on(agent):
    return CONSTRAINT % ("node.unique.name", agent.host.name)


def add_capacity(workload, agent):
    path = f"/v1/client/metadata?node_id={workload.node_id(agent)}"
    workload.request("PUT", path, {"Meta": {"capacity": "yes"}})


def wait_drained(workload, agent):
    workload.wait_until(lambda: not workload.nodes[agent]["Drain"], "the end of the drain")


def count_ends(workload, name):
    """Returns how many of a job's allocations the servers know to be complete."""
    return sum(a["JobID"] == name and a["ClientStatus"] == "complete" for a in workload.allocs)


def strand_disks(workload, agent):
    """Leaves two services without a place to run, and their disks on this drained node."""
    add_capacity(workload, agent)
    stranded = [
        Job("waiting-migrating", "service", disk="migrating", in_job=NEEDS_CAPACITY),
        Job("waiting-sticky", "service", disk="sticky", in_job=only_on(agent)),
    ]
    workload.wait_serving(*map(workload.submit, stranded))
    workload.set_drain(agent, 1)
    wait_drained(workload, agent)
    workload.wait_until(lambda: all(count_ends(workload, s.name) for s in stranded), "their ends")
    return stranded


def start_jobs(workload, sticky_node):
    services = [
        Job("sticky", "service", count=2, disk="sticky", in_job=only_on(sticky_node)),
        Job("migrating", "service", count=2, disk="migrating", in_job=ONE_PER_NODE),
    ]
    workload.wait_serving(*map(workload.submit, services))
    workload.submit(Job("running", count=2, seconds="hold"))
    workload.submit(Job("partly-finished", count=3, seconds=FIRST_INDEX_FINISHES))
    workload.submit(Job("dependent", depends_on=("running", "partly-finished")))
    workload.server.wait_allocs("running", count=2)
    workload.wait_until(lambda: count_ends(workload, "partly-finished"), "a finished index")
    workload.server.wait_allocs("partly-finished", count=2)


def evaluate_jobs(workload):
    workload.observe()
    for name in workload.listed_jobs:
        workload.server.cli("job", "eval", "-detach", name)
        wait_evals(workload.server, name)


def repeated_starts(record):
    """Nothing in this test excuses a second start, even of work that has not finished."""
    for name, instances in ledger.collect_runs(record).items():
        for key, runs in instances.items():
            if len(runs) > 1 or not runs[0].is_finished:
                yield f"{name}[{key}] did not run exactly once: {ledger.list_runs(runs)}"


def use_upgraded_cluster(workload, waiting_migrating, waiting_sticky):
    _, drained, spare = workload.clients
    evaluate_jobs(workload)
    workload.collect_garbage()
    workload.wait_until(lambda: "everywhere" not in workload.listed_jobs, "the collection")
    evaluate_jobs(workload)

    add_capacity(workload, spare)
    workload.wait_serving(waiting_migrating)
    workload.set_drain(drained, None)
    workload.wait_serving(waiting_sticky)
    for spec in workload.services():
        workload.update(spec)
    workload.wait_serving(*workload.services())

    workload.set_drain(spare, 3600)

    def have_moved():
        live = [alloc for s in workload.services() for alloc in workload.live_allocs(s.name)]
        return spare not in map(workload.agent_of, live)

    workload.wait_until(have_moved, "the services' departure from the draining node")
    workload.wait_serving(*workload.services())
    workload.release_work()
    wait_drained(workload, spare)
    workload.wait_work_ended()


@pytest.mark.parametrize("order", ["servers-first", "clients-first"])
def test_no_work_runs_again_and_no_disk_is_lost(hosts, package, order, tmp_path):
    old = old_package(COMMIT)
    cluster = Cluster(hosts(5), is_first_release=False)
    cluster.start(old)
    workload = Workload(cluster.servers, cluster.clients)
    workload.submit(Job("everywhere", "sysbatch"))
    workload.wait_until(lambda: count_ends(workload, "everywhere") == 3, "the sysbatch job's end")
    stranded = strand_disks(workload, cluster.clients[1])
    start_jobs(workload, cluster.clients[0])

    for index in ORDERS[order]:
        cluster.upgrade(cluster.agents[index], package)
        workload.observe()
    with workload.judging(tmp_path, accept_events=False) as problems:
        use_upgraded_cluster(workload, *stranded)
        problems += repeated_starts(workload.read_ledger())
