# SPDX-License-Identifier: Apache-2.0
"""Tests the registration of services and agents in a real Consul."""

import cluster
import pytest
from cluster import wait_until
from conftest import need_binary
from jobs import CONFIG, alloc_path, job, metric, outages, purge, ready, said
from peer_servers import Consul, make_certificate, require
from test_checks import SERVER, check, healthy, results
from test_network_privileges import ADDRESSED, run_bridged, start_daemon
from test_networks import has_bridge

# The agent's own checks in Consul must use these addresses, not bind_addr.
ADDRESSES = """
addresses {
  rpc  = "127.0.0.2"
  serf = "127.0.0.2"
}
"""
SERVICE = """
service {
  name = "%s"
  port = "%d"
  tags = ["a", "b"]
  %s
}
"""


@pytest.fixture(scope="module")
def consul(host):
    """The first test starts it, later than the agent."""
    return Consul(host)


@pytest.fixture(scope="module")
def agent(host, consul):
    need_binary()
    return ready(cluster.Agent(host, args=[], config=CONFIG + ADDRESSES).start())


def wait_node(agent, version):
    def has_version():
        (node,) = agent.get("/v1/nodes")
        return agent.get(f"/v1/node/{node['ID']}")["Attributes"].get("consul.version") == version

    wait_until(has_version, what=f"a node with Consul {version}")


def test_a_service_is_in_consul_as_long_as_it_runs(agent, consul):
    """Consul starts late. Missing, incorrect and leftover registrations are repaired."""
    soon = 'migrate {\n min_healthy_time = "1s"\n}'
    text = check("http", path="/fine") + check("script", command="/bin/true")
    service = SERVICE % ("web", 8111, text)
    ran = agent.run_job(job("web", SERVER % 8111, in_group=service, in_job=soon, memory=64))
    assert 'so service "web" is not registered and its checks are not run' in ran.stdout
    alloc = agent.wait_allocs("web")[0]
    assert results(agent, alloc) == {}
    consul.start()
    (found,) = wait_until(lambda: consul.services("web"), what="the service in Consul")
    assert (found["Port"], found["Tags"]) == (8111, ["a", "b"])
    assert found["Meta"] == {"external-source": "nomad"}
    assert found["ID"].startswith(f"_nomad-task-{alloc['ID']}-group-")
    fine = {"http": "passing", "script": "passing"}
    wait_until(lambda: consul.check_states("web") == fine, what="passing checks")
    wait_until(lambda: {r["Status"] for r in results(agent, alloc).values()} == {"success"})
    wait_until(lambda: healthy(agent, alloc), what="a healthy allocation")
    wait_node(agent, consul.version())
    agent.kill()
    leftover = found["ID"].replace(alloc["ID"], "00000000-0000-0000-0000-000000000000")
    wrong = [{"ID": found["ID"], "Name": "web"}, {"ID": leftover, "Name": "old"}, {"Name": "x"}]
    for body in wrong:
        consul.call("PUT", "agent/service/register", body)
    agent.start()
    ready(agent)
    wait_until(lambda: [s["Port"] for s in consul.services("web")] == [8111], what="it is mended")
    wait_until(lambda: not consul.services("old"), what="the leftover to be gone")
    assert consul.services("x")
    purge(agent, "web")
    wait_until(lambda: not consul.services("web"), what="the service to be gone")


def test_an_ignored_check_does_not_delay_health(agent, consul):
    """Consul first runs a check at a random time within its interval."""
    service = SERVICE % ("ignored", 8121, check("tcp", interval="1000h", on_update="ignore"))
    agent.run_job(job("ignored", in_group=service, in_job='update {\n min_healthy_time = "1s"\n}'))
    (alloc,) = agent.wait_allocs("ignored")
    wait_until(lambda: healthy(agent, alloc), what="a healthy allocation")
    assert consul.check_states("ignored") == {"tcp": "critical"}
    purge(agent, "ignored")


