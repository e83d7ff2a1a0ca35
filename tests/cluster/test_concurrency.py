# SPDX-License-Identifier: Apache-2.0
"""A node does a limited amount of work for one job at a time, and the rest waits."""

import hashlib
import re

import pytest
from cluster import wait_until
from conftest import need_binary
from jobs import events, job, purge, start_agent, task
from test_checks import check, results, run, wait_status
from test_input_limits import peak_mib
from test_volumes import group

PORT = 8200
# This server records each connection, and responds to /NAME once /run/NAME exists.
SERVER = f"""
import os, socket, threading, time
def serve(connection):
    request = connection.recv(4096)
    name = request.split()[1].decode().split("?")[0] if request[:3] == b"GET" else "/tls"
    with open(f"/run{{name}}.log", "a") as log:
        log.write("x")
    while not os.path.exists("/run" + name):
        time.sleep(0.2)
    connection.sendall(b"HTTP/1.0 200 OK\\r\\n\\r\\nok")
    connection.close()
server = socket.create_server(("127.0.0.1", {PORT}), backlog=1000)
open("/run/ready", "w").close()
while True:
    threading.Thread(target=serve, args=(server.accept()[0],)).start()
"""
WAIT = "printf x >>/run/{0}.log; until [ -e /run/{0} ]; do sleep 0.2; done"
PROVIDER = """#!/bin/sh
[ $1 = fingerprint ] && exec echo '{"type": "secrets", "version": "1.0.0"}'
%s
echo '{"result": {"key": "value"}}'
"""


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    host.write("/run/server.py", SERVER)
    host.start_unit("server", "/usr/bin/python3", "/run/server.py")
    host.write("/var/lib/nomad/common_plugins/secrets/slow", PROVIDER % WAIT.format("$2"), "0755")
    wait_until(lambda: host.run("test", "-e", "/run/ready", check=False).returncode == 0)
    return start_agent(host)


def count_started(agent, name):
    return len(agent.host.run("cat", f"/run/{name}.log", check=False).stdout)


def waiting_check(kind, gate, **fields):
    if kind == "http":
        return check(kind, path=f"/{gate}", **fields)
    return check(kind, command="/bin/sh", args=["-c", WAIT.format(gate)], **fields)


@pytest.mark.parametrize("kind, limit", [("http", 64), ("script", 16)])
def test_an_allocation_runs_a_limited_number_of_checks(agent, kind, limit):
    names = [f"c{i}" for i in range(limit + 4)]
    checks = "".join(waiting_check(kind, kind, name=name, timeout="1h") for name in names)
    checks += waiting_check(kind, "ready", name="quick")
    alloc = run(agent, kind, PORT, checks, "exec sleep 100000")
    wait_until(
        lambda: f"(the limit is {limit})" in results(agent, alloc)["quick"]["Output"],
        what="a check that found no slot",
    )
    if kind == "script":  # Its run at the start shows its output, but only the next one counts.
        wait_until(lambda: results(agent, alloc)["quick"]["Status"] != "pending", what="a result")
    assert results(agent, alloc)["quick"]["Status"] == "failure"
    other = run(agent, "other", PORT, waiting_check(kind, "ready"), "exec sleep 100000")
    wait_status(agent, other, **{kind: "success"})
    assert count_started(agent, kind) == limit
    agent.host.run("touch", f"/run/{kind}")
    wait_status(agent, alloc, **dict.fromkeys([*names, "quick"], "success"))
    purge(agent, kind, "other")


def test_checks_do_not_each_load_all_certificate_authorities(agent):
    fields = {"path": "/", "protocol": "https", "timeout": "1h"}
    checks = "".join(check("http", name=f"c{i}", **fields) for i in range(60))
    peak_mib(agent)
    before = peak_mib(agent)
    run(agent, "tls", PORT, checks, "exec sleep 100000")
    wait_until(lambda: count_started(agent, "tls") == 60, what="the handshakes")
    grown = peak_mib(agent) - before
    purge(agent, "tls")
    assert grown < 25


BLOCKS = {
    "artifact": 'artifact {\n source = "%(server)s/%(gate)s"\n destination = "%(name)s"\n}\n',
    "cached": 'artifact {\n source = "%(server)s/%(gate)s?%(id)s%(name)s&checksum=%(sum)s"\n}\n',
    "secret": 'secret "%(name)s" {\n provider = "slow"\n path = "%(gate)s"\n}\n',
}


def blocks(kind, gate):
    values = {"server": f"http://127.0.0.1:{PORT}", "gate": gate, "id": "${NOMAD_ALLOC_ID}"}
    values["sum"] = "sha256:" + hashlib.sha256(b"ok").hexdigest()
    return "".join(BLOCKS[kind] % (values | {"name": name}) for name in "abc")


