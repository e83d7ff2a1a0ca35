# SPDX-License-Identifier: Apache-2.0
"""Tests batch work on a node whose records are behind the truth. Each start appends to a file."""

import fleet
import pytest
from cluster import wait_until
from conftest import need_binary
from jobs import LIFE, job, task

RECORDS = "/var/lib/nomad/client/allocs"
AT_MOST_ONCE = """
restart {
  attempts = 0
  mode     = "fail"
}
reschedule {
  attempts  = 0
  unlimited = false
}
"""
WORK = "trap 'exit 0' TERM; echo $NOMAD_JOB_NAME >>/tmp/starts; while :; do sleep 0.1; done"
GATE = "until [ -e /tmp/gate ]; do sleep 0.1; done; touch /tmp/passed"
PRESTART = task("before", "raw_exec", GATE, LIFE % ("prestart", "false"))


@pytest.mark.extended
def test_no_work_starts_or_succeeds_by_an_outdated_record(hosts):
    need_binary()
    first, node = hosts(2)
    server = fleet.server(first).start()
    server.wait_leader()
    node.run("mkdir", "-p", RECORDS)
    node.run("mount", "-t", "tmpfs", "-o", "size=1m,mode=700", "tmpfs", RECORDS)
    client = fleet.client(node, [first]).start()
    server.wait_nodes(1)
    for name, more in {"signalled": "", "forgotten": "", "stopped": PRESTART}.items():
        server.run_job(job(name, WORK, kind="batch", in_group=AT_MOST_ONCE + more))
    ids = {name: server.wait_allocs(name)[0]["ID"] for name in ("signalled", "forgotten")}

    def starts():
        return sorted(node.run("cat", "/tmp/starts", check=False).stdout.split())

    wait_until(lambda: starts() == ["forgotten", "signalled"])
    node.run("dd", "if=/dev/zero", f"of={RECORDS}/.filler", "bs=4k", "count=512", check=False)
    server.cli("alloc", "signal", "-s", "TERM", ids["signalled"])
    wait_until(lambda: "was not sent" in server.cli("alloc", "status", ids["signalled"]).stdout)

    client.stop()
    node.run("rm", f"{RECORDS}/.filler", f"{RECORDS}/{ids['forgotten']}")
    node.run("touch", "/tmp/gate")
    wait_until(lambda: node.run("test", "-e", "/tmp/passed", check=False).returncode == 0)
    server.cli("job", "stop", "-detach", "stopped")
    wait_until(lambda: server.allocs("stopped")[0]["DesiredStatus"] == "stop")
    client.start()
    server.wait_allocs("forgotten", "failed")
    server.wait_allocs("stopped", "complete")
    assert not server.allocs("stopped")[0]["TaskStates"]["t"]["StartedAt"]
    assert starts() == ["forgotten", "signalled"]
    assert server.allocs("signalled")[0]["ClientStatus"] == "running"
    wait_until(lambda: not node.units(f"*{ids['forgotten'][:8]}*.service"), what="its old unit")
