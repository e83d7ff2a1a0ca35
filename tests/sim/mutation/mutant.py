# SPDX-License-Identifier: Apache-2.0
"""The description of a mutant and of the test that must detect it."""

import dataclasses
import pathlib

ROOT = pathlib.Path(__file__).resolve().parents[3]


class MutantError(Exception):
    """A mutant cannot be built, or its killer does not kill it."""


@dataclasses.dataclass(frozen=True)
class Case:
    """A directed test of the sanitized build."""

    test: str  # The name of the Meson test.
    name: str  # The cmocka case that must fail.


@dataclasses.dataclass(frozen=True)
class Search:
    """A simulator of the release build, which must fail for a seed from 1 to `bound`."""

    simulator: str  # A key of seeds.PROGRAMS.
    flags: str
    bound: int


@dataclasses.dataclass(frozen=True)
class Mutant:
    """Replacing the text `old` with `new` in `file` removes the rule."""

    rule: str
    file: str
    old: str
    new: str
    killer: Case | Search
    compiled_in: str = ""  # If `file` is a header, this glob selects the sources to compile.
    also: Search | None = None  # This second killer shows that a simulator's own check works.

    def for_each_killer(self) -> list["Mutant"]:
        killers = [self.killer, self.also] if self.also else [self.killer]
        return [dataclasses.replace(self, killer=killer, also=None) for killer in killers]

    def mutated_text(self) -> str:
        text = (ROOT / self.file).read_text(encoding="utf-8")
        if text.count(self.old) != 1:
            raise MutantError(f"{self.file} has the text to replace {text.count(self.old)} times")
        return text.replace(self.old, self.new)

    def sources(self) -> list[pathlib.Path]:
        sources = sorted(ROOT.glob(self.compiled_in or self.file))
        if not sources or any(source.suffix != ".c" for source in sources):
            raise MutantError("compiled_in must select the C files that use the header")
        return sources
