# SPDX-License-Identifier: Apache-2.0
"""Services: registered as long as what answers for them runs, found by name."""

import re
import signal

import pytest
from cluster import NOMAD, wait_until
from conftest import need_binary
from jobs import blocks_of, example, purge, start_agent


TELLS_ITS_ID = "cd local; echo $NOMAD_ALLOC_ID >id; exec python3 -m http.server $NOMAD_PORT_http"


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    return start_agent(host)


def web(tag="v1", more="", name="web", port=8080):
    return f"""
job "{name}" {{
  group "g" {{
    network {{ port "http" {{ static = {port} }} }}
    service {{
      name     = "{name}"
      provider = "nomad"
      port     = "http"
      tags     = ["{tag}", "job=${{NOMAD_JOB_NAME}}"]
    }}
    task "main" {{
      driver = "raw_exec"
      config {{
        command = "/usr/bin/python3"
        args    = ["-m", "http.server", "${{NOMAD_PORT_http}}", "-d", "/run"]
      }}
      service {{
        name     = "{name}-admin"
        provider = "nomad"
        port     = "9000"
      }}
      {more}
    }}
  }}
}}
"""


def instances(agent, name):
    return agent.get(f"/v1/service/{name}")


def wait_instances(agent, name, count=1):
    def there():
        found = instances(agent, name)
        return [found] if len(found) == count else None

    return wait_until(there)[0]


def test_a_service_is_there_while_its_task_runs(agent):
    agent.run_job(web())
    (alloc,) = agent.wait_allocs("web")
    (one,) = wait_instances(agent, "web")
    (admin,) = wait_instances(agent, "web-admin")
    assert one["ID"] == f"_nomad-task-{alloc['ID']}-group-g-web-http"
    assert (one["AllocID"], one["NodeID"]) == (alloc["ID"], alloc["NodeID"])
    assert (one["Port"], one["Tags"]) == (8080, ["v1", "job=web"])
    assert admin["Port"] == 9000
    assert agent.get("/v1/services") == [
        {
            "Namespace": "default",
            "Services": [
                {"ServiceName": "web", "Tags": ["v1", "job=web"]},
                {"ServiceName": "web-admin", "Tags": []},
            ],
        }
    ]
    assert len(agent.get(f"/v1/allocation/{alloc['ID']}/services")) == 2
    assert len(agent.get("/v1/job/web/services")) == 2
    # Changed in place: the same instance has other tags.
    agent.run_job(web("v2"))
    wait_until(lambda: instances(agent, "web")[0]["Tags"][0] == "v2")
    assert [a["ID"] for a in agent.allocs("web")] == [alloc["ID"]]
    # The agent dies, and its task meanwhile: nobody is told of what does not answer.
    agent.kill(signal.SIGKILL)
    agent.start()
    agent.wait_leader()
    agent.wait_client()
    (again,) = wait_instances(agent, "web")
    assert again["Tags"][0] == "v2"
    agent.cli("job", "stop", "-detach", "web")
    wait_instances(agent, "web", 0)
    assert agent.get("/v1/services") == []


def test_the_command_line_lists_shows_and_deletes(agent):
    agent.run_job(web(name="shop", port=8081))
    (one,) = wait_instances(agent, "shop")
    wait_instances(agent, "shop-admin")
    assert agent.cli("service", "list").stdout.splitlines() == [
        "Service Name  Tags",
        "shop          [job=shop,v1]",
        "shop-admin    []",
    ]
    shown = agent.cli("service", "info", "shop").stdout.splitlines()
    assert shown[0].split("  ")[0] == "Job ID" and f"{one['Address']}:8081" in shown[1]
    assert one["ID"] in agent.cli("service", "info", "-verbose", "shop").stdout
    port = agent.cli("service", "info", "-t", "{{range .}}{{.Port}}{{end}}", "shop").stdout
    assert port == "8081\n"
    agent.cli("service", "delete", "shop", one["ID"])
    assert instances(agent, "shop") == []
    gone = agent.cli("service", "delete", "shop", one["ID"], check=False)
    assert gone.returncode == 1 and "service registration not found" in gone.stderr
    agent.cli("alloc", "restart", one["AllocID"])
    wait_instances(agent, "shop")
    agent.cli("job", "stop", "-purge", "-detach", "shop")
    wait_instances(agent, "shop", 0)


