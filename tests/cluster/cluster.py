# SPDX-License-Identifier: Apache-2.0
"""Hosts and agents for the cluster tests.

A Host is a throwaway systemd machine of dist/host. An Agent is a nomad agent running on one as
a unit. Nothing here sleeps for a time: wait_until() waits for something observable.
"""

import ctypes
import http.client
import json
import linecache
import os
import select
import shlex
import signal
import socket
import subprocess
import sys
import time
import zlib

import installation

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path.insert(0, f"{ROOT}/tests/support")
from work_count import count_work  # noqa: E402

DIST_HOST = f"{ROOT}/dist/host"
RELEASE = f"{installation.BUILD}/nomad"
# A binary of Nomad to run as agent and command line, from `tests/run cluster --peer`.
PEER = os.environ.get("NOMAD_PEER")
NOMAD = PEER or os.environ.get("NOMAD_BINARY", RELEASE)
# Keeps Nomad from looking for updates and for a cloud's metadata service, and gives it what it
# does not find by itself on a host without a default route.
PEER_CONFIG = """
disable_update_check = true
advertise {
  http = "%(address)s"
  rpc  = "%(address)s"
  serf = "%(address)s"
}
client {
  network_interface = "%(interface)s"
  options {
    "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean"
  }
}
"""
PEER_CONFIG_FILE = "/etc/nomad-test/peer.hcl"
# conftest.py turns this on. Benchmarks leave it off, to run both sides in the same kind of unit.
USE_PACKAGE = False
CONFIG_FILE = "/etc/nomad.d/nomad.hcl"
DROP_IN = "/etc/systemd/system/nomad.service.d/test.conf"
# Two checkouts on one machine must not meet, nor two workers of one run.
WORKER = os.environ.get("NOMAD_TEST_WORKER", "")
MARK = f"{zlib.crc32((ROOT + WORKER).encode()) >> 4:07x}"
BRIDGE = f"ct{MARK}"
CLONE_NEWNET = 0x40000000
SYS_PIDFD_OPEN = 434  # The number is the same on x86-64 and arm64.
# Seconds. A machine may be slow, or stand still for a while; where all is well nobody waits so long.
PATIENCE = 60
# Host.run() enters a host as `dist/host exec` does. That script costs more than most commands.
NSENTER = ["/usr/bin/nsenter", "-m", "-u", "-i", "-n", "-p", "-C", "-r", "-t"]
HOST_ENVIRONMENT = {
    "HOME": "/root",
    "USER": "root",
    "LANG": "C.UTF-8",
    "PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
    "TERM": os.environ.get("TERM", "dumb"),
}
LIBC = ctypes.CDLL(None, use_errno=True)


def source_of(condition):
    """Names a condition for an error message: a function by its name, and a lambda by its text."""
    name = getattr(condition, "__name__", repr(condition))
    if name != "<lambda>":
        return name
    code = condition.__code__
    return f"`{linecache.getline(code.co_filename, code.co_firstlineno).strip()}`"


def wait_until(condition, timeout=PATIENCE, what=None):
    """Calls condition until it returns something true, and returns that. Errors it raises count
    as "not yet" and are shown when the time is up.

    The timeout only catches a hang, so it may be longer than PATIENCE but not shorter. To check that
    something happens before a timer of the product, set that timer far beyond the timeout."""
    if timeout < PATIENCE:
        raise ValueError(f"a timeout of {timeout} s would make this a timed test; omit it")
    end = time.monotonic() + timeout
    while True:
        began = time.monotonic()
        try:
            last = condition()
            if last:
                return last
        except Exception as error:  # noqa: BLE001: any error means "not yet"
            last = error
        if time.monotonic() > end:
            what = what or source_of(condition)
            raise TimeoutError(f"{what} not seen in {timeout} s; last: {last!r}")
        # An expensive condition must leave the processors to the work that it waits for.
        time.sleep(min(0.05 + 3 * (time.monotonic() - began), 0.4))


