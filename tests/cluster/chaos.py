# SPDX-License-Identifier: Apache-2.0
"""Servers under fire: clients that write down what they asked and heard, and faults from a seed."""

import collections
import http.client
import random
import signal
import threading
import time

import fleet
import history
from cluster import wait_until
from history import Request

SERVICES = [f"service-{i}" for i in range(6)]
# What says so has not happened and never will.
REFUSALS = (
    "No cluster leader", "too many writes in flight", "is full: make room", "Connection refused"
)  # fmt: skip
FULL = "/var/lib/nomad/full"
LARGE, MANY = "x" * 1000000, 150  # more than what servers allocate ahead
CLOCK = "/run/clock-jump"


def job(name, script, kind="service", count=1, value=None):
    task = {
        "Name": "t",
        "Driver": "raw_exec",
        "Config": {"command": "/bin/sh", "args": ["-c", script]},
        "Resources": {"CPU": 20, "MemoryMB": 10},
        "LogConfig": {"MaxFiles": 1, "MaxFileSizeMB": 1},
        "KillTimeout": 1000000000,
    }
    group = {"Name": "g", "Count": count, "Tasks": [task], "EphemeralDisk": {"SizeMB": 10}}
    body = {"ID": name, "Name": name, "Type": kind, "Datacenters": ["dc1"], "TaskGroups": [group]}
    return {"Job": body | {"Meta": {"value": value or name}}}


class Journal:
    """All requests of all clients."""

    def __init__(self):
        self.requests = []
        self.harm = []  # seen while it happened
        self.answers = collections.Counter()  # by client and outcome
        self.texts = collections.Counter()  # by client and what it was told of a failure


class Client(threading.Thread):
    """Asks one server for one thing after the other until it is told to stop."""

    def __init__(self, agent, journal, seed):
        super().__init__(daemon=True)
        self.agent, self.journal = agent, journal
        self.name = agent.host.label
        self.dice = random.Random(f"{seed}-{self.name}")
        self.asked = 0
        self.end = threading.Event()

    def stop(self):
        self.end.set()
        self.join(120)
        assert not self.is_alive()

    def run(self):
        kinds = {self.put: 5, self.get: 6, self.stop_job: 1, self.once: 2, self.look: 1}
        while not self.end.wait(0.1):
            self.asked += 1
            self.dice.choices(list(kinds), kinds.values())[0]()

    def ask(self, request, method, path, body=None):
        """Notes the request and what came of it; returns the answer's body where it was taken."""
        self.journal.requests.append(request)
        request.begin = time.monotonic()
        try:
            status, _, answer = self.agent.host.http(method, path, body, timeout=30)
        except (OSError, http.client.HTTPException) as error:
            status, answer = 0, repr(error)
        end = time.monotonic()
        if status == 200:
            request.end, request.outcome = end, "ok"
        elif status == 404 or any(text in answer for text in REFUSALS):
            request.outcome = "fail"
        self.journal.answers[self.name, request.outcome] += 1
        if status not in (200, 404):
            self.journal.texts[self.name, f"{request.kind}: {status} {answer.strip()}"] += 1
        return status, answer

    def write(self, kind, name, method, path, body=None, value=None):
        request = Request(self.name, kind, name, value)
        status, answer = self.ask(request, method, path, body)
        if status == 200:
            request.index = answer["JobModifyIndex"]

    def put(self, name=None):
        name, value = name or self.dice.choice(SERVICES), f"{self.name}-{self.asked}-{name or ''}"
        body = job(name, "exec sleep 100000", count=self.dice.choice((0, 0, 1, 2)), value=value)
        self.write("put", name, "PUT", "/v1/jobs", body, value)

    def stop_job(self):
        name = self.dice.choice(SERVICES)
        self.write("stop", name, "DELETE", f"/v1/job/{name}")

    def once(self):
        """A batch job that leaves a line each time it runs."""
        name = f"once-{self.name}-{self.asked}"
        body = job(name, f"echo ran >>/var/tmp/{name}", "batch")
        self.write("put", name, "PUT", "/v1/jobs", body, name)

    def get(self, name=None):
        request = Request(self.name, "get", name or self.dice.choice(SERVICES))
        status, answer = self.ask(request, "GET", f"/v1/job/{request.job}?consistent")
        if status == 200:
            saw(request, answer)
        elif status == 404:
            request.end, request.outcome = time.monotonic(), "ok"
            request.value = history.ABSENT

    def look(self):
        """What any server shows at any time is a state that the cluster was in."""
        try:
            status, _, seen = self.agent.host.http("GET", "/v1/allocations?stale")
        except (OSError, http.client.HTTPException):
            return
        if status == 200:
            self.journal.harm += history.check_allocations(seen)


def saw(request, answer):
    request.index = answer["JobModifyIndex"]
    request.value = history.STOPPED if answer["Stop"] else answer["Meta"]["value"]


