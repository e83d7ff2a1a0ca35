# SPDX-License-Identifier: Apache-2.0
"""Tests what users see of a drain that moves volumes or lacks capacity. The rules of placement are
tested in tests/unit/server/test_moves.c."""

import fleet
import pytest
from cluster import wait_until
from jobs import job
from test_drain import ASKS, QUICK, VOLUME, drain, node_of

PORT = 'network {\n port "p" { static = 7400 }\n}\n'

pool = fleet.pool_fixture()


def volume_blocks(*volumes):
    return "".join(
        ASKS.replace('"db"', f'"{name}"').replace("single-writer", "multi-writer")
        for name in volumes
    )


class Cluster:
    """Work starts on h2, because h3 is not eligible until open_spare() is called."""

    def __init__(self, server, two, three):
        self.server, self.two, self.three = server, two, three
        self.first, self.spare = (node_of(server, agent)["ID"] for agent in (two, three))

    def open_spare(self):
        self.server.cli("node", "eligibility", "-enable", self.spare)

    def create_volume(self, name, node=None, mode="single-writer"):
        text = VOLUME.replace('"db"', f'"{name}"').replace("single-writer", mode)
        self.server.host.write("/tmp/volume.hcl", text % (node or self.first))
        self.server.cli("volume", "create", "/tmp/volume.hcl")

    def run(self, name, volume=None, in_group="", mode="single-writer", **more):
        asks = ASKS.replace('"db"', f'"{volume}"').replace("single-writer", mode) if volume else ""
        quick = "" if "kind" in more else QUICK
        self.server.run_job(job(name, in_group=in_group + quick + asks, **more))
        return self.server.wait_allocs(name, count=more.get("count", 1))

    def run_lingering(self, name, volume, in_group="", **more):
        """Once it is stopped, its task runs on until let_end() is called."""
        for agent in (self.two, self.three):
            agent.host.run("rm", "-f", f"/tmp/end-{name}")
        linger = f"until [ -e /tmp/end-{name} ]; do sleep 0.1; done; exit"
        script = f"trap '{linger}' INT; while :; do sleep 0.1; done"
        more["in_task"] = 'kill_timeout = "30s"'
        self.run(name, in_group=in_group + volume_blocks(volume), script=script, **more)

    def let_end(self, name):
        for agent in (self.two, self.three):
            agent.host.run("touch", f"/tmp/end-{name}")

    def nodes(self, *names):
        allocs = [a for name in names for a in self.server.allocs(name)]
        wanted = [a for a in allocs if a["DesiredStatus"] == "run"]
        return sorted(a["NodeName"] for a in wanted if a["ClientStatus"] == "running")

    def wait_kept(self, node=None):
        def is_kept():
            status = self.server.cli("node", "status", node or self.first)
            return "is kept on this node" in status.stdout

        wait_until(is_kept, what="an instance that is kept")


@pytest.fixture
def nodes(pool):
    made = Cluster(*pool.fleet(3))
    made.server.cli("node", "eligibility", "-disable", made.spare)
    return made


def test_the_user_of_a_volume_stays_until_a_node_has_capacity(nodes):
    nodes.create_volume("db")
    nodes.run("db", volume="db", in_group=PORT)
    nodes.open_spare()
    nodes.run("holder", in_group=PORT)
    drain(nodes.server, nodes.two, "-detach")
    nodes.wait_kept()
    nodes.server.cli("job", "stop", "-detach", "holder")
    wait_until(lambda: nodes.nodes("db") == ["h3"], what="the move")


def test_a_system_job_lets_go_of_a_volume_that_a_service_waits_for(nodes):
    nodes.create_volume("logs", mode="multi-writer")
    nodes.run("writer", volume="logs", mode="multi-writer")
    nodes.run("shipper", volume="logs", mode="multi-writer", kind="system")
    nodes.run("slow", kind="batch")
    nodes.open_spare()
    drain(nodes.server, nodes.two, "-detach")
    wait_until(lambda: nodes.nodes("writer") == ["h3"], what="the move")
    wait_until(lambda: nodes.nodes("shipper") == ["h3"], what="the system job beside its volume")


def test_instances_that_share_a_volume_run_until_they_may_stop_together(nodes):
    nodes.create_volume("twins", mode="multi-writer")
    nodes.run("twins", volume="twins", mode="multi-writer", count=2)
    nodes.run("plain")
    nodes.open_spare()
    reason = 'instances of group "g" of job "twins" have to stop together'
    assert reason in drain(nodes.server, nodes.two, "-dry-run", check=False).stdout
    drain(nodes.server, nodes.two, "-detach")
    wait_until(lambda: nodes.nodes("plain") == ["h3"], what="the move of the other service")
    assert reason in nodes.server.cli("node", "status", nodes.first).stdout
    assert nodes.nodes("twins") == ["h2", "h2"]
    together = QUICK.replace("migrate {", "migrate {\n max_parallel = 2\n")
    nodes.server.run_job(job("twins", in_group=together + volume_blocks("twins"), count=2))
    wait_until(lambda: nodes.nodes("twins") == ["h3", "h3"], what="the move")


