# SPDX-License-Identifier: Apache-2.0
"""A small virtual machine with every cgroup controller and a root shell on its serial port.

What of the checkout a test needs (STAGED, and the programs of build/) is on a second, read-only
disk, mounted under the checkout's own path. The first disk is a snapshot: nothing is kept. A third
one, mounted at KEPT, survives a power cut, as do small ones with the file systems of DISKS, which a
test mounts itself.
"""

import ctypes
import json
import os
import re
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time

from borrow import borrow

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path.insert(0, f"{ROOT}/tests/support")
from work_count import count_work  # noqa: E402

APPEND = (
    "root=/dev/nvme0n1 rw console=ttyS0 quiet systemd.show_status=0 apparmor=0 mitigations=off "
    "systemd.unified_cgroup_hierarchy=1 norandmaps init_on_alloc=0"
)
# Without KVM these features are slower than their alternatives. For the same reason APPEND fixes
# the addresses of programs, so that QEMU can reuse their translated code.
EMULATED_CPU = "max,-erms,-la57,-avx,-avx2,-smap,-pku"


STAGED = ("dist", "units", "tests/vm", "meson.build")
# Sanitized programs the tests run inside.
TOOLS = ("build-san/tests/cluster/systemd_units_test",)
# What the VM borrows from this machine; its own files go first where both have one.
BORROWED = "build-san/usr"
STAGE = "/run/stage"
KEPT = "/srv"
DISKS = {
    "/dev/nvme3n1": ["mkfs.ext4", "-q", "-O", "quota,project", "-E", "quotatype=prjquota"],
    "/dev/nvme4n1": ["mkfs.xfs", "-q"],
    "/dev/nvme5n1": ["mkfs.btrfs", "-q", "-R", "quota"],
    "/dev/nvme6n1": ["true"],  # for LVM, which takes the kernel to write to it
}
# Says that this machine's /dev/kvm was tried and does not carry a machine; gone after a reboot.
NO_KVM = "/run/nomad-vm-no-kvm"


def programs():
    """The executables of the release build, paths relative to the checkout; tests left out."""
    for folder, folders, files in os.walk(f"{ROOT}/build"):
        folders[:] = [f for f in folders if f not in ("tests", "try") and not f.startswith("meson-")]
        for name in files:
            path = os.path.join(folder, name)
            if os.access(path, os.X_OK) and not name.endswith((".so", ".py", ".sh")):
                yield os.path.relpath(path, ROOT)


def die_with_parent():
    """However pytest ends, its machine does too."""
    pr_set_pdeathsig = 1
    ctypes.CDLL(None).prctl(pr_set_pdeathsig, signal.SIGKILL)


class Exit(Exception):
    """A command in the VM ended with a code that was not asked for."""


