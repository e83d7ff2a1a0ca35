# SPDX-License-Identifier: Apache-2.0
"""Tests that a snapshot restore preserves migrating ephemeral disks and the results of work.

Each start of a task appends a line to a file on its disk.
"""

import signal
import time

import fleet
import pytest
from cluster import wait_until
from conftest import need_binary
from jobs import LIFE, alloc_path, job, task
from test_drain import ON_NODE, RUNS, node_of

ON_NODES = ON_NODE.replace("value", 'operator = "regexp"\n  value')
SLOW_TO_STOP = "trap '' TERM INT; " + RUNS
NO_RESTART = 'restart {\n attempts = 0\n mode = "fail"\n}'
ALSO_A_CLIENT = """
client { enabled = true }
plugin "raw_exec" {
  config { enabled = true }
}"""


@pytest.fixture(scope="module")
def agents(module_hosts):
    need_binary()
    hosts = module_hosts(3)
    server = fleet.server(hosts[0], fleet.FREQUENT_HEARTBEATS, ALSO_A_CLIENT).start()
    server.wait_leader()
    clients = [fleet.client(host, hosts[:1]).start() for host in hosts[1:]]
    server.wait_nodes(3)
    server.cli("node", "eligibility", "-disable", "-self")
    return [server, *clients]


class Service:
    def __init__(self, server, name):
        self.server, self.name = server, name

    def run(self, script=RUNS, node="h2", more=""):
        text = job(self.name, script, in_group=f"{ON_NODES % node}{NO_RESTART}\n{more}")
        self.server.run_job(text.replace("driver", 'kill_timeout = "2s"\ndriver', 1))

    def running(self):
        return [a for a in self.server.allocs(self.name) if a["ClientStatus"] == "running"]

    def nodes(self):
        return [a["NodeName"] for a in self.running()]

    def starts(self):
        live = self.running()
        logs = live and self.server.cli("alloc", "logs", live[0]["ID"], check=False)
        return logs and logs.stdout.count("run")

    def wait_starts(self, count):
        wait_until(lambda: self.starts() == count, what=f"{count} starts on the disk")

    def save(self, name):
        self.server.cli("operator", "snapshot", "save", f"/tmp/{self.name}-{name}.snap")

    def restore(self, name):
        self.server.cli("operator", "snapshot", "restore", f"/tmp/{self.name}-{name}.snap")

    def collect(self):
        def only_one_is_left():
            self.server.cli("system", "gc")
            return len(self.server.allocs(self.name)) == 1

        wait_until(only_one_is_left, what="the collection of ended allocations")


@pytest.fixture
def service(agents, request):
    made = Service(agents[0], f"keeps{request.node.location[1]}")
    made.run()
    made.wait_starts(1)
    yield made
    agents[0].cli("job", "stop", "-purge", "-yes", made.name)


def test_an_update_is_undone(service):
    service.save("first")
    service.run(SLOW_TO_STOP)
    service.wait_starts(2)
    service.restore("first")
    service.wait_starts(3)


def test_an_update_is_repeated_while_the_disk_is_still_in_use(service):
    service.save("first")
    service.run(SLOW_TO_STOP)
    service.wait_starts(2)
    service.collect()
    service.restore("first")
    service.run(SLOW_TO_STOP)
    wait_until(lambda: [a["JobVersion"] for a in service.running()] == [1] and service.starts())
    assert service.starts() >= 3


def test_a_node_that_was_away_keeps_its_disks_and_its_allocations(agents, service):
    """`service` is lost and its allocation could be collected. `waits` outlasts the absence."""
    server, two, _ = agents
    waits = Service(server, "waits")
    waits.run(more='disconnect {\n lost_after = "10s"\n replace = false\n}')
    waits.wait_starts(1)
    two.stop()
    wait_until(lambda: server.allocs("waits")[0]["ClientStatus"] == "unknown", what="the absence")
    service.save("away")
    expiry = server.get(f"/v1/node/{node_of(server, two)['ID']}")["StatusUpdatedAt"] + 11
    wait_until(lambda: server.allocs(service.name)[0]["ClientStatus"] == "lost", what="the loss")
    server.cli("system", "gc")
    two.start()
    assert wait_until(service.starts) == 2

    wait_until(lambda: time.time() > expiry, what="the end of lost_after")
    service.restore("away")
    wait_until(waits.running, what="the node's report")
    assert [a["DesiredStatus"] for a in server.allocs("waits")] == ["run"]
    server.cli("job", "stop", "-purge", "-yes", "waits")


