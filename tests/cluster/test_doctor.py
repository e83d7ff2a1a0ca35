# SPDX-License-Identifier: Apache-2.0
"""Breaks real hosts, checks what `nomad doctor` reports, and applies the fixes that it prints."""

import contextlib
import json
import socket

import packages
import pytest
from cluster import ROOT, Namespace, wait_until
from jobs import commands
from test_firewalls import CLOSED_INPUT, FIREWALLD, UFW

CLOCK_JUMP = f"{ROOT}/build-san/tests/cluster/clock_jump.so"
SITE = "/etc/nomad.d/site.hcl"
CERTIFICATES = """
mkdir -p /srv/tls/other && cd /srv/tls
nomad tls ca create
for role in server client cli; do nomad tls cert create -$role; done
nomad tls cert create -client -region west
cd other && nomad tls ca create && nomad tls cert create -client
"""
SERVER = 'bind_addr = "0.0.0.0"\naddresses { http = "0.0.0.0" }\nacl { enabled = true }\n'
CLIENT = 'server { enabled = false }\nclient { servers = ["10.99.0.1"] }\n'
RASPBERRY_PI = """
mount -t tmpfs none /sys/fs/cgroup
echo cpuset cpu io pids >/sys/fs/cgroup/cgroup.controllers
mount -t tmpfs none /run/systemd
mkdir /run/systemd/system
"""


def tls(name, ca="nomad-agent-ca"):
    return f"""tls {{
      rpc = true
      http = true
      verify_server_hostname = true
      ca_file = "/srv/tls/{ca}.pem"
      cert_file = "/srv/tls/{name}-nomad.pem"
      key_file = "/srv/tls/{name}-nomad-key.pem"
    }}
    """


class Report:
    """One run of the command. `config` overrides the host's configuration for this run."""

    def __init__(self, host, config=None, wrapper=()):
        self.host = host
        flags = []
        if config:
            host.write("/srv/override.hcl", config)
            flags = ["-config=/etc/nomad.d", "-config=/srv/override.hcl"]
        done = host.run(*wrapper, "nomad", "doctor", "-json", *flags, check=False)
        assert done.stderr == ""
        self.code, self.findings = done.returncode, json.loads(done.stdout)

    def statuses(self, check):
        return {f["Status"] for f in self.findings if f["Check"] == check}

    def expect(self, check, status, text=""):
        all_of_check = [f for f in self.findings if f["Check"] == check]
        found = [f for f in all_of_check if f["Status"] == status and text in f["Message"]]
        assert found, str(all_of_check or self.findings)
        assert status != "failed" or self.code == 2
        return found[0]

    def fix(self, *finding):
        script = "\n".join(self.expect(*finding)["Commands"])
        assert script
        shell(self.host, script)
        return script


def shell(host, script):
    return host.run("sh", "-ec", script).stdout


def wait_for(host, *finding):
    return wait_until(lambda: Report(host).expect(*finding), what=str(finding))


def with_mounts(script):
    return ["unshare", "--mount", "sh", "-ec", script + '\nexec "$@"', "sh"]


def with_clock(host, seconds):
    host.write("/srv/jump", str(seconds))
    return ["env", f"LD_PRELOAD={CLOCK_JUMP}", "CLOCK_JUMP=/srv/jump"]


def as_user(group):
    return ["setpriv", "--reuid=nobody", f"--regid={group}", "--clear-groups"]


@contextlib.contextmanager
def silent_socket(host, port, kind=socket.SOCK_STREAM):
    with Namespace(host.leader):
        silent = socket.socket(type=kind)
    with silent:
        silent.bind(("127.0.0.1", port))
        if kind == socket.SOCK_STREAM:
            silent.listen()
        yield


def reaches_rpc(client):
    """Only meant for rules that reject, because dropped packets would cost a timeout."""
    with Namespace(client.leader), socket.socket() as probe:
        probe.settimeout(60)
        return probe.connect_ex(("10.99.0.1", 4647)) == 0


@pytest.fixture(scope="module")
def machines(module_hosts):
    all_hosts = module_hosts(3)
    for host in all_hosts:
        host.install_package([])
        shell(host, "rm -f /etc/resolv.conf /.dockerenv")
        host.write("/etc/resolv.conf", "nameserver 127.0.0.1\n")
        host.write("/etc/nsswitch.conf", "passwd: files\ngroup: files\nhosts: files dns\n")
        # Starting Java and QEMU for each report would double the time of this file.
        if host is not all_hosts[2]:
            options = 'client { options { "driver.allowlist" = "exec" } }'
            host.write("/etc/nomad.d/drivers.hcl", options)
    return all_hosts


