# SPDX-License-Identifier: Apache-2.0
"""What the files about jobs share: an agent with its data on disk, job texts, looks at tasks."""

import base64
import glob
import json
import re
import sys

import cluster
from cluster import wait_until

sys.path.append(f"{cluster.ROOT}/tests")
from gate.markdown import code_blocks  # noqa: E402

CONFIG = """
data_dir  = "/var/lib/nomad"
bind_addr = "127.0.0.1"

server {
  enabled          = true
  bootstrap_expect = 1
}

client {
  enabled = true

  meta {
    rack = "r1"
  }
}

plugin "raw_exec" {
  config {
    enabled = true
  }
}
"""

JOB = """
job %(name)s {
  datacenters = ["dc1"]
  type        = "%(kind)s"
  %(in_job)s

  group "g" {
    count = %(count)d
    %(in_group)s

    task "t" {
      driver = "raw_exec"

      config {
        command = "/bin/sh"
        args    = ["-c", %(script)s]
      }
      %(in_task)s

      resources {
        cpu    = %(cpu)d
        memory = %(memory)d
      }
    }
  }
}
"""
SLEEP = "exec sleep 100000"
NO_RETRY = """
    restart {
      attempts = 0
      mode     = "fail"
    }
    reschedule {
      attempts  = 0
      unlimited = false
    }
"""
LIFE = """
lifecycle {
  hook    = "%s"
  sidecar = %s
}
"""
# Where the program of jar.py is, on hosts that run it.
JAR = "/usr/local/share/run.jar"
TASK = """
    task "%(name)s" {
      driver = "%(driver)s"
      %(more)s

      config {
        %(config)s
      }

      resources {
        cpu    = 20
        memory = 64
      }
    }
"""


def quoted(text):
    """As an HCL string: no template sequence of it is expanded."""
    return json.dumps(text).replace("${", "$${").replace("%{", "%%{")


def job(name, script=SLEEP, count=1, kind="service", cpu=20, memory=16, **inner):
    """Job file text. in_job, in_group, in_task: more text at those places."""
    inner = {key: inner.pop(key, "") for key in ("in_job", "in_group", "in_task")} | inner
    values = {"name": quoted(name), "script": quoted(script), "count": count, "kind": kind}
    return JOB % (values | {"cpu": cpu, "memory": memory} | inner)


def exec_job(name, *script, **parts):
    return job(name, *script, **parts).replace('"raw_exec"', '"exec"')


def read_page(page):
    with open(f"{cluster.ROOT}/docs/{page}", encoding="utf-8") as text:
        return text.read()


def commands(page, *names):
    """Returns the page's command blocks that are marked <!-- test: NAME -->, as one script."""
    blocks = code_blocks(read_page(page))
    script = ""
    for name in names:
        (block,) = [block for block in blocks if block.test == name]
        script += block.text
    return script


def blocks_of(page, title):
    """Returns the code blocks of a section, except for command blocks."""
    section = read_page(page).split(f"## {title}\n")[1].split("\n## ")[0]
    return [block.text for block in code_blocks(section) if block.language != "sh"]


def examples(start):
    """Yields (page, text) for each HCL block of the manual that begins with the given text."""
    for page in sorted(glob.glob("*.md", root_dir=f"{cluster.ROOT}/docs")):
        for block in code_blocks(read_page(page)):
            if block.language == "hcl" and block.text.startswith(start):
                yield page, block.text


def example(page, start, changes):
    """The one of that page, with {old: new} for what a test does not have."""
    (text,) = [text for name, text in examples(start) if name == page]
    for old, new in changes.items():
        assert old in text
        text = text.replace(old, new)
    return text


def task(name, driver, script, more="", **config):
    """A task that runs shell text, whatever its driver."""
    words = ["/bin/sh", "-c", script]
    if driver == "java" and script:
        config = {"jar_path": JAR, "args": words, "jvm_options": ["-Xrs"]}  # leaves signals to them
    elif script:
        config = {"command": words[0], "args": words[1:]}
    text = "\n".join(f"{key} = {json.dumps(value)}" for key, value in config.items())
    values = {"name": name, "driver": driver, "more": more, "config": text.replace("${", "$${")}
    return TASK % values


def put(host, path, data):
    """Bytes as a file that everybody may write to."""
    script = f"mkdir -p $(dirname {path}); base64 -d >{path}; chmod a+rw {path}"
    host.run("sh", "-c", script, stdin=base64.b64encode(data).decode())


def start_agent(host, packaged=True):
    agent = cluster.Agent(host, args=[], config=CONFIG, packaged=packaged).start()
    ready(agent)
    return agent


