# SPDX-License-Identifier: Apache-2.0
"""Tests the arm64 package on an arm64 kernel. `tests/run soak arm64` makes the build first."""

import json
import shlex
import shutil
import subprocess
import sys

import pytest
import sandbox
import thin
from conftest import LIVE
from test_agent import job_text
from vm import DISKS, KEPT, ROOT, STAGE, VM

sys.path.append(f"{ROOT}/tests")
from gate.packaging import ARM64_BUILD, ARM64_ROOT, NEED_KERNEL  # noqa: E402
from gate.programs import list_programs  # noqa: E402

TIMEOUT = 1800
PROGRAMS = {program.name: program for program in list_programs(ARM64_BUILD)}
TEMPLATE = """
template {
  destination = "local/text"
  data        = "{{ env \\"attr.cpu.arch\\" }} {{ \\"grün\\" | toUpper }}"
}
"""
VOLUMES = "/var/lib/nomad/host_volumes"


class Arm64(VM):
    arch = "arm64"

    def machine(self):
        ports = "pci-serial-2x,chardev1=console,chardev2=shell"
        # The clock counts instructions, so the timeouts of unit tests hold on a slow machine too.
        return ["qemu-system-aarch64", "-machine", "virt", "-device", ports, "-icount", "shift=0"]

    def first_boot(self, image, timeout):
        return self.boot(image, "tcg", "cortex-a72", timeout)

    def fill_stage(self, tree):
        ignore = shutil.ignore_patterns("*.p", "*.a")
        shutil.copytree(ARM64_BUILD.parent, f"{tree}/nomad", symlinks=True, ignore=ignore)
        libraries = ARM64_ROOT.glob("usr/lib/aarch64-linux-gnu/libcmocka.so.*")
        subprocess.run(["cp", *libraries, tree], check=True)

    def sh(self, script, check=True, timeout=TIMEOUT):
        return super().sh(script, check, max(timeout, TIMEOUT))


@pytest.fixture(scope="module")
def vm():
    machine = Arm64(cpus=1)
    LIVE.append(machine)
    try:
        machine.up(TIMEOUT)
        machine.sh(f"mount --bind {STAGE} /usr/src && cp {STAGE}/libcmocka* /usr/lib/")
        # The root file system is too small for unit tests that create many files.
        machine.sh(f"mkdir -m 1777 {KEPT}/tmp && mount --bind {KEPT}/tmp /tmp")
        yield machine
    finally:
        LIVE.remove(machine)
        machine.down()


@pytest.fixture(scope="module")
def installed(vm):
    """Volumes are on btrfs, and there is a thin pool."""
    vm.sh("dpkg -i /usr/src/nomad/build-arm64/deb/nomad_*_arm64.deb")
    vm.sh(f"set -e\n{thin.PREPARE}\ncp {thin.CONFIG} /etc/nomad.d/")
    vm.run("mount", "--mkdir", list(DISKS)[2], VOLUMES)
    vm.run("systemctl", "enable", "--now", "nomad")
    vm.sh("until curl -s localhost:4646/v1/nodes | grep -q '\"ready\"'; do sleep 1; done")
    return vm


def get(vm, path):
    return json.loads(vm.run("curl", "-fsS", f"localhost:4646/v1/{path}"))


def wait_for_output(vm, name, word):
    """Returns the output of the job's task once it contains the word."""
    url = f"localhost:4646/v1/job/{name}/allocations"
    vm.sh(f"until curl -s {url} | grep -qE 'ClientStatus\":\"[rcf]'; do sleep 1; done")
    (alloc,) = get(vm, f"job/{name}/allocations")
    assert alloc["ClientStatus"] != "failed", alloc["TaskStates"]
    log = f"/var/lib/nomad/alloc/{alloc['ID']}/alloc/logs/*.stdout.0"
    vm.sh(f"until grep -qs {word} {log}; do sleep 1; done")
    return vm.run("nomad", "alloc", "logs", alloc["ID"])


def submit(vm, command, text):
    vm.sh(f"nomad {command} - <<'END'\n{text}\nEND")


@pytest.mark.parametrize("name", NEED_KERNEL)
def test_unit(vm, name):
    output = vm.sh(f"cd /usr/src/nomad/build-arm64; {shlex.join(PROGRAMS[name].argv)}")
    assert "[  PASSED  ]" in output and "SKIPPED" not in output, output


def test_the_node_describes_its_processor(installed):
    (node,) = get(installed, "nodes")
    attributes = get(installed, f"node/{node['ID']}")["Attributes"]
    assert (attributes["cpu.arch"], attributes["cpu.numcores"]) == ("arm64", "1")
    assert int(attributes["cpu.totalcompute"]) >= 1000


def test_the_example_runs_under_seccomp(installed):
    installed.sh("nomad job init -short && nomad job run -detach example.nomad")
    wait_for_output(installed, "example", ".")
    status = installed.sh("nomad alloc exec -job example cat /proc/1/status")
    assert "Seccomp:\t2" in status
    installed.run("nomad", "job", "stop", "-detach", "example")


def test_the_sandbox_is_as_the_manual_says(installed):
    rows = [row for table in sandbox.tables() for row in table if "python3" not in row[2]]
    installed.sh("umask 077; echo x | tee /etc/of-root /dev/shm/of-the-machine")
    installed.sh("cp /bin/sleep /run/stranger && systemd-run -p User=nobody /run/stranger 100000")
    script = "export DATA_DIR=/var/lib/nomad\n" + sandbox.script(rows)
    submit(installed, "job run -detach", job_text("table", "sh", "-c", script, driver="exec"))
    found = sandbox.answers(wait_for_output(installed, "table", "done"), rows)
    assert found == {what: expected for what, expected, _ in rows}


def test_a_bridged_task_serves_its_template(installed):
    script = "busybox httpd -p 8080 -h /local && echo up && sleep 100000"
    text = job_text("web", "sh", "-c", script, driver="exec", task=TEMPLATE)
    network = 'network {\n mode = "bridge"\n port "http" { static = 8080 }\n}\n'
    submit(installed, "job run -detach", text.replace("restart {", network + "restart {"))
    wait_for_output(installed, "web", "up")
    assert installed.run("curl", "-fsS", "127.0.0.1:8080/text") == "arm64 GRÜN"


def test_a_purge_keeps_volumes_and_snapshots_until_its_commands_are_run(installed):
    for plugin in "lvm", "btrfs":
        submit(installed, "volume create", thin.SPEC.replace("lvm", plugin) % plugin)
    installed.sh(f"for volume in {VOLUMES}/*; do echo precious >$volume/rows; done")
    for plugin in "lvm", "btrfs":
        installed.run("nomad", "volume", "snapshot", "create", plugin, "monday")
    output = installed.run("dpkg", "--purge", "nomad")
    assert installed.run("grep", "-rh", ".", "/var/lib/nomad") == "precious\n" * 4
    assert installed.sh(f"cat {VOLUMES}/.snapshots/*/monday/rows") == "precious\n" * 2
    assert len(thin.volumes(installed)) == 2
    assert "nomad" not in installed.run("ip", "link")
    installed.run("sh", "-ec", "\n".join(x for x in output.splitlines() if x.startswith("    ")))
    assert thin.volumes(installed) == []
    installed.run("test", "!", "-e", "/var/lib/nomad")
