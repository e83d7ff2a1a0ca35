# SPDX-License-Identifier: Apache-2.0
"""What `nomad setup` does to one machine, and what it refuses to do."""

import json

import pytest
from cluster import wait_until
from jobs import commands, job
from machines import (
    RECOVERY_KEY,
    TLS,
    TOKEN_FILE,
    api,
    assert_refused,
    footprint,
    install,
    new_join_command,
    node_of,
    run_job,
    shell,
    status_text,
    task_processes,
    wipe,
)
from test_walk import OPTIONS, SANITIZED, need_sanitized_binary, reports

SITE = "/etc/nomad.d/site.hcl"
SHARED_TEMPLATE = """
template {
  destination = "local/shared"
  change_mode = "noop"
  data        = "{{ with nomadVar \\"shared/db\\" }}{{ .v }}{{ end }}"
}
template {
  destination = "local/list"
  splay       = "0s"
  data        = "{{ range nomadVarList \\"listed\\" }}{{ .Path }}{{ end }}"
}
"""
# Serves the real cluster's public description under another certificate, and logs all requests.
IMPOSTOR = """
import http.server, ssl
server = http.server.HTTPServer(("127.0.0.1", 8443), http.server.SimpleHTTPRequestHandler)
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain("eu-server-nomad.pem", "eu-server-nomad-key.pem")
server.socket = context.wrap_socket(server.socket, server_side=True)
server.serve_forever()
"""
# Stands in for systemctl, and kills `nomad setup` after the agent's Nth start or stop.
KILLER = """#!/bin/sh
/bin/systemctl "$@" || exit
case $1 in start | stop)
    echo >>/root/steps
    [ "$(wc -l </root/steps)" != "$DIE_AT" ] || kill -9 $PPID
esac
"""


@pytest.fixture(scope="module")
def machines(module_hosts):
    return install(module_hosts(3))


@pytest.fixture(scope="module")
def server(machines):
    machines[0].write(SITE, 'server {\n client_introduction {\n enforcement = "strict"\n }\n}\n')
    shell(machines[0], "nomad setup server -region=eu")
    return machines[0]


@pytest.fixture
def bare(machines):
    wipe(machines[1])
    return machines[1]


@pytest.fixture
def other(machines):
    wipe(machines[2])
    return machines[2]


def start_alone(host):
    shell(host, "systemctl enable --now nomad")
    wait_until(lambda: api(host, "/.well-known/jwks.json")["keys"], what="the root key")
    wait_until(lambda: node_of(host, host)["Status"] == "ready", what="the node")


def test_a_dry_run_names_the_files_and_changes_nothing(server, bare):
    for command in "nomad setup server", new_join_command(server):
        wipe(bare)
        before, listing = footprint(bare), "find /etc/nomad.d -type f"
        old = shell(bare, listing).stdout.split()
        shown = shell(bare, f"{command} -dry-run").stdout
        assert footprint(bare) == before
        shell(bare, command)
        new = set(shell(bare, listing).stdout.split()) - set(old)
        assert new == {word for word in shown.split() if word.startswith("/etc/nomad.d/")}
        lines = bare.read("/etc/nomad.d/setup.hcl").splitlines()
        assert [line for line in lines if line not in shown and "encrypt" not in line] == []
        assert "would change nothing" in shell(bare, f"{command} -dry-run").stdout


def test_bad_tokens_are_refused(server, bare, other):
    expired, good = new_join_command(server, "-ttl=1ms"), new_join_command(server)
    assert_refused(bare, expired, "the join token expired at")
    assert_refused(bare, good[:-32] + "0" * 32, "the join token is not valid")
    assert_refused(bare, good[:-1], "incomplete or mistyped")
    assert_refused(bare, f"{good} -server", "this join token is for a client")
    forged = good.replace("nomad-client-", "nomad-server-") + " -server"
    assert_refused(bare, forged, "admits a client, not a server")
    revoked = json.loads(shell(server, "nomad setup token -json").stdout)
    shell(server, f"nomad setup revoke {revoked['ID'][:8]}")
    assert_refused(bare, revoked["Command"], "the join token is not valid")
    shell(other, f"echo {good.split()[4]} | nomad setup join https://{server.address}/ -")
    assert_refused(bare, good, "the join token has already been used")
    at_client = new_join_command(server).replace(server.address, other.address)
    assert_refused(bare, at_client, "not of a client")


