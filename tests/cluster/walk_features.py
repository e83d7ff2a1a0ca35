# SPDX-License-Identifier: Apache-2.0
"""Steps of the random walk: templates, services, checks, identities, Vault and Consul."""

import jobs
from cluster import wait_until
from jobs import alloc_path
from signed import claims, is_signed
from test_checks import check, results, wait_status
from walk_agent import end_drain, kill, restart
from walk_base import step
from walk_jobs import put_variable

# ---- templates, services, checks and identities ----
#
# Each of these steps replaces the allocation of a job of its own. Most leave it running, so that
# later steps find watches, checks and tokens at work when they restart the agent or restore a
# snapshot.

# The task records its environment and appends a line to a file for each start and each SIGUSR1.
RECORDER = """
cd $NOMAD_TASK_DIR; trap 'echo >>signals' USR1; env >env; touch fine; echo >>starts
while :; do sleep 100000 & wait; done
"""
TEMPLATE = """
template {
  destination = "local/%s"
  change_mode = "%s"
  splay       = "0s"
  data        = %s
  %s
}
"""
# The HTTP and TCP checks probe the agent's own API, which saves the task a server.
SERVICE = """
service {
  name     = "%s"
  provider = "%s"
  tags     = ["%s"]
  address  = "127.0.0.1"
  port     = "4646"
  %s
}
"""
CHECKS = check("http", path="/v1/status/leader", timeout="5s") + check("tcp", timeout="5s")
CHECKS += check("script", command="/bin/sh", args=["-c", "ls $NOMAD_TASK_DIR/fine"], timeout="5s")


def template(name, text, mode="noop", more=""):
    return TEMPLATE % (name, mode, jobs.quoted(text), more)


def submit(walk, name, in_task="", in_group=""):
    """Registers a version of a job that needs a new allocation, and returns that allocation."""
    end_drain(walk)
    script = f"{RECORDER}# {walk.unique('step')}"
    text = jobs.job(name, script, in_task=in_task, in_group=in_group)
    parsed = walk.request("POST", "/v1/jobs/parse", {"JobHCL": text, "Canonicalize": True})
    index = walk.request("PUT", "/v1/jobs", {"Job": parsed})["JobModifyIndex"]

    def placed():
        return [alloc for alloc in walk.agent.allocs(name) if alloc["CreateIndex"] > index]

    (alloc,) = wait_until(placed, what=f"a new allocation of {name}")
    return alloc


def deploy(walk, name, **blocks):
    """Like submit(), but returns when the task has started."""
    alloc = submit(walk, name, **blocks)
    wait_started(walk, alloc)
    return alloc


def wait_started(walk, alloc):
    wait_file(walk, alloc, "starts", "\n")
    wait_until(lambda: jobs.task_state(walk.agent, alloc)["State"] == "running", what="the task")


def read(walk, alloc, path):
    return walk.agent.host.read(alloc_path(walk.agent, alloc, f"t/{path}"))


def wait_file(walk, alloc, name, text):
    def has_text():
        found = read(walk, alloc, f"local/{name}")
        assert found == text, found
        return True

    wait_until(has_text, what=f"{text!r} in {name}")


def interrupt_the_agent(walk):
    """Restarts the agent in the middle of every other occurrence of a step."""
    if walk.alternate(False, True):
        walk.dice.choice([restart, kill])(walk)


SYSTEMD = """
logs { journal = true }
systemd {
  notify = true
  socket "web" {}
  credential "name" { value = "${NOMAD_ALLOC_ID}" }
}
"""


@step(1)
def serve_as_a_systemd_service(walk):
    network = 'network {\n port "web" { static = 8037 }\n}'
    alloc = submit(walk, "walk-systemd", in_task=SYSTEMD, in_group=network)
    wait_file(walk, alloc, "starts", "\n")
    env = dict(line.partition("=")[::2] for line in read(walk, alloc, "local/env").splitlines())
    assert walk.agent.host.read(f"{env['CREDENTIALS_DIRECTORY']}/name") == alloc["ID"]
    interrupt_the_agent(walk)
    notify = ["systemd-notify", "--ready", "--status=up"]
    walk.agent.host.run("env", f"NOTIFY_SOCKET={env['NOTIFY_SOCKET']}", *notify)
    wait_started(walk, alloc)
    walk.agent.cli("job", "logs", "walk-systemd")


