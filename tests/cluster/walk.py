# SPDX-License-Identifier: Apache-2.0
"""A random walk of everyday use. A feature joins it as one more function below @step.

The sequence of steps is a shuffled list that depends only on the seed. Each step draws from a
random stream of its own, so the state that one step finds never changes the choices of another."""

import collections
import random
import re
import signal
import time

import jobs
from cluster import CONFIG_FILE, wait_until
from jobs import alloc_path, ready
from signed import claims, is_signed
from test_checks import check, results, wait_status

# A job keeps its type for life.
KINDS = {f"walk-{i}": "service" for i in range(4)}
KINDS |= {"walk-batch": "batch", "walk-system": "system", "walk-sysbatch": "sysbatch"}
SPACES = {"walk-2": "team", "walk-3": "team"}  # the others' is the default one
UNKNOWN = "00000000-0000-0000-0000-000000000000"
SNAPSHOT = "/var/tmp/walk.snap"
OUTER_KEY = "/var/tmp/walk.key"
STEPS = {}
PEER_OF_STEP = {}
# What the agent's configuration needs for the steps of each peer.
PEER_CONFIG = {
    "vault": """
vault {
  enabled = true
  address = "http://127.0.0.1:8200"
}
""",
    "consul": """
consul {
  token       = "root"
  follow_keys = "followed/"

  task_identity {
    aud = ["consul.io"]
    ttl = "1h"
  }
}
""",
}


def step(count, peer=None):
    """Registers a step that occurs `count` times in a round and may need "vault" or "consul"."""

    def add(function):
        STEPS[function] = count
        PEER_OF_STEP[function] = peer
        return function

    return add


def plan(seed, rounds):
    """Returns the steps of a walk. A longer walk begins with the steps of a shorter one."""
    order, steps = random.Random(f"{seed}/order"), []
    for _ in range(rounds):
        one_round = [function for function, count in STEPS.items() for _ in range(count)]
        order.shuffle(one_round)
        steps += one_round
    return steps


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
    def __init__(self, agent, seed, peers):
        """peers: the running servers of peer_servers.py, by name. Steps of others are left out."""
        self.agent = agent
        self.seed = seed
        self.peers = peers
        self.vault, self.consul = peers.get("vault"), peers.get("consul")
        self.dice = random.Random(f"{seed}/setup")
        self.log = ["setup"]
        self.completed = collections.Counter()
        self.seconds = collections.Counter()
        self.position, self.current = 0, None
        self.drain_ends_at = None
        self.saved = None  # the value of the variable "snapshot" in the saved snapshot

    def go(self, rounds):
        set_up(self)
        for self.position, self.current in enumerate(plan(self.seed, rounds), 1):
            if self.position == self.drain_ends_at:
                end_drain(self)
            if PEER_OF_STEP[self.current] not in (None, *self.peers):
                continue
            self.dice = random.Random(f"{self.seed}/{self.position}")
            self.log.append(f"step {self.position}: {self.current.__name__}")
            begin = time.monotonic()
            self.current(self)
            self.seconds[self.current.__name__] += time.monotonic() - begin
            self.completed[self.current] += 1
        clear_away(self)

    def ask(self, method, path, body=None, refusal=None):
        """Returns the response to a request, which must succeed.

        refusal is a regular expression for "STATUS message" of the errors that are correct in some
        of the states that earlier steps may have left. The result is None after such an error."""
        status, _, answer = self.agent.http(method, path, body)
        if status == 200:
            self.log.append(f"  {method} {path}")
            return {} if answer is None else answer
        error = f"{status} {str(answer).strip()}"
        self.log.append(f"  {method} {path}: {error[:200]}")
        assert refusal and re.match(refusal, error), f"{method} {path}: {error}"
        return None

    def alternate(self, *choices):
        """Returns the next choice each time that a step occurs, so that none is left to luck."""
        first = random.Random(f"{self.seed}/{self.current.__name__}").randrange(len(choices))
        return choices[(first + self.completed[self.current]) % len(choices)]

    def unique(self, prefix):
        """Returns a value that no other step has used."""
        return f"{prefix}-{self.position}"

    def name(self):
        return self.dice.choice(list(KINDS))

    def job(self, name, rest="", query=""):
        return f"/v1/job/{name}{rest}?namespace={SPACES.get(name, 'default')}{query}"

    def find_job(self, name):
        return self.ask("GET", self.job(name), refusal="404")

    def alloc(self):
        """Returns the ID of any allocation, more often of a running one, or else an unknown ID."""
        found = self.ask("GET", "/v1/allocations?namespace=*")
        if self.dice.random() < 0.7:
            found = [alloc for alloc in found if alloc["ClientStatus"] == "running"] or found
        found.sort(key=lambda alloc: (alloc["Name"], alloc["CreateIndex"]))
        fraction = self.dice.random()
        return found[int(fraction * len(found))]["ID"] if found else UNKNOWN

    def node(self):
        return wait_until(lambda: self.agent.get("/v1/nodes"), what="the node")[0]["ID"]

    def start(self):
        self.agent.start()
        ready(self.agent)
        wait_until(lambda: self.agent.get("/v1/operator/keyring/keys"), what="a root key")

    def end(self):
        """Told to stop, it ends well: a report of a sanitizer is no success. `systemctl stop` would
        send SIGCONT after SIGTERM, and LeakSanitizer hangs if that comes while it stops the
        threads."""
        self.agent.kill(signal.SIGTERM)
        ended = self.agent.host.unit(self.agent.unit, "Result", "ExecMainStatus")
        assert ended["Result"] == "success", ended


