# SPDX-License-Identifier: Apache-2.0
"""The state of a random walk, and the registry of its steps."""

import collections
import random
import re
import signal

from cluster import wait_until
from jobs import ready

# A job keeps its type for life.
KINDS = {f"walk-{i}": "service" for i in range(4)}
KINDS |= {"walk-batch": "batch", "walk-system": "system", "walk-sysbatch": "sysbatch"}
SPACES = {"walk-2": "team", "walk-3": "team"}  # Other jobs use the default namespace.
UNKNOWN = "00000000-0000-0000-0000-000000000000"
SNAPSHOT = "/var/tmp/walk.snap"
OUTER_KEY = "/var/tmp/walk.key"
STEPS = {}
PEER_OF_STEP = {}


def step(count, peer=None):
    """Registers a step that occurs `count` times in a round and may need "vault" or "consul"."""

    def add(function):
        STEPS[function] = count
        PEER_OF_STEP[function] = peer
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

    def request(self, method, path, body=None, refusal=None):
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
        return self.request("GET", self.job(name), refusal="404")

    def alloc(self):
        """Returns the ID of any allocation, more often of a running one, or else an unknown ID."""
        found = self.request("GET", "/v1/allocations?namespace=*")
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
        """Stops the agent and checks that it exits cleanly, without a sanitizer report.

        `systemctl stop` would send SIGCONT after SIGTERM, and LeakSanitizer hangs if that signal
        arrives while it stops the threads.
        """
        self.agent.kill(signal.SIGTERM)
        ended = self.agent.host.unit(self.agent.unit, "Result", "ExecMainStatus")
        assert ended["Result"] == "success", ended
