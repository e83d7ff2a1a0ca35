# SPDX-License-Identifier: Apache-2.0
"""Steps of the random walk: variables, keys, namespaces, jobs and allocations."""

import random

from cluster import wait_until
from walk_base import KINDS, SPACES, UNKNOWN, step, task

# ---- variables, keys and namespaces ----


def put_variable(walk, path, value):
    return walk.request("PUT", f"/v1/var/{path}", {"Path": path, "Items": {"value": value}})


@step(3)
def keep_a_variable(walk):
    path, value = f"nomad/jobs/{walk.name()}", walk.unique("kept")
    written = put_variable(walk, path, value)
    stale = f"/v1/var/{path}?cas={written['ModifyIndex'] - 1}"
    assert (
        walk.request("PUT", stale, {"Path": path, "Items": {"value": "x"}}, refusal="409") is None
    )
    assert walk.request("GET", f"/v1/var/{path}")["Items"] == {"value": value}
    assert path in [variable["Path"] for variable in walk.request("GET", "/v1/vars?prefix=nomad")]
    if walk.alternate(False, False, True):
        assert walk.agent.http("DELETE", f"/v1/var/{path}")[0] in (200, 204)
        assert walk.request("GET", f"/v1/var/{path}", refusal="404") is None


@step(2)
def lock_a_variable(walk):
    """A lock that is not released expires during later steps."""
    path = walk.unique("locks/lock")
    body = {"Path": path, "Lock": {"TTL": "30s", "LockDelay": "1s"}}
    held = {"Path": path, "Lock": walk.request("PUT", f"/v1/var/{path}?lock-acquire", body)["Lock"]}
    assert walk.request("PUT", f"/v1/var/{path}?lock-acquire", body, refusal="409") is None
    walk.request("PUT", f"/v1/var/{path}?lock-renew", held)
    if walk.alternate(True, False):
        walk.request("PUT", f"/v1/var/{path}?lock-release", held)
        assert not walk.request("GET", f"/v1/var/{path}").get("Lock")


@step(2)
def rotate_the_keys(walk):
    value = walk.unique("before-rotation")
    put_variable(walk, "rotated", value)
    key = walk.request("PUT", "/v1/operator/keyring/rotate" + walk.alternate("", "?full=true"))[
        "Key"
    ]
    keys = walk.request("GET", "/v1/operator/keyring/keys")
    assert [one["KeyID"] for one in keys if one["State"] == "active"] == [key["KeyID"]]
    assert walk.request("GET", "/v1/var/rotated")["Items"] == {"value": value}


@step(2)
def limit_the_team(walk):
    """Sets or lifts the limit of the namespace "team"."""
    cpu = walk.dice.choice([100, 1000])
    limit = {"Region": "global", "RegionLimit": {"CPU": cpu}}
    walk.request("PUT", "/v1/quota", {"Name": "team", "Limits": [limit]})
    assert walk.request("GET", "/v1/quota/team")["Limits"][0]["RegionLimit"]["CPU"] == cpu
    quota = walk.alternate("team", "")
    walk.request("PUT", "/v1/namespace/team", {"Name": "team", "Quota": quota})
    assert walk.request("GET", "/v1/namespace/team")["Quota"] == quota
    assert [usage["Name"] for usage in walk.request("GET", "/v1/quota-usages")] == ["team"]


@step(1)
def add_namespace(walk):
    walk.request("PUT", "/v1/namespace/team", {"Name": "team"})
    assert [space["Name"] for space in walk.request("GET", "/v1/namespaces")] == ["default", "team"]


# ---- jobs ----


def add_placement_rules(dice, group, first):
    """Adds random constraints, which vary between versions, and ports to the group or a task."""
    if dice.random() < 0.2:
        group["Constraints"] = [{"Operand": "distinct_hosts", "RTarget": "true"}]
    if dice.random() < 0.2:
        target = [{"Value": "dc1", "Percent": dice.choice([0, 50, 100])}]
        spread = {"Attribute": "${node.datacenter}", "Weight": 50, "SpreadTarget": target}
        group["Spreads"] = [spread]
    if dice.random() < 0.3:
        ports = {"DynamicPorts": [{"Label": "a"}]}
        if dice.random() < 0.3:
            ports["ReservedPorts"] = [{"Label": "b", "Value": dice.randint(7000, 7002)}]
        dice.choice([group, first["Resources"]])["Networks"] = [ports]


