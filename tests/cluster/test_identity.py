# SPDX-License-Identifier: Apache-2.0
"""Tests workload identities, their renewal, and the Task API socket."""

import fleet
import pytest
from cluster import Agent, wait_until
from conftest import need_binary
from jobs import CONFIG, alloc_path, blocks_of, events, job, purge, ready, restart_hard, task
from signed import claims, is_signed

ISSUER = "https://nomad.example.com"
CONFIGURED = CONFIG.replace("server {", f'server {{\n  oidc_issuer = "{ISSUER}"', 1)
SHOWN = """
identity {
  env  = true
  file = true
}
identity {
  name = "vault"
  aud  = ["vault.io"]
  ttl  = "1h"
  file = true
}
"""
# This task counts its starts and signals, and saves its environment.
SCRIPT = """
echo >>$NOMAD_TASK_DIR/starts; env >$NOMAD_TASK_DIR/env
trap 'echo >>$NOMAD_TASK_DIR/signals' USR1
while :; do sleep 0.1; done
"""


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    return ready(Agent(host, args=[], config=CONFIGURED).start())


def read(agent, alloc, path):
    return agent.host.read(alloc_path(agent, alloc, f"t/{path}")).strip()


def wait_read(agent, alloc, path):
    host, name = agent.host, alloc_path(agent, alloc, f"t/{path}")
    wait_until(lambda: host.run("test", "-s", name, check=False).returncode == 0, what=path)
    return read(agent, alloc, path)


@pytest.mark.like_nomad
def test_a_task_gets_an_identity_that_others_can_verify(agent):
    agent.run_job(job("shown", SCRIPT, in_task=SHOWN))
    (alloc,) = agent.wait_allocs("shown")
    lines = wait_read(agent, alloc, "local/env").splitlines()
    environment = dict(line.split("=", 1) for line in lines)
    names = ("nomad_token", "nomad_vault.jwt")
    own, vault = (read(agent, alloc, f"secrets/{name}") for name in names)
    assert environment["NOMAD_TOKEN"] == own
    assert environment["NOMAD_UNIX_ADDR"].endswith("/secrets/api.sock")
    assert "NOMAD_TOKEN_vault" not in environment
    assert claims(own)["aud"] == "nomadproject.io"
    said = claims(vault)
    assert said["sub"] == "global:default:shown:g:t:vault" and said["iss"] == ISSUER
    assert (said["nomad_allocation_id"], said["nomad_task"]) == (alloc["ID"], "t")
    assert said["exp"] - said["iat"] == 3600
    keys = agent.get("/.well-known/jwks.json")["keys"]
    assert is_signed(vault, keys) and is_signed(own, keys)
    assert not is_signed(vault[:-4] + "AAAA", keys)
    found = agent.get("/.well-known/openid-configuration")
    assert (found["issuer"], found["jwks_uri"]) == (ISSUER, f"{ISSUER}/.well-known/jwks.json")


def test_a_namespace_adds_claims(agent):
    spec = 'name = "ops"\n' + "".join(blocks_of("identity.md", "Claims")[-1:])
    agent.cli("namespace", "apply", "-", stdin=spec)
    more = 'extra_claims = ["rack"]\n  file = true'
    text = job("claims", in_job='namespace = "ops"\nmeta {\n  rack = "r7"\n}', in_task=SHOWN)
    agent.run_job(text.replace('ttl  = "1h"\n  file = true', f'ttl = "1h"\n  {more}'))
    (alloc,) = wait_until(lambda: agent.get("/v1/job/claims/allocations?namespace=ops"))
    token = wait_read(agent, alloc, "secrets/nomad_vault.jwt")
    assert claims(token)["extra_claims"] == {"unit": "ops/claims", "rack": "r7"}
    agent.cli("job", "stop", "-purge", "-detach", "-namespace=ops", "claims")


@pytest.mark.like_nomad
def test_a_task_reaches_the_api_with_its_token(agent):
    (alloc,) = agent.wait_allocs("shown")
    socket = alloc_path(agent, alloc, "t/secrets/api.sock")
    code = ["curl", "-s", "-o", "/dev/null", "-w", "%{http_code}", "--unix-socket", socket]
    token = read(agent, alloc, "secrets/nomad_token")
    assert agent.host.run(*code, "http://x/v1/services").stdout == "401"
    shown = ["-H", f"Authorization: Bearer {token}"]
    assert agent.host.run(*code, *shown, "http://x/v1/services").stdout == "200"