def set_up(walk):
    wait_until(lambda: walk.agent.get("/.well-known/jwks.json")["keys"], what="a signing key")
    add_namespace(walk)
    save(walk)
    if walk.consul:
        walk.consul.enable_login()
    if walk.vault:
        call = walk.vault.call
        call("POST", "sys/mounts/kv", {"type": "kv", "options": {"version": "2"}})
        walk.vault.enable_pki()
        rules = 'path "kv/*" { capabilities = ["read"] }\n'
        rules += 'path "pki/*" { capabilities = ["update"] }'
        call("PUT", "sys/policies/acl/walk", {"policy": rules})
        call("POST", "sys/auth/jwt-nomad", {"type": "jwt"})
        keys = "http://127.0.0.1:4646/.well-known/jwks.json"
        call("POST", "auth/jwt-nomad/config", {"jwks_url": keys, "default_role": "walk"})
        role = {"role_type": "jwt", "bound_audiences": ["vault.io"], "user_claim": "sub"}
        role |= {"token_policies": ["walk"], "token_period": "45s"}
        call("POST", "auth/jwt-nomad/role/walk", role)


# ---- variables, keys and namespaces ----


def put_variable(walk, path, value):
    return walk.ask("PUT", f"/v1/var/{path}", {"Path": path, "Items": {"value": value}})


@step(3)
def keep_a_variable(walk):
    path, value = f"nomad/jobs/{walk.name()}", walk.unique("kept")
    written = put_variable(walk, path, value)
    stale = f"/v1/var/{path}?cas={written['ModifyIndex'] - 1}"
    assert walk.ask("PUT", stale, {"Path": path, "Items": {"value": "x"}}, refusal="409") is None
    assert walk.ask("GET", f"/v1/var/{path}")["Items"] == {"value": value}
    assert path in [variable["Path"] for variable in walk.ask("GET", "/v1/vars?prefix=nomad")]
    if walk.alternate(False, False, True):
        assert walk.agent.http("DELETE", f"/v1/var/{path}")[0] in (200, 204)
        assert walk.ask("GET", f"/v1/var/{path}", refusal="404") is None


@step(2)
def lock_a_variable(walk):
    """A lock that is not released expires during later steps."""
    path = walk.unique("locks/lock")
    body = {"Path": path, "Lock": {"TTL": "30s", "LockDelay": "1s"}}
    held = {"Path": path, "Lock": walk.ask("PUT", f"/v1/var/{path}?lock-acquire", body)["Lock"]}
    assert walk.ask("PUT", f"/v1/var/{path}?lock-acquire", body, refusal="409") is None
    walk.ask("PUT", f"/v1/var/{path}?lock-renew", held)
    if walk.alternate(True, False):
        walk.ask("PUT", f"/v1/var/{path}?lock-release", held)
        assert not walk.ask("GET", f"/v1/var/{path}").get("Lock")


