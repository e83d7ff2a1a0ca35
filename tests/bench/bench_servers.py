#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Servers under load: real agents with their data on the disk, made-up nodes and callers.

  tests/bench/bench_servers.py [--build DIR] [--dir DIR] [--peer NOMAD] [beats]...

Each figure is compared with one from the same moments wherever there is one to compare with. A
figure never fails the run.
"""

import argparse
import concurrent.futures
import http.client
import itertools
import json
import os
import re
import resource
import select
import shutil
import socket
import ssl
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
KILLS = 20
ELECTION = 1.0  # seconds; without raft_multiplier
OPTIONS = argparse.Namespace()
NUMBERS = itertools.count()
PROCESSES = []  # whatever was started
# Nomad's own server, alone and asking nobody.
PEER = {
    "disable_update_check": True,
    "server": {"bootstrap_expect": 1},
    "consul": {"server_auto_join": False, "auto_advertise": False},
}


def spawn(*argv, **how):
    """Runs before the machine's other users, whose work is none of the figures."""
    process = subprocess.Popen(argv, start_new_session=True, **how)
    PROCESSES.append(process)
    if os.geteuid() == 0:
        os.setpriority(os.PRIO_PROCESS, process.pid, -15)
        if os.path.exists(f"/proc/{process.pid}/autogroup"):
            with open(f"/proc/{process.pid}/autogroup", "w", encoding="ascii") as f:
                f.write("-15")
    return process


def say(text=""):
    print(text, flush=True)


def row(name, value, note=""):
    say(f"  {name:<58} {value:>14}  {note}")


def beside(ours, peers):
    return f"Nomad: {peers:.5g}, {peers / ours:.1f} times that" if peers else ""


def cpu_of(pid):
    return time.clock_gettime(~pid << 3 | 2)  # what clock_getcpuclockid() gives


def load():
    return " ".join(open("/proc/loadavg", encoding="ascii").read().split()[:3])


class Server:
    """An agent that is a server only, on an address of its own."""

    def __init__(self, number, settings=None, peer=False):
        self.program = OPTIONS.peer if peer else f"{OPTIONS.build}/nomad"
        self.address = f"127.77.0.{number}"
        self.dir = f"{OPTIONS.dir}/server-{number}"
        self.process, self.tls = None, None
        config = {
            "data_dir": self.dir,
            "name": f"server-{number}",
            "bind_addr": self.address,
            "advertise": {"http": self.address, "rpc": self.address, "serf": self.address},
            "server": {"enabled": True},
            "limits": {"http_max_conns_per_client": 0, "rpc_max_conns_per_client": 0},
        }
        for block, values in [*(PEER.items() if peer else ()), *(settings or {}).items()]:
            if isinstance(values, dict):
                config.setdefault(block, {}).update(values)
            else:
                config[block] = values
        self.config = f"{OPTIONS.dir}/server-{number}.json"
        with open(self.config, "w", encoding="ascii") as f:
            json.dump(config, f)

    def start(self):
        log = open(f"{self.dir}.log", "a", encoding="ascii")
        self.process = spawn(self.program, "agent", "-config", self.config, stdout=log, stderr=log)
        return self

    def http(self, method, path, body=None, timeout=120, token=""):
        data = None if body is None else json.dumps(body).encode()
        url = f"{'https' if self.tls else 'http'}://{self.address}:4646{path}"
        request = urllib.request.Request(url, data=data, method=method)
        request.add_header("X-Nomad-Token", token)
        try:
            with urllib.request.urlopen(request, timeout=timeout, context=self.tls) as answer:
                return answer.read()
        except urllib.error.HTTPError as e:
            raise RuntimeError(f"{method} {path}: {e.read().decode()}") from None

    def header(self, path, name):
        with urllib.request.urlopen(f"http://{self.address}:4646{path}") as answer:
            return answer.headers[name]

    def get(self, path):
        return json.loads(self.http("GET", path))

    def health(self):
        """Of the servers, as this one sees them."""
        url = f"http://{self.address}:4646/v1/operator/autopilot/health"
        try:
            with urllib.request.urlopen(url, timeout=10) as answer:
                return json.load(answer)
        except urllib.error.HTTPError as e:  # not all are well
            return json.load(e)

    def wait_leader(self, timeout=60):
        def leader():
            try:
                return self.get("/v1/status/leader")
            except (OSError, RuntimeError):
                return None

        return wait_until(leader, timeout, "a leader")

    def wait_running(self, name, count, timeout=300):
        def running():
            groups = self.get(f"/v1/job/{name}/summary")["Summary"].values()
            return sum(g["Running"] for g in groups) >= count

        wait_until(running, timeout, f"{count} running allocations of {name}")

    def cpu(self):
        """Seconds of CPU so far."""
        return cpu_of(self.process.pid)

    def memory(self, name="VmRSS"):
        """KB."""
        with open(f"/proc/{self.process.pid}/status", encoding="ascii") as f:
            return next(int(line.split()[1]) for line in f if line.startswith(name + ":"))

    def forget_peak(self):
        with open(f"/proc/{self.process.pid}/clear_refs", "w", encoding="ascii") as f:
            f.write("5")

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()
            self.process = None