def test_an_isolated_task_calls_the_task_api(agent):
    """The task calls the API as its own user, from its own root file system."""
    script = """
ask() { curl -s -w ' %%{http_code}\\n' --unix-socket /secrets/api.sock "$@" http://x/v1/services; }
ask; ask -H "Authorization: Bearer $(cat /secrets/nomad_token)"; exec sleep 100000
"""
    shown = "identity {\n  file = true\n}"
    agent.run_job(f'job "isolated" {{\n group "g" {{\n {task("t", "exec", script, shown)} }}\n}}')
    (alloc,) = agent.wait_allocs("isolated")
    logs = ["alloc", "logs", alloc["ID"]]

    def both():
        lines = agent.cli(*logs).stdout.splitlines()
        return lines if len(lines) == 2 else None

    said = wait_until(both, what="answers")
    assert said[0].endswith(" 401") and said[1].endswith(" 200")
    purge(agent, "isolated")


def test_a_new_agent_leaves_tasks_and_their_identities_alone(agent):
    (alloc,) = agent.wait_allocs("shown")
    before = read(agent, alloc, "secrets/nomad_vault.jwt")
    restart_hard(agent)
    socket = alloc_path(agent, alloc, "t/secrets/api.sock")
    ask = ["curl", "-s", "--unix-socket", socket, "http://x/v1/services"]
    wait_until(lambda: "token" in agent.host.run(*ask, check=False).stdout, what="the task's API")
    assert read(agent, alloc, "secrets/nomad_vault.jwt") == before
    assert len(agent.host.read(alloc_path(agent, alloc, "t/local/starts"))) == 1
    purge(agent, "shown")


@pytest.mark.parametrize("mode", ["noop", "signal", "restart"])
def test_an_identity_is_renewed_in_time(agent, mode):
    signal = 'change_signal = "SIGUSR1"' if mode == "signal" else ""
    identity = f"""
identity {{
  name        = "short"
  aud         = ["x"]
  ttl         = "8s"
  file        = true
  change_mode = "{mode}"
  {signal}
}}
"""
    agent.run_job(job(mode, SCRIPT, in_task=identity))
    (alloc,) = agent.wait_allocs(mode)
    first = wait_read(agent, alloc, "secrets/nomad_short.jwt")
    wait_until(lambda: read(agent, alloc, "secrets/nomad_short.jwt") != first, what="a new token")
    if mode == "signal":
        wait_read(agent, alloc, "local/signals")
        told = wait_until(lambda: events(agent, alloc, "Signaling"), what="the event")
        assert "new Identity token" in told[0]["DisplayMessage"]
    if mode == "restart":
        wait_until(lambda: len(agent.host.read(alloc_path(agent, alloc, "t/local/starts"))) > 1)
        wait_until(lambda: events(agent, alloc, "Restart Signaled"), what="the event")
    else:
        assert len(agent.host.read(alloc_path(agent, alloc, "t/local/starts"))) == 1
    purge(agent, mode)


def test_a_key_that_a_task_may_need_is_removed_only_by_force(agent):
    agent.run_job(job("signed", in_task=SHOWN))
    agent.wait_allocs("signed")
    (old,) = agent.get("/v1/operator/keyring/keys")
    agent.put("/v1/var/sealed", {"Items": {"a": "b"}})
    agent.put("/v1/operator/keyring/rotate")
    path = f"/v1/operator/keyring/key/{old['KeyID']}"
    assert "-force would lose them" in agent.http("DELETE", path)[2]
    agent.http("DELETE", "/v1/var/sealed")
    status, _, text = agent.http("DELETE", path)
    assert status == 400 and "running allocations" in text
    assert agent.http("DELETE", f"{path}?force=true")[0] == 200
    purge(agent, "signed")


@pytest.mark.extended
def test_an_expired_identity_that_the_task_does_not_see_delays_no_restart(hosts):
    need_binary()
    server, client = fleet.start(hosts(2))
    blocks = 'identity {\n name = "vault_other"\n aud = ["a"]\n ttl = "2s"\n}\n'
    blocks += 'restart {\n attempts = 1\n delay = "3s"\n}'
    server.run_job(job("unseen", "echo $$ >>/run/starts; exec sleep 100000", in_task=blocks))
    pid = wait_until(lambda: client.host.read("/run/starts").strip(), what="the first start")
    server.stop()
    client.host.run("kill", pid)
    wait_until(lambda: len(client.host.read("/run/starts").split()) == 2, what="the second start")
