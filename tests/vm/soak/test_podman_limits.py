# SPDX-License-Identifier: Apache-2.0
"""The limits of podman's containers, as root and rootless. crun puts them on two cgroups."""

import os
from unittest.mock import ANY

import alike
import pytest
from borrow import PROGRAMS
from test_agent import NOMAD, ended, start_agent, until
from test_resources import MIB, submit
from vm import KEPT

USER_DIR = "/run/user/4000"
CONFIG = "/etc/nomad-podman.hcl"
# The image has no logind, which would create the user's runtime directory.
PREPARE = f"""
mkdir -p /etc/containers /etc/systemd/system/user@.service.d /tmp/box/bin
echo '{{"default": [{{"type": "insecureAcceptAnything"}}]}}' >/etc/containers/policy.json
printf '[storage]\\ndriver = "vfs"\\nrunroot = "/run/storage"\\ngraphroot = "{KEPT}/podman"\\n' \\
    >/etc/containers/storage.conf
printf '[Service]\\nPAMName=\\nEnvironment=XDG_RUNTIME_DIR={USER_DIR}\\n' \\
    >/etc/systemd/system/user@.service.d/test.conf
printf '[Service]\\nType=oneshot\\nRemainAfterExit=yes\\nExecStart=true\\n' \\
    >/etc/systemd/system/user-runtime-dir@.service
useradd --create-home --home-dir {KEPT}/app --uid 4000 app
install -d -o app -m 700 {USER_DIR}
systemctl daemon-reload
systemctl start user@4000 podman.socket
setpriv --reuid app env XDG_RUNTIME_DIR={USER_DIR} systemctl --user start dbus.socket podman.socket
cp /bin/busybox /tmp/box/bin
for name in sh sleep tail; do ln -sf busybox /tmp/box/bin/$name; done
cat >{CONFIG} <<'END'
plugin "nomad-driver-podman" {{
  config {{
    socket = [
      {{ name = "root", socket_path = "unix:///run/podman/podman.sock" }},
      {{ name = "rootless", socket_path = "unix://{USER_DIR}/podman/podman.sock" }},
    ]
  }}
}}
END
"""
IMPORT = """
tar -C /tmp/box -c . | curl -s --fail-with-body --unix-socket %s/podman/podman.sock \\
    --data-binary @- -H 'Content-Type: application/x-tar' \\
    'http://d/v4.0.0/libpod/images/import?reference=box:1'
"""
UNITS = "nomad-agent nomad.slice user@4000 podman.socket podman.service"
SCOPES = {
    "root": "/sys/fs/cgroup/nomad.slice/*/libpod-[0-9a-f][0-9a-f]*.scope",
    "rootless": "/sys/fs/cgroup/user.slice/*/*/nomad.slice/libpod-[0-9a-f][0-9a-f]*.scope",
}
SCRIPT = "trap 'exec tail /dev/zero' HUP; sleep 10000 & wait"


@pytest.fixture(scope="module")
def agent(vm):
    if not all(map(os.path.exists, PROGRAMS)):
        pytest.skip("podman is not installed (dist/deps test)")
    vm.sh(PREPARE, timeout=300)
    start_agent(vm, "-dev", f"-alloc-dir={KEPT}/alloc-podman", f"-config={CONFIG}")
    yield vm
    vm.sh(f"for u in {UNITS}; do systemctl stop $u; done; systemctl reset-failed", check=False)


def read_limits(vm, scope):
    """Returns the limits that are in effect: for each, the lower one of the two cgroups."""
    names = ["memory.max", "memory.low", "memory.swap.max", "pids.max", "cpu.max"]
    script = f"cd {scope} && for f in {' '.join(names)}; do cut -d' ' -f1 $f container/$f; done"
    values = [float(word.replace("max", "inf")) for word in vm.sh(script).split()]
    return [*map(min, values[::2], values[1::2]), int(vm.sh(f"cat {scope}/cpu.weight"))]


@pytest.mark.parametrize("socket", SCOPES)
def test_limits_hold_through_resizes_until_an_oom_kill(agent, socket):
    agent.sh(IMPORT % ("/run" if socket == "root" else USER_DIR))
    config = alike.runs("docker", SCRIPT, socket=socket, cpu_hard_limit=True, pids_limit=64)
    resources = "cpu = 1200\n memory = 40\n memory_max = 50"
    submit(agent, alike.job_text(socket, {"podman": config}, resources, "batch"))
    path = f"job/{socket}/allocations"
    until(agent, path, 'any(.ClientStatus != "pending")')
    (alloc,) = agent.get(path)
    assert alloc["ClientStatus"] == "running", alloc["TaskStates"]["t"]["Events"]
    cpu = agent.get("nodes?resources=true")[0]["NodeResources"]["Cpu"]

    def check(most, low, mhz):
        quota = pytest.approx(100_000 * mhz / cpu["CpuShares"] * cpu["TotalCpuCores"], abs=1000)
        protected = low * MIB if socket == "root" else ANY  # user.slice has no protection.
        swap = ANY if most == float("inf") else 0  # The engine limits both together or neither.
        wanted = [most * MIB, protected, swap, 64, quota, pytest.approx(mhz, abs=1)]
        assert read_limits(agent, SCOPES[socket]) == wanted

    check(50, 40, 1200)
    agent.run(NOMAD, "job", "resize", "-cpu=1500", "-memory=60", "-memory-max=-1", socket)
    check(float("inf"), 60, 1500)
    agent.run(NOMAD, "job", "resize", "-cpu=1000", "-memory=32", "-memory-max=0", socket)
    agent.sh("systemctl daemon-reload")
    agent.sh(f"setpriv --reuid app env XDG_RUNTIME_DIR={USER_DIR} systemctl --user daemon-reload")
    check(32, 0, 1000)

    agent.run(NOMAD, "alloc", "signal", "-s", "SIGHUP", alloc["ID"])
    until(agent, path, 'all(.ClientStatus == "failed")')
    event = ended(agent.get(path)[0])
    assert (event["ExitCode"], event["Details"]["oom_killed"]) == (137, "true")
    assert "OOM Killed: memory limit 32 MiB" in event["DisplayMessage"]
