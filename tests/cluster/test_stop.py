# SPDX-License-Identifier: Apache-2.0
"""Tests shutdown: an agent that is stopped or cannot start exits without waiting for its peers, and
tasks stop before the units that they depend on."""

import os
import shutil

import cluster
import pytest
from cluster import wait_until
from conftest import boot, drop, need_binary
from dockerd import IMAGE, SOCKET, api, run
from jobs import CONFIG, job, ready, said

THREADS_LEFT = f"{cluster.ROOT}/build-san/tests/cluster/threads_left.so"
# A fake dockerd that is reachable but never completes its responses.
DOCKERD = """
import socketserver, time

class Handler(socketserver.BaseRequestHandler):
    def handle(self):
        head = b"HTTP/1.1 200 OK\\r\\nApi-Version: 1.41\\r\\n"
        if b"/_ping" in self.request.recv(4096):
            return self.request.sendall(head + b"Content-Length: 2\\r\\n\\r\\nOK")
        self.request.sendall(head + b"\\r\\n")
        open("/run/asked", "w").close()
        while True:
            self.request.sendall(b" ")
            time.sleep(0.5)

class Server(socketserver.ThreadingMixIn, socketserver.UnixStreamServer):
    daemon_threads = True

Server("/run/endless.sock", Handler).serve_forever()
"""
ENDLESS = """
plugin "docker" {
  config {
    endpoint = "unix:///run/endless.sock"
  }
}
"""
# Only the tasks' dependencies order the shutdown of these units. The first to stop lists the
# remaining tasks.
CONTAINERD = """
[Service]
ExecStart=containerd --log-level error
ExecStop=/bin/sh -c 'systemctl list-units --plain --no-legend "nomad-*-*.service" >/run/left'
Delegate=yes
KillMode=process
"""
DOCKER = f"""
[Service]
ExecStart=dockerd --host unix://{SOCKET} --containerd /run/containerd/containerd.sock \\
    --log-level error --data-root /var/lib/docker-test --storage-driver vfs --bridge none \\
    --iptables=false --ip6tables=false
Delegate=yes
"""
# A system service that brings up a target and stops at shutdown.
PART = """
[Unit]
DefaultDependencies=no
Wants={0}.target
Before={0}.target shutdown.target
Conflicts=shutdown.target

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStop=/bin/sh -c 'echo {0} >>/var/lib/ended'
"""


@pytest.fixture(scope="module")
def endless(host):
    need_binary()
    host.start_unit("endless", "python3", "-c", DOCKERD)
    wait_until(lambda: host.run("test", "-S", "/run/endless.sock", check=False).returncode == 0)
    return host


def dockerd_got_request(host):
    return host.run("test", "-e", "/run/asked", check=False).returncode == 0


def test_an_agent_stops_during_a_response_from_dockerd(endless):
    agent = cluster.Agent(endless, args=[], config=CONFIG + ENDLESS).start()
    wait_until(lambda: dockerd_got_request(endless), what="the agent's question")
    agent.stop()
    assert endless.unit(agent.unit, "Result")["Result"] == "success"


def test_no_thread_outlives_the_agent(host):
    """A thread that runs during library cleanup can crash or keep the process alive."""
    need_binary()
    if not os.access(THREADS_LEFT, os.R_OK):
        pytest.skip("threads_left.so is not built")
    agent = cluster.Agent(host, args=[], config=CONFIG)
    agent.properties += [f"Environment=LD_PRELOAD={THREADS_LEFT}"]
    ready(agent.start()).stop()
    assert "threads left: 1\n" in host.journal(agent.unit)


def test_an_agent_that_cannot_start_ends(endless):
    """The client has already sent a request to dockerd when the port turns out to be in use."""
    endless.start_unit("port", "python3", "-m", "http.server", "--bind", "127.0.0.1", "4646")
    wait_until(lambda: endless.http("GET", "/")[0] == 200, what="the other server")
    agent = cluster.Agent(endless, args=[], config=CONFIG + ENDLESS).start()
    wait_until(lambda: not agent.alive(), what="its end")
    ended = endless.unit(agent.unit, "Result", "ExecMainStatus")
    assert ended == {"Result": "exit-code", "ExecMainStatus": "1"}


@pytest.mark.extended
def test_containers_stop_before_their_runtime():
    """All units are stopped at once, as in a system shutdown."""
    need_binary()
    if not shutil.which("dockerd") or not shutil.which("containerd"):
        pytest.skip("dockerd is not installed (dist/deps test)")
    host = boot("docker", containers=True)
    host.write("/run/systemd/system/containerd.service", CONTAINERD)
    host.write("/run/systemd/system/docker.service", DOCKER)
    host.run("systemctl", "daemon-reload")
    host.run("systemctl", "start", "containerd", "docker")
    wait_until(lambda: api(host, "/version"), what="dockerd")
    host.run("sh", "-c", IMAGE % SOCKET)
    agent = ready(cluster.Agent(host, args=[], config=CONFIG).start())
    run(agent, "box", "trap 'sleep 1; exit 0' TERM; sleep 100000 & wait")
    host.run("systemctl", "stop", agent.unit, "nomad.slice", "docker", "containerd")
    assert host.read("/run/left") == ""
    drop(host)


@pytest.mark.parametrize("packaged", [False, True])
def test_tasks_stop_before_their_dependencies_at_shutdown(packaged):
    need_binary()
    host, parts = boot("down"), ["network", "nss-lookup", "sysinit"]
    for name in parts:
        host.write(f"/run/systemd/system/part-{name}.service", PART.format(name))
    host.run("systemctl", "daemon-reload")
    host.run("systemctl", "start", *(f"part-{name}" for name in parts))
    agent = ready(cluster.Agent(host, args=[], config=CONFIG, packaged=packaged).start())
    last_words = "trap 'sleep 1; echo task | tee -a /var/lib/ended; exit' INT"
    agent.run_job(job("slow", f"{last_words}; touch /run/up; sleep 100000 & wait"), "slow")
    wait_until(lambda: host.run("test", "-e", "/run/up"), what="the task")
    order = host.run("systemctl", "show", "--property=After", "nomad-*.slice").stdout
    assert ("basic.target" in order) != packaged
    host.restart()
    logged = host.run("sh", "-c", "cat /var/lib/nomad/alloc/*/alloc/logs/*.0").stdout
    assert logged == "task\n"
    ended = host.read("/var/lib/ended").split()
    assert (ended[0], sorted(ended[1:])) == ("task", parts)
    drop(host)


def test_work_that_a_reboot_interrupts_is_not_done():
    """Another unit keeps the agent running until its task has obeyed the shutdown."""
    need_binary()
    host = boot("late")
    agent = ready(cluster.Agent(host, args=[], config=CONFIG).start())
    work = "trap 'exit 0' INT; echo $$ >>/var/lib/runs; sleep 100000 & wait"
    agent.run_job(job("work", work, kind="batch"))
    (alloc,) = agent.wait_allocs("work")
    pid = wait_until(lambda: host.read("/var/lib/runs").strip(), what="the first run")
    waits = f"while [ -e /proc/{pid} ]; do sleep 0.1; done; {cluster.NOMAD} job status work"
    properties = ["After=nomad.service", f"ExecStop=/bin/sh -c '{waits}'"]
    host.start_unit("late", "sleep", "infinity", properties=properties)
    host.restart()
    ready(agent.start())
    wait_until(lambda: len(host.read("/var/lib/runs").split()) == 2, what="the second run")
    wait_until(lambda: said(agent, alloc, "the host restarted"), what="the event")
    drop(host)
