# SPDX-License-Identifier: Apache-2.0
"""Makes the Debian package of the release build, and installs packages in throwaway hosts."""

import fcntl
import os
import subprocess

from cluster import DIST_HOST
from installation import BUILD, ROOT

OUT = BUILD / "deb"


def build():
    """Returns the path of this tree's package, which all test files share, or $NOMAD_DEB."""
    if "NOMAD_DEB" in os.environ:
        return os.environ["NOMAD_DEB"]
    stamp = OUT / ".complete"
    inputs = [BUILD / ".ninja_log", ROOT / "CHANGELOG.md"]
    inputs += [path for top in ("dist", "docs", "units") for path in (ROOT / top).rglob("*")]
    with open(BUILD / "deb.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not stamp.exists() or any(p.stat().st_mtime > stamp.stat().st_mtime for p in inputs):
            argv = [ROOT / "dist/build-deb", "--built", OUT]
            done = subprocess.run(argv, capture_output=True, text=True)
            assert done.returncode == 0, done.stdout + done.stderr
            stamp.touch()
            subprocess.run(["chown", "-R", f"--reference={BUILD}", OUT], check=True)
    (package,) = OUT.glob("nomad_*.deb")
    return str(package)


def upload(host, package):
    """Copies the package to /root/nomad.deb, and prepares the host as a server without network."""
    with open(package, "rb") as file:
        argv = [DIST_HOST, "exec", host.name, "tee", "/root/nomad.deb"]
        subprocess.run(argv, stdin=file, stdout=subprocess.DEVNULL, check=True)
    # Build machines forbid services, and the index of manual pages takes seconds to update.
    host.run("rm", "-f", "/usr/sbin/policy-rc.d", "/var/lib/man-db/auto-update")
    host.run("sh", "-c", "rm -f /etc/apt/sources.list /etc/apt/sources.list.d/*")


def install(host, package):
    upload(host, package)
    host.run("dpkg", "-i", "/root/nomad.deb")


def installed_version(host):
    return host.run("dpkg-query", "-W", "-f", "${Version}", "nomad").stdout