def test_consul_gets_the_first_result_of_a_script_after_a_restart(agent, consul):
    args = ["-c", "mkdir $NOMAD_TASK_DIR/ran || exit 2"]
    hourly = check("script", command="sh", args=args, interval="1h", timeout="1m")
    agent.run_job(job("hourly", in_group=SERVICE % ("hourly", 8122, hourly)))
    (alloc,) = agent.wait_allocs("hourly")
    wait_until(lambda: consul.check_states("hourly") == {"script": "passing"}, what="a pass")
    agent.cli("alloc", "restart", alloc["ID"])
    wait_until(lambda: consul.check_states("hourly") == {"script": "critical"}, what="a failure")
    purge(agent, "hourly")


def test_consul_is_not_given_checks_that_reach_more_than_the_task(agent, consul):
    """The client runs those checks itself and reports their results to Consul."""
    if not agent.host.units("consul.service"):
        consul.start()
    start_daemon(agent.host, 7001)
    wait_until(lambda: has_bridge(agent), what="bridge networks on the node")
    checks = check("http", name="own", path="/to//") + check("tcp", name="port")
    checks += check("http", name="moved", path="/to/http://127.0.0.1:7001/")
    checks += check("tcp", name="direct", port="7001")
    checks += check("tcp", name="unusable", address_mode="alloc_ipv6")
    run_bridged(agent, "isolated", services=ADDRESSED % ("isolated", "consul", "p", checks))

    def reported():
        found = consul.call("GET", "agent/checks").values()
        found = [c for c in found if c["ServiceName"] == "isolated"]
        return {c["Name"]: (c["Type"], c["Status"], "unrestricted_" in c["Output"]) for c in found}

    wanted = {"own": ("ttl", "passing", False), "port": ("tcp", "passing", False)}
    wanted |= dict.fromkeys(("moved", "direct"), ("ttl", "critical", True))
    wanted["unusable"] = ("ttl", "critical", False)
    wait_until(lambda: reported() == wanted, what=f"checks as {wanted}")
    purge(agent, "isolated")


def test_the_agent_itself_is_in_consul(agent, consul):
    if not agent.host.units("consul.service"):
        consul.start()

    def tags(name):
        return sorted(tag for s in consul.services(name) for tag in s["Tags"])

    wait_until(lambda: tags("nomad") == ["http", "rpc", "serf"], what="the server in Consul")
    wait_until(lambda: tags("nomad-client") == ["http"], what="the client in Consul")
    for name in ("nomad", "nomad-client"):
        wait_until(
            lambda n=name: set(consul.check_states(n).values()) == {"passing"}, what="fine checks"
        )
    agent.stop()
    assert not consul.services("nomad") and not consul.services("nomad-client")


@pytest.fixture
def running(agent, consul):
    """Starts whichever of Consul and the agent the tests before have not left running."""
    if not agent.host.units("consul.service"):
        consul.start()
    if not agent.alive():
        ready(agent.start())
    wait_node(agent, consul.version())


UPDATE = """
update {
  min_healthy_time = "%s"
  healthy_deadline = "%s"
}
"""


@pytest.mark.usefixtures("running")
def test_a_refused_service_is_reported_and_holds_up_no_other(agent, consul):
    """Consul allows no dot in a key of `meta`. The client sends eight requests at a time."""

    def job_with_meta_key(key):
        meta = 'meta = { "%s" = "/m" }' % key
        return job("refused", in_group="".join(SERVICE % (f"r{i}", 8112, meta) for i in range(8)))

    agent.run_job(job_with_meta_key("prometheus.path"))
    (alloc,) = agent.wait_allocs("refused")
    ran = agent.run_job(job("sound", in_group=SERVICE % ("sound", 8113, "")))
    assert "Consul" not in ran.stdout
    wait_until(lambda: consul.services("sound"), what="the other job's service")
    reason = "Key contains invalid characters"
    wait_until(lambda: reason in outages(agent, "refused"), what="Consul's reason in job status")
    assert "in Consul" not in agent.cli("job", "status", "refused").stdout
    assert len(said(agent, alloc, reason)) == 1 and not outages(agent, "sound")
    assert metric(agent, "nomad.client.outages", subject="services")
    agent.run_job(job_with_meta_key("path"))
    wait_until(lambda: said(agent, alloc, "Recovered"), what="the end of the outage")
    assert consul.services("r7") and not outages(agent, "refused")
    purge(agent, "refused", "sound")


