# SPDX-License-Identifier: Apache-2.0
"""Computes and compares the shapes of JSON values: their field names and types."""

import functools
import json
from collections.abc import Iterator
from typing import Any

# Objects whose keys are data and not fields.
MAPS = {"Attributes", "ClassEligibility", "Drivers", "Labels", "Links", "Meta", "Pids", "Tags"}
# This mark follows the type of a value other than "", 0 and false.
FILLED = "+"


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
    return type_name(one) + FILLED if type_name(one) == type_name(other) else "any"


def shape(value: Any, name: str = "") -> Any:
    """Returns the fields of a value with their JSON types, and marks those that are not empty. The
    items of a list or map are merged into one shape."""
    if isinstance(value, dict) and name not in MAPS:
        return {key: shape(item, key) for key, item in value.items()}
    if isinstance(value, dict):
        return {"*": shape(list(value.values()))[0]} if value else {}
    if isinstance(value, list):
        return [functools.reduce(merged, map(shape, value))] if value else []
    if value is None:
        return "null"
    return {bool: "bool", str: "string"}.get(type(value), "number") + (FILLED if value else "")


def is_filled(kind: Any) -> bool:
    """Returns whether a value of this shape holds anything but null, "", 0 and false."""
    if isinstance(kind, str):
        return kind.endswith(FILLED)
    return any(map(is_filled, kind.values() if isinstance(kind, dict) else kind))


def missing(theirs: Any, ours: Any, where: str = "") -> Iterator[str]:
    """Lists the parts of the shape `theirs` that a program would not find in `ours`, or would find
    empty."""
    if isinstance(theirs, dict) and isinstance(ours, dict):
        for key, kind in theirs.items():
            if key in ours:
                yield from missing(kind, ours[key], f"{where}.{key}")
            elif key != "*":
                yield f"{where}.{key} is missing"
            elif is_filled(kind):
                yield f"{where} is empty"
    elif isinstance(theirs, list) and isinstance(ours, list):
        if theirs and not ours and (is_filled(theirs) or not where):
            yield f"{where} is empty"
        for kind, mine in zip(theirs, ours):
            yield from missing(kind, mine, f"{where}[]")
    elif type_name(theirs) not in (type_name(ours), "null", "any"):
        yield f"{where} is {type_name(ours)}, not {type_name(theirs)}"
    elif is_filled(theirs) and not is_filled(ours):
        yield f"{where} is empty"


def needless_nulls(theirs: Any, ours: Any, where: str = "") -> Iterator[str]:
    """Lists the fields that `theirs` omits and `ours` has as null. A program that tests for the
    key would use the null."""
    if isinstance(theirs, dict) and isinstance(ours, dict):
        for key, kind in ours.items():
            if key in theirs:
                yield from needless_nulls(theirs[key], kind, f"{where}.{key}")
            elif kind == "null":
                yield f"{where}.{key} is null, not omitted"
    elif isinstance(theirs, list) and isinstance(ours, list):
        for kind, mine in zip(theirs, ours):
            yield from needless_nulls(kind, mine, f"{where}[]")


def type_name(kind: Any) -> str:
    if isinstance(kind, str):
        return kind.removesuffix(FILLED)
    return "object" if isinstance(kind, dict) else "list"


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
