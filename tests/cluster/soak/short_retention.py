#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Prints a source file with lower values for those retention limits that have no setting.

meson.build links the results into the agent of test_churn.py. With the release's limits, these
caches and logs would still be filling at the end of that test, and would hide a leak.
"""

import re
import sys
from pathlib import Path

# Each pattern must match once in its file. Its group is replaced by the value.
LIMITS = {
    "base/metric.c": {r"#define RECORD_TTL (.+)": "NSEC_SEC"},
    "client/check/checks.c": {r"THREAD_IDLE_MS = (\d+)": "100"},
    "diagnosis/records.c": {r"now - (CAUSE_RETENTION)": "NSEC_SEC"},
    "http/server.c": {r"#define SWEEP_MS (.+)": "100u"},
    "raft-io/host_open.c": {
        r"o->snapshot_entries : (\d+)": "512",
        r"o->trailing_entries : (\d+)": "640",
        r"\.segment_bytes = (h->o\.segment_bytes)": "256 << 10",
    },
    "server/keys/claims_cache.c": {r"#define UNUSED_MAX (.+)": "NSEC_SEC"},
    "server/keys/keyring.c": {r"CACHED_MAX = (\d+)": "2"},
    "state/store_keys.c": {r"DEAD_MAX = (\d+)": "8"},
}


def lower_limits(source: Path) -> str:
    text = source.read_text(encoding="utf-8")
    for pattern, value in LIMITS[str(source).rpartition("src/")[2]].items():
        matches = list(re.finditer(pattern, text))
        if len(matches) != 1:
            sys.exit(f"{source} has {len(matches)} matches of '{pattern}'; update {__file__}")
        text = text[: matches[0].start(1)] + value + text[matches[0].end(1) :]
    return text


if __name__ == "__main__":
    sys.stdout.buffer.write(lower_limits(Path(sys.argv[1])).encode())