def open_pidfd(pid):
    """A Python that was compiled with old kernel headers has no os.pidfd_open()."""
    fd = LIBC.syscall(ctypes.c_long(SYS_PIDFD_OPEN), ctypes.c_long(pid), ctypes.c_long(0))
    if fd < 0:
        raise OSError(ctypes.get_errno(), f"pidfd_open {pid}")
    return fd


class Namespace:
    """Runs socket() calls in another process's network namespace; affects this thread only."""

    def __init__(self, pid):
        self.path = f"/proc/{pid}/ns/net"

    def __enter__(self):
        self.own = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        self.enter(self.path)

    def __exit__(self, *_):
        if LIBC.setns(self.own, CLONE_NEWNET) != 0:
            os.abort()
        os.close(self.own)

    @staticmethod
    def enter(path):
        fd = os.open(path, os.O_RDONLY)
        try:
            if LIBC.setns(fd, CLONE_NEWNET) != 0:
                raise OSError(ctypes.get_errno(), f"setns {path}")
        finally:
            os.close(fd)


class Host:
    def __init__(self, label, net="private", binds=(), containers=False):
        self.label = label
        self.containers = containers  # dockerd can run on it
        self.name = f"c{MARK}-{label}"
        self.net = net
        self.binds = list(binds)
        self.address = net.split("=")[1].split("/")[0] if "=" in net else "127.0.0.1"
        self.leader = None
        self.leader_fd = None  # A pidfd, because another process may get the leader's PID.
        self.drop_in = None  # The text of DROP_IN, or None while the package is not installed.

    def up(self):
        count_work("host boots")
        self.down()
        argv = [DIST_HOST, "up", self.name, "--net", self.net]
        for bind in self.binds:
            argv += ["--bind", bind]
        argv += ["--bind-ro", PEER] if PEER else []
        argv += ["--containers"] if self.containers else []
        done = subprocess.run(argv, capture_output=True, text=True, timeout=240)
        if done.returncode != 0:
            raise RuntimeError(f"host {self.label} did not boot:\n{done.stderr}")
        self.find_leader()
        return self

    def find_leader(self):
        self.forget_leader()
        found = subprocess.run([DIST_HOST, "leader", self.name], capture_output=True, text=True)
        self.leader = int(found.stdout)
        self.leader_fd = open_pidfd(self.leader)

    def forget_leader(self):
        descriptor, self.leader, self.leader_fd = self.leader_fd, None, None
        if descriptor is not None:
            os.close(descriptor)

    def command_prefix(self):
        """Without a living leader, dist/host finds the new one or says that the host is down."""
        leader, descriptor, ended = self.leader, self.leader_fd, select.poll()
        if leader and descriptor is not None and os.geteuid() == 0:
            ended.register(descriptor)
            if not ended.poll(0):
                return [*NSENTER, str(leader), "--"]
        return [DIST_HOST, "exec", self.name]

    def down(self):
        subprocess.run([DIST_HOST, "down", self.name], check=True, timeout=120)
        self.forget_leader()
        self.drop_in = None

    def reboot(self):
        """A power cut: everything in memory, disk of this host included, is gone."""
        self.down()
        self.up()

    def restart(self):
        """In good order: its disk stays."""
        count_work("host boots")
        subprocess.run([DIST_HOST, "reboot", self.name], check=True, timeout=240)
        self.find_leader()

    def cut(self):
        subprocess.run([DIST_HOST, "cut", self.name], check=True)

    def heal(self):
        subprocess.run([DIST_HOST, "heal", self.name], check=True)

    def mute(self, other):
        """What this host sends to the other goes astray; what that one sends still arrives."""
        nobody = "02:00:00:00:00:00"
        to = ["to", other.address, "dev", "net0"]
        self.run("ip", "neigh", "replace", *to, "lladdr", nobody, "nud", "permanent")

    def unmute(self):
        self.run("ip", "neigh", "flush", "dev", "net0", "nud", "permanent")

    def run(self, *argv, check=True, stdin="", timeout=180):
        done = subprocess.run(
            [*self.command_prefix(), *argv],
            env=HOST_ENVIRONMENT,
            input=stdin,
            capture_output=True,
            text=True,
            errors="replace",
            timeout=timeout,
        )
        if check and done.returncode != 0:
            raise AssertionError(
                f"{self.label}$ {shlex.join(argv)}\nexit code {done.returncode}\n"
                f"{done.stdout}{done.stderr}"
            )
        return done

    def write(self, path, text, mode="0644"):
        script = 'mkdir -p "$1" && cat >"$2" && chmod "$3" "$2"'
        self.run("sh", "-c", script, "write", os.path.dirname(path), path, mode, stdin=text)

    def read(self, path):
        return self.run("cat", path).stdout

    def start_unit(self, unit, *argv, properties=()):
        settings = [f"--property={p}" for p in properties]
        self.run("systemd-run", "--quiet", f"--unit={unit}", *settings, *argv)

    def install_package(self, settings):
        """Installs the package on first use, and overrides these settings of nomad.service."""
        if self.drop_in is None:
            installation.stage()
            self.run("sh", "-c", installation.INSTALL)
        text = "\n".join(["[Service]", *settings, ""])
        if text != self.drop_in:
            self.write(DROP_IN, text)
            self.run("systemctl", "daemon-reload")
            self.drop_in = text

    def unit(self, unit, *names):
        """Properties of a unit as a dict of strings."""
        out = self.run("systemctl", "show", unit, "-p", ",".join(names)).stdout
        return dict(line.split("=", 1) for line in out.splitlines() if "=" in line)

    def units(self, pattern):
        out = self.run("systemctl", "list-units", "--all", "--plain", "--no-legend", pattern).stdout
        return [line.split()[0] for line in out.splitlines() if line.strip()]

    def journal(self, unit=None, lines=20000, priority=None):
        argv = ["journalctl", "--no-pager", "-o", "short-monotonic", "-n", str(lines)]
        argv += ["--quiet", f"--priority={priority}"] if priority else []
        argv += ["-u", unit] if unit else []
        return self.run(*argv, check=False).stdout

    def http(self, method, path, body=None, port=4646, headers=None, timeout=PATIENCE, tls=None):
        """(status, headers, body): JSON decoded where it is JSON. tls: an ssl.SSLContext."""
        connection = http.client.HTTPConnection(self.address, port, timeout=timeout)
        with Namespace(self.leader):
            connection.sock = socket.create_connection((self.address, port), timeout=timeout)
        try:
            if tls:
                connection.sock = tls.wrap_socket(connection.sock, server_hostname="localhost")
            payload = body if body is None or isinstance(body, (str, bytes)) else json.dumps(body)
            connection.request(method, path, payload, headers or {})
            answer = connection.getresponse()
            text = answer.read()
        finally:
            connection.close()
        if "json" in (answer.getheader("Content-Type") or ""):
            return answer.status, answer.headers, json.loads(text) if text else None
        return answer.status, answer.headers, text.decode(errors="replace")