@pytest.fixture(scope="module")
def single(machines):
    """A default installation."""
    return machines[2]


@pytest.fixture(scope="module")
def server(machines):
    """A running server with TLS and ACLs."""
    shell(machines[0], CERTIFICATES)
    machines[0].write(SITE, SERVER + tls("global-server"))
    shell(machines[0], "systemctl enable --now nomad")
    wait_for(machines[0], "server", "ok", "over TLS")
    return machines[0]


@pytest.fixture(scope="module")
def client(machines, server):
    """A client of that server, whose agent has never been started."""
    archive = shell(server, "tar -C /srv -c tls | base64")
    machines[1].run("sh", "-c", "base64 -d | tar -C /srv -x", stdin=archive)
    machines[1].write(SITE, CLIENT + tls("global-client"))
    return machines[1]


def test_a_default_installation_passes_before_and_after_its_start(single):
    state = "find /etc/nomad.d /var/lib/nomad* /run/nomad* -printf '%p %C@\n'; nft list ruleset"
    before = single.run("sh", "-c", state).stdout
    text = shell(single, commands("troubleshooting.md", "doctor"))
    assert "\nwarning  service      nomad.service is not running\n" + " " * 22 + "Fix: " in text
    assert single.run("sh", "-c", state).stdout == before
    single.write("/etc/hosts", "127.0.0.1 localhost # The line feed is missing.")
    report = Report(single)
    report.expect("driver", "ok", "exec")
    report.expect("driver", "skipped", "raw_exec is unavailable: disabled")
    report.fix("host-name", "warning")
    report.fix("service", "warning")
    wait_for(single, "server", "ok", "the leader is 127.0.0.1:4647")
    wait_for(single, "service-dns", "ok")
    report = Report(single)
    assert report.code == 0
    warnings = {f["Check"] for f in report.findings if f["Status"] == "warning"}
    assert warnings <= {"cgroups", "clock", "disk"}  # These depend on the real machine.
    Report(single, 'bind_addr = "0.0.0.0"').expect("ports", "warning", "does not listen")
    Report(single, 'client { names_domain = "other" }').expect("service-dns", "warning")


def test_a_taken_port_and_the_failed_service_are_named(single):
    single.run("systemctl", "stop", "nomad")
    single.start_unit("squatter", "systemd-socket-activate", "--listen=0.0.0.0:4647", "true")
    pid = single.unit("squatter", "MainPID")["MainPID"]
    wait_for(single, "ports", "failed", f"4647/tcp is in use by systemd-socket- (PID {pid})")
    single.run("systemctl", "start", "nomad", check=False)
    finding = wait_for(single, "service", "failed", "already in use")
    shell(single, "\n".join(["systemctl stop squatter", *finding["Commands"]]))
    Report(single).expect("ports", "ok", "the agent listens on 4646/tcp, 4647/tcp")


def test_a_server_on_loopback_is_reported_on_both_sides(single, client):
    joins = Report(single, 'server { retry_join = ["10.99.0.1"] }')
    joins.expect("addresses", "failed", "rpc listens only on loopback")
    joins.expect("certificate", "warning", "RPC has no TLS")
    report = Report(client, 'client { servers = ["10.99.0.3"] }')
    assert "loopback" in report.expect("server", "failed", "Connection refused")["Fix"]


def test_a_broken_configuration_leaves_the_other_checks_working(client):
    report = Report(client, "client { enabeld = true }")
    report.expect("config", "failed", "override.hcl:1")
    report.expect("systemd", "ok")
    report.expect("firewall", "skipped", "not checked")
    Report(client, 'addresses { http = "10.99.0.9" }').expect("ports", "failed", "10.99.0.9")
    assert client.run("nomad", "doctor", "-config=/missing", check=False).returncode == 2
    assert client.run("nomad", "doctor", "argument", check=False).returncode == 1


