# SPDX-License-Identifier: Apache-2.0
"""Checks the links, the index and the code blocks of the manual. tests/README.md has the rules."""

import ast
import re
from collections.abc import Iterator
from pathlib import Path

from gate import markdown

LANGUAGES = {"c", "groovy", "hcl", "json", "nft", "nginx", "sh", "text", "yaml"}
# This matches a command in a block that is labelled as something else.
COMMAND = re.compile(r"^ *(\$|apt|curl|journalctl|nomad|sudo|systemctl|vault) [a-z-]", re.M)
INDENTED_BLOCK = re.compile(r"(?<=\n\n)(?: {4}|\t| +```).*\n(?:[ \t].*\n)*")
DIAGRAM = re.compile("[─│]")


def read(path: Path) -> str:
    return path.read_text(encoding="utf-8")


def pages(root: Path) -> dict[str, str]:
    """Returns the text of each page by its path below docs/."""
    docs = root / "docs"
    return {str(path.relative_to(docs)): read(path) for path in sorted(docs.rglob("*.md"))}


def broken_links(root: Path, files: list[str]) -> list[str]:
    problems = []
    for name in (name for name in files if name.endswith(".md")):
        for link in markdown.link_targets(read(root / name)):
            if re.match(r"\w+:", link):
                continue
            path, _, anchor = link.partition("#")
            target = (root / name).parent / path if path else root / name
            if not target.exists():
                problems.append(f"{name}: {link}: no such file")
            elif anchor and target.suffix == ".md" and anchor not in markdown.anchors(read(target)):
                problems.append(f"{name}: {link}: no such heading")
    return problems


def unlisted_pages(root: Path) -> list[str]:
    texts = pages(root)
    listed = {
        "README.md": {"README.md", *markdown.link_targets(texts["README.md"])},
        "meson.build": set(re.findall(r"'(\S+\.md)'", read(root / "docs/meson.build"))),
    }
    return [
        f"docs/{where} does not list {page}"
        for where, names in listed.items()
        for page in texts
        if page not in names
    ]


def blocks_read_by_tests(root: Path) -> Iterator[tuple[str, str]]:
    """Yields (page, name) for each call of the form commands("PAGE", "NAME", ...)."""
    for path in [*root.glob("tests/cluster/test_*.py"), *root.glob("tests/portability/test_*.py")]:
        for node in ast.walk(ast.parse(read(path))):
            if isinstance(node, ast.Call) and ast.unparse(node.func) == "commands":
                words = [str(arg.value) for arg in node.args if isinstance(arg, ast.Constant)]
                yield from ((words[0], name) for name in words[1:])


def untested_commands(root: Path) -> list[str]:
    tested = set(blocks_read_by_tests(root))
    problems = []
    for page, text in pages(root).items():
        prose = markdown.prose(text)
        for found in INDENTED_BLOCK.finditer(prose):
            if not DIAGRAM.search(found[0]):
                line = markdown.line_at(prose, found.start())
                problems.append(f"docs/{page}:{line}: use a fenced block without indentation")
        for block in markdown.code_blocks(text):
            where = f"docs/{page}:{block.line}"
            has_commands = block.language == "sh" or COMMAND.search(block.text)
            if block.language not in LANGUAGES:
                problems.append(f"{where}: the language must be one of {sorted(LANGUAGES)}")
            elif block.test and (page, block.test) not in tested:
                problems.append(f'{where}: no test calls commands("{page}", "{block.test}")')
            elif has_commands and not block.test and not block.reason:
                problems.append(f"{where}: the commands are neither tested nor marked not runnable")
    return problems