@step(2)
def rotate_the_keys(walk):
    value = walk.unique("before-rotation")
    put_variable(walk, "rotated", value)
    key = walk.ask("PUT", "/v1/operator/keyring/rotate" + walk.alternate("", "?full=true"))["Key"]
    keys = walk.ask("GET", "/v1/operator/keyring/keys")
    assert [one["KeyID"] for one in keys if one["State"] == "active"] == [key["KeyID"]]
    assert walk.ask("GET", "/v1/var/rotated")["Items"] == {"value": value}


@step(2)
def limit_the_team(walk):
    """Or lift the limit."""
    cpu = walk.dice.choice([100, 1000])
    limit = {"Region": "global", "RegionLimit": {"CPU": cpu}}
    walk.ask("PUT", "/v1/quota", {"Name": "team", "Limits": [limit]})
    assert walk.ask("GET", "/v1/quota/team")["Limits"][0]["RegionLimit"]["CPU"] == cpu
    quota = walk.alternate("team", "")
    walk.ask("PUT", "/v1/namespace/team", {"Name": "team", "Quota": quota})
    assert walk.ask("GET", "/v1/namespace/team")["Quota"] == quota
    assert [usage["Name"] for usage in walk.ask("GET", "/v1/quota-usages")] == ["team"]


@step(1)
def add_namespace(walk):
    walk.ask("PUT", "/v1/namespace/team", {"Name": "team"})
    assert [space["Name"] for space in walk.ask("GET", "/v1/namespaces")] == ["default", "team"]


# ---- jobs ----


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
def run(walk, name=None):
    """A job or another version of it: in place where only `Meta` differs."""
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
    ask_for_a_place(dice, group, tasks[0])
    group["RestartPolicy"] = {"Attempts": 1, "Delay": 10**8, "Interval": 10**10, "Mode": "fail"}
    if kind in ("system", "sysbatch"):
        group["Count"] = 1
        group.pop("Spreads", None)
    body = {"ID": name, "Name": name, "Type": kind, "Datacenters": ["dc1"], "TaskGroups": [group]}
    body["Namespace"] = SPACES.get(name, "default")
    if kind == "service" and dice.random() < 0.5:
        body["Update"] = {"MaxParallel": 1, "MinHealthyTime": 10**8}
    meta = {"n": walk.unique("run")}
    walk.ask("PUT", "/v1/jobs", {"Job": body | {"Meta": meta}})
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
    """Nothing but the job's texts: tasks go on, and the agent has other copies of their names."""
    name = some_job(walk)
    job, changes = walk.find_job(name), walk.dice.randint(1, 8)
    for i in range(changes):
        job["Meta"] = {"n": walk.unique(f"change-{i}")}
        walk.ask("PUT", "/v1/jobs", {"Job": job})
    changed = walk.find_job(name)
    assert (changed["Meta"], changed["Version"]) == (job["Meta"], job["Version"] + changes)


@step(8)
def scale(walk):
    name = some_job(walk)
    expected = walk.find_job(name)["TaskGroups"][0]["Count"]
    for _ in range(walk.dice.randint(1, 10)):
        body = {"Target": {"Group": "g"}, "Count": walk.dice.randint(0, 5)}
        if KINDS[name] == "system" and body["Count"] > 1:
            refusal = "(?s)400 .*Count cannot exceed 1"
            assert walk.ask("PUT", walk.job(name, "/scale"), body, refusal) is None
        else:
            walk.ask("PUT", walk.job(name, "/scale"), body)
            expected = body["Count"]
        assert walk.find_job(name)["TaskGroups"][0]["Count"] == expected