@pytest.mark.usefixtures("running")
def test_a_secret_in_a_refused_service_is_not_logged(agent):
    agent.cli("var", "put", "nomad/jobs/leak", "word=hunter2")
    block = 'secret "s" {\n provider = "nomad"\n path = "nomad/jobs/leak"\n}'
    service = SERVICE % ("leak", 8112, 'meta = { "a.b" = "${secret.s.word}" }')
    agent.run_job(job("leak", in_task=block + service))
    wait_until(lambda: "'a.b'" in outages(agent, "leak"), what="Consul's reason")
    assert "hunter2" not in outages(agent, "leak") + agent.host.journal("nomad")
    purge(agent, "leak")


OWN_SERVICE = """
template {
  destination = "local/peers"
  splay       = "0s"
  data        = "{{ range service `own` }}{{ .Port }}{{ end }}"
}
"""


@pytest.mark.usefixtures("running")
def test_a_task_that_reads_its_own_service_keeps_it_while_it_restarts(agent, consul):
    script = "cat $NOMAD_TASK_DIR/peers >>$NOMAD_TASK_DIR/seen; trap 'sleep 1; exit' INT\n"
    script += "while :; do sleep 0.1; done"
    agent.run_job(job("own", script, in_task=OWN_SERVICE + SERVICE % ("own", 8118, "")))
    (alloc,) = agent.wait_allocs("own")
    seen = alloc_path(agent, alloc, "t/local/seen")
    wait_until(lambda: agent.host.run("cat", seen, check=False).stdout == "8118", what="its port")
    assert len(said(agent, alloc, "re-rendered")) == 1
    purge(agent, "own")


@pytest.mark.usefixtures("running")
def test_a_service_moves_when_its_provider_changes(agent, consul):
    def wait_providers(*wanted):
        def counts():
            return len(agent.get("/v1/service/moves")), len(consul.services("moves"))

        wait_until(lambda: counts() == wanted, what=f"{wanted} instances here and in Consul")

    for provider, counts in (("nomad", (1, 0)), ("consul", (0, 1)), ("nomad", (1, 0))):
        agent.run_job(job("moves", in_group=SERVICE % ("moves", 8114, f'provider = "{provider}"')))
        wait_providers(*counts)
    assert len(agent.allocs("moves")) == 1
    purge(agent, "moves")


@pytest.mark.usefixtures("running")
def test_a_change_of_provider_waits_for_the_checks_of_the_new_one(agent):
    """Only Consul takes the status 304 for a failure."""
    header = 'header {\n If-Modified-Since = ["Fri, 01 Jan 2100 00:00:00 GMT"]\n}'
    service = SERVICE % ("switch", 0, check("http", path="/fine", inner=header) + "%s")
    group = 'network {\n port "p" {}\n}' + service.replace('"0"', '"p"') + UPDATE % ("100ms", "5s")
    script = SERVER.replace("--bind 127.0.0.1 %d", "$NOMAD_PORT_p")

    def deploy(provider, verdict, count):
        text = group % f'provider = "{provider}"'
        agent.run_job(job("switch", script, count=2, memory=64, in_group=text))
        path = "/v1/job/switch/deployment"
        wait_until(lambda: agent.get(path)["TaskGroups"]["g"][verdict] == count, what=verdict)

    deploy("nomad", "HealthyAllocs", 2)
    deploy("consul", "UnhealthyAllocs", 1)
    assert len(agent.get("/v1/service/switch")) == 1
    purge(agent, "switch")


@pytest.mark.usefixtures("running")
def test_the_default_namespace_works_without_consul_enterprise(agent, consul):
    consul.put_key("word", "one")
    group = 'consul {\n namespace = "default"\n}' + SERVICE % ("spaced", 8115, "")
    template = 'template {\n destination = "local/word"\n data = "{{ key `word` }}"\n}'
    agent.run_job(job("spaced", in_group=group, in_task=template))
    (alloc,) = agent.wait_allocs("spaced")
    assert agent.host.read(alloc_path(agent, alloc, "t/local/word")) == "one"
    wait_until(lambda: consul.services("spaced"), what="the service in Consul")
    purge(agent, "spaced")