def test_a_token_is_sent_only_to_its_own_cluster(server, bare, other):
    command = new_join_command(server)
    shell(other, "nomad setup server")
    assert_refused(bare, command.replace(server.address, other.address), "does not match the join")
    assert_refused(other, command, "already a server of another cluster")
    bare.write("/srv/v1/setup/info", json.dumps(api(server, "/v1/setup/info")))
    shell(bare, "cd /srv; nomad tls ca create; nomad tls cert create -server -region=eu")
    name = "/etc/ssl/certs/$(openssl x509 -noout -hash -in /srv/nomad-agent-ca.pem).0"
    shell(bare, f"cp /srv/nomad-agent-ca.pem {name}")
    bare.start_unit("impostor", "python3", "-c", IMPOSTOR, properties=["WorkingDirectory=/srv"])
    wait_until(lambda: ":8443" in bare.run("ss", "-tln").stdout, what="the impostor")
    diverted = command.replace(f"{server.address}:4646", "127.0.0.1:8443")
    assert_refused(bare, f"{diverted} -timeout=1s", "did not prove that it is a server")
    assert "PUT" not in bare.journal("impostor")


@pytest.mark.extended
def test_problems_are_found_before_the_token_is_used(server, bare):
    command = new_join_command(server, "-server")
    assert_refused(bare, f"{command} -name={node_of(server, server)['Name']}", "is also named")
    command = new_join_command(server)
    assert_refused(bare, command.replace(":4646", ":4647"), "must be the HTTPS port")
    assert_refused(bare, f"{command} -bind=192.0.2.1", "cannot listen on 192.0.2.1")
    assert_refused(bare, f"{command} -datacenter='a b'", "invalid characters")
    assert_refused(bare, f"runuser -u nobody -- {command}", "as root")
    assert_refused(bare, f"flock /etc/nomad.d {command}", "another `nomad setup`")
    bare.write(SITE, "acl {\n  enabled = false\n}\n")
    assert_refused(bare, command, "site.hcl:2")
    shell(bare, f"rm {SITE}; ip rule add dport 4647 prohibit")
    assert_refused(bare, command, "cannot reach the server's RPC port")
    shell(bare, "ip rule del dport 4647 prohibit")
    bare.start_unit("squatter", "python3", "-m", "http.server", "4646")
    wait_until(lambda: ":4646" in bare.run("ss", "-tln").stdout, what="the other program")
    assert_refused(bare, command, "another program uses TCP port 4646")
    shell(bare, f"systemctl stop squatter; https_proxy=http://127.0.0.1:9 no_proxy= {command}")


def test_a_machine_that_was_started_alone_joins_unless_it_has_work(server, bare):
    command = shell(server, commands("setup.md", "token")).stdout.strip()
    start_alone(bare)
    run_job(bare, "old")
    assert_refused(bare, command, "1 job(s)")
    shell(bare, "nomad job stop old")
    wait_until(lambda: api(bare, "/v1/allocations")[0]["ClientStatus"] == "complete")
    shell(bare, f"{command}; test -d /var/lib/nomad/server/state.old-1/raft")
    (allocation,) = run_job(server, "new", in_job='node_pool = "batch"')
    assert allocation["NodeID"] == node_of(server, bare)["ID"]
    assert status_text(bare) == "running"
    shell(server, "nomad job stop -purge new")


def test_a_machine_with_jobs_is_converted_without_restarting_them(bare, other):
    drain = 'client {\n drain_on_shutdown {\n deadline = "1s"\n }\n}\n'
    bare.write(SITE, f"leave_on_interrupt = true\n{drain}")
    start_alone(bare)
    shell(bare, "nomad var put shared/db v=old; nomad var put listed/a v=1")
    (allocation,) = run_job(bare, "web", in_task=SHARED_TEMPLATE)
    tasks = task_processes(bare)
    shell(bare, "nomad operator snapshot save unconverted.snap")
    assert_refused(bare, "nomad setup server -no-client", "tasks that run on it")
    assert_refused(bare, "nomad setup server -region=us", "cannot be changed")
    assert "setup-job-web-" in shell(bare, "nomad setup server").stdout
    shell(bare, "nomad var put -force shared/db v=new")
    inside = f"nomad alloc exec {allocation['ID']}"
    wait_until(lambda: shell(bare, f"{inside} cat local/shared").stdout == "new")
    assert shell(bare, f"{inside} cat {TOKEN_FILE}", check=False).returncode == 1
    # The leader's Raft snapshot still has its loopback address.
    shell(other, new_join_command(bare, "-server") + " -timeout=60s")
    assert task_processes(bare) == tasks

    shell(bare, "nomad operator snapshot restore unconverted.snap")
    assert "setup-job-web-" in shell(bare, "nomad acl policy list").stdout
    assert "already done" in shell(bare, "nomad acl bootstrap", check=False).stderr
    shell(other, f"nomad job status web; rm {TOKEN_FILE}")
    assert_refused(other, "nomad setup server", "is missing or no longer valid")
    shell(other, new_join_command(bare, "-server") + "; nomad job status web")


