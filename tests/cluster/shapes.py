# SPDX-License-Identifier: Apache-2.0
"""Computes and compares the shapes of JSON values: their field names and types."""

import functools
import json
from collections.abc import Iterator
from typing import Any

# Objects whose keys are data and not fields.
MAPS = {"Attributes", "Drivers", "Labels", "Links", "Meta", "Pids", "Tags"}


def merged(one: Any, other: Any) -> Any:
    """Returns the union of two shapes."""
    if one == "null" or one == other:
        return other
    if other == "null":
        return one
    if isinstance(one, list) and isinstance(other, list):
        return [merged(a, b) for a, b in zip(one, other)] or one or other
    if isinstance(one, dict) and isinstance(other, dict):
        return {key: merged(one.get(key, "null"), other.get(key, "null")) for key in one | other}
    return "any"


def shape(value: Any, name: str = "") -> Any:
    """Returns the non-null fields of a value with their JSON types. The items of a list or map are
    merged into one shape."""
    if isinstance(value, dict) and name not in MAPS:
        return {key: shape(item, key) for key, item in value.items() if item is not None}
    if isinstance(value, dict):
        return {"*": shape(list(value.values()))[0]} if value else {}
    if isinstance(value, list):
        return [functools.reduce(merged, map(shape, value))] if value else []
    if value is None:
        return "null"
    return {bool: "bool", str: "string"}.get(type(value), "number")


def missing(theirs: Any, ours: Any, where: str = "") -> Iterator[str]:
    """Lists the parts of the shape `theirs` that a program would not find in `ours`."""
    if isinstance(theirs, dict) and isinstance(ours, dict):
        for key, kind in theirs.items():
            if key in ours:
                yield from missing(kind, ours[key], f"{where}.{key}")
            elif key != "*":
                yield f"{where}.{key} is missing"
    elif isinstance(theirs, list) and isinstance(ours, list):
        if theirs and not ours and not where:
            yield " is empty"
        for kind, mine in zip(theirs, ours):
            yield from missing(kind, mine, f"{where}[]")
    elif theirs not in (ours, "null", "any"):
        yield f"{where} is {type_name(ours)}, not {type_name(theirs)}"


def type_name(kind: Any) -> str:
    return "object" if isinstance(kind, dict) else "list" if isinstance(kind, list) else kind


def packed(kind: Any, objects: dict[str, str]) -> Any:
    """Deduplicates a shape: each large object is stored in `objects` and replaced by its name."""
    if isinstance(kind, list):
        return [packed(item, objects) for item in kind]
    if not isinstance(kind, dict):
        return kind
    fields = {key: packed(item, objects) for key, item in sorted(kind.items())}
    text = json.dumps(fields, separators=(",", ":"))
    return objects.setdefault(text, f"#{len(objects)}") if len(text) > 50 else json.loads(text)


def unpacked(kind: Any, objects: dict[str, Any]) -> Any:
    if isinstance(kind, list):
        return [unpacked(item, objects) for item in kind]
    if isinstance(kind, str) and kind.startswith("#"):
        kind = objects[kind]
    if isinstance(kind, dict):
        return {key: unpacked(item, objects) for key, item in kind.items()}
    return kind
