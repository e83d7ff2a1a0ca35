#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Finds and installs the Vault, Consul, MinIO, Traefik and Valgrind that the cluster tests need.

A program on PATH is preferred; otherwise the pinned version in the cache is used. Run as a script,
this file installs the missing programs into the cache from conda-forge. It does nothing where
there is no micromamba. Tests only call find(), which never contacts a registry.
"""

import glob
import os
import shutil
import subprocess
import sys
import tempfile

CACHE = "/var/cache/nomad-tests"
VERSIONS = {
    "vault": "2.0.1",
    "consul": "1.7.3",
    "minio": "2025.01.20.14.49.07",
    "traefik": "3.7.1",
    "valgrind": "3.27.1",
}
# These are never taken from PATH. Debian 12's Valgrind lacks openat2(), which the agent needs.
PINNED_ONLY = {"valgrind"}
# These files of a package are installed beside its program.
COMPANIONS = {
    "valgrind": ["bin/vgdb", "libexec/valgrind/callgrind-*", "libexec/valgrind/vgpreload_core-*"],
}
PACKAGES = {"minio": "minio-server"}  # The other packages have the name of their program.
INSTALL_TIMEOUT_S = 900


class InstallError(Exception):
    """micromamba did not deliver the program."""


def cached_path(name: str) -> str:
    return f"{CACHE}/{name}-{VERSIONS[name]}/{name}"


def find(name: str) -> str | None:
    """Returns the absolute path of the program without symbolic links, or None."""
    on_path = None if name in PINNED_ONLY else shutil.which(name)
    path = on_path or shutil.which(cached_path(name))
    return os.path.realpath(path) if path else None


def skip_reason(name: str) -> str:
    return f"{name} is not installed, and there is no micromamba"


def install(name: str, micromamba: str) -> None:
    """Installs the pinned version into the cache.

    Only the executable and its companions are kept. The executable is moved into place last, by
    one rename: an interrupted or concurrent installation never leaves half a program."""
    target = cached_path(name)
    os.makedirs(os.path.dirname(target), exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="install-", dir=CACHE) as work:
        argv = [micromamba, "create", "--yes", "--quiet"]
        argv += ["--root-prefix", f"{work}/root", "--prefix", f"{work}/env", "--always-copy"]
        argv += ["--override-channels", "--channel", "conda-forge"]
        argv += [f"{PACKAGES.get(name, name)}=={VERSIONS[name]}"]
        done = subprocess.run(
            argv,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            errors="replace",
            timeout=INSTALL_TIMEOUT_S,
        )
        if done.returncode != 0:
            output = (done.stdout + done.stderr).strip()
            raise InstallError(f"micromamba exited with status {done.returncode}:\n{output}")
        for pattern in COMPANIONS.get(name, []):
            for path in glob.glob(f"{work}/env/{pattern}"):
                os.replace(path, f"{os.path.dirname(target)}/{os.path.basename(path)}")
        program = f"{work}/env/bin/{name}"
        os.chmod(program, 0o755)
        os.replace(program, target)


def main() -> int:
    micromamba = shutil.which("micromamba")
    if not micromamba:
        return 0
    for name, version in VERSIONS.items():
        if find(name):
            continue
        print(f"Installing {name} {version} from conda-forge into {CACHE}", flush=True)
        try:
            install(name, micromamba)
        except (InstallError, OSError, subprocess.TimeoutExpired) as error:
            print(f"Cannot install {name} {version}: {error}", file=sys.stderr)
            return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