def test_other_users_are_told_what_was_not_checked(server):
    stranger = Report(server, wrapper=as_user("nogroup"))
    stranger.expect("config", "skipped", "Permission denied")
    member = Report(server, wrapper=as_user("nomad"))
    assert member.statuses("config") == {"ok"}
    for report in stranger, member:
        assert report.code == 3
        for check in "certificate", "ports", "firewall", "server":
            assert report.statuses(check) == {"skipped"}


def test_the_fix_for_a_raspberry_pi_keeps_one_line(client):
    client.write("/boot/firmware/cmdline.txt", "console=tty1 rootwait\n")
    Report(client, wrapper=with_mounts(RASPBERRY_PI)).fix("cgroups", "warning", ": memory")
    line = "console=tty1 rootwait cgroup_enable=memory cgroup_memory=1\n"
    assert client.read("/boot/firmware/cmdline.txt") == line


@pytest.mark.parametrize(
    "options, text", [("size=1m", "1.0 MiB"), ("nr_inodes=9", "8 inodes"), ("ro", "Read-only")]
)
def test_the_disk_of_a_future_data_dir_is_checked(client, options, text):
    mounted = with_mounts(f"mount -t tmpfs -o {options} none /mnt")
    Report(client, 'data_dir = "/mnt/a/b"', mounted).expect("disk", "failed", text)


TLS_MISTAKES = {
    "missing": (tls("absent"), "certificate", "No such file"),
    "key": ('tls { key_file = "/srv/tls/global-cli-nomad-key.pem" }', "certificate", "mismatch"),
    "name": (tls("global-cli"), "certificate", "client.global.nomad"),
    "issuer": (tls("other/global-client"), "certificate", "not the CA"),
    "refused": (tls("other/global-client"), "server", "refuses our certificate"),
    "cluster": (tls("other/global-client", "other/nomad-agent-ca"), "server", "not of our CA"),
    "region": ('region = "west"\n' + tls("west-client"), "server", "server.west.nomad"),
    "unverified": ('region = "west"\ntls { verify_server_hostname = false }', "server", "region"),
}


@pytest.mark.parametrize("name", TLS_MISTAKES)
def test_tls_mistakes_are_told_apart(client, name):
    config, check, text = TLS_MISTAKES[name]
    Report(client, config).expect(check, "failed", text)


def test_plain_rpc_and_an_exposed_key_get_a_fix(client):
    assert "requires TLS" in Report(client, "tls { rpc = false }").expect("server", "failed")["Fix"]
    shell(client, "install -m 644 /srv/tls/global-client-nomad-key.pem '/srv/a key'")
    config = 'tls { key_file = "/srv/a key" }'
    Report(client, config).fix("certificate", "warning", "0644")
    assert Report(client, config).statuses("certificate") == {"ok"}


def test_a_wrong_clock_shows_as_skew_and_in_the_certificate(client):
    Report(client).expect("clock-skew", "ok")
    for days, skew, *certificate in [
        (-2, "behind", "failed", "not valid before"),
        (350, "ahead", "warning", "expires on"),
        (400, "ahead", "failed", "expired on"),
    ]:
        report = Report(client, wrapper=with_clock(client, days * 86400))
        report.expect("clock-skew", "failed", skew)
        report.expect("certificate", *certificate)


def test_silent_peers_time_out_without_hiding_the_others(client):
    config = 'client { servers = ["10.99.0.1", "127.0.0.1:5000", "nomad.invalid"] }'
    Report(client, config).expect("server", "warning", "cannot be resolved")
    with silent_socket(client, 5000), silent_socket(client, 53, socket.SOCK_DGRAM):
        report = Report(client, config)
    report.expect("server", "ok", "10.99.0.1:4647")
    report.expect("server", "warning", "127.0.0.1:5000 accepts connections, but does not respond")
    report.expect("server", "warning", "name server does not respond")


def test_a_server_without_a_quorum_and_remembered_servers_are_found(single, client):
    base = 'bind_addr = "0.0.0.0"\ndata_dir = "/var/lib/nomad/2"\nserver { bootstrap_expect = 2 }\n'
    single.write(SITE, base)
    single.run("systemctl", "restart", "nomad")
    Report(single).expect("server", "failed", "has no leader")
    client.write("/srv/peer.hcl", base + 'server { enabled = true\n retry_join = ["10.99.0.3"] }')
    client.start_unit("peer", "nomad", "agent", "-config=/srv/peer.hcl")
    wait_for(single, "server", "ok", "10.99.0.2:4647 responds")
    client.run("systemctl", "stop", "peer")


