# SPDX-License-Identifier: Apache-2.0
"""Tests that a job cannot use the agent's privileges to reach host files, networks or secrets."""

import hashlib
import json

import pytest
from cluster import Agent, wait_until
from conftest import need_binary
from jobs import CONFIG, NO_RETRY, alloc_path, events, hexid, purge, ready, restart_hard
from test_artifacts import artifact
from test_exec_driver import exec_job, output

SETTINGS = """
client {
  artifact {
    allowed_paths = ["/srv/shared", "/var/lib"]
  }
}
"""
FILES = """
mkdir -p /srv/shared /srv/private
echo shared >/srv/shared/file
echo private >/srv/private/file
ln -s /srv/shared/file /srv/shared/inside
ln -s /etc/hostname /srv/shared/outside
"""
# A request for /slow is answered once /run/answer exists.
SERVER = """
import http.server, os, time

class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        with open("/run/requests", "a") as log:
            print(self.path, self.client_address[0], file=log)
        while self.path.startswith("/slow") and not os.path.exists("/run/answer"):
            time.sleep(0.05)
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b"served")

    def do_CONNECT(self):
        with open("/run/requests", "a") as log:
            print(self.path, "Proxy-Authorization" in self.headers, file=log)
        self.send_error(407)

http.server.ThreadingHTTPServer(("", 8125), Handler).serve_forever()
"""
DIGEST = "sha256:" + hashlib.sha256(b"served").hexdigest()
BRIDGE = 'network {\n mode = "bridge"\n }\n'
GATEWAY = "172.26.64.1"


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    host.run("sh", "-ec", FILES)
    host.start_unit("files", "python3", "-c", SERVER)
    wait_until(lambda: host.http("GET", "/", port=8125)[0] == 200, what="the file server")
    one = Agent(host, args=[], config=CONFIG + SETTINGS)
    one.properties.append(f"Environment=https_proxy=http://agent:password@{GATEWAY}:8125")
    return ready(one.start())


def finish(agent, name, script="true", group="", **more):
    """Runs a batch job to its end. Returns its allocation and the text of its events."""
    agent.run_job(exec_job(name, script, kind="batch", in_group=NO_RETRY + group, **more))

    def ended():
        return [a for a in agent.allocs(name) if a["ClientStatus"] in ("complete", "failed")]

    (alloc,) = wait_until(ended, what=f"the end of {name}")
    return alloc, "\n".join(event["DisplayMessage"] for event in events(agent, alloc))


def requests(agent, path):
    """Returns the address of each request for a path or, for a proxy's target, whether the request
    had credentials."""
    lines = [line.split() for line in agent.host.read("/run/requests").splitlines()]
    return [address for asked, address in lines if asked == path]


REFUSED = {
    "source": artifact("file:///srv/private/file"),
    "dots": artifact("file:///srv/shared/%2e%2e/private/file"),
    "link": artifact("file:///srv/shared/outside"),
    "checksum": artifact("file:///srv/shared/file", checksum="file:file:///srv/private/file"),
}


@pytest.mark.parametrize("name", REFUSED)
def test_a_job_cannot_name_other_files_of_the_node(agent, name):
    alloc, said = finish(agent, name, task=REFUSED[name])
    assert alloc["ClientStatus"] == "failed"
    assert "client.artifact.allowed_paths" in said


def test_an_allowed_directory_is_read_but_not_the_agents_data_in_it(agent):
    alloc, _ = finish(agent, "allowed", task=artifact("file:///srv/shared/inside"))
    assert agent.host.read(alloc_path(agent, alloc, "t/local/inside")) == "shared\n"
    agent.host.run("chmod", "0711", agent.data_dir)
    source = "file://" + alloc_path(agent, alloc, "t/local/inside")
    assert finish(agent, "data", task=artifact(source))[0]["ClientStatus"] == "failed"


