# SPDX-License-Identifier: Apache-2.0
"""The requests that scripts, the Go API, Terraform's provider and python-nomad send, in order.

captured.py sends them. {name} in a path or body stands for a value saved from an earlier response.
"""

from dataclasses import dataclass, field
from typing import Any

NOBODY = "00000000-0000-0000-0000-000000000000"


@dataclass(frozen=True)
class Ask:
    method: str
    path: str
    body: Any = None
    # Paths whose values are compared in addition to fields and types, such as "0.Status".
    values: tuple[str, ...] = ()
    # Values to save for later requests. Maps a name to a path in the response, or to a header.
    keep: dict[str, str] = field(default_factory=dict)
    # The request is repeated until the response has these values; "status" is the HTTP status.
    until: dict[str, Any] = field(default_factory=dict)
    # A field whose contents are ignored, or "text" for an error message that no program matches.
    skip: str = ""


def nulls(names: str) -> dict[str, Any]:
    return dict.fromkeys(names.split())


def go_job(name: str, count: int = 1) -> dict[str, Any]:
    """Returns a job as the Go API builds it from a job file, with every field present."""
    resources = nulls("Cores MemoryMaxMB DiskMB Networks Devices NUMA SecretsMB IOPS")
    task = nulls(
        "Lifecycle Constraints Affinities Services RestartPolicy Meta KillTimeout LogConfig"
        " Artifacts Vault Consul Templates DispatchPayload VolumeMounts ScalingPolicies Secrets"
        " Identity Identities Actions Schedule"
    )
    task |= {"Name": "t", "Driver": "raw_exec", "User": "", "Leader": False, "ShutdownDelay": 0}
    task |= {"KillSignal": "", "Kind": "", "Env": {"A": "b"}}
    task["Config"] = {"command": "/bin/sh", "args": ["-c", "echo said; exec sleep 100000"]}
    task["Resources"] = resources | {"CPU": 20, "MemoryMB": 16}
    group = nulls(
        "Constraints Affinities Spreads Volumes RestartPolicy Disconnect ReschedulePolicy"
        " EphemeralDisk Migrate Networks Meta Services ShutdownDelay MaxRunDuration"
        " StopAfterClientDisconnect MaxClientDisconnect Scaling Consul PreventRescheduleOnLost"
    )
    update = nulls(
        "Stagger MaxParallel HealthCheck HealthyDeadline ProgressDeadline Canary"
        " AutoRevert AutoPromote"
    )
    group["Update"] = update | {"MinHealthyTime": 0}
    job = nulls(
        "Region Namespace Type Priority AllAtOnce NodePool Constraints Affinities Update"
        " Multiregion Spreads Periodic ParameterizedJob Reschedule Migrate UI Stop ParentID"
        " DispatchIdempotencyToken Payload ConsulNamespace VaultNamespace NomadTokenID Status"
        " StatusDescription Stable Version SubmitTime CreateIndex ModifyIndex JobModifyIndex"
        " VersionTag"
    )
    job |= {"ID": name, "Name": name, "Datacenters": ["dc1"], "Dispatched": False}
    job |= {"Meta": {"owner": "ops"}, "ConsulToken": "", "VaultToken": ""}
    return job | {"TaskGroups": [group | {"Name": "g", "Count": count, "Tasks": [task]}]}


def short_job(name: str, script: str) -> dict[str, Any]:
    """Returns a minimal job, as people write it in a script."""
    task = {
        "Name": "t",
        "Driver": "raw_exec",
        "Config": {"command": "/bin/sh", "args": ["-c", script]},
    }
    group = {"Name": "g", "Tasks": [task]}
    return {"ID": name, "Type": "batch", "Datacenters": ["dc1"], "TaskGroups": [group]}


NOTHING = {"Region": "", "Namespace": "", "SecretID": ""}
SOURCE = {"Source": 'job "web" {}', "Format": "hcl2", "VariableFlags": None, "Variables": ""}
HCL = 'job "web" {\n  group "g" {\n    task "t" {\n      driver = "raw_exec"\n    }\n  }\n}\n'
EVAL = ("Status", "Type", "TriggeredBy", "JobID", "Priority")