def nft(rules, declarations=""):
    head = "type filter hook input priority 0; iif lo accept; ct state established accept"
    chain = f"{head}; {rules}; reject with tcp reset;"
    return f"nft 'table inet t {{ {declarations}\n chain in {{ {chain} }}\n}}'"


def iptables(*rules):
    first = "-A INPUT -m conntrack --ctstate ESTABLISHED -j ACCEPT"
    last = "-A INPUT ! -i lo -p tcp -j REJECT --reject-with tcp-reset"
    return "\n".join(f"iptables-nft {rule}" for rule in [first, *rules, last])


SET = "set s { type ipv4_addr; flags interval; elements = { %s }; }"
RULES = [
    (True, nft("tcp dport { 22, 4640-4650 } ct state new counter accept")),
    (False, nft("udp dport 4647 accept; tcp dport != 4647 accept; ip6 saddr != ::1 accept")),
    (True, nft('iifname "net*" meta l4proto { tcp, udp } th dport 4647 accept')),
    (False, nft('iifname "eth0" accept; meta nfproto ipv6 accept')),
    (True, nft("ip saddr @s accept", SET % "10.99.0.2-10.99.0.9")),
    (False, nft("ip saddr @s accept", SET % "10.99.0.1, 10.98.0.0/16")),
    (True, nft("ct state vmap { established : accept, new : jump c }", "chain c { accept; }")),
    (False, nft("jump c", "chain c { tcp dport 4647 return; accept; }")),
    (True, nft("goto c", "chain c { return; }")),
    (False, nft("fib daddr type != local accept; ct status dnat accept")),
    (True, iptables("-A INPUT -p tcp --syn -m multiport --dports 22,4647 -j ACCEPT")),
    (False, iptables("-A INPUT -p tcp ! --syn -j ACCEPT", "-A INPUT ! -s 10.99.0.2 -j ACCEPT")),
    (False, iptables("-A INPUT -m comment --comment 'a -j ACCEPT b'")),
    (True, iptables("-N c", "-A INPUT -i net+ -d 10.99.0.1 -g c")),
]


def test_predictions_agree_with_the_kernel(server, client):
    config = 'data_dir = "/srv/none"\nserver { retry_join = ["10.99.0.2"] }'
    for is_open, rules in RULES:
        shell(server, f"nft flush ruleset\n{rules}")
        assert reaches_rpc(client) == is_open, rules
        findings = [f for f in Report(server, config).findings if f["Check"] == "firewall"]
        problems = [f["Status"] for f in findings if f["Status"] != "ok" and "4647" in f["Message"]]
        assert problems == ([] if is_open else ["failed"]), (rules, findings)
    server.run("nft", "flush", "ruleset")


LEGACY = "iptables-legacy -A INPUT ! -i lo -j REJECT"
WORK_ZONE = "firewall-cmd --permanent --zone=work --add-interface=net0; firewall-cmd --reload"
FIREWALLS = {
    "nftables": (f"nft '{CLOSED_INPUT}'; nft add rule inet own input reject", "nft flush ruleset"),
    "iptables-legacy": (LEGACY, "iptables-legacy -F"),
    "ufw": (UFW.replace("allow incoming", "reject incoming"), "nft flush ruleset"),
    "firewalld": (FIREWALLD + WORK_ZONE, "systemctl stop firewalld"),
}


@pytest.mark.parametrize("name", FIREWALLS)
@pytest.mark.extended
def test_the_printed_commands_open_the_firewall(server, client, name):
    enable, disable = FIREWALLS[name]
    if name in packages.PACKAGES:
        packages.unpack(server, name)
    shell(server, enable)
    assert "firewall" in Report(client).expect("server", "failed")["Fix"]
    report = Report(server)
    report.expect("firewall", "failed", "blocks 4646/tcp, 4647/tcp, 4648/tcp, 4648/udp, 20000-")
    report.fix("firewall", "failed", name)
    if name == "firewalld":
        server.run("firewall-cmd", "--panic-on")
        Report(server, 'data_dir = "/srv/none"').fix("firewall", "failed", "panic mode")
    assert Report(server).statuses("firewall") == {"ok"}
    Report(client).expect("server", "ok")
    shell(server, disable)
