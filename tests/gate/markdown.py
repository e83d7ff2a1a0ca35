# SPDX-License-Identifier: Apache-2.0
"""Extracts code blocks, links and anchors from Markdown, for the gate and the cluster tests."""

import re
from collections import Counter
from dataclasses import dataclass

FENCED_BLOCK = re.compile(
    r"(?:^<!-- (?:test: (?P<test>\S+)|not runnable: (?P<reason>\S.*)) -->\n+)?"
    r"^```(?P<language>.*)\n(?P<text>(?:.*\n)*?)```$",
    re.M,
)


@dataclass(frozen=True)
class Block:
    line: int
    language: str
    text: str
    test: str | None  # The name in a preceding <!-- test: NAME -->.
    reason: str | None  # The reason in a preceding <!-- not runnable: REASON -->.


def line_at(text: str, offset: int) -> int:
    return text.count("\n", 0, offset) + 1


def code_blocks(text: str) -> list[Block]:
    return [
        Block(line_at(text, m.start("language")), m["language"], m["text"], m["test"], m["reason"])
        for m in FENCED_BLOCK.finditer(text)
    ]


def prose(text: str) -> str:
    """Replaces fenced blocks with empty lines, so that line numbers stay the same."""
    return FENCED_BLOCK.sub(lambda block: "\n" * block[0].count("\n"), text)


def link_targets(text: str) -> list[str]:
    """Returns the targets of inline links, images and reference definitions."""
    text = re.sub(r"`[^`]*`", "", prose(text))
    return re.findall(r"(?:\]\(|^\[[^\]]+\]: +)([^)\s]+)", text, re.M)


def anchors(text: str) -> set[str]:
    """Returns the anchors that GitHub generates for the headings."""
    headings = re.findall(r"^#+ (.+)", prose(text), re.M)
    slugs = Counter(re.sub(r"[^\w\- ]", "", title.lower()).replace(" ", "-") for title in headings)
    return {f"{slug}-{i}" if i else slug for slug, count in slugs.items() for i in range(count)}