@pytest.mark.extended
def test_a_lone_server_is_repaired_after_losing_files_or_its_address(bare):
    shell(bare, "nomad setup server; nomad var put kept a=b; nomad operator snapshot save own.snap")
    ca = bare.read(f"{TLS}/ca.pem")
    for loss in f"rm {TOKEN_FILE}", f"rm {TLS}/agent.pem", f"systemctl stop nomad; rm -r {TLS}":
        shell(bare, f"{loss}; nomad setup server; nomad var get kept; nomad doctor")
    shell(bare, "systemctl stop nomad; rm -r /var/lib/nomad/server; systemctl start nomad")
    assert "-restore" in shell(bare, "nomad setup server -timeout=1s", check=False).stderr
    restore = f"nomad setup server -restore=own.snap -recovery-key={RECOVERY_KEY}"
    assert "Nothing was changed" in shell(bare, f"{restore}; {restore}; nomad var get kept").stdout
    assert bare.read(f"{TLS}/ca.pem") == ca
    assert "does not have that" in shell(bare, "nomad setup server -advertise=fd99::2").stderr
    assert "does not have that" in shell(bare, "nomad doctor").stdout


def test_members_that_lost_their_configuration_keep_the_ca_and_their_tasks(bare, other):
    shell(bare, "nomad setup server; nomad var put shared/db v=secret")
    shell(other, new_join_command(bare, "-node-pool=batch") + " -datacenter=east")
    run_job(bare, "web")
    east = job("east", in_job='node_pool = "batch"').replace("dc1", "east").replace("raw_", "")
    bare.run("nomad", "job", "run", "-detach", "-", stdin=east)
    wait_until(lambda: api(bare, "/v1/job/east/allocations")[0]["ClientStatus"] == "running")
    stopped = job("denied", count=0, in_task=SHARED_TEMPLATE)
    bare.run("nomad", "job", "run", "-detach", "-", stdin=stopped)
    before = [bare.read(f"{TLS}/ca.pem"), task_processes(bare), task_processes(other)]
    shell(bare, "rm /etc/nomad.d/setup.hcl; systemctl restart nomad")
    wait_until(lambda: "ACLs are off" in status_text(bare), what="the warning")
    assert shell(bare, "nomad doctor", check=False).returncode == 2
    shell(bare, "nomad setup server")
    assert api(bare, "/v1/acl/policies") == []
    shell(other, f": >/etc/nomad.d/setup.hcl; {new_join_command(bare)}")
    node = node_of(bare, other)
    assert (node["Datacenter"], node["NodePool"]) == ("east", "batch")
    assert [bare.read(f"{TLS}/ca.pem"), task_processes(bare), task_processes(other)] == before
    shell(bare, "rm -r /var/lib/nomad/server/keys; systemctl restart nomad")
    wait_until(lambda: "keyring import" in status_text(bare), what="the warning")
    assert shell(bare, "nomad doctor", check=False).returncode == 2


@pytest.mark.extended
def test_nodes_keep_their_datacenter_after_losing_all_setup_files(bare, other):
    def states():
        return [(a["DesiredStatus"], a["ClientStatus"]) for a in api(bare, "/v1/allocations")]

    shell(bare, f"nomad setup server -datacenter=east; cp {RECOVERY_KEY} east.key")
    shell(other, new_join_command(bare) + " -datacenter=east")
    east = job("east", kind="system").replace("dc1", "east").replace("raw_", "")
    bare.run("nomad", "job", "run", "-detach", "-", stdin=east)
    wait_until(lambda: states() == [("run", "running")] * 2, what="the system job")
    before = [task_processes(bare), task_processes(other)]
    shell(bare, "nomad operator snapshot save east.snap")
    lose = f"systemctl stop nomad; rm -r /etc/nomad.d/setup.hcl {TLS}"
    restore = "nomad setup server -restore=east.snap -recovery-key=east.key"
    shell(bare, f"{lose} /var/lib/nomad/server; {restore}")
    assert node_of(bare, bare)["Datacenter"] == "east"
    assert "[INFO]" not in shell(bare, f"{lose}; nomad setup server -datacenter=east").stderr
    command = new_join_command(bare, "-node-pool=batch")
    assert "stays in its node pool" in shell(other, f"{lose}; {command}").stdout
    assert [node["Datacenter"] for node in api(bare, "/v1/nodes")] == ["east"] * 2
    assert states() == [("run", "running")] * 2
    assert [task_processes(bare), task_processes(other)] == before
    # The snapshot lacks the client's second certificate, and the outage is too short to notice.
    shell(bare, f"{lose} /var/lib/nomad/server; {restore}")
    wait_until(lambda: shell(bare, "nomad setup status").stdout.count(other.name) == 2)
    assert shell(bare, f"nomad setup revoke {other.name}").stdout.count("Revoked") == 2