def test_a_download_sees_little_of_the_machine(agent):
    host = agent.host
    agent.run_job(
        exec_job("slow", "true", kind="batch", task=artifact("http://127.0.0.1:8125/slow"))
    )
    wait_until(lambda: requests(agent, "/slow"), what="the download")
    pid = host.run("pgrep", "-f", "^nomad artifact-fetch").stdout.strip()
    root = f"/proc/{pid}/root"
    paths = [
        "home",
        "srv",
        "var",
        "root",
        "run/nomad",
        "run/dbus",
        "run/systemd/transient",
        "usr/bin",
    ]
    seen = [p for p in paths if host.run("test", "-e", f"{root}/{p}", check=False).returncode == 0]
    processes = [name for name in host.run("ls", f"{root}/proc").stdout.split() if name.isdigit()]
    cgroup = host.read(f"/proc/{pid}/cgroup")
    host.run("touch", "/run/answer")
    (alloc,) = agent.wait_allocs("slow", "complete")
    host.run("rm", "/run/answer")
    assert (seen, processes) == (["usr/bin"], ["1"])
    # The API treats the download as a task.
    assert f"/nomad.slice/nomad-{hexid(alloc)}.slice/" in cgroup


def test_a_download_runs_in_its_allocations_network(agent):
    """The cache does not serve it artifacts that only the host's network can reach, either."""
    loopback = artifact("http://127.0.0.1:8125/file", checksum=DIGEST)
    assert finish(agent, "on-host", task=loopback)[0]["ClientStatus"] == "complete"
    alloc, said = finish(agent, "on-bridge", group=BRIDGE, task=loopback)
    assert alloc["ClientStatus"] == "failed"
    assert "client.artifact.use_host_network" in said


def test_a_shared_download_outlives_the_allocation_whose_network_it_used(agent):
    slow = artifact(f"http://{GATEWAY}:8125/slow-shared", checksum=DIGEST)

    def text(name):
        return exec_job(name, "true", kind="batch", in_group=NO_RETRY + BRIDGE, task=slow)

    agent.run_job(text("first"))
    wait_until(lambda: requests(agent, "/slow-shared"), what="the download")
    agent.run_job(text("second"))
    (second,) = wait_until(lambda: agent.allocs("second"), what="the second allocation")
    wait_until(lambda: events(agent, second, "Downloading Artifacts"), what="its wait")
    purge(agent, "first")
    wait_until(lambda: len(set(requests(agent, "/slow-shared"))) == 2, what="a second address")
    agent.host.run("touch", "/run/answer")
    agent.wait_allocs("second", "complete")
    agent.host.run("rm", "/run/answer")


def test_the_proxys_password_stays_out_of_an_allocations_network(agent):
    """The job's own name server, or a task on its loopback, could pose as the proxy there."""
    for name, group, expected in (("bridged", BRIDGE, "False"), ("direct", "", "True")):
        source = artifact(f"https://{name}.invalid/file")
        agent.run_job(exec_job(name, "true", kind="batch", in_group=NO_RETRY + group, task=source))
        seen = wait_until(
            lambda n=name: requests(agent, f"{n}.invalid:443"), what="the proxy's request"
        )
        assert seen[0] == expected
    purge(agent, "bridged", "direct")


def test_a_task_has_the_hosts_files_only_on_read_only_mounts(agent):
    """Its capabilities would let it change the launcher and /dev/null, which it finds in /proc."""
    check = """
import os
for path in ("/proc/1/fd/0", "/dev/zero", "/proc/1/fd/1"):
    print(bool(os.statvfs(path).f_flag & os.ST_RDONLY))
"""
    script = "exec python3 -c 'import time; time.sleep(100000)'"
    agent.run_job(exec_job("inherits", script, task="logs {\n disabled = true\n }"))
    (alloc,) = agent.wait_allocs("inherits")
    session = ["alloc", "exec", "-t=false", alloc["ID"]]
    devices = agent.cli(*session, "python3", "-c", check).stdout.split()
    # The launcher executes itself and then waits for input.
    agent.host.write(alloc_path(agent, alloc, "t/local/again"), "#!/proc/self/exe\n", "0755")
    command = f"sleep 100000 | {agent.binary} alloc exec -t=false {alloc['ID']} /local/again"
    agent.host.start_unit("session", "sh", "-c", command)

    def find():
        return agent.host.run("pgrep", "-xf", "/proc/self/exe /local/again").stdout.strip()

    program = f"/proc/{wait_until(find, what='the launcher')}/exe"
    look = f"import os; print(os.statvfs('{program}').f_flag & os.ST_RDONLY)"
    flags = agent.host.run("python3", "-c", look)
    agent.host.run("systemctl", "stop", "session")
    purge(agent, "inherits")
    assert (devices, flags.stdout) == (["True"] * 3, "1\n")