@pytest.mark.usefixtures("running")
def test_a_result_in_consul_counts_before_the_checks_next_interval(agent, consul):
    """Consul would run the check at a random time of its interval, so the test sets the result."""
    service = SERVICE % ("rare", 8116, check("tcp", interval="1000h"))
    agent.run_job(job("rare", in_group=service + UPDATE % ("100ms", "5m")))
    missing = SERVICE % ("missing", 8116, check("script", command="/no/program"))
    agent.run_job(job("missing", in_task=missing))
    (alloc,) = agent.wait_allocs("rare")
    (found,) = wait_until(lambda: consul.call("GET", "health/checks/rare"), what="the check")
    wait_until(lambda: results(agent, alloc), what="the check on the client")
    assert not healthy(agent, alloc)
    body = {"ID": found["CheckID"], "Name": "tcp", "ServiceID": found["ServiceID"]}
    consul.call("PUT", "agent/check/register", body | {"TTL": "1h"})
    consul.call("PUT", f"agent/check/pass/{found['CheckID']}?note=fine")
    wait_until(lambda: healthy(agent, alloc), what="a healthy allocation")

    def output():
        (found,) = [c for c in consul.call("GET", "agent/checks").values() if c["Name"] == "script"]
        return found["Output"]

    wait_until(lambda: "/no/program" in output(), what="the script's error in Consul")
    purge(agent, "rare", "missing")


@pytest.mark.usefixtures("running")
def test_no_deployment_succeeds_while_consul_is_away(agent, consul):
    def deployment():
        return agent.get("/v1/job/unchecked/deployment")["Status"]

    consul.stop()
    group = SERVICE % ("unchecked", 8117, check("tcp")) + UPDATE % ("100ms", "3s")
    group += "reschedule {\n attempts = 0\n unlimited = false\n}"
    agent.run_job(job("unchecked", in_group=group))
    agent.run_job(job("unknown", in_group=group.replace(check("tcp"), "")))
    for name in ("unknown", "unchecked"):
        (alloc,) = agent.wait_allocs(name)
        wait_until(lambda: healthy(agent, alloc) is not None, what="a verdict")
        assert healthy(agent, alloc) is False
    assert deployment() != "successful"
    wait_until(lambda: "Consul is unavailable" in outages(agent, "unchecked"), what="the outage")
    wait_until(lambda: metric(agent, "nomad.client.consul.up") == 0, what="the metric")
    consul.start()
    wait_until(lambda: said(agent, alloc, "Recovered"), what="the end of the outage")
    assert consul.services("unchecked") and not outages(agent, "unchecked")
    wait_until(lambda: metric(agent, "nomad.client.consul.up") == 1, what="the metric")
    purge(agent, "unchecked", "unknown")


@pytest.mark.usefixtures("running")
def test_no_allocation_becomes_healthy_while_consul_stalls(agent, consul):
    """The request times out only after min_healthy_time. The check's path needs encoding."""
    service = SERVICE % ("stalled", 8119, check("http", path="/fine?a=b c"))
    group = service + UPDATE % ("4s", "5m")
    agent.run_job(job("stalled", SERVER % 8119, memory=64, in_group=group))
    (alloc,) = agent.wait_allocs("stalled")
    wait_until(lambda: results(agent, alloc)["http"]["Status"] == "success", what="a result")
    agent.host.run("systemctl", "kill", "-s", "STOP", "consul")
    try:
        wait_until(lambda: outages(agent, "stalled"), what="the outage")
        assert healthy(agent, alloc) is None
    finally:
        agent.host.run("systemctl", "kill", "-s", "CONT", "consul")
    purge(agent, "stalled")


