# SPDX-License-Identifier: Apache-2.0
"""Builds the CSI test plugin into the tests' cache, unless these sources have been built before.

tests/run runs this file as a script, which downloads Go modules. Tests only call cached_path().
"""

import hashlib
import os
import subprocess
import sys
import tempfile
from pathlib import Path

from peers import CACHE

SOURCES = Path(__file__).resolve().parents[1] / "csi-plugin"


def cached_path() -> Path:
    digest = hashlib.sha256()
    for path in sorted([*SOURCES.glob("*.go"), SOURCES / "go.mod", SOURCES / "go.sum"]):
        digest.update(path.name.encode() + b"\0" + path.read_bytes() + b"\0")
    return Path(CACHE, f"csi-plugin-{digest.hexdigest()[:16]}", "csi-test-plugin")


def main() -> int:
    target = cached_path()
    if target.exists():
        return 0
    target.parent.mkdir(parents=True, exist_ok=True)
    env = {"CGO_ENABLED": "0", "GOCACHE": f"{CACHE}/go", "GOMODCACHE": f"{CACHE}/go-modules"}
    env |= {"GOROOT": "", "GOWORK": "off"}  # The caller's values may belong to another Go.
    # The rename keeps an interrupted or concurrent build from leaving half a program.
    with tempfile.TemporaryDirectory(dir=target.parent) as work:
        argv = ["go", "build", "-mod=readonly", "-buildvcs=false", "-ldflags=-s -w"]
        code = subprocess.call([*argv, "-o", f"{work}/plugin"], cwd=SOURCES, env=os.environ | env)
        if code == 0:
            os.replace(f"{work}/plugin", target)
    return code


if __name__ == "__main__":
    sys.exit(main())