@step(3)
def stop(walk):
    name, purge = some_job(walk), walk.alternate("true", "false")
    walk.ask("DELETE", walk.job(name, query=f"&purge={purge}"))
    found = walk.find_job(name)
    assert found is None if purge == "true" else found["Stop"]


@step(3)
def revert(walk):
    name = some_job(walk)
    versions = walk.ask("GET", walk.job(name, "/versions"))["Versions"]
    target = walk.dice.choice(versions)
    body = {"JobID": name, "JobVersion": target["Version"]}
    refusal = "400 .*current version" if target is versions[0] else None
    reverted = walk.ask("PUT", walk.job(name, "/revert"), body, refusal)
    assert bool(reverted) == (target is not versions[0])
    assert walk.find_job(name)["Meta"] == target["Meta"]


@step(2)
def launch(walk):
    """A run by hand, which may be too slow. The clock's own time never comes."""
    group = {"Name": "g", "Tasks": [task("t", walk.dice.choice(["true", "sleep 5"]))]}
    name, how, verb = walk.alternate(
        ("walk-nightly", {"Periodic": {"Spec": "0 0 1 1 * 2099"}}, "/periodic/force"),
        ("walk-asked", {"ParameterizedJob": {}}, "/dispatch"),
    )
    job = {"ID": name, "Type": "batch", "TaskGroups": [group | {"MaxRunDuration": 10**9}]}
    walk.ask("PUT", "/v1/jobs", {"Job": job | how})
    launched = walk.ask("PUT", walk.job(name, verb), {"Count": 2, "Payload": "eA=="})
    assert walk.ask("GET", f"/v1/evaluation/{launched['EvalID']}")["JobID"].startswith(f"{name}/")


@step(2)
def evaluate(walk):
    name = some_job(walk)
    body = {"JobID": name, "EvalOptions": {"ForceReschedule": walk.alternate(True, False)}}
    path = "/v1/evaluation/" + walk.ask("PUT", walk.job(name, "/evaluate"), body)["EvalID"]
    path += f"?namespace={SPACES.get(name, 'default')}"
    finished = ("complete", "canceled")
    wait_until(lambda: walk.agent.get(path)["Status"] in finished, what="the evaluation to end")


@step(2)
def ask_for_too_much(walk):
    """What cannot be kept is refused, and nothing else comes of it."""
    deep = []
    for _ in range(walk.dice.randint(30, 70)):
        deep = [deep]
    config = {"command": "/bin/true", "args": deep}
    group = {"Name": "g", "Tasks": [{"Name": "t", "Driver": "raw_exec", "Config": config}]}
    name = walk.unique("deep")
    body = {"ID": name, "Name": name, "Datacenters": ["dc1"], "TaskGroups": [group]}
    accepted = walk.ask("PUT", "/v1/jobs", {"Job": body}, refusal="400")
    assert bool(walk.find_job(name)) == bool(accepted)


# ---- any allocation, in whatever state it is ----

# The allocation may have ended or been collected, or the client may not have received it yet.
NOT_RUNNING = "404|400 Task not running|400 unknown task name|500 .*not eligible for GC"


@step(2)
def pause(walk):
    state = walk.dice.choice(["pause", "run", "scheduled"])
    path = f"/v1/client/allocation/{walk.alloc()}/pause"
    walk.ask("PUT", path, {"ScheduleState": state}, NOT_RUNNING)


@step(4)
def act_on_an_allocation(walk):
    one = walk.alloc()
    path, body = walk.alternate(
        (f"/v1/allocation/{one}/stop", None),
        (f"/v1/client/allocation/{one}/restart", {}),
        (f"/v1/client/allocation/{one}/signal", {"Signal": "SIGHUP"}),
        (f"/v1/client/allocation/{one}/gc", None),
    )
    walk.ask("GET" if path.endswith("/gc") else "PUT", path, body, NOT_RUNNING)


