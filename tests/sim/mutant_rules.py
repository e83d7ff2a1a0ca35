# SPDX-License-Identifier: Apache-2.0
"""The rules that mutants.py removes from the code, one at a time."""

from mutation import (
    rules_client,
    rules_instances,
    rules_raft,
    rules_server,
    rules_simulators,
    rules_tasks,
    rules_updates,
)

MUTANTS = [
    *rules_raft.MUTANTS,
    *rules_server.MUTANTS,
    *rules_updates.MUTANTS,
    *rules_instances.MUTANTS,
    *rules_client.MUTANTS,
    *rules_tasks.MUTANTS,
    *rules_simulators.MUTANTS,
]
