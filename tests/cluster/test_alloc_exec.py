# SPDX-License-Identifier: Apache-2.0
"""`nomad alloc exec`: a command beside a running task, its streams, terminal and exit code."""

import fcntl
import os
import pty
import re
import signal
import struct
import subprocess
import termios
import threading

import cluster
import pytest
from cluster import wait_until
from conftest import need_binary
from jobs import hexid, job, main_pid, purge, put, ready, said, start_agent

DRIVERS = ["raw_exec", "exec"]


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    return start_agent(host)


@pytest.fixture(scope="module")
def allocs(agent):
    """{driver: an allocation whose task sleeps}."""
    found = {}
    for driver in DRIVERS:
        name = f"under-{driver.replace('_', '-')}"
        env = 'env {\n FOO = "bar"\n }'
        agent.run_job(job(name, in_task=env, memory=64).replace('"raw_exec"', f'"{driver}"'))
        (found[driver],) = agent.wait_allocs(name)
        wait_until(lambda alloc=found[driver]: command(agent, alloc) == "sleep", what="the task itself")
    yield found
    purge(agent, *(alloc["JobID"] for alloc in found.values()))


def command(agent, alloc):
    """What the task's main process is by now: first the launcher, then a shell."""
    return agent.host.read(f"/proc/{main_pid(agent, alloc)}/comm").strip()


def argv(agent, alloc, *words, flags=()):
    """What to run outside of the host for `nomad alloc exec` inside."""
    address = f"NOMAD_ADDR=http://{agent.host.address}:{agent.port}"
    inside = ["env", address, cluster.NOMAD, "alloc", "exec", *flags, alloc["ID"], *words]
    return [cluster.DIST_HOST, "exec", agent.host.name, *inside]


def run(agent, alloc, script, stdin=b"", flags=(), timeout=180):
    words = ["sh", "-c", script] if isinstance(script, str) else script
    return subprocess.run(
        argv(agent, alloc, *words, flags=flags), input=stdin, capture_output=True, timeout=timeout
    )


def sessions(agent, alloc):
    """Units of sessions beside the allocation's task."""
    return agent.host.units(f"nomad-{hexid(alloc)}-exec:*.service")


def wait_sessions(agent, alloc, count):
    wait_until(lambda: len(sessions(agent, alloc)) == count, what=f"{count} sessions")


@pytest.mark.parametrize("driver", DRIVERS)
def test_a_command_has_the_tasks_place_and_its_exit_code_is_ours(agent, allocs, driver):
    """User, environment, directory and sandbox of the task; standard output and error apart."""
    script = "echo $FOO $NOMAD_TASK_NAME; id -un; cat /proc/1/comm; echo oops >&2; exit 7"
    done = run(agent, allocs[driver], script)
    user, first = ("nomad-task", "sleep") if driver == "exec" else ("root", "systemd")
    assert done.stdout.decode().splitlines() == ["bar t", user, first]
    assert (done.stderr, done.returncode) == (b"oops\n", 7)
    assert run(agent, allocs[driver], "kill -9 $$").returncode == 137
    wait_sessions(agent, allocs[driver], 0)


@pytest.mark.parametrize("driver", DRIVERS)
def test_a_command_that_does_not_exist_is_an_error(agent, allocs, driver):
    done = run(agent, allocs[driver], ["no-such-command"])
    assert done.returncode == 1
    whole = rb'failed to exec into task: command "no-such-command" not found: .* task directory /\S+\n$'
    assert re.search(whole, done.stderr), done.stderr


@pytest.mark.parametrize("driver", DRIVERS)
def test_a_program_for_another_architecture_is_named(agent, allocs, driver):
    big_endian_s390x = b"\x7fELF\2\2\1" + bytes(9) + b"\0\2\0\x16"
    put(agent.host, "/usr/local/bin/foreign", big_endian_s390x + bytes(200))
    agent.host.run("chmod", "755", "/usr/local/bin/foreign")
    node = agent.get(f"/v1/node/{allocs[driver]['NodeID']}")["Attributes"]["cpu.arch"]
    reason = f"wrong architecture: this program is for s390x, but the node is {node}"
    assert reason.encode() in run(agent, allocs[driver], ["foreign"]).stderr
    text = job("foreign", kind="batch").replace('"raw_exec"', f'"{driver}"')
    agent.run_job(text.replace("/bin/sh", "/usr/local/bin/foreign"))
    alloc = wait_until(lambda: agent.allocs("foreign"))[0]
    wait_until(lambda: said(agent, alloc, reason), what="the task event")
    purge(agent, "foreign")


@pytest.mark.extended
def test_a_hundred_megabytes_arrive_both_ways(agent, allocs):
    """Nothing is cut off before the exit code, and nothing piles up in the agent."""
    size = 100_000_000
    big = os.urandom(1_000_000) * 100
    done = run(agent, allocs["exec"], "cksum", stdin=big, timeout=180)
    checked = subprocess.run(["cksum"], input=big, capture_output=True, check=True)
    assert done.stdout == checked.stdout
    done = run(agent, allocs["exec"], f"head -c {size} /dev/zero; exit 3", timeout=180)
    assert (len(done.stdout), done.returncode) == (size, 3)
    pid = agent.host.unit(agent.unit, "MainPID")["MainPID"]
    (peak,) = [x for x in agent.host.read(f"/proc/{pid}/status").splitlines() if "VmHWM" in x]
    assert int(peak.split()[1]) < 100_000, peak


