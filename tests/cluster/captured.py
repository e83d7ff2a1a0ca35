# SPDX-License-Identifier: Apache-2.0
"""Records an agent's responses to captured_requests.py: status, headers, fields and their types.

To regenerate a reference, start a fresh Nomad agent with raw_exec, ACLs and an `event_buffer_size`
of 1000, and run:

    python3 tests/cluster/captured.py http://127.0.0.1:4646 >tests/cluster/captured-VERSION.json
"""

import json
import re
import sys
import urllib.error
import urllib.request
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any

from captured_requests import EVENTS, LAST_EVENT_KEY, REQUESTS, Ask
from cluster import wait_until
from shapes import missing, needless_nulls, packed, shape, unpacked

Answer = tuple[int, Mapping[str, str], Any]
Send = Callable[[str, str, Any, str], Answer]
Fact = dict[str, Any]

# Longer texts are meant for people; no program matches them.
SENTENCE = 90
HEADERS = ("x-nomad-", "access-control-")


def value_at(answer: Answer, path: str) -> Any:
    """Returns a part of the response: a body path like "0.Status", a header "X-..." or "status"."""
    status, headers, found = answer
    if path == "status":
        return status
    if path.startswith("X-"):
        return headers[path]
    for part in path.split("."):
        found = found[int(part)] if isinstance(found, list) else found[part]
    return found


def value_or_missing(answer: Answer, path: str) -> Any:
    """Returns the value at the path, or "(missing)"."""
    try:
        return value_at(answer, path)
    except (LookupError, TypeError):
        return "(missing)"


def normalize(value: Any, kept: dict[str, Any]) -> Any:
    """Replaces values that differ between runs with the names under which they were saved."""
    if value == kept.get("index"):
        return "{index}"
    if isinstance(value, str):
        for name, old in kept.items():
            value = re.sub(rf"\b{re.escape(str(old))}\b", f"{{{name}}}", value)
    return value


def substitute(template: Any, kept: dict[str, Any]) -> Any:
    if isinstance(template, dict):
        return {key: substitute(item, kept) for key, item in template.items()}
    if isinstance(template, list):
        return [substitute(item, kept) for item in template]
    if isinstance(template, str):
        return re.sub(r"\{(\w+)\}", lambda m: str(kept.get(m[1], m[0])), template)
    return template


def differences(theirs: Fact, ours: Fact) -> Iterator[str]:
    """Describes each difference between Nomad's responses and ours in one line."""
    for name, value in theirs.items():
        if name == "shape":
            found = list(missing(value, ours.get(name, "no JSON")))
            if theirs["ask"] == f"GET {EVENTS}":
                found += needless_nulls(value, ours[name])
        elif name == "values":
            pairs = [(path, ours[name][path], wanted) for path, wanted in value.items()]
            found = [f" {path}: {a!r}, not {b!r}" for path, a, b in pairs if a != b]
        else:
            same = set(value) <= set(ours[name]) if name == "headers" else ours.get(name) == value
            found = [] if same else [f" {name}: {ours.get(name)!r}, not {value!r}"]
        yield from (f"{theirs['ask']}{line}" for line in found)


def send_request(send: Send, step: Ask, kept: dict[str, Any]) -> Answer:
    path, body = substitute(step.path, kept), substitute(step.body, kept)

    def try_request() -> Answer | None:
        answer = send(step.method, path, body, kept.get("secret", ""))
        done = all(value_or_missing(answer, where) == value for where, value in step.until.items())
        return answer if done else None

    return wait_until(try_request, what=f"{step.method} {step.path}: {step.until}")


def fact(step: Ask, answer: Answer, kept: dict[str, Any]) -> Fact:
    status, headers, body = answer
    found: Fact = {"ask": f"{step.method} {step.path}", "status": status}
    names = [name.lower() for name in headers]
    found["headers"] = sorted(name for name in names if name.startswith(HEADERS))
    found["type"] = headers.get("Content-Type", "").split(";")[0]
    if isinstance(body, str):
        if len(body) < SENTENCE and "\n" not in body.strip() and step.skip != "text":
            found["text"] = normalize(body, kept)
    else:
        found["shape"] = shape(body)
        if step.skip:
            del found["shape"][step.skip]
    for path in step.values:
        found.setdefault("values", {})[path] = normalize(value_or_missing(answer, path), kept)
    return found


def play(send: Send) -> Iterator[Fact]:
    kept: dict[str, Any] = {}
    for step in REQUESTS:
        answer = send_request(send, step, kept)
        for name, path in step.keep.items():
            kept[name] = value_at(answer, path)
        yield fact(step, answer, kept)


def events_by_kind(lines: Iterable[bytes]) -> dict[str, list[Any]]:
    """Reads the event stream up to the last request's event. Groups the events by their topic,
    their type and, for evaluations, their status."""
    found: dict[str, list[Any]] = {}
    for line in lines:
        for event in json.loads(line).get("Events", []):
            status = event["Payload"].get("Evaluation", {}).get("Status")
            kind = "/".join(filter(None, (event["Topic"], event["Type"], status)))
            found.setdefault(kind, []).append(event)
            if event["Key"] == LAST_EVENT_KEY:
                return found
    raise EOFError("the event stream has ended")


def sender(address: str) -> Send:
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))

    def send(method: str, path: str, body: Any, token: str) -> Answer:
        data = None if body is None else json.dumps(body).encode()
        headers = {"X-Nomad-Token": token, "Origin": address}
        request = urllib.request.Request(address + path, data, headers, method=method)
        try:
            answer = opener.open(request, timeout=60)
        except urllib.error.HTTPError as error:
            answer = error
        with answer:
            if path == EVENTS:
                return answer.status, {}, events_by_kind(answer)
            text = answer.read()
        if "/fs/logs/" in path and "plain" not in path:  # Only the first frame is compared.
            return answer.status, {}, json.JSONDecoder().raw_decode(text.decode())[0]
        if "json" in answer.headers.get("Content-Type", ""):
            return answer.status, answer.headers, json.loads(text) if text else None
        return answer.status, answer.headers, text.decode()

    return send


def load(path: str) -> list[Fact]:
    with open(path, encoding="utf-8") as text:
        stored = json.load(text)
    shapes = (
        {"shape": unpacked(f["shape"], stored["objects"])} if "shape" in f else {}
        for f in stored["answers"]
    )
    return [found | whole for found, whole in zip(stored["answers"], shapes)]


def main() -> None:
    objects: dict[str, str] = {}
    answers = []
    for found in play(sender(sys.argv[1])):
        if "shape" in found:
            found["shape"] = packed(found["shape"], objects)
        answers.append(json.dumps(found, separators=(",", ":")))
    table = [f'"{name}":{text}' for text, name in objects.items()]
    print('{"objects":{\n' + ",\n".join(table) + '\n},"answers":[\n' + ",\n".join(answers) + "\n]}")


if __name__ == "__main__":
    main()
