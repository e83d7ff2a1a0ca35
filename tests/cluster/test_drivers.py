# SPDX-License-Identifier: Apache-2.0
"""What every driver of processes does alike, and drivers together in one allocation."""

import re
import shutil
import urllib.parse

import cluster
import pytest
from cluster import wait_until
from conftest import need_binary
from jar import jar_file
from jobs import CONFIG, JAR, LIFE, alloc_path, events, exits, purge, put, ready, restart_hard, task, units
from machine import boot_image

IMAGE = "/srv/images/boot.img"
LIMITS = """
client {
  max_kill_timeout = "3s"
}

plugin "raw_exec" {
  config {
    denied_host_uids = "1,7-9"
    denied_envvars   = ["SECRET_*"]
    allowed_users    = ["root", "daemon"]
    allowed_paths    = ["/bin"]
  }
}

plugin "mock_driver" {
  config {
    enabled = true
  }
}

plugin "qemu" {
  config {
    image_paths = ["/srv/images"]
  }
}
"""
DRIVERS = ["raw_exec", "exec", "java"]

def group(name, *tasks, kind="service"):
    inner = "".join(tasks)
    return f"""
job "{name}" {{
  type = "{kind}"
  group "g" {{
    restart {{
      attempts = 0
      mode     = "fail"
    }}
    reschedule {{
      attempts  = 0
      unlimited = false
    }}
{inner}
  }}
}}
"""


def output(agent, alloc, name):
    path = f"/v1/client/fs/logs/{alloc['ID']}?task={name}&plain=true&type=stdout"
    return agent.host.http("GET", path)[2]


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    for program in ("java", "qemu-system-x86_64"):
        if not shutil.which(program):
            pytest.skip(f"{program} is not installed (dist/deps test)")
    put(host, JAR, jar_file())
    put(host, IMAGE, boot_image())
    return ready(cluster.Agent(host, args=[], config=CONFIG + LIMITS).start())


def test_drivers_do_alike(agent):
    """One allocation with a task of each: output, commands beside it, an agent that is killed, a signal,
    and an end by the job's own signal or, for who does not listen, when the most that the agent allows is over."""
    script = "trap 'echo hup' HUP; trap 'echo bye; exit 3' INT; echo up; while :; do sleep .05; done"
    deaf = "trap '' INT; echo up; while :; do sleep .05; done"
    ways = {"polite": (script, 'kill_signal = "SIGINT"\n kill_timeout = "20s"'),
            "deaf": (deaf, 'kill_signal = "SIGINT"\n kill_timeout = "1h"')}  # fmt: skip
    names = {f"{way}-{driver}": driver for driver in DRIVERS for way in ways}
    agent.run_job(group("alike", *(task(n, d, *ways[n.split("-")[0]]) for n, d in names.items())))
    (alloc,) = agent.wait_allocs("alike")
    for name in names:
        wait_until(lambda name=name: output(agent, alloc, name) == "up\n", what=f"{name}'s output")
    before = sorted(units(agent, alloc))
    restart_hard(agent)
    assert sorted(units(agent, alloc)) == before and len(before) == len(names)
    for driver in DRIVERS:
        words = ["-task", f"polite-{driver}", alloc["ID"], "sh", "-c", "echo $NOMAD_TASK_NAME; exit 7"]
        done = agent.cli("alloc", "exec", "-i=false", "-t=false", *words, check=False)
        assert (done.returncode, done.stdout) == (7, f"polite-{driver}\n"), done
    agent.cli("alloc", "signal", "-s", "SIGHUP", alloc["ID"], "polite-exec")
    wait_until(lambda: output(agent, alloc, "polite-exec") == "up\nhup\n", what="the signal")
    agent.cli("job", "stop", "-detach", "alike")
    agent.wait_allocs("alike", status="complete")
    ends = {name: exits(agent, alloc, name) for name in names}
    assert ends == {name: [(3, 0) if "polite" in name else (137, 9)] for name in names}
    purge(agent, "alike")


def test_a_task_ends_its_own_workers(agent):
    """Only its main process is signalled, by SIGINT unless the job says otherwise; what is left when
    that has ended is killed."""
    worker = "(trap 'echo struck' HUP TERM; trap 'echo ended; exit' USR1; while :; do sleep .05; done) & w=$!; "
    script = "trap 'echo asked; kill -USR1 $w; wait $w; exit 3' %s; sleep 100000 & echo up; while :; do sleep .05; done"
    ways = {"usual": ("INT", ""), "own": ("HUP", 'kill_signal = "SIGHUP"\n')}
    names = {f"{way}-{driver}": driver for driver in ("raw_exec", "exec") for way in ways}
    tasks = []
    for name, driver in names.items():
        signal, more = ways[name.split("-")[0]]
        tasks.append(task(name, driver, worker + script % signal, more + 'kill_timeout = "1h"'))
    agent.run_job(group("manager", *tasks))
    (alloc,) = agent.wait_allocs("manager")
    for name in names:
        wait_until(lambda name=name: output(agent, alloc, name) == "up\n", what=f"{name}'s output")
    agent.cli("job", "stop", "-detach", "manager")
    agent.wait_allocs("manager", status="complete")
    for name in names:
        assert exits(agent, alloc, name) == [(3, 0)], name
        assert output(agent, alloc, name) == "up\nasked\nended\n", name
    assert units(agent, alloc) == []
    purge(agent, "manager")