class Load:
    """One of the programs beside this file; answers a line with a line."""

    def __init__(self, *argv):
        program = [f"{OPTIONS.build}/tests/bench/{argv[0]}", *map(str, argv[1:])]
        self.process = spawn(*program, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def report(self):
        self.process.stdin.write("\n")
        self.process.stdin.flush()
        return json.loads(self.process.stdout.readline())

    def times(self):
        """p50, p99 and max of a fleet's heartbeats since the last report, in ms."""
        r = self.report()
        return f"{r['p50']:.1f} {r['p99']:.1f} {r['max']:.1f}"

    def wait(self, what, count, timeout=600):
        return wait_until(lambda: self.report()[what] >= count, timeout, f"{count} {what}")

    def stop(self):
        self.process.kill()
        self.process.wait()


def wait_until(predicate, timeout, what):
    end = time.monotonic() + timeout
    while True:
        value = predicate()
        if value:
            return value
        if time.monotonic() > end:
            raise TimeoutError(f"no {what} after {timeout} s")
        time.sleep(0.02)


def job(name, count, meta=None):
    task = {
        "Name": "main",
        "Driver": "exec",
        "Config": {"command": "/bin/true"},
        "Resources": {"CPU": 20, "MemoryMB": 10},
        "LogConfig": {"MaxFiles": 1, "MaxFileSizeMB": 1},
    }
    group = {"Name": "app", "Count": count, "Tasks": [task], "EphemeralDisk": {"SizeMB": 10}}
    body = {"ID": name, "Name": name, "Datacenters": ["*"], "TaskGroups": [group]}
    return {"Job": {**body, "Meta": {"bench": meta} if meta else None}}


def beats():
    """A heartbeat is due while placements are applied and a snapshot is written."""
    busy, idle = Server(1).start(), Server(2).start()
    busy.wait_leader()
    idle.wait_leader()
    fleet = Load("fleet", f"{busy.address}:4647", 1000)
    fleet.wait("ready", 1000)
    probes = {s: Load("fleet", f"{s.address}:4647", 1, 9999, 2) for s in (busy, idle)}
    say(f"heartbeats of a node each 2 ms, in ms; load {load()}")
    for number in range(OPTIONS.rounds):
        for p in probes.values():
            p.wait("ready", 1)
        time.sleep(1)
        before = [p.times() for p in probes.values()]
        began = time.monotonic()
        busy.http("POST", "/v1/jobs", job(f"job-{number}", 10000))
        busy.wait_running(f"job-{number}", 10000)
        size = len(busy.http("GET", "/v1/operator/snapshot"))
        spent = time.monotonic() - began
        during = [p.times() for p in probes.values()]
        row(
            f"10,000 more placed, running, saved ({size >> 20} MB): {spent:.1f} s",
            during[0],
            f"goal: max < 100; before {before[0]}; an idle server {during[1]}",
        )


def update_on(server):
    """Milliseconds a step, and microseconds of CPU an allocation."""
    server.wait_leader()
    fleet = Load("fleet", f"{server.address}:4647", 1000)
    fleet.wait("ready", 1000)
    strategy = {"MaxParallel": 500, "MinHealthyTime": 0, "HealthCheck": "task_states"}

    def deploy(version):
        body = job("rolls", 10000, str(version))
        body["Job"]["Update"] = strategy
        cpu, began = server.cpu(), time.monotonic()
        server.http("POST", "/v1/jobs", body)

        def is_over():
            found = server.get("/v1/job/rolls/deployment")
            return found and found["JobVersion"] == version and found["Status"] == "successful"

        wait_until(is_over, 600, f"the end of version {version}")
        return time.monotonic() - began, server.cpu() - cpu

    deploy(0)
    times, cpus = zip(*(deploy(version) for version in range(1, OPTIONS.rounds + 1)))
    fleet.stop()
    server.kill()
    return statistics.median(times) / 20 * 1000, statistics.median(cpus) / 10000 * 1e6


def updates():
    """10,000 allocations get a new version, 500 at a time, each step when the last is healthy."""
    say(f"a rolling update of 10,000 allocations in 20 steps; load {load()}")
    ours = update_on(Server(1).start())
    peers = update_on(Server(2, peer=True).start()) if OPTIONS.peer else (None, None)
    row("time of a step", f"{ours[0]:.0f} ms", beside(ours[0], peers[0]))
    row("server's CPU time an allocation", f"{ours[1]:.0f} µs", beside(ours[1], peers[1]))


def streams_on(server, count, changes):
    """KB a stream, and microseconds of CPU a change and stream."""
    server.wait_leader()
    server.http("POST", "/v1/jobs", job("watched", 0))
    memory, readers = server.memory(), []
    for _ in range(count):
        connection = http.client.HTTPConnection(server.address, 4646, timeout=60)
        connection.request("GET", "/v1/event/stream?topic=Job&topic=Allocation&topic=Deployment")
        readers.append(connection.getresponse())
    cpu = server.cpu()
    for number in range(changes):
        server.http("POST", "/v1/jobs", job("watched", 0, f"change-{number}"))
        for reader in readers:
            while b'"change-%d"' % number not in reader.readline():
                pass
    figures = (server.memory() - memory) / count, (server.cpu() - cpu) / count / changes * 1e6
    server.kill()
    return figures


def streams():
    """What as many open pages of jobs listen to."""
    say(f"1000 event streams, 50 changes of a job; load {load()}")
    ours = streams_on(Server(1).start(), 1000, 50)
    peers = streams_on(Server(2, peer=True).start(), 1000, 50) if OPTIONS.peer else (None, None)
    row("memory a stream", f"{ours[0]:.0f} KB", beside(ours[0], peers[0]))
    row("CPU time a change and stream", f"{ours[1]:.0f} µs", beside(ours[1], peers[1]))


def change_a_row(server, number):
    """Of the jobs and of the allocations: one is stopped, and another comes in its place."""
    path = f"/v1/job/job-{number * 397 % 1000 + 1}/allocations"
    old = next(a["ID"] for a in server.get(path) if a["DesiredStatus"] == "run")
    server.http("POST", f"/v1/allocation/{old}/stop", {})

    def replaced():
        wanted = [a for a in server.get(path) if a["DesiredStatus"] == "run" and a["ID"] != old]
        return [a["ClientStatus"] for a in wanted] == ["running"] * 10

    wait_until(replaced, 60, "a replacement")
    time.sleep(0.1)  # what follows from it is not the list's cost


def cost_of(server, path, count, coding="identity", fresh=False):
    """Milliseconds of CPU a request, and bytes. fresh: the list changes before each. A # in the
    path is another number each time, so that nothing can have been kept for it."""
    connection, spent = http.client.HTTPConnection(server.address, 4646), []
    for number in range(count + 1):
        if fresh:
            change_a_row(server, next(NUMBERS))
        cpu = server.cpu()
        connection.request(
            "GET", path.replace("#", str(number)), headers={"Accept-Encoding": coding}
        )
        size = len(connection.getresponse().read())
        time.sleep(0.001)  # a thread's time is counted when it rests
        spent.append(server.cpu() - cpu)
    return statistics.mean(spent[1:]) * 1000, size


def cost_of_waking(server, path):
    """Milliseconds of CPU for the first wait on new connections, and for a later one."""
    callers = [http.client.HTTPConnection(server.address, 4646) for _ in range(1000)]
    spent = []
    change(server)
    for _ in range(2):
        time.sleep(1)
        index = server.header(path, "X-Nomad-Index")
        for caller in callers:
            caller.request("GET", f"{path}&index={index}")
        time.sleep(3)
        cpu = server.cpu()
        change(server)
        for caller in callers:
            caller.getresponse().read()
        spent.append((server.cpu() - cpu) * 1000)
    return spent


def cost_of_sending(size):
    """Milliseconds of CPU for nothing but one send() to each of 1000 who wait."""
    with socket.create_server(("127.77.0.1", 0), backlog=1000) as listener:
        callers = [socket.create_connection(listener.getsockname()) for _ in range(1000)]
        ends, answer, spent = [listener.accept()[0] for _ in callers], bytes(size), []
    for _ in range(3):
        time.sleep(1)  # the sockets go cold, as those of callers who wait do
        cpu = time.thread_time()
        for end in ends:
            end.send(answer)
        spent.append(time.thread_time() - cpu)
        for caller in callers:
            caller.recv(size, socket.MSG_WAITALL)
    for end in callers + ends:
        end.close()
    return statistics.median(spent) * 1000


def answers_of(server):
    server.wait_leader()
    fleet, figures = Load("fleet", f"{server.address}:4647", 100), {}
    fleet.wait("ready", 100)
    for number in range(1, 1001):
        server.http("POST", "/v1/jobs", job(f"job-{number}", 10))
    fleet.wait("running", 10000)
    time.sleep(5)
    for path, count in (("/v1/jobs", 60), ("/v1/allocations", 15)):
        figures[f"{path}, for the first time"] = cost_of(server, f"{path}?n=#", count)[0]
        figures[f"{path}, after a change"] = cost_of(server, path, count, fresh=True)[0]
        figures[f"{path}, again"] = cost_of(server, path, count)[0]
        for coding in ("gzip", "zstd, gzip"):
            cpu, size = cost_of(server, path, count, coding, fresh=True)
            figures[f"{path}, after a change, {coding}"] = cpu
            figures[f"{path}, {coding}: KB"] = size / 1000
    for path in ("/v1/status/leader", "/v1/job/job-1"):
        figures[path] = cost_of(server, path, 1000)[0]
    for path in ("/v1/job/job-0", "/v1/jobs"):
        first, later = cost_of_waking(server, f"{path}?wait=5m")
        figures[f"1000 who wait for {path}"] = first
        figures[f"1000 who wait for {path}, again"] = later
    fleet.stop()
    server.kill()
    server.start().wait_leader()
    server.http("PUT", "/v1/namespace", {"Name": "started"})
    figures["start after kill -9, until a write is done"] = server.cpu() * 1000
    server.kill()
    return figures


def answers():
    """What reads cost a server."""
    say(f"1000 jobs with 10,000 allocations: the server's CPU time in ms; load {load()}")
    ours = answers_of(Server(1).start())
    peers = answers_of(Server(2, peer=True).start()) if OPTIONS.peer else {}
    for name, value in ours.items():
        row(name, f"{value:.4g}", beside(value, peers.get(name)))
    row("1000 times send() of a job's bytes, and nothing else", f"{cost_of_sending(2600):.4g}")


def idle_cpu(server, seconds=30):
    time.sleep(3)  # what was written last is on its way to the disk
    before = server.cpu()
    time.sleep(seconds)
    return (server.cpu() - before) * 100 / seconds


def nodes():
    """What a node costs that heartbeats and waits for work."""
    server = Server(1).start()
    server.wait_leader()
    bare, bare_cpu = server.memory(), idle_cpu(server)
    say(f"a server with 5000 nodes; load {load()}")
    fleet = Load("fleet", f"{server.address}:4647", 5000)
    fleet.wait("ready", 5000)
    cpu = idle_cpu(server)
    row("memory a node", f"{(server.memory() - bare) / 5000:.1f} KB")
    row("CPU while all is idle, and without nodes", f"{cpu:.2f}, {bare_cpu:.2f} %")
    for number in range(2):
        server.http("POST", "/v1/jobs", job(f"job-{number}", 10000))
        server.wait_running(f"job-{number}", 10000)
    cpu = idle_cpu(server)
    row("memory with 20,000 allocations", f"{server.memory() >> 10} MB")
    row("CPU while they run", f"{cpu:.2f} %")


class Callers:
    """Connections to the HTTP API, each with one request at a time."""

    def __init__(self, server, count):
        self.epoll, self.sockets = select.epoll(), {}
        for _ in range(count):
            s = socket.create_connection((server.address, 4646))
            s = server.tls.wrap_socket(s) if server.tls else s
            self.sockets[s.fileno()] = s
            self.epoll.register(s, select.EPOLLIN)

    def ask(self, *paths):
        """Each the next of them, and then again from the first."""
        for s, path in zip(self.sockets.values(), itertools.cycle(paths)):
            s.sendall(f"GET {path} HTTP/1.1\r\nHost: x\r\n\r\n".encode())

    def answers(self, timeout=120):
        """Waits for one of each; seconds it took."""
        began, left = time.monotonic(), dict.fromkeys(self.sockets, b"")
        while left:
            events = self.epoll.poll(timeout)
            if not events:
                raise TimeoutError(f"{len(left)} answers are missing")
            for fd, _ in events:
                left[fd] += self.sockets[fd].recv(65536)
                head, _, body = left[fd].partition(b"\r\n\r\n")
                if not head.startswith(b"HTTP/1.1 200"):
                    raise RuntimeError(f"no good answer: {head}")
                if len(body) == int(re.search(rb"Content-Length: (\d+)", head)[1]):
                    del left[fd]
        return time.monotonic() - began


def certificates():
    """The settings of an agent whose API speaks TLS only."""
    nomad = [f"{OPTIONS.build}/nomad", "tls"]
    for argv in (["ca", "create"], ["cert", "create", "-server"]):
        subprocess.run(nomad + argv, cwd=OPTIONS.dir, check=True, capture_output=True)
    return {
        "http": True,
        "ca_file": f"{OPTIONS.dir}/nomad-agent-ca.pem",
        "cert_file": f"{OPTIONS.dir}/global-server-nomad.pem",
        "key_file": f"{OPTIONS.dir}/global-server-nomad-key.pem",
    }


def change(server):
    """Another version of the job that all wait for; the index once nothing follows."""
    answer = json.loads(server.http("POST", "/v1/jobs", job("job-0", 0, meta=str(time.time()))))
    path = f"/v1/evaluation/{answer['EvalID']}"
    wait_until(lambda: server.get(path)["Status"] == "complete", 60, "end of the evaluation")
    return server.get("/v1/job/job-0")["ModifyIndex"]


def wait_together(server, most):
    """Blocking queries for a job, again and again, as it changes."""
    fds = resource.getrlimit(resource.RLIMIT_NOFILE)[0] - 500
    count = min(most, fds // (3 if server.tls else 1))  # the agent needs so many for each
    index = change(server)
    before = server.memory()
    callers = Callers(server, count)
    memory, woken, asked = [], [], []
    for _ in range(OPTIONS.rounds):
        callers.ask(f"/v1/job/job-0?index={index}&wait=5m")
        time.sleep(3)
        memory.append(server.memory() - before)
        began = time.monotonic()
        index = change(server)
        callers.answers()
        woken.append(time.monotonic() - began)
        began = time.monotonic()
        callers.ask("/v1/job/job-0")
        callers.answers()
        asked.append(time.monotonic() - began)
    say(f"{count} blocking queries{' over TLS' if server.tls else ''}; load {load()}")
    row("memory for each, first and later", " ".join(f"{m / count:.1f}" for m in memory[:2]), "KB")
    row("from the change to the last answer", f"{statistics.median(woken):.2f} s")
    row("the same answers without a wait", f"{statistics.median(asked):.2f} s")


def waits():
    """Thousands of blocking queries that one change wakes."""
    server = Server(1).start()
    server.wait_leader()
    wait_together(server, 10000)
    server.kill()
    patient = {"https_handshake_timeout": "5m"}  # all connect before any of them asks
    server = Server(2, {"tls": certificates(), "limits": patient}).start()
    server.tls = ssl.create_default_context(cafile=f"{OPTIONS.dir}/nomad-agent-ca.pem")
    server.tls.check_hostname = False
    server.wait_leader()
    wait_together(server, 5000)


def services():
    """10,000 instances of 100 services, and who waits for changes of each."""
    server = Server(1).start()
    server.wait_leader()
    fleet = Load("fleet", f"{server.address}:4647", 1000)
    fleet.wait("ready", 1000)
    names = [f"service-{n}" for n in range(100)]
    for name in names:
        server.http("POST", "/v1/jobs", job(name, 100))
    fleet.wait("running", 10000)
    time.sleep(5)  # what is free goes back to the system
    before = server.memory()
    began = time.monotonic()
    told = Load("services", f"{server.address}:4647", 1000)
    told.wait("registered", 10000)
    spent = time.monotonic() - began
    time.sleep(5)
    say(f"10,000 instances of 100 services; load {load()}")
    row("registered in", f"{spent:.2f} s")
    row("memory of the server for each", f"{(server.memory() - before) / 10000:.2f} KB")
    callers, known = Callers(server, 100), []
    for _ in range(OPTIONS.rounds):
        time.sleep(2)  # the last change is over
        index = int(server.header("/v1/services", "X-Nomad-Index"))
        callers.ask(*(f"/v1/service/{name}?index={index}&wait=5m" for name in names))
        time.sleep(1)
        began = time.monotonic()
        told.report()
        callers.answers()
        known.append(time.monotonic() - began)
    took = f"{statistics.median(known):.3f} s"
    row("one changes of each: until the last of 100 callers knows", took)


def put_variables(server, numbers):
    """Over one connection."""
    line = http.client.HTTPConnection(server.address, 4646)
    for n in numbers:
        body = json.dumps({"Items": {"user": f"user-{n}", "password": "x" * 32}})
        line.request("PUT", f"/v1/var/team-{n // 100}/app-{n}", body)
        answer = line.getresponse()
        if answer.status != 200:
            raise RuntimeError(answer.read().decode())
        answer.read()


def variables(count=100000):
    """That many variables with a user and a password each."""
    server = Server(1).start()
    server.wait_leader()
    wait_until(lambda: server.get("/v1/operator/keyring/keys"), 60, "root key")
    before, began = server.memory(), time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda k: put_variables(server, range(k, count, 8)), range(8)))
    spent = time.monotonic() - began
    time.sleep(5)  # what is free goes back to the system
    say(f"{count} variables; load {load()}")
    row("written over 8 connections", f"{count / spent:.0f} /s")
    row("memory of the server for each", f"{(server.memory() - before) / count:.2f} KB")

    def timed(path):
        times = []
        for _ in range(OPTIONS.rounds):
            began = time.monotonic()
            server.http("GET", path)
            times.append(time.monotonic() - began)
        return statistics.median(times) * 1000

    row("list of all", f"{timed('/v1/vars'):.0f} ms")
    some, one = timed("/v1/vars?prefix=team-7/"), timed("/v1/var/team-7/app-700")
    row("list of 100, by prefix; one", f"{some:.1f} {one:.1f} ms")
    server.http("PUT", "/v1/operator/keyring/rotate?full=true")
    began, slowest = time.monotonic(), 0
    while "rekeying" in str(server.get("/v1/operator/keyring/keys")):
        slowest = max(slowest, timed("/v1/var/team-7/app-700"))
    spent = time.monotonic() - began
    row("encrypted anew in; slowest read meanwhile", f"{spent:.1f} s {slowest:.1f} ms")
    server.kill()
    began = time.monotonic()
    server.start()
    server.wait_leader()
    server.http("GET", "/v1/var/team-7/app-700")
    row("kill -9 and start, until one is read", f"{time.monotonic() - began:.2f} s")


