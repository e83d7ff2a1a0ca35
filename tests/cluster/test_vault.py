# SPDX-License-Identifier: Apache-2.0
"""Tokens and secrets of a real Vault, set up with the commands of the manual."""

import glob

import pytest
from cluster import Agent, wait_until
from conftest import need_binary
from jobs import CONFIG, alloc_path, blocks_of, events, job, purge, ready, restart_hard
from peer_servers import Vault

AGENT_URL = "http://127.0.0.1:4646"
ISSUER = CONFIG.replace("server {", f'server {{\n  oidc_issuer = "{AGENT_URL}"', 1)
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


def manual_block(page, title, start):
    """Returns the one example of a section that begins with the given text."""
    (block,) = [block for block in blocks_of(page, title) if block.startswith(start)]
    return block


def task_body(example):
    """Returns what an example has inside its `task` block."""
    return example[example.index("{") + 1:example.rindex("}")]


def role(vault, name, **more):
    body = {"role_type": "jwt", "bound_audiences": ["vault.io"], "user_claim": "sub"}
    vault.call("POST", f"auth/jwt-nomad/role/{name}", body | {"token_policies": ["app"]} | more)


@pytest.fixture(scope="module")
def vault(host):
    return Vault(host).start()


@pytest.fixture(scope="module")
def agent(host, vault):
    need_binary()
    agent = ready(Agent(host, args=[], config=ISSUER + VAULT).start())
    wait_until(lambda: agent.get("/.well-known/jwks.json")["keys"], what="a signing key")
    commands = manual_block("templates.md", "Vault and OpenBao", "vault auth enable")
    vault.shell(commands.replace("https://nomad.example.com:4646", AGENT_URL))
    vault.call("POST", "sys/mounts/kv", {"type": "kv", "options": {"version": "2"}})
    vault.enable_pki()
    rules = "".join(f'path "{p}/*" {{ capabilities = ["read"] }}\n' for p in ("kv", "database"))
    rules += 'path "pki/*" { capabilities = ["update"] }'
    vault.call("PUT", "sys/policies/acl/app", {"policy": rules})
    role(vault, "plain", token_ttl="1h")
    return agent


CREATE_USER = """CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'"""


@pytest.fixture(scope="module")
def database(host, vault):
    """Starts a PostgreSQL whose users Vault creates, and returns a function that tries a login."""
    found = sorted(glob.glob("/usr/lib/postgresql/*/bin/initdb"))
    if not found:
        pytest.skip("PostgreSQL is not installed (dist/deps test)")
    programs, data = found[-1].removesuffix("/initdb"), "/var/tmp/postgres"
    host.write("/etc/peers/postgres-password", "admin")
    options = ["--no-sync", "--auth=scram-sha-256", "--pwfile=/etc/peers/postgres-password"]
    host.run("runuser", "-u", "postgres", "--", f"{programs}/initdb", *options, data)
    server = [f"{programs}/postgres", "-D", data, "-k", data]
    host.start_unit("postgres", *server, properties=["User=postgres"])

    def accepts(user, password):
        url = f"postgresql://{user}:{password}@127.0.0.1/postgres"
        return host.run(f"{programs}/psql", url, "-c", "select 1", check=False).returncode == 0

    wait_until(lambda: accepts("postgres", "admin"), what="PostgreSQL")
    vault.call("POST", "sys/mounts/database", {"type": "database"})
    connection = {
        "plugin_name": "postgresql-database-plugin",
        "connection_url": "postgresql://{{username}}:{{password}}@127.0.0.1/postgres",
        "username": "postgres",
        "password": "admin",
        "allowed_roles": "*",
    }
    vault.call("POST", "database/config/postgres", connection)
    for name in ("app", "web"):
        body = {"db_name": "postgres", "creation_statements": CREATE_USER, "default_ttl": "1h"}
        vault.call("POST", f"database/roles/{name}", body)
    return accepts


def leases(vault, path):
    """Returns the properties of the leases that were issued for a path."""
    status, found = vault.request("LIST", f"sys/leases/lookup/{path}/")
    assert status in (200, 404), found
    names = found["data"]["keys"] if status == 200 else []
    bodies = [{"lease_id": f"{path}/{name}"} for name in names]
    return [vault.call("PUT", "sys/leases/lookup", body)["data"] for body in bodies]


def token_of(agent, alloc):
    name = alloc_path(agent, alloc, "t/secrets/vault_token")
    wait_until(lambda: agent.host.run("test", "-s", name, check=False).returncode == 0, what=name)
    return agent.host.read(name)


