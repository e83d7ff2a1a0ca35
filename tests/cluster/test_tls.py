# SPDX-License-Identifier: Apache-2.0
"""Agents that talk over TLS, with certificates made by the command line."""

import signal
import socket
import ssl
import subprocess

import cluster
import fleet
import pytest
import rpc
from cluster import wait_until
from jobs import commands, job, main_pid

DIR = "/etc/nomad-test/tls"
MOVES = 'migrate {\n min_healthy_time = "0s"\n}\nephemeral_disk {\n migrate = true\n}'
TLS = f"""
log_level = "DEBUG"
tls {{
  http                   = true
  rpc                    = true
  ca_file                = "{DIR}/ca.pem"
  cert_file              = "{DIR}/cert.pem"
  key_file               = "{DIR}/key.pem"
  verify_server_hostname = true
  verify_https_client    = true
}}
"""

pool = fleet.pool_fixture()


class Authority:
    """A CA in a directory of this machine."""

    def __init__(self, path):
        self.path = path
        path.mkdir()
        self.tls("ca", "create")

    def tls(self, *args):
        subprocess.run([cluster.NOMAD, "tls", *args], cwd=self.path, check=True, capture_output=True)

    def issue(self, role, region="global"):
        """(certificate, key) as text; a new one at every call."""
        names = [self.path / f"{region}-{role}-nomad{end}.pem" for end in ("", "-key")]
        for name in names:
            name.unlink(missing_ok=True)
        self.tls("cert", "create", f"-{role}", f"-region={region}")
        return [name.read_text() for name in names]

    def install(self, host, role, region="global"):
        cert, key = self.issue(role, region)
        host.write(f"{DIR}/ca.pem", (self.path / "nomad-agent-ca.pem").read_text())
        host.write(f"{DIR}/cert.pem", cert)
        host.write(f"{DIR}/key.pem", key, "0600")

    def context(self, shown=True):
        """What a user of the API brings."""
        made = ssl.create_default_context(cafile=self.path / "nomad-agent-ca.pem")
        if shown:
            self.issue("cli")
            made.load_cert_chain(
                self.path / "global-cli-nomad.pem", self.path / "global-cli-nomad-key.pem"
            )
        return made


class Secured:
    """A server and a client with certificates of one CA, and a third host without an agent."""

    def __init__(self, machines, path):
        self.ca = Authority(path / "ca")
        self.third = machines[2]
        self.ca.install(machines[0], "server")
        self.ca.install(machines[1], "client")
        self.server = fleet.server(machines[0], more=TLS)
        self.far = fleet.client(machines[1], machines[:1], more=TLS)
        for agent in (self.server, self.far):
            agent.tls = self.ca.context()
            agent.start()
        self.server.wait_leader()
        self.server.wait_nodes()

    def environment(self, **changed):
        """Words for `env`: how the command line on the server's host reaches its agent."""
        env = {
            "NOMAD_ADDR": f"https://{self.server.host.address}:4646",
            "NOMAD_CACERT": f"{DIR}/ca.pem",
            "NOMAD_CLIENT_CERT": f"{DIR}/cert.pem",
            "NOMAD_CLIENT_KEY": f"{DIR}/key.pem",
            "NOMAD_TLS_SERVER_NAME": "server.global.nomad",
        }
        return ["env"] + [f"{key}={value}" for key, value in (env | changed).items()]

    def cli(self, *args, **changed):
        words = self.environment(**changed)
        return self.server.host.run(*words, cluster.NOMAD, *args, check=False)

    def run_job(self, name, script):
        self.server.host.write("/tmp/job.hcl", job(name, script))
        assert self.cli("job", "run", "-detach", "/tmp/job.hcl").returncode == 0
        return self.server.wait_allocs(name)[0]


@pytest.fixture
def secured(pool, tmp_path):
    return Secured(pool.hosts(3), tmp_path)


def test_everything_goes_over_tls_and_nothing_without(secured):
    """Jobs, logs through the server, the command line; no plain connection is answered, nor one
    without a certificate or to another name."""
    alloc = secured.run_job("safe", "echo secret; exec sleep 100000")
    assert main_pid(secured.far, alloc)
    assert "no access control" not in secured.server.host.journal(secured.server.unit)
    wait_until(lambda: secured.cli("alloc", "logs", alloc["ID"]).stdout == "secret\n", 60, "the log")
    naked = secured.cli("status", NOMAD_CLIENT_CERT="", NOMAD_CLIENT_KEY="")
    assert naked.returncode == 1 and "requires a client certificate" in naked.stderr
    assert "SSL" in secured.cli("status", NOMAD_TLS_SERVER_NAME="server.mars.nomad").stderr
    plain = secured.cli("status", NOMAD_ADDR=f"http://{secured.server.host.address}:4646")
    assert plain.returncode == 1 and "https://" in plain.stderr
    stop_beside_a_stalled_reader(secured)


