# SPDX-License-Identifier: Apache-2.0
"""A random walk of everyday use. A feature joins it as one more function below @step."""

import random
import signal

from cluster import wait_until
from jobs import ready

# A job keeps its type for life.
KINDS = {f"walk-{i}": "service" for i in range(4)}
KINDS |= {"walk-batch": "batch", "walk-system": "system", "walk-sysbatch": "sysbatch"}
SPACES = {"walk-2": "team", "walk-3": "team"}  # the others' is the default one
UNKNOWN = "00000000-0000-0000-0000-000000000000"
SNAPSHOT = "/var/tmp/walk.snap"
OUTER_KEY = "/var/tmp/walk.key"
STEPS = {}


def step(weight):
    """How often, beside the others."""

    def add(function):
        STEPS[function] = weight
        return function

    return add


def task(name, script, **more):
    return {
        "Name": name,
        "Driver": "raw_exec",
        "Config": {"command": "/bin/sh", "args": ["-c", script]},
        "Resources": {"CPU": 20, "MemoryMB": 16},
        "LogConfig": {"MaxFiles": 1, "MaxFileSizeMB": 1},
        "KillTimeout": 2 * 10**9,
    } | more


class Walk:
    def __init__(self, agent, seed):
        self.agent = agent
        self.dice = random.Random(seed)
        self.taken = []

    def go(self):
        act = self.dice.choices(list(STEPS), STEPS.values())[0]
        self.taken.append(act.__name__)
        act(self)

    def ask(self, method, path, body=None):
        """An answer must come; what it says depends on what happened before."""
        status, _, answer = self.agent.host.http(method, path, body)
        why = f" ({answer.strip()[:200]})" if status != 200 and isinstance(answer, str) else ""
        self.taken[-1] += f" {method} {path} {status}{why}"
        return answer if status == 200 else None

    def name(self):
        return self.dice.choice(list(KINDS))

    def job(self, name, rest="", query=""):
        return f"/v1/job/{name}{rest}?namespace={SPACES.get(name, 'default')}{query}"

    def alloc(self):
        """Any; an unknown one where there is none."""
        found = self.ask("GET", "/v1/allocations?namespace=*")
        return self.dice.choice(found)["ID"] if found else UNKNOWN

    def node(self):
        return self.ask("GET", "/v1/nodes")[0]["ID"]

    def start(self):
        self.agent.start()
        ready(self.agent)

    def end(self):
        """Told to stop, it ends well: a report of a sanitizer is no success. `systemctl stop` would
        send SIGCONT after SIGTERM, and LeakSanitizer hangs if that comes while it stops the
        threads."""
        self.agent.kill(signal.SIGTERM)
        ended = self.agent.host.unit(self.agent.unit, "Result", "ExecMainStatus")
        assert ended["Result"] == "success", ended


# ---- jobs ----


@step(4)
def keep_a_variable(w):
    path = f"nomad/jobs/{w.name()}"
    w.ask("PUT", f"/v1/var/{path}", {"Path": path, "Items": {"n": str(w.dice.random())}})
    w.ask("GET", "/v1/vars?prefix=nomad")
    w.ask(w.dice.choice(["GET", "GET", "DELETE"]), f"/v1/var/{path}")


@step(1)
def rotate_the_keys(w):
    w.ask("PUT", "/v1/operator/keyring/rotate" + w.dice.choice(["", "?full=true"]))


@step(2)
def limit_the_team(w):
    """Or lift the limit."""
    cpu = w.dice.choice([100, 1000])
    limit = {"Region": "global", "RegionLimit": {"CPU": cpu}}
    w.ask("PUT", "/v1/quota", {"Name": "team", "Limits": [limit]})
    quota = w.dice.choice(["team", ""])
    w.ask("PUT", "/v1/namespace/team", {"Name": "team", "Quota": quota})
    w.ask("GET", "/v1/quota-usages")


@step(1)
def add_namespace(walk):
    walk.ask("PUT", "/v1/namespace/team", {"Name": "team"})