TERRAFORM = [
    Ask(
        "GET",
        "/v1/agent/self",
        values=("member.Status", "config.Region", "config.Datacenter", "config.Server.Enabled"),
        skip="config",
    ),
    Ask("GET", "/v1/regions", values=("0",)),
    Ask(
        "PUT", "/v1/jobs/parse", {"JobHCL": HCL, "Canonicalize": True}, ("ID", "TaskGroups.0.Count")
    ),
    Ask("GET", "/v1/job/web?namespace=default"),
    Ask(
        "PUT",
        "/v1/job/web/plan",
        {"Job": go_job("web"), "Diff": False, "PolicyOverride": False} | NOTHING,
        ("JobModifyIndex", "Diff"),
    ),
    Ask(
        "PUT",
        "/v1/jobs",
        {"Submission": SOURCE, "Job": go_job("web"), "EnforceIndex": True} | NOTHING,
        ("Warnings",),
        {"eval": "EvalID", "index": "JobModifyIndex"},
    ),
    Ask("GET", "/v1/evaluation/{eval}", values=EVAL, until={"Status": "complete"}),
    Ask(
        "GET",
        "/v1/job/web/allocations",
        values=("0.DesiredStatus", "0.EvalID", "0.Name", "0.JobVersion", "0.TaskStates.t.State"),
        keep={"alloc": "0.ID", "node": "0.NodeID"},
        until={"0.ClientStatus": "running"},
    ),
    Ask("GET", "/v1/evaluation/{eval}/allocations", values=("0.ID",)),
    Ask(
        "GET",
        "/v1/job/web?namespace=default",
        values=(
            *(
                "ID",
                "Name",
                "Type",
                "Region",
                "Namespace",
                "NodePool",
                "Priority",
                "Stop",
                "Version",
            ),
            *("JobModifyIndex", "TaskGroups.0.Count", "Meta.owner"),
        ),
        keep={"seen": "X-Nomad-Index"},
        until={"Status": "running"},
    ),
    Ask(
        "PUT",
        "/v1/job/web/plan",
        {"Job": go_job("web", 2), "Diff": True} | NOTHING,
        ("JobModifyIndex", "Diff.Type", "Annotations.DesiredTGUpdates.g.Place", "FailedTGAllocs"),
    ),
    Ask(
        "PUT",
        "/v1/jobs",
        {"Job": go_job("web"), "EnforceIndex": True, "JobModifyIndex": 1} | NOTHING,
    ),
    Ask("GET", "/v1/job/web/submission?version=0", values=("Format", "Source")),
    Ask(
        "PUT",
        "/v1/namespace",
        {"Name": "team", "Description": "d", "Meta": {"a": "b"}, "Quota": ""},
    ),
    Ask("GET", "/v1/namespace/team", values=("Name", "Description", "Meta.a")),
    Ask("GET", "/v1/namespaces?prefix=te", values=("0.Name",)),
    Ask("DELETE", "/v1/namespace/team"),
    Ask("GET", "/v1/namespace/team"),
    Ask("DELETE", "/v1/namespace/default"),
    Ask("PUT", "/v1/node/pools", {"Name": "gpu", "Description": "d", "Meta": {"a": "b"}}),
    Ask("GET", "/v1/node/pool/gpu", values=("Name", "Description", "Meta.a")),
    Ask("GET", "/v1/node/pools", values=("0.Name", "1.Name", "2.Name")),
    Ask("GET", "/v1/node/pool/gpu/nodes"),
    Ask("DELETE", "/v1/node/pool/gpu"),
    Ask("GET", "/v1/node/pool/gpu"),
    Ask(
        "GET",
        "/v1/operator/scheduler/configuration",
        values=("SchedulerConfig.SchedulerAlgorithm",),
    ),
]