@pytest.mark.extended
def test_conversion_grants_variables_that_do_not_exist_yet(bare):
    start_alone(bare)
    waiting = job("waiting", count=0, in_task=SHARED_TEMPLATE)
    bare.run("nomad", "job", "run", "-detach", "-", stdin=waiting)
    assert "setup-job-waiting-" in shell(bare, "nomad setup server").stdout


def test_an_old_server_joins_a_restored_cluster_only_without_its_state(bare, other):
    shell(bare, "nomad setup server; nomad operator snapshot save old.snap")
    other.write("/root/old.key", bare.read(RECOVERY_KEY))
    other.write("/root/old.base64", shell(bare, "base64 old.snap").stdout)
    restore = "nomad setup server -restore=old.snap -recovery-key=old.key"
    assert_refused(other, f"base64 -d old.base64 >old.snap; {restore}", "still has a running")
    bare.cut()
    shell(other, restore)
    bare.heal()
    command = new_join_command(other, "-server")
    assert_refused(bare, command, "shares no server")
    shell(bare, "systemctl stop nomad")
    assert_refused(bare, command, "shares no server")
    shell(bare, f"rm -r /var/lib/nomad/server; {command}")
    wait_until(lambda: list(api(other, "/v1/agent/keyring/list")["Keys"].values()) == [2])
    assert_refused(bare, f"{command} -name={other.name}", "cannot be renamed")
    assert_refused(bare, f"{command} -bind=127.0.0.1", "loopback")
    outdated = json.dumps([shell(bare, "nomad operator gossip keyring generate").stdout.strip()])
    transfer = "nomad operator raft transfer-leadership -peer-address="
    for leader in (None, f"{bare.address}:4647"):
        shell(bare, "systemctl stop nomad")
        bare.write("/var/lib/nomad/server/serf.keyring", outdated)
        if leader:  # The leader hands out its own key, which is the outdated one here.
            shell(bare, "systemctl start nomad")
            wait_until(lambda: shell(other, transfer + leader), what="the transfer")
            wait_until(lambda: api(bare, "/v1/status/leader") == leader, what="the new leader")
        assert "gossip key is outdated" in shell(bare, command).stdout
        assert len({api(host, "/v1/setup/info")["GossipKeyID"] for host in (bare, other)}) == 1


def test_a_client_that_joined_after_the_snapshot_can_be_revoked(bare, other):
    shell(bare, f"nomad setup server; nomad operator snapshot save early.snap; cp {RECOVERY_KEY} k")
    shell(other, f"{new_join_command(bare)}; systemctl stop nomad")
    wipe(bare)
    shell(bare, "nomad setup server -restore=early.snap -recovery-key=k")
    shell(other, "systemctl start nomad")
    wait_until(lambda: shell(bare, f"nomad setup revoke {other.name}"), what="the client's record")


def test_a_cluster_that_was_made_by_hand_is_refused(server, bare, other):
    bare.write(SITE, 'addresses {\n  rpc = "0.0.0.0"\n}\n')
    other.write(SITE, f'server {{ enabled = false }}\nclient {{ servers = ["{bare.address}"] }}\n')
    start_alone(bare)
    start_alone(other)
    for command in "nomad setup server", new_join_command(server):
        assert_refused(other, command, "did not create")
        assert_refused(bare, command, "1 other node(s)")
    assert "was not created by" in shell(bare, "nomad setup token", check=False).stderr
    shell(bare, "systemctl stop nomad")
    assert_refused(bare, "nomad setup server", "1 other node(s)")


