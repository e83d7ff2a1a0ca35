# SPDX-License-Identifier: Apache-2.0
"""The checks of the manual report each kind of mistake, and accept a correct page."""

import pytest

from gate import manual

PAGE = """# The `exec` driver

[a](#the-exec-driver) [b](README.md) [c](https://example.com) `[d](code)`

<!-- test: start -->

```sh
# A comment
```

<!-- not runnable: needs a printer -->
```sh
lp [e](file)
```

"""
TREE = {
    "docs/README.md": "[a](a.md)\n",
    "docs/a.md": PAGE,
    "docs/meson.build": "'README.md', 'a.md'",
    "tests/cluster/test_a.py": 'commands("a.md", "start")\n# commands("a.md", "stop")\n',
}


def problems(root, changes):
    files = TREE | changes
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    links = manual.broken_links(root, list(files))
    return links + manual.unlisted_pages(root) + manual.untested_commands(root)


def test_a_correct_manual_passes(tmp_path):
    assert problems(tmp_path, {}) == []


@pytest.mark.parametrize(
    "text, message",
    [
        ("![x](gone.png)", "no such file"),
        ("[x]: gone.md", "no such file"),
        ("[x](README.md#gone)", "no such heading"),
        ("[x](#a-comment)", "no such heading"),
        ("    ls", "a.md:16: use a fenced block"),
        ("```\nls\n```", "the language must be"),
        ("```sh\nls\n```", "a.md:16: the commands are neither"),
        ("```text\nnomad status\n```", "neither tested"),
        ("<!-- not runnable:  -->\n```sh\nls\n```", "neither tested"),
        ("<!-- test: stop -->\n```sh\nls\n```", "no test calls"),
    ],
)
def test_a_mistake_is_reported(tmp_path, text, message):
    (problem,) = problems(tmp_path, {"docs/a.md": f"{PAGE}{text}\n"})
    assert message in problem


def test_a_new_page_must_be_indexed_and_installed(tmp_path):
    assert problems(tmp_path, {"docs/b.md": "# B\n"}) == [
        "docs/README.md does not list b.md",
        "docs/meson.build does not list b.md",
    ]
