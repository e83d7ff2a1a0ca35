# SPDX-License-Identifier: Apache-2.0
"""The agent's configuration on a running machine: start, reload, socket, warnings."""

import json

import cluster
import pytest
from cluster import wait_until
from conftest import need_binary
from jobs import CONFIG, ready

DIR = "/etc/nomad-reload"
SOCKET = "/run/nomad-test.sock"
LISTEN = f"""
addresses {{
  http              = "127.0.0.1 unix://{SOCKET}"
  http_socket_group = "adm"
}}
"""


class Service(cluster.Agent):
    """Reads a directory of configuration files; start() returns when it has reported readiness."""

    def __init__(self, host):
        super().__init__(host, [f"-config={DIR}"])

    def start(self):
        super().start()
        self.host.run("systemctl", "start", self.unit)
        return self

    def write(self, name, text):
        self.host.write(f"{DIR}/{name}", text)

    def reload(self):
        self.host.run("systemctl", "reload", self.unit)

    def said(self, text):
        return wait_until(lambda: text in self.host.journal(self.unit, 1000), 60, f"{text!r} in the log")

    def settings(self):
        return self.get("/v1/agent/self")["config"]


@pytest.fixture
def agent(host):
    need_binary()
    one = Service(host)
    host.run("rm", "-rf", DIR)
    one.write("10-base.hcl", CONFIG)
    one.write("20-listen.hcl", LISTEN)
    one.start()
    yield ready(one)
    one.stop()


def test_a_reload_takes_what_can_change_and_names_the_rest(agent):
    """SIGHUP changes level and headers at once; the rest waits for a restart, and says so."""
    assert agent.settings()["LogLevel"] == "INFO"
    assert agent.host.http("OPTIONS", "/v1/client/stats")[0] == 405
    headers = 'X-Test = "1"\nAccess-Control-Allow-Origin = "https://dash.test"'
    text = f'log_level = "DEBUG"\ndatacenter = "east"\nhttp_api_response_headers {{\n{headers}\n}}\n'
    agent.write("30-new.hcl", text + 'acl { replication_token = "hidden" }\n')
    agent.reload()
    agent.said('needs a restart of the agent: datacenter: "dc1" -> "east"')
    assert agent.host.http("GET", "/v1/regions")[1]["X-Test"] == "1"
    status, allowed, _ = agent.host.http("OPTIONS", "/v1/client/stats")
    assert status == 204 and "X-Nomad-Token" in allowed["Access-Control-Allow-Headers"]
    assert agent.settings()["LogLevel"] == "DEBUG" and agent.settings()["Datacenter"] == "dc1"
    assert agent.alive() and agent.get("/v1/status/leader")
    agent.stop()
    agent.start()
    agent.write("30-new.hcl", text + 'acl { replication_token = "hidden too" }\n')
    agent.reload()
    agent.said("needs a restart of the agent: acl.replication_token has changed")
    agent.said("0 changed, 1 wait for a restart")
    assert "hidden" not in agent.host.journal()


def test_a_reload_of_a_bad_file_changes_nothing(agent):
    """The error is in the log and in the API's answer; the agent goes on as it was."""
    agent.write("30-new.hcl", 'log_level = "DEBUG"\nserver { bootstrap_expect = 99 }\n')
    agent.reload()
    agent.said("the old one stays")
    status, _, text = agent.host.http("PUT", "/v1/agent/reload")
    assert status == 500 and "30-new.hcl:2:10: server.bootstrap_expect must be within 0 and 15" in text
    assert agent.settings()["LogLevel"] == "INFO"
    agent.write("30-new.hcl", 'log_level = "DEBUG"\n')
    assert agent.host.http("PUT", "/v1/agent/reload")[0] == 200
    assert agent.settings()["LogLevel"] == "DEBUG"


def test_the_api_answers_at_a_socket_to_its_group_only(agent):
    """0660 and the configured group; NOMAD_ADDR=unix://... leads there."""
    shown = agent.host.run("stat", "-c", "%a %U %G", SOCKET).stdout.split()
    assert shown == ["660", "root", "adm"]
    command = f"NOMAD_ADDR=unix://{SOCKET} {cluster.NOMAD} node status -quiet"
    assert agent.host.run("sh", "-c", command).stdout.strip()
    nobody = ["setpriv", "--reuid=nobody", "--clear-groups"]
    refused = agent.host.run(*nobody, "--regid=nogroup", "sh", "-c", command, check=False)
    assert refused.returncode == 1
    assert agent.host.run(*nobody, "--regid=adm", "sh", "-c", command).stdout.strip()
    agent.stop()
    assert agent.host.run("test", "-e", SOCKET, check=False).returncode == 1
    agent.start()


def test_an_address_open_to_others_is_warned_about(agent):
    """At the start, and for as long as it runs in `systemctl status`."""
    assert agent.host.unit(agent.unit, "StatusText")["StatusText"] == "running"
    agent.stop()
    agent.write("20-listen.hcl", 'addresses { http = "0.0.0.0" }\n')
    agent.start()
    ready(agent)
    status = agent.host.unit(agent.unit, "StatusText")["StatusText"]
    assert "WARNING" in status and "0.0.0.0" in status
    agent.said("has no access control")