@step(3)
def look(walk):
    one = walk.alloc()
    found = walk.ask("GET", f"/v1/allocation/{one}", refusal="404")
    assert found is None if one == UNKNOWN else found["ID"] == one
    for path in (
        f"/v1/client/allocation/{one}/stats",
        f"/v1/client/fs/ls/{one}?path=/",
        f"/v1/client/fs/logs/{one}?task=main&type=stdout&plain=true",
    ):
        walk.ask("GET", path, refusal=NOT_RUNNING)
    for path in ("/v1/evaluations", "/v1/agent/self", "/v1/metrics?format=prometheus"):
        walk.ask("GET", path)


@step(1)
def execute(walk):
    one = walk.alloc()
    ran = walk.agent.cli("alloc", "exec", "-task", "main", one, "/bin/echo", "x", check=False)
    walk.log.append(f"  exit code {ran.returncode} {ran.stderr.strip()}")
    assert ran.returncode != 0 or ran.stdout == "x\n"


# ---- templates, services, checks and identities ----
#
# Each of these steps replaces the allocation of a job of its own. Most leave it running, so that
# later steps find watches, checks and tokens at work when they restart the agent or restore a
# snapshot.

# The task records its environment and appends a line to a file for each start and each SIGUSR1.
RECORDER = """
cd $NOMAD_TASK_DIR; trap 'echo >>signals' USR1; env >env; touch fine; echo >>starts
while :; do sleep 100000 & wait; done
"""
TEMPLATE = """
template {
  destination = "local/%s"
  change_mode = "%s"
  splay       = "0s"
  data        = %s
  %s
}
"""
# The HTTP and TCP checks probe the agent's own API, which saves the task a server.
SERVICE = """
service {
  name     = "%s"
  provider = "%s"
  tags     = ["%s"]
  address  = "127.0.0.1"
  port     = "4646"
  %s
}
"""
CHECKS = check("http", path="/v1/status/leader", timeout="5s") + check("tcp", timeout="5s")
CHECKS += check("script", command="/bin/sh", args=["-c", "ls $NOMAD_TASK_DIR/fine"], timeout="5s")


def template(name, text, mode="noop", more=""):
    return TEMPLATE % (name, mode, jobs.quoted(text), more)


def submit(walk, name, in_task="", in_group=""):
    """Registers a version of a job that needs a new allocation, and returns that allocation."""
    end_drain(walk)
    script = f"{RECORDER}# {walk.unique('step')}"
    text = jobs.job(name, script, in_task=in_task, in_group=in_group)
    parsed = walk.ask("POST", "/v1/jobs/parse", {"JobHCL": text, "Canonicalize": True})
    index = walk.ask("PUT", "/v1/jobs", {"Job": parsed})["JobModifyIndex"]

    def placed():
        return [alloc for alloc in walk.agent.allocs(name) if alloc["CreateIndex"] > index]

    (alloc,) = wait_until(placed, what=f"a new allocation of {name}")
    return alloc


def deploy(walk, name, **blocks):
    """Like submit(), but returns when the task has started."""
    alloc = submit(walk, name, **blocks)
    wait_started(walk, alloc)
    return alloc


def wait_started(walk, alloc):
    wait_file(walk, alloc, "starts", "\n")
    wait_until(lambda: jobs.task_state(walk.agent, alloc)["State"] == "running", what="the task")


def read(walk, alloc, path):
    return walk.agent.host.read(alloc_path(walk.agent, alloc, f"t/{path}"))


def wait_file(walk, alloc, name, text):
    def has_text():
        found = read(walk, alloc, f"local/{name}")
        assert found == text, found
        return True

    wait_until(has_text, what=f"{text!r} in {name}")


def interrupt_the_agent(walk):
    """Restarts the agent in the middle of every other occurrence of a step."""
    if walk.alternate(False, True):
        walk.dice.choice([restart, kill])(walk)


