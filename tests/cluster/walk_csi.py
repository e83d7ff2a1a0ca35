# SPDX-License-Identifier: Apache-2.0
"""Steps of the random walk: CSI plugins, volumes and their claims."""

import csi
from cluster import wait_until
from csi_storage import Storage, plugin_binary
from walk_agent import end_drain
from walk_base import step
from walk_scheduling import wait_status


def set_up(walk):
    walk.agent.host.run("ln", "-s", plugin_binary(), "/usr/local/bin/csi-plugin")
    walk.agent.host.run("mkdir", csi.STORAGE)


def storage_of(walk):
    return Storage(f"/proc/{walk.agent.host.leader}/root{csi.STORAGE}")


def add_volume(walk):
    """Returns the name of a new volume. Its plugin replaces the one that earlier users had."""
    end_drain(walk)
    name = walk.unique("csi")
    walk.agent.run_job(csi.plugin_job(flags=f"-topology zone=a # {name}"))
    wait_until(lambda: csi.create_volume(walk.agent, name), what="the creation of a volume")
    return name


@step(1)
def mount_a_csi_volume(walk):
    """The volume stays mounted during the later steps."""
    name = add_volume(walk)
    walk.agent.run_job(csi.user_job(name, name))
    wait_status(walk, name, "running")
    csi.create_volume(walk.agent, name, RequestedCapacityMin=1 << 30)
    walk.agent.cli("volume", "snapshot", "create", name, name)
    listed = walk.request("GET", "/v1/volumes/snapshot?plugin_id=test")["Snapshots"]
    assert f"snap-{name}" in [snapshot["ID"] for snapshot in listed]


@step(1)
def abandon_a_csi_call(walk):
    """The job and the plugin's instance go away while a call for the job's volume is in flight."""
    name, storage = add_volume(walk), storage_of(walk)
    method = walk.alternate("ControllerPublishVolume", "NodeStageVolume", "NodePublishVolume")
    storage.fail(method, hold=True, after=True, volume=f"vol-{name}")
    walk.agent.run_job(csi.user_job(name, name))
    csi.wait_held(storage, name)
    walk.request("DELETE", walk.job(name, query="&purge=true"))
    (plugin,) = walk.request("GET", "/v1/plugin/csi/test")["Nodes"].values()
    walk.request("PUT", f"/v1/client/allocation/{plugin['AllocID']}/signal", {"Signal": "SIGKILL"})
    storage.heal(method)
    csi.wait_undone(walk.agent, storage, name)
    walk.request("DELETE", csi.volume_path(name) + "/delete")
