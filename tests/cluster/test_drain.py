# SPDX-License-Identifier: Apache-2.0
"""Nodes are emptied for maintenance: nomad node drain."""

import re

import fleet
import pytest
from cluster import wait_until
from jobs import job

QUICK = 'migrate {\n min_healthy_time = "1s"\n }'
QUICK_UPDATE = 'update { min_healthy_time = "1s" }\n'
STUBBORN = "(trap '' TERM INT; exec sleep 77777) & exec sleep 100000"

pool = fleet.pool_fixture()


@pytest.fixture
def agents(pool):
    return pool.fleet(3)


def node_of(server, agent):
    return next(n for n in server.get("/v1/nodes") if n["Name"] == agent.host.label)


def drain(server, agent, *flags, check=True):
    node = node_of(server, agent)["ID"]
    return server.cli("node", "drain", "-enable", "-yes", *flags, node, check=check)


def work_on(agent):
    """What systemd knows of allocations there, and processes that tasks have started."""
    units = [u for u in agent.host.units("nomad-*") if "-t-" in u or u.endswith(".slice")]
    return units, agent.host.run("pgrep", "-x", "sleep", check=False).stdout.split()


def test_a_drained_node_is_empty_when_the_command_returns(agents):
    """Services move, system jobs stop last; not even a child that ignores its signals is left when
    the drain is said to be complete."""
    server, two, three = agents
    server.run_job(job("web", STUBBORN, count=4, in_group=QUICK_UPDATE + QUICK), "web")
    server.run_job(job("everywhere", kind="system"), "everywhere")
    server.wait_allocs("web", count=4)
    server.wait_allocs("everywhere", count=2)
    said = drain(server, two).stdout
    assert work_on(two) == ([], [])
    assert "Drain complete for node" in said.splitlines()[-1]
    found = [a for a in server.allocs("web") if a["DesiredStatus"] == "run"]
    assert [a["NodeName"] for a in found] == ["h3"] * 4
    moved = [a for a in server.allocs("web") if a["NodeName"] == "h2"]
    assert all(re.search(rf"Move of {re.escape(a['Name'])}: .* node h3", said) for a in moved)
    last = next(a for a in server.allocs("everywhere") if a["NodeName"] == "h2")
    assert all(said.index(f'{a["ID"]}" status') < said.index(last["ID"]) for a in moved)
    node = node_of(server, two)
    assert (node["Drain"], node["SchedulingEligibility"]) == (False, "ineligible")
    server.cli("node", "drain", "-disable", "-yes", node["ID"])
    server.wait_allocs("everywhere", count=2)


def test_batch_work_has_until_the_deadline_and_is_not_replaced(agents):
    server, two, three = agents
    server.cli("node", "eligibility", "-disable", node_of(server, three)["ID"])
    server.run_job(job("short", "until [ -e /run/go ]; do sleep 0.1; done", kind="batch"), "short")
    server.run_job(job("long", kind="batch"), "long")
    server.run_job(job("everywhere", kind="system"), "everywhere")
    for name in ("short", "long", "everywhere"):
        server.wait_allocs(name)
    server.cli("node", "eligibility", "-enable", node_of(server, three)["ID"])
    drain(server, two, "-deadline", "10s", "-ignore-system", "-detach")
    two.host.run("touch", "/run/go")
    wait_until(lambda: not node_of(server, two)["Drain"], 60, "the end of the drain")
    assert [a["ClientStatus"] for a in server.allocs("short")] == ["complete"]
    assert server.allocs("short")[0]["DesiredStatus"] == "run"  # it was left to finish
    units, _ = work_on(two)
    assert len([u for u in units if "-t-" in u]) == 1  # the system job's
    server.cli("node", "drain", "-disable", "-yes", node_of(server, two)["ID"])
    server.cli("job", "eval", "long")
    assert [a["DesiredStatus"] for a in server.allocs("long")] == ["stop"]
    server.run_job(job("long", "exit 0", kind="batch"), "long")  # another version is other work
    wait_until(lambda: len(server.allocs("long")) == 2, what="the changed job's work")


