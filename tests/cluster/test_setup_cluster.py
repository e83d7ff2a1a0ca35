# SPDX-License-Identifier: Apache-2.0
"""The life of a cluster of three servers and two clients from `nomad setup`.

The tests run in order. Certificates live 30 seconds in the gate, and five minutes in the soak run.
"""

import json
import os
import ssl
import time
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

import peers
import pytest
from cluster import Agent, wait_until
from jobs import blocks_of, commands, exec_job
from machines import (
    RECOVERY_KEY,
    TLS,
    TOKEN_FILE,
    api,
    assert_refused,
    footprint,
    has_expired,
    install,
    join_commands,
    new_join_command,
    node_of,
    run_job,
    shell,
    status_text,
    task_processes,
    wipe,
)

LIFETIME = 30 * int(os.environ.get("NOMAD_TEST_SCALE", "1"))
TOKEN = "X-Nomad-Token"


@pytest.fixture(scope="module")
def site(module_hosts):
    machines = install(module_hosts(5))
    first = machines[0]
    create = commands("getting-started.md", "server").strip() + f" -certificate-ttl={LIFETIME}s"
    output = shell(first, create).stdout
    client, server = join_commands(output)
    values = {"ADDRESS": first.address, "CLIENT_TOKEN": client.split()[4]}
    values["SERVER_TOKEN"] = server.split()[4]
    as_client, as_server = commands("getting-started.md", "join").splitlines()
    typed = [as_server, server, as_client, client]
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda host, line: shell(host, line, **values), machines[1:], typed))
    return SimpleNamespace(
        all=machines,
        first=first,
        servers=machines[:3],
        clients=machines[3:],
        output=output,
        typed=[create, server, server, client, client],
    )


def https_agent(site, host):
    agent = Agent(host)
    agent.tls = ssl.create_default_context(cadata=site.first.read(f"{TLS}/ca.pem"))
    agent.token = site.first.read(TOKEN_FILE).strip()
    return agent


def raft_servers(host):
    return api(host, "/v1/operator/raft/configuration")["Servers"]


def reaches_leader(host):
    return api(host, "/v1/status/leader")


def test_one_command_on_each_machine_gives_a_secure_cluster(site):
    for text in TOKEN_FILE, RECOVERY_KEY, "4646/tcp", "4647/tcp", "4648/udp", "20000-32000":
        assert text in site.output
    voters = sorted(s["Address"] for s in raft_servers(site.first) if s["Voter"])
    assert voters == [f"{host.address}:4647" for host in site.servers]
    wait_until(lambda: list(api(site.first, "/v1/agent/keyring/list")["Keys"].values()) == [3])
    for server in site.servers:
        shown = shell(server, commands("getting-started.md", "verify")).stdout
        assert (shown.count("alive"), shown.count("ready")) == (3, 5)
    autopilot = api(site.first, "/v1/operator/autopilot/configuration")
    assert autopilot["ServerStabilizationTime"] == "5s"
    for host in site.all:
        agent = https_agent(site, host)
        assert agent.get("/v1/jobs") == []
        agent.token = None
        assert agent.http("GET", "/v1/jobs")[0] == 403
        assert status_text(host) == "running"
        assert host.unit("nomad", "UnitFileState")["UnitFileState"] == "enabled"
        shell(host, "nomad doctor")
        assert "introduction token" not in host.journal("nomad")


def test_each_secret_is_only_where_it_is_needed(site):
    assert len({host.read(f"{TLS}/agent-key.pem") for host in site.all}) == 5
    shell(site.first, "nomad operator snapshot save /var/lib/nomad/test.snap")
    for host in site.all:
        keys = shell(host, "grep -rl 'PRIVATE KEY' /etc/nomad.d /var/lib/nomad").stdout
        assert keys.split() == [f"{TLS}/agent-key.pem"]
        readable = shell(host, "cd /etc/nomad.d; find setup.hcl */ -type f -perm /077").stdout
        assert readable.split() == ["tls/ca.pem"]
    for client in site.clients:
        assert "encrypt" not in client.read("/etc/nomad.d/setup.hcl")
        assert "403" in shell(client, "nomad job status", check=False).stderr
    elsewhere = "nomad job status -address=https://127.0.0.1:4646 -tls-skip-verify"
    assert "403" in shell(site.first, elsewhere, check=False).stderr
    secret = site.typed[1].split()[4][-32:]
    assert shell(site.first, f"grep -r {secret} /var/lib/nomad", check=False).returncode == 1