@step(1)
def operate_a_task(walk):
    """Unlike the steps that pick any allocation, this one knows that every request must work."""
    alloc = deploy(walk, "walk-operated")
    path = f"/v1/client/allocation/{alloc['ID']}"
    assert walk.agent.cli("alloc", "exec", alloc["ID"], "/bin/echo", "x").stdout == "x\n"
    walk.ask("PUT", f"{path}/signal", {"Signal": "SIGUSR1"})
    wait_file(walk, alloc, "signals", "\n")
    walk.ask("PUT", f"{path}/restart", {})
    wait_file(walk, alloc, "starts", "\n" * 2)
    walk.ask("PUT", f"{path}/pause", {"ScheduleState": "pause"})
    wait_until(lambda: not jobs.main_pid(walk.agent, alloc), what="the task to pause")
    walk.ask("PUT", f"{path}/pause", {"ScheduleState": "run"})
    wait_file(walk, alloc, "starts", "\n" * 3)


@step(4)
def render_a_variable(walk):
    mode, more, record, lines = walk.alternate(
        ("noop", "", "starts", 1),
        ("restart", "env = true", "starts", 2),
        ("signal", 'change_signal = "SIGUSR1"', "signals", 1),
        ("script", 'change_script {\n command = "/bin/sh"\n timeout = "1m"\n args = %s\n}'
         % '["-c", "echo >>$NOMAD_TASK_DIR/scripts"]', "scripts", 1),
    )
    path, first, second = "nomad/jobs/walk-template", walk.unique("first"), walk.unique("second")
    put_variable(walk, path, first)
    text = 'VALUE={{ with nomadVar "%s" }}{{ .value }}{{ end }}' % path
    alloc = deploy(walk, "walk-template", in_task=template("out", text, mode, more))
    assert read(walk, alloc, "local/out") == f"VALUE={first}"
    put_variable(walk, path, second)
    wait_file(walk, alloc, "out", f"VALUE={second}")
    wait_file(walk, alloc, record, "\n" * lines)
    if mode == "restart":
        assert f"VALUE={second}\n" in read(walk, alloc, "local/env")


@step(2)
def register_a_service(walk):
    tag = walk.unique("tag")
    text = '{{ range nomadService "%s.listed" }}{{ .Address }}:{{ .Port }}{{ end }}' % tag
    service = SERVICE % ("listed", "nomad", tag, "")
    alloc = deploy(walk, "walk-service", in_group=service, in_task=template("out", text))

    def instances():
        return [s["AllocID"] for s in walk.agent.get("/v1/service/listed") if tag in s["Tags"]]

    wait_until(lambda: instances() == [alloc["ID"]], what="the service")
    wait_file(walk, alloc, "out", "127.0.0.1:4646")
    if walk.alternate(False, True):
        walk.ask("DELETE", walk.job("walk-service"))
        wait_until(lambda: not instances(), what="the service to be deregistered")


@step(2)
def fail_a_check(walk):
    service = SERVICE % ("checked", "nomad", walk.unique("tag"), CHECKS)
    alloc = deploy(walk, "walk-checks", in_group=service)
    wait_status(walk.agent, alloc, http="success", tcp="success", script="success")
    interrupt_the_agent(walk)
    walk.agent.host.run("rm", alloc_path(walk.agent, alloc, "t/local/fine"))
    wait_status(walk.agent, alloc, http="success", tcp="success", script="failure")


@step(2)
def use_an_identity(walk):
    """The short-lived identity goes on being renewed during later steps."""
    blocks = "identity {\n file = true\n}\n"
    blocks += 'identity {\n name = "short"\n aud = ["walk"]\n ttl = "8s"\n file = true\n}'
    value = walk.unique("own")
    put_variable(walk, "nomad/jobs/walk-identity", value)
    alloc = deploy(walk, "walk-identity", in_task=blocks)
    first = read(walk, alloc, "secrets/nomad_short.jwt").strip()
    assert claims(first)["nomad_allocation_id"] == alloc["ID"]
    assert is_signed(first, walk.ask("GET", "/.well-known/jwks.json")["keys"])
    header = "Authorization: Bearer " + read(walk, alloc, "secrets/nomad_token").strip()
    socket = alloc_path(walk.agent, alloc, "t/secrets/api.sock")
    url = "http://localhost/v1/var/nomad/jobs/walk-identity"
    found = walk.agent.host.run("curl", "-sSf", "--unix-socket", socket, "-H", header, url)
    assert f'"{value}"' in found.stdout
    if walk.alternate(False, True):
        wait_until(
            lambda: claims(read(walk, alloc, "secrets/nomad_short.jwt"))["exp"]
            > claims(first)["exp"],
            what="a renewed identity",
        )