SECRETS = """
secret "s" {
  provider = "nomad"
  path     = "nomad/jobs/quotes"
}
template {
  data        = "{{ with nomadVar \\"nomad/jobs/quotes\\" }}WORD={{ .other }}{{ end }}"
  destination = "secrets/env"
  env         = true
}
"""


def test_errors_quote_no_secrets(agent):
    items = {"Items": {"pw": "kaanary-one", "other": "kaanary-two"}}
    wait_until(lambda: agent.put("/v1/var/nomad/jobs/quotes", items), what="the variable")
    text = exec_job("quotes", "true", kind="batch", in_group=NO_RETRY, task=SECRETS)
    agent.run_job(text.replace("/bin/sh", "/no/${secret.s.pw}/${WORD}"))
    (alloc,) = agent.wait_allocs("quotes", "failed")
    states = json.dumps(agent.get(f"/v1/allocation/{alloc['ID']}")["TaskStates"])
    assert "/no/*/*" in states
    assert "kaanary" not in states + agent.host.journal()


def test_a_payload_belongs_to_the_tasks_user(agent):
    script, payload = "cat local/in; stat -c %U local/in", 'dispatch_payload {\n file = "in"\n }'
    agent.run_job(exec_job("takes", script, kind="batch", in_job="parameterized {}", task=payload))
    child = agent.put("/v1/job/takes/dispatch", {"Payload": "aGkK"})["DispatchedJobID"]
    (alloc,) = agent.wait_allocs(child, "complete")
    wait_until(lambda: output(agent, alloc).count("\n") == 2, what="its output")
    assert output(agent, alloc) == "hi\nnomad-task\n"


OPEN = """
client {
  artifact {
    use_host_network                 = true
    set_environment_variables        = "GIT_CONFIG_GLOBAL"
    filesystem_isolation_extra_paths = ["f:r:/opt/gitconfig"]
  }
}
"""
REPOSITORY = """
git init -q /srv/git/work && cd /srv/git/work && echo cloned >file && git add file
git -c user.name=a -c user.email=a@b commit -qm one && git update-server-info
server=http://127.0.0.1:8126
git config -f /opt/gitconfig url.$server/work/.git.insteadOf $server/alias
"""


def test_the_operator_opens_the_hosts_network_and_files_to_downloads(agent):
    """Git finds the repository only through a file that jobs still cannot name."""
    host = agent.host
    host.run("sh", "-ec", REPOSITORY)
    host.start_unit(
        "git", "python3", "-m", "http.server", "8126", "-b", "127.0.0.1", "-d", "/srv/git"
    )
    wait_until(lambda: host.http("GET", "/", port=8126)[0] == 200, what="the git server")
    agent.config += OPEN
    agent.properties.append("Environment=GIT_CONFIG_GLOBAL=/opt/gitconfig")
    restart_hard(agent)
    alloc, said = finish(
        agent, "git", group=BRIDGE, task=artifact("git::http://127.0.0.1:8126/alias")
    )
    assert alloc["ClientStatus"] == "complete", said
    assert host.read(alloc_path(agent, alloc, "t/local/file")) == "cloned\n"
    assert "allowed_paths" in finish(agent, "extra", task=artifact("file:///opt/gitconfig"))[1]
