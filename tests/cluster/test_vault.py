# SPDX-License-Identifier: Apache-2.0
"""Tokens and secrets of a real Vault, set up with the commands of the manual."""

import base64
import glob
import json

import pytest
from cluster import Agent, wait_until
from conftest import need_binary
from jobs import (
    CONFIG,
    alloc_path,
    blocks_of,
    commands,
    events,
    job,
    metric,
    outages,
    purge,
    ready,
    restart_hard,
    said,
)
from peer_servers import Consul, Vault, make_certificate

AGENT_URL = "http://127.0.0.1:4646"
ISSUER = CONFIG.replace("server {", f'server {{\n  oidc_issuer = "{AGENT_URL}"', 1)
VAULT = """
vault {
  enabled          = true
  address          = "http://127.0.0.1:8200"
  create_from_role = "plain"
}
vault {
  name    = "public"
  enabled = true
  address = "https://127.0.0.1:8201"
}
vault {
  name    = "pinned"
  enabled = true
  address = "https://127.0.0.1:8201"
  ca_file = "/etc/peers/other.crt"
}
"""
TRUST = f"""
cat {Vault.CERTIFICATE} >>/etc/ssl/certs/ca-certificates.crt
cp {Vault.CERTIFICATE} /etc/ssl/certs/$(openssl x509 -hash -noout -in {Vault.CERTIFICATE}).0
"""
# This task counts its starts and signals, and saves its environment.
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
    server = Vault(host, is_ha=True)
    Consul(host).start()
    return server.start()


@pytest.fixture(scope="module")
def agent(host, vault):
    need_binary()
    host.run("sh", "-ec", TRUST)
    make_certificate(host, "/etc/peers/other")
    agent = ready(Agent(host, args=[], config=ISSUER + VAULT).start())
    wait_until(lambda: agent.get("/.well-known/jwks.json")["keys"], what="a signing key")
    script = commands("templates.md", "vault-setup")
    vault.shell(script.replace("https://nomad.example.com:4646", AGENT_URL))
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
    def detected_version():
        (node,) = agent.get("/v1/nodes")
        return agent.get(f"/v1/node/{node['ID']}")["Attributes"].get("vault.version")

    assert wait_until(detected_version, what="a node with Vault") == vault.version()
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


def test_ca_file_replaces_the_authorities_of_the_system(agent):
    """The system trusts Vault's certificate, and the file of the cluster "pinned" does not."""
    (node,) = agent.get("/v1/nodes")

    def attributes():
        return agent.get(f"/v1/node/{node['ID']}")["Attributes"]

    wait_until(lambda: "vault.public.version" in attributes(), what="the trusted Vault")
    assert "vault.pinned.version" not in attributes()
    wait_until(lambda: metric(agent, "nomad.client.vault.up", cluster="pinned") == 0, what="down")
    assert 'Vault "pinned" is unavailable: SSL certificate' in agent.host.journal("nomad")
    agent.host.run("cp", Vault.CERTIFICATE, "/etc/peers/other.crt")
    wait_until(lambda: "vault.pinned.version" in attributes(), what="the new file to count")


READS = """
vault {
  role = "%s"
}
template {
  destination = "local/value"
  splay       = "0s"
  data        = <<EOT
{{ with %s }}{{ %s }}{{ end }}
EOT
}
"""
LATE_WORD = "(secret .path.Value).Data.data.word"
SHORT_IDENTITY = 'identity {\n name = "x"\n aud = ["a"]\n ttl = "10s"\n env = true\n}'


