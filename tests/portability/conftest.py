# SPDX-License-Identifier: Apache-2.0
"""These tests belong to the soak run, and use the hosts of tests/cluster."""

import runpy
from pathlib import Path

shared = runpy.run_path(str(Path(__file__).parents[1] / "cluster/conftest.py"))
globals().update({name: value for name, value in shared.items() if not name.startswith("__")})