# ---- Vault ----

VAULT_TASK = """
vault {}
secret "stored" {
  provider = "vault"
  path     = "kv/walk"
}
env {
  STORED = "${secret.stored.value}"
}
"""


@step(2, "vault")
def read_vault_secrets(walk):
    """The short-lived certificate goes on being reissued during later steps."""
    value = walk.unique("secret")
    walk.vault.call("POST", "kv/data/walk", {"data": {"value": value}})
    certificate = '{{ with pkiCert "pki/issue/web" "common_name=a" "ttl=10s" }}{{ .Cert }}{{ end }}'
    blocks = VAULT_TASK + template("cert", certificate)
    blocks += template("out", '{{ with secret "kv/walk" }}{{ .Data.data.value }}{{ end }}')
    alloc = deploy(walk, "walk-secrets", in_task=blocks)
    interrupt_the_agent(walk)
    assert read(walk, alloc, "local/out") == value
    assert f"STORED={value}\n" in read(walk, alloc, "local/env")
    assert read(walk, alloc, "local/cert").startswith("-----BEGIN CERTIFICATE-----")
    token = read(walk, alloc, "secrets/vault_token")
    assert walk.vault.lookup_token(token)["policies"] == ["default", "walk"]


@step(1, "vault")
def wait_for_a_sealed_vault(walk):
    walk.vault.seal()
    alloc = submit(walk, "walk-sealed", in_task="vault {}")
    wait_until(lambda: "Vault is sealed" in str(jobs.events(walk.agent, alloc)), what="the event")
    walk.vault.unseal()
    wait_started(walk, alloc)
    token = read(walk, alloc, "secrets/vault_token")
    assert walk.vault.lookup_token(token)
    walk.ask("DELETE", walk.job("walk-sealed"))
    wait_until(lambda: not walk.vault.lookup_token(token), what="the token to be revoked")


# ---- Consul ----


@step(2, "consul")
def register_in_consul(walk):
    name = walk.unique("in-consul")
    alloc = deploy(walk, "walk-consul", in_group=SERVICE % (name, "consul", "tag", CHECKS))
    passing = {"http": "passing", "tcp": "passing", "script": "passing"}
    wait_until(lambda: walk.consul.check_states(name) == passing, what="passing checks")
    assert set(results(walk.agent, alloc)) == set(passing)
    if walk.alternate(False, True):
        walk.ask("DELETE", walk.job("walk-consul"))
        wait_until(lambda: not walk.consul.services(name), what="the service to be deregistered")


@step(2, "consul")
def render_a_consul_key(walk):
    first, second = walk.unique("first"), walk.unique("second")
    walk.consul.put_key("walk/key", first)
    text = '{{ key "walk/key" }}{{ range tree "walk" }} {{ .Key }}{{ end }}'
    text += '{{ range service "consul" }} {{ .Node }}{{ end }}'
    alloc = deploy(walk, "walk-key", in_task="consul {}\n" + template("out", text))
    assert read(walk, alloc, "local/out").startswith(f"{first} key")
    interrupt_the_agent(walk)
    walk.consul.put_key("walk/key", second)
    wait_file(walk, alloc, "out", f"{second} key {walk.consul.NODE}")
    assert walk.consul.token_is_valid(read(walk, alloc, "secrets/consul_token"))


@step(1, "consul")
def follow_a_consul_key(walk):
    value = walk.unique("followed")
    walk.consul.put_key("followed/key", value)
    wait_until(
        lambda: walk.agent.get("/v1/var/followed/key")["Items"]["value"] == value,
        what="the key's variable",
    )


@step(1, "consul")
def replace_consul(walk):
    """The new Consul knows none of the keys, services and tokens of the old one."""
    walk.consul.stop()
    walk.consul.start(walk.consul.root_token).enable_login()
    follow_a_consul_key(walk)