def stop_beside_a_stalled_reader(secured):
    far = secured.far
    alloc = secured.run_job("large", "head -c 50M /dev/zero >../alloc/f; echo up; exec sleep 1000")
    wait_until(lambda: secured.cli("alloc", "logs", alloc["ID"]).stdout, 60, "the file")
    url = f"https://{far.host.address}:4646/v1/client/fs/cat/{alloc['ID']}?path=alloc/f"
    curl = f"curl -sk --cert {DIR}/cert.pem --key {DIR}/key.pem '{url}'"
    reader = f"{curl} | (head -c 1 >/tmp/begun; exec sleep 1000)"
    far.host.start_unit("reader", "/bin/sh", "-c", reader)
    wait_until(lambda: not far.host.run("test", "-s", "/tmp/begun", check=False).returncode)
    far.host.run("systemctl", "stop", far.unit, timeout=200)
    assert "timed out. Killing" not in far.host.journal(far.unit)
    far.host.run("systemctl", "stop", "reader")


def test_data_move_over_tls(secured):
    """Each node shows the other its certificate, which is a client's on one and a server's on the
    other. The data move there and back, the second time after the files have got new names."""
    secured.ca.install(secured.third, "server")
    other = fleet.client(secured.third, [secured.server.host], more=TLS)
    other.tls = secured.far.tls
    script = "cat $NOMAD_ALLOC_DIR/data/x || echo kept > $NOMAD_ALLOC_DIR/data/x; exec sleep 100000"
    secured.server.host.write("/tmp/job.hcl", job("moves", script, in_group=MOVES))
    assert secured.cli("job", "run", "-detach", "/tmp/job.hcl").returncode == 0
    alloc = secured.server.wait_allocs("moves")[0]
    other.start()
    secured.server.wait_nodes(2)
    assert secured.cli("node", "drain", "-enable", "-yes", alloc["NodeID"]).returncode == 0
    after = next(a for a in secured.server.wait_allocs("moves") if a["NodeID"] != alloc["NodeID"])
    wait_until(lambda: secured.cli("alloc", "logs", after["ID"]).stdout == "kept\n", 60, "the data")
    far = secured.far
    far.host.run("mv", DIR, f"{DIR}-new")
    far.host.run("sed", "-i", f"s|{DIR}|{DIR}-new|", cluster.CONFIG_FILE)
    far.send(signal.SIGHUP)
    wait_until(lambda: "configuration reloaded" in far.host.journal(far.unit), what="the reload")
    assert secured.cli("node", "eligibility", "-enable", alloc["NodeID"]).returncode == 0
    assert secured.cli("node", "drain", "-enable", "-yes", after["NodeID"]).returncode == 0
    back = next(a for a in secured.server.wait_allocs("moves") if a["NodeID"] == alloc["NodeID"])
    wait_until(lambda: secured.cli("alloc", "logs", back["ID"]).stdout == "kept\n", 60, "the data")


def test_a_stranger_does_not_become_a_node(secured, tmp_path):
    """A client whose certificate another CA signed, then one without TLS."""
    server, stranger = secured.server.host, secured.third
    Authority(tmp_path / "other").install(stranger, "client")
    agent = fleet.client(stranger, [server], more=TLS).start()
    wait_until(lambda: "failed TLS handshake" in server.journal("nomad"), 60, "a refusal")
    agent.stop()
    fleet.client(stranger, [server]).start()
    wait_until(lambda: "non-TLS connection" in server.journal("nomad"), 60, "a refusal")
    assert [n["Name"] for n in secured.server.get("/v1/nodes")] == ["h2"]


def serial(agent):
    """Of the certificate that the API shows to a new connection."""
    with cluster.Namespace(agent.host.leader):
        plain = socket.create_connection((agent.host.address, agent.port), timeout=10)
    with agent.tls.wrap_socket(plain, server_hostname="localhost") as connection:
        return connection.getpeercert()["serialNumber"]