@step(8)
def run(walk, name=None):
    """Submits a job or a new version of it. The update is in place if only `Meta` differs."""
    dice, name = walk.dice, name or walk.name()
    script = dice.choice(["exec sleep 100000"] * 6 + ["exit 0", "sleep 0.2; exit 1"])
    tasks = [task("main", script)]
    if dice.random() < 0.7:
        tasks.append(task("a-second-task-with-a-longer-name", "exec sleep 100000"))
    if dice.random() < 0.3:
        hook = dice.choice(["prestart", "poststart", "poststop"])
        tasks.append(task("hook", "exit 0", Lifecycle={"Hook": hook, "Sidecar": False}))
    kind = KINDS[name]
    group = {"Name": "g", "Count": dice.randint(0, 4), "Tasks": tasks}
    group["EphemeralDisk"] = {
        "SizeMB": 10,
        "Sticky": dice.random() < 0.3,
        "Migrate": dice.random() < 0.3,
    }
    add_placement_rules(dice, group, tasks[0])
    group["RestartPolicy"] = {"Attempts": 1, "Delay": 10**8, "Interval": 10**10, "Mode": "fail"}
    if kind in ("system", "sysbatch"):
        group["Count"] = 1
        group.pop("Spreads", None)
    body = {"ID": name, "Name": name, "Type": kind, "Datacenters": ["dc1"], "TaskGroups": [group]}
    body["Namespace"] = SPACES.get(name, "default")
    if kind == "service" and dice.random() < 0.5:
        body["Update"] = {"MaxParallel": 1, "MinHealthyTime": 10**8}
    meta = {"n": walk.unique("run")}
    walk.request("PUT", "/v1/jobs", {"Job": body | {"Meta": meta}})
    assert walk.find_job(name)["Meta"] == meta


def some_job(walk):
    """Returns the name of a job, which is registered first if it does not exist or is stopped."""
    name = walk.name()
    found = walk.find_job(name)
    if not found or found["Stop"]:
        dice, walk.dice = walk.dice, random.Random(f"{walk.seed}/{walk.position}/job")
        run(walk, name)
        walk.dice = dice
    return name


@step(4)
def change_in_place(walk):
    """Changes only strings of the job: tasks keep running while the agent replaces its copies of
    their names."""
    name = some_job(walk)
    job, changes = walk.find_job(name), walk.dice.randint(1, 8)
    for i in range(changes):
        job["Meta"] = {"n": walk.unique(f"change-{i}")}
        walk.request("PUT", "/v1/jobs", {"Job": job})
    changed = walk.find_job(name)
    assert (changed["Meta"], changed["Version"]) == (job["Meta"], job["Version"] + changes)


@step(8)
def scale(walk):
    name = some_job(walk)
    expected = walk.find_job(name)["TaskGroups"][0]["Count"]
    for _ in range(walk.dice.randint(1, 10)):
        body = {"Target": {"Group": "g"}, "Count": walk.dice.randint(0, 5)}
        if KINDS[name] == "system" and body["Count"] > 1:
            refusal = "(?s)400 .*can only be scaled between 0 and 1"
            assert walk.request("PUT", walk.job(name, "/scale"), body, refusal) is None
        else:
            walk.request("PUT", walk.job(name, "/scale"), body)
            expected = body["Count"]
        assert walk.find_job(name)["TaskGroups"][0]["Count"] == expected


@step(4)
def resize(walk):
    """Later resizes overtake those that the node is still applying."""
    name = some_job(walk)
    for _ in range(walk.dice.randint(1, 5)):
        size = {"CPU": walk.dice.randint(10, 40), "MemoryMB": walk.dice.randint(16, 64)}
        walk.request("PUT", walk.job(name, "/resize"), {"Task": "main"} | size)
        stored = walk.find_job(name)["TaskGroups"][0]["Tasks"][0]["Resources"]
        assert size.items() <= stored.items()


@step(3)
def stop(walk):
    name, purge = some_job(walk), walk.alternate("true", "false")
    walk.request("DELETE", walk.job(name, query=f"&purge={purge}"))
    found = walk.find_job(name)
    assert found is None if purge == "true" else found["Stop"]


@step(3)
def revert(walk):
    name = some_job(walk)
    versions = walk.request("GET", walk.job(name, "/versions"))["Versions"]
    target = walk.dice.choice(versions)
    body = {"JobID": name, "JobVersion": target["Version"]}
    refusal = "400 .*current version" if target is versions[0] else None
    reverted = walk.request("PUT", walk.job(name, "/revert"), body, refusal)
    assert bool(reverted) == (target is not versions[0])
    assert walk.find_job(name)["Meta"] == target["Meta"]


