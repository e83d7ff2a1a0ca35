# SPDX-License-Identifier: Apache-2.0
"""The parts of tests/run. tests/runner.py reads the command line and calls them."""
