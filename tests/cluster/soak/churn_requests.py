# SPDX-License-Identifier: Apache-2.0
"""The requests of test_churn.py that start no task: variables, tokens and abandoned streams."""

import socket
import struct
from contextlib import ExitStack

from churn_cluster import delete
from churn_jobs import RESIDENT, set_job_variable
from cluster import PATIENCE, Agent, Namespace

POLICY = "reader"


def create_policy(agent: Agent) -> None:
    rules = 'namespace "*" { policy = "read" }\nagent { policy = "read" }'
    agent.put(f"/v1/acl/policy/{POLICY}", {"Name": POLICY, "Rules": rules})


def use_variable(agent: Agent, number: int) -> None:
    path = f"/v1/var/churn/{number}"
    agent.put(path, {"Items": {"value": "x" * 1000}})
    agent.get(path)
    lock = agent.put(f"{path}?lock-acquire", {"Lock": {"TTL": "1h"}})["Lock"]
    for operation in ("renew", "release"):
        agent.put(f"{path}?lock-{operation}", {"Lock": {"ID": lock["ID"]}})
    delete(agent, path)


def use_token(agent: Agent, number: int) -> None:
    """On a slow machine the token may expire before it is used."""
    body = {"Name": f"ci-{number}", "Type": "client", "Policies": [POLICY], "ExpirationTTL": "2s"}
    headers = {"X-Nomad-Token": agent.put("/v1/acl/token", body)["SecretID"]}
    for path in ("/v1/jobs", "/v1/agent/self", f"/v1/job/{RESIDENT}?stale"):
        status, _, text = agent.http("GET", path, headers=headers)
        assert status == 200 or "expired" in text or "token not found" in text, (status, text)


def send_request(agent: Agent, path: str, resets: bool) -> socket.socket:
    """If `resets` is true, closing the socket sends RST instead of FIN."""
    with Namespace(agent.host.leader):
        connection = socket.create_connection((agent.host.address, agent.port), PATIENCE)
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", resets, 0))
    headers = f"Host: {agent.host.address}\r\nX-Nomad-Token: {agent.token}\r\n"
    connection.sendall(f"GET {path} HTTP/1.1\r\n{headers}\r\n".encode())
    return connection


def abandon_streams(agent: Agent, number: int) -> None:
    """Drops a blocking query, an event stream and a log stream."""
    alloc = agent.allocs(RESIDENT)[0]["ID"]
    paths = [
        f"/v1/job/absent-{number}/allocations?index={1 << 50}&wait=5m",
        f"/v1/event/stream?namespace=*&topic=Allocation&topic=Job:absent-{number}&topic=Variable",
        f"/v1/client/fs/logs/{alloc}?task=t&type=stdout&follow=true",
    ]
    with ExitStack() as stack:
        _, *streams = (stack.enter_context(send_request(agent, p, number % 3 == 0)) for p in paths)
        set_job_variable(agent, RESIDENT, number)
        for stream in streams:
            response = stream.recv(1000)
            assert response.startswith(b"HTTP/1.1 200"), response