def test_the_commands_can_be_repeated(site):
    for host, command in zip(site.all, site.typed, strict=True):
        before = footprint(host)
        assert json.loads(shell(host, f"{command} -json").stdout)["Changed"] is False
        assert footprint(host) == before
    assert "\nnomad-client-" in shell(site.first, commands("setup.md", "automation")).stdout
    assert_refused(site.clients[0], "nomad setup server", "already a client")
    assert_refused(site.servers[1], site.typed[3], "already a server")


def test_no_request_fails_through_three_lifetimes_and_a_leader_change(site):
    allocations = run_job(site.first, "all", "echo up; exec sleep 100000", count=5, kind="system")
    agents = [https_agent(site, host) for host in site.all]
    before = [(footprint(host), task_processes(host)) for host in site.all]
    successor = next(s for s in raft_servers(site.first) if not s["Leader"])
    transfer = f"nomad operator raft transfer-leadership -peer-id={successor['ID']}"
    start, certificates, transferring = time.monotonic(), set(), None
    with ThreadPoolExecutor() as pool:
        while time.monotonic() < start + 3 * LIFETIME:
            if not transferring and time.monotonic() > start + 1.5 * LIFETIME:
                transferring = pool.submit(shell, site.first, transfer)
            for agent, allocation in zip(agents, allocations, strict=True):
                agent.put("/v1/var/probe", {"Items": {"by": agent.host.label}})
                assert agent.get(f"/v1/client/fs/ls/{allocation['ID']}?path=/")
                time.sleep(0.1)  # This only limits the load.
            certificates.add(site.clients[0].read(f"{TLS}/agent.pem"))
    transferring.result()
    assert reaches_leader(site.first) == successor["Address"]
    assert len(certificates) >= 6
    assert [(footprint(host), task_processes(host)) for host in site.all] == before
    assert [status_text(host) for host in site.all] == ["running"] * 5


def test_a_client_finds_servers_that_joined_after_it(site):
    client = site.clients[0]
    only_first = f's/servers = .*/servers = ["{site.first.address}:4647"]/'
    client.run("sed", "-i", only_first, "/etc/nomad.d/setup.hcl")
    shell(site.first, "systemctl stop nomad")
    shell(client, "systemctl restart nomad")
    assert "Nothing was changed" in shell(client, site.typed[3]).stdout
    shell(site.first, "nomad setup server")


def test_a_cluster_comes_back_after_all_certificates_have_expired(site):
    nodes = [node_of(site.first, client)["ID"] for client in site.clients]
    tasks = [task_processes(client) for client in site.clients]
    for host in site.all:
        shell(host, "systemctl stop nomad")
    wait_until(lambda: all(map(has_expired, site.all)), 2 * LIFETIME, "the certificates' expiry")
    for host in site.all:
        shell(host, "systemctl start nomad")
    shell(site.first, "nomad setup server -certificate-ttl=1h")
    for client in site.clients:
        assert "nomad setup token" in status_text(client)
        assert "nomad setup token" in shell(client, "nomad doctor", check=False).stdout
        assert_refused(client, site.typed[3], "has already been used")
        shell(client, new_join_command(site.first))
        assert status_text(client) == "running"
    assert [node_of(site.first, client)["ID"] for client in site.clients] == nodes
    assert [task_processes(client) for client in site.clients] == tasks


def on_node(name):
    return 'constraint {\n attribute = "${node.unique.name}"\n value = "%s"\n}\n' % name


def test_the_default_token_manages_volumes(site):
    token = json.loads(shell(site.first, "nomad setup access -json").stdout)["Token"]
    script = "echo 'type = \"host\"\nname = \"v\"' | nomad volume create -; nomad plugin status"
    shell(site.first, script, NOMAD_TOKEN=token)
    (volume,) = api(site.first, "/v1/volumes?type=host")
    shell(site.first, f"nomad volume delete -type host {volume['ID']}", NOMAD_TOKEN=token)


