# SPDX-License-Identifier: Apache-2.0
"""Tests that our API responses match Nomad's for Terraform's provider, python-nomad and scripts.

captured_requests.py holds the requests, and captured.json the responses of Nomad 2.0.5.
"""

import os
import re

import pytest
from captured import Fact, differences, load, play
from conftest import need_binary
from jobs import start_agent

# Fields that are missing on purpose.
FIELDS = {
    "of features that are missing: always empty": "ConsulNamespace VaultNamespace NomadTokenID"
    " VolumeEvalID VolumeEvalIndex NextToken SecretsMB"
    " PrecisionGauges",
    "no workload identity is signed": "Identity SigningKeyID IdentitySigningKeyID",
    "settings that are missing": "EnableRedundancyZones"
    " DisableUpgradeMigration EnableCustomUpgrades CgroupParent",
    "for Nomad's own servers and clients": "Hash LastAllocUpdateIndex LastMissedHeartbeatIndex"
    " Servers PlanAnnotations",
    "not told apart from other changes": "Disconnect Reconnect RescheduleLater RescheduleNow",
    "AllocatedResources and NodeResources have it": "SharedResources Cores MemoryMaxMB Processors"
    " TaskLifecycles",
    "Job has it": "Metrics.NodePool",
    "a cgroup is measured as a whole": "Pids",
    "CPUTicksConsumed has the sum": "TotalTicks",
    "how Go programs, Serf and Nomad's Raft are made": "arch max_procs goroutines cpu_count serf"
    " last_contact logstore_backend latest_configuration latest_configuration_index"
    " snapshot_version_min snapshot_version_max protocol_version_min protocol_version_max"
    " member.ProtocolMin member.ProtocolMax member.ProtocolCur"
    " member.DelegateMin member.DelegateMax member.DelegateCur",
}
# Other intentional differences, as regular expressions for the output of differences().
ANSWERS = {
    "a mistake of the caller is none of the server": [r" status: 40[04], not 500$"],
    "an error has its text": [r"^GET /v1/nope type: "],
    "a file that is not there is an error": [r"\?path=/alloc/nope status: 404"],
    "an error has no index": [r"^GET /v1/job/nope/versions headers: \[\]"],
}


def is_intentional() -> list[str]:
    fields = [name for names in FIELDS.values() for name in names.split()]
    return [rf"\.{re.escape(name)} is missing$" for name in fields] + sum(ANSWERS.values(), [])


@pytest.fixture(scope="module")
def theirs() -> list[Fact]:
    return load(f"{os.path.dirname(__file__)}/captured.json")


def test_our_responses_match_nomads(host, theirs):
    need_binary()
    ours = play(start_agent(host).host.http)
    found = [line for pair in zip(theirs, ours, strict=True) for line in differences(*pair)]
    known = is_intentional()
    wrong = [line for line in found if not any(re.search(one, line) for one in known)]
    stale = [one for one in known if not any(re.search(one, line) for line in found)]
    assert not wrong, "\n".join(wrong)
    assert not stale, "these do not differ: " + " ".join(stale)


def test_a_missing_or_changed_field_is_a_difference(theirs):
    """Tests the comparison itself, which needs no agent."""
    job = next(fact for fact in theirs if "TaskGroups.0.Count" in fact.get("values", {}))
    group = job["shape"]["TaskGroups"][0]
    other = {key: kind for key, kind in group.items() if key != "Name"} | {"Count": "string"}
    changed = job | {"shape": job["shape"] | {"TaskGroups": [other]}, "status": 500}
    assert not list(differences(job, job))
    assert [line.removeprefix(job["ask"]) for line in differences(job, changed)] == [
        " status: 500, not 200",
        ".TaskGroups[].Count is string, not number",
        ".TaskGroups[].Name is missing",
    ]
