#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Measures how fast a drain moves a volume to another node, compared with `tar | ssh`.

  tests/bench/bench_moves.py [--rounds N] [--mb N]

Both copy the same files over the same link, in alternating rounds: one file of half the total size,
and 10,000 small ones. The drain also verifies a digest. Requires openssh-server.
"""

import argparse
import os
import re
import statistics
import sys
import time

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path.insert(0, f"{ROOT}/tests/cluster")
import cluster  # noqa: E402
import fleet  # noqa: E402

VOLUME = """
type      = "host"
name      = "data"
plugin_id = "mkdir"

capability {
  access_mode     = "single-node-writer"
  attachment_mode = "file-system"
}
"""
JOB = """
job "keeps" {
  group "g" {
    migrate { min_healthy_time = "0s" }
    volume "data" {
      type   = "host"
      source = "data"
    }
    task "t" {
      driver = "raw_exec"
      config {
        command = "/bin/sleep"
        args    = ["100000"]
      }
      volume_mount {
        volume      = "data"
        destination = "data"
      }
    }
  }
}
"""
FILL = """
cd /var/lib/nomad/host_volumes/*/ && head -c {half}M /dev/urandom >big && mkdir small &&
head -c {half}M /dev/urandom | split -a 4 -b {size} - small/
"""
SSHD = """
mkdir -p /run/sshd /root/.ssh && ssh-keygen -qt ed25519 -N '' -f /tmp/key &&
cat /tmp/key.pub >/root/.ssh/authorized_keys && chmod 600 /root/.ssh/authorized_keys &&
/usr/sbin/sshd -h /tmp/key -o StrictModes=no -o PidFile=/tmp/sshd.pid
"""
COPY = """
rm -rf /srv/copy; mkdir /srv/copy; cd /var/lib/nomad/host_volumes/*/ && tar cf - . |
ssh -i /tmp/key -o StrictHostKeyChecking=no -o LogLevel=ERROR root@{to} \
  'rm -rf /srv/copy; mkdir /srv/copy; tar xf - -C /srv/copy'
"""


def move_seconds(host):
    """Returns the seconds from the volume's creation on the host until its data is verified."""
    text = host.run("journalctl", "-o", "short-monotonic", "-u", "nomad").stdout
    times = {}
    for at, what in re.findall(r"\[ *([\d.]+)\].*volume \"data\".* (created|has its data)", text):
        times[what] = float(at)
    return times["has its data"] - times["created"]


def main():
    """Prints each round and the ratio."""
    options = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    options.add_argument("--rounds", type=int, default=3)
    options.add_argument("--mb", type=int, default=1000)
    chosen = options.parse_args()
    hosts = [cluster.Host(f"m{i}", f"{cluster.BRIDGE}=10.99.0.{i}/24") for i in (1, 2, 3)]
    found = {"nomad": [], "tar | ssh": []}
    try:
        server, *clients = fleet.start([host.up() for host in hosts])
        server.host.write("/tmp/data.hcl", VOLUME)
        server.cli("volume", "create", "/tmp/data.hcl")
        server.run_job(JOB, "keeps")
        home = server.wait_allocs("keeps")[0]["NodeName"]
        here = next(c.host for c in clients if c.host.label == home)
        there = next(c.host for c in clients if c.host.label != home)
        here.run("sh", "-c", FILL.format(half=chosen.mb // 2, size=chosen.mb * 53))
        here.run("sh", "-c", SSHD)
        there.write("/tmp/key", here.read("/tmp/key"), "0600")
        there.write("/tmp/key.pub", here.read("/tmp/key.pub"))
        there.run("sh", "-c", SSHD.replace("ssh-keygen -qt ed25519 -N '' -f /tmp/key", "true"))
        for _ in range(chosen.rounds):
            began = time.monotonic()
            here.run("sh", "-c", COPY.format(to=there.address))
            found["tar | ssh"].append(time.monotonic() - began)
            node = server.wait_allocs("keeps")[0]["NodeID"]
            server.cli("node", "drain", "-enable", "-yes", node)
            found["nomad"].append(move_seconds(there))
            server.cli("node", "drain", "-disable", "-yes", node)
            here, there = there, here
        print(f"{chosen.mb} MB in 10001 files, to another node")
        for name, values in found.items():
            speeds = [chosen.mb / v for v in values]
            every = " ".join(f"{v:.4g}" for v in speeds)
            print(f"  {name:<30} {statistics.median(speeds):>8.4g} MB/s  {every}")
        ratio = statistics.median(found["tar | ssh"]) / statistics.median(found["nomad"])
        print(f"  nomad is {ratio:.2f} times as fast")
    finally:
        for host in hosts:
            host.down()


if __name__ == "__main__":
    main()