def start_three():
    """Three servers that follow one of them; by address."""
    addresses = [f"127.77.0.{n}" for n in (1, 2, 3)]
    block = {"bootstrap_expect": 3, "server_join": {"retry_join": addresses}}
    servers = [Server(n, {"server": block}).start() for n in (1, 2, 3)]
    for s in servers:
        s.wait_leader()
    return {s.address: s for s in servers}


def leader_of(servers):
    """As any of them knows it, or None."""
    for s in servers:
        try:
            address = json.loads(s.http("GET", "/v1/status/leader?stale", timeout=0.2))
        except (OSError, RuntimeError):
            continue
        if address:
            return address.rpartition(":")[0]
    return None


def kills():
    """The leader of three servers dies without a word, over and over."""
    servers = start_three()
    without, unheard = [], []
    say(f"kill -9 of the leader of three servers, {KILLS} times; load {load()}")
    for _ in range(KILLS):
        old = servers[wait_until(lambda: leader_of(servers.values()), 60, "leader")]
        wait_until(lambda s=old: s.health()["Healthy"], 120, "healthy servers")
        others = [s for s in servers.values() if s is not old]
        began = time.monotonic()
        old.kill()
        wait_until(lambda a=old, o=others: leader_of(o) not in (None, a.address), 60, "new leader")
        without.append(time.monotonic() - began)
        others[0].get("/v1/jobs")
        unheard.append(time.monotonic() - began)
        old.start()
    for name, times in ("without a leader", without), ("until a call is answered", unheard):
        median, worst = statistics.median(times) / ELECTION, max(times) / ELECTION
        row(f"{name}, median and worst", f"{median:.2f} {worst:.2f}", "election timeouts")


