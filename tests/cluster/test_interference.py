# SPDX-License-Identifier: Apache-2.0
"""Tests that a task cannot use its files and streams to affect the host or other tasks."""

import json
import re
import subprocess

import pytest
from cluster import Agent, wait_until
from conftest import need_binary
from jobs import CONFIG, LIFE, alloc_path, purge, ready, task
from test_alloc_exec import argv
from test_exec_driver import exec_job, output, say
from test_volumes import group

# This task writes a line and then holds the lock of its stdout until it is killed.
HOLD_PIPE = """
import os, socket, threading, time
open("/alloc/ready", "w").close()
while not os.path.exists("/alloc/go"):
    time.sleep(0.02)
os.write(1, b"line\\n")
idle, other = socket.socketpair()
holder = threading.Thread(target=os.splice, args=(idle.fileno(), 1, 1))
holder.start()
while "unix" not in open(f"/proc/self/task/{holder.native_id}/wchan").read():
    time.sleep(0.02)
open("/alloc/held", "w").close()
"""
HOLD_LEASE = """
import fcntl, os, signal
signal.signal(signal.SIGIO, signal.SIG_IGN)
fcntl.fcntl(os.open("/alloc/leased", os.O_RDWR | os.O_CREAT), fcntl.F_SETLEASE, fcntl.F_WRLCK)
open("/alloc/held", "w").close()
signal.pause()
"""
# While responding, this server turns the artifact's destination into a link to the secrets root.
REDIRECT = """
import http.server, os
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        os.symlink("../..", "/secrets/x")
        self.send_response(200)
        self.end_headers()
http.server.HTTPServer(("127.0.0.1", 7100), Handler).serve_forever()
"""
# This server's archive has one entry, "d/link", which points above the archive's directory.
SERVE_LINK = """
import http.server, os, tarfile
os.chdir("/local")
with tarfile.open("link.tar", "w") as archive:
    entry = tarfile.TarInfo("d/link")
    entry.type, entry.linkname = tarfile.SYMTYPE, ".."
    archive.addfile(entry)
http.server.test(http.server.SimpleHTTPRequestHandler, port=7101, bind="127.0.0.1")
"""
# This task creates paths that are longer than the kernel accepts. Its first attempt fails.
DEEP_SECRETS = """
import os
os.chdir("/secrets")
for level in range(3000):
    os.mkdir("d")
    os.chdir("d")
open("file", "w").close()
for i in range(70000):
    os.link("file", str(i))
raise SystemExit(1)
"""
SERVE_ZEROS = """
import gzip, http.server, os
os.chdir("/local")
with gzip.open("zeros.gz", "wb") as file:
    for megabyte in range(%d):
        file.write(bytes(1 << 20))
http.server.test(http.server.SimpleHTTPRequestHandler, port=%d, bind="127.0.0.1")
"""
SERVE_TRAILERS = """
import socket
listener = socket.create_server(("127.0.0.1", 7104))
while True:
    peer, _ = listener.accept()
    peer.recv(4096)
    peer.sendall(b"HTTP/1.1 200 OK\\r\\nTransfer-Encoding: chunked\\r\\n\\r\\n0\\r\\n")
    peer.sendall(b"A: b\\r\\n" * 20000 + b"\\r\\n")
"""
# This task polls for the tokens that the agent writes, and removes each but keeps it open.
HOLD_SECRETS = """
import glob, os, time
while True:
    for path in glob.glob("/secrets/*.jwt"):
        os.open(path, os.O_PATH)
        os.unlink(path)
    time.sleep(0.05)
"""
SERVE_TREE = """
import http.server, os
os.chdir("/local")
os.system("mkdir -p d/e; echo key >d/e/f; chmod 640 d/e/f; ln -s e/f d/link; tar cf tree.tar d")
os.system("head -c 2000000 /dev/urandom >large")
http.server.test(http.server.SimpleHTTPRequestHandler, port=%d, bind="127.0.0.1")
"""
# This task opens connections to its API socket until the agent closes one.
FILL_API = """
import select, signal, socket
held = [socket.socket(socket.AF_UNIX) for _ in range(110)]
for connection in held:
    connection.connect("/secrets/api.sock")
select.select(held, [], [])
open("/alloc/held", "w").close()
signal.pause()
"""
# This task begins 80 large requests before it completes any, and then sends one alone.
HOLD_BODIES = """
import os, socket
head = "PUT /v1/jobs HTTP/1.0\\r\\nX-Nomad-Token: %s\\r\\nContent-Length: 4000001\\r\\n\\r\\n"
for count in 80, 1:
    held = [socket.socket(socket.AF_UNIX) for _ in range(count)]
    for connection in held:
        connection.connect("/secrets/api.sock")
        connection.sendall((head % os.environ["NOMAD_TOKEN"]).encode() + b"x" * 4000000)
    for connection in held:
        connection.sendall(b"x")
    print(*sorted({connection.makefile().read()[9:12] for connection in held}))
"""
ASK_API = """
import socket
connection = socket.socket(socket.AF_UNIX)
connection.connect("/secrets/api.sock")
connection.sendall(b"GET /v1/jobs HTTP/1.0\\r\\n\\r\\n")
print(connection.recv(12).decode()[9:])
"""


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    return ready(Agent(host, args=[], config=CONFIG).start())