def test_drivers_share_one_life(agent):
    """Hooks, side-cars and a leader of several drivers in one allocation: each begins and ends in its
    turn, though the agent is killed in between."""
    note = "echo %s >>$NOMAD_ALLOC_DIR/data/order; "
    until_told = "until [ -e $NOMAD_ALLOC_DIR/data/end ]; do sleep .05; done"
    until_stopped = "trap 'echo %s >>$NOMAD_ALLOC_DIR/data/order; exit' INT; while :; do sleep .05; done"
    agent.run_job(
        group(
            "life",
            'shutdown_delay = "100ms"\n',
            task("init", "exec", note % "init", LIFE % ("prestart", "false")),
            task("side", "raw_exec", note % "side" + until_stopped % "side-over", LIFE % ("prestart", "true")),
            task("app", "java", note % "app" + until_told, "leader = true"),
            task("other", "exec", until_stopped % "other-over"),
            task("hello", "exec", note % "hello", LIFE % ("poststart", "false")),
            task("clean", "raw_exec", note % "clean", LIFE % ("poststop", "false")),
            kind="batch",
        )
    )
    (alloc,) = agent.wait_allocs("life")
    path = alloc_path(agent, alloc, "alloc/data")
    order = lambda: agent.host.read(f"{path}/order").split()
    wait_until(lambda: {"app", "hello"} <= set(order()), what="the poststart task")
    restart_hard(agent)
    assert len(units(agent, alloc)) == 3
    agent.host.run("touch", f"{path}/end")
    agent.wait_allocs("life", status="complete")
    seen = order()
    turns = [sorted(seen[:2]), sorted(seen[2:4]), *seen[4:]]
    assert turns == [["init", "side"], ["app", "hello"], "other-over", "side-over", "clean"]
    texts = {name: [e["DisplayMessage"] for e in events(agent, alloc, task=name)] for name in ("side", "other")}
    for said in texts.values():
        assert "Leader Task in Group dead" in said, texts
    assert "Waiting for shutdown_delay of 100ms before killing the task." in texts["other"], texts
    purge(agent, "life")


def test_a_machine_shuts_down_in_good_order(agent):
    """It outlives the agent, and a stop presses its power button."""
    config = {"image_path": IMAGE, "accelerator": "tcg", "graceful_shutdown": True}
    agent.run_job(group("machine", task("vm", "qemu", None, 'kill_timeout = "20s"', **config)))
    (alloc,) = agent.wait_allocs("machine")
    wait_until(lambda: "up\r\n" in output(agent, alloc, "vm"), what="its serial port")
    restart_hard(agent)
    agent.cli("job", "stop", "-detach", "machine")
    agent.wait_allocs("machine", status="complete")
    # SeaBIOS may write its last line feed at a timer tick, which comes after the guest's "up".
    assert output(agent, alloc, "vm").endswith("\ndown\r\n")
    assert exits(agent, alloc, "vm") == [(0, 0)]
    assert len(events(agent, alloc, "Started", "vm")) == 1
    purge(agent, "machine")


def test_a_name_is_a_name_for_every_driver(agent):
    """Whatever shells, units, paths and emulators take its characters for."""
    odd = "50%n:$(reboot)`x`'{,=@} *?é-"
    script, logs = "echo $NOMAD_TASK_NAME; exec sleep 100000", "logs { journal = true }"
    tasks = "".join(task(odd + d, d, script, logs) for d in DRIVERS)
    tasks += task(odd + "qemu", "qemu", None, logs, image_path=IMAGE, accelerator="tcg", guest_agent=True)
    agent.run_job(group("odd", tasks))
    (alloc,) = agent.wait_allocs("odd")
    said = {d: odd + d + "\n" for d in DRIVERS} | {"qemu": "up\r\n"}
    for driver, text in said.items():
        there = lambda name=odd + driver: output(agent, alloc, urllib.parse.quote(name))
        wait_until(lambda there=there, text=text: text in there(), what=f"{driver}'s output")
        query = ("journalctl", "--all", "-ocat", "NOMAD_STREAM=stdout", f"NOMAD_TASK={odd}{driver}")
        line = text.strip() + "\n"
        wait_until(lambda q=query, line=line: line in agent.host.run(*q).stdout, what=f"{driver}'s entry")
    purge(agent, "odd")


# What makes a JVM or an emulator open files of the machine.
OPTIONS = {
    "java-log": ("java", {"jvm_options": ["-Xlog:gc:file=/srv/victim/new"]}),
    "qemu-disk": ("qemu", {"args": ["-drive", "file=/srv/victim/key,format=raw"]}),
    "qemu-file": ("qemu", {"args": ["-pidfile", "/srv/victim/new"]}),
    "qemu-bus": ("qemu", {"args": ["-monitor", "unix:/run/dbus/system_bus_socket"]}),
}


