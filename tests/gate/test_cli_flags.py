# SPDX-License-Identifier: Apache-2.0
"""Checks that the code of every command reads each flag that the command declares.

The check works on the text of src/cli. A flag counts as read if its name is a string literal in
a function or table that can be reached from the command, other than a table of declarations.
"""

import re
from pathlib import Path

CLI = Path(__file__).resolve().parents[2] / "src/cli"
COMMENT_OR_LITERAL = re.compile(r"""/\*.*?\*/|("(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*')""", re.S)
# clang-format starts every top-level definition in the first column.
DEFINITION = re.compile(r"^(?=[A-Za-z#])", re.M)
NAME = re.compile(r"#define (\w+)|(\w+)(?:\[\w*\])* =|(\w+)\((?!\*)")
# The dispatcher reads flags of the kind FLAG_TEMPLATE for all commands.
DECLARATION = re.compile(r'"([\w-]+)",[\s\\]*FLAG_(?:BOOL|TEXT|LIST)\b')
COMMAND_TABLE = re.compile(r"const struct cli_command \w+\[\] =")
COMMAND_ROW = re.compile(r'^    \{"([^"]+)",(.*?)\},$', re.M | re.S)
# Commands accept this flag even if they always print everything.
ALWAYS_FULFILLED = {"verbose"}


def index_definitions(sources):
    """Maps (file, name) to (file, text). The file in the key is None for a shared definition."""
    index = {}
    for file, source in sources.items():
        for text in DEFINITION.split(COMMENT_OR_LITERAL.sub(lambda m: m[1] or "", source)):
            name = NAME.search(text)
            if name and ("{" in text or text.startswith("#define")):
                is_local = file.endswith(".c") and text.startswith(("static", "#"))
                index[file if is_local else None, name[name.lastindex]] = (file, text)
    return index


def reachable_texts(index, start):
    seen, pending = {start}, [start]
    while pending:
        file, text = pending.pop()
        for word in set(re.findall(r"\w+", COMMENT_OR_LITERAL.sub("", text))):
            found = index.get((file, word)) or index.get((None, word))
            if found and found not in seen:
                seen.add(found)
                pending.append(found)
    return [text for _, text in seen]


def pop_commands(index):
    """Removes the command tables from the index, and maps each command to (file, row)."""
    tables = [index.pop(key) for key in list(index) if COMMAND_TABLE.match(index[key][1])]
    rows = {name: (file, row) for file, text in tables for name, row in COMMAND_ROW.findall(text)}
    assert len(rows) == sum(text.count(".example =") for _, text in tables) > 0
    return rows


def unread_flags(sources):
    index = index_definitions(sources)
    index.pop((None, "global_flags"), None)  # The dispatcher reads these.
    unread = []
    for name, definition in pop_commands(index).items():
        text = "".join(reachable_texts(index, definition))
        code = DECLARATION.sub("", text)
        flags = set(DECLARATION.findall(text)) - ALWAYS_FULFILLED
        unread += [f"{name}: -{flag}" for flag in flags if f'"{flag}"' not in code]
    return sorted(unread)


def test_every_declared_flag_is_read():
    sources = {path.name: path.read_text(encoding="utf-8") for path in CLI.glob("*.[ch]")}
    assert sources
    assert unread_flags(sources) == []


def test_a_flag_that_only_another_command_reads_is_found():
    source = """
static int run_a(struct cli *c) { return flag_on(c, "stale"); }
static int run_b(struct cli *c) { return 0; /* "stale" */ }
static const struct flag_def flags[] = {{"stale", FLAG_BOOL, NULL, ""}, {NULL}};
const struct cli_command commands[] = {
    {"a", flags, run_a, .example = "nomad a"},
    {"b", flags, run_b, .example = "nomad b"},
};
"""
    assert unread_flags({"verbs.c": source}) == ["b: -stale"]