def python_task(name, code, more=""):
    return task(name, "exec", None, more, command="/usr/bin/python3", args=["-c", code])


def server_tasks(code, port):
    """Returns a sidecar, and a task that holds the main tasks back until the sidecar listens."""
    script = f"until grep -q ':{port:04X} 00000000:0000 0A' /proc/net/tcp; do sleep 0.1; done"
    waiter = task("waiter", "raw_exec", script, LIFE % ("prestart", "false"))
    return python_task("u", code, LIFE % ("prestart", "true")) + waiter


def start(agent, name, *tasks):
    agent.run_job(group(name, *tasks))
    return wait_until(lambda: agent.allocs(name), what="the allocation")[0]


def wait_for_file(agent, alloc, name):
    path = alloc_path(agent, alloc, f"alloc/{name}")
    wait_until(lambda: agent.host.run("test", "-e", path, check=False).returncode == 0, what=name)


def events_at_end(agent, name):
    (alloc,) = wait_until(
        lambda: [a for a in agent.allocs(name) if a["ClientStatus"] in ("failed", "complete")],
        what="the job's end",
    )
    return json.dumps(alloc["TaskStates"])


def task_events(agent, name):
    states = agent.allocs(name)[0]["TaskStates"] or {}
    return [event["Type"] for state in states.values() for event in state["Events"]]


def take_lock_before(agent, alloc, unit):
    """The reader is stopped until the lock is held, so it meets the lock for certain."""
    wait_for_file(agent, alloc, "ready")
    kill = ["systemctl", "kill", "--kill-whom=main", unit, "--signal"]
    agent.host.run(*kill, "STOP")
    try:
        agent.host.run("touch", alloc_path(agent, alloc, "alloc/go"))
        wait_for_file(agent, alloc, "held")
    finally:
        agent.host.run(*kill, "CONT")


def test_an_artifact_follows_no_link_out_of_a_tasks_secrets(agent):
    source = "http://127.0.0.1:7100/planted"
    block = f'artifact {{\n source = "{source}"\n destination = "../u/secrets/x"\n}}'
    server = server_tasks(REDIRECT, 7100)
    start(agent, "plants", server, task("t", "exec", "true", block))
    assert "leads out of the task's directory" in events_at_end(agent, "plants")
    assert agent.host.run("find", "/run/nomad/secrets", "-name", "planted").stdout == ""


def test_an_artifact_puts_no_link_beside_the_directories_of_tasks(agent):
    source = "http://127.0.0.1:7101/link.tar//d"
    block = f'artifact {{\n source = "{source}"\n destination = ".."\n}}'
    server = server_tasks(SERVE_LINK, 7101)
    alloc = start(agent, "beside", server, task("t", "exec", "true", block))
    assert "cannot be placed beside" in events_at_end(agent, "beside")
    agent.host.run("test", "!", "-L", alloc_path(agent, alloc, "link"))


