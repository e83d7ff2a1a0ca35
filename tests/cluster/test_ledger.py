# SPDX-License-Identifier: Apache-2.0
"""Tests the results of batch work and the ephemeral disks of services under random faults.

The tasks write a ledger of what they really did, and ledger.py compares it with the servers'
reports. Each round injects every kind of fault in ledger_faults.py once. NOMAD_TEST_SEED chooses
another order, and with NOMAD_TEST_SCALE=10 the test takes half an hour instead of two minutes.
"""

import os

import fleet
import pytest
from conftest import need_binary
from ledger_faults import Faults
from ledger_jobs import DISKS, Job, Workload

pytestmark = pytest.mark.extended

SCALE = int(os.environ.get("NOMAD_TEST_SCALE") or 1)
SEED = os.environ.get("NOMAD_TEST_SEED", "1")
ROUNDS = 4 * SCALE - 2  # A round takes about 50 seconds.
# A silent node is down after about five seconds, or after SILENCE if the leader has changed.
SILENCE = 10
HEARTBEATS = f"""
  {fleet.FREQUENT_HEARTBEATS}
  heartbeat_grace        = "3s"
  failover_heartbeat_ttl = "{SILENCE}s"
"""
RUNS_TASKS = """
client {
  enabled = true
}
plugin "raw_exec" {
  config {
    enabled = true
  }
}
"""


@pytest.fixture
def workload(hosts):
    """Five nodes, three of which are also servers."""
    need_binary()

    def prepare(agent):
        agent.config += RUNS_TASKS

    agents = fleet.start_servers(hosts(5), 3, HEARTBEATS, prepare=prepare)
    agents[0].wait_nodes(5)
    return Workload(agents[:3], agents, SILENCE)


def test_results_are_true_and_disks_are_kept(workload, tmp_path):
    print(f"NOMAD_TEST_SEED={SEED} NOMAD_TEST_SCALE={SCALE}")
    for disk in DISKS:
        workload.submit(Job(disk, "service", count=3, disk=disk))
    workload.wait_serving(*workload.services())
    faults = Faults(workload, SEED)
    with workload.judging(tmp_path):
        for _ in range(ROUNDS):
            faults.run_round()
        # The last update makes each instance show what is on its disk.
        for spec in workload.services():
            workload.update(spec)
        workload.wait_serving(*workload.services())
        workload.wait_work_ended()