VOLUME = """
type      = "host"
name      = "db"
plugin_id = "mkdir"
node_id   = "%s"

capability {
  access_mode     = "single-node-single-writer"
  attachment_mode = "file-system"
}
"""
ASKS = """
volume "db" {
  type            = "host"
  source          = "db"
  access_mode     = "single-node-single-writer"
  attachment_mode = "file-system"
}
"""
MOUNTS = 'volume_mount {\n volume = "db"\n destination = "local/db"\n}'
WRITES = (
    "cat x y && exec sleep 100000; "
    "head -c 100000000 /dev/urandom > big; sha256sum big | tee x; echo here > y; exec sleep 100000"
)


def test_data_are_elsewhere_before_a_node_is_drained(agents):
    """What an allocation has written, and volumes that nomad made: whoever pulls the plug once the
    drain is complete loses nothing. At first the nodes do not reach each other, which is said, and
    a replacement is stopped before it has its data."""
    server, two, three = agents
    nodes = {agent.host.label: node_of(server, agent)["ID"] for agent in (two, three)}
    server.cli("node", "eligibility", "-disable", nodes["h3"])
    server.host.write("/tmp/db.hcl", VOLUME % nodes["h2"])
    server.cli("volume", "create", "/tmp/db.hcl")
    disk = f"{QUICK}\nephemeral_disk {{\n  migrate = true\n}}"
    server.run_job(job("keeps", f"cd $NOMAD_ALLOC_DIR/data; {WRITES}", in_group=disk), "keeps")
    text = job("db", f"cd local/db; {WRITES}", in_group=QUICK + ASKS, in_task=MOUNTS)
    server.run_job(text, "db")
    said = {}
    for name in ("keeps", "db"):
        alloc = server.wait_allocs(name)[0]["ID"]
        said[name] = wait_until(lambda a=alloc: server.cli("alloc", "logs", a).stdout, what=name)
    three.host.run("ip", "route", "add", "prohibit", two.host.address)
    server.cli("node", "eligibility", "-enable", nodes["h3"])
    drain(server, two, "-detach")
    # The wording depends on the version of libcurl.
    why = re.compile(re.escape(two.host.address) + r":4646: Could(n't| not) connect to server")
    wait_until(lambda: why.search(server.cli("volume", "status", "db").stdout), what="why it stays")

    def heir():
        return next((a["ID"] for a in server.allocs("keeps") if a["NodeName"] == "h3"), None)

    early = wait_until(heir, what="who is to have the data")
    wait_until(lambda: why.search(server.cli("alloc", "status", early).stdout), what="why it waits")
    moves = server.get(f"/v1/node/{nodes['h2']}/moves")
    moves = [m for m in moves if m["Step"] not in ("done", "abandoned")]
    assert [(m["Step"], m["TargetNodeName"]) for m in moves] == [("copying", "h3")] * 2
    assert [m["Volumes"][0]["Name"] for m in server.get("/v1/job/db/moves")] == ["db"]
    assert re.search(r'"db" +drain +copying +h3', server.cli("node", "status", nodes["h2"]).stdout)
    assert why.search(server.cli("node", "why", nodes["h2"], check=False).stdout)
    server.cli("alloc", "stop", "-detach", early)
    three.host.run("ip", "route", "del", "prohibit", two.host.address)
    assert "Drain complete" in server.cli("node", "drain", "-monitor", nodes["h2"]).stdout
    sent = server.get(f"/v1/client/transfers?node_id={nodes['h2']}")
    megabytes = {t["ID"]: (t["BytesSent"] // 10**6, t["BytesTotal"] // 10**6) for t in sent}
    assert [megabytes[m["ID"]] for m in moves] == [(100, 100)] * 2
    assert all(t["UpdatedAt"] > moves[0]["StepTime"] and not t["Stalled"] for t in sent)
    two.host.cut()
    for name, before in said.items():

        def goes_on(name=name, before=before):
            alloc = next(a for a in server.wait_allocs(name) if a["DesiredStatus"] == "run")
            return server.cli("alloc", "logs", alloc["ID"]).stdout == before + "here\n"

        wait_until(goes_on, what=f"the data of {name}")
    (volume,) = server.get("/v1/volumes?type=host")
    path = f"/var/lib/nomad/host_volumes/{volume['ID']}"
    data = three.host.run("env", "-C", path, "sha256sum", "big")
    assert data.stdout == said["db"]


ENDS_SLOWLY = "trap 'sleep 3; exit 0' TERM INT; echo up; while :; do sleep 0.1; done"
PERIODIC = 'periodic {\n crons = ["@yearly"]\n}'


def test_a_drain_does_what_its_dry_run_has_shown(agents):
    """The replacement of a single writer starts only after the old allocation has ended, and the
    volume of a periodic job moves between two runs."""
    server, two, three = agents
    spare = node_of(server, three)["ID"]
    server.cli("node", "eligibility", "-disable", spare)
    server.host.write("/tmp/db.hcl", VOLUME % node_of(server, two)["ID"])
    server.cli("volume", "create", "/tmp/db.hcl")
    server.run_job(job("backup", kind="batch", in_job=PERIODIC, in_group=ASKS, in_task=MOUNTS))
    server.run_job(job("writer", ENDS_SLOWLY, in_group=QUICK, in_task='kill_timeout = "20s"'))
    first = server.wait_allocs("writer")[0]["ID"]
    wait_until(lambda: server.cli("alloc", "logs", first).stdout, what="its signal handler")
    server.cli("node", "eligibility", "-enable", spare)

    planned = drain(server, two, "-dry-run").stdout
    assert re.search(r"writer\.g\[0\] +moves to h3", planned)
    assert re.search(r" db +moves to h3", planned)
    assert node_of(server, two)["SchedulingEligibility"] == "eligible"

    drain(server, two)
    tasks = {a["NodeName"]: a["TaskStates"]["t"] for a in server.allocs("writer")}
    assert tasks["h3"]["State"] == "running"
    times = {node: {e["Type"]: e["Time"] for e in t["Events"]} for node, t in tasks.items()}
    assert times["h3"]["Started"] > times["h2"]["Terminated"]
    assert f"Waiting for previous allocation {first[:8]} on node h2" in str(tasks["h3"])
    assert [v["NodeID"] for v in server.get("/v1/volumes?type=host")] == [spare]


# The error comes at once for the volume, and after several parts for the ephemeral disk.
TOO_DEEP = (
    "head -c %d /dev/urandom > a; n=$(printf %%0200d 0 | tr 0 z); "
    "mkdir -p $(for i in $(seq 30); do printf $n/; done); echo made; exec sleep 100000"
)


@pytest.mark.extended
def test_a_move_fails_with_the_reason_of_the_node_that_sends(agents):
    server, two, three = agents
    spare = node_of(server, three)["ID"]
    server.cli("node", "eligibility", "-disable", spare)
    server.host.write("/tmp/db.hcl", VOLUME % node_of(server, two)["ID"])
    server.cli("volume", "create", "/tmp/db.hcl")
    disk = f"{QUICK}\nephemeral_disk {{ migrate = true }}"
    server.run_job(job("keeps", f"cd $NOMAD_ALLOC_DIR/data; {TOO_DEEP % 3000000}", in_group=disk))
    server.run_job(job("db", f"cd local/db; {TOO_DEEP % 1}", in_group=QUICK + ASKS, in_task=MOUNTS))
    for name in ("keeps", "db"):
        alloc = server.wait_allocs(name)[0]["ID"]
        wait_until(lambda a=alloc: server.cli("alloc", "logs", a).stdout, what=name)
    server.cli("node", "eligibility", "-enable", spare)
    drain(server, two, "-detach")
    why = "File name too long"
    wait_until(lambda: why in server.cli("volume", "status", "db").stdout, what="the volume error")
    wait_until(lambda: why in str(server.allocs("keeps")), what="the allocation's event")


RUNS = "cd $NOMAD_ALLOC_DIR/data; echo run >> runs; cat runs; exec sleep 100000"
ON_NODE = """
ephemeral_disk { migrate = true }
constraint {
  attribute = "${node.unique.name}"
  value     = "%s"
}
"""


def output_on(server, node):
    (alloc,) = [a for a in server.allocs("keeps") if a["NodeName"] == node]
    return server.cli("alloc", "logs", alloc["ID"]).stdout


def test_the_disk_of_a_failed_allocation_leaves_before_the_drain_ends(agents):
    server, two, three = agents
    spare = node_of(server, three)["ID"]
    server.cli("node", "eligibility", "-disable", spare)
    group = f"""{QUICK}
        ephemeral_disk {{ migrate = true }}
        restart {{ attempts = 0 }}
        reschedule {{ delay = "1h" }}"""
    script = RUNS.replace("exec", "test $(wc -l < runs) = 2 && exec")
    server.run_job(job("keeps", script, in_group=group))
    wait_until(lambda: any(a["FollowupEvalID"] for a in server.allocs("keeps")), what="the failure")
    server.cli("node", "eligibility", "-enable", spare)
    drain(server, two)
    assert [a for a in server.allocs("keeps") if a["NodeName"] == "h3"]
    assert wait_until(lambda: output_on(server, "h3")) == "run\nrun\n"


def test_a_drain_names_the_disk_of_an_allocation_that_is_not_rescheduled(agents):
    server, two, _ = agents
    never = "restart { attempts = 0 }\nreschedule {\n attempts = 0\n unlimited = false\n}"
    server.run_job(job("keeps", "exit 1", in_group=ON_NODE % "h2" + never))
    (failed,) = server.wait_allocs("keeps", status="failed")
    assert f'Stays on the node: ephemeral disk of alloc "{failed["ID"]}"' in drain(server, two).stdout


def test_a_disk_migrates_although_its_task_was_renamed(agents):
    server = agents[0]
    server.run_job(job("keeps", RUNS, in_group=ON_NODE % "h2").replace('task "t"', 'task "old"'))
    wait_until(lambda: output_on(server, "h2"))
    server.run_job(job("keeps", RUNS, in_group=ON_NODE % "h3"))
    assert wait_until(lambda: output_on(server, "h3")) == "run\nrun\n"


def test_data_that_had_no_place_to_go_are_named_and_move_later(agents):
    """The allocations that link the data to their jobs outlive a garbage collection."""
    server, two, three = agents
    spare = node_of(server, three)["ID"]
    server.cli("node", "eligibility", "-disable", spare)
    server.host.write("/tmp/db.hcl", VOLUME % node_of(server, two)["ID"])
    server.cli("volume", "create", "/tmp/db.hcl")
    server.run_job(job("keeps", RUNS, in_group="ephemeral_disk { migrate = true }"))
    server.run_job(job("db", in_group=ASKS, in_task=MOUNTS))
    first = server.wait_allocs("keeps")[0]["ID"]
    server.wait_allocs("db")
    wait_until(lambda: output_on(server, "h2"))
    assert drain(server, two, "-dry-run", check=False).returncode == 2
    forced = drain(server, two, "-force", check=False)
    said = forced.stdout
    assert forced.returncode == 2
    assert 'Service is down: group "g" of job "db": no other node can take it' in said
    assert said.endswith(", but 2 services are down\n")
    server.cli("system", "gc")
    server.cli("node", "eligibility", "-enable", spare)
    assert wait_until(lambda: output_on(server, "h3")) == "run\nrun\n"
    assert "Stays on the node: volume" not in drain(server, two).stdout
    assert server.wait_allocs("db")[0]["NodeName"] == "h3"
    assert f'Stays on the node: ephemeral disk of alloc "{first}"' in said


@pytest.mark.parametrize("collector", [pytest.param("servers", marks=pytest.mark.extended), "node"])
def test_garbage_collection_spares_a_disk_that_has_yet_to_migrate(pool, collector):
    server, two, three = fleet.start(pool.hosts(3), more="client {\n gc_max_allocs = 1\n}")
    server.run_job(job("keeps", RUNS, in_group=ON_NODE % "h2"))
    wait_until(lambda: output_on(server, "h2"))
    three.host.run("ip", "route", "add", "prohibit", two.host.address)
    server.run_job(job("keeps", RUNS, in_group=ON_NODE % "h3"))
    wait_until(lambda: "Cannot take over" in str(server.allocs("keeps")))
    if collector == "servers":
        server.cli("system", "gc")
    else:
        for name in ("other", "another"):
            server.run_job(job(name, "true", kind="sysbatch"))
        wait_until(lambda: "garbage collecting allocation" in two.host.journal())
        (old,) = [a["ID"] for a in server.allocs("keeps") if a["NodeName"] == "h2"]
        two.put("/v1/client/gc")
        assert two.http("GET", f"/v1/client/allocation/{old}/gc")[0] == 500
    three.host.run("ip", "route", "del", "prohibit", two.host.address)
    assert wait_until(lambda: output_on(server, "h3")) == "run\nrun\n"


@pytest.mark.extended
def test_a_canceled_drain_brings_a_service_back_to_the_disk_that_it_could_not_take(pool):
    server, two, three = fleet.start(pool.hosts(3))
    server.cli("node", "eligibility", "-disable", node_of(server, three)["ID"])
    server.run_job(job("keeps", RUNS, in_group="ephemeral_disk { migrate = true }"))
    wait_until(lambda: output_on(server, "h2"))
    server.cli("node", "eligibility", "-enable", node_of(server, three)["ID"])
    three.host.run("ip", "route", "add", "prohibit", two.host.address)
    drain(server, two, "-detach")
    wait_until(lambda: "Cannot take over" in str(server.allocs("keeps")))
    server.cli("node", "drain", "-disable", "-yes", node_of(server, two)["ID"])
    (back,) = server.wait_allocs("keeps")
    assert back["NodeName"] == "h2"
    wait_until(lambda: server.cli("alloc", "logs", back["ID"]).stdout == "run\nrun\n")
    three.host.run("ip", "route", "del", "prohibit", two.host.address)


def send_volume_without_disk(server, two, three):
    """Drains `two`, whose volume then arrives on `three` although its user's disk cannot."""
    first, spare = (node_of(server, agent)["ID"] for agent in (two, three))
    server.cli("node", "eligibility", "-disable", spare)
    server.host.write("/tmp/db.hcl", VOLUME % first)
    server.cli("volume", "create", "/tmp/db.hcl")
    script = (
        "echo run >> local/db/runs; cd $NOMAD_ALLOC_DIR/data; echo run >> runs; "
        f"cat runs $NOMAD_TASK_DIR/db/runs; {TOO_DEEP % 1}"
    )
    group = f"{QUICK}{ASKS}ephemeral_disk {{ migrate = true }}"
    server.run_job(job("keeps", script, in_group=group, in_task=MOUNTS))
    wait_until(lambda: "made" in output_on(server, "h2"))
    server.cli("node", "eligibility", "-enable", spare)
    drain(server, two, "-detach")
    wait_until(lambda: "Cannot take over" in str(server.allocs("keeps")))
    assert server.get("/v1/volumes?type=host")[0]["NodeID"] == spare


def wait_for_return_with_all_data(server):
    def find_new_allocation():
        running = [a for a in server.allocs("keeps") if a["ClientStatus"] == "running"]
        return next((a for a in running if a["NodeName"] == "h2"), None)

    back = wait_until(find_new_allocation)
    wait_until(lambda: server.cli("alloc", "logs", back["ID"]).stdout.startswith("run\n" * 4))


def volume_directories(agent):
    return agent.host.run("find", "/var/lib/nomad", "-path", "*/host_volumes/*/runs").stdout.split()


@pytest.mark.extended
def test_a_volume_returns_to_the_disk_that_could_not_follow_it(agents):
    server, two, three = agents
    send_volume_without_disk(server, two, three)
    server.cli("node", "drain", "-disable", "-yes", node_of(server, two)["ID"])
    wait_for_return_with_all_data(server)


@pytest.mark.extended
def test_a_service_gets_the_old_copy_of_its_volume_if_its_target_dies_before_it_has_run(pool):
    server, two, three = fleet.start(pool.hosts(3))
    send_volume_without_disk(server, two, three)
    three.host.cut()
    wait_for_return_with_all_data(server)
    assert volume_directories(three)
    server.cli("node", "drain", "-disable", "-yes", node_of(server, two)["ID"])
    three.host.heal()
    wait_until(lambda: not volume_directories(three), what="the deletion of the unused copy")
    assert volume_directories(two)


NO_RESTARTS = 'restart {\n attempts = 0\n mode = "fail"\n}\n'
GATE = """
ephemeral_disk { migrate = true }
task "gate" {
  driver = "raw_exec"
  lifecycle { hook = "prestart" }
  config {
    command = "/bin/sh"
    args    = ["-c", "until test -e /tmp/may-run; do sleep 0.1; done"]
  }
}
"""


def is_healthy(server, alloc_id):
    return (server.get(f"/v1/allocation/{alloc_id}")["DeploymentStatus"] or {}).get("Healthy")


def wait_for_second_run(server, first):
    """Waits for a replacement on the first allocation's node that has found its data."""

    def has_run_again():
        own = [a for a in server.allocs("keeps") if a["NodeID"] == first["NodeID"]]
        logs = [server.cli("alloc", "logs", "-task", "t", a["ID"], check=False) for a in own]
        return "run\nrun\n" in [log.stdout for log in logs]

    wait_until(has_run_again, what="a second run")


def send_volume_to_failing_node(server, two, three):
    """Drains `two`. The service writes to its volume on `three`, and fails there on request."""
    first, spare = (node_of(server, agent)["ID"] for agent in (two, three))
    server.cli("node", "eligibility", "-disable", spare)
    server.host.write("/tmp/db.hcl", VOLUME % first)
    server.cli("volume", "create", "/tmp/db.hcl")
    three.host.run("rm", "-f", "/tmp/must-fail")
    script = (
        "echo run >> local/db/runs; cat local/db/runs; "
        "until test -e /tmp/must-fail; do sleep 0.1; done; exit 1"
    )
    group = f'migrate {{ min_healthy_time = "4m" }}\n{QUICK_UPDATE}{NO_RESTARTS}{ASKS}'
    server.run_job(job("keeps", script, in_group=group, in_task=MOUNTS))
    (alloc,) = server.wait_allocs("keeps")
    wait_until(lambda: is_healthy(server, alloc["ID"]))
    server.cli("node", "eligibility", "-enable", spare)
    drain(server, two, "-detach")
    wait_until(lambda: runs_on(three) == "run\n" * 2)


def runs_on(agent):
    return "".join(agent.host.run("cat", path).stdout for path in volume_directories(agent))


@pytest.mark.extended
def test_a_volume_returns_with_what_was_written_on_its_target(agents):
    server, two, three = agents
    send_volume_to_failing_node(server, two, three)
    three.host.run("touch", "/tmp/must-fail")
    wait_until(lambda: runs_on(two) == "run\n" * 3)
    three.host.run("rm", "/tmp/must-fail")
    assert not two.host.run("find", "/var/lib/nomad", "-name", ".staged-*").stdout


@pytest.mark.extended
def test_a_directory_that_was_replaced_does_not_return_over_the_old_copy(pool):
    server, two, three = fleet.start(pool.hosts(3))
    send_volume_to_failing_node(server, two, three)
    directory = volume_directories(three)[0].removesuffix("/runs")
    three.host.run("sh", "-c", f"rm -r {directory}; mkdir {directory}; touch /tmp/must-fail")
    volume = "/v1/volume/host/" + directory.rpartition("/")[2]
    wait_until(lambda: "by an empty directory" in server.get(volume).get("Failure", ""))
    three.host.run("rm", "/tmp/must-fail")
    assert runs_on(two) == "run\n"


@pytest.mark.extended
def test_a_volume_returns_although_its_old_copy_is_lost(agents):
    server, two, three = agents
    send_volume_to_failing_node(server, two, three)
    two.host.run("rm", "-r", volume_directories(two)[0].removesuffix("/runs"))
    three.host.run("touch", "/tmp/must-fail")
    wait_until(lambda: runs_on(two) == "run\n" * 3)
    three.host.run("rm", "/tmp/must-fail")


@pytest.mark.extended
def test_a_return_that_does_not_fit_leaves_the_old_copy_whole(pool):
    server, two, three = fleet.start(pool.hosts(3))
    send_volume_to_failing_node(server, two, three)
    old, new = (volume_directories(agent)[0].removesuffix("/runs") for agent in (two, three))
    two.host.run("sh", "-ec", f"mount -t tmpfs -o size=1m none {old}; echo run > {old}/runs")
    try:
        three.host.run("sh", "-c", f"head -c 4M /dev/urandom > {new}/big; touch /tmp/must-fail")
        volume = "/v1/volume/host/" + old.rpartition("/")[2]
        wait_until(lambda: "has room for" in server.get(volume).get("Failure", ""))
        three.host.run("rm", "/tmp/must-fail")
        assert two.host.run("ls", old).stdout == "runs\n"
    finally:
        two.host.run("umount", old)


@pytest.mark.extended
def test_an_old_copy_that_was_replaced_does_not_become_the_volume(pool):
    server, two, three = fleet.start(pool.hosts(3))
    send_volume_without_disk(server, two, three)
    directory = volume_directories(two)[0].removesuffix("/runs")
    two.host.run("sh", "-c", f"rm -r {directory}; mkdir {directory}")
    three.host.cut()
    volume = "/v1/volume/host/" + directory.rpartition("/")[2]
    wait_until(lambda: "by an empty directory" in server.get(volume).get("Failure", ""))
    assert "by an empty directory" in server.cli("job", "why", "keeps", check=False).stdout
    three.host.heal()
    assert not volume_directories(two) and volume_directories(three)


@pytest.mark.extended
def test_a_service_that_fails_elsewhere_returns_to_its_sticky_disk(agents):
    server, two, three = agents
    spare = node_of(server, three)["ID"]
    server.cli("node", "eligibility", "-disable", spare)
    two.host.run("cp", "/bin/sh", "/usr/local/bin/only-here")
    group = f"{QUICK}\n{QUICK_UPDATE}{NO_RESTARTS}ephemeral_disk {{ sticky = true }}"
    text = job("keeps", RUNS, in_group=group).replace("/bin/sh", "/usr/local/bin/only-here")
    server.run_job(text)
    (first,) = server.wait_allocs("keeps")
    wait_until(lambda: is_healthy(server, first["ID"]))
    server.cli("node", "eligibility", "-enable", spare)
    drain(server, two, "-detach")
    wait_for_second_run(server, first)
    assert "is not healthy" in str(server.get(f"/v1/node/{first['NodeID']}/moves"))


@pytest.mark.extended
def test_a_service_gets_its_old_disk_if_its_target_dies_before_it_has_run(pool):
    server, two, three = fleet.start(pool.hosts(3))
    spare = node_of(server, three)["ID"]
    server.cli("node", "eligibility", "-disable", spare)
    two.host.run("touch", "/tmp/may-run")
    server.run_job(job("keeps", RUNS, in_group=QUICK + GATE))
    (first,) = server.wait_allocs("keeps")
    wait_until(lambda: is_healthy(server, first["ID"]))
    server.cli("node", "eligibility", "-enable", spare)
    drain(server, two, "-detach")
    wait_until(lambda: server.get("/v1/job/keeps/instances")[0]["Disk"]["NodeID"] == spare)
    three.host.cut()
    wait_for_second_run(server, first)
    three.host.heal()


@pytest.mark.extended
def test_a_disk_migrates_past_a_replacement_whose_node_is_disconnected(pool):
    server, two, three, four = pool.fleet(4, in_server=fleet.FREQUENT_HEARTBEATS)
    for agent in (three, four):
        server.cli("node", "eligibility", "-disable", node_of(server, agent)["ID"])
    group = 'ephemeral_disk { migrate = true }\ndisconnect { lost_after = "1h" }'
    server.run_job(job("keeps", RUNS, in_group=group))
    wait_until(lambda: output_on(server, "h2"))
    three.kill()
    server.cli("node", "eligibility", "-enable", node_of(server, three)["ID"])
    drain(server, two, "-detach")
    wait_until(lambda: len(server.allocs("keeps")) == 2, what="the first replacement")
    server.cli("node", "eligibility", "-enable", node_of(server, four)["ID"])
    assert wait_until(lambda: output_on(server, "h4")) == "run\nrun\n"
    # The first replacement has no data, so it must not take over when its node returns.
    (first,) = [a for a in server.allocs("keeps") if a["NodeName"] == "h3"]
    assert (first["DesiredStatus"], first["ClientStatus"]) == ("stop", "lost")
