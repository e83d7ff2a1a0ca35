# SPDX-License-Identifier: Apache-2.0
"""Installs the release build in a throwaway host with the files and modes of the Debian package.

dpkg would take seconds for each host, so the files are copied and the package's own postinst
script is run. test_package.py covers what dpkg itself does.
"""

import fcntl
import os
import shutil
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BUILD = ROOT / os.environ.get("NOMAD_TEST_BUILD", "build")
STAGED = BUILD / "staged"

# The directories at the top may be symbolic links in the host, which the copy must not replace.
INSTALL = f"""
set -e
cd '{STAGED}'
for top in *; do cp -a --no-preserve=ownership "$top/." "/$top/"; done
systemd-sysusers nomad.conf
systemd-tmpfiles --create nomad.conf
sh '{ROOT}/dist/debian/nomad.postinst' configure
"""


def stage() -> None:
    """Runs `meson install` into STAGED, unless that is newer than the build and the units."""
    configuration = BUILD / "configured-with"
    if not configuration.exists() or "--prefix=/usr" not in configuration.read_text():
        raise RuntimeError("build/ is not a release build: dist/configure release; ninja -C build")
    stamp = STAGED / ".complete"
    inputs = [BUILD / "nomad", BUILD / ".ninja_log", *(ROOT / "units").iterdir()]
    with open(BUILD / "staged.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if stamp.exists() and all(p.stat().st_mtime <= stamp.stat().st_mtime for p in inputs):
            return
        shutil.rmtree(STAGED, ignore_errors=True)
        install = ["meson", "install", "--quiet", "--no-rebuild", "--destdir", str(STAGED)]
        subprocess.run(install, cwd=BUILD, check=True, umask=0o022)
        shutil.rmtree(STAGED / "usr/share")
        stamp.touch()
        # The owner of the checkout must be able to remove the build.
        subprocess.run(["chown", "-R", f"--reference={BUILD}", STAGED], check=True)
