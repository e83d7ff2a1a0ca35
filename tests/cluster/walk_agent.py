# SPDX-License-Identifier: Apache-2.0
"""Steps of the random walk: drains, snapshots, restarts and reloads."""

import signal

from cluster import CONFIG_FILE, wait_until
from walk_base import OUTER_KEY, SNAPSHOT, step
from walk_jobs import add_namespace, put_variable


@step(2)
def drain(walk):
    """The drain lasts for up to three more steps, or until one needs a new allocation."""
    spec = {
        "Deadline": walk.dice.choice([-1, 0, 10**9, 10**10]),
        "IgnoreSystemJobs": walk.dice.random() < 0.3,
    }
    path = f"/v1/node/{walk.node()}"
    walk.request("PUT", f"{path}/drain", {"DrainSpec": spec})
    assert walk.request("GET", path)["SchedulingEligibility"] == "ineligible"
    walk.drain_ends_at = walk.position + 1 + walk.dice.randint(0, 3)


def end_drain(walk):
    """Also ends a drain that a restored snapshot has brought back."""
    path = f"/v1/node/{walk.node()}"
    if walk.request("GET", path)["SchedulingEligibility"] != "eligible":
        walk.request("PUT", f"{path}/drain", {"DrainSpec": None, "MarkEligible": True})
        node = walk.request("GET", path)
        assert (node["SchedulingEligibility"], node["DrainStrategy"]) == ("eligible", None)


def job_versions(walk):
    """Returns the modification index of each job that garbage collection has to keep."""
    found = walk.request("GET", "/v1/jobs?namespace=*")
    kept = [job for job in found if job["Type"] in ("service", "system") and not job["Stop"]]
    return {job["ID"]: job["JobModifyIndex"] for job in kept}


@step(1)
def collect(walk):
    before = job_versions(walk)
    walk.request("PUT", "/v1/system/gc")
    walk.request("GET", "/v1/client/gc")
    assert job_versions(walk) == before


@step(2)
def save(walk):
    walk.saved = walk.unique("saved")
    put_variable(walk, "snapshot", walk.saved)
    address = f"http://{walk.agent.host.address}:4646/v1/operator/snapshot"
    walk.agent.host.run("curl", "-sSf", "-o", SNAPSHOT, address)
    key = walk.agent.cli("operator", "root", "keyring", "export")
    walk.agent.host.write(OUTER_KEY, key.stdout, "0600")
    put_variable(walk, "snapshot", "changed after the snapshot")


@step(1)
def restore(walk):
    walk.agent.cli("operator", "root", "keyring", "import", OUTER_KEY)
    walk.agent.cli("operator", "snapshot", "restore", SNAPSHOT)
    assert walk.request("GET", "/v1/var/snapshot")["Items"] == {"value": walk.saved}


@step(2)
def lose_the_servers_state(walk):
    """The servers do not know the client's allocations until a snapshot, if any, is restored."""
    walk.end()
    walk.agent.host.run("rm", "-rf", f"{walk.agent.data_dir}/server")
    walk.start()
    assert walk.request("GET", "/v1/jobs?namespace=*") == []
    if walk.alternate(True, False):
        restore(walk)
    add_namespace(walk)


@step(1)
def restart(walk):
    before = job_versions(walk)
    walk.end()
    walk.start()
    assert job_versions(walk) == before


@step(1)
def kill(walk):
    before = job_versions(walk)
    walk.agent.kill(signal.SIGKILL)
    walk.start()
    assert job_versions(walk) == before


@step(1)
def reload(walk):
    value = walk.unique("reloaded")
    headers = f'http_api_response_headers {{ X-Walk = "{value}" }}'
    walk.agent.host.write(CONFIG_FILE, f"{walk.agent.config}\n{headers}\n", "0640")
    walk.agent.send(signal.SIGHUP)
    wait_until(
        lambda: walk.agent.http("GET", "/v1/status/leader")[1]["X-Walk"] == value,
        what="the new header",
    )