def test_an_update_that_has_crashed_is_undone(service):
    service.save("first")
    service.run("exit 1")
    wait_until(lambda: "failed" in [a["ClientStatus"] for a in service.server.allocs(service.name)])
    service.restore("first")
    service.wait_starts(2)


def test_a_move_is_undone_and_done_again(agents, service):
    two, three = agents[1].host, agents[2].host
    first = alloc_path(agents[1], service.running()[0], "")
    # systemd then remembers the file of the allocation's slice even after it has removed it.
    two.run("systemctl", "daemon-reload")
    service.save("before")
    service.run(node="h3")
    service.wait_starts(2)
    service.save("after")
    service.collect()
    wait_until(lambda: two.run("test", "-e", first, check=False).returncode, what="the removal")
    service.restore("before")
    service.wait_starts(3)
    assert service.nodes() == ["h2"]
    three.run("systemctl", "restart", "nomad")
    service.restore("after")
    service.wait_starts(4)
    assert service.nodes() == ["h3"]

    # The data come back from a server's own node, too.
    agents[0].cli("node", "eligibility", "-enable", "-self")
    service.run(node="h1")
    service.wait_starts(5)
    service.restore("before")
    service.wait_starts(6)
    assert service.nodes() == ["h2"]


def test_a_restore_cancels_a_drain_whose_time_is_over(agents, service):
    server, two, _ = agents
    node = node_of(server, two)["ID"]
    before = service.running()[0]["ID"]
    server.cli("node", "drain", "-enable", "-yes", "-detach", "-deadline", "50s", node)
    service.save("draining")
    server.cli("node", "drain", "-disable", "-yes", node)
    service.restore("draining")
    wait_until(lambda: not server.get(f"/v1/node/{node}")["DrainStrategy"], what="the drain's end")
    assert server.get(f"/v1/node/{node}")["LastDrain"]["Status"] == "canceled"
    assert [(a["ID"], a["DesiredStatus"]) for a in service.running()] == [(before, "run")]
    server.cli("node", "eligibility", "-enable", node)


def test_the_wrong_snapshot_is_restored_first(service):
    """The newer snapshot has the first allocation as ended, and the third one as running."""
    service.save("older")
    for count in (2, 3):
        service.run(f"{RUNS} # {count}")
        service.wait_starts(count)
    service.save("newer")
    service.collect()
    service.restore("older")
    service.wait_starts(4)
    service.restore("newer")
    service.wait_starts(5)


def test_an_allocation_that_starts_again_gets_the_latest_data(service):
    service.run(node="h3")
    service.wait_starts(2)
    service.save("moved")
    service.run(node="h2")
    service.wait_starts(3)
    service.collect()
    service.restore("moved")
    service.wait_starts(4)


def test_a_migration_does_not_wait_for_a_disk_that_was_deleted(agents, service):
    server, two, three = agents
    three.host.run("ip", "route", "add", "prohibit", two.host.address)
    service.run(node="h3")
    wait_until(lambda: "Cannot take over" in str(server.allocs(service.name)))
    (source,) = [a for a in server.allocs(service.name) if a["NodeName"] == "h2"]
    service.save("waiting")
    three.host.run("ip", "route", "del", "prohibit", two.host.address)
    service.wait_starts(2)
    service.run(node="h2")
    service.wait_starts(3)
    service.collect()
    path = f"/var/lib/nomad/alloc/{source['ID']}"
    wait_until(lambda: two.host.run("test", "-e", path, check=False).returncode)
    service.restore("waiting")
    service.wait_starts(4)