ALONE = 'data_dir = "/var/lib/nomad-alone"\n'
LOST = {
    "no server accepts this node's heartbeats: 127.0.0.1:4747: Connection refused": ALONE
    + 'client {\n  enabled = true\n  servers = ["127.0.0.1:4747"]\n}\n',
    "region global has no leader": ALONE
    + 'server {\n  enabled = true\n  bootstrap_expect = 3\n  retry_join = ["127.0.0.1:4747"]\n}\n',
}


@pytest.mark.parametrize("trouble", LOST)
def test_the_status_tells_what_an_agent_misses(host, trouble):
    """`systemctl status` of one that runs and is of no use."""
    need_binary()
    host.run("rm", "-rf", DIR)
    one = Service(host)
    one.write("one.hcl", LOST[trouble])
    one.start()
    status = lambda: host.unit(one.unit, "StatusText")["StatusText"]
    wait_until(lambda: f"running; WARNING: {trouble}" in status(), 60, "the trouble in its status")
    one.stop()


def test_a_denied_driver_is_not_offered(agent):
    """client.options driver.denylist: the node does not have the driver, and says why."""
    drivers = lambda: agent.get("/v1/nodes")[0]["Drivers"]

    def offered():
        return {name for name, driver in drivers().items() if driver["Detected"]}

    assert offered() >= {"exec", "raw_exec", "java"}
    agent.stop()
    agent.write("30-new.hcl", 'client {\n  options { "driver.denylist" = "raw_exec, java" }\n}\n')
    ready(agent.start())
    wait_until(lambda: not offered() & {"raw_exec", "java"}, 60, "the others to be all")
    assert "exec" in offered() and "driver.denylist" in drivers()["java"]["HealthDescription"]


def test_a_wrong_configuration_does_not_start(agent):
    """`config validate` says the same as the agent would, with its exit code."""
    validate = [cluster.NOMAD, "config", "validate", DIR]
    assert agent.host.run(*validate).stdout == "Configuration is valid!\n"
    agent.write("30-new.hcl", "ports {\n  http = 70000\n}\n")
    for command in (validate, [cluster.NOMAD, "agent", f"-config={DIR}"]):
        ran = agent.host.run(*command, check=False)
        assert ran.returncode == 1
        assert "30-new.hcl:2:" in ran.stderr


OUTPUTS = """
log_file       = "/var/log/nomad-test/"
log_json       = true
enable_syslog  = true
telemetry {
  publish_allocation_metrics = true
  publish_node_metrics       = true
  statsd_address             = "127.0.0.1:8125"
}
server {
  job_default_priority = 70
  job_max_priority     = 200
  default_scheduler_config { reject_job_registration = true }
}
client {
  state_dir          = "/var/lib/nomad-test-state/client"
  disk_free_mb       = 4321
  default_ineligible = true
}
"""
SLEEPER = {"Name": "t", "Driver": "raw_exec", "Config": {"command": "/bin/sleep", "args": ["100000"]}}
SLEEPS = {"ID": "x", "Type": "service", "TaskGroups": [{"Name": "g", "Tasks": [SLEEPER]}]}
SINK = """
import socket
s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
s.bind(("127.0.0.1", 8125))
while True:
    open("/run/sink", "ab").write(s.recv(65536))
"""


def test_settings_of_nomad_have_their_effect(host):
    """Log, metrics, and what a new cluster and a new node begin with."""
    need_binary()
    host.run("rm", "-rf", DIR, "/var/lib/nomad-test-state", "/run/sink")
    host.run("mkdir", "-p", "/var/log/nomad-test")
    host.start_unit("sink", "python3", "-c", SINK)
    one = Service(host)
    one.write("10-base.hcl", CONFIG.replace("/var/lib/nomad", "/var/lib/nomad-outputs"))
    one.write("20-new.hcl", OUTPUTS)
    one.start()
    ready(one)
    (node,) = one.get("/v1/nodes?resources=true")
    assert node["SchedulingEligibility"] == "ineligible"
    assert node["NodeResources"]["Disk"]["DiskMB"] == 4321
    assert host.read("/var/lib/nomad-test-state/client/client-id").strip() == node["ID"]
    refused = host.http("PUT", "/v1/jobs", {"Job": SLEEPS})
    assert refused[0] == 403, refused
    one.cli("operator", "scheduler", "set-config", "-reject-job-registration=false")
    one.cli("node", "eligibility", "-enable", node["ID"])
    for priority, code in ((None, 200), (200, 200), (201, 400)):
        assert host.http("PUT", "/v1/jobs", {"Job": SLEEPS | {"Priority": priority}})[0] == code
        if priority is None:
            assert one.get("/v1/job/x")["Priority"] == 70
    one.wait_allocs("x")
    labels = 'job="x",task_group="g",alloc_id='
    metrics = lambda: one.get("/v1/metrics?format=prometheus")
    wait_until(lambda: f"nomad_client_allocs_cpu_user{{{labels}" in metrics(), 60, "what the task uses")
    assert "nomad_client_host_memory_total{node_id=" in metrics()
    assert f"nomad_client_allocs_running{{{labels}" in metrics()
    wait_until(lambda: "nomad.client.host.memory.total." in host.read("/run/sink"), 60, "statsd's packets")
    line = host.read("/var/log/nomad-test/nomad.log").splitlines()[0]
    assert json.loads(line)["@level"] in ("info", "warn")
    assert "@module" in host.run("journalctl", "-t", "nomad", "-n", "5").stdout
    one.stop()
    host.run("systemctl", "stop", "sink")
