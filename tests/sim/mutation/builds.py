# SPDX-License-Identifier: Apache-2.0
"""Compiles and links mutated programs with the commands of a Meson build directory."""

import contextlib
import dataclasses
import functools
import json
import os
import pathlib
import shlex
import subprocess
import tempfile
from collections.abc import Iterable, Iterator

from mutation.mutant import ROOT, Mutant, MutantError


@dataclasses.dataclass(frozen=True)
class Command:
    program: pathlib.Path
    arguments: list[str]
    environment: dict[str, str] = dataclasses.field(default_factory=dict)


def run_tool(argv: list[str], directory: pathlib.Path) -> str:
    done = subprocess.run(argv, cwd=directory, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        output = done.stdout + done.stderr
        errors = [line for line in output.splitlines() if "error:" in line or "undefined" in line]
        raise MutantError(f"{argv[0]} failed: {errors[0] if errors else output[-300:]}")
    return done.stdout


def compiler_and_flags(command: str) -> list[str]:
    """Removes the input, the outputs, the compiler cache and precompiled headers from a command.

    A precompiled header would hide the mutated copy of any header that it contains.
    """
    argv = shlex.split(command)
    kept: list[str] = []
    for word in argv[: argv.index("-MD")]:
        if kept and kept[-1] in ("-include", "-include-pch") and "pch" in word:
            kept.pop()
        elif os.path.basename(word) != "ccache":
            kept.append(word)
    return kept


class Build:
    """A build directory. Only configure() and make() write to it."""

    def __init__(self, kind: str, name: str) -> None:
        self.kind = kind
        self.directory = ROOT / name

    def configure(self) -> None:
        run_tool([str(ROOT / "dist/configure"), self.kind], ROOT)
        run_tool(["ninja", "build.ninja"], self.directory)

    def make(self, programs: Iterable[pathlib.Path]) -> None:
        targets = {str(program.relative_to(self.directory)) for program in programs}
        run_tool(["ninja", *sorted(targets)], self.directory)

    def test_command(self, name: str) -> Command:
        for test in json.loads((self.directory / "meson-info/intro-tests.json").read_bytes()):
            if test["name"] == name:
                return Command(pathlib.Path(test["cmd"][0]), test["cmd"][1:], test["env"])
        raise MutantError(f"{self.directory.name} has no test {name}")

    @functools.cached_property
    def compilations(self) -> list[dict[str, str]]:
        return list(json.loads((self.directory / "compile_commands.json").read_bytes()))

    def find_compilation(self, source: pathlib.Path, link: list[str]) -> dict[str, str]:
        """Several targets may compile a source. Returns the entry that a link command uses."""
        name = os.path.relpath(source, self.directory)
        entries = [entry for entry in self.compilations if entry["file"] == name]
        direct = [entry for entry in entries if entry["output"] in link]
        archived = [entry for entry in entries if entry["output"].partition(".p/")[0] in link]
        if not direct and not archived:
            raise MutantError(f"the killer's program does not contain {source.relative_to(ROOT)}")
        return (direct or archived)[0]

    def link_command(self, program: pathlib.Path) -> list[str]:
        target = str(program.relative_to(self.directory))
        return shlex.split(run_tool(["ninja", "-t", "commands", "-s", target], self.directory))

    @contextlib.contextmanager
    def mutate(self, mutant: Mutant, command: Command) -> Iterator[Command]:
        """Yields the command with a temporary, mutated copy of its program."""
        with tempfile.TemporaryDirectory(prefix="nomad-mutant-") as name:
            scratch = pathlib.Path(name)
            changed, program = scratch / mutant.file, scratch / command.program.name
            changed.parent.mkdir(parents=True)
            changed.write_text(mutant.mutated_text(), encoding="utf-8")
            link = self.link_command(command.program)
            link[link.index("-o") + 1] = str(program)
            for source in mutant.sources():
                entry = self.find_compilation(source, link)
                output = str(scratch / f"{source.name}.o")
                argv = compiler_and_flags(entry["command"])
                argv += ["-w", "-fdiagnostics-color=never"]
                argv += ["-iquote", str(scratch / "src"), "-o", output, "-c"]
                run_tool([*argv, str(source if mutant.compiled_in else changed)], self.directory)
                # The new object comes first, so the linker takes no other copy out of a library.
                link = [word for word in link if word != entry["output"]]
                link.insert(link.index("-o"), output)
            if "-fuse-ld=lld" in link:
                link.append("-Wl,--threads=1")
            run_tool(link, self.directory)
            yield dataclasses.replace(command, program=program)


RELEASE = Build("release", "build")
SANITIZED = Build("sanitized", "build-san")