@step(2)
def launch(walk):
    """Forces a periodic launch or dispatches a job. The run may exceed its time limit."""
    group = {"Name": "g", "Tasks": [task("t", walk.dice.choice(["true", "sleep 5"]))]}
    name, how, verb = walk.alternate(
        ("walk-nightly", {"Periodic": {"Spec": "0 0 1 1 * 2099"}}, "/periodic/force"),
        ("walk-asked", {"ParameterizedJob": {}}, "/dispatch"),
    )
    job = {"ID": name, "Type": "batch", "TaskGroups": [group | {"MaxRunDuration": 10**9}]}
    walk.request("PUT", "/v1/jobs", {"Job": job | how})
    launched = walk.request("PUT", walk.job(name, verb), {"Count": 2, "Payload": "eA=="})
    assert walk.request("GET", f"/v1/evaluation/{launched['EvalID']}")["JobID"].startswith(
        f"{name}/"
    )


@step(2)
def evaluate(walk):
    name = some_job(walk)
    body = {"JobID": name, "EvalOptions": {"ForceReschedule": walk.alternate(True, False)}}
    path = "/v1/evaluation/" + walk.request("PUT", walk.job(name, "/evaluate"), body)["EvalID"]
    path += f"?namespace={SPACES.get(name, 'default')}"
    finished = ("complete", "canceled")
    wait_until(lambda: walk.agent.get(path)["Status"] in finished, what="the evaluation to end")


@step(2)
def submit_a_deeply_nested_job(walk):
    """A job that is nested too deeply to be stored is rejected without side effects."""
    deep = []
    for _ in range(walk.dice.randint(30, 70)):
        deep = [deep]
    config = {"command": "/bin/true", "args": deep}
    group = {"Name": "g", "Tasks": [{"Name": "t", "Driver": "raw_exec", "Config": config}]}
    name = walk.unique("deep")
    body = {"ID": name, "Name": name, "Datacenters": ["dc1"], "TaskGroups": [group]}
    accepted = walk.request("PUT", "/v1/jobs", {"Job": body}, refusal="400")
    assert bool(walk.find_job(name)) == bool(accepted)


# ---- any allocation, in whatever state it is ----

# The allocation may have ended or been collected, or the client may not have received it yet.
NOT_RUNNING = (
    "404|400 (restart of an alloc that should not run: )?Task not running|400 unknown task name"
    "|500 .*not eligible for GC"
)


@step(2)
def pause(walk):
    state = walk.dice.choice(["pause", "run", "scheduled"])
    path = f"/v1/client/allocation/{walk.alloc()}/pause"
    walk.request("PUT", path, {"ScheduleState": state}, NOT_RUNNING)


@step(4)
def act_on_an_allocation(walk):
    one = walk.alloc()
    path, body = walk.alternate(
        (f"/v1/allocation/{one}/stop", None),
        (f"/v1/client/allocation/{one}/restart", {}),
        (f"/v1/client/allocation/{one}/signal", {"Signal": "SIGHUP"}),
        (f"/v1/client/allocation/{one}/gc", None),
    )
    walk.request("GET" if path.endswith("/gc") else "PUT", path, body, NOT_RUNNING)


@step(3)
def inspect_an_allocation(walk):
    one = walk.alloc()
    found = walk.request("GET", f"/v1/allocation/{one}", refusal="404")
    assert found is None if one == UNKNOWN else found["ID"] == one
    for path in (
        f"/v1/client/allocation/{one}/stats",
        f"/v1/client/fs/ls/{one}?path=/",
        f"/v1/client/fs/logs/{one}?task=main&type=stdout&plain=true",
    ):
        walk.request("GET", path, refusal=NOT_RUNNING)
    for path in ("/v1/evaluations", "/v1/agent/self", "/v1/metrics?format=prometheus"):
        walk.request("GET", path)


@step(1)
def execute(walk):
    one = walk.alloc()
    ran = walk.agent.cli("alloc", "exec", "-task", "main", one, "/bin/echo", "x", check=False)
    walk.log.append(f"  exit code {ran.returncode} {ran.stderr.strip()}")
    assert ran.returncode != 0 or ran.stdout == "x\n"
