# SPDX-License-Identifier: Apache-2.0
"""Tokens and secrets of Vault, with a stand-in of it (vault_server.py)."""

import os
import subprocess
import sys

import cluster
import pytest
from cluster import Agent, wait_until
from conftest import need_binary
from jobs import CONFIG, alloc_path, events, job, purge, ready, restart_hard
from test_consul import fetched

STAND_IN = f"{cluster.ROOT}/tests/cluster/vault_server.py"
CLIENT = f"{cluster.ROOT}/tests/cluster/vault_client/client.py"
ROOT = "r00t"
VAULT = """
vault {
  enabled          = true
  address          = "http://127.0.0.1:8200"
  create_from_role = "plain"
}
"""
# Counts its starts and signals, and keeps what its environment was.
SCRIPT = """
echo >>$NOMAD_TASK_DIR/starts; env >$NOMAD_TASK_DIR/env
trap 'echo >>$NOMAD_TASK_DIR/signals' USR1
while :; do sleep 0.1; done
"""


def test_an_official_client_library_takes_the_stand_in_for_vault(tmp_path):
    """Else the tests below would say nothing of Vault. On loopback, at a port of its own."""
    pip = [sys.executable, "-m", "pip", "install", "-q", "--target", f"{tmp_path}/lib"]
    fetched("hvac", [*pip, "hvac==2.4.0"])
    with subprocess.Popen(
        [sys.executable, STAND_IN, "127.0.0.1:0", "--root", ROOT], stdout=subprocess.PIPE, text=True
    ) as stand_in:
        try:
            place = f"http://{stand_in.stdout.readline().strip()}"
            env = os.environ | {"VAULT_ADDR": place, "VAULT_TOKEN": ROOT}
            argv = [sys.executable, CLIENT]
            env["PYTHONPATH"] = f"{tmp_path}/lib"
            done = subprocess.run(argv, capture_output=True, text=True, timeout=60, env=env)
            assert done.stdout == "ok\n", done.stdout + done.stderr
        finally:
            stand_in.kill()


def ask(agent, method, path, body=None):
    headers = {"X-Vault-Token": ROOT}
    status, _, found = agent.host.http(method, f"/v1/{path}", body, port=8200, headers=headers)
    assert status in (200, 204), found
    return found


def role(agent, name, **more):
    body = {"bound_audiences": ["vault.io"], "user_claim": "sub", "token_policies": ["app"]}
    ask(agent, "POST", f"auth/jwt-nomad/role/{name}", body | more)


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    host.start_unit("vault", "/usr/bin/python3", STAND_IN, "127.0.0.1:8200", "--root", ROOT)
    agent = Agent(host, args=[], config=CONFIG + VAULT).start()
    wait_until(lambda: host.run("curl", "-s", "127.0.0.1:8200", check=False).returncode == 0)
    ask(agent, "POST", "sys/auth/jwt-nomad", {"type": "jwt"})
    keys = {"jwks_url": "http://127.0.0.1:4646/.well-known/jwks.json"}
    ask(agent, "POST", "auth/jwt-nomad/config", keys)
    ask(agent, "POST", "sys/mounts/kv", {"type": "kv", "options": {"version": "2"}})
    ask(agent, "POST", "sys/mounts/database", {"type": "database"})
    ask(agent, "POST", "sys/mounts/pki", {"type": "pki"})
    rules = "".join(f'path "{p}/*" {{ capabilities = ["read"] }}\n' for p in ("kv", "database"))
    rules += 'path "pki/*" { capabilities = ["update"] }'
    ask(agent, "PUT", "sys/policies/acl/app", {"policy": rules})
    role(agent, "plain", token_ttl="1h")
    return ready(agent)


def tokens(agent):
    return ask(agent, "GET", "test/state")["tokens"]


def token_of(agent, alloc):
    name = alloc_path(agent, alloc, "t/secrets/vault_token")
    wait_until(lambda: agent.host.run("test", "-s", name, check=False).returncode == 0, what=name)
    return agent.host.read(name)


def count(agent, alloc, what):
    name = alloc_path(agent, alloc, f"t/local/{what}")
    return len(agent.host.run("cat", name, check=False).stdout)


def test_a_task_has_a_token_as_long_as_its_allocation_runs(agent):
    def says():
        (node,) = agent.get("/v1/nodes")
        return agent.get(f"/v1/node/{node['ID']}")["Attributes"].get("vault.version")

    assert wait_until(says, what="a node with Vault") == "1.18.2"
    agent.run_job(job("lasting", SCRIPT, in_task="vault {}"))
    (alloc,) = agent.wait_allocs("lasting")
    token = token_of(agent, alloc)
    assert tokens(agent)[token]["policies"] == ["app", "default"]
    name = alloc_path(agent, alloc, "t/local/env")
    wait_until(lambda: f"VAULT_TOKEN={token}\n" in agent.host.read(name), what="its environment")
    restart_hard(agent)
    agent.cli("alloc", "restart", alloc["ID"])
    wait_until(lambda: count(agent, alloc, "starts") == 2, what="the second start")
    assert token_of(agent, alloc) == token
    agent.cli("job", "stop", "-detach", "lasting")
    wait_until(lambda: token not in tokens(agent), what="the token to be revoked")
    purge(agent, "lasting")


