# SPDX-License-Identifier: Apache-2.0
"""Words that nobody may see, planted wherever secrets are, and looked for in all that is said."""

import json
import re

import pytest
from cluster import Agent, wait_until
from conftest import need_binary
from jobs import CONFIG, NO_RETRY, alloc_path, hexid, job, purge, ready, restart_hard

# Where each comes in. What a job says may be read by who may read the job, as in Nomad.
PLANTED = {
    "in-the-agents-environment": "kaanaryenv",
    "token-of-a-request": "kaanarytoken",
    "variable-of-a-task": "kaanaryvariable",
    "password-in-a-url": "kaanarypassword",
    "header-of-an-artifact": "kaanaryheader",
    "option-of-an-artifact": "kaanaryoption",
    "file-in-secrets": "kaanaryfile",
    "secret-in-a-path": "kaanarypath",
}
WORD = "kaanary"
OF_JOBS = ("/v1/job/", "/v1/allocation/", "/v1/node/{node}/allocations")
ARTIFACT = """
artifact {
  destination = "secrets/"
  source      = "http://user:%(password-in-a-url)s@127.0.0.1:8124/%(path)s?sshkey=%(option-of-an-artifact)s"
  headers {
    Authorization = "Bearer %(header-of-an-artifact)s"
  }
}
env {
  PASSWORD = "%(variable-of-a-task)s"
}
"""


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    secret = PLANTED["in-the-agents-environment"]
    host.write("/etc/nomad-test/env", f"NOMAD_TOKEN={secret}\nAWS_SECRET_ACCESS_KEY={secret}\n", "0600")
    host.run("mkdir", "-p", "/srv/files")
    host.write("/srv/files/there", "x\n")
    server = ["python3", "-m", "http.server", "8124", "-b", "127.0.0.1", "-d", "/srv/files"]
    host.start_unit("files", *server, properties=["StandardError=null"])
    one = Agent(host, args=[], config='log_level = "TRACE"\n' + CONFIG)
    one.properties += ["EnvironmentFile=/etc/nomad-test/env"]
    yield ready(one.start())


@pytest.fixture(scope="module")
def allocs(agent):
    """Of a task that has its artifact and of one that cannot have it."""
    script = "echo %s >$NOMAD_SECRETS_DIR/key; touch $NOMAD_ALLOC_DIR/up; exec sleep 100000"
    there, nope = (ARTIFACT % (PLANTED | {"path": path}) for path in ("there", "${secret.own.word}/nope"))
    agent.run_job(job("good", script % PLANTED["file-in-secrets"], in_task=there))
    put = ["var", "put", "-force", "nomad/jobs/bad", "word=" + PLANTED["secret-in-a-path"]]
    wait_until(lambda: agent.cli(*put, check=False).returncode == 0, what="a variable")
    agent.run_job(job("bad", kind="batch", in_group=NO_RETRY, in_task=nope + PATH))
    (good,), (bad,) = agent.wait_allocs("good"), agent.wait_allocs("bad", "failed")
    wait_until(lambda: agent.host.read(alloc_path(agent, good, "alloc/up")) == "", 60, "the task")
    yield good, bad
    purge(agent, "good", "bad")


PATH = """
secret "own" {
  provider = "nomad"
  path     = "nomad/jobs/bad"
}
"""
IDENTITY = """
identity {
  env  = true
  file = true
}
"""
KIND_OF_DISK = "stat -f -c '%T %a' $NOMAD_SECRETS_DIR >$NOMAD_ALLOC_DIR/kind; exec sleep 100000"


def gone(agent, alloc):
    agent.put("/v1/client/gc")
    return alloc["ID"] not in agent.host.run("ls", f"{agent.data_dir}/alloc").stdout


@pytest.mark.parametrize("driver", ["raw_exec", "exec"])
def test_what_a_task_is_given_is_in_memory_and_its_own(agent, driver):
    """A signed identity: nowhere but in the task's secrets, which no restart takes from it."""
    host, name = agent.host, f"shown-{driver}"
    agent.run_job(job(name, KIND_OF_DISK, in_task=IDENTITY).replace("raw_exec", driver))
    (alloc,) = agent.wait_allocs(name)
    path = alloc_path(agent, alloc, "t/secrets")
    kind = wait_until(lambda: host.read(alloc_path(agent, alloc, "alloc/kind")), what="the task")
    assert kind.startswith("tmpfs")
    token = host.read(f"{path}/nomad_token")
    assert token.count(".") == 2
    nobody = ["setpriv", "--reuid=daemon", "--regid=daemon", "--clear-groups"]
    assert host.run(*nobody, "ls", path, check=False).returncode != 0
    said = host.run("journalctl", "--no-pager", "-o", "cat").stdout
    said += host.run("systemctl", "show", "--all", "nomad*").stdout
    said += host.run("sh", "-c", "cat /proc/[0-9]*/cmdline | tr '\\0' '\\n'").stdout
    said += json.dumps(agent.get(f"/v1/allocation/{alloc['ID']}"))
    assert token.split(".")[2] not in said
    restart_hard(agent)
    agent.cli("alloc", "restart", alloc["ID"])
    assert host.read(f"{path}/nomad_token").count(".") == 2
    purge(agent, name)
    wait_until(lambda: gone(agent, alloc), what="the end of the allocation")
    assert alloc["ID"] not in host.read("/proc/mounts")