def test_new_certificates_are_taken_without_dropping_anybody(secured):
    """SIGHUP: new connections see the new certificate; a log that is followed goes on, and so does
    the client's connection to its server."""
    host = secured.server.host
    alloc = secured.run_job("talks", "while echo tick; do sleep 0.2; done")
    follow = [cluster.NOMAD, "alloc", "logs", "-f", alloc["ID"]]
    output = ["StandardOutput=file:/tmp/followed"]
    host.start_unit("follow", *secured.environment(), *follow, properties=output)
    wait_until(lambda: "tick" in host.read("/tmp/followed"), 60, "a line")
    before = serial(secured.server)
    secured.ca.install(host, "server")
    host.run("systemctl", "kill", "--kill-whom=main", "--signal=HUP", secured.server.unit)
    wait_until(lambda: serial(secured.server) != before, 60, "the new certificate")
    seen = len(host.read("/tmp/followed"))
    wait_until(lambda: len(host.read("/tmp/followed")) > seen + 50, 60, "more lines")
    assert host.unit("follow", "ActiveState")["ActiveState"] == "active"
    host.run("systemctl", "stop", "follow")
    assert "connection ended" not in secured.far.host.journal(secured.far.unit)


@pytest.mark.extended
def test_a_ca_is_changed_as_the_guide_says(secured):
    """docs/certificates.md: three rounds, in which server and client go on talking to each other."""
    ca = secured.ca.path
    secured.ca.issue("server"), secured.ca.issue("client")
    script = commands("certificates.md", "rotate")
    nomad = f'nomad() {{ {cluster.NOMAD} "$@"; }}; '
    subprocess.run(["sh", "-ec", nomad + script], cwd=ca, check=True, capture_output=True)
    agents = {"server": secured.server, "client": secured.far}

    def everybody(files):
        """One round: files of the CA's directory by their place on a host; then nobody is missed."""
        for role, agent in agents.items():
            for place, name in files.items():
                agent.host.write(f"{DIR}/{place}", (ca / name.format(role=role)).read_text(), "0600")
            reloads = lambda: agent.host.journal(agent.unit).count("configuration reloaded")
            before = reloads()
            agent.host.run("systemctl", "kill", "--kill-whom=main", "--signal=HUP", agent.unit)
            wait_until(lambda: reloads() > before, 60, "a reload")
        # Connections of its own for each: they begin with the certificates of this round.
        secured.far.stop()
        secured.far.start()
        secured.far.wait_client()

    user = secured.server.tls = secured.far.tls = secured.ca.context()
    pair = {"cert.pem": "next/global-{role}-nomad.pem", "key.pem": "next/global-{role}-nomad-key.pem"}
    everybody({"ca.pem": "next/both.pem"})
    user.load_verify_locations(ca / "next/nomad-agent-ca.pem")
    everybody(pair)
    user.load_cert_chain(
        ca / "next/global-client-nomad.pem", ca / "next/global-client-nomad-key.pem"
    )
    everybody({"ca.pem": "next/nomad-agent-ca.pem"})


def test_only_who_has_a_servers_certificate_shares_the_log(pool, tmp_path):
    """Two servers form a cluster; a third agent that shows a client's certificate stays outside."""
    machines = pool.hosts(3)
    ca = Authority(tmp_path / "ca")
    addresses = ", ".join(f'"{host.address}"' for host in machines)
    joined = f"bootstrap_expect = 2\n  retry_join = [{addresses}]"
    agents = []
    for host, role in zip(machines, ("server", "server", "client")):
        ca.install(host, role)
        agents.append(fleet.server(host, joined, more=TLS))
        agents[-1].tls = ca.context()
        agents[-1].start()
    one, _, outsider = agents
    one.wait_leader(60)
    refusal = f"no server of this region answers at {outsider.host.address}"
    wait_until(lambda: refusal in one.host.journal(one.unit), 60, "a refusal")
    wait_until(
        lambda: "Permission denied" in outsider.host.journal(outsider.unit), 60, "what it is told"
    )
    members = one.get("/v1/operator/raft/configuration")["Servers"]
    assert {s["Node"] for s in members} == {"h1.global", "h2.global"}
    assert outsider.get("/v1/status/leader") == ""


def test_only_authenticated_ciphers_with_forward_secrecy_are_accepted(secured):
    def is_accepted(ciphers):
        context = secured.ca.context()
        context.check_hostname = False
        context.maximum_version = ssl.TLSVersion.TLSv1_2
        context.set_ciphers(ciphers)
        try:
            with context.wrap_socket(rpc.connect(secured.server.host, 4646)):
                return True
        except (ssl.SSLError, ConnectionError):
            return False

    assert is_accepted("ECDHE+AESGCM") and is_accepted("ECDHE+CHACHA20")
    assert not is_accepted("ALL:!AESGCM:!CHACHA20")
