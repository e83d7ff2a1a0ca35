# SPDX-License-Identifier: Apache-2.0
"""Runs child processes in a fixed environment, with a limit that only catches hangs."""

import contextlib
import os
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
CPUS = len(os.sched_getaffinity(0))
PYTHON = sys.executable
# Without SUDO_UID, git refuses a checkout that belongs to the user who called sudo.
INHERITED = "http_proxy https_proxy no_proxy XDG_CACHE_HOME TERM CC_WRAPPER SUDO_UID".split()
# tests/toolchains links the caller's Go and Node.js here.
TOOLS = ROOT / "build-tools/bin"
ENVIRONMENT = {
    "PATH": f"{TOOLS}:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
    "HOME": os.environ.get("HOME", "/root"),
    "LANG": "C.UTF-8",
    "PYTHONDONTWRITEBYTECODE": "1",
    "PYTHONHASHSEED": "0",
    "ASAN_OPTIONS": "detect_leaks=1:abort_on_error=0",
    "UBSAN_OPTIONS": "print_stacktrace=1:halt_on_error=1",
} | {name: os.environ[name] for name in INHERITED if name in os.environ}
# A child that was asked to stop gets this many seconds to remove its hosts.
GRACE = 60

_running: set[int] = set()
_interrupted = threading.Event()


@dataclass(frozen=True)
class Finished:
    code: int | None  # None if the process was stopped at its time limit.
    output: str
    seconds: float

    @property
    def ok(self) -> bool:
        return self.code == 0

    @property
    def status(self) -> str:
        if self.code is None:
            return f"did not end in {self.seconds:.0f} s"
        return f"killed by signal {-self.code}" if self.code < 0 else f"exit code {self.code}"

    def tail(self, lines: int = 60) -> str:
        return "\n".join(self.output.splitlines()[-lines:])


def _signal_group(pid: int, number: int) -> None:
    with contextlib.suppress(ProcessLookupError, PermissionError):
        os.killpg(pid, number)


def _stop(child: "subprocess.Popen[str]") -> str:
    """Ends the child's process group and returns the child's output."""
    for number in (signal.SIGTERM, signal.SIGKILL):
        _signal_group(child.pid, number)
        with contextlib.suppress(subprocess.TimeoutExpired):
            return child.communicate(timeout=GRACE)[0] or ""
    return ""


def run(
    argv: Sequence[str | Path],
    timeout: float | None = None,
    env: Mapping[str, str] | None = None,
    cwd: Path = ROOT,
    capture: bool = True,
) -> Finished:
    """Runs a program to its end. A program that does not exist has exit code 127."""
    if _interrupted.is_set():
        raise KeyboardInterrupt
    began = time.monotonic()
    try:
        child = subprocess.Popen(
            argv,
            cwd=cwd,
            env={**ENVIRONMENT, **(env or {})},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE if capture else None,
            stderr=subprocess.STDOUT if capture else None,
            text=True,
            errors="replace",
            start_new_session=True,
        )
    except FileNotFoundError as error:
        return Finished(127, str(error), 0)
    _running.add(child.pid)
    try:
        output = child.communicate(timeout=timeout)[0] or ""
        if _interrupted.is_set():
            raise KeyboardInterrupt
        return Finished(child.returncode, output, time.monotonic() - began)
    except subprocess.TimeoutExpired:
        return Finished(None, _stop(child), time.monotonic() - began)
    except KeyboardInterrupt:
        if child.returncode is None:
            _stop(child)
        raise
    finally:
        _running.discard(child.pid)


def _signal_all(number: int) -> None:
    for pid in list(_running):
        _signal_group(pid, number)


def interrupt_all() -> None:
    """Stops every child, by force after GRACE, and keeps other threads from starting more."""
    _interrupted.set()
    _signal_all(signal.SIGTERM)
    killer = threading.Timer(GRACE, _signal_all, [signal.SIGKILL])
    killer.daemon = True
    killer.start()


def as_root(argv: Sequence[str | Path], env: Mapping[str, str]) -> list[str | Path]:
    """Returns a command that runs argv as root with these variables, through sudo if necessary."""
    variables = [f"{name}={value}" for name, value in {**ENVIRONMENT, **env}.items()]
    return list(argv) if os.geteuid() == 0 else ["sudo", "-n", "env", *variables, *argv]