def test_a_kept_disk_does_not_replace_data_that_were_written_since(service):
    service.save("before")
    service.run(node="h3")
    service.wait_starts(2)
    service.restore("before")
    wait_until(lambda: service.nodes() == ["h2"])
    service.wait_starts(3)
    service.run(f"{RUNS} # written since")
    service.wait_starts(4)
    service.run(node="h3")
    wait_until(lambda: service.nodes() == ["h3"])
    assert wait_until(service.starts) == 5


def test_a_kept_disk_migrates_in_the_place_of_the_one_that_it_took_over(agents, service):
    server = agents[0]
    node = next(n["ID"] for n in server.get("/v1/nodes") if n["Name"] == "h2")
    service.run(node="h[23]")
    server.cli("node", "eligibility", "-disable", node)
    service.save("ineligible")
    server.cli("node", "eligibility", "-enable", node)
    service.run(f"{RUNS} # updated")
    service.wait_starts(2)
    service.restore("ineligible")
    wait_until(lambda: service.nodes() == ["h3"])
    starts = wait_until(service.starts)
    server.cli("node", "eligibility", "-enable", node)
    assert starts == 3


def test_a_canary_is_not_the_predecessor_of_its_namesake(agents, service):
    server = agents[0]
    update = 'update {\n canary = 1\n min_healthy_time = "1ms"\n}'
    service.run(more=update)
    wait_until(lambda: server.get(f"/v1/job/{service.name}")["Stable"], what="a stable version")
    service.run(f"{RUNS} # canary", more=update)
    wait_until(lambda: service.nodes() == ["h2", "h2"])
    service.save("waiting")
    server.cli("job", "stop", "-yes", service.name)
    wait_until(lambda: not service.nodes())
    ended = {a["ID"] for a in server.allocs(service.name)}
    service.restore("waiting")

    def replacements():
        fresh = [a for a in service.running() if a["ID"] not in ended]
        return len(fresh) == 2 and sorted(fresh, key=lambda a: a["JobVersion"])

    old, canary = wait_until(replacements, what="two new allocations")
    assert (old["JobVersion"], canary["JobVersion"]) == (1, 2)
    assert wait_until(lambda: server.cli("alloc", "logs", old["ID"]).stdout) == "run\n" * 2


def test_garbage_collection_spares_the_disk_of_a_replacement_that_waits(agents, service):
    server = agents[0]
    node = next(n["ID"] for n in server.get("/v1/nodes") if n["Name"] == "h2")
    server.cli("node", "eligibility", "-disable", node)
    service.save("ineligible")
    server.cli("job", "stop", "-yes", service.name)
    wait_until(lambda: not service.nodes())
    service.restore("ineligible")
    wait_until(lambda: server.get("/v1/evaluations?status=blocked"), what="the wait for a place")
    server.cli("system", "gc")
    server.cli("node", "eligibility", "-enable", node)
    assert wait_until(service.starts) == 2
    collect_a_disk_that_an_update_has_adopted(agents, node)


def collect_a_disk_that_an_update_has_adopted(agents, node):
    server, plain = agents[0], Service(agents[0], "adopted")
    without_disk = ON_NODE.replace("migrate = true", "") % "h2"
    required = ON_NODE.replace("migrate", "required") % "h3"
    server.run_job(job(plain.name, RUNS, in_group=without_disk))
    plain.wait_starts(1)
    agents[2].send(signal.SIGSTOP)
    try:
        text = job(plain.name, RUNS, in_group=required)
        server.cli("job", "run", "-detach", "-", stdin=text)
        wait_until(lambda: not plain.nodes(), what="the end of the first allocation")
        server.put(f"/v1/client/gc?node_id={node}", {})
    finally:
        agents[2].send(signal.SIGCONT)
    plain.wait_starts(2)
    server.cli("job", "stop", "-purge", "-yes", plain.name)


