# SPDX-License-Identifier: Apache-2.0
"""Debian packages inside throwaway hosts only: some change a machine that they are installed on.

tests/run calls this file before the tests, which therefore need no registry.
"""

import glob
import os
import subprocess

from peers import CACHE

PACKAGES = ["systemd-resolved"]
# Its files by way of /tmp: /lib and the like are links, which unpacking would replace.
UNPACK = """
set -e
dpkg -x "$1" /tmp/unpacked
cd /tmp/unpacked
for top in *; do cp -a "$top/." "/$top/"; done
rm -r /tmp/unpacked
"""


def cached(package):
    return glob.glob(f"{CACHE}/{package}_*.deb")


def download():
    os.makedirs(CACHE, exist_ok=True)
    for package in PACKAGES:
        if not cached(package):
            get = ["apt-get", "-q", "-o", "Acquire::Retries=3"]
            if subprocess.call([*get, "download", package], cwd=CACHE) != 0:
                subprocess.call([*get, "update"])
                subprocess.check_call([*get, "download", package], cwd=CACHE)


def find(package):
    """Returns the path of the package's .deb, which the hosts see too."""
    assert cached(package), f"{package} has not been downloaded: run python3 {__file__}"
    return cached(package)[0]


def unpack(host, path):
    host.run("sh", "-c", UNPACK, "unpack", path)


if __name__ == "__main__":
    download()