@pytest.mark.parametrize("driver", ["raw_exec", "exec"])
def test_every_tasks_secrets_are_in_memory_and_its_own(agent, driver):
    """Without a mount for each: one of the node, where the directory of the task leads."""
    host, name = agent.host, f"plain-{driver}"
    script = "umask 022; echo one >$NOMAD_SECRETS_DIR/key; " + KIND_OF_DISK
    agent.run_job(job(name, script).replace("raw_exec", driver))
    (alloc,) = agent.wait_allocs(name)
    path, mounts = alloc_path(agent, alloc, "t/secrets"), "/proc/mounts"
    kind = wait_until(lambda: host.read(alloc_path(agent, alloc, "alloc/kind")), what="the task")
    assert kind.startswith("tmpfs")
    assert host.read(f"{path}/key") == "one\n"
    assert alloc["ID"] not in host.read(mounts) and host.read(mounts).count("/run/nomad/secrets") == 1
    nobody = ["setpriv", "--reuid=daemon", "--regid=daemon", "--clear-groups"]
    assert host.run(*nobody, "cat", f"/run/nomad/secrets/{alloc['ID']}/t/secrets/key", check=False).returncode
    listed = agent.cli("alloc", "fs", alloc["ID"], "t/").stdout
    assert re.search(r"^drwx------ .* secrets", listed, re.M), listed
    assert "prohibited" in agent.cli("alloc", "fs", alloc["ID"], "t/secrets/key", check=False).stderr
    exec_ = ["alloc", "exec", "-t=false", alloc["ID"], "sh", "-c"]
    assert agent.cli(*exec_, "cat $NOMAD_SECRETS_DIR/key").stdout == "one\n"
    restart_hard(agent)
    agent.cli("alloc", "restart", alloc["ID"])
    assert host.read(f"{path}/key") == "one\n"
    agent.cli("job", "stop", "-detach", name)
    wait_until(lambda: alloc["ID"] not in host.run("ls", "/run/nomad/secrets").stdout, what="free memory")
    assert "log" in agent.cli("alloc", "fs", alloc["ID"], "alloc/").stdout
    purge(agent, name)


def leaks(text, what):
    """Lines of it that hold a planted word."""
    return [f"{what}: {line.strip()[:300]}" for line in text.splitlines() if WORD in line]


def test_the_api_shows_none_but_what_jobs_say(agent, allocs):
    node = agent.get("/v1/nodes?resources=true&os=true")[0]["ID"]
    ids = {"node": node, "alloc": allocs[0]["ID"], "job": "good", "eval": allocs[0]["EvalID"]}
    paths = """
/v1/jobs /v1/job/good /v1/job/good/summary /v1/job/good/allocations /v1/job/good/evaluations
/v1/job/good/versions /v1/allocations?resources=true /v1/allocation/{alloc} /v1/evaluations
/v1/evaluation/{eval} /v1/evaluation/{eval}/allocations /v1/nodes?resources=true /v1/node/{node}
/v1/node/{node}/allocations /v1/agent/self /v1/agent/health /v1/agent/members /v1/metrics
/v1/metrics?format=prometheus /v1/client/stats /v1/client/allocation/{alloc}/stats
/v1/operator/scheduler/configuration /v1/namespaces /v1/node/pools /v1/status/leader
"""
    secret_id = agent.host.read(f"{agent.data_dir}/client/secret-id").strip()
    found = []
    for path in paths.split():
        token = {"X-Nomad-Token": PLANTED["token-of-a-request"]}
        status, _, body = agent.host.http("GET", path.format(**ids), headers=token)
        assert status == 200, path
        text = json.dumps(body, indent=0)
        assert secret_id not in text, path
        if not path.startswith(OF_JOBS):
            found += leaks(text, path)
    assert not found, "\n".join(found)


def test_events_and_the_command_line_show_none(agent, allocs):
    found = []
    for alloc in allocs:
        states = agent.get(f"/v1/allocation/{alloc['ID']}")["TaskStates"]
        found += leaks(json.dumps(states, indent=0), "events")
        found += leaks(agent.cli("alloc", "status", "-verbose", alloc["ID"]).stdout, "alloc status")
    for words in (("job", "status", "good"), ("node", "status", "-verbose", "-self"), ("agent-info",)):
        found += leaks(agent.cli(*words).stdout, " ".join(words))
    assert not found, "\n".join(found)


def test_logs_units_and_processes_show_none(agent, allocs):
    host, secret_id = agent.host, agent.host.read(f"{agent.data_dir}/client/secret-id").strip()
    hidden = f"{WORD}|{secret_id}"
    found = leaks(host.run("journalctl", "--no-pager", "-o", "cat").stdout, "journal")
    found += leaks(host.run("systemctl", "show", "--all", "nomad*").stdout, "systemctl show")
    found += leaks(host.run("sh", "-c", "cat /proc/[0-9]*/cmdline | tr '\\0' '\\n'").stdout, "arguments")
    files = ["--exclude=*.journal", "--exclude-dir=secrets", "/run", "/var/log"]
    found += host.run("grep", "-rlE", hidden, *files, check=False).stdout.split()
    assert not found, "\n".join(found)