def ready(agent):
    agent.wait_leader()
    agent.wait_client()
    agent.wait_nodes()
    return agent


def with_device(text, device, block=""):
    return text.replace("resources {", f'resources {{\n device "{device}" {{\n{block}\n}}')


def restart_hard(agent):
    """kill -9 and a new start, back when the node is ready again."""
    agent.kill()
    agent.start()
    ready(agent)


def peak_mib(agent):
    """Returns the agent's highest memory use since the last call."""
    pid = agent.host.unit("nomad", "MainPID")["MainPID"]
    peak = re.search(r"VmHWM:\s*(\d+)", agent.host.read(f"/proc/{pid}/status"))[1]
    agent.host.run("sh", "-c", f"echo 5 > /proc/{pid}/clear_refs")
    return int(peak) >> 10


def hexid(alloc):
    return alloc["ID"].replace("-", "")


def units(agent, alloc):
    return agent.host.units(f"nomad-{hexid(alloc)}-*.service")


def stop_as_for_reboot(agent):
    """Takes from the agent what a reboot would. Peers that keep their data in memory stay."""
    agent.stop()
    agent.host.run("systemctl", "stop", "nomad.slice")
    agent.host.run("umount", "--recursive", "--lazy", "/run/nomad/secrets")


def main_pid(agent, alloc):
    """Of the allocation's one active unit; None where there is none."""
    for unit in units(agent, alloc):
        shown = agent.host.unit(unit, "MainPID", "SubState")
        if shown["SubState"] == "running":
            return int(shown["MainPID"])
    return None


def task_state(agent, alloc, task="t"):
    return agent.get(f"/v1/allocation/{alloc['ID']}")["TaskStates"][task]


def events(agent, alloc, kind=None, task="t"):
    """A task's events, oldest first."""
    found = task_state(agent, alloc, task)["Events"]
    return [event for event in found if kind in (None, event["Type"])]


def said(agent, alloc, text, task="t"):
    """Returns the messages of the task's events that contain the text."""
    messages = [event["DisplayMessage"] for event in events(agent, alloc, task=task)]
    return [message for message in messages if text in message]


def outages(agent, name):
    """Returns the table "Outages" of `job status`, or an empty string."""
    shown = agent.cli("job", "status", name).stdout
    return shown.partition("\nOutages\n")[2].partition("\n\n")[0]


def metric(agent, name, **labels):
    """Returns the value of a gauge or the sum of a counter, or None if the agent has neither."""
    found = agent.get("/v1/metrics")
    for one in found["Gauges"] + found["Counters"]:
        if one["Name"] == name and labels.items() <= one["Labels"].items():
            return one.get("Value", one.get("Sum"))
    return None


def exits(agent, alloc, task="t"):
    """(exit code, signal) of every end of the task that was reported."""
    return [
        (int(event["Details"]["exit_code"]), int(event["Details"]["signal"]))
        for event in events(agent, alloc, "Terminated", task)
    ]


def journal_entries(host, *arguments):
    """Returns the entries that journalctl selects with these arguments, as dicts of fields."""
    shown = host.run("journalctl", "--all", "--output=json", *arguments, check=False).stdout
    return [json.loads(line) for line in shown.splitlines()]


def message_id(event):
    """Returns the MESSAGE_ID that the manual lists for an event."""
    return re.search(rf"^\| {event}[^|]*\|[^|]*\| `(\w{{32}})`", read_page("logs.md"), re.M)[1]


def wait_evals(agent, name):
    """Until nothing is under way for the job: what is not placed by then is not going to be."""

    def over():
        found = agent.get(f"/v1/job/{name}/evaluations")
        return found and all(e["Status"] != "pending" for e in found)

    wait_until(over, what=f"the end of all evaluations of {name}")


def alloc_path(agent, alloc, rest):
    return f"{agent.data_dir}/alloc/{alloc['ID']}/{rest}"


def task_units(host):
    """Services of allocations, and those that bring their artifacts and images."""
    own = {f"nomad-{name}.service" for name in ("relay", "helper", "dns")}
    return set(host.units("nomad-*.service")) - own


def purge(agent, *names):
    """Stops the jobs and waits until none of their units is left."""
    found = [alloc for name in names for alloc in agent.allocs(name)]
    for name in names:
        agent.cli("job", "stop", "-purge", "-detach", name)
    wait_until(
        lambda: not any(units(agent, alloc) for alloc in found), 60, f"no unit of {', '.join(names)}"
    )