def rate(writes, seconds):
    writes.report()
    time.sleep(seconds)
    return writes.report()["n"] / seconds


def install():
    """A new server gets a gigabyte of state while writes go on."""
    old = Server(1, {"server": {"bootstrap_expect": 1}}).start()
    old.wait_leader()
    fill = Load("writes", f"{old.address}:4647", 64, 1 << 30, 10000)
    wait_until(lambda: fill.report()["written"] >= 100000, 600, "a gigabyte of jobs")
    fill.stop()
    time.sleep(5)
    writes = Load("writes", f"{old.address}:4647", 16)
    time.sleep(2)
    probe = Load("fleet", f"{old.address}:4647", 1, 0, 2)
    before, alone = old.memory(), rate(writes, 5)
    say(f"a second server joins one with {before >> 10} MB; load {load()}")
    old.forget_peak()
    probe.report()
    join = {"server_join": {"retry_join": [old.address]}}
    new = Server(2, {"server": join}).start()
    began = time.monotonic()

    def has_all():
        health = old.health()
        return len(health["Servers"]) == 2 and health["Healthy"]

    wait_until(has_all, 600, "second server with all of it")
    spent = time.monotonic() - began
    beside = writes.report()["n"] / spent
    row("until it has everything", f"{spent:.1f} s")
    row("writes beside it, before", f"{beside:.0f} {alone:.0f} /s", f"{beside / alone:.2f} of alone")
    row("heartbeats of a node each 2 ms meanwhile", probe.times(), "goal: max < 100")
    row("memory of the first, peak", f"{old.memory('VmHWM') >> 10} MB")
    row("of the second, and its peak", f"{new.memory() >> 10} {new.memory('VmHWM') >> 10} MB")


