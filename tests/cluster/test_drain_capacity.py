# SPDX-License-Identifier: Apache-2.0
"""Tests that a drain moves a volume and stops its users only if another node has capacity."""

import fleet
import pytest
from cluster import wait_until
from jobs import job
from test_drain import ASKS, QUICK, QUICK_UPDATE, VOLUME, drain, node_of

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
        self.memory = server.get(f"/v1/node/{self.spare}")["NodeResources"]["Memory"]["MemoryMB"]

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

    def run_unmovable(self, name, volume):
        self.server.run_job(
            job(name, in_group="migrate { max_parallel = 0 }" + volume_blocks(volume))
        )
        self.server.wait_allocs(name)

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


@pytest.mark.parametrize("scarce", ["port", "memory"])
def test_the_user_of_a_volume_stays_until_a_node_has_capacity(nodes, scarce):
    needs = {"in_group": PORT} if scarce == "port" else {"memory": nodes.memory * 2 // 3}
    nodes.create_volume(scarce)
    nodes.run(scarce, volume=scarce, **needs)
    nodes.open_spare()
    nodes.run("holder", **needs)
    drain(nodes.server, nodes.two, "-detach")
    nodes.wait_kept()
    nodes.server.cli("job", "stop", "-detach", "holder")
    wait_until(lambda: nodes.nodes(scarce) == ["h3"], what="the move")


@pytest.mark.parametrize("other_volume", ["second", None])
def test_two_services_are_not_stopped_for_the_same_capacity(nodes, other_volume):
    names = [f"one-{other_volume}", f"two-{other_volume}"]
    for name, volume in zip(names, (names[0], other_volume)):
        if volume:
            nodes.create_volume(volume)
        nodes.run(name, volume=volume, memory=nodes.memory * 2 // 5)
    nodes.open_spare()
    nodes.run("holder", memory=nodes.memory * 2 // 5)
    drain(nodes.server, nodes.two, "-detach")
    wait_until(lambda: nodes.nodes(*names) == ["h2", "h3"], what="one move")
    nodes.wait_kept()
    assert nodes.nodes(*names) == ["h2", "h3"]


@pytest.mark.extended
@pytest.mark.parametrize(
    ("name", "rule"),
    [("replica", "distinct_hosts = true"), ("spread", 'distinct_property = "${node.unique.name}"')],
)
def test_a_volume_stays_if_a_distinct_constraint_leaves_its_replica_no_node(nodes, name, rule):
    nodes.open_spare()
    nodes.create_volume(f"{name}[0]")
    nodes.create_volume(f"{name}[1]", nodes.spare)
    apart = f"constraint {{ {rule} }}\n"
    asks = ASKS.replace('"db"', f'"{name}"').replace("type", "per_alloc = true\n type")
    nodes.run(name, in_group=QUICK_UPDATE + apart + asks, count=2)
    said = drain(nodes.server, nodes.two).stdout
    assert f"Stays on the node: volume {name}[0]" in said
    assert "Service is short of instances" in said
    nodes.server.cli("node", "drain", "-disable", "-yes", nodes.first)
    wait_until(lambda: nodes.nodes(name) == ["h2", "h3"], what="the replica's return")


def test_a_service_runs_while_batch_work_holds_its_volume(nodes):
    nodes.create_volume("shared", mode="multi-writer")
    nodes.run("db", volume="shared", mode="multi-writer")
    nodes.run("backup", volume="shared", mode="multi-writer", kind="batch")
    nodes.run("plain")
    nodes.open_spare()
    drain(nodes.server, nodes.two, "-detach")
    wait_until(lambda: nodes.nodes("plain") == ["h3"], what="the move of the other service")
    assert nodes.nodes("db") == ["h2"]
    nodes.server.cli("job", "stop", "-detach", "backup")
    wait_until(lambda: nodes.nodes("db") == ["h3"], what="the move")


def test_services_that_share_a_volume_stay_until_all_fit_elsewhere(nodes):
    nodes.create_volume("both", mode="multi-writer")
    for name in ("app", "worker"):
        nodes.run(name, volume="both", mode="multi-writer", memory=nodes.memory * 2 // 5)
    nodes.open_spare()
    nodes.run("holder", memory=nodes.memory * 2 // 5)
    drain(nodes.server, nodes.two, "-detach")
    wait_until(lambda: len(nodes.server.get("/v1/evaluations?status=blocked")) == 2)
    assert nodes.nodes("app", "worker") == ["h2", "h2"]
    nodes.server.cli("job", "stop", "-detach", "holder")
    wait_until(lambda: nodes.nodes("app", "worker") == ["h3", "h3"], what="the move")


@pytest.mark.extended
def test_a_service_stays_while_another_one_cannot_leave_its_volume(nodes):
    nodes.create_volume("held", mode="multi-writer")
    nodes.run("single", volume="held", mode="multi-writer")
    nodes.run_unmovable("stuck", "held")
    nodes.open_spare()
    drain(nodes.server, nodes.two, "-detach")
    wait_until(lambda: len(nodes.server.get("/v1/evaluations?status=blocked")) == 1)
    assert nodes.nodes("single") == ["h2"]


def test_a_system_job_lets_go_of_a_volume_that_a_service_waits_for(nodes):
    nodes.create_volume("logs", mode="multi-writer")
    nodes.run("writer", volume="logs", mode="multi-writer")
    nodes.run("shipper", volume="logs", mode="multi-writer", kind="system")
    nodes.run("slow", kind="batch")
    nodes.open_spare()
    drain(nodes.server, nodes.two, "-detach")
    wait_until(lambda: nodes.nodes("writer") == ["h3"], what="the move")
    wait_until(lambda: nodes.nodes("shipper") == ["h3"], what="the system job beside its volume")


def test_a_shared_volume_stays_for_the_service_that_cannot_move(nodes):
    pinned = 'constraint {\n attribute = "${node.unique.name}"\n value = "h2"\n}\n'
    nodes.create_volume("common", mode="multi-writer")
    for name, constraint in (("free-a", ""), ("free-b", ""), ("pinned", pinned), ("free-c", "")):
        nodes.run(name, volume="common", mode="multi-writer", in_group=constraint)
    nodes.open_spare()
    plan = drain(nodes.server, nodes.two, "-dry-run", check=False).stdout
    assert "common cannot be placed" in " ".join(plan.split())
    drain(nodes.server, nodes.two, "-detach")
    wait_until(lambda: len(nodes.server.get("/v1/evaluations?status=blocked")) == 4)
    assert nodes.nodes("free-a", "free-b", "pinned", "free-c") == ["h2"] * 4


@pytest.mark.extended
def test_a_volume_stays_beside_a_registered_one(nodes):
    nodes.create_volume("movable")
    nodes.two.host.run("mkdir", "/srv/fixed")
    text = VOLUME.replace('"db"', '"fixed"')
    text = text.replace('plugin_id = "mkdir"', 'host_path = "/srv/fixed"')
    nodes.server.host.write("/tmp/volume.hcl", text % nodes.first)
    nodes.server.cli("volume", "register", "/tmp/volume.hcl")
    nodes.run("two-volumes", volume="movable", in_group=ASKS.replace('"db"', '"fixed"'))
    nodes.open_spare()
    drain(nodes.server, nodes.two, "-detach")
    wait_until(lambda: nodes.server.get("/v1/evaluations?status=blocked"))
    assert nodes.nodes("two-volumes") == ["h2"]


@pytest.mark.extended
def test_a_system_job_on_the_volume_needs_capacity_too(nodes):
    needs = {"volume": "crowded", "mode": "multi-writer", "memory": nodes.memory * 2 // 5}
    nodes.create_volume("crowded", mode="multi-writer")
    nodes.run("main", **needs)
    nodes.run("beside", kind="system", **needs)
    nodes.open_spare()
    nodes.run("holder", memory=needs["memory"])
    drain(nodes.server, nodes.two, "-detach")
    wait_until(lambda: nodes.server.get("/v1/evaluations?status=blocked"))
    assert nodes.nodes("main", "beside") == ["h2", "h2"]


@pytest.mark.extended
def test_the_allocation_of_a_purged_job_needs_no_capacity(nodes):
    needs = {"volume": "again", "memory": nodes.memory * 2 // 3}
    nodes.create_volume("again")
    nodes.run("again", **needs)
    drain(nodes.server, nodes.two, "-force", check=False)
    nodes.server.cli("job", "stop", "-purge", "-detach", "again")
    nodes.server.cli("node", "eligibility", "-enable", nodes.first)
    nodes.run("again", **needs)
    nodes.open_spare()
    assert drain(nodes.server, nodes.two, "-dry-run", check=False).returncode == 0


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


@pytest.mark.extended
def test_a_service_stays_for_one_that_it_shares_no_volume_with_directly(nodes):
    for name in ("left", "right"):
        nodes.create_volume(name, mode="multi-writer")
    nodes.run("near", in_group=volume_blocks("left"))
    nodes.run("middle", in_group=volume_blocks("left", "right"))
    nodes.run_unmovable("far", "right")
    nodes.run("plain")
    nodes.open_spare()
    drain(nodes.server, nodes.two, "-detach")
    wait_until(lambda: nodes.nodes("plain") == ["h3"], what="the move of the other service")
    assert nodes.nodes("near", "middle", "far") == ["h2"] * 3


@pytest.mark.extended
def test_a_volume_stays_beside_one_that_its_constraints_hold(nodes):
    nodes.create_volume("loose", mode="multi-writer")
    text = VOLUME.replace('"db"', '"tied"').replace("single-writer", "multi-writer")
    pinned = 'constraint {\n attribute = "${node.unique.name}"\n value = "h2"\n}\n'
    nodes.server.host.write("/tmp/volume.hcl", text % nodes.first + pinned)
    nodes.server.cli("volume", "create", "/tmp/volume.hcl")
    nodes.run("tied", in_group=volume_blocks("loose", "tied"))
    nodes.open_spare()
    said = drain(nodes.server, nodes.two, "-force", check=False).stdout
    assert "Stays on the node: volume loose" in said
    nodes.server.cli("node", "drain", "-disable", "-yes", nodes.first)
    wait_until(lambda: nodes.nodes("tied") == ["h2"], what="the return of the service")


@pytest.mark.extended
def test_a_forced_drain_moves_only_one_volume_if_only_one_fits(nodes):
    for name in ("big-a", "big-b"):
        nodes.create_volume(name)
        nodes.run(name, volume=name, memory=nodes.memory * 2 // 5)
    nodes.open_spare()
    nodes.run("holder", memory=nodes.memory * 2 // 5)
    plan = drain(nodes.server, nodes.two, "-dry-run", check=False).stdout
    assert plan.count("cannot be placed: for group") == 1
    drain(nodes.server, nodes.two, "-force", check=False)
    nodes.server.cli("node", "drain", "-disable", "-yes", nodes.first)
    wait_until(lambda: nodes.nodes("big-a", "big-b") == ["h2", "h3"], what="both services")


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


@pytest.mark.extended
def test_capacity_is_reserved_for_a_service_that_stopped_for_its_volume(nodes):
    memory = nodes.memory * 2 // 5
    nodes.create_volume("slow", mode="multi-writer")
    nodes.run_lingering("slow", "slow", memory=memory)
    nodes.run("stateless", in_group=QUICK_UPDATE, count=2, memory=memory // 2 + 8)
    nodes.open_spare()
    nodes.run("holder", memory=nodes.memory // 5)
    drain(nodes.server, nodes.two, "-detach")

    def one_is_healthy():
        moved = [a for a in nodes.server.allocs("stateless") if a["NodeName"] == "h3"]
        return any((a.get("DeploymentStatus") or {}).get("Healthy") for a in moved)

    wait_until(one_is_healthy, what="the first move")
    nodes.let_end("slow")
    wait_until(lambda: nodes.nodes("slow") == ["h3"], what="the move of the volume's user")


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
@pytest.mark.parametrize("how", ["-purge", "-yes"])
def test_a_volume_is_not_judged_by_an_earlier_run_of_its_job(nodes, how):
    name = "rerun" + how
    kept, dropped = name + "-kept", name + "-dropped"
    for each in (kept, dropped):
        nodes.create_volume(each, mode="multi-writer")
    for _ in range(3):  # The order of a node's allocations is random.
        nodes.run(name, in_group=volume_blocks(kept, dropped))
        drain(nodes.server, nodes.two, "-force", check=False)
        nodes.server.cli("job", "stop", how, "-detach", name)
        nodes.server.cli("node", "eligibility", "-enable", nodes.first)
    (old,) = [v for v in nodes.server.get("/v1/volumes?type=host") if v["Name"] == dropped]
    nodes.server.cli("volume", "delete", "-type", "host", old["ID"])
    nodes.run(name, in_group=volume_blocks(kept))
    nodes.open_spare()
    drain(nodes.server, nodes.two, "-deadline", "5s", check=False)
    assert nodes.nodes(name) == ["h3"]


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
    said = drain(nodes.server, nodes.two, "-deadline", "5s", check=False).stdout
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
