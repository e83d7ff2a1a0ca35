#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Finds the fields that a request may carry and that no code acts on.

The field tables make every codec accept, store and print a field, so a field can look supported
although nothing uses it. This check starts at the arguments of all RPC methods and follows their
tables. Each field needs a reader, or a line with a reason in unread-fields.txt.

A reader is an access to that member of that struct, as clang sees it, other than an assignment.
Printing a field on the command line, validating it and giving it a default do not count, but
warning about it does.

Usage: tests/unread_fields.py BUILD_DIRECTORY
"""

import json
import re
import shlex
import subprocess
import sys
from collections import defaultdict
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
EXCEPTIONS = ROOT / "tests/unread-fields.txt"
# A field is the name of a struct and the name of its member.
Field = tuple[str, str]

TABLE = re.compile(r"#define S struct (\w+)\n(.*?)#undef S", re.S)
ROW = re.compile(r"\b(?:F|PART)\(\d+, ([\w.]+), (.*?)(?=\b(?:F|PART)\(\d|;)", re.S)
SUBSCHEMA = re.compile(r"[& ]([a-z]\w+_schema)\b")
ACCESS = re.compile(r"(%(\w+)) = getelementptr [a-z ]*%struct\.(\w+),")
FUNCTION = re.compile(r"^define [^@]*@(\w+)\((.*?)^}", re.S | re.M)


def product_sources() -> dict[Path, str]:
    paths = (p for top in ("src", "drivers", "fingerprint") for p in (ROOT / top).rglob("*.c"))
    return {path: path.read_text() for path in sorted(paths)}


def read_exceptions() -> set[Field]:
    """A member "*" exempts the struct and whatever only it refers to."""
    found: set[Field] = set()
    for line in EXCEPTIONS.read_text().splitlines():
        if line and not line.startswith("#"):
            struct, *members = line.split()
            found.update((struct, member) for member in members)
    return found


def accepted_fields(sources: dict[Path, str], exceptions: set[Field]) -> set[Field]:
    rows: dict[str, list[tuple[str, str]]] = defaultdict(list)
    struct_of: dict[str, str] = {}
    for text in sources.values():
        for struct, table in TABLE.findall(text):
            rows[struct] += ROW.findall(table)
            struct_of |= dict.fromkeys(re.findall(r"(?:SCHEMA|MESSAGE)\((\w+),", table), struct)
    kinds = re.findall(r"^KIND\((\w+),", (ROOT / "src/model/kinds.def").read_text(), re.M)
    pending = [struct for struct in rows if struct.endswith("_args")] + kinds
    fields: set[Field] = set()
    while pending:
        struct = pending.pop()
        if (struct, "*") in exceptions:
            fields.add((struct, "*"))
            continue
        for member, rest in rows.pop(struct, []):
            if "FF_SERVER" not in rest and "FF_LOCAL" not in rest:
                fields.add((struct, member.split(".")[0]))
                pending += [struct_of[name] for name in SUBSCHEMA.findall(rest)]
    return fields


def include_options(build: Path) -> list[str]:
    commands = json.loads((build / "compile_commands.json").read_text())
    words = {word for entry in commands for word in entry["command"].split()}
    system = sorted(word for word in words if word.startswith(("-I/", "-isystem/")))
    return [f"-I{ROOT}", f"-I{ROOT}/src", f"-I{build}", f"-I{build}/src", *system]


def reads_in(path: Path, options: list[str]) -> set[Field]:
    """LLVM names the address of a member after it, and appends a number to repeated names."""
    argv = ["clang", "-w", "-S", "-emit-llvm", "-fno-discard-value-names", "-D_GNU_SOURCE"]
    argv += [*options, "-o", "-", str(path)]
    done = subprocess.run(argv, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise RuntimeError(f"{shlex.join(argv)}\n{done.stderr}")
    only_warnings = path.parent.name == "jobspec"
    found: set[Field] = set()
    for function, body in FUNCTION.findall(done.stdout):
        if only_warnings and "warn" not in function:
            continue
        assigned = set(re.findall(r"^  store .*[ *](%\w+), align", body, re.M))
        for value, name, struct in ACCESS.findall(body):
            if value not in assigned:
                found |= {(struct, name), (struct, name.rstrip("0123456789"))}
    return found


def unread_fields(sources: dict[Path, str], fields: set[Field], build: Path) -> set[Field]:
    """Compiles the files that mention the most remaining members first, and skips the others."""
    options = include_options(build)
    mentions = {
        path: set(re.findall(r"(?:->|[\w\])]\.)(\w+)", text))
        for path, text in sources.items()
        if path.parent.name != "cli"
    }
    unread = set(fields)
    while mentions:
        wanted = {member for _, member in unread}
        count, path = max((len(names & wanted), p) for p, names in mentions.items())
        if not count:
            break
        del mentions[path]
        unread -= reads_in(path, options)
    return unread


def findings(build: Path) -> list[str]:
    sources, exceptions = product_sources(), read_exceptions()
    fields = accepted_fields(sources, exceptions)
    unread = unread_fields(sources, fields - exceptions, build.resolve())
    return [
        f"nothing acts on {member} of struct {struct}: use it, warn about it, or give the reason "
        f"in {EXCEPTIONS.name}"
        for struct, member in sorted(unread)
    ] + [
        f"{EXCEPTIONS.name}: no request carries {member} of struct {struct}"
        for struct, member in sorted(exceptions - fields)
    ]


if __name__ == "__main__":
    sys.exit("\n".join(findings(Path(sys.argv[1]))) or 0)
