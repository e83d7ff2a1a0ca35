# SPDX-License-Identifier: Apache-2.0
"""Finds the files that have changed, and the build outputs that depend on them."""

import collections
import os
import re
from collections.abc import Collection
from pathlib import Path

from gate.process import ROOT, run


def git(*arguments: str) -> list[str] | None:
    """Returns the lines of git's output, or None if it fails."""
    done = run(["git", "-c", "core.quotePath=false", *arguments])
    return done.output.splitlines() if done.ok else None


def untracked_files() -> list[str]:
    return git("ls-files", "--others", "--exclude-standard") or []


def changed_since(commit: str) -> list[str] | None:
    """Compares the working tree with a commit. Returns None if this clone lacks the commit."""
    changed = git("diff", "--name-only", "--no-renames", f"{commit}^{{commit}}", "--")
    return None if changed is None else sorted({*changed, *untracked_files()})


class Graph:
    """The dependencies of a finished build. All paths are relative to the checkout."""

    def __init__(self, users: dict[str, set[str]]) -> None:
        self.users = users

    @classmethod
    def parse(cls, build: str, manifest: str, header_log: str) -> "Graph":
        """Reads build.ninja and the output of `ninja -t deps`."""

        def path(name: str) -> str:
            return os.path.normpath(os.path.join(build, name)).removeprefix(f"{ROOT}/")

        users: dict[str, set[str]] = collections.defaultdict(set)
        for outputs, inputs in re.findall(r"^build (.*?): \S+(.*)", manifest, re.M):
            # The inputs after || only order the steps.
            for source in inputs.partition("||")[0].split():
                users[path(source)].update(map(path, outputs.split()))
        for output, headers in re.findall(r"^(\S+): #deps.*\n((?: +.*\n)*)", header_log, re.M):
            for header in headers.split():
                if not header.startswith("/usr/"):
                    users[path(header)].add(path(output))
        return cls(users)

    @classmethod
    def load(cls, build: Path) -> "Graph":
        manifest = (build / "build.ninja").read_text(encoding="utf-8")
        return cls.parse(build.name, manifest, run(["ninja", "-C", build, "-t", "deps"]).output)

    def affected_by(self, files: Collection[str]) -> set[str]:
        """Returns the files and everything that is made from them."""
        found, pending = set(files), list(files)
        while pending:
            new = self.users.get(pending.pop(), set()) - found
            found |= new
            pending += new
        return found

    def sources_using(self, files: Collection[str]) -> set[str]:
        """Returns the C files that are among the files or include one of them."""
        objects = {user for file in files for user in self.users.get(file, ())}
        compiled = {file for file, users in self.users.items() if users & objects}
        return {file for file in {*compiled, *files} if file.endswith(".c")}
