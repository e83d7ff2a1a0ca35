# SPDX-License-Identifier: Apache-2.0
"""Tests Vault credentials that reach a task indirectly, including across agent restarts."""

import pytest
import test_vault
from cluster import wait_until
from jobs import (
    LIFE,
    alloc_path,
    events,
    job,
    main_pid,
    purge,
    quoted,
    ready,
    restart_hard,
    said,
    stop_as_for_reboot,
    task,
)
from test_vault import CREATE_USER, leases, local_file, role

agent, vault, database = test_vault.agent, test_vault.vault, test_vault.database

# Each process appends the file as it finds it at its start.
SCRIPT = 'cd $NOMAD_TASK_DIR; echo "$(cat f)" >>seen; exec sleep 100000'
ROLE = 'vault {\n role = "%s"\n}\n'
BLOCK = 'secret "s" {\n provider = "vault"\n path = "%s"\n}\n'
LOGIN = 'env {\n LOGIN = "${secret.s.username} ${secret.s.password}"\n}\n'
USER = '{{ (secret "database/creds/%s").Data.username }}'
WORD = '{{ (secret "kv/word").Data.data.word }}'
CLUSTER = 'vault {\n name = "%s"\n enabled = true\n address = "%s"\n token = "%s"\n}\n'
VARIABLE = '{{ with nomadVar "nomad/jobs/%s" }}{{ .x }}{{ end }}'


def template(text, more="", to="local/f"):
    body = f'destination = "{to}"\n splay = "0s"\n data = {quoted(text)}\n {more}'
    return "template {\n %s\n}\n" % body


def put(agent, name, value):
    agent.cli("var", "put", "-force", f"nomad/jobs/{name}", f"x={value}")


def wait_starts(agent, alloc, count):
    """Returns what each process has found in the file."""

    def seen():
        return local_file(agent, alloc, "seen").splitlines()

    wait_until(lambda: len(seen()) >= count, what=f"{count} starts")
    return seen()


@pytest.fixture(scope="module")
def allocs(agent, vault, database):
    """Starts the jobs of all tests that wait for short TTLs, so that the waits overlap."""
    role(vault, "batch", token_type="batch", token_ttl=15)
    role(vault, "periodic", token_period=15)
    user = {"db_name": "postgres", "creation_statements": CREATE_USER, "default_ttl": 15}
    vault.call("POST", "database/roles/brief", user | {"max_ttl": 15})
    vault.call("POST", "database/roles/renewed", user)
    token = template('VAULT_TOKEN={{ env "VAULT_TOKEN" }}', "env = true\n once = true")
    login = BLOCK % "database/creds/brief" + LOGIN + template('{{ env "LOGIN" }}')
    first = LIFE % ("prestart", "false") + ROLE % "periodic"
    first += template(USER % "renewed", to="../alloc/user")
    token += 'shutdown_delay = "200ms"'
    agent.run_job(job("token", SCRIPT, in_task=ROLE % "batch" + token))
    agent.run_job(job("login", SCRIPT, in_task=ROLE % "plain" + login))
    agent.run_job(job("first", in_group=task("p", "raw_exec", "true", first)))
    role(vault, "longer", token_type="batch", token_ttl=45)
    vault.call("POST", "database/roles/gone", user | {"default_ttl": "1h"})
    quiet = 'vault {\n role = "longer"\n change_mode = "noop"\n}\n'
    agent.run_job(job("gone", SCRIPT, in_task=quiet + template(USER % "gone")))
    from_file = template('{{ file "secrets/vault_token" }}', "once = true")
    agent.run_job(job("file", SCRIPT, in_task=ROLE % "batch" + from_file))
    delay = 'restart {\n attempts = 1\n delay = "1h"\n interval = "2h"\n}\n'
    sidecar = LIFE % ("prestart", "true") + ROLE % "periodic" + delay
    sidecar += template(USER % "delayed", to="../alloc/user")
    vault.call("POST", "database/roles/delayed", user)
    agent.run_job(job("crashed", in_group=task("p", "raw_exec", "exit 1", sidecar)))
    names = ("token", "login", "file", "first", "gone", "crashed")
    found = {name: agent.wait_allocs(name)[0] for name in names}
    broken = {"default_ttl": "1h", "creation_statements": "SELECT 1/0"}
    vault.call("POST", "database/roles/gone", user | broken)
    return found


