# SPDX-License-Identifier: Apache-2.0
"""Emulated USB and PCI devices, in a machine of their own that has two NUMA nodes."""

import json
import os
import shutil
import socket
import subprocess

import pytest
from conftest import LIVE
from test_agent import NOMAD, job_text, start_agent, until
from vm import BORROWED, ROOT, VM, programs

pytestmark = pytest.mark.extended

CONFIG = """
plugin "usb" {
  config {
    enabled             = true
    included_vendor_ids = [0x0403]
  }
}

client {
  device "card" {
    name  = "qemu/disk/nvme"
    paths = ["/dev/nvme7n1"]
  }
}
"""
# This prints the names of the device files that can be opened.
PROBE = "cd /dev; for f in ttyUSB? nvme[07]n1; do (: <$f) 2>null && echo $f; done; true"
SERIAL = 'constraint {\n attribute = "${device.attr.serial}"\n value = "%s"\n }'


class HotPlugVM(VM):
    def fill_stage(self, tree):
        os.makedirs(f"{tree}/{BORROWED}")
        subprocess.run(["cp", "--parents", *programs(), tree], cwd=ROOT, check=True)

    def kernel(self, image):
        folder = subprocess.check_output([f"{ROOT}/tests/vm/usb-kernel"], text=True).strip()
        return ["-kernel", f"{folder}/vmlinuz", "-initrd", f"{folder}/initrd"]

    def machine(self):
        argv = [*super().machine(), "-qmp", f"unix:{self.work}/qmp,server=on,wait=off"]
        argv += ["-device", "qemu-xhci", "-device", "pcie-root-port,id=bay,chassis=1"]
        argv += ["-blockdev", "null-co,node-name=blank,read-zeroes=on"]
        for node in (0, 1):
            argv += ["-object", f"memory-backend-ram,id=m{node},size={self.memory // 2}M"]
            argv += ["-numa", f"node,memdev=m{node},cpus={node}"]
        return [*argv, "-smp", "sockets=2"]

    def monitor(self, command, **arguments):
        with socket.socket(socket.AF_UNIX) as connection:
            connection.connect(f"{self.work}/qmp")
            messages = map(json.loads, connection.makefile())
            for name, values in (("qmp_capabilities", {}), (command, arguments)):
                connection.sendall(json.dumps({"execute": name, "arguments": values}).encode())
                response = next(m for m in messages if "return" in m or "error" in m)
                assert "error" not in response, response

    def plug_adapter(self, name, serial):
        self.monitor("chardev-add", id=name, backend={"type": "null", "data": {}})
        options = {"id": name, "chardev": name, "serial": serial, "always-plugged": True}
        self.monitor("device_add", driver="usb-serial", **options)


@pytest.fixture(scope="module")
def machine():
    for tool in ("qemu-system-x86_64", "mmdebstrap"):
        if not shutil.which(tool):
            pytest.skip(f"{tool} is not installed (dist/deps vm)")
    vm = HotPlugVM(memory=768)
    LIVE.append(vm)
    try:
        vm.up().sh(f"cat >/etc/devices.hcl <<'END'\n{CONFIG}\nEND")
        for number, serial in enumerate(("ADAPTER-A", "ADAPTER-B")):
            vm.plug_adapter(f"usb{number}", serial)
            vm.sh(f"until [ -e /dev/ttyUSB{number} ]; do sleep 0.2; done")
        start_agent(vm, "-dev", "-config=/etc/devices.hcl")
        yield vm
    finally:
        LIVE.remove(vm)
        vm.down()


def start(vm, name, **options):
    """Returns the ID of the running allocation."""
    text = job_text(name, "/bin/sh", "-c", f"{PROBE}; echo end; exec sleep 1000", **options)
    vm.sh(f"{NOMAD} job run -detach - <<'END'\n{text}\nEND")
    (alloc,) = until(vm, f"job/{name}/allocations", 'any(.ClientStatus != "pending")')
    assert alloc["ClientStatus"] == "running", alloc["TaskStates"]
    return alloc["ID"]


def opened(vm, alloc, starts=1):
    """Returns the files that the task could open at its latest start."""
    log = f"/var/lib/nomad-dev/alloc/{alloc}/alloc/logs/t.stdout.0"
    text = vm.sh(f'until [ "$(grep -sc end {log})" = {starts} ]; do sleep 0.2; done; cat {log}')
    return text.split("end")[-2].split()


def wait_for_event(vm, alloc, text):
    condition = f'.TaskStates.t.Events | any(.DisplayMessage | test("{text}"))'
    until(vm, f"allocation/{alloc}", condition)


def test_a_task_follows_its_usb_device_through_replugging(machine):
    device = f'device "1027/usb/24577" {{\n{SERIAL % "ADAPTER-B"}\n}}'
    alloc = start(machine, "usb", driver="exec", config='cap_drop = ["all"]', resources=device)
    assert opened(machine, alloc) == ["ttyUSB1"]
    machine.monitor("device_del", id="usb0")
    machine.monitor("device_del", id="usb1")
    wait_for_event(machine, alloc, "ADAPTER-B. is unhealthy")
    machine.plug_adapter("again", "ADAPTER-B")
    wait_for_event(machine, alloc, "no longer has the same device files")
    assert opened(machine, alloc, starts=2) == ["ttyUSB0"]


def test_root_can_open_only_its_pci_device_and_keeps_its_memory_on_one_node(machine):
    machine.monitor("device_add", driver="nvme", id="card", bus="bay", drive="blank", serial="c")
    resources = 'device "disk" {}\n cores = 1\n numa {\n affinity = "require"\n }'
    alloc = start(machine, "pci", cpu=0, resources=resources)
    assert opened(machine, alloc) == ["nvme7n1"]
    script = f"{PROBE}; grep _allowed_list /proc/self/status | cut -f 2"
    seen = machine.run(NOMAD, "alloc", "exec", alloc, "/bin/sh", "-c", script).split()
    assert seen in (["nvme7n1", "0", "0"], ["nvme7n1", "1", "1"])
    assert "nvme0n1" in machine.run("sh", "-c", PROBE)
    machine.monitor("device_del", id="card")
    wait_for_event(machine, alloc, "/dev/nvme7n1 is missing")
