# SPDX-License-Identifier: Apache-2.0
"""The DNS responder with real clients and real upstream servers, and without its agent."""

import json
import os
import subprocess

import cluster
import packages
import pytest
from cluster import wait_until
from conftest import boot, drop, need_binary
from jobs import job, purge, ready, start_agent

# The first server refuses everything, nobody listens at the second, and the third answers.
RESOLV_CONF = "nameserver 127.0.0.11\nnameserver 127.0.0.12\nnameserver 127.0.0.13\n"
RESOLV_CONF += "search example\n"
DNSMASQ = ["/usr/sbin/dnsmasq", "-k", "-C/dev/null", "--no-resolv", "--no-hosts", "--pid-file="]
RECORDS = ["--local=/example/", "--host-record=db.example,192.0.2.77", "--edns-packet-max=4096"]
RECORDS += ["--txt-record=big.example," + ",".join(["x" * 250] * 10)]
INSTANCES = [("api", "192.0.2.1"), ("ext", "db.example"), ("hop", "ext.service.nomad")]
INSTANCES += [("loop", "loop.service.nomad"), ("gone", "gone.example"), ("rare", "192.0.2.2")]
INSTANCES += [("many", f"198.51.100.{i}") for i in range(50)]
IPAM = {"type": "host-local", "subnet": "10.77.0.0/24", "routes": [{"dst": "0.0.0.0/0"}]}
PLUGINS = [{"type": "bridge", "isGateway": True, "ipam": IPAM}]
PLUGINS += [{"type": "portmap", "capabilities": {"portMappings": True}}]
CNI_NETWORK = {"cniVersion": "1.0.0", "name": "mapped", "plugins": PLUGINS}
GO = """package main
import ("fmt"; "net")
func main() {
    _, records, err := net.LookupSRV("api", "tcp", "service.nomad")
    if err != nil { panic(err) }
    many, _ := net.LookupHost("many.service.nomad")
    ext, _ := net.LookupHost("ext.service.nomad")
    fmt.Println(records[0].Target, records[0].Port, len(many), ext)
}
"""
MUSL = """#include <arpa/inet.h>
#include <netdb.h>
#include <stdio.h>
int main(int argc, char **argv) {
    for (struct addrinfo *found; *++argv && !getaddrinfo(*argv, 0, 0, &found);)
        puts(inet_ntoa(((struct sockaddr_in *)found->ai_addr)->sin_addr));
}
"""
JAVA = """import java.util.*;
import javax.naming.directory.*;
class Lookup {
    public static void main(String[] args) throws Exception {
        var factory = Map.of("java.naming.factory.initial", "com.sun.jndi.dns.DnsContextFactory");
        DirContext dns = new InitialDirContext(new Hashtable<>(factory));
        System.out.println(dns.getAttributes("api.service.nomad", new String[] {"SRV"}).get("SRV"));
        Attributes many = dns.getAttributes("many.service.nomad", new String[] {"A"});
        System.out.println(many.get("A").size());
        System.out.println(java.net.InetAddress.getByName("ext.service.nomad").getHostAddress());
    }
}
"""
UNBOUND = """server:
  interface: 127.0.0.14
  username: ""
  chroot: ""
  pidfile: ""
  use-caps-for-id: yes
  qname-minimisation-strict: yes
  do-not-query-localhost: no
  domain-insecure: "nomad"
forward-zone:
  name: "nomad"
  forward-addr: 127.0.0.46
"""
HALF_CLOSE = """
import socket
query = b"\\0\\1\\1\\0\\0\\1" + bytes(6) + b"\\3ext\\7service\\5nomad\\0\\0\\1\\0\\1"
with socket.create_connection(("127.0.0.46", 53)) as s:
    s.sendall((len(query).to_bytes(2, "big") + query) * 3)
    s.shutdown(socket.SHUT_WR)
    print(s.makefile("rb").read().count(socket.inet_aton("192.0.2.77")))
"""


def start_upstream(host):
    for last, options in (11, []), (13, RECORDS):
        listen = ["--bind-interfaces", f"--listen-address=127.0.0.{last}"]
        host.start_unit(f"upstream{last}", *DNSMASQ, *listen, *options)


def bridged_job():
    text = job("app", in_group='network { mode = "bridge" }', memory=256)
    return text.replace('"raw_exec"', '"exec"')


@pytest.fixture(scope="module")
def agent():
    need_binary()
    host = boot("dns")
    host.write("/etc/resolv.conf", RESOLV_CONF)
    host.write("/opt/cni/config/mapped.conflist", json.dumps(CNI_NETWORK))
    start_upstream(host)
    agent = start_agent(host)
    app = agent.put("/v1/jobs/parse", {"JobHCL": bridged_job()})
    app["TaskGroups"][0]["Services"] = [
        {"Name": name, "Provider": "nomad", "Address": address, "PortLabel": str(8000 + i)}
        for i, (name, address) in enumerate(INSTANCES)
    ]
    agent.put("/v1/jobs", {"Job": app})
    (agent.alloc,) = agent.wait_allocs("app")
    wait_until(lambda: len(agent.get("/v1/service/many")) == 50, what="the services")
    yield agent
    drop(host)


