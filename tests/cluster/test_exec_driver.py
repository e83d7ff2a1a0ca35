# SPDX-License-Identifier: Apache-2.0
"""What a task of the exec driver may see and reach: the table of docs/exec.md, line by line."""

import pytest
import sandbox
from cluster import ROOT, Agent, wait_until
from conftest import need_binary
from jobs import CONFIG, job, purge, ready, start_agent, units

ROWS = sandbox.tables()[0]
STRANGER = """
mkdir -p /etc/ssl/private /etc/nomad.d
echo x | tee /etc/ssl/private/key /etc/nomad.d/key >/dev/shm/of-the-machine
cp /bin/sleep /run/stranger
systemd-run --quiet -p User=nobody /run/stranger 100000
"""
ALLOWED = """
client {
  artifact {
    allowed_paths = ["/srv/own"]
  }
}

plugin "exec" {
  config {
    allowed_modes {
      pid = ["host"]
      ipc = ["host"]
    }
  }
}

plugin "nomad-driver-exec2" {
  config {
    unveil_defaults = true
    unveil_by_task  = true
  }
}
"""


def exec_job(name, script, config="", task="", **more):
    text = job(name, script, in_task=task, memory=64, **more).replace('"raw_exec"', '"exec"')
    return text.replace("config {", "config {\n" + config)


def output(agent, alloc, stream="stdout"):
    base = f"/v1/client/fs/logs/{alloc['ID']}?task=t&plain=true&type="
    return agent.host.http("GET", base + stream)[2]


def say(agent, name, script, **more):
    """What a task of exec that runs this prints."""
    agent.run_job(exec_job(name, script + "; echo end; exec sleep 100000", **more))
    (alloc,) = agent.wait_allocs(name)
    wait_until(lambda: output(agent, alloc).endswith("end\n"), 60, "its output")
    text = output(agent, alloc)[: -len("end\n")]
    purge(agent, name)
    return text


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    host.run("sh", "-c", STRANGER)
    return ready(Agent(host, args=[], config=CONFIG + ALLOWED).start())


@pytest.fixture(scope="module")
def found(agent):
    """{line of the table: what a task with the default settings found}."""
    env = f'env {{\n DATA_DIR = "{agent.data_dir}"\n }}'
    agent.run_job(exec_job("table", sandbox.script(ROWS), task=env))
    (alloc,) = agent.wait_allocs("table")
    yield wait_until(lambda: sandbox.answers(output(agent, alloc), ROWS), 60, "the answers")
    purge(agent, "table")


@pytest.mark.parametrize("what, expected", [row[:2] for row in ROWS])
def test_a_task_can(found, what, expected):
    assert found[what] == expected


SIGWAIT = """
import signal, time
signal.signal(2, signal.SIG_DFL)
signal.pthread_sigmask(signal.SIG_BLOCK, [2])
got = signal.sigwait([2])
time.sleep(0.5)
print(int(got))
"""


def waits_in(agent, alloc):
    """Returns the kernel functions in which the processes of the allocation's task sleep."""
    (unit,) = units(agent, alloc)
    group = agent.host.unit(unit, "ControlGroup")["ControlGroup"]
    script = f"for pid in $(cat /sys/fs/cgroup{group}/cgroup.procs); do cat /proc/$pid/wchan; done"
    return agent.host.run("sh", "-c", script).stdout


def test_a_lone_process_that_ignores_nothing_stops_at_once(agent):
    """The kernel keeps SIGTERM from process 1; nobody shall wait an hour for that."""
    agent.run_job(exec_job("deaf", "exec sleep 100000", task='kill_timeout = "1h"'))
    (alloc,) = agent.wait_allocs("deaf")
    wait_until(lambda: "sleep" in waits_in(agent, alloc))
    agent.cli("job", "stop", "-detach", "deaf")
    agent.wait_allocs("deaf", status="complete")
    assert "Sent interrupt" in agent.cli("alloc", "status", alloc["ID"]).stdout
    purge(agent, "deaf")

    # During sigwait(), the kernel shows the signal as neither blocked nor handled.
    agent.run_job(exec_job("waiter", f"exec python3 -c '{SIGWAIT}'", task='kill_timeout = "1h"'))
    (alloc,) = agent.wait_allocs("waiter")
    wait_until(lambda: "sigtimedwait" in waits_in(agent, alloc))
    agent.cli("job", "stop", "-detach", "waiter")
    agent.wait_allocs("waiter", status="complete")
    assert agent.cli("alloc", "logs", alloc["ID"]).stdout == "2\n"
    purge(agent, "waiter")


