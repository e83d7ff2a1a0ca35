# SPDX-License-Identifier: Apache-2.0
"""Drives a real browser in a host's network. Its methods are defined in tests/ui/browser.js."""

import json
import subprocess

from cluster import ROOT


class Browser:
    def __init__(self, agent):
        self.origin = f"http://{agent.host.address}:{agent.port}"
        inside = ["nsenter", f"--net=/proc/{agent.host.leader}/ns/net"]
        self.process = subprocess.Popen(
            [*inside, "node", f"{ROOT}/tests/ui/browser.js", self.origin],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, encoding="utf-8")

    def __enter__(self):
        self.fresh()
        return self

    def __exit__(self, *_):
        self.process.communicate(timeout=120)

    def __getattr__(self, step):
        def take(*args):
            print(json.dumps([step, *args]), file=self.process.stdin, flush=True)
            answer = json.loads(self.process.stdout.readline() or '{"error": "the browser ended"}')
            assert "error" not in answer, f"{step}{args}: {answer['error']}"
            return answer.get("result")

        return take