SCRIPTS = [
    Ask("GET", "/v1/job/web?index={seen}&wait=100ms"),
    Ask("GET", "/v1/jobs?index=abc"),
    Ask("GET", "/v1/jobs?index=1&wait=soon"),
    Ask("GET", "/v1/jobs?prefix=nope"),
    Ask("GET", "/v1/jobs?filter=Nope"),
    Ask(
        "GET",
        "/v1/jobs?filter=ID+%3D%3D+%22web%22",
        values=("0.ID", "0.Status", "0.JobSummary.Summary.g"),
    ),
    Ask(
        "PUT",
        "/v1/job/web/scale",
        {"Count": 2, "Target": {"Group": "g"}, "Message": "more"},
        until={"status": 200},  # fails during a deployment
    ),
    Ask("GET", "/v1/job/web/scale", values=("JobStopped",), until={"TaskGroups.g.Running": 2}),
    Ask("PUT", "/v1/job/web/scale", {"Count": 2, "Target": {"Group": "nope"}}),
    Ask("PUT", "/v1/job/web/scale", {"Count": -1, "Target": {"Group": "g"}}),
    Ask("GET", "/v1/allocations?per_page=1", keep={"next": "X-Nomad-NextToken"}),
    Ask(
        "GET", "/v1/allocations?per_page=1&next_token={next}", values=("0.JobID", "0.ClientStatus")
    ),
    Ask("GET", "/v1/allocation/{alloc}", values=("ID", "JobID", "DesiredStatus", "Job.ID")),
    Ask("GET", f"/v1/allocation/{NOBODY}"),
    Ask("GET", "/v1/allocation/short", skip="text"),
    Ask("GET", f"/v1/evaluation/{NOBODY}"),
    Ask("GET", f"/v1/node/{NOBODY}"),
    Ask("GET", "/v1/evaluations?per_page=1"),
    Ask("GET", "/v1/job/web/evaluations"),
    Ask(
        "GET", "/v1/job/web/versions?diffs=true", values=("Versions.0.Version", "Versions.1.Stable")
    ),
    Ask("GET", "/v1/job/web/summary", values=("Summary.g",)),
    Ask("GET", "/v1/job/nope/summary"),
    Ask("GET", "/v1/job/nope/versions"),
    Ask("GET", "/v1/job/nope/allocations"),
    Ask("GET", "/v1/job/nope/evaluations"),
    Ask("DELETE", "/v1/job/nope", values=("EvalID",)),
    Ask("GET", "/v1/nope", skip="text"),
    Ask("DELETE", "/v1/jobs"),
    Ask("PUT", "/v1/jobs", {}),
    Ask("PUT", "/v1/jobs", {"Job": {"Name": "x"}}),
    Ask("PUT", "/v1/jobs", {"Job": go_job("x") | {"Type": "nope"}}),
    Ask("PUT", "/v1/jobs", {"Job": go_job("x") | {"Namespace": "nope"}}),
    Ask("PUT", "/v1/jobs", {"Job": go_job("x") | {"NodePool": "nope"}}),
    Ask("PUT", "/v1/job/web/revert", {"JobID": "web", "JobVersion": 999999}),
    Ask("PUT", "/v1/job/web/revert", {"JobID": "web", "JobVersion": 1}),
    Ask("GET", "/v1/operator/autopilot/configuration"),
    Ask("GET", "/v1/operator/autopilot/health", values=("Healthy",)),
    Ask("GET", "/v1/scaling/policies"),
    Ask("GET", "/v1/deployments?prefix=nope", skip="text"),
    Ask("GET", "/v1/volumes"),
    Ask("GET", "/v1/volumes?type=csi"),
    Ask("GET", "/v1/plugins?type=csi"),
]