def test_a_volume_that_moves_is_no_reason_for_a_warning(nodes):
    nodes.create_volume("quiet")
    nodes.run("quiet", volume="quiet")
    nodes.open_spare()
    said = drain(nodes.server, nodes.two).stdout
    assert "waiting for capacity" not in said and "cannot move" not in said, said


@pytest.mark.extended
def test_a_monitor_that_starts_while_a_volume_is_awaited_does_not_warn(nodes):
    server, host = nodes.server, nodes.server.host
    nodes.create_volume("awaited", mode="multi-writer")
    nodes.run_lingering("awaited", "awaited")
    nodes.run("finite", kind="batch")
    nodes.open_spare()
    drain(server, nodes.two, "-detach")
    wait_until(lambda: server.get("/v1/evaluations?status=blocked&job=awaited"))
    address = f"-address=http://{host.address}:4646"
    monitor = [server.binary, "node", "drain", address, "-monitor", nodes.first]
    host.start_unit("monitor", *monitor, properties=["StandardOutput=file:/tmp/monitor"])
    wait_until(lambda: "Batch work may finish" in host.read("/tmp/monitor"), what="the first look")
    nodes.let_end("awaited")
    wait_until(lambda: nodes.nodes("awaited") == ["h3"], what="the move")
    assert "waiting for capacity" not in host.read("/tmp/monitor")


def test_volumes_of_one_service_leave_together_or_not_at_all(nodes):
    for name in ("early", "late"):
        nodes.create_volume(name, mode="multi-writer")
    (quick,) = nodes.run("quick", in_group=volume_blocks("early", "late"))
    nodes.run_lingering("lingers", "late")
    nodes.run("plain")
    nodes.open_spare()
    drain(nodes.server, nodes.two, "-detach")
    path = f"/v1/allocation/{quick['ID']}"
    wait_until(lambda: nodes.server.get(path)["ClientStatus"] == "complete")
    wait_until(lambda: nodes.nodes("plain") == ["h3"], what="the move of the other service")
    volumes = [v for v in nodes.server.get("/v1/volumes?type=host") if v["Name"] == "early"]
    assert [v["NodeID"] for v in volumes] == [nodes.first]
    nodes.server.cli("node", "drain", "-disable", "-yes", nodes.first)
    nodes.let_end("lingers")
    wait_until(lambda: nodes.nodes("quick", "lingers") == ["h2", "h2"], what="their return")


@pytest.mark.extended
def test_a_drain_says_why_it_keeps_a_service_whose_volume_has_a_namesake(nodes):
    nodes.create_volume("namesake")
    asks = ASKS.replace('"db"', '"namesake"').replace("type", "sticky = true\n type")
    nodes.run("namesake", in_group=asks)
    drain(nodes.server, nodes.two, "-force", check=False)
    nodes.server.cli("job", "stop", "-purge", "-detach", "namesake")
    nodes.server.cli("node", "eligibility", "-enable", nodes.first)
    nodes.run("namesake", in_group=asks)
    nodes.open_spare()
    nodes.create_volume("namesake", nodes.spare)
    drain(nodes.server, nodes.two, "-detach")
    nodes.wait_kept()


@pytest.mark.extended
def test_a_drain_is_not_blamed_for_a_job_that_has_the_name_of_a_purged_one(nodes):
    nodes.run("reused")
    drain(nodes.server, nodes.two, "-force", check=False)
    nodes.server.cli("job", "stop", "-purge", "-detach", "reused")
    nodes.server.run_job(job("reused"))
    wait_until(lambda: nodes.server.get("/v1/evaluations?status=blocked"))
    assert drain(nodes.server, nodes.two, check=False).returncode == 0


@pytest.mark.extended
def test_a_drain_names_the_batch_work_and_the_disk_that_it_waits_for(nodes):
    nodes.run("report", kind="batch")
    nodes.run("cached", count=2, in_group="ephemeral_disk { migrate = true }\n")
    flags = ("-deadline", "5s", "-allow-downtime")
    said = drain(nodes.server, nodes.two, *flags, check=False).stdout
    assert 'Batch work may finish: job "report" runs here until the deadline' in said
    assert "waits for a replacement to take its ephemeral disk" in said


@pytest.mark.extended
def test_a_drain_says_why_it_keeps_an_instance_whose_replacement_was_drained_too(nodes):
    slow = 'migrate {\n start_first = true\n min_healthy_time = "2m"\n}\n'
    nodes.server.run_job(job("handover", in_group=slow + 'update { min_healthy_time = "1s" }'))
    wait_until(lambda: nodes.server.get("/v1/job/handover")["Stable"], what="the deployment")
    nodes.open_spare()
    drain(nodes.server, nodes.two, "-detach")
    wait_until(lambda: nodes.nodes("handover") == ["h2", "h3"], what="the replacement")
    drain(nodes.server, nodes.three, check=False)
    nodes.wait_kept()
