# SPDX-License-Identifier: Apache-2.0
"""Tasks and the driver's health while a container engine answers some requests badly."""

import cluster
import pytest
from cluster import wait_until
from conftest import drop
from dockerd import containers
from jobs import CONFIG, purge, ready
from podman_host import engine_host
from tenant_images import run_once, start_once

pytestmark = pytest.mark.extended

# It passes requests to podman. It never answers `podman info` while /run/stall exists, or a
# question about a probe while /run/hold exists. It refuses the first inspection of each container
# that has started.
PROXY = r"""
import os, re, socket, threading

started = set()

def copy(source, target):
    while data := source.recv(65536):
        target.sendall(data)
    target.shutdown(socket.SHUT_WR)

def serve(client):
    with client, socket.socket(socket.AF_UNIX) as engine:
        request = client.recv(65536)
        match = re.search(rb"/containers/(\w+)/(start|json)", request.split(b"\r")[0])
        if match and match[2] == b"start":
            started.add(match[1])
        elif match and match[1] in started:
            started.remove(match[1])
            open("/run/refused", "w").close()
            return client.sendall(b"HTTP/1.1 500 Error\r\nContent-Length: 2\r\n\r\n{}")
        if re.match(rb"HEAD \S+nomad_probe_", request) and os.path.exists("/run/hold"):
            open("/run/held", "w").close()
            return client.recv(1)
        if b"/libpod/info" in request and os.path.exists("/run/stall"):
            client.recv(1)
            return open("/run/given-up", "w").close()
        if request.startswith(b"OPTIONS") and os.path.exists("/run/given-up"):
            with open("/run/pings", "a") as pings:
                pings.write("ping\n")
        engine.connect("/run/podman/podman.sock")
        engine.sendall(request)
        threading.Thread(target=copy, args=(client, engine), daemon=True).start()
        copy(engine, client)

listener = socket.create_server("/run/proxy.sock", family=socket.AF_UNIX)
while True:
    threading.Thread(target=serve, args=(listener.accept()[0],)).start()
"""
SETTINGS = """
plugin "docker" {
  config {
    engine   = "podman"
    endpoint = "unix:///run/proxy.sock"
  }
}
"""


@pytest.fixture(scope="module")
def agent():
    host = engine_host("podman", "engine-faults")
    host.write("/tmp/proxy.py", PROXY)
    host.start_unit("proxy", "/usr/bin/python3", "/tmp/proxy.py")
    wait_until(lambda: "proxy.sock" in host.run("ls", "/run").stdout, what="the proxy")
    yield ready(cluster.Agent(host, args=[], config=CONFIG + SETTINGS).start())
    drop(host)


def describe_driver(agent):
    return agent.get("/v1/nodes")[0]["Drivers"]["docker"]


def test_a_stop_during_the_examination_of_an_image_leaves_no_probe(agent):
    host = agent.host
    host.run("sh", "-c", "touch /run/hold; rm -rf /run/nomad*/examined")
    name = start_once(agent, "default", "box:1")
    wait_until(lambda: "held" in host.run("ls", "/run").stdout.split(), what="the probe")
    assert containers(host)
    purge(agent, name)
    host.run("rm", "/run/hold")
    wait_until(lambda: not containers(host), what="the probe's removal")


def test_one_refused_inspection_does_not_fail_a_task(agent):
    assert run_once(agent, "default", "box:1") == "operator"
    agent.host.run("test", "-e", "/run/refused")


def test_the_driver_stays_healthy_while_podman_info_waits_for_a_container(agent):
    """An image can make podman hold its container's lock, for which `podman info` waits."""
    before = describe_driver(agent)
    assert before["Healthy"]
    agent.host.run("touch", "/run/stall")

    def has_reported():
        # The probe that has given up pings too, so only the later pings belong to the next probes.
        pings = agent.host.run("sh", "-c", "cat /run/pings; true").stdout.count("ping\n")
        return pings > 2 or describe_driver(agent) != before

    wait_until(has_reported, 150, "the result of the probe that has timed out")
    assert describe_driver(agent) == before
    assert run_once(agent, "default", "box:1") == "operator"
