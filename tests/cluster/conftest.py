# SPDX-License-Identifier: Apache-2.0
import os
import shutil
import signal
import sys

import pytest

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import cluster  # noqa: E402
import deb  # noqa: E402

LIVE = []
cluster.USE_PACKAGE = cluster.NOMAD == cluster.RELEASE


def pytest_configure(config):
    config.addinivalue_line("markers", "like_nomad: passes against Nomad too, see --peer")
    config.addinivalue_line("markers", "extended: runs in `tests/run extended`, not in the gate")


def interrupted(*_):
    raise KeyboardInterrupt


# The runner ends a layer that takes too long with SIGTERM: fixtures still clean up.
signal.signal(signal.SIGTERM, interrupted)


def boot(label, net="private", binds=(), **more):
    host = cluster.Host(label, net, binds, **more)
    LIVE.append(host)
    return host.up()


def drop(host):
    LIVE.remove(host)
    host.down()


@pytest.fixture(scope="session", autouse=True)
def machine_can():
    if os.geteuid() != 0:
        pytest.skip("throwaway hosts need root")
    if not shutil.which("systemd-nspawn"):
        pytest.skip("systemd-nspawn is not installed (dist/deps build)")
    yield
    for host in list(LIVE):
        drop(host)


@pytest.fixture(scope="module")
def host():
    """One host without a network, shared by the tests of a file."""
    one = boot("one")
    yield one
    drop(one)


@pytest.fixture
def fresh_host():
    """A host without a network for one test, where the package is not installed yet."""
    one = boot("fresh")
    yield one
    drop(one)


@pytest.fixture(scope="session")
def package():
    """The path of this tree's Debian package."""
    return deb.build()


def some_hosts():
    made = []

    def make(count):
        for i in range(1, count + 1):
            made.append(boot(f"h{i}", f"{cluster.BRIDGE}=10.99.0.{i}/24"))
        return made

    yield make
    for one in made:
        drop(one)


@pytest.fixture
def hosts():
    """hosts(3): that many hosts with addresses 10.99.0.1 and up on one bridge, for one test."""
    yield from some_hosts()


@pytest.fixture(scope="module")
def module_hosts():
    """The same, shared by the tests of a file."""
    yield from some_hosts()


def need_binary():
    if not os.access(cluster.NOMAD, os.X_OK):
        pytest.skip(f"{os.path.relpath(cluster.NOMAD, cluster.ROOT)} is not built")


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    outcome = yield
    report = outcome.get_result()
    if report.failed:
        for host in LIVE:
            report.sections.append((f"journal of {host.label}", host.journal()))