def count(agent, alloc, what):
    name = alloc_path(agent, alloc, f"t/local/{what}")
    return len(agent.host.run("cat", name, check=False).stdout)


def test_a_task_has_a_token_as_long_as_its_allocation_runs(agent, vault):
    def says():
        (node,) = agent.get("/v1/nodes")
        return agent.get(f"/v1/node/{node['ID']}")["Attributes"].get("vault.version")

    assert wait_until(says, what="a node with Vault") == vault.version()
    agent.run_job(job("lasting", SCRIPT, in_task="vault {}"))
    (alloc,) = agent.wait_allocs("lasting")
    token = token_of(agent, alloc)
    assert vault.lookup_token(token)["policies"] == ["app", "default"]
    name = alloc_path(agent, alloc, "t/local/env")
    wait_until(lambda: f"VAULT_TOKEN={token}\n" in agent.host.read(name), what="its environment")
    restart_hard(agent)
    agent.cli("alloc", "restart", alloc["ID"])
    wait_until(lambda: count(agent, alloc, "starts") == 2, what="the second start")
    assert token_of(agent, alloc) == token
    agent.cli("job", "stop", "-detach", "lasting")
    wait_until(lambda: not vault.lookup_token(token), what="the token to be revoked")
    purge(agent, "lasting")


def test_a_token_is_renewed_and_a_new_one_is_told_of(agent, vault):
    """Both change modes run side by side, because most of the time is spent waiting."""
    ttl = 15  # A renewal is due after two thirds of it, so a busy machine may be 5 s late.
    event_types = {"signal": "Signaling", "restart": "Restart Signaled"}
    role(vault, "short", token_ttl=ttl)
    for mode in event_types:
        change = f'role = "short"\nchange_mode = "{mode}"\nchange_signal = "SIGUSR1"'
        agent.run_job(job(mode, SCRIPT, in_task=f"vault {{\n{change}\n}}"))
    allocs = {mode: agent.wait_allocs(mode)[0] for mode in event_types}
    first = {mode: token_of(agent, alloc) for mode, alloc in allocs.items()}

    def renewed_after_its_first_ttl(token):
        found = vault.lookup_token(token)
        return found["last_renewal_time"] > found["creation_time"] + ttl

    for mode, alloc in allocs.items():
        wait_until(lambda: renewed_after_its_first_ttl(first[mode]), what="two renewals")
        assert (count(agent, alloc, "starts"), count(agent, alloc, "signals")) == (1, 0)
        vault.call("POST", "auth/token/revoke", {"token": first[mode]})
    for mode, alloc in allocs.items():
        wait_until(lambda: token_of(agent, alloc) != first[mode], what="another token")
        assert vault.lookup_token(token_of(agent, alloc))
        if mode == "signal":
            wait_until(lambda: count(agent, alloc, "signals"), what="the signal")
        else:
            wait_until(lambda: count(agent, alloc, "starts") == 2, what="the restart")
        (told,) = wait_until(lambda: events(agent, alloc, event_types[mode]), what="the event")
        assert "new Vault token acquired" in told["DisplayMessage"]
    purge(agent, *event_types)


def test_a_task_waits_for_a_vault_that_is_away(agent, vault):
    vault.seal()
    agent.run_job(job("waits", SCRIPT, in_task="vault {\n disable_file = true\n}"))
    (alloc,) = agent.wait_allocs("waits", "pending")
    said = wait_until(lambda: events(agent, alloc, "Task Setup")[1:], what="why it waits")
    assert 'waiting for Vault "default": HTTP status 503: Vault is sealed' in str(said)
    vault.unseal()
    agent.wait_allocs("waits")
    name = alloc_path(agent, alloc, "t/secrets/vault_token")
    assert agent.host.run("test", "-e", name, check=False).returncode != 0
    name = alloc_path(agent, alloc, "t/local/env")
    wait_until(lambda: "VAULT_TOKEN=" in agent.host.read(name), what="its environment")
    token = agent.host.read(name).split("VAULT_TOKEN=")[1].split()[0]
    assert vault.lookup_token(token)
    vault.seal()
    agent.cli("job", "stop", "-detach", "waits")
    agent.wait_allocs("waits", "complete")
    vault.unseal()
    wait_until(lambda: not vault.lookup_token(token), what="the token to be revoked")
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


