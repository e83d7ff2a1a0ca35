# SPDX-License-Identifier: Apache-2.0
"""Unpacks Debian packages in throwaway hosts, because installing them would change the machine.

tests/run runs this file first to download them, so the tests need no package registry.
"""

import glob
import os
import re
import subprocess

from peers import CACHE

PACKAGES = ["firewalld", "selinux-policy-default", "systemd-resolved", "ufw", "unbound"]
# Files are copied via /tmp, because unpacking in place would replace symbolic links such as /lib.
UNPACK = """
set -e
dpkg -x "$1" /tmp/unpacked
cd /tmp/unpacked
for top in *; do cp -a "$top/." "/$top/"; done
rm -r /tmp/unpacked
"""


def cached(package):
    return glob.glob(f"{CACHE}/{package}_*.deb")


def libraries_of(package):
    return f"{CACHE}/{package}-libraries"


def missing_libraries(package):
    """Returns the libraries that the package needs and this machine lacks."""
    argv = ["apt-get", "--simulate", "--no-install-recommends", "install", package]
    plan = subprocess.run(argv, capture_output=True, text=True).stdout
    return re.findall(r"^Inst ((?:lib|python3-|gir1)\S+) \(", plan, re.M)


def download():
    os.makedirs(CACHE, exist_ok=True)
    for package in PACKAGES:
        if not cached(package):
            get = ["apt-get", "-q", "-o", "Acquire::Retries=3"]
            if subprocess.call([*get, "download", package], cwd=CACHE) != 0:
                subprocess.call([*get, "update"])
                subprocess.check_call([*get, "download", package], cwd=CACHE)
            for library in missing_libraries(package):
                os.makedirs(libraries_of(package), exist_ok=True)
                subprocess.check_call([*get, "download", library], cwd=libraries_of(package))


def unpack(host, package):
    """Unpacks a downloaded package and its libraries in the host."""
    assert cached(package), f"{package} has not been downloaded: run python3 {__file__}"
    for path in cached(package)[:1] + glob.glob(f"{libraries_of(package)}/*.deb"):
        host.run("sh", "-c", UNPACK, "unpack", path)


if __name__ == "__main__":
    download()