def test_what_a_command_left_behind_does_not_hold_up_the_end(agent, allocs):
    """A background process with our streams open is ended with the session."""
    done = run(agent, allocs["raw_exec"], "sleep 4242 & echo started")
    assert (done.stdout, done.returncode) == (b"started\n", 0)
    wait_until(
        lambda: agent.host.run("pgrep", "-f", "sleep 4242", check=False).returncode == 1, 60, "its end"
    )


class Terminal:
    """`nomad alloc exec -t` on a terminal of its own."""

    def __init__(self, agent, alloc, *words, flags=(), rows=24, columns=80):
        self.master, other = pty.openpty()
        self.resize(rows, columns)
        self.process = subprocess.Popen(
            argv(agent, alloc, *words, flags=flags),
            stdin=other,
            stdout=other,
            stderr=other,
            start_new_session=True,
        )
        os.close(other)
        self.seen = b""
        threading.Thread(target=self.read, daemon=True).start()

    def read(self):
        try:
            while part := os.read(self.master, 4096):
                self.seen += part
        except OSError:
            pass

    def resize(self, rows, columns):
        fcntl.ioctl(self.master, termios.TIOCSWINSZ, struct.pack("HHHH", rows, columns, 0, 0))

    def type(self, text):
        os.write(self.master, text.encode())

    def wait(self, text):
        wait_until(lambda: text.encode() in self.seen, 60, f"{text!r} on the terminal")


@pytest.mark.parametrize("driver", DRIVERS)
def test_a_terminal_is_a_real_one(agent, allocs, driver):
    """It has a name, our size and its changes, interrupts, and says how the shell ended."""
    flags = ["-i", "-t"] if driver == "exec" else []  # both are the default on a terminal
    terminal = Terminal(agent, allocs[driver], "sh", flags=flags, rows=33, columns=111)
    terminal.type("tty; stty size; echo $TERM\n")
    terminal.wait("/dev/pts/")
    terminal.wait("33 111")
    terminal.wait("xterm")
    terminal.resize(44, 99)
    os.killpg(terminal.process.pid, signal.SIGWINCH)
    terminal.type("until stty size | grep '44 99'; do :; done; sleep 1000; echo broken-$?\n")
    terminal.wait("44 99")
    wait_until(
        lambda: agent.host.run("pgrep", "-fx", "sleep 1000", check=False).returncode == 0, 60, "sleep"
    )
    terminal.type("\x03")
    terminal.wait("^C")
    terminal.type("exit 5\n")
    assert terminal.process.wait(60) == 5


def test_the_escape_leaves_and_takes_the_command_along(agent, allocs):
    terminal = Terminal(agent, allocs["exec"], "sh")
    terminal.type("echo rea''dy\n")
    terminal.wait("ready")
    terminal.type("~.")
    terminal.wait("Connection closed")
    assert terminal.process.wait(60) == 1
    wait_sessions(agent, allocs["exec"], 0)


@pytest.mark.parametrize("driver", DRIVERS)
def test_nothing_is_left_when_the_caller_is_gone(agent, allocs, driver):
    """kill -9 of the command line ends the command, even one that ignores hang-ups."""
    words = ["sh", "-c", "trap '' HUP; echo here; while :; do sleep 0.1; done"]
    process = subprocess.Popen(argv(agent, allocs[driver], *words), stdout=subprocess.PIPE)
    assert process.stdout.readline() == b"here\n"
    wait_sessions(agent, allocs[driver], 1)
    agent.host.run("pkill", "-KILL", "-f", "nomad alloc exec")
    process.wait(60)
    wait_sessions(agent, allocs[driver], 0)


def test_the_end_of_the_task_is_the_end_of_its_sessions(agent):
    for driver in DRIVERS:
        name = f"short-{driver.replace('_', '-')}"
        agent.run_job(job(name, memory=64).replace('"raw_exec"', f'"{driver}"'))
        (alloc,) = agent.wait_allocs(name)
        process = subprocess.Popen(argv(agent, alloc, "sh", "-c", "echo x; exec sleep 1000"), stdout=-1)
        assert process.stdout.readline() == b"x\n"
        agent.cli("job", "stop", "-detach", name)
        assert process.wait(60) in (129, 137)
        purge(agent, name)


def test_an_agent_that_ends_says_goodbye_and_the_next_one_cleans_up(agent, allocs):
    """systemctl stop ends the sessions; after kill -9 the next agent does. Tasks go on."""
    alloc = allocs["raw_exec"]
    words = ["sh", "-c", "trap '' HUP; echo here; while :; do sleep 0.1; done"]
    process = subprocess.Popen(argv(agent, alloc, *words), stdout=-1, stderr=-1)
    assert process.stdout.readline() == b"here\n"
    agent.stop()
    assert process.wait(60) == 1
    assert b"agent is shutting down" in process.stderr.read()
    ready(agent.start())
    wait_sessions(agent, alloc, 0)
    process = subprocess.Popen(argv(agent, alloc, *words), stdout=-1, stderr=-1)
    assert process.stdout.readline() == b"here\n"
    agent.kill()
    assert process.wait(60) == 1
    assert len(sessions(agent, alloc)) == 1
    ready(agent.start())
    wait_sessions(agent, alloc, 0)
    assert run(agent, alloc, "echo again").stdout == b"again\n"


def test_a_machine_may_refuse_sessions(agent, allocs):
    """client { disable_remote_exec = true }."""
    before = agent.config
    agent.config = before.replace("client {", "client {\n  disable_remote_exec = true")
    agent.stop()
    ready(agent.start())
    done = run(agent, allocs["exec"], "true")
    assert done.returncode == 1 and b"Permission denied" in done.stderr
    agent.config = before
    agent.stop()
    ready(agent.start())
