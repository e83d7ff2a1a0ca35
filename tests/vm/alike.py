# SPDX-License-Identifier: Apache-2.0
"""Jobs with a group for each driver, whose tasks do the same, and what the VM needs to run them."""

import base64
import json
import os

import pytest
from borrow import PROGRAMS, jvm
from jar import jar_file
from machine import boot_image
from vm import KEPT

DRIVERS = ("raw_exec", "exec", "java", "docker", "qemu")
JAR, IMAGE, CONFIG = "/etc/run.jar", f"{KEPT}/images/boot.img", "/etc/nomad-alike.hcl"
FILES = f"""
mkdir -p {KEPT}/images
base64 -d <<<{base64.b64encode(jar_file()).decode()} >{JAR}
base64 -d <<<{base64.b64encode(boot_image()[:512]).decode()} >{IMAGE}
truncate -s 1M {IMAGE}
chmod a+rw {IMAGE}
cat >{CONFIG} <<'END'
plugin "raw_exec" {{
  config {{
    enabled = true
  }}
}}

plugin "qemu" {{
  config {{
    image_paths = ["{KEPT}/images"]
  }}
}}
END
"""
# As at a boot: both at once. A containerd that dockerd starts itself has 15 s, too few without KVM.
DOCKER = f"""
cat >/etc/containerd.toml <<'END'
version = 2
root = "{KEPT}/containerd"
disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.snapshotter.v1.aufs",
    "io.containerd.snapshotter.v1.btrfs", "io.containerd.snapshotter.v1.devmapper",
    "io.containerd.snapshotter.v1.zfs"]
END
systemd-run --quiet --unit=containerd -p Delegate=yes -p KillMode=process \\
    containerd -l warn -c /etc/containerd.toml
systemd-run --quiet --unit=docker dockerd -l warn --containerd /run/containerd/containerd.sock \\
    --bridge none --userland-proxy=false --iptables=false --ip6tables=false \\
    --data-root {KEPT}/docker
"""
# Of one program.
BOX = """
mkdir -p /tmp/root/bin
cp /bin/busybox /tmp/root/bin
for name in grep sh sleep sync tail; do ln -sf busybox /tmp/root/bin/$name; done
until [ -S /run/docker.sock ]; do sleep 1; done
until curl -s --unix-socket /run/docker.sock http://d/_ping; do sleep 0.5; done
tar -C /tmp/root -c . | curl -sf --unix-socket /run/docker.sock --data-binary @- \\
    -H 'Content-Type: application/x-tar' 'http://d/images/create?fromSrc=-&repo=box&tag=1'
"""


def prepare(vm):
    if not all(map(os.path.exists, PROGRAMS)) or not jvm():
        pytest.skip("dockerd, QEMU or Java is not installed (dist/deps test)")
    vm.sh(FILES + DOCKER + BOX)


def clean_up(vm):
    units = "nomad-agent nomad.slice docker containerd"
    vm.sh(f"systemctl stop {units}; systemctl reset-failed {units}", check=False)


def runs(driver, script, **more):
    """The `config` of a task that runs shell text. A machine only says "up" and idles."""
    words = ["/bin/sh", "-c", script]
    config = {
        "java": {"jar_path": JAR, "args": words},
        "qemu": {"image_path": IMAGE},
        "docker": {"image": "box:1", "network_mode": "host"},
    }.get(driver, {})
    if driver not in ("java", "qemu"):
        config |= {"command": words[0], "args": words[1:]}
    return config | more


SMALL = "cpu = 20\n memory = 80"
STAYS_FAILED = "attempts = 0\n unlimited = false"
GROUP = """
  group "%s" {
    restart {
      attempts = 0
      mode     = "fail"
    }

    reschedule {
      %s
    }

    task "t" {
      driver = "%s"

      config {
        %s
      }

      resources {
        %s
      }
    }
  }
"""


def job_text(name, configs, resources=SMALL, kind="service", reschedule=STAYS_FAILED):
    """configs: {driver: config}."""
    groups = ""
    for driver, config in configs.items():
        lines = "\n".join(f"{key} = {json.dumps(value)}" for key, value in config.items())
        groups += GROUP % (driver, reschedule, driver, lines, resources)
    return f'job "{name}" {{\n  type = "{kind}"\n{groups}}}\n'