@pytest.mark.parametrize("prefix", [".fetch-", ".nomad-moved-"])
def test_a_task_is_not_named_like_a_directory_that_the_agent_removes(agent, prefix):
    start(agent, "named" + prefix, task(prefix + "t", "exec", "true"))
    assert "is reserved for the agent" in events_at_end(agent, "named" + prefix)


def test_secrets_of_any_depth_count_against_the_memory_of_a_restarted_task(agent):
    restart = 'restart {\n attempts = 1\n delay = "1s"\n mode = "fail"\n}'
    start(agent, "deep", python_task("t", DEEP_SECRETS, restart))
    assert "holds more than the task's 64 MB" in events_at_end(agent, "deep")
    purge(agent, "deep")


@pytest.mark.parametrize("mb, files, port", [(100, "a", 7102), (40, "ab", 7103)])
def test_artifacts_in_secrets_count_against_the_tasks_memory(agent, mb, files, port):
    source = f"http://127.0.0.1:{port}/zeros.gz"
    block = 'artifact {\n source = "%s"\n destination = "secrets/%s"\n}\n'
    blocks = "".join(block % (source, name) for name in files)
    server = server_tasks(SERVE_ZEROS % (mb, port), port)
    start(agent, f"zeros-{mb}", server, task("t", "exec", "true", blocks))
    reason = "unpacks to more than 67108864" if mb > 64 else "more than the task's 64 MB"
    assert reason in events_at_end(agent, f"zeros-{mb}")
    purge(agent, f"zeros-{mb}")


def test_an_artifact_in_the_secrets_of_a_later_task_is_limited_too(agent):
    block = 'artifact {\n source = "http://127.0.0.1:7120/zeros.gz"\n'
    block += 'destination = "../later/secrets"\n}'
    server = server_tasks(SERVE_ZEROS % (100, 7120), 7120)
    start(agent, "later", server, task("t", "exec", "true", block), task("later", "exec", "true"))
    assert "unpacks to more than 67108864" in events_at_end(agent, "later")
    purge(agent, "later")


def test_the_trailers_of_a_download_are_limited(agent):
    block = 'artifact {\n source = "http://127.0.0.1:7104/x"\n}'
    server = server_tasks(SERVE_TRAILERS, 7104)
    start(agent, "trailers", server, task("t", "exec", "true", block))
    assert "headers are too large (the limit is 1 MiB)" in events_at_end(agent, "trailers")
    purge(agent, "trailers")


@pytest.mark.parametrize("file, port", [("tree.tar", 7105), ("large", 7106)])
def test_an_artifact_is_copied_into_secrets_with_a_limit_of_their_own(agent, file, port):
    block = f'artifact {{\n source = "http://127.0.0.1:{port}/{file}"\n destination = "secrets"\n}}'
    script = "cd /secrets/d; touch e/new && cat link && find . -uid 0 && stat -c %a e/f"
    reader = task("t", "exec", script, f"{block}\n{block}")
    server = server_tasks(SERVE_TREE % port, port)
    alloc = start(agent, file, server, reader.replace("resources {", "resources {\n secrets = 1\n"))
    events = events_at_end(agent, file)
    if file == "large":
        assert 'cannot place "large": no space' in events.replace("\\", "")
    else:
        assert "cannot place" not in events
        wait_until(lambda: output(agent, alloc) == "key\n640\n", what="the artifact's content")
    purge(agent, file)


def test_secrets_that_a_task_keeps_open_count_towards_its_limit(agent):
    identity = 'identity {\n name = "i%d"\n aud = ["%s"]\n file = true\n ttl = "1s"\n}\n'
    blocks = "".join(identity % (i, "x" * 45000) for i in range(30))
    text = re.sub(r"memory *= \d+", "memory = 16", python_task("t", HOLD_SECRETS, blocks))
    alloc = start(agent, "holds", text)
    full = f"{alloc['ID']}.*cannot write the token.*No space left"
    wait_until(lambda: re.search(full, agent.host.journal()), what="the limit")
    purge(agent, "holds")
    left = ["sh", "-c", "cat /proc/mounts; ls /run/nomad/secrets"]
    wait_until(lambda: alloc["ID"] not in agent.host.run(*left).stdout, what="free memory")