def access():
    """The same calls with a token that has a policy, beside a server without access control. Pairs of
    short runs, one after the other; the median of their ratios."""
    plain = Server(1, {"server": {"bootstrap_expect": 1}}).start()
    closed = Server(2, {"server": {"bootstrap_expect": 1}, "acl": {"enabled": True}}).start()
    plain.wait_leader()
    closed.wait_leader()
    manager = json.loads(closed.http("PUT", "/v1/acl/bootstrap"))["SecretID"]
    rules = 'namespace "default" { policy = "write" }'
    closed.http("PUT", "/v1/acl/policy/dev", {"Name": "dev", "Rules": rules}, token=manager)
    dev = {"Name": "dev", "Type": "client", "Policies": ["dev"]}
    token = json.loads(closed.http("PUT", "/v1/acl/token", dev, token=manager))["SecretID"]
    say(f"calls with access control beside without; load {load()}")
    for what, flags in (("registrations", ()), ("reads", ("-r",))):
        rates = []
        for _ in range(OPTIONS.rounds * 4):
            pair = []
            for server, secret in ((plain, ""), (closed, token)):
                os.environ["NOMAD_TOKEN"] = secret
                run = Load("writes", *flags, f"{server.address}:4647", 16)
                pair.append(rate(run, 2))
                run.stop()
            rates.append(pair)
        ratio = statistics.median(b / a for a, b in rates)
        middle = [statistics.median(one) for one in zip(*rates)]
        row(f"{what} a second, without and with", "%.0f %.0f" % tuple(middle), f"{ratio:.2f}")
        # The reads would otherwise compete with the evaluations that the registrations have left.
        for server, secret in ((plain, ""), (closed, manager)):
            pause = {"PauseEvalBroker": True}
            server.http("PUT", "/v1/operator/scheduler/configuration", pause, token=secret)
    del os.environ["NOMAD_TOKEN"]


SCENES = {
    "access": access,
    "answers": answers,
    "beats": beats,
    "nodes": nodes,
    "waits": waits,
    "kills": kills,
    "install": install,
    "services": services,
    "streams": streams,
    "updates": updates,
    "variables": variables,
}


def run_scenes(parser, scenes):
    parser.add_argument("--build", default=f"{ROOT}/build-bench", type=os.path.abspath)
    parser.add_argument("--dir", default="/var/tmp", help="on the disk to be used")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("scenes", nargs="*", metavar="|".join(scenes))
    parser.parse_args(namespace=OPTIONS)
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    parent = OPTIONS.dir
    for scene in OPTIONS.scenes or scenes:
        OPTIONS.dir = tempfile.mkdtemp(prefix="bench-servers-", dir=parent)
        try:
            scenes[scene]()
        finally:
            for p in reversed(PROCESSES):
                p.kill()
                p.wait()
            PROCESSES.clear()
            shutil.rmtree(OPTIONS.dir)


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("--peer", help="a binary of Nomad, for scenes that compare with it")
    run_scenes(parser, SCENES)


if __name__ == "__main__":
    main()
