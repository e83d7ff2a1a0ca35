# SPDX-License-Identifier: Apache-2.0
"""Drives a real browser in a host's network. Its methods are defined in tests/ui/browser.js."""

import json
import os
import subprocess

from cluster import ROOT, wait_until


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

    def wait_for(self, selector):
        """Waits until an element matches the CSS selector."""
        wait_until(lambda: self.count(selector), what=selector)

    def count(self, selector):
        return self.evaluate(f"document.querySelectorAll({json.dumps(selector)}).length")

    def confirm(self, button, fields=None):
        """Presses a button, fills in its dialog, and confirms it."""
        self.press(button)
        self.wait_for("dialog[open]")
        for label, text in (fields or {}).items():
            self.fill(label, text)
        self.press(button)
        self.wait_for("body:not(:has(dialog))")

    def check(self, label):
        """Toggles a checkbox."""
        self.value(label)
        self.evaluate(f"""[...document.querySelectorAll("fieldset label")]
                          .find((e) => e.textContent.startsWith({json.dumps(label)})).click()""")

    def editor(self, call):
        """Calls a method of the page's code editor, such as "getValue()"."""
        self.wait_for(".CodeMirror")
        return self.evaluate(f"document.querySelector('.CodeMirror').CodeMirror.{call}")

    def edit(self, text):
        self.editor(f"setValue({json.dumps(text)})")

    def check_layout(self, name):
        """Checks accessibility and layout at desktop and phone sizes."""
        assert self.count("main .primary") <= 1, name
        for width, scheme in ((1200, "light"), (400, "dark")):
            self.screen(width, scheme)
            if "NOMAD_PICTURES" in os.environ:
                self.picture(f"{os.environ['NOMAD_PICTURES']}/{width}-{name}.png")
            assert self.barriers() == [], name
            assert self.evaluate("document.documentElement.scrollWidth") <= width, name
            edges = self.evaluate("""[...document.querySelectorAll("header nav, h1")]
                                     .map((e) => e.getBoundingClientRect().left)""")
            assert len(set(edges)) == 1, name

    def __getattr__(self, step):
        def take(*args):
            print(json.dumps([step, *args]), file=self.process.stdin, flush=True)
            answer = json.loads(self.process.stdout.readline() or '{"error": "the browser ended"}')
            assert "error" not in answer, f"{step}{args}: {answer['error']}"
            return answer.get("result")

        return take