@pytest.mark.parametrize("name", ["token", "login", "file"])
def test_a_template_follows_a_credential_of_its_task(agent, allocs, name):
    seen = wait_starts(agent, allocs[name], 2)
    assert len(set(seen)) == len(seen)
    if name == "token":
        wait_until(lambda: said(agent, allocs[name], "delay of 200ms"), what="the whole delay")
    purge(agent, name)


def test_a_completed_or_delayed_task_keeps_its_lease_until_the_end(agent, vault, allocs):
    def renewal(name="renewed"):
        (lease,) = leases(vault, f"database/creds/{name}")
        return lease["last_renewal"]

    path = alloc_path(agent, allocs["first"], "alloc/user")
    user = agent.host.read(path)
    first = wait_until(renewal, what="a renewal")
    restart_hard(agent)
    wait_until(lambda: renewal() != first, what="a renewal by the next agent")
    assert agent.host.read(path) == user
    delayed = renewal("delayed")
    wait_until(lambda: renewal("delayed") != delayed, what="a renewal during the restart delay")
    purge(agent, "crashed")
    agent.cli("job", "stop", "-detach", "first")
    wait_until(lambda: not leases(vault, "database/creds/renewed"), what="the revocation")


def test_a_task_starts_with_its_old_lease_while_the_successor_is_refused(agent, allocs):
    wait_until(lambda: said(agent, allocs["gone"], "division by zero"), what="the refusal")
    restart_hard(agent)
    agent.cli("alloc", "restart", allocs["gone"]["ID"])
    first, second = wait_starts(agent, allocs["gone"], 2)
    assert first == second
    purge(agent, "gone")


def test_a_new_agent_restarts_no_task_whose_credentials_are_valid(agent, vault, database):
    """One task reads a static role. Another one has a lease, and is within its splay."""
    url = "postgresql://postgres:admin@127.0.0.1/postgres"
    agent.host.run("psql", url, "-c", "create role fixed login")
    body = {"db_name": "postgres", "username": "fixed", "rotation_period": "24h"}
    vault.call("POST", "database/static-roles/fixed", body)
    put(agent, "splay", 1)
    waits = template(USER % "app" + VARIABLE % "splay").replace('"0s"', '"8000h"')
    blocks = {"static": BLOCK % "database/static-creds/fixed", "splay": waits}
    for name, text in blocks.items():
        agent.run_job(job(name, in_task=ROLE % "plain" + text))
    found = [agent.wait_allocs(name)[0] for name in blocks]
    pids = [main_pid(agent, alloc) for alloc in found]
    for value in "234":
        put(agent, "splay", value)
        wait_until(lambda: local_file(agent, found[1], "f").endswith(value), what="the file")
        if value == "2":
            restart_hard(agent)
    assert [main_pid(agent, alloc) for alloc in found] == pids
    purge(agent, *blocks)


@pytest.mark.parametrize("sidecar, work", [("false", "true"), ("true", "exec sleep 100000")])
@pytest.mark.usefixtures("database")
@pytest.mark.extended
def test_after_a_reboot_a_task_waits_for_the_files_of_earlier_ones(agent, vault, sidecar, work):
    first = LIFE % ("prestart", sidecar) + ROLE % "plain" + template("text", to="secrets/own")
    if sidecar == "false":
        first = first.replace("vault {", "vault {\n allow_token_expiration = true")
    first += template(USER % "app", "once = true", to="../alloc/f")
    script = SCRIPT.replace("cat f", "cat $NOMAD_ALLOC_DIR/f")
    agent.run_job(job(f"boot-{sidecar}", script, in_group=task("p", "raw_exec", work, first)))
    (alloc,) = agent.wait_allocs(f"boot-{sidecar}")
    wait_starts(agent, alloc, 1)
    stop_as_for_reboot(agent)
    vault.seal()
    ready(agent.start())
    wait_until(lambda: said(agent, alloc, "does not renew", "p"), what="the outage")
    agent.stop()
    ready(agent.start())
    vault.unseal()
    before, after = wait_starts(agent, alloc, 2)
    assert before != after == agent.host.read(alloc_path(agent, alloc, "alloc/f"))
    assert agent.host.read(alloc_path(agent, alloc, "p/secrets/own")) == "text"
    assert agent.host.read(alloc_path(agent, alloc, "p/secrets/vault_token"))
    assert sidecar == "true" or len(events(agent, alloc, "Started", "p")) == 1
    purge(agent, f"boot-{sidecar}")