class VM:
    arch = "amd64"

    def __init__(self, memory=1536, cpus=2):
        self.memory = memory
        self.cpus = cpus
        self.qemu = None
        self.shell = None
        self.work = None
        self.booted = None
        self.pending = b""
        self.serial = 0

    def up(self, timeout=180):
        image = subprocess.run(
            [f"{ROOT}/tests/vm/image", self.arch], stdout=subprocess.PIPE, text=True, check=True
        ).stdout.strip()
        self.work = tempfile.mkdtemp(prefix="nomad-vm-")
        self.stage()
        subprocess.run(["truncate", "-s", "20G", f"{self.work}/kept.img"], check=True)
        subprocess.run(
            ["mkfs.ext4", "-q", "-F", "-J", "size=8", f"{self.work}/kept.img"], check=True
        )
        for number, make in enumerate(DISKS.values(), 3):
            subprocess.run(["truncate", "-s", "400M", f"{self.work}/d{number}.img"], check=True)
            subprocess.run([*make, f"{self.work}/d{number}.img"], check=True)
        count_work("VM boots")
        return self.first_boot(image, timeout)

    def first_boot(self, image, timeout):
        if os.access("/dev/kvm", os.W_OK) and not os.path.exists(NO_KVM):
            try:
                return self.boot(image, "kvm", "max,-arch-capabilities", 25)
            except (RuntimeError, TimeoutError):
                self.stop()
                with open(NO_KVM, "w", encoding="utf-8"):
                    pass
        return self.boot(image, "tcg,thread=multi", EMULATED_CPU, timeout)

    def fill_stage(self, tree):
        for name in [*STAGED, *programs(), *TOOLS]:
            source, target = f"{ROOT}/{name}", f"{tree}/{name}"
            if os.path.isdir(source):
                shutil.copytree(source, target, symlinks=True)
            elif os.path.exists(source):
                os.makedirs(os.path.dirname(target), exist_ok=True)
                shutil.copy2(source, target)
        borrow(f"{tree}/{BORROWED}", [f"{ROOT}/{name}" for name in TOOLS])

    def stage(self):
        tree = f"{self.work}/stage"
        os.mkdir(tree)
        self.fill_stage(tree)
        subprocess.run(["truncate", "-s", "2G", f"{self.work}/stage.img"], check=True)
        make = ["mkfs.ext4", "-q", "-F", "-O", "^has_journal", "-d", tree, f"{self.work}/stage.img"]
        subprocess.run(make, check=True)
        shutil.rmtree(tree)

    def machine(self):
        """Returns the emulator with the options for its board and its two serial ports."""
        ports = ["-serial", "chardev:console", "-serial", "chardev:shell"]
        return ["qemu-system-x86_64", "-machine", "q35", *ports]

    def kernel(self, image):
        return ["-kernel", f"{image}/vmlinuz"]

    def boot(self, image, accel, cpu, timeout):
        self.booted = (image, accel, cpu, timeout)
        argv = [
            *self.machine(), "-cpu", cpu, "-accel", accel,
            "-smp", str(self.cpus), "-m", str(self.memory), "-display", "none", "-nodefaults",
            "-no-reboot", "-chardev", f"file,id=console,path={self.work}/console",
            "-chardev", f"socket,id=shell,path={self.work}/shell,server=on,wait=off",
            *self.kernel(image),
            "-drive", f"file={image}/root.img,format=raw,if=none,id=d0,snapshot=on,cache=unsafe",
            "-device", "nvme,drive=d0,serial=r0",
            "-drive", f"file={self.work}/stage.img,format=raw,if=none,id=d1,readonly=on",
            "-device", "nvme,drive=d1,serial=r1",
            "-drive", f"file={self.work}/kept.img,format=raw,if=none,id=d2",
            "-device", "nvme,drive=d2,serial=r2",
            "-append", APPEND,
        ]  # fmt: skip
        for number in range(3, 3 + len(DISKS)):
            disk = f"file={self.work}/d{number}.img,format=raw,if=none,id=d{number}"
            argv += ["-drive", disk, "-device", f"nvme,drive=d{number},serial=r{number}"]
        for name in ("console", "shell"):
            if os.path.exists(f"{self.work}/{name}"):
                os.unlink(f"{self.work}/{name}")
        self.pending = b""
        self.log = open(f"{self.work}/qemu.log", "wb")
        self.qemu = subprocess.Popen(
            argv,
            stdin=subprocess.DEVNULL,
            stdout=self.log,
            stderr=self.log,
            start_new_session=True,
            preexec_fn=die_with_parent,
        )
        end = time.monotonic() + timeout
        self.shell = self.connect(end)
        self.read_until(rb"VMSH-READY\r?\n", end)
        # The checkout is mounted last, because its path may be below /usr or KEPT.
        self.run("mount", "/dev/nvme2n1", KEPT)
        self.run("mkdir", "-p", ROOT, STAGE)
        self.run("mount", "-o", "ro", "/dev/nvme1n1", STAGE)
        if self.arch == "amd64":
            layers = f"lowerdir=/usr:{STAGE}/{BORROWED}"
            self.run("mount", "-t", "overlay", "-o", layers, "usr", "/usr")
        self.run("mount", "--bind", STAGE, ROOT)
        self.sh("until systemctl is-system-running | grep -qE 'running|degraded'; do sleep 0.2; done")
        return self

    def connect(self, end):
        while True:
            try:
                shell = socket.socket(socket.AF_UNIX)
                shell.connect(f"{self.work}/shell")
                return shell
            except OSError:
                shell.close()
                if self.qemu.poll() is not None or time.monotonic() > end:
                    raise RuntimeError("QEMU did not start:\n" + self.read_log()) from None
                time.sleep(0.05)

    def read_log(self):
        text = ""
        for name in ("qemu.log", "console"):
            path = f"{self.work}/{name}"
            if os.path.exists(path):
                with open(path, encoding="utf-8", errors="replace") as file:
                    text += f"--- {name}\n" + file.read()[-4000:]
        return text

    def read_until(self, pattern, end):
        while True:
            match = re.search(pattern, self.pending)
            if match:
                before = self.pending[: match.start()]
                self.pending = self.pending[match.end() :]
                return before, match
            left = end - time.monotonic()
            if left <= 0:
                raise TimeoutError(f"the VM did not answer; so far: {self.pending[-500:]!r}")
            self.shell.settimeout(left)
            try:
                piece = self.shell.recv(65536)
            except TimeoutError:
                continue
            except ConnectionResetError:
                piece = b""
            if not piece:
                raise RuntimeError("the VM is gone:\n" + self.read_log())
            self.pending += piece

    def sh(self, script, check=True, timeout=120):
        """Runs shell text; returns its output (stdout and stderr) and exit code, or only the
        output with check=True, where a non-zero code is an Exit."""
        self.serial += 1
        mark = f"VMSH-END-{self.serial}"
        # A loop that waits in vain ends by itself: the shell is needed to say why.
        limit = f"SECONDS=0; trap '((SECONDS < {timeout})) || exit 124' DEBUG"
        # In two pieces, so an echoed command line could never be taken for the answer.
        line = f"( {limit}; {script}\n) </dev/null 2>&1; echo 'VMSH-''END-{self.serial}:'$?\n"
        self.shell.sendall(line.encode())
        before, match = self.read_until(
            mark.encode() + rb":(\d+)\r?\n", time.monotonic() + timeout + 30
        )
        text = before.decode(errors="replace").replace("\r\n", "\n")
        code = int(match[1])
        if not check:
            return text, code
        if code != 0:
            raise Exit(f"vm$ {script}\nexit code {code}\n{text}")
        return text

    def run(self, *argv, check=True, timeout=120):
        return self.sh(shlex.join(argv), check, timeout)

    def request(self, path):
        """Returns the header and the body of the agent's response to GET /v1/<path>, or the error
        and None. The shell sends the request, because an emulated curl takes a second to start."""
        line = shlex.quote(f"GET /v1/{path} HTTP/1.0")
        script = "exec 3<>/dev/tcp/127.0.0.1/4646 && "
        script += f"printf '%s\\r\\n' {line} 'Host: localhost:4646' '' >&3 && cat <&3"
        text, code = self.sh(script, check=False)
        header, _, body = text.partition("\n\n")
        return (header, body) if code == 0 and header.split()[1:2] == ["200"] else (text, None)

    def get(self, path):
        header, body = self.request(path)
        assert body is not None, f"GET /v1/{path}: {header}"
        return json.loads(body)

    def unit(self, unit, *names):
        out = self.run("systemctl", "show", unit, "-p", ",".join(names))
        return dict(line.split("=", 1) for line in out.splitlines() if "=" in line)

    def journal(self, lines=200):
        return self.run("journalctl", "--no-pager", "-n", str(lines), check=False)[0]

    def cut_power(self, script, pattern, timeout=120):
        """Runs shell text, ends the machine the moment its output matches, and boots it again. What
        was not on its disks is gone. Returns the output up to there."""
        self.shell.sendall(f"( {script}\n) </dev/null 2>&1 &\n".encode())
        before, match = self.read_until(pattern, time.monotonic() + timeout)
        self.stop()
        count_work("VM boots")
        self.boot(*self.booted)
        return (before + match[0]).decode(errors="replace").replace("\r\n", "\n")

    def stop(self):
        if self.shell:
            self.shell.close()
        if self.qemu:
            if self.qemu.poll() is None:
                self.qemu.send_signal(signal.SIGKILL)
            self.qemu.wait()
            self.log.close()
        self.qemu = self.shell = None

    def down(self):
        self.stop()
        if self.work:
            shutil.rmtree(self.work, ignore_errors=True)
        self.work = None