@step(1)
def operate_a_task(walk):
    """Unlike the steps that pick any allocation, this one knows that every request must work."""
    alloc = deploy(walk, "walk-operated")
    path = f"/v1/client/allocation/{alloc['ID']}"
    assert walk.agent.cli("alloc", "exec", alloc["ID"], "/bin/echo", "x").stdout == "x\n"
    walk.request("PUT", f"{path}/signal", {"Signal": "SIGUSR1"})
    wait_file(walk, alloc, "signals", "\n")
    walk.request("PUT", f"{path}/restart", {})
    wait_file(walk, alloc, "starts", "\n" * 2)
    walk.request("PUT", f"{path}/pause", {"ScheduleState": "pause"})
    wait_until(lambda: not jobs.main_pid(walk.agent, alloc), what="the task to pause")
    walk.request("PUT", f"{path}/pause", {"ScheduleState": "run"})
    wait_file(walk, alloc, "starts", "\n" * 3)


@step(4)
def render_a_variable(walk):
    mode, more, record, lines = walk.alternate(
        ("noop", "", "starts", 1),
        ("restart", "env = true", "starts", 2),
        ("signal", 'change_signal = "SIGUSR1"', "signals", 1),
        ("script", 'change_script {\n command = "/bin/sh"\n timeout = "1m"\n args = %s\n}'
         % '["-c", "echo >>$NOMAD_TASK_DIR/scripts"]', "scripts", 1),
    )
    path, first, second = "nomad/jobs/walk-template", walk.unique("first"), walk.unique("second")
    put_variable(walk, path, first)
    text = 'VALUE={{ with nomadVar "%s" }}{{ .value }}{{ end }}' % path
    alloc = deploy(walk, "walk-template", in_task=template("out", text, mode, more))
    assert read(walk, alloc, "local/out") == f"VALUE={first}"
    put_variable(walk, path, second)
    wait_file(walk, alloc, "out", f"VALUE={second}")
    wait_file(walk, alloc, record, "\n" * lines)
    if mode == "restart":
        assert f"VALUE={second}\n" in read(walk, alloc, "local/env")


@step(2)
def register_a_service(walk):
    tag = walk.unique("tag")
    text = '{{ range nomadService "%s.listed" }}{{ .Address }}:{{ .Port }}{{ end }}' % tag
    service = SERVICE % ("listed", "nomad", tag, "")
    alloc = deploy(walk, "walk-service", in_group=service, in_task=template("out", text))

    def instances():
        return [s["AllocID"] for s in walk.agent.get("/v1/service/listed") if tag in s["Tags"]]

    wait_until(lambda: instances() == [alloc["ID"]], what="the service")
    wait_file(walk, alloc, "out", "127.0.0.1:4646")
    if walk.alternate(False, True):
        walk.request("DELETE", walk.job("walk-service"))
        wait_until(lambda: not instances(), what="the service to be deregistered")


@step(2)
def fail_a_check(walk):
    service = SERVICE % ("checked", "nomad", walk.unique("tag"), CHECKS)
    alloc = deploy(walk, "walk-checks", in_group=service)
    wait_status(walk.agent, alloc, http="success", tcp="success", script="success")
    interrupt_the_agent(walk)
    walk.agent.host.run("rm", alloc_path(walk.agent, alloc, "t/local/fine"))
    wait_status(walk.agent, alloc, http="success", tcp="success", script="failure")


@step(2)
def use_an_identity(walk):
    """The short-lived identity continues to be renewed during later steps."""
    blocks = "identity {\n file = true\n}\n"
    blocks += 'identity {\n name = "short"\n aud = ["walk"]\n ttl = "8s"\n file = true\n}'
    value = walk.unique("own")
    put_variable(walk, "nomad/jobs/walk-identity", value)
    alloc = deploy(walk, "walk-identity", in_task=blocks)
    first = read(walk, alloc, "secrets/nomad_short.jwt").strip()
    assert claims(first)["nomad_allocation_id"] == alloc["ID"]
    assert is_signed(first, walk.request("GET", "/.well-known/jwks.json")["keys"])
    header = "Authorization: Bearer " + read(walk, alloc, "secrets/nomad_token").strip()
    socket = alloc_path(walk.agent, alloc, "t/secrets/api.sock")
    url = "http://localhost/v1/var/nomad/jobs/walk-identity"
    found = walk.agent.host.run("curl", "-sSf", "--unix-socket", socket, "-H", header, url)
    assert f'"{value}"' in found.stdout
    if walk.alternate(False, True):
        wait_until(
            lambda: claims(read(walk, alloc, "secrets/nomad_short.jwt"))["exp"]
            > claims(first)["exp"],
            what="a renewed identity",
        )


