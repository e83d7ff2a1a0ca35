# SPDX-License-Identifier: Apache-2.0
"""Has the jobs and volumes of the CSI tests, which use the plugin in tests/csi-plugin."""

import json
from urllib.parse import quote

from cluster import wait_until
from csi_storage import plugin_binary
from jobs import SLEEP, job

STORAGE = "/srv/storage"
WRITER, SHARED = "single-node-writer", "multi-node-multi-writer"
QUICKLY = """
restart {
  attempts = 100
  interval = "1h"
  delay    = "100ms"
}
update {
  max_parallel = 0
}
"""


def host_binds(storage):
    return [f"{storage.root}:{STORAGE}", f"{plugin_binary()}:/usr/local/bin/csi-plugin"]


def plugin_job(plugin="test", role="monolith", flags="", make=job, **parts):
    script = f"exec /usr/local/bin/csi-plugin -root {STORAGE} -node-id $NODE {flags}"
    block = f"""
      csi_plugin {{
        id   = "{plugin}"
        type = "{role}"
      }}
      env {{
        NODE = "${{node.unique.name}}"
      }}"""
    kind = "service" if role == "controller" else "system"
    parts = {"kind": kind, "memory": 64, "in_group": QUICKLY, "in_task": block} | parts
    return make(f"{plugin}-{role}", script, **parts)


def wait_plugin(agent, plugin="test", nodes=1, controllers=1):
    def is_healthy():
        found = agent.get(f"/v1/plugin/csi/{plugin}")
        return (found["NodesHealthy"], found["ControllersHealthy"]) == (nodes, controllers)

    wait_until(is_healthy, what=f"the instances of plugin {plugin}")


def volume_path(name):
    return f"/v1/volume/csi/{quote(name)}"


def create_volume(agent, name, mode=WRITER, plugin="test", attachment="file-system", **fields):
    capability = {"AccessMode": mode, "AttachmentMode": attachment}
    volume = {"ID": name, "Name": name, "PluginID": plugin, "RequestedCapabilities": [capability]}
    return agent.put(volume_path(name) + "/create", {"Volumes": [volume | fields]})["Volumes"][0]


def user_job(name, source, script=SLEEP, mode=WRITER, in_volume="", make=job, **parts):
    """Returns a job whose task has the volume at /data."""
    volume = f"""
    volume "data" {{
      type            = "csi"
      source          = {json.dumps(source)}
      access_mode     = "{mode}"
      attachment_mode = "file-system"
      {in_volume}
    }}"""
    mount = 'volume_mount {\n volume = "data"\n destination = "/data"\n}\n'
    parts["in_group"] = volume + QUICKLY + parts.get("in_group", "")
    parts["in_task"] = mount + parts.get("in_task", "")
    return make(name, script, **parts)


def claims(agent, name):
    return agent.get(volume_path(name))["Claims"]


def wait_claim(agent, name, step, text=""):
    def find_claim():
        found = claims(agent, name)
        assert [c for c in found if c["Step"] == step and text in c["Status"]], found
        return True

    wait_until(find_claim, what=f"a claim that is {step}")


def wait_released(agent, name):
    wait_until(lambda: not claims(agent, name), what=f"the release of {name}")


def wait_undone(agent, storage, name):
    """Waits for the release, and checks that the storage system has no trace of the claims."""
    wait_released(agent, name)
    assert storage.attachments(f"vol-{name}") == storage.mounts(f"vol-{name}") == []


def wait_held(storage, name):
    """Waits until a fault holds a call for the volume."""

    def is_held():
        return f"vol-{name}" in [e["request"].get("volume_id") for e in storage.events("hold")]

    wait_until(is_held, what=f"a held call for {name}")


def wait_counts(agent, plugin, nodes, controllers):
    """Waits until these numbers of instances are expected, healthy and listed."""

    def are_equal():
        found = agent.get(f"/v1/plugin/csi/{plugin}")
        for role, count in (("Nodes", nodes), ("Controllers", controllers)):
            counts = [found[f"{role}Expected"], found[f"{role}Healthy"], len(found[role] or {})]
            assert counts == 3 * [count], (role, counts)
        return True

    wait_until(are_equal, what=f"the counts of plugin {plugin}")