def test_a_service_goes_before_its_shutdown_delay(agent):
    text = web(name="slow", port=8083)
    agent.run_job(text.replace('group "g" {', 'group "g" {\nshutdown_delay = "1h"'))
    (alloc,) = agent.wait_allocs("slow")
    wait_instances(agent, "slow")
    wait_instances(agent, "slow-admin")
    wait_until(lambda: agent.host.http("GET", "/", port=8083), what="the task's server")
    agent.cli("job", "stop", "-detach", "slow")
    wait_instances(agent, "slow", 0)
    wait_instances(agent, "slow-admin", 0)
    assert agent.host.http("GET", "/", port=8083)[0] == 200
    agent.cli("alloc", "signal", "-s", "SIGKILL", alloc["ID"])
    agent.wait_allocs("slow", status="complete")


def test_status_names_services_and_says_what_nobody_is_told_of(agent):
    text = web(name="seen", port=8082).replace('provider = "nomad"', "", 1)
    ran = agent.run_job(text)
    assert 'no node has Consul, so nobody is told of service "seen"' in ran.stdout
    (alloc,) = agent.wait_allocs("seen")
    wait_instances(agent, "seen-admin")
    job = agent.cli("job", "status", "seen").stdout
    nowhere = r"seen +not registered: no node has Consul"
    assert re.search(rf"^Services\nName +Instances\nseen-admin +1\n{nowhere}$", job, re.M), job
    shown = agent.cli("alloc", "status", alloc["ID"]).stdout
    assert re.search(r"^seen-admin +[0-9.]+:9000 +registered$", shown, re.M)
    # One line for the servers, and the same file is registered.
    agent.stop()
    agent.config = agent.config.replace("server {", "server {\n  services_without_consul = true")
    agent.start()
    agent.wait_leader()
    agent.wait_client()
    ran = agent.run_job(text)
    assert "Consul" not in ran.stdout
    wait_instances(agent, "seen")
    assert [a["ID"] for a in agent.allocs("seen")] == [alloc["ID"]]
    agent.cli("job", "stop", "-purge", "-detach", "seen")


def reached(host, port, times=12):
    """Who answers there: one instance after the other tells its own allocation."""
    found = set()
    for _ in range(times):
        status, _, body = host.http("GET", "/id", port=port)
        if status == 200:
            found.add(body.strip())
    return found


def wait_reached(agent, port, count):
    """Exactly the instances that run answer."""

    def all_answer():
        ids = {a["ID"] for a in agent.allocs("api") if a["ClientStatus"] == "running"}
        return len(ids) == count and reached(agent.host, port) == ids

    wait_until(all_answer)


def test_haproxy_nginx_and_prometheus_follow_a_service(agent):
    """As docs/services.md shows it, with Debian's packages."""
    host = agent.host
    changes = {
        '"exec"': '"raw_exec"',
        '"/usr/bin/python3"': '"/bin/sh"',
        '["-m", "http.server", "${NOMAD_PORT_http}"]': f'["-c", "{TELLS_ITS_ID}"]',
    }
    job = example("services.md", 'job "api"', changes)
    agent.run_job(job)
    haproxy, by_name, upstream, follow = blocks_of("services.md", "Load balancers")
    (prometheus,) = blocks_of("services.md", "Prometheus")

    host.write("/etc/haproxy/haproxy.cfg", haproxy)
    host.start_unit("balancer", "haproxy", "-f", "/etc/haproxy/haproxy.cfg")
    wait_reached(agent, 80, 2)

    host.run("rm", "-f", "/etc/nginx/sites-enabled/default")
    host.write("/etc/nginx/conf.d/api.conf", upstream)
    host.write("/etc/nginx/api.servers", "server 127.0.0.1:9;\n")
    host.write("/usr/local/bin/follow", follow.replace(" nomad ", f" {NOMAD} "), mode="0755")
    host.start_unit("web", "nginx", "-g", "daemon off;")
    host.start_unit("follow", "/usr/local/bin/follow")
    wait_reached(agent, 81, 2)

    host.write("/etc/resolv.conf", "nameserver 127.0.0.46\n")
    host.write("/etc/prometheus/prometheus.yml", prometheus)
    flags = ["--config.file=/etc/prometheus/prometheus.yml", "--storage.tsdb.path=/tmp/prometheus"]
    host.start_unit("prometheus-test", "prometheus", *flags, "--web.listen-address=127.0.0.1:9090")

    def targets(count):
        answer = host.http("GET", "/api/v1/targets", port=9090)[2]
        return len(answer["data"]["activeTargets"]) == count

    wait_until(lambda: targets(2))
    agent.run_job(job.replace("count = 2", "count = 3"))
    for port in (80, 81):
        wait_reached(agent, port, 3)
    wait_until(lambda: targets(3))
    agent.run_job(job.replace("count = 2", "count = 1"))
    for port in (80, 81):
        wait_reached(agent, port, 1)
    host.run("systemctl", "stop", "balancer", "web", "follow", "prometheus-test")
    purge(agent, "api")