PYTHON_NOMAD = [
    Ask(
        "POST",
        "/v1/validate/job",
        {"Job": short_job("once", "exit 3")},
        ("ValidationErrors", "Error"),
    ),
    Ask(
        "POST", "/v1/job/once", {"Job": short_job("once", "echo out; echo err >&2")}, ("Warnings",)
    ),
    Ask(
        "GET",
        "/v1/job/once/allocations",
        values=("0.TaskStates.t.Failed", "0.TaskStates.t.State", "0.TaskStates.t.Events.2.Type"),
        keep={"once": "0.ID"},
        until={"0.ClientStatus": "complete"},
    ),
    Ask("GET", "/v1/job/once", until={"Status": "dead"}),
    Ask("GET", "/v1/jobs", values=("0.ID", "0.Status", "1.ID", "1.Status")),
    Ask("GET", "/v1/jobs?prefix=once&namespace=*"),
    Ask("GET", "/v1/job/once/deployments"),
    Ask("GET", "/v1/job/once/deployment"),
    Ask("POST", "/v1/job/once/evaluate"),
    Ask("POST", "/v1/job/once/periodic/force", skip="text"),
    Ask(
        "POST",
        "/v1/job/once/plan",
        {"Job": short_job("once", "exit 3"), "Diff": True},
        ("Diff.Type",),
    ),
    Ask("POST", "/v1/job/web/stable", {"JobID": "web", "JobVersion": 0, "Stable": True}),
    Ask("GET", "/v1/nodes", values=("0.ID", "0.Status", "0.SchedulingEligibility", "0.Drain")),
    Ask("GET", "/v1/nodes?prefix=zz", skip="text"),
    Ask("GET", "/v1/node/{node}", values=("ID", "Status", "Datacenter", "NodePool")),
    Ask("GET", "/v1/node/{node}/allocations"),
    Ask("POST", "/v1/node/{node}/evaluate"),
    Ask("POST", "/v1/node/{node}/eligibility", {"Eligibility": "ineligible", "NodeID": "{node}"}),
    Ask("POST", "/v1/node/{node}/eligibility", {"Eligibility": "eligible", "NodeID": "{node}"}),
    Ask("GET", "/v1/agent/members", values=("Members.0.Status",)),
    Ask("GET", "/v1/agent/servers"),
    Ask("GET", "/v1/agent/health", values=("client.ok", "server.ok")),
    Ask("GET", "/v1/status/leader"),
    Ask("GET", "/v1/status/peers"),
    Ask("GET", "/v1/client/fs/ls/{once}?path=/alloc/logs", values=("0.IsDir",)),
    Ask("GET", "/v1/client/fs/stat/{once}?path=/alloc/logs/t.stdout.0", values=("Size", "IsDir")),
    Ask("GET", "/v1/client/fs/cat/{once}?path=/alloc/logs/t.stdout.0"),
    Ask("GET", "/v1/client/fs/cat/{once}?path=/alloc/nope"),
    Ask("GET", "/v1/client/fs/logs/{once}?task=t&type=stderr&plain=true"),
    Ask("GET", "/v1/client/fs/logs/{once}?task=nope&type=stderr&plain=true"),
    Ask("GET", "/v1/client/fs/logs/{once}?task=t&plain=true"),
    Ask("GET", "/v1/client/stats?node_id={node}"),
    Ask("GET", "/v1/client/allocation/{alloc}/stats"),
    Ask("POST", "/v1/client/allocation/{alloc}/signal", {"Signal": "SIGCONT", "Task": "t"}),
    Ask("POST", "/v1/client/allocation/{alloc}/restart", {"TaskName": "nope"}),
    Ask(
        "POST",
        "/v1/search",
        {"Prefix": "we", "Context": "jobs"},
        ("Matches.jobs", "Truncations.jobs"),
    ),
    Ask("POST", "/v1/search/fuzzy", {"Text": "eb", "Context": "jobs"}, ("Matches.jobs.0.ID",)),
    Ask("GET", "/v1/operator/raft/configuration"),
    Ask("PUT", "/v1/system/reconcile/summaries"),
    Ask("PUT", "/v1/system/gc"),
    Ask("GET", "/v1/metrics"),
    Ask("DELETE", "/v1/job/once?purge=true"),
    Ask("GET", "/v1/job/once"),
]