def test_no_option_leads_out_of_the_sandbox(agent):
    agent.host.write("/srv/victim/key", "mine\n", "0666")
    agent.host.run("chmod", "0777", "/srv/victim")
    own = {"java": {"jar_path": JAR}, "qemu": {"image_path": IMAGE, "accelerator": "tcg"}}
    for name, (driver, options) in OPTIONS.items():
        agent.run_job(group(name, task("t", driver, None, **own[driver], **options), kind="batch"))
    for name in OPTIONS:
        (alloc,) = agent.wait_allocs(name, status="failed")
        assert exits(agent, alloc, "t") == [(1, 0)], name
    assert agent.host.run("sh", "-c", "cat /srv/victim/*; ls /srv/victim").stdout == "mine\nkey\n"
    purge(agent, *OPTIONS)


def test_the_agent_decides_who_may_run_and_what_he_knows(agent):
    """denied_host_uids and denied_envvars."""
    env = 'env {\n SECRET_WORD = "x"\n OTHER = "y"\n }\n user = "%s"'
    for user in ("daemon", "root"):
        script = "echo $SECRET_WORD$OTHER"
        agent.run_job(group(user, task("t", "raw_exec", script, env % user), kind="batch"))
    (alloc,) = agent.wait_allocs("daemon", status="failed")
    assert "running as uid 1 is disallowed" in [e["DisplayMessage"] for e in events(agent, alloc)]
    (alloc,) = agent.wait_allocs("root", status="complete")
    wait_until(lambda: output(agent, alloc, "t") == "y\n", what="its output")
    purge(agent, "daemon", "root")


def test_the_agent_decides_what_runs_without_isolation(agent):
    """allowed_users and allowed_paths: what a job brings along is not among these."""
    own = 'cp /bin/sh $NOMAD_ALLOC_DIR/data/own; ln -s /sbin/runuser $NOMAD_ALLOC_DIR/data/link'
    refused = {
        "who": ("/bin/true", 'user = "bin"', 'running as user "bin" is disallowed: .* only root, daemon'),
        "own": ("${NOMAD_ALLOC_DIR}/data/own", "", "allowed_paths .*/data/own, which is not in /bin"),
        "link": ("${NOMAD_ALLOC_DIR}/data/link", "", "it is /usr/sbin/runuser, which is not in"),
    }
    for name, (command, more, text) in refused.items():
        bring = task("bring", "raw_exec", own, LIFE % ("prestart", "false"))
        config = f'command = "{command}"'
        there = task("t", "raw_exec", None, more).replace("config {", "config {\n" + config)
        agent.run_job(group(name, bring, there, kind="batch"))
        (alloc,) = agent.wait_allocs(name, status="failed")
        said = [e["DisplayMessage"] for e in events(agent, alloc)]
        assert any(re.search(text, one) for one in said), said
    purge(agent, *refused)


def test_a_task_of_the_mock_driver_does_as_it_is_told(agent):
    """It blocks and fails its start, talks, says why it ended, and takes its time to stop; a command beside
    it answers as the job says."""
    retry = """restart {
      attempts = 1
      delay    = "1s"
      mode     = "fail"
    }"""
    config = {
        "sad": {"run_for": "10ms", "exit_code": 3, "exit_err_msg": "it's \"over\"", "start_block_for": "1s",
                "stdout_string": "out\n", "stdout_repeat": 2},
        "unlucky": {"start_error": "no luck", "start_error_recoverable": True},
        "slow": {"run_for": "1h", "kill_after": "300ms", "exit_code": 9},
    }  # fmt: skip
    more = {"unlucky": retry}
    for name, options in config.items():
        inner = task("t", "mock_driver", None, more.get(name, ""), **options)
        if name == "slow":
            own = 'exec_command {\n stdout_string = "beside"\n exit_code = 5\n }'
            inner = inner.replace("config {", "config {\n" + own)
        agent.run_job(group(name, inner, kind="batch"))
    texts = lambda alloc: [event["DisplayMessage"] for event in events(agent, alloc)]
    (alloc,) = agent.wait_allocs("sad", status="failed")
    assert 'Exit Code: 3, Exit Message: "it\'s "over""' in texts(alloc)
    begun, started = (events(agent, alloc, kind)[0]["Time"] for kind in ("Task Setup", "Started"))
    assert started - begun >= 1e9
    wait_until(lambda: output(agent, alloc, "t") == "out\n" * 3, what="its output")
    (alloc,) = agent.wait_allocs("unlucky", status="failed")
    assert texts(alloc).count("no luck") == 2 and not events(agent, alloc, "Started")
    (alloc,) = agent.wait_allocs("slow")
    done = agent.cli("alloc", "exec", "-i=false", "-t=false", alloc["ID"], "any", check=False)
    assert (done.returncode, done.stdout) == (5, "beside")
    agent.cli("job", "stop", "-detach", "slow")
    agent.wait_allocs("slow", status="complete")
    assert exits(agent, alloc) == [(9, 0)]
    purge(agent, *config)