class Trouble:
    """Faults, one after the other. Each ends when its effect was seen and everything is whole."""

    def __init__(self, servers, client, journal, seed, long=False):
        self.servers, self.client, self.journal = servers, client, journal
        self.dice = random.Random(f"{seed}")
        self.faults = [self.kill_leader] * 5
        self.faults += [self.kill_all, self.cut_leader, self.cut_one_way, self.freeze_leader]
        self.faults += [self.fill_disk, self.jump_clocks, self.kill_client]
        if long:
            self.faults += [self.fill_log, self.lose_disk] + [self.kill_leader] * 10
        self.bag = []
        self.done = collections.Counter()

    def others(self, *without):
        return [one for one in self.servers if one not in without]

    def some_answers(self, outcome=None):
        """Of this kind, or of any."""

        def count():
            answers = list(self.journal.answers.items())
            return sum(n for (_, kind), n in answers if outcome in (None, kind))

        before = count()
        wait_until(lambda: count() > before + 15, 120, "answers")

    def all_well(self):
        """One leader for all, and every server takes requests again."""
        fleet.wait_leader(self.servers)
        taken = {s.host.label: self.journal.answers[s.host.label, "ok"] for s in self.servers}
        wait_until(
            lambda: all(self.journal.answers[who, "ok"] > n for who, n in taken.items()),
            120,
            "requests that every server takes",
        )

    def next(self):
        if not self.bag:
            self.bag = self.dice.sample(self.faults, len(self.faults))
        fault = self.bag.pop()
        began = time.monotonic()
        fault()
        over = time.monotonic()
        self.all_well()
        took = f"{over - began:.1f} s, well again in {time.monotonic() - over:.1f} s"
        print(f"{time.strftime('%T')} {fault.__name__}: {took}", flush=True)
        self.done[fault.__name__] += 1

    def kill_leader(self):
        leader = fleet.wait_leader(self.servers)
        leader.kill()
        fleet.wait_leader(self.others(leader))
        leader.start()

    def kill_all(self):
        for one in self.servers:
            one.send(signal.SIGKILL)
        for one in self.servers:
            wait_until(lambda a=one: not a.alive(), 60, "the end of a killed server")
            one.start()

    def kill_client(self):
        self.client.kill()
        self.client.start()

    def cut_leader(self):
        leader = fleet.wait_leader(self.servers)
        leader.host.cut()
        try:
            fleet.wait_leader(self.others(leader))
        finally:
            leader.host.heal()

    def cut_one_way(self):
        """What goes from or to one server is lost on some of its ways. The others can agree, so
        somebody leads."""
        one = self.dice.choice(self.servers)
        links = [link for other in self.others(one) for link in ((one, other), (other, one))]
        for a, b in self.dice.sample(links, self.dice.randint(1, 3)):
            a.host.mute(b.host)
        self.some_answers("ok")
        for one in self.servers:
            one.host.unmute()

    def freeze_leader(self):
        """It wakes up to questions about what changed meanwhile, and takes itself for the leader."""
        leader = fleet.wait_leader(self.servers)
        leader.send(signal.SIGSTOP)
        fleet.wait_leader(self.others(leader))
        self.some_answers("ok")
        late = Client(leader, self.journal, None)
        asking = [threading.Thread(target=late.get, args=(name,)) for name in SERVICES * 3]
        for one in asking:
            one.start()
        leader.send(signal.SIGCONT)
        for one in asking:
            one.join()

    def fill_disk(self):
        """A leader hands over what it has to do; what no longer finds room gives up."""
        one = fleet.wait_leader(self.servers)
        one.host.run("sh", "-c", f"cat /dev/zero >{FULL}", check=False)
        fleet.wait_leader(self.others(one))
        self.some_answers()
        self.free_disk(one)

    def free_disk(self, one):
        one.host.run("rm", FULL)
        if not one.alive():
            one.start()

    def fill_log(self):
        """Large jobs come in until one server has no room for its log and gives up."""
        one = self.dice.choice(self.servers)
        one.host.run("sh", "-c", f"cat /dev/zero >{FULL}", check=False)
        large = job("large", "true", count=0)
        for i in range(MANY):
            large["Job"]["Meta"] = {"text": f"{i} {LARGE}"}
            self.others(one)[0].host.http("PUT", "/v1/jobs", large)
            if not one.alive():
                break
        self.free_disk(one)

    def lose_disk(self):
        """The server comes back as a new one, which takes the old one's place."""

        def votes():
            answer = one.get("/v1/operator/raft/configuration")
            return {server["ID"]: server["Voter"] for server in answer["Servers"]}

        one = self.dice.choice(self.servers)
        before = votes()
        one.kill()
        one.host.run("find", one.data_dir, "-mindepth", "1", "-delete")
        one.start()

        def replaced():
            now = votes()
            return now != before and list(now.values()) == [True] * 3

        wait_until(replaced, 120, "three votes, one of them new")

    def jump_clocks(self):
        """Each server's wall clock goes somewhere else, at most half a day from the true time."""
        for one in self.servers:
            one.host.write(CLOCK, str(self.dice.randint(-43200, 43200)))
        self.some_answers()
