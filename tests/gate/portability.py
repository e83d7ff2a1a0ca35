# SPDX-License-Identifier: Apache-2.0
"""The soak parts for other distributions: RHEL 9's libraries, podman 5, RPM and installs."""

import tempfile
from dataclasses import replace

from gate import hosts
from gate.layers import WIDE_PATH, Layers
from gate.process import ROOT, run
from gate.programs import run_programs

PODMAN_VERSION = "5.8.2"
PODMAN_FILES = ["test_podman.py", "test_docker.py", "test_docker_config.py"]
SYSROOT = "tests/portability/rhel9-sysroot"
BUILD_TIMEOUT = 3600
# These files depend most on libcurl, libmicrohttpd, ldns, libarchive and the wrappers of glibc.
RHEL9_FILES = [
    "test_artifact_stores.py",
    "test_artifacts.py",
    "test_checks.py",
    "test_dns.py",
    "test_exec_masks.py",
    "test_http.py",
    "test_login.py",
    "test_setup_machine.py",
    "test_tls.py",
    "test_vault.py",
]


def run_files(
    layers: Layers, part: str, directory: str, files: list[str], env: dict[str, str]
) -> None:
    options = replace(layers.host_options, env={**layers.host_options.env, **env}, soak_part=part)
    layer = hosts.Layer(ROOT / "tests" / directory, options, layers.results)
    layer.conclude(layer.run_together([[file] for file in files]))


def rhel9(layers: Layers) -> None:
    if not layers.download("the libraries of RHEL 9", SYSROOT):
        return
    if build := layers.builds.get("rhel9"):
        run_programs("unit", layers.programs("unit", build), build, layers.results, by_hand=True)
        if layers.builds.get("sanitized"):
            layers.download_peers()
            env = {"NOMAD_TEST_BUILD": build.name, "NOMAD_TEST_SCALE": "1"}
            # Only the version of Meson that made a build can install it.
            env["PATH"] = f"{run([SYSROOT]).output.strip()}/bin:{WIDE_PATH['PATH']}"
            run_files(layers, "rhel9", "cluster", RHEL9_FILES, env)


def podman5(layers: Layers) -> None:
    """Repeats the tests of containers with a current podman from conda-forge."""
    prefix = f"/var/cache/nomad-tests/podman-{PODMAN_VERSION}"
    install = ["micromamba", "create", "--yes", "--quiet", "--prefix", prefix]
    install += ["--override-channels", "--channel", "conda-forge", f"podman={PODMAN_VERSION}"]
    if layers.download("podman 5", *install) and layers.builds.get("release"):
        env = {"NOMAD_TEST_PODMAN": prefix, "PYTEST_ADDOPTS": "-k podman"}
        run_files(layers, "podman", "cluster", PODMAN_FILES, env)


def rpm(layers: Layers) -> None:
    """Tests packages that the spec file has compiled, which the gate has no time for."""
    with tempfile.TemporaryDirectory() as out:
        done = run(["dist/build-rpm", "--dirty", out], BUILD_TIMEOUT)
        if layers.results.expect("RPM packages", done, "dist/build-rpm --dirty"):
            layers.download_peers()
            if layers.builds.get("release"):
                run_files(layers, "rpm", "cluster", ["test_rpm.py"], {"NOMAD_TEST_RPMS": out})
            run_files(layers, "rpm", "portability", ["test_selinux.py"], {"NOMAD_TEST_RPMS": out})


def install(layers: Layers) -> None:
    run_files(layers, "install", "portability", ["test_install.py"], {})