@pytest.fixture(scope="module")
def slow(agent, vault, database):
    """Starts the jobs of several tests that mostly wait, so that they wait at the same time."""
    role(vault, "periodic", token_period=12)
    role(vault, "batch", token_type="batch", token_ttl=15)
    role(vault, "capped", token_ttl=40, token_max_ttl=40)
    statements = ["SELECT pg_sleep(6)", CREATE_USER]
    body = {"db_name": "postgres", "creation_statements": statements, "default_ttl": "1h"}
    vault.call("POST", "database/roles/slow", body)
    vault.call("POST", "pki/roles/brief", {"allow_any_name": True, "key_type": "ec", "ttl": 9})
    vault.call("POST", "kv/data/word", {"data": {"word": "one"}})
    blocks = {
        "late": READS % ("periodic", 'nomadVar "nomad/jobs/late"', LATE_WORD) + SHORT_IDENTITY,
        "expiring": (READS % ("periodic", 'nomadVar "nomad/jobs/expiring"', LATE_WORD)).replace(
            "vault {", "vault {\n allow_token_expiration = true"
        ),
        "capped": 'vault {\n role = "capped"\n allow_token_expiration = true\n}',
        "batch": READS % ("batch", 'secret "kv/word"', ".Data.data.word"),
        "slow": READS % ("plain", 'secret "database/creds/slow"', ".Data.username"),
        "denied": READS % ("plain", 'pkiCert "pki/issue/brief" "common_name=a.example"', ".Cert"),
    }
    for name, text in blocks.items():
        agent.run_job(job(name, SCRIPT, in_task=text))
    allocs = {name: wait_until(lambda: agent.allocs(name), what=name)[0] for name in blocks}
    tokens = {name: token_of(agent, alloc) for name, alloc in allocs.items()}
    agent.wait_allocs("denied")
    vault.call("DELETE", "pki/roles/brief")
    return {name: (allocs[name], tokens[name]) for name in blocks}


@pytest.mark.extended
def test_a_token_near_its_maximum_is_replaced_before_a_start(agent, vault, slow):
    alloc, token = slow["capped"]
    wait_until(lambda: (vault.lookup_token(token) or {"ttl": 0})["ttl"] < 12, what="its last third")
    agent.cli("alloc", "restart", alloc["ID"])
    wait_until(lambda: count(agent, alloc, "starts") == 2, what="the second start")
    assert token_of(agent, alloc) != token and not said(agent, alloc, "new Vault token")
    purge(agent, "capped")


@pytest.mark.usefixtures("slow")
def test_a_token_is_renewed_and_a_new_one_notifies_the_task(agent, vault):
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


def local_file(agent, alloc, name):
    return agent.host.read(alloc_path(agent, alloc, f"t/local/{name}"))


def test_tokens_are_renewed_while_the_task_waits_for_a_variable(agent, vault, slow):
    alloc, token = slow["late"]
    created = vault.lookup_token(token)["creation_time"]
    wait_until(lambda: vault.lookup_token(token)["last_renewal_time"] > created + 12, what="age")
    assert "waiting for nomadVar nomad/jobs/late" in outages(agent, "late")
    agent.cli("var", "put", "nomad/jobs/late", "path=kv/word")
    agent.wait_allocs("late")
    assert local_file(agent, alloc, "value").strip() == "one"
    wait_until(lambda: f"VAULT_TOKEN={token}\n" in local_file(agent, alloc, "env"), what="a start")
    claims = local_file(agent, alloc, "env").split("NOMAD_TOKEN_x=")[1].split(".")[1]
    expiry = json.loads(base64.urlsafe_b64decode(claims + "=="))["exp"]
    assert expiry > events(agent, alloc, "Started")[0]["Time"] / 1e9
    purge(agent, "late")


def test_a_token_is_left_to_expire_only_once_its_task_has_started(agent, vault, slow):
    alloc, token = slow["expiring"]
    created = vault.lookup_token(token)["creation_time"]
    wait_until(lambda: vault.lookup_token(token)["last_renewal_time"] > created + 12, what="age")
    agent.cli("var", "put", "nomad/jobs/expiring", "path=kv/word")
    agent.wait_allocs("expiring")
    wait_until(lambda: not vault.lookup_token(token), what="the token to expire")
    assert (token_of(agent, alloc), count(agent, alloc, "starts")) == (token, 1)
    purge(agent, "expiring")