def in_task(agent, *argv):
    """Runs a program in the task's namespaces, which needs no agent."""
    (unit,) = agent.host.units(f"nomad-{agent.alloc['ID'].replace('-', '')}-t-*.service")
    pid = agent.host.unit(unit, "MainPID")["MainPID"]
    return agent.host.run("nsenter", f"-t{pid}", "-n", "-m", "-p", *argv, check=False).stdout


def dig(agent, *words):
    return in_task(agent, "dig", "+tries=1", "+time=8", *words)


def address_of(agent, name):
    return in_task(agent, "getent", "ahostsv4", name).partition(" ")[0]


@pytest.mark.parametrize(
    "query, wanted",
    [
        ("SOA nomad", ["status: NOERROR", "ANSWER: 1,", " aa "]),
        ("NS nomad", ["ANSWER: 1,"]),
        ("_tcp.service.nomad", ["status: NOERROR", "ANSWER: 0, AUTHORITY: 1"]),
        ("+edns=1 +noednsnegotiation api.service.nomad", ["status: BADVERS"]),
        ("+dnssec +cdflag api.service.nomad", [" cd;", "flags: do;"]),
        ("aPi.Service.NOMAD", [";aPi.Service.NOMAD."]),
        ("+noedns +ignore many.service.nomad", [" tc "]),
        ("+noedns many.service.nomad", ["ANSWER: 50,"]),
        ("CNAME ext.service.nomad", ["ANSWER: 1,", "db.example."]),
        ("hop.service.nomad", ["ANSWER: 3,", "192.0.2.77"]),
        ("+tcp ext.service.nomad", ["ANSWER: 2,", "192.0.2.77"]),
        ("gone.service.nomad", ["status: NXDOMAIN", "ANSWER: 1,"]),
        ("loop.service.nomad", ["status: SERVFAIL"]),
        ("+opcode=update nomad", ["opcode: UPDATE, status: NOTIMP"]),
        ("+bufsize=4096 +ignore TXT big.example", ["ANSWER: 1,", "(UDP)", "rcvd: 2562"]),
        ("TXT big.example", ["ANSWER: 1,", "(TCP)"]),
    ],
)
def test_dig_gets_what_the_rfcs_say(agent, query, wanted):
    shown = dig(agent, *query.split())
    assert all(text in shown for text in wanted) and "malformed" not in shown, shown


def test_the_loopback_address_serves_only_its_domain(agent):
    shown = agent.host.run("dig", "@127.0.0.46", "db.example").stdout
    assert "status: REFUSED" in shown and "flags: qr rd;" in shown
    assert agent.host.run("python3", "-c", HALF_CLOSE).stdout == "3\n"


def test_glibc_passes_over_servers_that_fail_and_follows_an_alias(agent):
    options = "RES_OPTIONS=timeout:1 attempts:1"  # The responder waits longer for a silent server.
    for name in "db", "ext.service.nomad":
        assert "192.0.2.77" in in_task(agent, "env", options, "getent", "ahostsv4", name)


def test_a_silent_server_is_passed_within_the_machines_timeout(agent):
    host = agent.host
    servers = "nameserver 127.0.0.11\nnameserver 127.0.0.13\n"
    host.write("/etc/resolv.conf", servers + "options timeout:1\n")
    host.run("systemctl", "kill", "--signal=STOP", "upstream11")
    found = in_task(agent, "dig", "+short", "+tries=1", "+time=1", "db.example")
    host.run("systemctl", "kill", "--signal=CONT", "upstream11")
    host.write("/etc/resolv.conf", RESOLV_CONF)
    assert found == "192.0.2.77\n"


def test_a_second_agent_leaves_the_responder_alone(agent):
    host = agent.host
    config = 'ports {\n http = 5646\n rpc = 5647\n serf = 5648\n}\nclient { names_address = "" }'
    host.write("/run/second.hcl", config)
    host.start_unit("second", "/usr/bin/nomad", "agent", "-dev", "-config=/run/second.hcl")
    wait_until(lambda: "serves another agent" in host.journal("second"), what="the refusal")
    host.run("systemctl", "stop", "second")
    assert address_of(agent, "api.service.nomad") == "192.0.2.1"


def test_musl_resolves_names(agent):
    argv = ["musl-gcc", "-static", "-xc", "-", "-o", "/usr/local/bin/musl"]
    agent.host.run(*argv, stdin=MUSL)
    found = in_task(agent, "musl", "api.service.nomad", "ext.service.nomad", "many.service.nomad")
    assert found.startswith("192.0.2.1\n192.0.2.77\n198.51.100.")