@pytest.mark.parametrize(
    ("disk", "path"), [("migrate", ["h2", "h3", "h2"]), ("sticky", ["h3", "h2"])]
)
def test_a_disk_is_found_behind_replacements_that_never_started(agents, disk, path):
    server = agents[0]
    service = Service(server, f"behind-{disk}")
    flag = "/tmp/may-stop-" + disk
    script = f"trap 'until [ -e {flag} ]; do sleep 0.1; done; exit' INT; " + RUNS.replace(
        "exec sleep 100000", "while :; do sleep 0.1; done"
    )

    def place(node):
        where = (ON_NODES % node).replace("migrate", disk)
        text = job(service.name, script, in_group=where, in_task='kill_timeout = "30s"')
        known = {a["ID"] for a in server.allocs(service.name)}
        server.run_job(text.replace("while :", f": {len(known)}; while :"))
        new = wait_until(lambda: [a for a in server.allocs(service.name) if a["ID"] not in known])
        wait_until(lambda: server.get(f"/v1/allocation/{new[0]['ID']}")["TaskStates"])

    place("h2")
    service.wait_starts(1)
    first = service.running()[0]["ID"]
    for node in path:
        place(node)
    agents[1].host.run("touch", flag)
    wait_until(lambda: [a for a in service.running() if a["ID"] != first], what="the replacement")
    assert wait_until(service.starts) == 2
    server.cli("job", "stop", "-purge", "-yes", service.name)


@pytest.mark.extended
def test_a_restored_allocation_waits_for_the_port_of_the_one_that_it_displaces(agents):
    server = agents[0]
    service = Service(server, "listener")
    more = 'network {\n port "http" { static = 7410 }\n}\nshutdown_delay = "%s"\n' + NO_RESTART
    listen = "exec python3 -m http.server 7410"

    def run(version, delay):
        script = f": {version}; {listen}"
        server.run_job(job(service.name, script, kind="system", in_group=more % delay))
        wait_until(lambda: [a["JobVersion"] for a in service.running()] == [version] * 2)

    def listeners():
        found = (a.host.run("pgrep", "-f", "[m] http.server", check=False) for a in agents[1:])
        return [set(each.stdout.split()) for each in found]

    run(0, "0s")
    service.save("first")
    run(1, "4s")
    displaced = wait_until(lambda: all(listeners()) and listeners())
    service.restore("first")
    wait_until(lambda: not any(a & b for a, b in zip(displaced, listeners())), what="their end")
    wait_until(lambda: all(listeners()), what="the restored listeners")
    assert [a["JobVersion"] for a in service.running()] == [0, 0]
    server.cli("job", "stop", "-purge", "-yes", service.name)


@pytest.mark.extended
def test_an_allocation_that_is_still_stopping_after_a_restore_does_not_serve(agents):
    server = agents[0]
    service = Service(server, "stopping")
    more = 'shutdown_delay = "10s"\nupdate { min_healthy_time = "1s" }'
    service.run(more=more)
    wait_until(lambda: server.get("/v1/job/stopping")["Stable"], what="the deployment")
    first = service.running()[0]["ID"]
    service.save("first")
    service.run(SLOW_TO_STOP, more=more)
    wait_until(lambda: "shutdown delay" in server.cli("alloc", "status", first).stdout.lower())
    service.restore("first")
    wait_until(lambda: server.get(f"/v1/allocation/{first}").get("ChecksFailing"))
    server.cli("job", "stop", "-purge", "-no-shutdown-delay", "-detach", service.name)