def test_a_task_is_nobody_and_alone(agent):
    """Its user, its place in the process table, its directories, as Nomad's users know them."""
    seen = say(agent, "who", "id -un; echo $$; pwd; echo $NOMAD_TASK_DIR $NOMAD_SECRETS_DIR; ls -d /*")
    user, pid, place, dirs, *root = seen.splitlines()
    assert (user, pid, place, dirs) == ("nomad-task", "1", "/", "/local /secrets")
    assert {"/alloc", "/local", "/secrets", "/tmp", "/usr"} <= set(root)
    assert not {"/root", "/home", "/var", "/opt"} & set(root)


OWN = ["bin", "etc", "lib/mine", "run/mine", "usr/local/bin", "usr/share", "alloc/data"]


def test_what_artifacts_bring_is_seen_among_the_machines_files(agent):
    """Wherever below the task's directory; what the machine has there stays, and stays read-only."""
    tool = "#!/bin/sh\necho mine\n"
    agent.host.run("sh", "-c", f"mkdir -p /srv/own && printf '{tool}' >/srv/own/my-tool")
    agent.host.run("chmod", "-R", "a+rX", "/srv/own")
    artifacts = "".join(
        f'artifact {{\n source = "file:///srv/own/my-tool"\n destination = "{place}"\n }}\n'
        for place in OWN
    )
    script = f"chmod +x /usr/local/bin/my-tool; my-tool; for d in {' '.join(OWN)}; do ls /$d/my-tool; done;"
    script += " env true && test -d /usr/share/doc && test -e /etc/passwd && echo theirs;"
    script += " touch /usr/share/x /etc/x /bin/x 2>/dev/null; ls /usr/share/x /etc/x /bin/x 2>/dev/null"
    script += "; head -c 1 /etc/shadow 2>/dev/null"
    seen = say(agent, "own", script, task=artifacts)
    assert seen.splitlines() == ["mine", *(f"/{place}/my-tool" for place in OWN), "theirs"]


def test_the_machine_is_shared_on_request(agent):
    """pid_mode and ipc_mode = "host"."""
    config = 'pid_mode = "host"\nipc_mode = "host"\n'
    script = "pgrep -x nomad >/dev/null && echo there; cat /dev/shm/of-the-machine"
    assert say(agent, "shared", script, config=config) == "there\nx\n"


def test_a_task_with_the_shared_user_can_become_another(agent):
    assert say(agent, "other", "setpriv --reuid=daemon id -un") == "daemon\n"


def test_capabilities_are_dropped_and_added(agent):
    config = 'cap_drop = ["all"]\ncap_add = ["CAP_CHOWN"]\n'
    seen = say(agent, "caps", "grep Cap /proc/self/status | cut -f2 | sort -u", config=config)
    assert seen == "0000000000000001\n"


REFUSED = [
    ("capability", {"config": 'cap_add = ["net_admin"]\n'}, "does not allow"),
    ("root", {"task": 'user = "root"'}, 'running as user "root" is disallowed'),
    ("root-by-number", {"task": 'user = "0"'}, 'running as user "0" is disallowed'),
]


@pytest.mark.parametrize("name, asked, answer", REFUSED)
def test_what_is_not_allowed_is_refused(agent, name, asked, answer):
    agent.run_job(exec_job(name, "true", kind="batch", **asked))
    (alloc,) = agent.wait_allocs(name, status="failed")
    events = agent.get(f"/v1/allocation/{alloc['ID']}")["TaskStates"]["t"]["Events"]
    assert any(answer in e["DisplayMessage"] for e in events), events
    purge(agent, name)