def test_traefik_sends_no_request_to_a_critical_instance(site):
    """Follows docs/services.md. The leader is a server that has joined."""
    traefik = peers.find("traefik") or pytest.skip(peers.skip_reason("traefik"))
    host = site.clients[0]
    shell(host, f"touch /usr/local/bin/traefik; mount --bind {traefik} /usr/local/bin/traefik")
    here = on_node(node_of(site.first, host)["Name"])
    router, policy, service = blocks_of("services.md", "Traefik")
    site.first.write("/root/traefik.nomad.hcl", router.replace("  group", here + "  group", 1))
    site.first.write("/root/traefik.policy.hcl", policy)
    shell(site.first, commands("services.md", "traefik"))
    script = "cd local; echo $NOMAD_ALLOC_ID >id; touch health; exec python3 -m http.server "
    in_group = here + 'network {\n port "http" {}\n}\n' + service.replace('"5s"', '"1s"')
    text = exec_job("api", script + "$NOMAD_PORT_http", count=2, memory=64, in_group=in_group)
    site.first.run("nomad", "job", "run", "-detach", "-", stdin=text)

    def responders():
        headers = {"Host": "api.example.com"}
        return {host.http("GET", "/id", port=8080, headers=headers)[2].strip() for _ in range(10)}

    def running():
        return {a["ID"] for a in api(site.first, "/v1/job/api/allocations")}

    wait_until(lambda: len(running()) == 2 and responders() == running(), what="both instances")
    ill, well = running()
    host.run("rm", f"/var/lib/nomad/alloc/{ill}/t/local/health")
    wait_until(lambda: responders() == {well}, what="only the healthy instance")
    assert "critical" in shell(site.first, "nomad service info api").stdout
    assert all("omit_critical_services" in s.read("/etc/nomad.d/setup.hcl") for s in site.servers)
    shell(site.first, "for job in api traefik; do nomad job stop -purge $job; done")


def test_a_revoked_client_stays_out_after_a_restore(site):
    client = site.clients[1]
    name = node_of(site.first, client)["Name"]
    stays = 'disconnect {\n lost_after = "1h"\n}\n' + on_node(name)
    (alloc,) = run_job(site.first, "stays", in_group=stays, in_task="identity {\n file = true\n}")
    files = ["client/secret-id", f"alloc/{alloc['ID']}/t/secrets/nomad_token"]
    tokens = [client.read(f"/var/lib/nomad/{file}").strip() for file in files]

    def statuses():
        server = https_agent(site, site.servers[1])
        return [server.http("GET", "/v1/services", headers={TOKEN: t})[0] for t in tokens]

    assert statuses() == [200, 200]
    shell(site.first, "nomad operator snapshot save before.snap")
    shell(site.first, commands("setup.md", "revoke"), NAME=name)
    assert statuses() == [403, 403]

    def is_out():
        return "revoked" in shell(client, "nomad acl auth-method list", check=False).stderr

    wait_until(is_out, what="the end of the client's connection")
    shell(site.first, "nomad operator snapshot restore before.snap")
    records = api(site.first, "/v1/setup/credentials")["Clients"]
    assert {r["Revoked"] for r in records if r["Name"] == name} == {True}
    assert is_out() and statuses() == [403, 403]
    assert_refused(client, site.typed[3], "has already been used")
    shell(client, new_join_command(site.first))
    wait_until(lambda: statuses() == [200, 200], what="the node's new certificate")
    shell(site.first, "nomad job stop -purge -detach stays")


def test_all_servers_are_recovered_from_a_snapshot_and_the_recovery_key(site):
    first, client = site.first, site.clients[0]
    tasks, old_access = task_processes(client), https_agent(site, first)
    shell(first, f"nomad operator snapshot save backup.snap; mv {RECOVERY_KEY} .")
    for server in site.servers:
        shell(server, "systemctl stop nomad")
    for server in site.servers:
        wipe(server)
    restore = commands("setup.md", "restore")
    shell(first, "head -c32 /dev/urandom | base64 >wrong.key")
    assert_refused(first, restore.replace("=recovery", "=wrong"), "is not the recovery key")
    shell(first, restore)
    assert old_access.get("/v1/var/probe")["Items"]
    stats = f"/v1/client/stats?node_id={node_of(first, client)['ID']}"
    wait_until(lambda: old_access.get(stats), what="the client's connection")
    assert task_processes(client) == tasks

    # The new server needs the current gossip key, and it was a client with tasks.
    rotate = "k=$(nomad operator gossip keyring generate); for verb in install use; do"
    shell(first, f"{rotate} nomad operator gossip keyring $verb $k; done")
    assert "Add a third" in shell(client, new_join_command(first, "-server")).stdout
    wait_until(lambda: 2 in api(first, "/v1/agent/keyring/list")["Keys"].values())
    assert task_processes(client) == tasks
