# SPDX-License-Identifier: Apache-2.0
"""The request bodies that bench_everyday.py times and that cluster/test_costs.py counts."""

from typing import Any

VARIABLE = {"Items": {"user": "app", "key": "k" * 32}}


def make_job(name: str, count: int, kind: str = "service", **task_fields: object) -> dict[str, Any]:
    task = {
        "Name": "main",
        "Driver": "raw_exec",
        "Config": {"command": "/bin/true" if kind == "batch" else "/bin/sleep", "args": ["3600"]},
        "Resources": {"CPU": 1, "MemoryMB": 10},
        "LogConfig": {"MaxFiles": 1, "MaxFileSizeMB": 1},
        **task_fields,
    }
    group = {"Name": "app", "Count": count, "Tasks": [task], "EphemeralDisk": {"SizeMB": 10}}
    return {"Job": {"ID": name, "Type": kind, "Datacenters": ["*"], "TaskGroups": [group]}}


def full_task_fields(name: str) -> dict[str, Any]:
    """Returns a service, an identity, and a template that reads the variable of the named job."""
    text = '{{ env "NOMAD_ALLOC_ID" }} {{ with nomadVar "nomad/jobs/%s" }}{{ .key }}{{ end }}'
    return {
        "Services": [{"Name": name, "Provider": "nomad"}],
        "Identity": {"Env": True, "File": True},
        "Templates": [{"EmbeddedTmpl": text % name, "DestPath": "local/app.conf"}],
    }