def test_tasks_have_a_user_of_their_own(fresh_host):
    """That of the package, from when it is there: who began as nobody stays so, with what it has written.
    systemd has nothing to say about either."""
    agent = start_agent(fresh_host, packaged=False)
    script = "id -un; touch /secrets/x; exec sleep 100000"
    drop = 'cap_drop = ["all"]\n'
    agent.run_job(exec_job("old", script, config=drop))
    (old,) = agent.wait_allocs("old")
    wait_until(lambda: output(agent, old) == "nobody\n", 60, "the first user")
    agent.host.run("systemd-sysusers", f"{ROOT}/units/nomad.sysusers.conf")
    agent.run_job(exec_job("own", script, config=drop))
    (own,) = agent.wait_allocs("own")
    wait_until(lambda: output(agent, own) == "nomad-task\n", 60, "the other user")
    agent.kill()
    agent.start()
    ready(agent)
    for alloc in (old, own):
        agent.cli("alloc", "restart", alloc["ID"])
    wait_until(lambda: output(agent, old) == "nobody\n" * 2, 60, "the first user again")
    wait_until(lambda: output(agent, own) == "nomad-task\n" * 2, 60, "the other user again")
    agent.host.run("systemctl", "daemon-reload")
    units = [line for line in agent.host.journal().splitlines() if "not safe" in line]
    assert [line for line in units if "nomad-" in line] == []
    assert output(agent, old, "stderr") == output(agent, own, "stderr") == ""
    purge(agent, "old", "own")


# ramfs cannot map owners.
UNMAPPABLE = {
    "etc": "mount -t ramfs none /mnt; cp -a /etc/. /mnt; mount --bind /mnt /etc",
    "mount-in-etc": "mount --mkdir -t ramfs none /etc/cluster",
}


@pytest.mark.parametrize("what", UNMAPPABLE)
def test_passwords_stay_hidden_when_the_host_replaces_their_file(hosts, what):
    need_binary()
    (host,) = hosts(1)
    host.run("sh", "-ec", "echo canary:old:1:::::: >>/etc/shadow; " + UNMAPPABLE[what])
    config = CONFIG.replace("127.0.0.1", host.address)
    agent = ready(Agent(host, args=[], config=config).start())
    agent.run_job(exec_job("stays", "exec sleep 100000"))
    (alloc,) = agent.wait_allocs("stays")
    host.run("useradd", "-M", "newcomer")
    script = "cat /etc/*shadow* | grep -c canary; grep -c ^root: /etc/passwd"
    seen = agent.cli("alloc", "exec", "-i=false", alloc["ID"], "sh", "-c", script)
    assert seen.stdout == "0\n1\n"


UNVEILED = """
mkdir -p /srv/tools /srv/out
cp /bin/dash /srv/tools/sh
chmod 777 /srv/tools /srv/out
(umask 077; echo secret >/srv/tools/key)
"""


def test_an_exec2_job_sees_what_it_unveils_with_its_users_permissions(agent):
    agent.host.run("sh", "-ec", UNVEILED)
    script = "cat /srv/tools/key; touch /srv/tools/x; echo out >/srv/out/x; ls /srv/tools; "
    script += "touch /local/x /alloc/x /secrets/x /tmp/x && cat /proc/self/oom_score_adj; exec sleep 100000"
    config = 'unveil = ["rx:/srv/tools", "rwc:/srv/out", "r:/proc"]\n oom_score_adj = 500'
    text = exec_job("two", script, config).replace('"exec"', '"exec2"')
    agent.run_job(text.replace('"/bin/sh"', '"/srv/tools/sh"'))
    (alloc,) = agent.wait_allocs("two")
    wait_until(lambda: output(agent, alloc).endswith("500\n"), what="its output")
    assert output(agent, alloc) == "key\nsh\n500\n"
    assert agent.cli("alloc", "exec", alloc["ID"], "cat", "/srv/out/x").stdout == "out\n"
    agent.run_job(text.replace('"two"', '"root"').replace("config {", 'user = "root"\nconfig {'))
    wait_until(lambda: "is disallowed" in str(agent.allocs("root")), what="the refusal of root")
    purge(agent, "two", "root")
