# SPDX-License-Identifier: Apache-2.0
"""The mutants and the modules that build and run them. See ../mutants.md."""