def ask_for_a_place(dice, group, first):
    """Constraints come and go with the versions; ports are the group's or a task's."""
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
def run(walk):
    """A job or another version of it: in place where only `Meta` differs."""
    dice, name = walk.dice, walk.name()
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
    ask_for_a_place(dice, group, tasks[0])
    group["RestartPolicy"] = {"Attempts": 1, "Delay": 10**8, "Interval": 10**10, "Mode": "fail"}
    if kind in ("system", "sysbatch"):
        group["Count"] = 1
    body = {"ID": name, "Name": name, "Type": kind, "Datacenters": ["dc1"], "TaskGroups": [group]}
    body["Namespace"] = SPACES.get(name, "default")
    if kind == "service" and dice.random() < 0.5:
        body["Update"] = {"MaxParallel": 1, "MinHealthyTime": 10**8}
    walk.ask("PUT", "/v1/jobs", {"Job": body | {"Meta": {"n": str(dice.random())}}})


@step(4)
def change_in_place(walk):
    """Nothing but the job's texts: tasks go on, and the agent has other copies of their names."""
    job = walk.ask("GET", walk.job(walk.name()))
    for i in range(walk.dice.randint(1, 8) if job else 0):
        job["Meta"] = {"n": f"{i} {walk.dice.random()}"}
        walk.ask("PUT", "/v1/jobs", {"Job": job})


@step(10)
def scale(walk):
    name = walk.name()
    for _ in range(walk.dice.randint(1, 10)):
        body = {"Target": {"Group": "g"}, "Count": walk.dice.randint(0, 5)}
        walk.ask("PUT", walk.job(name, "/scale"), body)


@step(3)
def stop(walk):
    purge = walk.dice.choice(["true", "false"])
    walk.ask("DELETE", walk.job(walk.name(), query=f"&purge={purge}"))


@step(3)
def revert(walk):
    name = walk.name()
    found = walk.ask("GET", walk.job(name, "/versions"))
    if found:
        version = walk.dice.choice(found["Versions"])["Version"]
        walk.ask("PUT", walk.job(name, "/revert"), {"JobID": name, "JobVersion": version})


@step(2)
def launch(walk):
    """A run by hand, which may be too slow. The clock's own time never comes."""
    group = {"Name": "g", "Tasks": [task("t", walk.dice.choice(["true", "sleep 5"]))]}
    name, how, verb = walk.dice.choice(
        [
            ("walk-nightly", {"Periodic": {"Spec": "0 0 1 1 * 2099"}}, "/periodic/force"),
            ("walk-asked", {"ParameterizedJob": {}}, "/dispatch"),
        ]
    )
    job = {"ID": name, "Type": "batch", "TaskGroups": [group | {"MaxRunDuration": 10**9}]}
    walk.ask("PUT", "/v1/jobs", {"Job": job | how})
    walk.ask("PUT", walk.job(name, verb), {"Count": 2, "Payload": "eA=="})


@step(2)
def pause(walk):
    state = walk.dice.choice(["pause", "run", "scheduled"])
    walk.ask("PUT", f"/v1/client/allocation/{walk.alloc()}/pause", {"ScheduleState": state})


@step(2)
def evaluate(walk):
    name = walk.name()
    options = {"ForceReschedule": walk.dice.random() < 0.5}
    walk.ask("PUT", walk.job(name, "/evaluate"), {"JobID": name, "EvalOptions": options})


@step(1)
def ask_for_too_much(walk):
    """What cannot be kept is refused, and nothing else comes of it."""
    deep = []
    for _ in range(walk.dice.randint(30, 70)):
        deep = [deep]
    config = {"command": "/bin/true", "args": deep}
    group = {"Name": "g", "Tasks": [{"Name": "t", "Driver": "raw_exec", "Config": config}]}
    body = {"ID": "deep", "Name": "deep", "Datacenters": ["dc1"], "TaskGroups": [group]}
    walk.ask("PUT", "/v1/jobs", {"Job": body})


# ---- allocations ----