# ---- the node and the servers ----


@step(2)
def drain(walk):
    """The drain lasts for up to three more steps, or until one needs a new allocation."""
    spec = {
        "Deadline": walk.dice.choice([-1, 0, 10**9, 10**10]),
        "IgnoreSystemJobs": walk.dice.random() < 0.3,
    }
    path = f"/v1/node/{walk.node()}"
    walk.ask("PUT", f"{path}/drain", {"DrainSpec": spec})
    assert walk.ask("GET", path)["SchedulingEligibility"] == "ineligible"
    walk.drain_ends_at = walk.position + 1 + walk.dice.randint(0, 3)


def end_drain(walk):
    """Also ends a drain that a restored snapshot has brought back."""
    path = f"/v1/node/{walk.node()}"
    if walk.ask("GET", path)["SchedulingEligibility"] != "eligible":
        walk.ask("PUT", f"{path}/drain", {"DrainSpec": None, "MarkEligible": True})
        node = walk.ask("GET", path)
        assert (node["SchedulingEligibility"], node["DrainStrategy"]) == ("eligible", None)


def job_versions(walk):
    """Returns the modification index of each job that garbage collection has to keep."""
    found = walk.ask("GET", "/v1/jobs?namespace=*")
    kept = [job for job in found if job["Type"] in ("service", "system") and not job["Stop"]]
    return {job["ID"]: job["JobModifyIndex"] for job in kept}


@step(1)
def collect(walk):
    before = job_versions(walk)
    walk.ask("PUT", "/v1/system/gc")
    walk.ask("GET", "/v1/client/gc")
    assert job_versions(walk) == before


@step(2)
def save(walk):
    walk.saved = walk.unique("saved")
    put_variable(walk, "snapshot", walk.saved)
    address = f"http://{walk.agent.host.address}:4646/v1/operator/snapshot"
    walk.agent.host.run("curl", "-sSf", "-o", SNAPSHOT, address)
    key = walk.agent.cli("operator", "root", "keyring", "export")
    walk.agent.host.write(OUTER_KEY, key.stdout, "0600")
    put_variable(walk, "snapshot", "changed after the snapshot")


@step(1)
def restore(walk):
    walk.agent.cli("operator", "root", "keyring", "import", OUTER_KEY)
    walk.agent.cli("operator", "snapshot", "restore", SNAPSHOT)
    assert walk.ask("GET", "/v1/var/snapshot")["Items"] == {"value": walk.saved}


@step(2)
def lose_the_servers_state(walk):
    """What the client runs is unknown to them until an older state is back, if there is one."""
    walk.end()
    walk.agent.host.run("rm", "-rf", f"{walk.agent.data_dir}/server")
    walk.start()
    assert walk.ask("GET", "/v1/jobs?namespace=*") == []
    if walk.alternate(True, False):
        restore(walk)
    add_namespace(walk)


@step(1)
def restart(walk):
    before = job_versions(walk)
    walk.end()
    walk.start()
    assert job_versions(walk) == before


@step(1)
def kill(walk):
    before = job_versions(walk)
    walk.agent.kill(signal.SIGKILL)
    walk.start()
    assert job_versions(walk) == before


@step(1)
def reload(walk):
    value = walk.unique("reloaded")
    headers = f'http_api_response_headers {{ X-Walk = "{value}" }}'
    walk.agent.host.write(CONFIG_FILE, f"{walk.agent.config}\n{headers}\n", "0640")
    walk.agent.send(signal.SIGHUP)
    wait_until(
        lambda: walk.agent.http("GET", "/v1/status/leader")[1]["X-Walk"] == value,
        what="the new header",
    )


# ---- the end ----


def clear_away(walk):
    """Nothing is left of what ran."""
    walk.log.append("the end")
    end_drain(walk)
    for job in walk.ask("GET", "/v1/jobs?namespace=*"):
        walk.ask("DELETE", walk.job(job["ID"], query="&purge=true"))
    wait_until(lambda: not walk.agent.host.units("nomad-*-*.service"), 120, "no unit of a task")
    walk.end()