def test_secrets_are_in_templates_and_in_the_environment(agent, vault, database):
    vault.call("POST", "kv/data/app/db", {"data": {"password": "s3cret"}})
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
    (lease,) = leases(vault, "database/creds/app")
    assert lease["last_renewal"] is None
    restart_hard(agent)  # the user of the database stays, and so does the task
    wait_until(
        lambda: leases(vault, "database/creds/app")[0]["last_renewal"], what="a renewed lease"
    )
    assert read("db").split() == [password, user] and count(agent, alloc, "starts") == 1
    assert [one["id"] for one in leases(vault, "database/creds/app")] == [lease["id"]]
    agent.cli("job", "stop", "-detach", "secrets")
    wait_until(lambda: not leases(vault, "database/creds/app"), what="leases to end")
    purge(agent, "secrets")


def test_the_manuals_task_gets_a_database_user_that_ends_with_it(agent, vault, database):
    role(vault, "web", token_period="1h")
    example = manual_block("templates.md", "Vault and OpenBao", 'task "web"')
    agent.run_job(job("database", SCRIPT, in_task=task_body(example)))
    (alloc,) = agent.wait_allocs("database")

    def credentials():
        lines = agent.host.read(alloc_path(agent, alloc, "t/local/env")).splitlines()
        environment = dict(line.split("=", 1) for line in lines)
        return environment["DB_USER"], environment["DB_PASSWORD"]

    user, password = wait_until(credentials, what="credentials in the environment")
    assert database(user, password)
    purge(agent, "database")
    wait_until(lambda: not database(user, password), what="the user to be dropped")


def test_the_manuals_role_accepts_the_identity_of_one_job_only(agent, vault):
    commands = manual_block("identity.md", "Who checks them", "vault ")
    vault.shell(commands.replace("https://nomad.example.com", AGENT_URL))
    identity = 'identity {\n name = "vault"\n aud = ["vault.io"]\n ttl = "1h"\n file = true\n}'

    def log_in(name):
        agent.run_job(job(name, in_task=identity))
        (alloc,) = agent.wait_allocs(name)
        jwt = agent.host.read(alloc_path(agent, alloc, "t/secrets/nomad_vault.jwt")).strip()
        return vault.request("POST", "auth/jwt/login", {"role": "web", "jwt": jwt})

    status, reply = log_in("web")
    assert status == 200 and reply["auth"]["policies"] == ["default", "web"], reply
    status, reply = log_in("other")
    assert status == 400 and 'claim "nomad_job_id" does not match' in reply["errors"][0], reply
    purge(agent, "web", "other")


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


# ---- the functions of templates ----

FUNCTIONS = """
vault {
  role = "functions"
}
template {
  destination = "local/key"
  data        = <<EOT
{{ (pkiCert "pki/issue/web" "common_name=a.example" "format=pem_bundle").Key }}
EOT
}
template {
  destination = "local/cert"
  data        = <<EOT
{{ (pkiCert "pki/issue/web" "format=pem_bundle" " common_name = a.example").Cert }}
EOT
}
template {
  destination = "local/values"
  data        = <<EOT
{{ (secret "auth/token/create" "").Auth.ClientToken }}
{{ (secret "kv//data//functions").Data.data.word }}
{{ secrets "kv/100%" }}
{{ with secret "kv/functions" }}{{ .Data.data.large }} {{ .Data.data.nul | base64Encode }}
{{ len .RequestID }}{{ end }} {{ (secret "sys/wrapping/wrap" "a=b").WrapInfo.TTL }}
EOT
}
"""


def test_the_functions_of_templates_follow_consul_template(agent, vault):
    rules = 'path "auth/token/create" { capabilities = ["update"] }\n'
    rules += 'path "kv/metadata/*" { capabilities = ["list"] }\n'
    vault.call("PUT", "sys/policies/acl/functions", {"policy": rules})
    role(vault, "functions", token_ttl="1h", token_policies=["app", "functions"])
    data = {"word": "one", "large": 10**19, "nul": "a\0b"}
    for path in ("functions", "100%25/x"):
        vault.call("POST", f"kv/data/{path}", {"data": data})
    agent.run_job(job("functions", in_task=FUNCTIONS))
    (alloc,) = agent.wait_allocs("functions")
    host, local = agent.host, alloc_path(agent, alloc, "t/local")
    token, *values = host.read(f"{local}/values").split()
    assert values == ["one", "[x]", str(10**19), "YQBi", "36", "300"]
    assert token != token_of(agent, alloc) and vault.lookup_token(token)
    assert host.read(f"{local}/cert").count("-----BEGIN") == 1
    of_key = host.run("openssl", "pkey", "-pubout", "-in", f"{local}/key").stdout
    assert host.run("openssl", "x509", "-pubkey", "-noout", "-in", f"{local}/cert").stdout == of_key
    purge(agent, "functions")
