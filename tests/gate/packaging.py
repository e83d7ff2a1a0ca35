# SPDX-License-Identifier: Apache-2.0
"""The parts of the soak run that test Debian packages: upgrades, arm64 and cross builds."""

import os
import platform
import shlex
import tempfile
import zlib
from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path

from gate import hosts
from gate.layers import Layers
from gate.process import ROOT, as_root, run
from gate.programs import list_programs, run_programs

TIMEOUT = 2 * 3600
SUITE = platform.freedesktop_os_release().get("VERSION_CODENAME", "")
# Each checkout keeps a root with the cross compiler, so that later runs compile only the changes.
ARM64_ROOT = Path(f"/var/cache/nomad-tests/arm64-{SUITE}-{zlib.crc32(bytes(ROOT))}")
ARM64_BUILD = ARM64_ROOT / "usr/src/nomad/build-arm64"
BUILD_ARM64 = """
dist/deps arm64 deb
apt-get install -y --no-install-recommends serf
ninja -C $(dist/configure arm64)
dist/build-deb --built --arch arm64 build-arm64/deb
"""
ENTER_ROOT = """
for name in dev proc sys; do mount --rbind /$name "$0/$name"; done
exec chroot "$0" env --chdir=/usr/src/nomad/build-arm64 "$@"
"""
# These unit tests run in the virtual machine, because qemu-user lacks what they need: openat2(),
# seccomp, namespaces, socket diagnostics, or the errors of posix_spawn().
NEED_KERNEL = """
child cli-web client-check client-fetch client-files client-migrate client-node client-render
client-secrets client-task_api client-tokens client-tree_clone docker-request drivers
helper-network helper-tmpfs helper-volume owner sandboxed systemd-launch volumes
""".split()


def run_step(layers: Layers, name: str, argv: list[str]) -> bool:
    done = run(as_root(argv, {}), TIMEOUT)
    layers.results.report_time("soak", name, done.seconds)
    return layers.results.expect(name, done, shlex.join(argv))


def run_file(layers: Layers, part: str, file: Path) -> None:
    layer = hosts.Layer(file.parent, replace(layers.host_options, soak_part=part), layers.results)
    layer.conclude(layer.run_together([[file.name]]))


def test_upgrades(layers: Layers) -> None:
    if layers.builds.get("release"):
        for name in ("test_package_upgrade.py", "test_ledger_upgrade.py"):
            run_file(layers, "upgrade", ROOT / "tests/cluster/soak" / name)


def test_arm64(layers: Layers) -> None:
    if os.uname().machine != "x86_64":
        layers.results.skip("vm", "the machine is not x86-64", "tests/run soak arm64")
        return
    build = ["tests/fresh-root", "--keep", str(ARM64_ROOT), SUITE, "sh", "-ec", BUILD_ARM64]
    if not run_step(layers, "build for arm64", build):
        return
    enter = ("unshare", "--mount", "sh", "-ec", ENTER_ROOT, str(ARM64_ROOT))
    programs = [
        replace(program, argv=(f"{ROOT}/tests/vm/with-arm64", *enter, *program.argv))
        for program in list_programs(ARM64_BUILD)
        if "unit" in program.suites and program.name not in NEED_KERNEL
    ]
    run_programs("unit", programs, ARM64_BUILD, layers.results, command="tests/run soak arm64")
    if layers.download("VM image for arm64", "tests/vm/image", "arm64"):
        run_file(layers, "arm64", ROOT / "tests/vm/soak/test_arm64.py")


def test_cross_builds(layers: Layers, releases: Iterable[str]) -> None:
    for release in releases:
        with tempfile.TemporaryDirectory() as out:
            argv = ["dist/build-deb", "--dirty", "--arch", "arm64", "--suite", release, out]
            run_step(layers, f"arm64 package for {release}", argv)
