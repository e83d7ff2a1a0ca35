# SPDX-License-Identifier: Apache-2.0
"""The jobs of test_churn.py. Each run_ function takes a job from its registration to its end."""

import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from churn_cluster import delete, register
from cluster import Agent, Namespace, wait_until
from installation import BUILD
from jobs import NO_RETRY, exec_job, job

RESIDENT = "resident"
WEB_SERVER = """
echo started; cd $NOMAD_TASK_DIR; exec busybox httpd -f -p $NOMAD_PORT_http # version %d
"""
ON_CLIENT = 'constraint {\n attribute = "${attr.simulated}"\n operator = "is_not_set"\n}\n'
UPDATE = """
update {
  canary           = %d
  min_healthy_time = "10ms"
  auto_revert      = true
}
"""
SERVICE = """
network {
  mode = "%(mode)s"
  port "http" {}
}
service {
  name     = "%(name)s"
  provider = "nomad"
  port     = "http"
  check {
    type     = "http"
    path     = "/page"
    interval = "1s"
    timeout  = "5s"
  }
}
"""
TEMPLATE_AND_IDENTITIES = """
identity { file = true }
identity {
  name = "partner"
  aud  = ["partner"]
  ttl  = "10s"
  file = true
}
template {
  destination = "local/page"
  change_mode = "noop"
  data        = <<END
{{ with nomadVar "nomad/jobs/%(name)s" }}{{ .value }}{{ end }}
{{ range nomadService "%(name)s" }}{{ .Port }} {{ end }}
END
}
"""


def service_job(name: str, script: str, mode: str = "host", canaries: int = 0) -> str:
    values = {"name": name, "mode": mode}
    text: str = job(
        name,
        script,
        count=2,
        in_job=ON_CLIENT,
        in_group=NO_RETRY + UPDATE % canaries + SERVICE % values,
        in_task=TEMPLATE_AND_IDENTITIES % values,
    )
    return text.replace('"raw_exec"', '"exec"') if mode == "bridge" else text


def set_job_variable(agent: Agent, name: str, value: int, namespace: str = "default") -> None:
    agent.put(f"/v1/var/nomad/jobs/{name}?namespace={namespace}", {"Items": {"value": str(value)}})


def wait_stable(agent: Agent, name: str, version: int, namespace: str = "default") -> None:
    """Reads the job, because its deployment may be collected before it is seen."""

    def is_stable() -> bool:
        found = agent.get(f"/v1/job/{name}?namespace={namespace}")
        return bool(found["Version"] == version and found["Stable"])

    try:
        wait_until(is_stable, what=f"the deployment of version {version} of {name}")
    except TimeoutError:
        print(agent.cli("job", "why", f"-namespace={namespace}", name, check=False).stdout)
        raise


def stop_or_purge(agent: Agent, name: str, number: int, namespace: str = "default") -> None:
    purge = "true" if number % 3 == 0 else "false"
    delete(agent, f"/v1/job/{name}?namespace={namespace}&purge={purge}")


def start_resident(agent: Agent) -> None:
    """Starts the service that runs all week."""
    set_job_variable(agent, RESIDENT, 0)
    register(agent, service_job(RESIDENT, WEB_SERVER % 0))
    wait_stable(agent, RESIDENT, 0)


def run_service(agent: Agent, number: int) -> None:
    """Makes a rolling, a canary and a failing update in a namespace that is deleted afterwards."""
    name, namespace = f"web-{number}", f"team-{number}"
    query = f"?namespace={namespace}"

    def submit(script: str, canaries: int = 0) -> None:
        mode = "bridge" if number % 4 == 0 else "host"
        register(agent, service_job(name, script, mode, canaries), namespace)

    def promote() -> Any:
        deployment = agent.get(f"/v1/job/{name}/deployment{query}")["ID"]
        body = {"DeploymentID": deployment, "All": True}
        return agent.put(f"/v1/deployment/promote/{deployment}{query}", body)

    agent.put(f"/v1/namespace/{namespace}", {"Name": namespace})
    for version, canaries in enumerate((0, 0, 1)):
        set_job_variable(agent, name, version, namespace)
        submit(WEB_SERVER % version, canaries)
        if canaries:
            wait_until(promote, what=f"the promotion of {name}")
        wait_stable(agent, name, version, namespace)
    submit("exit 1", canaries=1)
    wait_stable(agent, name, 4, namespace)
    stop_or_purge(agent, name, number, namespace)
    delete(agent, f"/v1/var/nomad/jobs/{name}{query}")
    wait_until(lambda: delete(agent, f"/v1/namespace/{namespace}"), what=f"the end of {namespace}")


def wait_children(agent: Agent, name: str, count: int) -> None:
    def have_ended() -> bool:
        return bool(agent.get(f"/v1/job/{name}/summary")["Children"]["Dead"] >= count)

    wait_until(have_ended, what=f"the end of {count} runs of {name}")


def run_periodic(agent: Agent, number: int) -> None:
    name = f"cron-{number}"
    every_second = 'periodic { crons = ["* * * * * * *"] }'
    register(agent, job(name, "date", kind="batch", in_job=every_second))
    wait_children(agent, name, 4)
    stop_or_purge(agent, name, number)


def run_parameterized(agent: Agent, number: int) -> None:
    """Dispatches ten runs, of which one fails."""
    name, exit_codes = f"report-{number}", [1] + [0] * 9
    text = job(
        name,
        "cat $NOMAD_TASK_DIR/input; exit $NOMAD_META_code",
        kind="batch",
        in_job='parameterized { meta_required = ["code"] }',
        in_group=NO_RETRY,
        in_task='dispatch_payload { file = "input" }\nlogs { journal = true }',
    )
    register(agent, text)
    for code in exit_codes:
        agent.put(f"/v1/job/{name}/dispatch", {"Meta": {"code": str(code)}, "Payload": "aGkK"})
    wait_children(agent, name, len(exit_codes))
    stop_or_purge(agent, name, number)


@contextmanager
def simulated_node(server: Agent, number: int) -> Iterator[None]:
    """The node has a class of its own, and disappears without notice when its input is closed."""
    address = f"{server.host.address}:4647"
    argv = [f"{BUILD}/tests/bench/fleet", "-a", f"simulated={number}", address, "1", str(number)]
    with Namespace(server.host.leader):
        process = subprocess.Popen(argv, stdin=subprocess.PIPE)
    with process:
        yield


def run_on_simulated_node(server: Agent, number: int) -> None:
    """The job is blocked until its node registers, is updated once, and then loses the node."""
    name = f"app-{number}"
    on_node = 'constraint {\n attribute = "${attr.simulated}"\n value = "%d"\n}' % number

    def submit(script: str) -> None:
        text = exec_job(name, script, in_job=on_node, in_group=UPDATE % 0)
        register(server, text.replace('task "t"', 'task "main"'))

    submit("first")
    with simulated_node(server, number):
        wait_stable(server, name, 0)
        submit("second")
        wait_stable(server, name, 1)
    stop_or_purge(server, name, number)