def test_a_token_that_may_expire_may_be_revoked_and_is_not_used_again(agent, vault):
    """The control gets a new token after its first lookup, which is due at the same time."""
    blocks = {"once": "vault {\n allow_token_expiration = true\n}", "control": "vault {}"}
    allocs, tokens = {}, {}
    for name, block in blocks.items():
        agent.run_job(job(name, SCRIPT, in_task=block))
        (allocs[name],) = agent.wait_allocs(name)
        tokens[name] = token_of(agent, allocs[name])
        vault.call("POST", "auth/token/revoke", {"token": tokens[name]})
    wait_until(lambda: count(agent, allocs["control"], "starts") == 2, what="the control's restart")
    assert token_of(agent, allocs["once"]) == tokens["once"]
    agent.cli("alloc", "restart", "-all-tasks", allocs["once"]["ID"])
    wait_until(lambda: count(agent, allocs["once"], "starts") == 2, what="the second start")
    assert vault.lookup_token(token_of(agent, allocs["once"]))
    purge(agent, *blocks)


def test_a_batch_token_is_replaced_before_it_expires(agent, vault, slow):
    alloc, first = slow["batch"]
    assert first.startswith("hvb.")
    wait_until(lambda: said(agent, alloc, "new Vault token acquired"), what="a new token")
    assert token_of(agent, alloc) != first and vault.lookup_token(token_of(agent, alloc))
    assert not said(agent, alloc, "does not renew")
    purge(agent, "batch")


def test_vault_may_take_more_than_five_seconds_to_answer(agent, vault, slow):
    agent.wait_allocs("slow")
    assert len(leases(vault, "database/creds/slow")) == 1
    purge(agent, "slow")


def test_a_secret_that_cannot_be_read_again_is_reported_once(agent, slow):
    alloc, _ = slow["denied"]
    (message,) = wait_until(lambda: said(agent, alloc, "cannot be updated"), what="the event")
    assert "unknown role: brief" in message and message in outages(agent, "denied")
    assert message in agent.host.journal("nomad")
    purge(agent, "denied")


def test_a_revoked_lease_is_noticed_when_the_process_ends(agent, vault, database):
    """Otherwise a program that exits without a login would use up its restarts with that lease."""
    reads = READS % ("plain", 'secret "database/creds/web"', ".Data.username")
    agent.run_job(job("revoked", SCRIPT, in_task=reads))
    (alloc,) = agent.wait_allocs("revoked")
    user = local_file(agent, alloc, "value")
    vault.call("PUT", "sys/leases/revoke-prefix/database/creds/web", {"sync": True})
    agent.cli("alloc", "restart", alloc["ID"])
    wait_until(lambda: local_file(agent, alloc, "value") != user, what="another user")
    purge(agent, "revoked")


def test_a_task_waits_for_a_vault_that_is_away(agent, vault):
    vault.seal()
    agent.run_job(job("waits", SCRIPT, in_task="vault {\n disable_file = true\n}"))
    (alloc,) = agent.wait_allocs("waits", "pending")
    why = wait_until(lambda: events(agent, alloc, "Task Setup")[1:], what="why it waits")
    assert 'waiting for Vault "default": HTTP status 503: Vault is sealed' in str(why)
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
    restart_hard(agent)  # The database user and the task both survive the restart.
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
    script = commands("identity.md", "vault-role")
    vault.shell(script.replace("https://nomad.example.com", AGENT_URL))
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


def test_no_task_waits_for_a_restart_slot_past_its_lease(agent):
    agent.run_job(job("short", SCRIPT, 2, in_group=LONG_TURNS, in_task=SHORT_LEASE))
    allocs = agent.wait_allocs("short", count=2)

    def restarted():
        return all(count(agent, alloc, "starts") > 1 for alloc in allocs)

    wait_until(restarted, what="a restart of both")
    turns = [agent.get(f"/v1/allocation/{alloc['ID']}").get("Turn") for alloc in allocs]
    assert sorted(bool(turn and turn["Given"]) for turn in turns) == [False, True]
    purge(agent, "short")


def test_a_job_for_an_unknown_vault_cluster_is_refused(agent):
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


# ---- a task's life; this test leaves the first server a standby, so it comes last ----