@pytest.mark.parametrize(
    "cause",
    [
        "neighbour",
        pytest.param("growth", marks=pytest.mark.extended),
        pytest.param("port", marks=pytest.mark.extended),
    ],
)
def test_a_sticky_disk_keeps_its_node_while_an_allocation_stops_there(agents, cause):
    server = agents[0]
    node = node_of(server, agents[1])["ID"]
    other = node_of(server, agents[2])["ID"]
    memory = server.get(f"/v1/node/{node}")["NodeResources"]["Memory"]["MemoryMB"]
    service = Service(server, f"stays-{cause}")
    sticky = 'ephemeral_disk { sticky = true }\nnetwork {\n port "p" { static = 7411 }\n}'

    def run_neighbour(script):
        slow = 'shutdown_delay = "8s"\n' + ON_NODES % "h2"
        server.run_job(job("neighbour", script, in_group=slow, memory=memory * 3 // 5))

    wait_until(lambda: all(a["ClientStatus"] != "running" for a in server.get("/v1/allocations")))
    server.cli("node", "eligibility", "-disable", other)
    server.run_job(job(service.name, RUNS, in_group=sticky))
    service.wait_starts(1)
    server.cli("node", "eligibility", "-enable", other)
    if cause == "port":
        server.cli("alloc", "stop", "-detach", service.running()[0]["ID"])
    else:
        run_neighbour(RUNS)
        server.wait_allocs("neighbour")
        run_neighbour(": again; " + RUNS)
        wait_until(lambda: len(server.allocs("neighbour")) == 2)
        size = 32 if cause == "growth" else 16
        server.run_job(job(service.name, ": again; " + RUNS, in_group=sticky, memory=size))
    both = wait_until(lambda: len(found := server.allocs(service.name)) == 2 and found)
    for name in [service.name] + ["neighbour"] * (cause != "port"):
        server.cli("job", "stop", "-purge", "-no-shutdown-delay", "-detach", name)
    assert [a["NodeName"] for a in both] == ["h2", "h2"]


@pytest.mark.parametrize("disk", ["sticky", "migrate"])
def test_a_kept_disk_is_taken_if_the_restored_predecessor_has_been_collected(agents, disk):
    server = agents[0]
    service = Service(server, f"collected-{disk}")
    where = (ON_NODE % "h2").replace("migrate", disk)
    text = job(service.name, RUNS, kind="system", in_group=where)
    server.run_job(text)
    service.wait_starts(1)
    first = service.running()[0]["ID"]
    server.cli("job", "stop", "-yes", service.name)
    wait_until(lambda: not service.nodes())
    service.save("stopped")
    server.run_job(text)
    service.wait_starts(2)
    service.collect()
    directory = f"/var/lib/nomad/alloc/{first}"
    wait_until(lambda: agents[1].host.run("test", "-e", directory, check=False).returncode)
    service.restore("stopped")
    server.run_job(text)
    assert wait_until(service.starts) == 3
    server.cli("job", "stop", "-purge", "-yes", service.name)


def poststop(seconds):
    return task("after", "raw_exec", f"sleep {seconds}", LIFE % ("poststop", "false"))


@pytest.mark.extended
def test_a_restore_recovers_no_success_whose_poststop_task_has_not_finished(agents):
    server = agents[0]
    node = next(n["ID"] for n in server.get("/v1/nodes") if n["Name"] == "h2")
    service = Service(server, "results")
    groups = {
        "done": poststop(0),
        "busy": poststop(600),
        "late": poststop(600) + 'max_run_duration = "8s"',
    }

    def results(name):
        return [i["Result"] for i in server.get(f"/v1/job/{name}/instances")]

    def state_of_poststop(name):
        return [(a["TaskStates"] or {}).get("after", {}).get("State") for a in server.allocs(name)]

    server.cli("node", "eligibility", "-disable", node)
    for name, more in groups.items():
        server.run_job(job(name, "true", kind="batch", in_group=f"{ON_NODES % 'h2'}\n{more}"))
    service.save("waiting")
    server.cli("node", "eligibility", "-enable", node)
    wait_until(lambda: results("done") == ["finished"] and results("late") == ["timed-out"])
    wait_until(lambda: state_of_poststop("busy") == ["running"])
    service.restore("waiting")
    wait_until(lambda: results("done") == ["finished"], what="the node's report")
    assert not any(results("busy") + results("late"))
    server.cli("node", "eligibility", "-enable", node)
