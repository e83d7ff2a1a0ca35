# SPDX-License-Identifier: Apache-2.0
"""What the guides show works as it is printed, but for addresses, digests and programs of our own. Those
with containers are in test_docker.py."""

import hashlib
import shutil

import pytest
from cluster import wait_until
from conftest import need_binary
from jar import jar_file
from jobs import CONFIG, alloc_path, example, examples, exits, purge, put, start_agent
from machine import boot_image
from test_drivers import output

FILES = "/srv/files"
SERVER = "http://127.0.0.1:8123"
PROGRAM = b"#!/bin/sh\necho $0 $* as $(id -un)\nexec sleep 100000\n"
# Listens where it is told to, or anywhere.
SERVICE = b"#!/bin/sh\nexec python3 -m http.server ${2:-0}\n"
DIGEST = hashlib.sha256(PROGRAM).hexdigest()


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    for name, data in {"my_service": PROGRAM, "hello-1.4": PROGRAM, "shop.jar": jar_file(),
                       "debian.qcow2": boot_image()}.items():  # fmt: skip
        put(host, f"{FILES}/{name}", data)
    put(host, "/usr/bin/my-service", SERVICE)
    host.run("chmod", "0755", "/usr/bin/my-service")
    host.start_unit("files", "python3", "-m", "http.server", "8123", "--bind", "127.0.0.1", "-d", FILES)
    wait_until(lambda: host.http("GET", "/my_service", port=8123)[0] == 200, 60, "a file server")
    return start_agent(host)


def run(agent, text, name, count=1):
    agent.run_job(text)
    return agent.wait_allocs(name, count=count)[0]


def test_a_program_from_an_artifact_server(agent):
    """Its command is one line, as people write it."""
    changes = {"https://artifacts.example": SERVER, "sha256:…": f"sha256:{DIGEST}"}
    alloc = run(agent, example("raw_exec.md", 'job "worker"', changes), "worker")
    program = alloc_path(agent, alloc, "worker/local/my_service")
    said = f"{program} --arg1=test1 --arg2=test2 as nobody\n"
    wait_until(lambda: output(agent, alloc, "worker") == said, what="its output")
    alloc = run(agent, example("getting-started.md", 'job "hello"', changes), "hello")
    wait_until(lambda: output(agent, alloc, "web") == "/local/hello-1.4 as nomad-task\n", what="its output")
    purge(agent, "worker", "hello")


def test_an_isolated_service(agent):
    text = example("exec.md", 'task "web"', {})
    run(agent, f'job "exec" {{\n group "g" {{\n{text}\n }}\n}}\n', "exec")
    wait_until(lambda: agent.host.http("GET", "/", port=80)[0] == 200, what="port 80")
    run(agent, example("job-files.md", 'job "web"', {}), "web", count=2)
    purge(agent, "exec", "web")


def test_a_java_service(agent):
    if not shutil.which("java"):
        pytest.skip("java is not installed (dist/deps test)")
    changes = {"https://example.com": SERVER, '"--port", "8080"': '"sh", "-c", "echo up; sleep 100000"'}
    alloc = run(agent, example("java.md", 'job "shop"', changes), "shop")
    wait_until(lambda: output(agent, alloc, "web") == "up\n", what="its output")
    purge(agent, "shop")


def test_a_virtual_machine(agent):
    if not shutil.which("qemu-system-x86_64"):
        pytest.skip("qemu-system-x86_64 is not installed (dist/deps test)")
    alloc = run(agent, example("qemu.md", 'job "machines"', {"https://example.com": SERVER}), "machines")
    wait_until(lambda: "up\r\n" in output(agent, alloc, "vm"), what="its serial port")
    agent.cli("job", "stop", "-detach", "machines")
    agent.wait_allocs("machines", status="complete")
    assert exits(agent, alloc, "vm") == [(0, 0)]
    purge(agent, "machines")


def test_every_other_example_is_accepted(agent):
    """Settings of the agent, and the parts of job files that no test above runs."""
    agents = list(examples('plugin "'))
    assert {page for page, _ in agents} >= {"docker.md", "qemu.md", "raw_exec.md"}
    for page, text in agents:
        agent.host.write("/tmp/agent.hcl", CONFIG.split("plugin")[0] + text)
        done = agent.cli("config", "validate", "/tmp/agent.hcl", check=False)
        assert done.returncode == 0, (page, done)
    task = example("job-files.md", 'task "api"', {})
    wants = example("java.md", "constraint", {})
    agent.host.write("/tmp/one.hcl", f'job "one" {{\n{wants}\n group "g" {{\n{task}\n }}\n}}\n')
    agent.cli("job", "validate", "/tmp/one.hcl")