def test_no_stranger_reads_what_is_on_disk(agent, allocs):
    """Another user of the machine finds nothing in the agent's directories, even knowing paths. What is in a
    task's secrets is in memory, and nowhere on disk."""
    nobody = ["setpriv", "--reuid=daemon", "--regid=daemon", "--clear-groups"]
    memory = "/run/nomad/secrets"
    files = agent.host.run("grep", "-rlE", WORD, agent.data_dir, memory, check=False).stdout.split()
    key = agent.host.run("grep", "-rl", PLANTED["file-in-secrets"] + "$", agent.data_dir, memory, check=False)
    assert key.stdout.split() == [f"{memory}/{allocs[0]['ID']}/t/secrets/key"]
    assert agent.host.read(f"{memory}/{allocs[0]['ID']}/t/secrets/there") == "x\n"
    assert any(hexid(allocs[0])[:8] in f for f in files) and any("/server/" in f for f in files)
    read = [f for f in files if agent.host.run(*nobody, "test", "-r", f, check=False).returncode == 0]
    assert not read, "\n".join(read)


def test_secrets_of_an_absurd_size_are_in_memory_too(agent):
    text = job("vast", KIND_OF_DISK).replace("resources {", f"resources {{\n secrets = {1 << 40}")
    agent.run_job(text)
    (alloc,) = agent.wait_allocs("vast")
    kind = wait_until(lambda: agent.host.read(alloc_path(agent, alloc, "alloc/kind")))
    assert kind.startswith("tmpfs")
    purge(agent, "vast")


def test_a_renamed_mount_of_an_earlier_release_is_removed(agent):
    agent.run_job(job("stray").replace("resources {", "resources {\n secrets = 1"))
    (alloc,) = agent.wait_allocs("stray")
    path = alloc_path(agent, alloc, "t/a b")
    agent.host.run("mount", "--mkdir", "-t", "tmpfs", "nomad-secrets", path)
    purge(agent, "stray")
    wait_until(lambda: alloc["ID"] not in agent.host.read("/proc/1/mounts"), what="the unmounting")


def test_a_missing_limit_is_added_at_the_next_start(agent):
    """An agent may die between making the directory and mounting on it."""
    agent.run_job(job("again", in_task=IDENTITY))
    (alloc,) = agent.wait_allocs("again")
    path = f"/run/nomad/secrets/{alloc['ID']}/t/secrets"
    agent.host.run("umount", "-l", path)
    agent.cli("alloc", "restart", alloc["ID"])
    wait_until(lambda: agent.host.read(f"{path}/nomad_token"), what="the next start")
    assert path in agent.host.read("/proc/1/mounts")
    purge(agent, "again")


def test_they_are_in_memory_without_nf_tables(agent):
    """A helper that may not open netlink sockets sees what a kernel without them shows."""
    host, path = agent.host, "/run/systemd/system/nomad-helper.service.d/test.conf"
    host.write(path, "[Service]\nRestrictAddressFamilies=\nRestrictAddressFamilies=AF_UNIX\n")
    host.run("sh", "-ec", "systemctl daemon-reload; systemctl restart nomad-helper")
    agent.run_job(job("plain", KIND_OF_DISK))
    (alloc,) = agent.wait_allocs("plain")
    kind = wait_until(lambda: host.read(alloc_path(agent, alloc, "alloc/kind")), what="the task")
    assert kind.startswith("tmpfs")
    assert host.unit("nomad-helper", "ActiveState") == {"ActiveState": "active"}
    purge(agent, "plain")
    host.run("sh", "-ec", f"rm {path}; systemctl daemon-reload; systemctl restart nomad-helper")


def test_without_the_helper_they_are_on_disk(agent):
    """The last test here: this host has none from now on. One warning tells of it, not each task."""
    host, warning = agent.host, "the secrets of tasks are on disk"
    host.run("systemctl", "stop", "nomad-helper.socket")
    host.run("systemctl", "stop", "nomad-helper.service", check=False)  # it may have ended
    host.run("systemctl", "mask", "--runtime", "nomad-helper.socket")
    host.run("umount", "-l", "/run/nomad/secrets", check=False)  # none if this test runs alone
    for name in ("one", "two"):
        agent.run_job(job(name, "echo x >$NOMAD_SECRETS_DIR/key; exec sleep 100000"))
    for name in ("one", "two"):
        (alloc,) = agent.wait_allocs(name)
        path = alloc_path(agent, alloc, "t/secrets")
        wait_until(lambda p=path: host.read(f"{p}/key") == "x\n", what="the task")
        assert host.run("stat", "-c", "%F %a", path).stdout == "directory 700\n"
    assert host.journal().count(warning) == 1
    purge(agent, "one", "two")
