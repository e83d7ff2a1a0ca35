# SPDX-License-Identifier: Apache-2.0
"""Reads the state and the logs of the CSI test plugin, and sets its faults.

tests/csi-plugin/README.md describes the files.
"""

import json
import tempfile
from pathlib import Path
from urllib.parse import quote_plus

from csi_plugin_build import cached_path


def plugin_binary():
    """Returns the path of the static binary that tests/run has built."""
    path = cached_path()
    if not path.exists():
        raise FileNotFoundError(f"{path} is missing; run python3 tests/cluster/csi_plugin_build.py")
    return str(path)


class Storage:
    """Represents the directory that the plugin's instances get as -root."""

    def __init__(self, root):
        self.root = Path(root)
        (self.root / "faults").mkdir(parents=True, exist_ok=True)

    def calls(self, method=None):
        """Returns the finished calls, in the order in which they ended."""
        calls = [line for line in self._read_log("calls") if "event" not in line]
        return [call for call in calls if method in (None, call["method"])]

    def events(self, kind):
        """Returns the events of one kind: "start", "signal", "hold" or "crash"."""
        return [line for line in self._read_log("calls") if line.get("event") == kind]

    def violations(self):
        """Returns the calls that broke a rule, each with the reason as its "message"."""
        return self._read_log("violations")

    def fail(self, method, node=None, **fault):
        """Sets a fault. Calls that the previous fault of this method and node held continue."""
        with tempfile.NamedTemporaryFile("w", dir=self.root / "faults", delete=False) as file:
            json.dump(fault, file)
        Path(file.name).replace(self._fault_path(method, node))

    def heal(self, method, node=None):
        self._fault_path(method, node).unlink(missing_ok=True)

    def data_dir(self, external_id):
        return self.root / "volumes" / quote_plus(external_id).replace(".", "%2E") / "data"

    def attachments(self, external_id):
        """Returns the sorted IDs of the nodes to which the volume is attached."""
        return sorted(self._read_state(external_id).get("attachments") or {})

    def mounts(self, external_id):
        """Returns dicts with node, kind ("stage" or "publish"), path, mode, block and readonly."""
        return self._read_state(external_id).get("mounts") or []

    def _fault_path(self, method, node):
        return self.root / "faults" / (f"{method}@{node}" if node else method)

    def _read_state(self, external_id):
        try:
            return json.loads(self.data_dir(external_id).with_name("state.json").read_bytes())
        except FileNotFoundError:
            return {}

    def _read_log(self, name):
        path = self.root / name
        # A line without its newline is still being written.
        lines = path.read_bytes().split(b"\n")[:-1] if path.exists() else []
        return [json.loads(line) for line in lines]
