# SPDX-License-Identifier: Apache-2.0
"""Which files are linted and which tests are selected after a change."""

from gate import checks, layers, quick
from gate.changes import Graph
from gate.process import ROOT
from sim.seeds import Row

MANIFEST = """
build a.o: c_COMPILER ../src/vault/a.c
build b.o: c_COMPILER ../src/base/b.c || assets.c
build liba.a: STATIC_LINKER a.o
build t.o: c_COMPILER ../tests/unit/vault/t.c
build test-a: c_LINKER t.o | liba.a
build test-b: c_LINKER b.o
build d.o: c_COMPILER ../tests/cluster/die_at.c
build die_at.so: c_LINKER d.o
"""
HEADERS = """a.o: #deps 3, deps mtime 1 (VALID)
    ../src/vault/a.c
    /usr/include/stdio.h
    ../src/base/../vault/a.h

b.o: #deps 1, deps mtime 1 (VALID)
    ../src/base/b.c

"""
GRAPH = Graph.parse("build-san", MANIFEST, HEADERS)
SOURCES = {
    "tests/unit/vault/t.c": "",
    "tests/unit/vault/meson.build": "args: files('table.tsv')",
    "tests/cluster/test_vault.py": 'f"{ROOT}/build-san/die_at.so"',
    "tests/cluster/jobs.py": "import installation",
    "tests/cluster/test_guides.py": 'blocks_of("java.md")\nfrom jobs import job',
    "tests/vm/test_power.py": "",
}


def programs(*changed):
    outputs = quick.select(list(changed), SOURCES, GRAPH).outputs
    return {name.removeprefix("build-san/") for name in outputs if "/test-" in name}


def cluster_files(*changed):
    return quick.select(list(changed), SOURCES, GRAPH).cluster_files


def test_a_changed_header_is_linted_through_one_of_its_users():
    graph = Graph({"x.h": {"a.o", "b.o"}, "a.c": {"a.o"}, "b.c": {"b.o"}, "c.c": {"c.o"}})
    sources = ["a.c", "b.c", "c.c"]
    assert checks.sources_to_lint(["x.h", "c.c"], sources, graph) == ["a.c", "c.c"]
    assert checks.sources_to_lint(["x.h", "b.c", "old.c"], sources, graph) == ["b.c"]


def test_the_users_of_a_changed_header_are_found():
    assert GRAPH.sources_using(["src/vault/a.h"]) == {"src/vault/a.c"}
    assert GRAPH.sources_using(["src/new.c", "README.md"]) == {"src/new.c"}


def test_a_change_selects_the_programs_that_are_made_from_it():
    assert programs("src/vault/a.h") == {"test-a"}
    assert programs("src/base/b.c") == {"test-b"}
    assert programs("tests/unit/vault/table.tsv") == {"test-a"}
    assert programs("meson.build") == {"test-a", "test-b"}
    assert programs("LICENSE") == set()


def test_a_change_selects_the_cluster_files_that_use_it():
    assert cluster_files("src/vault/a.c") == ["test_vault.py"]
    assert cluster_files("docs/java.md") == ["test_guides.py"]
    assert cluster_files("tests/cluster/jobs.py") == ["test_guides.py"]
    assert cluster_files("tests/cluster/installation.py") == ["test_guides.py"]
    assert cluster_files("tests/cluster/die_at.c") == ["test_vault.py"]


def test_a_few_seeds_are_not_asked_to_cover_everything():
    row = Row("sim", "sanitized", 5, 30, ("--no-kills", "--coverage"), "range")
    (short,) = quick.shorten([row], {"build-san/sim"})
    assert short.arguments() == ["--seed", "5", "--seeds", "3", "--no-kills"]


def test_what_does_not_fit_is_named():
    selection = quick.select(["tests/vm/test_power.py"], SOURCES, GRAPH)
    assert (selection.cluster_files, selection.left_out) == ([], ["tests/vm/test_power.py"])


def test_the_runner_names_only_files_that_exist():
    named = [*quick.CLUSTER_FILES.values(), *layers.BUSY_FILES]
    assert [name for name in named if not (ROOT / "tests/cluster" / name).exists()] == []
