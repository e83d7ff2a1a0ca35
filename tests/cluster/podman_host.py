# SPDX-License-Identifier: Apache-2.0
"""Hosts that have podman instead of dockerd, as root and as an ordinary user.

The helpers of dockerd.py work on them too, because podman also offers Docker's API.
"""

import os
import shutil

import pytest
from conftest import boot, need_binary
from dockerd import ROOT_FILES, docker_host

SOCKET = "/run/podman/podman.sock"
UID = 4000
USER_SOCKET = f"/run/user/{UID}/podman/podman.sock"
AS_USER = ("systemd-run", "--quiet", "--pipe", "--uid=app", f"-EXDG_RUNTIME_DIR=/run/user/{UID}")
# The prefix of another podman than the system's; see tests/README.md.
OTHER = os.environ.get("NOMAD_TEST_PODMAN", "")
ENGINES = ["dockerd", "podman"]
both_engines_in_gate = pytest.mark.parametrize("agent", ENGINES, indirect=True)
only_dockerd = pytest.mark.parametrize("agent", ["dockerd"], indirect=True)

# An overlay cannot be stacked on the host's own. As root, crun needs BPF rights that a throwaway
# host lacks, so it runs only the rootless containers here; tests/vm/soak has it for root.
SETUP = """
mkdir -p /var/lib/containers
mount -t tmpfs -o mode=755 tmpfs /var/lib/containers
printf '[engine]\\nruntime = "runc"\\n' >/etc/containers/containers.conf
echo containers:2000000:1000000 | tee /etc/subuid >/etc/subgid
systemctl start podman.socket
podman import --quiet /tmp/root.tar box:1
"""
USE_OTHER = f"""
ln -sf {OTHER}/bin/podman /usr/bin/podman
cat >{OTHER}/share/containers/containers.conf <<END
[containers]
pids_limit = 0
[engine]
cgroup_manager = "systemd"
runtime = "runc"
conmon_path = ["{OTHER}/bin/conmon"]
helper_binaries_dir = ["{OTHER}/lib/podman", "{OTHER}/libexec/podman", "/usr/libexec/podman"]
[engine.runtimes]
runc = ["{OTHER}/bin/runc"]
[network]
network_backend = "netavark"
default_rootless_network_cmd = "slirp4netns"
END
"""
ROOTLESS = f"""
mount -t tmpfs -o mode=755 tmpfs /home
useradd --create-home --uid {UID} app
chmod 666 /dev/net/tun
cd /home/app
mkdir -p .config/containers
printf '[engine]\\nruntime = "{"runc" if OTHER else "crun"}"\\n' >.config/containers/containers.conf
chown -R app .config
systemctl start user@{UID}
{" ".join(AS_USER)} systemctl --user enable --now podman.socket
{" ".join(AS_USER)} podman import --quiet /tmp/root.tar box:1
"""


def podman_host(label, before="true", rootless=False):
    """Returns a host whose podman has the image box:1. `rootless` adds a second podman."""
    need_binary()
    if not shutil.which("podman"):
        pytest.skip("podman is not installed (dist/deps test)")
    host = boot(label, containers=True)
    host.engine, host.socket = "podman", SOCKET
    host.run("sh", "-ec", before)
    host.run("sh", "-ec", ROOT_FILES + (OTHER and USE_OTHER) + SETUP + rootless * ROOTLESS)
    return host


def engine_host(engine, label, before="true", **dockerd_options):
    if engine == "podman":
        return podman_host(label, before)
    return docker_host(label, before, **dockerd_options)


def engine_config(engine):
    """Returns the agent's configuration that runs Docker's tasks with this engine."""
    return 'plugin "docker" {\n config {\n engine = "podman"\n }\n}\n' if engine == "podman" else ""
