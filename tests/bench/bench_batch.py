#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Measures batch throughput: a job array of /bin/true on three nodes, compared with Slurm, Nomad,
and xargs on one node.

  tests/bench/bench_batch.py [--count N] [--seconds N] [--peer NOMAD] [SIDE]...

Each node has capacity for the same number of concurrent runs. A scheduler that has not finished
after --seconds is measured up to that point. Slurm is included if slurmctld, slurmd, slurm-client
and munge are installed.
"""

import argparse
import os
import shutil
import sys
import time

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path.insert(0, f"{ROOT}/tests/cluster")
import cluster  # noqa: E402
import fleet  # noqa: E402

SLOTS = 16
JOB = """
job "true" {
  type = "batch"
  parameterized {}
  group "g" {
    count = %d
    ephemeral_disk {
      size = 10
    }
    task "t" {
      driver = "raw_exec"
      config {
        command = "/bin/true"
      }
      logs {
        max_files     = 1
        max_file_size = 1
      }
      resources {
        cpu    = 1
        memory = 100
      }
    }
  }
}
"""
NODE = f"""
network_interface = "lo"
memory_total_mb   = {SLOTS * 100}
options {{
  "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean"
}}
"""
ALONE = """
disable_update_check = true
consul {
  auto_advertise   = false
  server_auto_join = false
  client_auto_join = false
}
"""
# This configuration removes the delays with which Slurm collects jobs before scheduling them.
SLURM = f"""
ClusterName=bench
SlurmctldHost=%s(10.99.0.1)
ProctrackType=proctrack/pgid
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU
SlurmdParameters=config_overrides
SchedulerParameters=batch_sched_delay=0,sched_min_interval=0
MaxArraySize=100001
MaxJobCount=200000
StateSaveLocation=/var/lib/slurm/slurmctld
SlurmdSpoolDir=/var/lib/slurm/slurmd
JobCompType=jobcomp/filetxt
JobCompLoc=/tmp/ended
NodeName=n[2-4] NodeAddr=10.99.0.[2-4] CPUs={SLOTS}
PartitionName=all Nodes=ALL Default=YES
"""


def timed(options, start, ended):
    began = time.monotonic()
    started = start()
    while (n := ended(started)) < options.count and time.monotonic() - began < options.seconds:
        time.sleep(0.5)
    return n, time.monotonic() - began


def xargs(hosts, options):
    line = f"seq {options.count} | xargs -P {SLOTS} -n 1 /bin/true"
    return timed(options, lambda: hosts[1].run("sh", "-c", line), lambda _: options.count)


def agents(hosts, options, binary, count, request):
    server = fleet.server(hosts[0], "bootstrap_expect = 1", ALONE)
    for agent in [server, *(fleet.client(h, hosts[:1], NODE, ALONE) for h in hosts[1:])]:
        agent.binary = binary
        agent.start().wait_leader(60)
    server.wait_nodes(3, 60)
    server.cli("job", "run", "-", stdin=JOB % count)

    def ended(reply):
        return server.get(f"/v1/job/{reply['DispatchedJobID']}/summary")["Summary"]["g"]["Complete"]

    return server, timed(options, lambda: server.put("/v1/job/true/dispatch", request), ended)


def ours(hosts, options):
    server, result = agents(hosts, options, cluster.NOMAD, 1, {"Count": options.count})
    left = "systemctl list-units -a --no-legend 'nomad-*.slice'; ls /var/lib/nomad/alloc"

    def clean():
        server.cli("system", "gc")
        return not any(host.run("sh", "-c", left).stdout for host in hosts[1:])

    if result[0] == options.count:
        cluster.wait_until(clean, 120, "no unit and no directory to be left")
    return result


def nomad(hosts, options):
    """Nomad has no job arrays; one job with the same count is its fastest equivalent."""
    return options.peer and agents(hosts, options, options.peer, options.count, {})[1]


def slurm(hosts, options):
    if not shutil.which("sbatch"):
        return None
    first = hosts[0]
    for i, host in enumerate(hosts, 1):
        host.write("/etc/slurm/slurm.conf", SLURM % first.run("uname", "-n").stdout.strip())
        host.write("/etc/slurm/cgroup.conf", "CgroupPlugin=cgroup/v1\n")
        host.run("systemctl", "start", "munge")
        daemon = ["/usr/sbin/slurmd", "-N", f"n{i}"] if i > 1 else ["/usr/sbin/slurmctld"]
        host.start_unit("slurm-bench", *daemon, "-D")
    cluster.wait_until(lambda: first.run("sinfo", "-ho", "%D %t", check=False).stdout == "3 idle\n")
    line = f"sbatch --array=1-{options.count} -D /tmp -o /dev/null --wrap /bin/true".split()
    return timed(
        options,
        lambda: first.run(*line),
        lambda _: int(first.run("grep", "-c", "=COMPLETED", "/tmp/ended", check=False).stdout or 0),
    )


def main():
    sides = {side.__name__: side for side in (ours, xargs, slurm, nomad)}
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("--count", type=int, default=10000)
    parser.add_argument("--seconds", type=int, default=300)
    parser.add_argument("--peer", help="a binary of Nomad")
    parser.add_argument("sides", nargs="*", metavar="|".join(sides))
    options = parser.parse_args()
    for name in options.sides or sides:
        hosts = [cluster.Host(f"b{i}", f"{cluster.BRIDGE}=10.99.0.{i}/24") for i in (1, 2, 3, 4)]
        try:
            if result := sides[name]([host.up() for host in hosts], options):
                n, seconds = result
                print(f"  {name:<8} {n / seconds:>8.1f} /s  {n} in {seconds:.1f} s", flush=True)
        finally:
            for host in hosts:
                host.down()


if __name__ == "__main__":
    main()
