# SPDX-License-Identifier: Apache-2.0
"""The first command of the README, from a built tree."""

import os
import shutil
import subprocess
import tempfile

import cluster
import pytest
from conftest import need_binary


@pytest.fixture
def command():
    """dist/try of a second checkout with the same build. It has its own host and units, so it
    leaves alone a dist/try that is up in this one."""
    need_binary()
    with tempfile.TemporaryDirectory(prefix="try-", dir=f"{cluster.ROOT}/build") as top:
        os.chmod(top, 0o755)
        shutil.copytree(f"{cluster.ROOT}/dist", f"{top}/dist")
        os.mkdir(f"{top}/build")
        os.symlink(cluster.RELEASE, f"{top}/build/nomad")
        yield [f"{top}/dist/try", "--host"]


def test_the_example_job_runs_and_everything_stops_again(command):
    argv = [*command, "--built", "--once"]
    done = subprocess.run(argv, capture_output=True, text=True, timeout=180)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "hello, world" in done.stdout
    assert subprocess.run([*command, "status"], capture_output=True).returncode != 0