@step(4)
def act_on_an_allocation(walk):
    one = walk.alloc()
    path, body = walk.dice.choice(
        [
            (f"/v1/allocation/{one}/stop", None),
            (f"/v1/client/allocation/{one}/restart", {}),
            (f"/v1/client/allocation/{one}/signal", {"Signal": "SIGHUP"}),
            (f"/v1/client/allocation/{one}/gc", None),
        ]
    )
    walk.ask("GET" if path.endswith("/gc") else "PUT", path, body)


@step(3)
def look(walk):
    one = walk.alloc()
    for path in (
        f"/v1/allocation/{one}",
        f"/v1/client/allocation/{one}/stats",
        f"/v1/client/fs/ls/{one}?path=/",
        f"/v1/client/fs/logs/{one}?task=main&type=stdout&plain=true",
        "/v1/evaluations",
        "/v1/agent/self",
        "/v1/metrics?format=prometheus",
    ):
        walk.ask("GET", path)


@step(1)
def execute(walk):
    one = walk.alloc()
    ran = walk.agent.cli("alloc", "exec", "-task", "main", one, "/bin/echo", "x", check=False)
    walk.taken[-1] += f" exit code {ran.returncode}"


# ---- the node and the servers ----


@step(1)
def drain(walk):
    node = walk.node()
    spec = {
        "Deadline": walk.dice.choice([-1, 0, 10**9, 10**10]),
        "IgnoreSystemJobs": walk.dice.random() < 0.3,
    }
    walk.ask("PUT", f"/v1/node/{node}/drain", {"DrainSpec": spec})
    for _ in range(walk.dice.randint(0, 3)):
        walk.go()
    walk.taken.append("end of a drain")
    walk.ask("PUT", f"/v1/node/{walk.node()}/drain", {"DrainSpec": None, "MarkEligible": True})


@step(1)
def collect(walk):
    walk.ask("PUT", "/v1/system/gc")
    walk.ask("GET", "/v1/client/gc")


@step(1)
def save(walk):
    address = f"http://{walk.agent.host.address}:4646/v1/operator/snapshot"
    walk.agent.host.run("curl", "-sSf", "-o", SNAPSHOT, address)
    key = walk.agent.cli("operator", "root", "keyring", "export", check=False)  # maybe none yet
    walk.agent.host.write(OUTER_KEY, key.stdout, "0600")


@step(1)
def restore(walk):
    if walk.agent.host.run("test", "-e", SNAPSHOT, check=False).returncode == 0:
        walk.agent.cli("operator", "snapshot", "restore", SNAPSHOT)


@step(1)
def lose_the_servers_state(walk):
    """What the client runs is unknown to them until an older state is back, if there is one."""
    walk.end()
    walk.agent.host.run("rm", "-rf", f"{walk.agent.data_dir}/server")
    walk.start()
    if walk.agent.host.run("test", "-s", OUTER_KEY, check=False).returncode == 0:
        walk.agent.cli("operator", "root", "keyring", "import", OUTER_KEY)
    restore(walk)
    add_namespace(walk)


@step(1)
def restart(walk):
    walk.end()
    walk.start()


@step(1)
def kill(walk):
    walk.agent.kill(signal.SIGKILL)
    walk.start()


@step(1)
def reload(walk):
    headers = f'http_api_response_headers {{ X-Walk = "{walk.dice.random()}" }}'
    walk.agent.host.write("/etc/nomad-test/agent.hcl", f"{walk.agent.config}\n{headers}\n")
    walk.agent.send(signal.SIGHUP)


# ---- the end ----


def clear_away(walk):
    """Nothing is left of what ran."""
    walk.taken.append("the end")
    walk.ask("PUT", f"/v1/node/{walk.node()}/eligibility", {"Eligibility": "eligible"})
    for job in walk.ask("GET", "/v1/jobs?namespace=*"):
        walk.ask("DELETE", walk.job(job["ID"], query="&purge=true"))
    wait_until(lambda: not walk.agent.host.units("nomad-*-*.service"), 120, "no unit of a task")
