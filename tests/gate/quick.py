# SPDX-License-Identifier: Apache-2.0
"""Selects what `tests/run quick` runs: the tests that a set of changed files can affect."""

import re
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import PurePath

from gate.changes import Graph
from gate.simulations import part_of
from sim.seeds import Row

# Tests on real hosts cannot be derived from the build, since they all use the one binary. The
# first prefix that matches a changed file names a short test file for that part of the product.
CLUSTER_FILES = {
    "dist/try": "test_try.py",
    "dist/build-rpm": "test_rpm.py",
    "dist/rpm/": "test_rpm.py",
    "dist/selinux/": "test_rpm.py",
    "dist/host": "test_host.py",
    "dist/": "test_package.py",
    "units/": "test_package.py",
    "drivers/docker": "test_docker.py",
    "drivers/podman": "test_podman.py",
    "drivers/": "test_exec_driver.py",
    "fingerprint/": "test_node.py",
    "src/acl/": "test_access.py",
    "src/agent/": "test_config.py",
    "src/client/check/": "test_checks.py",
    "src/client/consul/": "test_consul.py",
    "src/client/fetch/s3": "test_artifact_stores.py",
    "src/client/fetch/": "test_artifacts.py",
    "src/client/dns/": "test_service_dns.py",
    "src/client/render/": "test_templates.py",
    "src/client/service/": "test_services.py",
    "src/client/session/": "test_alloc_exec.py",
    "src/client/template/": "test_templates.py",
    "src/client/vault/": "test_vault.py",
    "src/client/volume/": "test_volumes.py",
    "src/consul/": "test_consul.py",
    "src/dns/": "test_dns.py",
    "src/doctor/": "test_doctor.py",
    "src/gossip/": "test_gossip.py",
    "src/helper/": "test_networks.py",
    "src/http/": "test_http.py",
    "src/launcher/": "test_exec_driver.py",
    "src/login/": "test_login.py",
    "src/raft": "test_servers.py",
    "src/relay/": "test_journal.py",
    "src/diagnosis/": "test_why.py",
    "src/ui/": "test_ui.py",
    "src/vault/": "test_vault.py",
    "src/": "test_jobs.py",
    "tests/ui/": "test_ui.py",
    "tests/cluster/conftest.py": "test_jobs.py",
}
SEEDS = "tests/sim/seeds.txt"
MAX_CLUSTER_FILES = 3
SEEDS_PER_SIMULATOR = 3


@dataclass(frozen=True)
class Selection:
    outputs: set[str]  # The affected files and build outputs, relative to the checkout.
    cluster_files: list[str]
    left_out: list[str]  # Affected tests that do not fit into a quick run.


def mentions(text: str, changed: str) -> bool:
    """Tells whether a test's source imports a module, or names a data file or a program."""
    path = PurePath(changed)
    if path.suffix == ".py" and re.search(rf"^(from|import) {path.stem}\b", text, re.M):
        return True
    name = path.parent.name if changed.startswith("tests/golden/") else path.name
    # A name without a suffix, such as "image", counts only as a path or a string of its own.
    return name in text if path.suffix else bool(re.search(rf"[/\"']{re.escape(name)}[\"']", text))


def readers_of(changed: set[str], test_sources: Mapping[str, str]) -> set[str]:
    """Returns the test sources that use a changed file, directly or through Python modules."""
    found: set[str] = set()
    pending = [name for name in changed if PurePath(name).suffix not in (".c", ".h", ".build")]
    while pending:
        used = pending.pop()
        new = {n for n, text in test_sources.items() if n not in found and mentions(text, used)}
        found |= new
        pending += (name for name in new if name.endswith(".py"))
    return found


def select(changed: list[str], test_sources: Mapping[str, str], graph: Graph) -> Selection:
    # Tests on real hosts run programs that are built from their own C files.
    helpers = graph.affected_by([n for n in changed if re.match(r"tests/(cluster|bench)/", n)])
    files = {*changed, *readers_of({*changed, *helpers}, test_sources)}
    for name in list(files):
        directory = name.rpartition("/")[0]
        if corpus := re.match(r"tests/fuzz/corpus/(\w+)/", name):
            files.add(f"tests/fuzz/fuzz_{corpus[1]}.c")
        elif name.endswith(("meson.build", "meson_options.txt")):
            files.update(file for file in graph.users if file.startswith(directory))
        elif name.endswith("/conftest.py") or name == "tests/vm/vmsh.sh":
            files.update(file for file in test_sources if file.startswith(f"{directory}/"))
    tests = [n for n in test_sources if re.fullmatch(r"tests/(cluster|vm)/test_\w+\.py", n)]
    by_area = [
        next((f"tests/cluster/{test}" for p, test in CLUSTER_FILES.items() if n.startswith(p)), "")
        for n in changed
    ]
    # Changed test files come first, then those of the changed areas, then other readers.
    candidates = [*changed, *by_area, *sorted(files)]
    wanted = [name for name in dict.fromkeys(candidates) if name in tests]
    chosen = [name for name in wanted if name.startswith("tests/cluster/")][:MAX_CLUSTER_FILES]
    return Selection(
        graph.affected_by(files),
        [PurePath(name).name for name in chosen],
        [name for name in wanted if name not in chosen] + [n for n in changed if n == SEEDS],
    )


def shorten(rows: list[Row], outputs: set[str]) -> list[Row]:
    """Returns a few seeds of each affected simulator's first sanitized row."""
    first: dict[str, Row] = {}
    for row in rows:
        if row.build == "sanitized" and f"build-san/{row.program}" in outputs:
            count = min(row.count, SEEDS_PER_SIMULATOR)
            first.setdefault(row.program, part_of(row, row.first, count))
    return list(first.values())