@pytest.mark.parametrize("kind", BLOCKS)
@pytest.mark.extended
def test_a_job_runs_a_limited_number_of_downloads_and_providers(agent, kind):
    agent.run_job(job(kind, "true", count=20, kind="batch", in_task=blocks(kind, kind)))
    wait_until(lambda: count_started(agent, kind) >= 16, what="the first requests")
    agent.run_job(job("other", "true", kind="batch", in_task=blocks(kind, "ready")))
    agent.wait_allocs("other", "complete")
    assert count_started(agent, kind) == 16
    agent.host.run("touch", f"/run/{kind}")
    agent.wait_allocs(kind, "complete", count=20)
    purge(agent, kind, "other")


LARGE = {
    "artifact": 'artifact {\n source = "http://127.0.0.1:8200/%s?%d"\nheaders {\n X = "%s"\n}\n}\n',
    "secret": 'secret "%s%d" {\n provider = "slow"\n path = "no"\n env {\n X = "%s"\n}\n}\n',
}


@pytest.mark.parametrize("kind", LARGE)
@pytest.mark.extended
def test_work_that_waits_holds_no_interpolated_text(agent, kind):
    text = 'env {\n V = "%s"\n}\n' % ("x" * 10000)
    text += "".join(LARGE[kind] % ("no", i, "${V}" * 90) for i in range(3))
    peak_mib(agent)
    before = peak_mib(agent)
    disk = "ephemeral_disk {\n size = 110\n}"
    agent.run_job(job("large", "true", count=50, kind="batch", in_task=text, in_group=disk))
    waits = re.compile("is downloading|waiting for provider")
    wait_until(
        lambda: sum(1 for a in agent.allocs("large") if waits.search(str(a))) == 50,
        what="the tasks that wait",
    )
    grown = peak_mib(agent) - before
    purge(agent, "large")
    assert grown < 90  # All 150 blocks would take 135 MB or more.


def test_a_script_keeps_its_slot_until_it_has_ended(agent):
    deaf = ["-c", "trap '' HUP; " + WAIT.format("deaf")]
    checks = "".join(check("script", name=f"c{i}", command="/bin/sh", args=deaf) for i in range(16))
    alloc = run(agent, "deaf", PORT, checks, "exec sleep 100000", in_task='kill_timeout = "30s"')
    wait_until(lambda: "(the limit is 16)" in str(results(agent, alloc)), what="a check that waits")
    agent.host.run("touch", "/run/deaf")
    wait_status(agent, alloc, **{f"c{i}": "success" for i in range(16)})
    purge(agent, "deaf")


CHANGE_SCRIPT = """
template {
  data        = "x"
  destination = "local/%d"
  change_mode = "script"
  change_script {
    command             = "/bin/sh"
    args                = ["-c", "%s"]
    timeout             = "%s"
    run_on_first_render = true
  }
}
"""


def test_a_change_script_waits_longer_than_its_timeout(agent):
    timeouts = enumerate(["1h"] * 16 + ["1ms"])
    text = "".join(CHANGE_SCRIPT % (i, WAIT.format("change"), timeout) for i, timeout in timeouts)
    agent.run_job(job("changes", in_task=text))
    (alloc,) = agent.wait_allocs("changes")
    wait_until(lambda: count_started(agent, "change") == 16, what="the first scripts")
    unit = agent.host.units("nomad-*exec*.service")[0]
    agent.host.run("systemctl", "kill", unit)
    wait_until(lambda: "did not end within 1ms" in str(events(agent, alloc)), what="the last run")
    purge(agent, "changes")


@pytest.mark.extended
def test_a_rendering_that_waits_holds_no_copy_of_its_values(agent):
    service = 'service {\n name = "big"\n provider = "nomad"\n address = "::1"\n tags = ["%s"]\n}'
    agent.run_job(job("big", in_group=service % ("x" * 500000)))
    wait_until(lambda: agent.get("/v1/service/big"), what="the registration")
    text = "{{ range $i := loop 16 }}{{ len (nomadService 1 (print $i) `big`) }}{{ end }}"
    template = f'template {{\n data = "{text}"\n destination = "local/x"\n}}'
    peak_mib(agent)
    before = peak_mib(agent)
    agent.run_job(group("reads", *(task(f"t{i}", "raw_exec", "true", template) for i in range(40))))
    agent.wait_allocs("reads", "complete", timeout=240)
    grown = peak_mib(agent) - before
    purge(agent, "big", "reads")
    assert grown < 200  # The copies of all tasks would take 320 MB.
