# SPDX-License-Identifier: Apache-2.0
"""Large and deeply nested inputs for the fuzzers, generated to keep the repository small."""

from collections.abc import Callable, Sequence
from pathlib import Path

DEEP = 20000
MANY = 20000


def nested(opening: str, middle: str, closing: str, depth: int = DEEP) -> str:
    return opening * depth + middle + closing * depth


def numbered(item: str, count: int = MANY) -> str:
    return "".join(item.replace("#", str(i * 7919 % count)) for i in range(count))


def hcl() -> list[str]:
    pairs = [("(", ")"), ("[", "]"), ("{a=", "}"), ("f(", ")"), ('"${', '}"'), ("1?", ":2")]
    pairs += [("1+", ""), ("!", ""), ("[for v in ", ":v]")]
    return [
        *(f"x = {nested(opening, '1', closing)}\n" for opening, closing in pairs),
        "x = v" + ".a" * DEEP,
        f'x = "{nested("%{if true}", "", "%{endif}")}"',
        f'x = jsondecode("{nested("[", "", "]")}")',
        f'x = yamldecode("{nested("[", "", "]")}")',
        nested("a {\n", "", "}\n"),
        nested('{"a":', "1", "}"),
        numbered("a# = 1\n"),
        numbered("b# {}\n"),
    ]


def template() -> list[str]:
    openings = ['{{block "a" 1}}', "{{if 1}}", "{{with 1}}", "{{range 1}}"]
    return [
        *(nested(opening, "", "{{end}}") for opening in openings),
        "{{if 0}}" + "{{else if 0}}" * DEEP + "{{end}}",
        "{{" + nested("(", "1", ")") + "}}",
        "{{1" + "|print" * DEEP + "}}",
        "{{" + ".A" * DEEP + "}}",
        numbered("{{$v# := 1}}") + numbered("{{$v#}}"),
        numbered('{{define "d#"}}x{{end}}{{template "d#"}}'),
        numbered('{{key "k#"}}'),
    ]


def filters() -> list[str]:
    return [
        nested("(", "ID == a", ")"),
        nested("not ", "ID == a", "", 10000),
        nested("all Datacenters as a {", 'ID != ""', "}", 60),
        numbered("ID == a# or ", 4000) + "ID == b",
        f"ID matches `{nested('(', 'a', ')*')}`",
    ]


def json() -> list[str]:
    task = '{"TaskGroups":[{"Tasks":[%s]}]}'
    return [
        task % ('{"Config":' + nested('{"a":', "1", "}") + "}"),
        task % ('{"Config":{"a":' + nested("[", "", "]", 2000) + "}}"),
        task % ("{}," * 10 * MANY + "{}"),
        '{"Meta":{' + numbered('"k#":"v",') + '"z":""}}',
    ]


def msgpack() -> list[bytes]:
    tasks = b"\x81\xaaTaskGroups\x91\x81\xa5Tasks"
    return [
        b"\x91" * DEEP + b"\x01",
        tasks + b"\x91\x81\xa6Config" + b"\x81\xa1a" * DEEP + b"\x01",
        tasks + b"\xdd" + (10 * MANY).to_bytes(4, "big") + b"\x80" * 10 * MANY,
    ]


GENERATORS: dict[str, Callable[[], Sequence[str | bytes]]] = {
    "calendar": lambda: ["0-59," * MANY + "0 * * * *"],
    "env_file": lambda: [numbered("K#=v\n", 5 * MANY), 'K="' + "\\u00e9" * MANY + '"'],
    "filter": filters,
    "hcl": hcl,
    "json": json,
    "msgpack": msgpack,
    "template": template,
}


def write_large_seeds(name: str, directory: Path) -> list[Path]:
    """Writes the seeds of a fuzzer, if it has any, and returns their paths."""
    paths = []
    for number, seed in enumerate(GENERATORS[name]() if name in GENERATORS else []):
        paths.append(directory / f"{name}-{number}")
        paths[-1].write_bytes(seed.encode() if isinstance(seed, str) else seed)
    return paths