@pytest.mark.parametrize("mode", ["signal", "restart"])
def test_a_token_is_renewed_and_a_new_one_is_told_of(agent, mode):
    role(agent, mode, token_ttl="3s")
    change = f'role = "{mode}"\nchange_mode = "{mode}"\nchange_signal = "SIGUSR1"'
    agent.run_job(job(mode, SCRIPT, in_task=f"vault {{\n{change}\n}}"))
    (alloc,) = agent.wait_allocs(mode)
    first = token_of(agent, alloc)

    def renewed():
        token = tokens(agent)[first]
        return token["until"] > token["since"] + 6

    wait_until(renewed, what="two renewals")
    assert (count(agent, alloc, "starts"), count(agent, alloc, "signals")) == (1, 0)
    ask(agent, "POST", "test/forget", {"token": first})
    wait_until(lambda: token_of(agent, alloc) != first, what="another token")
    if mode == "signal":
        wait_until(lambda: count(agent, alloc, "signals"), what="the signal")
    else:
        wait_until(lambda: count(agent, alloc, "starts") == 2, what="the restart")
    kind = {"signal": "Signaling", "restart": "Restart Signaled"}[mode]
    (told,) = wait_until(lambda: events(agent, alloc, kind), what="the event")
    assert "new Vault token acquired" in told["DisplayMessage"]
    purge(agent, mode)


def test_a_task_waits_for_a_vault_that_is_away(agent):
    ask(agent, "POST", "test/seal", {"sealed": True})
    agent.run_job(job("waits", SCRIPT, in_task="vault {\n disable_file = true\n}"))
    (alloc,) = agent.wait_allocs("waits", "pending")
    said = wait_until(lambda: events(agent, alloc, "Task Setup")[1:], what="why it waits")
    assert 'waiting for Vault "default": HTTP status 503: Vault is sealed' in str(said)
    ask(agent, "POST", "test/seal", {"sealed": False})
    agent.wait_allocs("waits")
    name = alloc_path(agent, alloc, "t/secrets/vault_token")
    assert agent.host.run("test", "-e", name, check=False).returncode != 0
    name = alloc_path(agent, alloc, "t/local/env")
    wait_until(lambda: "VAULT_TOKEN=" in agent.host.read(name), what="its environment")
    token = agent.host.read(name).split("VAULT_TOKEN=")[1].split()[0]
    ask(agent, "POST", "test/seal", {"sealed": True})
    agent.cli("job", "stop", "-detach", "waits")
    agent.wait_allocs("waits", "complete")
    assert token in tokens(agent)
    ask(agent, "POST", "test/seal", {"sealed": False})
    wait_until(lambda: token not in tokens(agent), what="the token to be revoked")
    purge(agent, "waits")


SECRETS = """
vault {}
template {
  destination = "local/db"
  data        = <<EOT
{{ with secret "kv/app/db" }}{{ .Data.data.password }}{{ end }}
{{ with secret "database/creds/app" }}{{ .Data.username }}{{ end }}
EOT
}
secret "db" {
  provider = "vault"
  path     = "kv/app/db"
}
secret "own" {
  provider = "nomad"
  path     = "nomad/jobs/secrets"
}
env {
  PASSWORD = "${secret.db.password}"
  OWN      = "${secret.own.word}"
}
"""


def test_secrets_are_in_templates_and_in_the_environment(agent):
    ask(agent, "POST", "kv/data/app/db", {"data": {"password": "s3cret"}})
    agent.cli("var", "put", "nomad/jobs/secrets", "word=hidden")
    agent.run_job(job("secrets", SCRIPT, in_task=SECRETS))
    (alloc,) = agent.wait_allocs("secrets")

    def read(name):
        return agent.host.read(alloc_path(agent, alloc, f"t/local/{name}"))

    password, user = read("db").split()
    assert password == "s3cret" and user.startswith("v-")
    wait_until(lambda: "PASSWORD=s3cret\n" in read("env"), what="the secret of Vault")
    assert "OWN=hidden\n" in read("env")
    shown = agent.cli("job", "inspect", "secrets").stdout
    shown += agent.cli("alloc", "status", alloc["ID"]).stdout
    assert "s3cret" not in shown + agent.host.journal()
    restart_hard(agent)  # the user of the database stays, and so does the task
    renews = "write sys/leases/renew"
    wait_until(
        lambda: renews in ask(agent, "GET", "test/state")["requests"], what="a renewed lease"
    )
    assert read("db").split() == [password, user] and count(agent, alloc, "starts") == 1
    assert ask(agent, "GET", "test/state")["leases"]
    agent.cli("job", "stop", "-detach", "secrets")
    wait_until(lambda: not ask(agent, "GET", "test/state")["leases"], what="leases to end")
    purge(agent, "secrets")


LONG_TURNS = """
update {
  min_healthy_time = "1h"
  healthy_deadline = "2h"
}
"""
SHORT_LEASE = """
vault {}
template {
  destination = "local/cert"
  rolling     = true
  data        = <<EOT
{{ with pkiCert "pki/issue/web" "common_name=a.example" "ttl=15s" }}{{ .Cert }}{{ end }}
EOT
}
"""


def test_no_task_waits_for_its_turn_past_the_end_of_a_lease(agent):
    agent.run_job(job("short", SCRIPT, 2, in_group=LONG_TURNS, in_task=SHORT_LEASE))
    allocs = agent.wait_allocs("short", count=2)

    def restarted():
        return all(count(agent, alloc, "starts") > 1 for alloc in allocs)

    wait_until(restarted, what="a restart of both")
    turns = [agent.get(f"/v1/allocation/{alloc['ID']}").get("Turn") for alloc in allocs]
    assert sorted(bool(turn and turn["Given"]) for turn in turns) == [False, True]
    purge(agent, "short")


def test_a_job_for_a_vault_that_nobody_knows_is_refused(agent):
    agent.host.write("/tmp/x.hcl", job("x", in_task='vault {\n cluster = "infra"\n}'))
    done = agent.cli("job", "run", "-detach", "/tmp/x.hcl", check=False)
    assert done.returncode and 'Vault "infra" not enabled' in done.stderr