def test_a_token_that_consul_does_not_know_is_logged(agent, consul):
    """From here on, Consul has ACLs."""
    agent.stop()
    if agent.host.units("consul.service"):
        consul.stop()
    consul.start("root")
    agent.config += 'consul {\n token = "mistyped"\n}'
    agent.start()

    def warnings():
        lines = agent.host.journal("nomad", priority="warning").splitlines()
        return [line for line in lines if "is unavailable" in line and "ACL not found" in line]

    assert len(wait_until(warnings, what="Consul's message in the log")) == 1
    assert "mistyped" not in agent.host.journal("nomad")
    wait_until(lambda: metric(agent, "nomad.client.consul.up") == 0, what="the metric")


def test_a_result_that_consul_refuses_is_reported(agent, consul):
    rules = "".join(f'{kind}_prefix "" {{ policy = "read" }}\n' for kind in ("node", "agent"))
    rules += 'service "nomad-client" { policy = "read" }\nservice_prefix "" { policy = "%s" }'
    policy = consul.call("PUT", "acl/policy", {"Name": "client", "Rules": rules % "write"})
    token = consul.call("PUT", "acl/token", {"Policies": [{"Name": "client"}]})["SecretID"]
    agent.stop()
    agent.config = agent.config.replace("mistyped", token)
    ready(agent.start())
    service = SERVICE % ("script", 8120, check("script", command="/bin/true"))
    agent.run_job(job("script", in_task=service))
    wait_until(lambda: consul.check_states("script") == {"script": "passing"}, what="a result")
    consul.call("PUT", f"acl/policy/{policy['ID']}", {"Name": "client", "Rules": rules % "read"})
    wait_until(lambda: "Permission denied" in outages(agent, "script"), what="the outage")
    consul.call("PUT", f"acl/policy/{policy['ID']}", {"Name": "client", "Rules": rules % "write"})
    wait_until(lambda: not outages(agent, "script"), what="the end of the outage")
    assert agent.host.journal("nomad").count("cannot be registered: 403 Permission denied") == 1
    purge(agent, "script")


JOINING = """
data_dir  = "/var/lib/nomad"
bind_addr = "%s"

%s {
  enabled = true
  %s
}

consul {
  address    = "%s"
  token      = "secret"
  verify_ssl = false
}
"""


@pytest.mark.extended
def test_agents_find_each_other_in_consul(hosts):
    """The agents have no other addresses to join, and reach Consul over a Unix socket, TCP and TLS.
    This also tests the warning for a region in which only some nodes have Consul."""
    need_binary()
    require("consul")
    one, two, three = hosts(3)
    make_certificate(one, "/etc/consul")
    Consul(one).start(
        "secret",
        addresses={"http": "10.99.0.1 unix:///run/consul.sock", "https": "10.99.0.1"},
        ports={"https": 8501},
        cert_file="/etc/consul.crt",
        key_file="/etc/consul.key",
    )
    expect = "bootstrap_expect = 2"
    places = {
        one: ("server", expect, "unix:///run/consul.sock"),
        two: ("server", expect, "10.99.0.1:8500"),
        three: ("client", "", "https://10.99.0.1:8501"),
    }
    agents = []
    for host, rest in places.items():
        config = JOINING % (host.address, *rest)
        agents.append(cluster.Agent(host, args=[], config=config).start())
    agents[0].wait_leader()
    (node,) = agents[0].wait_nodes()
    assert node["Address"] == three.address
    assert len(agents[1].get("/v1/status/peers")) == 2
    one.run("systemctl", "stop", "consul")
    agents[2].stop()
    agents[2].start().wait_client()
    # The client returns as a new node that has no Consul. The servers still know the first one.
    agents[2].stop()
    servers = 'client {\n servers = ["10.99.0.1"]'
    agents[2].config = agents[2].config.split("consul {")[0].replace("client {", servers)
    three.run("sh", "-c", "rm -r /var/lib/nomad/*")
    agents[2].start()
    wait_until(lambda: {n["ID"] for n in agents[0].wait_nodes()} - {node["ID"]}, what="a new node")
    ran = agents[0].run_job(job("web", in_group=SERVICE % ("web", 8111, check("tcp"))))
    assert 'never had Consul, so service "web" is not registered there and its checks' in ran.stdout
