# SPDX-License-Identifier: Apache-2.0
"""Debian packages inside throwaway hosts only: some change a machine that they are installed on."""

import glob
import os
import subprocess

import pytest

CACHE = "/var/cache/nomad-tests"
# Its files by way of /tmp: /lib and the like are links, which unpacking would replace.
UNPACK = """
set -e
dpkg -x "$1" /tmp/unpacked
cd /tmp/unpacked
for top in *; do cp -a "$top/." "/$top/"; done
rm -r /tmp/unpacked
"""


def fetch(package):
    """Path of its .deb, which hosts booted from now on see, too."""
    os.makedirs(CACHE, exist_ok=True)
    found = glob.glob(f"{CACHE}/{package}_*.deb")
    if not found:
        argv = ["apt-get", "-q", "download", package]
        done = subprocess.run(argv, cwd=CACHE, capture_output=True)
        found = glob.glob(f"{CACHE}/{package}_*.deb")
        if not found:
            pytest.skip(f"{package} cannot be downloaded: {done.stderr.decode()[-200:]}")
    return found[0]


def unpack(host, path):
    host.run("sh", "-c", UNPACK, "unpack", path)