def test_go_resolves_names(agent, tmp_path):
    (tmp_path / "main.go").write_text(GO)
    env = {"CGO_ENABLED": "0", "GOCACHE": f"{packages.CACHE}/go", "GOPATH": str(tmp_path)}
    argv = ["go", "build", "-o", tmp_path / "go", tmp_path / "main.go"]
    subprocess.run(argv, env=env | {"PATH": os.environ["PATH"]}, check=True)
    subprocess.run(["cp", tmp_path / "go", f"/proc/{agent.host.leader}/root/usr/local/bin/lookup"])
    assert in_task(agent, "lookup") == "c0000201.addr.nomad. 8000 50 [192.0.2.77]\n"


def test_java_resolves_names(agent):
    agent.host.write("/usr/local/share/Lookup.java", JAVA)
    found = in_task(agent, "java", "-XX:TieredStopAtLevel=1", "/usr/local/share/Lookup.java")
    assert found == "SRV: 1 1 8000 c0000201.addr.nomad.\n50\n192.0.2.77\n"


def test_unbound_forwards_the_domain(agent):
    host = agent.host
    packages.unpack(host, "unbound")
    host.write("/etc/unbound.conf", UNBOUND)
    host.start_unit("forwarder", "/usr/sbin/unbound", "-d", "-c", "/etc/unbound.conf")
    query = ["dig", "+short", "+time=3", "@127.0.0.14"]
    wait_until(lambda: host.run(*query, "SOA", "localhost").stdout, what="unbound")
    assert host.run(*query, "SRV", "_api._tcp.service.nomad").stdout.startswith("1 1 8000 c0")
    assert len(host.run(*query, "many.service.nomad").stdout.split()) == 50
    host.run("systemctl", "stop", "forwarder")


def test_names_resolve_while_the_agent_is_stopped(agent):
    """Nobody has queried the service "rare" before."""
    agent.stop()
    for command in "true", "systemctl restart nomad-dns", "systemctl kill -s KILL nomad-dns":
        agent.host.run(*command.split())
        assert address_of(agent, "db.example") == "192.0.2.77"
        assert address_of(agent, "rare.service.nomad") == "192.0.2.2"
        assert "NXDOMAIN" in dig(agent, "never.service.nomad")
    agent.host.run("nft", "flush", "ruleset")
    wait_until(lambda: address_of(agent, "api.service.nomad") == "192.0.2.1", what="the name")
    ready(agent.start())


def test_a_killed_agent_leaves_the_last_state_and_the_next_one_updates_it(agent):
    service = 'service {\n name = "moving"\n provider = "nomad"\n address = "%s"\n}'
    for address in "192.0.2.5", "192.0.2.6":
        agent.run_job(job("moving", in_group=service % address))
        wait_until(lambda: address_of(agent, "moving.service.nomad") == address, what=address)
        agent.kill()
        assert address_of(agent, "moving.service.nomad") == address
        ready(agent.start())
    purge(agent, "moving")
    wait_until(lambda: not address_of(agent, "moving.service.nomad"), what="no address")


def test_a_service_that_was_handed_over_does_not_come_back(agent):
    service = 'service {\n name = "brief"\n provider = "nomad"\n address = "192.0.2.3"\n}'
    agent.run_job(job("brief", in_group=service))
    wait_until(lambda: agent.get("/v1/service/brief"), what="the service")
    agent.stop()
    purge(ready(agent.start()), "brief")
    agent.kill()
    assert "192.0.2.3" not in dig(agent, "brief.service.nomad")
    ready(agent.start())


@pytest.mark.parametrize("mode", ["host", "bridge", "cni/mapped"])
@pytest.mark.extended
def test_a_dns_server_runs_as_a_job(agent, mode):
    host = agent.host
    host.run("systemctl", "stop", "upstream11", "upstream13", check=False)
    network = f'network {{\n mode = "{mode}"\n port "dns" {{ static = 53 }}\n}}'
    agent.run_job(job("dns", "exec " + " ".join(DNSMASQ + RECORDS), in_group=network))
    agent.wait_allocs("dns")
    query = ["dig", "+short", "+tries=1", "+time=1"]
    wait_until(lambda: host.run(*query, "@127.0.0.1", "db.example").stdout == "192.0.2.77\n")
    for protocol in "+notcp", "+tcp":
        words = [protocol, "api.service.nomad"]
        assert host.run(*query, "@127.0.0.46", *words).stdout == "192.0.2.1\n"
        assert dig(agent, "+short", *words) == "192.0.2.1\n"
    purge(agent, "dns")


def test_without_systemd_the_agent_runs_the_responder_itself(fresh_host):
    script = f"mount -t tmpfs none /run/systemd && exec {cluster.NOMAD} agent -dev"
    argv = ["unshare", "--mount", "sh", "-c", script]
    fresh_host.start_unit("nomad", *argv, properties=["KillMode=process"])
    query = ["dig", "+tries=1", "+time=1", "@127.0.0.46", "none.service.nomad"]
    wait_until(lambda: "NXDOMAIN" in fresh_host.run(*query).stdout, what="a response")
    fresh_host.run("systemctl", "kill", "--kill-whom=main", "--signal=KILL", "nomad")
    wait_until(lambda: fresh_host.run("pgrep", "nomad-dns", check=False).returncode)
