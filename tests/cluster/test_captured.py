# SPDX-License-Identifier: Apache-2.0
"""Tests that our API responses match Nomad's for Terraform's provider, python-nomad and scripts.

captured_requests.py holds the requests. captured-1.11.3.json has Nomad's responses to all of them,
and records which values are empty. captured-2.0.5.json has only the fields and types for BASICS.
"""

import os
import re

import pytest
from captured import Fact, differences, load, play, sender
from captured_requests import BASICS, BOOTSTRAP
from cluster import Agent, Namespace
from conftest import need_binary
from jobs import CONFIG
from shapes import missing, needless_nulls, shape

# Fields that are missing on purpose.
FIELDS = {
    "of features that are missing: always empty": "ConsulNamespace NomadTokenID Connect"
    " VolumeEvalID VolumeEvalIndex NextToken SecretsMB"
    " PrecisionGauges ConsulConfiguration VaultConfiguration SchedulerConfiguration",
    "Nomad keeps them only for old programs: always empty": "LogConfig.Enabled Scores ExtraKeysHCL",
    "no workload identity is signed": "SigningKeyID IdentitySigningKeyID",
    "settings that are missing": "EnableRedundancyZones"
    " DisableUpgradeMigration EnableCustomUpgrades CgroupParent",
    "for Nomad's own servers and clients": "Hash LastAllocUpdateIndex LastMissedHeartbeatIndex"
    " SignedIdentity",
    "not told apart from other changes": "Disconnect Reconnect RescheduleLater RescheduleNow",
    "AllocatedResources and NodeResources have it": "Processors Resources.Devices"
    " SharedResources.Devices TaskResources.t.Devices NUMA",
    "Job has it": "Metrics.NodePool FailedTGAllocs.g.NodePool",
    "the allocations name those that they preempt": "PlanAnnotations.PreemptedAllocs",
    "the event has the Rules": "ACLPolicy.RulesJSON",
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
    "pages of other sites get no access unless it is configured": [
        r"^\w+ /v1/(client/|vars?\b).* not \['access-control-allow-credentials'"
    ],
    "a cgroup is measured as a whole": [r"\.Pids is null, not object$"],
    "the key's real index is reported": [r"/keyring/rotate Key.CreateIndex: "],
    "a stopped job is not the result of its last deployment": [
        r"^GET /v1/evaluation/\{stop\}.DeploymentID is empty$"
    ],
    "for Nomad's own servers and clients": [
        r"\.Hash is null, not string$",
        r"/evaluate\.(LeaderRPCAddr|NumNodes|SchedulingEligibility|Servers) is ",
        r"/scale\.KnownLeader is empty$",
    ],
    "the defaults of a job are not spelled out": [
        r"Tasks\[\]\.Identity is null, not object$",
        r"TaskGroups\[\]\.Constraints is null, not list$",
        r"Services\[\]\.(Cluster|OnUpdate) is empty$",
        r"/huge/plan\.Diff\..*Objects is null, not list$",
    ],
    "empty in Nomad too, but not null": [
        r"\.TaskLifecycles is null, not object$",
        r"\.ACLToken\.Roles is null, not list$",
        r"\.Job\.Payload is null, not string$",
    ],
    "the default configuration is not stored": [
        r"/configuration.*\.(Create|Modify)Index is empty$"
    ],
    "system jobs do not preempt by default": [r"\.SystemSchedulerEnabled is empty$"],
    "placements are not timed, because the scheduler is deterministic": [
        r"\.AllocationTime is empty$"
    ],
    "Nomad advises a shutdown_delay for every service": [r"^PUT /v1/jobs\.Warnings is empty$"],
    "an unchanged job has no updates": [
        r"/good/plan\..*(InPlaceUpdate is empty|in-place update is missing)$"
    ],
    "the end of a drain creates no evaluation here": [r"/drain\.EvalCreateIndex is empty$"],
    "Nomad 1.11 lacks these fields of a job": [
        r"\.(Job\.Migrate|Job\.Reschedule|CheckRestart|MaxRunDuration) is null, not omitted$"
    ],
    "one log entry holds a plan and its finished evaluation": [
        r"\.Evaluation/PlanResult/pending is missing$"
    ],
    "the evaluations of deployments have the type DeploymentStatusUpdate": [
        r"\.Evaluation/AllocationUpdateDesiredStatus/pending is missing$"
    ],
    "a client's report does not change its node": [r"\.Node/AllocationUpdated is missing$"],
}
# Differences that depend on timing, and may therefore be absent.
VARYING = {
    "measurements may be zero": [
        r"^GET /v1/(\S*stats|metrics|agent/self|\S*/health)\b.* is empty$"
    ],
    "the deployment may not have ended yet": [
        r"\.Stable is empty$",
        r"^GET /v1/(?!deployment/|event/).*\.DeploymentStatus\b.* is (empty|null, not \w+)$",
    ],
    "another entry may be the one that changes the job's status": [
        r"\.Job/(EvaluationUpdated|AllocationUpdated|PlanResult)\b"
    ],
}
ACLS = "acl {\n  enabled = true\n}\nserver {\n  event_buffer_size = 1000\n}\n"


def is_intentional() -> list[str]:
    fields = [name for names in FIELDS.values() for name in names.split()]
    return [rf"\.{re.escape(name)} is missing$" for name in fields] + sum(ANSWERS.values(), [])


def reference(version: str) -> list[Fact]:
    return load(f"{os.path.dirname(__file__)}/captured-{version}.json")


@pytest.fixture(scope="module")
def theirs() -> list[Fact]:
    return reference("1.11.3")


def test_our_responses_match_nomads(host, theirs):
    need_binary()
    agent = Agent(host, args=[], config=CONFIG + ACLS).start()
    agent.wait_leader()
    with Namespace(host.leader):
        ours = list(play(sender(f"http://{host.address}:{agent.port}")))
    basics = ours[len(BOOTSTRAP) :][: len(BASICS)]
    pairs = [*zip(theirs, ours, strict=True), *zip(reference("2.0.5"), basics, strict=True)]
    found = [line for pair in pairs for line in differences(*pair)]
    known = is_intentional()
    accepted = known + sum(VARYING.values(), [])
    wrong = [line for line in found if not any(re.search(one, line) for one in accepted)]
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


def test_an_empty_value_or_a_needless_null_is_a_difference():
    theirs = shape({"ID": "a", "Count": 1, "Tags": {"a": "b"}, "Ports": [1], "End": None})
    ours = shape({"ID": "", "Count": 0, "Tags": {}, "Ports": [], "Failures": None})
    assert [*missing(theirs, ours), *needless_nulls(theirs, ours)] == [
        ".ID is empty",
        ".Count is empty",
        ".Tags is empty",
        ".Ports is empty",
        ".End is missing",
        ".Failures is null, not omitted",
    ]