# Reads its credentials only when it starts or is signalled, and logs in again and again.
LOGS_IN = """
cd $NOMAD_TASK_DIR
load() { . ../secrets/db; echo $(cat ../secrets/vault_token) $PGUSER >>loads; }
trap load USR1
load
while :; do
  user=$PGUSER
  psql -h 127.0.0.1 postgres -c '' 2>>errors
  echo $user $? >>logins
  sleep 0.3
done
"""
CREDENTIALS = """
vault {
  role          = "%(role)s"
  change_mode   = "%(mode)s"
  change_signal = "SIGUSR1"
}
template {
  destination   = "secrets/db"
  change_mode   = "%(mode)s"
  change_signal = "SIGUSR1"
  splay         = "0s"
  data          = <<EOT
{{ with secret "database/creds/app" }}
export PGUSER={{ .Data.username }} PGPASSWORD={{ .Data.password }}
{{ end }}
EOT
}
"""
SEALED = """Vault "default" does not renew the task's token: HTTP status 503: Vault is sealed"""


@pytest.mark.extended
def test_a_task_logs_in_through_new_tokens_a_restart_a_seal_and_a_failover(agent, vault, database):
    """Vault drops a database user when the token that leased it expires. Each disruption begins
    when the tokens are new, and their successors are due 5 s before they expire."""
    role(vault, "limited", token_ttl=15, token_max_ttl=15)
    role(vault, "renewed", token_period=12)
    second = vault.add_server(8210)

    def start(name, **values):
        agent.run_job(job(name, LOGS_IN, memory=64, in_task=CREDENTIALS % values))

    def rows(alloc, name):
        return [line.split() for line in local_file(agent, alloc, name).splitlines()]

    def wait_for_token(number):
        for alloc in allocs.values():
            wait_until(lambda: len(rows(alloc, "loads")) >= number, what=f"token {number}")

    def vault_is_up():
        return metric(agent, "nomad.client.vault.up", cluster="default")

    for mode in ("restart", "signal"):
        start(mode, role="limited", mode=mode)
    allocs = {mode: agent.wait_allocs(mode)[0] for mode in ("restart", "signal")}
    wait_for_token(1)
    vault.seal()
    restart_hard(agent)
    wait_until(lambda: vault_is_up() == 0, what="the metric of a sealed Vault")
    wait_until(lambda: "Vault is sealed" in outages(agent, "restart"), what="the outage")
    vault.unseal()

    wait_for_token(2)
    assert not outages(agent, "restart")
    before = len(said(agent, allocs["signal"], SEALED))
    vault.seal()
    wait_until(lambda: len(said(agent, allocs["signal"], SEALED)) > before, what="a failed request")
    counted = metric(agent, "nomad.client.outages", subject="vault")
    vault.unseal()
    assert counted

    second.unseal(standby=True)
    wait_for_token(3)
    vault.shell("vault operator step-down")
    wait_until(lambda: second.request("GET", "sys/health")[0] == 200, what="the failover")
    wait_until(lambda: vault.request("GET", "sys/mounts")[0] == 307, what="redirects")
    start("renewed", role="renewed", mode="restart")
    (renewed,) = agent.wait_allocs("renewed")

    wait_for_token(4)
    restart_hard(agent)
    wait_until(lambda: vault_is_up() == 1, what="the metric of an unsealed Vault")
    for alloc in allocs.values():
        third = rows(alloc, "loads")[2][0]
        wait_until(lambda: not second.lookup_token(third), what="the third token to expire")
    wait_until(lambda: second.lookup_token(token_of(agent, renewed))["last_renewal_time"])
    assert len(rows(renewed, "loads")) == 1
    for mode, alloc in allocs.items():
        kinds = [event["Type"] for event in events(agent, alloc)]
        tokens, users = zip(*rows(alloc, "loads"))
        assert len(set(tokens)) == len(set(users)) == len(users)
        assert ("Restart Signaled" in kinds) == (mode == "restart")
        assert ("Signaling" in kinds) == (mode == "signal")
        logins = rows(alloc, "logins")
        assert {user for user, status in logins if status == "0"} >= set(users[:4])
        assert not [user for user, status in logins if status == "2"], rows(alloc, "errors")
        log = [line for line in agent.host.journal("nomad").splitlines() if alloc["ID"] in line]
        ended = "Recovered: the task has a valid Vault token"
        began = SEALED.partition(":")[0]  # Vault gives another reason while it is being unsealed.
        reports = [began in line for line in log if began in line or ended in line]
        assert reports in ([True, False], [True, False] * 2) and not outages(agent, mode)
    purge(agent, "renewed", *allocs)
    wait_until(lambda: not leases(second, "database/creds/app"), what="revocations by redirect")