@pytest.mark.usefixtures("database")
def test_after_a_reboot_no_task_waits_for_a_later_one_or_for_a_file_without_a_lease(agent, vault):
    vault.call("POST", "kv/data/word", {"data": {"word": "one"}})
    stages = {"prestart": WORD, "poststart": USER % "app"}
    tasks = ""
    for stage, text in stages.items():
        blocks = LIFE % (stage, "false") + ROLE % "plain" + template(text, to=f"../alloc/{stage}")
        tasks += task(stage, "raw_exec", "true", blocks)
    agent.run_job(job("alone", SCRIPT, in_group=tasks))
    (alloc,) = agent.wait_allocs("alone")
    wait_until(lambda: events(agent, alloc, "Terminated", "poststart"), what="the last task")
    stop_as_for_reboot(agent)
    vault.seal()
    ready(agent.start())
    wait_starts(agent, alloc, 2)
    vault.unseal()
    purge(agent, "alone")


def test_a_new_agent_uses_the_last_values_while_vault_is_sealed(agent, vault):
    """One task is between two attempts. The other one follows a variable in the same template."""
    vault.call("POST", "kv/data/word", {"data": {"word": "one"}})
    put(agent, "mixed", 1)
    delayed = BLOCK % "kv/word" + template(WORD) + 'restart {\n delay = "4s"\n}'
    blocks = {"delayed": delayed, "mixed": template(WORD + VARIABLE % "mixed")}
    for name, text in blocks.items():
        agent.run_job(job(name, SCRIPT, in_task=ROLE % "plain" + text))
    found = {name: agent.wait_allocs(name)[0] for name in blocks}
    wait_starts(agent, found["delayed"], 1)
    vault.seal()
    agent.host.run("kill", str(main_pid(agent, found["delayed"])))
    wait_until(lambda: events(agent, found["delayed"], "Restarting"), what="the delay")
    restart_hard(agent)
    put(agent, "mixed", 2)
    assert wait_starts(agent, found["mixed"], 2) == ["one1", "one2"]
    assert wait_starts(agent, found["delayed"], 2) == ["one", "one"]
    wait_until(lambda: said(agent, found["mixed"], "cannot be updated"), what="the outage")


@pytest.mark.extended
def test_a_client_renews_the_token_with_which_it_creates_those_of_tasks(agent, vault):
    vault.unseal()
    rules = 'path "auth/token/create" { capabilities = ["update"] }'
    vault.call("PUT", "sys/policies/acl/parent", {"policy": rules})

    def cluster_with_token(name, **term):
        reply = vault.call("POST", "auth/token/create", {"policies": ["parent", "app"]} | term)
        token = reply["auth"]["client_token"]
        agent.config += CLUSTER % (name, vault.address, token)
        return token

    agent.stop()
    token = cluster_with_token("periodic", period="15s")
    cluster_with_token("limited", ttl="15s", explicit_max_ttl="15s")
    ready(agent.start())
    agent.run_job(job("child", in_task='vault {\n cluster = "periodic"\n policies = ["app"]\n}'))
    child = test_vault.token_of(agent, agent.wait_allocs("child")[0])
    refusal = 'Vault "limited" cannot be renewed: HTTP status 403'
    wait_until(lambda: refusal in agent.host.journal("nomad"), what="the end of the first term")
    assert vault.lookup_token(token)["last_renewal_time"] and vault.lookup_token(child)
    log = agent.host.journal("nomad")
    assert log.count("near its maximum TTL") == 1 and '"periodic" cannot be' not in log
