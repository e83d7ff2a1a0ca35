# SPDX-License-Identifier: Apache-2.0
"""Programs of this machine that the VM's image lacks: those that drivers run, as far as they are
installed, and what they need from below /usr."""

import os
import re
import shutil
import subprocess

PROGRAMS = (
    "/usr/sbin/dockerd",
    "/usr/bin/containerd",
    "/usr/bin/containerd-shim-runc-v2",
    "/usr/sbin/runc",
    "/usr/bin/podman",
    "/usr/bin/conmon",
    "/usr/bin/crun",
    "/usr/bin/newuidmap",
    "/usr/bin/newgidmap",
    "/usr/lib/podman/netavark",
    "/usr/bin/qemu-system-x86_64",
    "/usr/sbin/mkfs.xfs",
)
DATA = (
    "/usr/lib/x86_64-linux-gnu/qemu",
    "/usr/lib/ipxe",
    *(
        f"/usr/lib/systemd/{unit}.{kind}"
        for unit in ("system/podman", "user/podman", "user/dbus")
        for kind in ("service", "socket")
    ),
    "/usr/share/qemu",
    "/usr/share/seabios",
)


def libraries(program):
    """Those that the loader finds, by the name it asks for below /usr."""
    text = subprocess.run(["ldd", program], stdout=subprocess.PIPE, text=True).stdout
    return ["/usr" + path.removeprefix("/usr") for path in re.findall(r"=> (/\S+)", text)]


def jvm():
    """The home of the one that a shell would run, and its parts."""
    path = os.path.realpath(shutil.which("java") or "")
    home = path.removesuffix("/bin/java")
    return [f"{home}/{part}" for part in ("bin/java", "conf", "lib")] if home != path else []


def borrow(target, tools):
    """Copies all that to `target`, which takes the place of /usr, and the libraries of `tools`."""
    programs = [path for path in PROGRAMS if os.path.exists(path)]
    wanted = {*programs, *DATA, *jvm()}
    for program in filter(os.path.exists, [*programs, *tools]):
        wanted.update(libraries(program))
    for source in filter(os.path.exists, wanted):
        copy = target + source.removeprefix("/usr")
        os.makedirs(os.path.dirname(copy), exist_ok=True)
        if os.path.isdir(source):
            shutil.copytree(source, copy, ignore_dangling_symlinks=True)
        else:
            shutil.copy2(source, copy)