class Agent:
    """A nomad agent on a host, as unit nomad.service; its data outlives its process.

    In tests the release build runs under the package's units, with their sandboxing and directory
    modes. With packaged=False, and for any other NOMAD, the unit is transient and has neither, as
    when somebody starts the agent by hand. One host cannot have agents of both kinds."""

    def __init__(self, host, args=None, config=None, port=4646, packaged=True):
        self.host = host
        self.packaged = packaged and USE_PACKAGE
        self.binary = NOMAD
        self.unit = "nomad"
        self.port = port
        self.data_dir = "/var/lib/nomad"
        self.args = ["-dev", "-bind", host.address] if args is None else list(args)
        self.config = config
        self.tls = None  # an ssl.SSLContext where the API wants one
        self.token = None  # for access control
        self.properties = ["KillMode=process", "LimitCORE=0"]  # of the unit

    def start(self):
        """Returns when the process has been started, which is before it is ready."""
        args = ["agent", *self.args] + ([] if self.config is None else [f"-config={CONFIG_FILE}"])
        if PEER:
            interface = "net0" if "=" in self.host.net else "lo"
            values = {"address": self.host.address, "interface": interface}
            self.host.write(PEER_CONFIG_FILE, PEER_CONFIG % values)
            args.append(f"-config={PEER_CONFIG_FILE}")
        if self.packaged:
            binary = "/usr/bin/nomad" if self.binary == RELEASE else self.binary
            command = shlex.join([binary, *args]).replace("%", "%%").replace("$", "$$")
            # A test decides when an agent that has died starts again.
            own = ["ExecStart=", f"ExecStart={command}", "Restart=no"]
            self.host.install_package(own + self.properties)
        if self.config is not None:
            self.host.write(CONFIG_FILE, self.config, "0640")
        self.host.run("systemctl", "reset-failed", self.unit, check=False)
        if not self.packaged:
            self.host.start_unit(self.unit, self.binary, *args, properties=self.properties)
            return self
        self.host.run("systemctl", "start", "--no-block", self.unit)
        wait_until(self.was_started, what="the agent's process")
        return self

    def was_started(self):
        """The unit has a process, or its start job has ended without one."""
        shown = self.host.unit(self.unit, "MainPID", "Job")
        return shown["MainPID"] != "0" or not shown.get("Job")

    def stop(self):
        self.host.run("systemctl", "stop", self.unit)

    def send(self, sig):
        """To the agent's own process."""
        self.host.run("systemctl", "kill", "--kill-whom=main", f"--signal={int(sig)}", self.unit)

    def kill(self, sig=signal.SIGKILL):
        """Returns when the unit is no longer active."""
        self.send(sig)
        wait_until(lambda: not self.alive(), 60, "the killed agent to be gone")

    def alive(self):
        state = self.host.run("systemctl", "is-active", self.unit, check=False).stdout.strip()
        return state in ("active", "activating", "deactivating", "reloading")

    def http(self, method, path, body=None, **options):
        headers = {"X-Nomad-Token": self.token} if self.token else {}
        headers |= options.pop("headers", None) or {}
        where = {"port": self.port, "tls": self.tls}
        return self.host.http(method, path, body, headers=headers, **where, **options)

    def get(self, path, **options):
        status, _, body = self.http("GET", path, **options)
        if status != 200:
            raise AssertionError(f"GET {path}: {status} {body}")
        return body

    def put(self, path, body=None, **options):
        status, _, body = self.http("PUT", path, body, **options)
        if status != 200:
            raise AssertionError(f"PUT {path}: {status} {body}")
        return body

    def cli(self, *args, check=True, stdin="", timeout=180):
        env = [f"NOMAD_ADDR=http://{self.host.address}:{self.port}"]
        env += [f"NOMAD_TOKEN={self.token}"] if self.token else []
        return self.host.run("env", *env, NOMAD, *args, check=check, stdin=stdin, timeout=timeout)

    def wait_leader(self, timeout=PATIENCE):
        def leader_or_dead():
            if not self.alive():
                return "dead"
            return self.get("/v1/status/leader")

        seen = wait_until(leader_or_dead, timeout, "a leader")
        assert seen != "dead", "the agent died:\n" + self.host.journal(self.unit, 40)
        return seen

    def wait_client(self):
        """Until the servers have heard of this agent's node since it started. What they said of the
        node before that is of an earlier process."""
        client = lambda: self.get("/v1/agent/self")["stats"]["client"]
        wait_until(lambda: client()["heartbeat_ttl"] != "0s", what="the agent's first heartbeat")

    def wait_nodes(self, count=1, timeout=PATIENCE):
        def ready():
            nodes = [n for n in self.get("/v1/nodes") if n["Status"] == "ready"]
            return nodes if len(nodes) >= count else None

        return wait_until(ready, timeout, f"{count} ready nodes")

    def run_job(self, text, name="job"):
        """Submits job file text through the command line."""
        path = f"/tmp/{name}.nomad.hcl"
        self.host.write(path, text)
        return self.cli("job", "run", "-detach", path)

    def allocs(self, job):
        return self.get(f"/v1/job/{job}/allocations")

    def wait_allocs(self, job, status="running", count=1, timeout=PATIENCE):
        def there():
            found = [a for a in self.allocs(job) if a["ClientStatus"] == status]
            return [found] if len(found) == count else None

        return wait_until(there, timeout, f"{count} {status} allocations of {job}")[0]