@pytest.mark.extended
def test_an_interrupted_setup_is_finished_by_the_same_command(bare):
    bare.write("/root/bin/systemctl", KILLER, "0755")
    for step in 1, 2, 3, 4:
        wipe(bare)
        killed = f"rm -f steps; DIE_AT={step} PATH=/root/bin:$PATH nomad setup server"
        assert shell(bare, killed, check=False).returncode != 0
        if step == 2:  # The ACLs are not bootstrapped yet.
            listening = shell(bare, "ss -Htuln | awk '$5 ~ /:464/ { print $5 }'").stdout.split()
            assert set(listening) == {"127.0.0.1:4647", "127.0.0.1:4648"}
        shell(bare, "nomad setup server; nomad setup token")
        assert api(bare, "/v1/setup/info")["CA"] == bare.read(f"{TLS}/ca.pem")


def test_a_laptop_and_a_ci_system_get_access(server, bare):
    shell(server, commands("getting-started.md", "access"))
    assert shell(server, "stat -c %a nomad.env").stdout == "600\n"
    script = server.read("/root/nomad.env")
    assert shell(server, "nomad setup access -name=laptop").stdout == script
    bare.write("/root/nomad.env", script)
    link = f"https://{server.address}:4646?ott="
    assert link in shell(bare, commands("getting-started.md", "laptop")).stdout
    assert link in shell(server, "nomad ui -authenticate -show-url").stdout
    load = ". ./nomad.env"
    assert "<html" in shell(bare, f"{load}; curl -fL --cacert $NOMAD_CACERT $NOMAD_ADDR").stdout
    deploy = "nomad var put -force a b=c; nomad job run -detach example.nomad"
    shell(bare, f"{load}; nomad job init -short; {deploy}")
    assert "403" in shell(bare, f"{load}; nomad setup token", check=False).stderr
    assert json.loads(shell(server, commands("setup.md", "access")).stdout)["Token"] not in script
    conflict = shell(server, "nomad setup access -name=ci -management", check=False)
    assert "exists with other permissions" in conflict.stderr
    bare.write("/root/nomad.env", shell(server, "nomad setup access -read-only").stdout)
    shell(bare, f"{load}; nomad job status example")
    assert "403" in shell(bare, f"{load}; nomad job stop example", check=False).stderr


def test_a_later_run_changes_only_what_its_options_change(server):
    shell(server, "echo '# mine' >>/etc/nomad.d/setup.hcl")
    shell(server, "nomad setup server -additional-name=nomad.example.com")
    assert "# mine" in server.read("/etc/nomad.d/setup.hcl.old-1")
    by_name = f"curl -f --noproxy '*' --cacert {TLS}/ca.pem --connect-to ::127.0.0.1:4646"
    request = f"{by_name} https://nomad.example.com/v1/regions"
    assert wait_until(lambda: json.loads(shell(server, request).stdout)) == ["eu"]
    assert "Nothing was changed" in shell(server, "nomad setup server").stdout
    assert_refused(server, "nomad setup server -region=us", "cannot be changed")

    # A lock that is requested while the agent is away finds its socket later.
    shell(server, "systemctl stop nomad")
    lock = "nomad var lock -verbose -max-retry=30 cron echo ran 2>&1"
    start = "{ read -r first; systemctl start nomad; cat; }"
    assert "ran" in shell(server, f"{lock} | {start}").stdout.split()


@pytest.mark.extended
def test_a_failing_renewal_is_reported_and_retried(bare):
    shell(bare, f"nomad setup server -certificate-ttl=10s; mkdir {TLS}/agent.pem.tmp")
    wait_until(lambda: f"cannot write {TLS}/agent.pem" in status_text(bare), what="the warning")
    shell(bare, f"rmdir {TLS}/agent.pem.tmp")
    wait_until(lambda: status_text(bare) == "running", what="the renewal")


@pytest.mark.extended
def test_setup_renewal_and_revocation_cause_no_sanitizer_report(bare, other):
    """LeakSanitizer needs ptrace(), which the packaged system call filter forbids."""
    need_sanitized_binary()
    start = ["ExecStart=", f"ExecStart={SANITIZED} agent -config /etc/nomad.d"]
    for host in bare, other:
        host.install_package([*start, "SystemCallFilter=", *OPTIONS])
    shell(bare, f"{SANITIZED} setup server -certificate-ttl=20s")
    shell(other, new_join_command(bare).replace("nomad", SANITIZED, 1))
    first = other.read(f"{TLS}/agent.pem")
    wait_until(lambda: other.read(f"{TLS}/agent.pem") != first, what="a renewal")
    shell(bare, f"{SANITIZED} setup access; {SANITIZED} setup revoke {other.name}")
    wait_until(lambda: "certificate revoked" in status_text(other), what="a failed renewal")
    for host in other, bare:
        shell(host, "systemctl stop nomad")
        assert host.unit("nomad", "Result")["Result"] == "success" and reports(host) == []