def test_networks_and_mounts_do_not_wait_behind_templates(agent):
    """A mapping that is made late could replace the one of the port's next owner."""
    loops = "{{range loop 2000}}{{range loop 2000}}{{end}}{{end}}"
    slow = f'template {{\n destination = "local/x"\n data = "{loops}"\n}}'
    start(agent, "renders", *(task(f"t{i}", "exec", "true", slow) for i in range(100)))
    wait_until(lambda: "Started" in task_events(agent, "renders"), what="a rendering")
    network = 'network {\n mode = "none"\n}\n'
    start(agent, "passes", network, task("t", "exec", "true", "identity {\n file = true\n}"))
    assert "Exit Code: 0" in events_at_end(agent, "passes")
    assert task_events(agent, "renders").count("Started") < 90
    purge(agent, "renders", "passes")


def test_each_task_has_its_own_connections_to_the_api(agent):
    identity = "identity {\n env = true\n}"
    wait_for_file(agent, start(agent, "fills", python_task("t", FILL_API, identity)), "held")
    alloc = start(agent, "asks", python_task("t", ASK_API, identity))
    events_at_end(agent, "asks")
    wait_until(lambda: output(agent, alloc) == "401\n", what="the answer")
    purge(agent, "fills")


@pytest.mark.extended
def test_the_request_bodies_of_all_tasks_have_a_common_limit(agent):
    alloc = start(agent, "bodies", python_task("t", HOLD_BODIES, "identity {\n env = true\n}"))
    events_at_end(agent, "bodies")
    assert wait_until(lambda: output(agent, alloc), what="the answers") == "400 429\n400\n"


def test_a_task_that_locks_its_output_stops_no_other_log(agent):
    alloc = start(agent, "locks", python_task("t", HOLD_PIPE))
    take_lock_before(agent, alloc, "nomad-relay.service")
    say(agent, "bystander", "true")
    agent.cli("alloc", "signal", "-s", "KILL", alloc["ID"])
    wait_until(lambda: output(agent, alloc) == "line\n", what="the line")
    purge(agent, "locks")


def test_a_command_that_locks_its_output_does_not_stop_the_agent(agent):
    agent.run_job(exec_job("entered", "exec sleep 100000"))
    (alloc,) = agent.wait_allocs("entered")
    command = argv(agent, alloc, "python3", "-c", HOLD_PIPE)
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL) as session:
        try:
            take_lock_before(agent, alloc, agent.unit)
            say(agent, "neighbour", "true")
            purge(agent, "entered")
        finally:
            session.terminate()


def test_a_leased_file_is_not_waited_for(agent):
    alloc = start(agent, "leases", python_task("t", HOLD_LEASE))
    wait_for_file(agent, alloc, "held")
    status, _, text = agent.http("GET", f"/v1/client/fs/cat/{alloc['ID']}?path=alloc/leased")
    assert status != 200 and "temporarily unavailable" in text
    purge(agent, "leases")


def test_a_log_directory_has_a_limited_number_of_entries(agent):
    def fill(name, count):
        files = f"cd /alloc/logs; seq -f t.stdout.%g 2 2 {2 * count} | xargs touch"
        agent.run_job(exec_job(name, f"{files}; echo last >t.stdout.99999", kind="batch"))
        (alloc,) = agent.wait_allocs(name, status="complete")
        return agent.cli("alloc", "logs", alloc["ID"], check=False)

    assert fill("many", 19000).stdout == "last\n"
    assert "the limit is 20000" in fill("more", 21000).stderr


def test_a_link_in_place_of_sticky_data_is_not_taken_over(agent):
    disk = "ephemeral_disk {\n sticky = true\n}"

    def deploy(script):
        agent.run_job(exec_job("sticky", script + "; exec sleep 100000", in_group=disk))

    deploy("rm -r /local; ln -s /etc /local; touch /alloc/linked")
    (first,) = agent.wait_allocs("sticky")
    wait_for_file(agent, first, "linked")
    deploy("test -L /local || echo plain")
    (after,) = wait_until(lambda: [a for a in agent.allocs("sticky") if a["ID"] != first["ID"]])
    wait_until(lambda: output(agent, after) == "plain\n", what="the successor's output")
    purge(agent, "sticky")
