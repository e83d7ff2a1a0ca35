# SPDX-License-Identifier: Apache-2.0
"""Tests that paths masked by the exec sandbox stay hidden, whatever the job or the host does."""

import pytest
from cluster import Agent, wait_until
from conftest import need_binary
from jobs import CONFIG, purge, ready, task
from test_exec_driver import UNMAPPABLE, exec_job, output, say

# Only the mask protects the first file, and only the mapping of owners the second.
CANARIES = """
mkdir -p /etc/nomad.d /etc/ssl/private /etc/pki/tls/private /srv/volume
chmod 755 /etc/nomad.d
echo canary | tee /etc/nomad.d/key /etc/of-root /etc/ssl/private/key /etc/pki/tls/private/key
chmod 600 /etc/of-root /etc/ssl/private/key
"""
VOLUME = 'client {\nhost_volume "v" {\npath = "/srv/volume"\n}\n}\n'
# It passes a descriptor of its root to the other task.
SENDER = """
import os, socket
s = socket.socket(socket.AF_UNIX)
while s.connect_ex("/alloc/socket"):
    pass
socket.send_fds(s, [b"x"], [os.open("/", os.O_RDONLY)])
"""
# The pause only sets the rate of the renames.
RENAMER = """
import contextlib, os, socket, time
s = socket.socket(socket.AF_UNIX)
s.bind("/alloc/socket")
s.listen()
fds = socket.recv_fds(s.accept()[0], 1, 8)[1]
while True:
    for old, new in ("etc", "e2"), ("proc", "p2"), ("e2", "etc"), ("p2", "proc"):
        with contextlib.suppress(OSError):
            os.rename(old, new, src_dir_fd=fds[0], dst_dir_fd=fds[0])
        time.sleep(0.0002)
"""


def start(host, prepare="true"):
    need_binary()
    config = CONFIG + VOLUME
    host.run("mkdir", "-p", "/srv/volume")
    agent = ready(Agent(host, args=[], config=config).start())
    host.run("sh", "-ec", CANARIES + prepare)
    return agent


@pytest.fixture(scope="module")
def shared_agent(host):
    return start(host)


@pytest.fixture
def agent(shared_agent):
    """Serves the tests that do not change the host's /etc."""
    yield shared_agent
    purge(shared_agent, *(each["ID"] for each in shared_agent.get("/v1/jobs")))


def test_a_sibling_that_renames_mount_points_uncovers_nothing(agent):
    agent.host.write("/usr/local/share/send.py", SENDER)
    agent.host.write("/usr/local/share/sibling.py", RENAMER)
    script = """mkdir /local/sent && python3 /usr/local/share/send.py
        for i in 1 2 3 4; do cat /etc/nomad.d/key /e2/nomad.d/key
            test -w /proc/timer_list -o -w /p2/timer_list && echo writable
        done; echo started; exit 1"""
    restart = 'restart {\nattempts = 1000\ndelay = "10ms"\ninterval = "1h"\n}'
    sibling = task("s", "exec", "exec python3 /usr/local/share/sibling.py")
    agent.run_job(exec_job("renames", script, task=restart, in_group=sibling))
    (alloc,) = agent.wait_allocs("renames")
    wait_until(lambda: output(agent, alloc).count("started") >= 40)
    assert set(output(agent, alloc).split()) == {"started"}


def test_many_volume_mounts_do_not_change_what_a_task_reads_in_etc(agent):
    volume = 'volume "v" {\ntype = "host"\nsource = "v"\n}'
    mounts = "".join(
        f'volume_mount {{\nvolume = "v"\ndestination = "/v/{i}"\n}}\n' for i in range(256)
    )
    script = "cat /etc/of-root; echo done"
    assert say(agent, "many", script, in_group=volume, task=mounts) == say(agent, "plain", script)


def test_a_secret_directory_that_is_a_link_is_hidden(fresh_host):
    agent = start(fresh_host, "mv /etc/nomad.d /etc/v1; ln -s v1 /etc/nomad.d")
    assert say(agent, "link", "cat /etc/nomad.d/key /etc/v1/key; echo done").split() == ["done"]


@pytest.mark.parametrize(
    "prepare",
    ["chgrp -R daemon /etc/nomad.d", pytest.param(UNMAPPABLE["etc"], marks=pytest.mark.extended)],
)
def test_a_secret_directory_stays_hidden_when_the_host_replaces_it(fresh_host, prepare):
    agent = start(fresh_host, "echo public >/etc/shadowsocks.json; " + prepare)
    agent.run_job(exec_job("stays", "exec sleep 100000", task='user = "daemon"'))
    (alloc,) = agent.wait_allocs("stays")
    keys = "/etc/nomad.d/key /etc/ssl/private/key /etc/pki/tls/private/key"
    script = f"cat {keys} /etc/shadowsocks.json; true"
    look = ("alloc", "exec", "-i=false", alloc["ID"], "sh", "-c", script)
    assert agent.cli(*look).stdout == "public\n"
    for path in "/etc/nomad.d", "/etc/ssl/private":
        agent.host.run("sh", "-ec", f"cp -a {path} /etc/new; rm -r {path}; mv /etc/new {path}")
    assert agent.cli(*look).stdout == "public\n"


# Each call has an argument that makes the kernel fail it with another error than the filter's.
PROBE = """
import ctypes, errno, os
libc = ctypes.CDLL(None, use_errno=True)
def show(result):
    print(errno.errorcode[ctypes.get_errno()] if result < 0 else result)
NEWCGROUP, SIGHAND = 0x2000000, 0x800
show(libc.unshare(NEWCGROUP | 1))
show(libc.syscall({"x86_64": 56, "aarch64": 220}[os.uname().machine], NEWCGROUP | SIGHAND, 0))
show(libc.syscall(435, 0, 0))
for subvolume_request in 0x01, 0x0E, 0x17, 0x18:
    show(libc.ioctl(-1, 0x50009400 + subvolume_request, 0))
"""


def test_tasks_and_their_sessions_make_no_cgroup_namespace_or_subvolume(agent):
    probe = "/usr/local/share/probe.py"
    agent.host.write(probe, PROBE)
    assert agent.host.run("python3", probe).stdout.split() == ["EINVAL"] * 3 + ["EBADF"] * 4
    refused = ["EPERM", "EPERM", "ENOSYS"] + ["EPERM"] * 4
    assert say(agent, "probe", f"python3 {probe}").split() == refused
    agent.run_job(exec_job("stays", "exec sleep 100000"))
    (alloc,) = agent.wait_allocs("stays")
    session = agent.cli("alloc", "exec", "-i=false", alloc["ID"], "python3", probe)
    assert session.stdout.split() == refused