END = [
    Ask("DELETE", "/v1/job/web", keep={"stop": "EvalID"}),
    Ask("GET", "/v1/evaluation/{stop}", values=EVAL, until={"Status": "complete"}),
    Ask("GET", "/v1/job/web", values=("Stop",), until={"Status": "dead"}),
    Ask(
        "GET",
        "/v1/allocation/{alloc}",
        values=("DesiredStatus",),
        until={"ClientStatus": "complete"},
    ),
    Ask("POST", "/v1/node/{node}/drain", {"NodeID": "{node}", "DrainSpec": {"Deadline": -1}}),
    Ask("GET", "/v1/node/{node}", until={"DrainStrategy": None, "LastDrain.Status": "complete"}),
    Ask(
        "POST",
        "/v1/node/{node}/drain",
        {"NodeID": "{node}", "DrainSpec": None, "MarkEligible": True},
    ),
    Ask("GET", "/v1/node/{node}", until={"SchedulingEligibility": "eligible"}),
    Ask("DELETE", "/v1/job/web?purge=true"),
    Ask("GET", "/v1/job/web"),
]

# All later requests carry the token that is saved as "secret".
BOOTSTRAP = [
    Ask("POST", "/v1/acl/bootstrap", keep={"secret": "SecretID"}),
    Ask("GET", "/v1/nodes", until={"0.Status": "ready"}),
]

TOKEN = {"Name": "ci", "Type": "client", "Policies": ["read"], "Global": False}
ANSIBLE = [
    Ask("POST", "/v1/acl/policy/read", {"Name": "read", "Rules": 'node { policy = "read" }'}),
    Ask("GET", "/v1/acl/policy/read"),
    Ask("GET", "/v1/acl/policies"),
    Ask("POST", "/v1/acl/policy/empty", {"Name": "empty", "Rules": ""}),
    Ask("POST", "/v1/acl/token", TOKEN, ("ExpirationTTL",), {"accessor": "AccessorID"}),
    Ask("GET", "/v1/acl/token/{accessor}", values=("ExpirationTTL", "ExpirationTime")),
    Ask("POST", "/v1/acl/token/{accessor}", TOKEN | {"AccessorID": "{accessor}", "Name": "cd"}),
    Ask("GET", "/v1/acl/tokens"),
    Ask("GET", "/v1/acl/token/self"),
    Ask("POST", "/v1/acl/token", TOKEN | {"ExpirationTTL": "1h"}, ("ExpirationTTL",)),
    Ask("DELETE", "/v1/acl/token/{accessor}"),
    Ask("POST", "/v1/acl/role", {"Name": "r", "Policies": [{"Name": "read"}]}, keep={"role": "ID"}),
    Ask("GET", "/v1/acl/role/{role}"),
    Ask("GET", "/v1/acl/roles"),
    Ask("POST", "/v1/acl/token/onetime"),
    Ask("PUT", "/v1/var/app", {"Items": {"a": "b"}}),
    Ask("GET", "/v1/var/app"),
    Ask("GET", "/v1/vars"),
    Ask("PUT", "/v1/operator/keyring/rotate", values=("Key.CreateIndex",)),
    Ask("GET", "/v1/operator/keyring/keys"),
]


def service_job(name: str, script: str, **resources: int) -> dict[str, Any]:
    """Returns a service with a port and a registration, whose first failure ends its deployment."""
    job = short_job(name, script) | {"Type": "service"}
    group = job["TaskGroups"][0]
    group["Tasks"][0]["Resources"] = {"CPU": 20, "MemoryMB": 16} | resources
    group["Networks"] = [{"DynamicPorts": [{"Label": "http"}]}]
    group["Services"] = [{"Name": name, "Provider": "nomad", "PortLabel": "http"}]
    group["Update"] = {"MinHealthyTime": 0 if "sleep" in script else 60 * 10**9}
    group["RestartPolicy"] = {"Attempts": 0, "Mode": "fail"}
    group["ReschedulePolicy"] = {"Attempts": 0, "Unlimited": False}
    return job


def submit(job: dict[str, Any]) -> list[Ask]:
    """Returns the requests with which nomad-pack and Levant find the deployment to watch."""
    return [
        Ask("PUT", "/v1/jobs", {"Job": job}, keep={"eval": "EvalID"}),
        Ask("GET", "/v1/evaluation/{eval}", values=EVAL, until={"Status": "complete"}),
    ]