# ---- Vault ----

VAULT_TASK = """
vault {}
secret "stored" {
  provider = "vault"
  path     = "kv/walk"
}
env {
  STORED = "${secret.stored.value}"
}
"""


@step(2, "vault")
def read_vault_secrets(walk):
    """The short-lived certificate continues to be reissued during later steps."""
    value = walk.unique("secret")
    walk.vault.call("POST", "kv/data/walk", {"data": {"value": value}})
    certificate = '{{ with pkiCert "pki/issue/web" "common_name=a" "ttl=10s" }}{{ .Cert }}{{ end }}'
    blocks = VAULT_TASK + template("cert", certificate)
    blocks += template("out", '{{ with secret "kv/walk" }}{{ .Data.data.value }}{{ end }}')
    alloc = deploy(walk, "walk-secrets", in_task=blocks)
    interrupt_the_agent(walk)
    assert read(walk, alloc, "local/out") == value
    assert f"STORED={value}\n" in read(walk, alloc, "local/env")
    assert read(walk, alloc, "local/cert").startswith("-----BEGIN CERTIFICATE-----")
    token = read(walk, alloc, "secrets/vault_token")
    assert walk.vault.lookup_token(token)["policies"] == ["default", "walk"]


@step(1, "vault")
def wait_for_a_sealed_vault(walk):
    walk.vault.seal()
    alloc = submit(walk, "walk-sealed", in_task="vault {}")
    wait_until(lambda: "Vault is sealed" in str(jobs.events(walk.agent, alloc)), what="the event")
    walk.vault.unseal()
    wait_started(walk, alloc)
    token = read(walk, alloc, "secrets/vault_token")
    assert walk.vault.lookup_token(token)
    walk.request("DELETE", walk.job("walk-sealed"))
    wait_until(lambda: not walk.vault.lookup_token(token), what="the token to be revoked")


# ---- Consul ----


@step(2, "consul")
def register_in_consul(walk):
    name = walk.unique("in-consul")
    alloc = deploy(walk, "walk-consul", in_group=SERVICE % (name, "consul", "tag", CHECKS))
    passing = {"http": "passing", "tcp": "passing", "script": "passing"}
    wait_until(lambda: walk.consul.check_states(name) == passing, what="passing checks")
    assert set(results(walk.agent, alloc)) == set(passing)
    if walk.alternate(False, True):
        walk.request("DELETE", walk.job("walk-consul"))
        wait_until(lambda: not walk.consul.services(name), what="the service to be deregistered")


@step(2, "consul")
def render_a_consul_key(walk):
    first, second = walk.unique("first"), walk.unique("second")
    walk.consul.put_key("walk/key", first)
    text = '{{ key "walk/key" }}{{ range tree "walk" }} {{ .Key }}{{ end }}'
    text += '{{ range service "consul" }} {{ .Node }}{{ end }}'
    alloc = deploy(walk, "walk-key", in_task="consul {}\n" + template("out", text))
    assert read(walk, alloc, "local/out").startswith(f"{first} key")
    interrupt_the_agent(walk)
    walk.consul.put_key("walk/key", second)
    wait_file(walk, alloc, "out", f"{second} key {walk.consul.NODE}")
    assert walk.consul.token_is_valid(read(walk, alloc, "secrets/consul_token"))


@step(1, "consul")
def follow_a_consul_key(walk):
    value = walk.unique("followed")
    walk.consul.put_key("followed/key", value)
    wait_until(
        lambda: walk.agent.get("/v1/var/followed/key")["Items"]["value"] == value,
        what="the key's variable",
    )


@step(1, "consul")
def replace_consul(walk):
    """The new Consul knows none of the keys, services and tokens of the old one."""
    walk.consul.stop()
    walk.consul.start(walk.consul.root_token).enable_login()
    follow_a_consul_key(walk)
