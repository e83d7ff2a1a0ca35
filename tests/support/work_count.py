# SPDX-License-Identifier: Apache-2.0
"""Reports the work of a pytest process to the runner, which compares it with tests/budget.txt."""

import os


def count_work(name: str) -> None:
    if path := os.environ.get("WORK_COUNT_FILE"):
        with open(path, "a", encoding="utf-8") as file:
            file.write(f"{name}\n")