def deploy_twice(job: dict[str, Any], status: str) -> list[Ask]:
    """Submits a job, waits for its deployment to end, and submits it again unchanged."""
    path = f"/v1/job/{job['ID']}"
    return [
        *submit(job),
        Ask("GET", f"{path}/deployment", keep={"deployment": "ID"}, until={"Status": status}),
        *submit(job),
        Ask("GET", "/v1/evaluation/{eval}", values=("DeploymentID",)),
        Ask("GET", "/v1/deployment/{deployment}", values=("Status", "StatusDescription")),
        Ask("GET", "/v1/deployment/allocations/{deployment}", keep={"alloc": "0.ID"}),
        Ask("GET", "/v1/allocation/{alloc}"),
        Ask("GET", f"{path}/summary"),
        Ask("GET", f"{path}/deployments"),
        Ask("PUT", f"{path}/plan", {"Job": job, "Diff": True}, ("Diff.Type",)),
    ]


HUGE = service_job("huge", "sleep 100000", MemoryMB=9999999)
PERIODIC = {"Periodic": {"Spec": "0 0 1 1 *", "SpecType": "cron"}}
STATES = [
    *deploy_twice(service_job("good", "echo said; exec sleep 100000"), "successful"),
    Ask("GET", "/v1/allocations?resources=true&task_states=true"),
    Ask("GET", "/v1/services"),
    Ask("GET", "/v1/service/good", until={"0.ServiceName": "good"}),
    Ask("GET", "/v1/client/fs/stat/{alloc}?path=/alloc/logs/t.stdout.0", until={"Size": 5}),
    Ask("GET", "/v1/client/fs/logs/{alloc}?task=t&type=stdout", values=("File",)),
    Ask("GET", "/v1/nodes?resources=true&os=true"),
    Ask("PUT", "/v1/deployment/promote/{deployment}", {"DeploymentID": "{deployment}"}),
    *deploy_twice(service_job("bad", "exit 1"), "failed"),
    Ask("PUT", "/v1/job/huge/plan", {"Job": HUGE, "Diff": True}),
    *submit(HUGE),
    Ask("GET", "/v1/evaluation/{eval}?related=true", keep={"blocked": "BlockedEval"}),
    Ask("GET", "/v1/evaluation/{blocked}", values=EVAL),
    Ask("GET", "/v1/job/huge/evaluations"),
    Ask("GET", "/v1/job/huge/summary", values=("Summary.g.Queued",)),
    Ask("GET", "/v1/deployments"),
    Ask("PUT", "/v1/jobs", {"Job": short_job("cron", "true") | PERIODIC}),
    Ask("PUT", "/v1/job/cron/periodic/force"),
    Ask("GET", "/v1/job/cron"),
    Ask("PUT", "/v1/jobs", {"Job": short_job("call", "true") | {"ParameterizedJob": {}}}),
    Ask("PUT", "/v1/job/call/dispatch", {}, keep={"run": "DispatchedJobID"}),
    Ask("GET", "/v1/job/{run}", until={"Status": "dead"}),
    Ask("GET", "/v1/job/call/summary", until={"Children.Dead": 1}),
    Ask("DELETE", "/v1/job/good", keep={"stop": "EvalID"}),
    Ask("GET", "/v1/evaluation/{stop}", values=EVAL, until={"Status": "complete"}),
    Ask("GET", "/v1/job/good/allocations", until={"0.ClientStatus": "complete"}),
    Ask("GET", "/v1/jobs?meta=true"),
    Ask("GET", "//v1/regions", values=("0",)),
]

EVENTS = "/v1/event/stream?index=1&namespace=*"
LAST_EVENT_KEY = "last"
LISTENERS = [
    Ask("PUT", "/v1/node/pools", {"Name": LAST_EVENT_KEY}),
    Ask("GET", EVENTS),
]

BASICS = TERRAFORM + SCRIPTS + PYTHON_NOMAD + END
REQUESTS = BOOTSTRAP + BASICS + ANSIBLE + STATES + LISTENERS
