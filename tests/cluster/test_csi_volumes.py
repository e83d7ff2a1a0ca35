# SPDX-License-Identifier: Apache-2.0
"""Tests the registration and update of CSI volumes, and the commands that force their release."""

import csi
import pytest
from cluster import Agent, wait_until
from conftest import boot, drop, need_binary
from csi import SHARED, WRITER, create_volume, plugin_job, user_job, wait_claim, wait_undone
from csi_storage import Storage
from jobs import CONFIG, SLEEP, exec_job, job, purge, ready
from test_csi import DOWN, UP, calls_for, succeeded
from test_csi import follows_the_specification  # noqa: F401


@pytest.fixture(scope="module")
def storage(tmp_path_factory):
    return Storage(tmp_path_factory.mktemp("storage"))


@pytest.fixture(scope="module")
def agent(storage):
    need_binary()
    host = boot("csi-volumes", binds=csi.host_binds(storage))
    one = ready(Agent(host, args=[], config=CONFIG).start())
    one.run_job(plugin_job())
    csi.wait_plugin(one)
    yield one
    drop(host)


def capabilities(*modes):
    return [{"AccessMode": mode, "AttachmentMode": "file-system"} for mode in modes]


def register(agent, name, **fields):
    volume = {"ID": name, "PluginID": "test", "RequestedCapabilities": capabilities(WRITER)}
    agent.put(csi.volume_path(name), {"Volumes": [volume | fields]})


def start_user(agent, name):
    agent.run_job(user_job(name, name))
    wait_claim(agent, name, "mounted")
    return agent.wait_allocs(name)[0]


def test_the_plugin_validates_a_registration(agent, storage):
    with pytest.raises(AssertionError, match="controller validate volume.*NotFound"):
        register(agent, "known", ExternalID="vol-known")
    assert agent.http("GET", csi.volume_path("known"))[0] == 404
    create_volume(agent, "known")
    agent.cli("volume", "deregister", "known")
    assert "vol-known" in agent.cli("volume", "status", "-type=csi", "-verbose").stdout
    fields = {"Context": {"name": "known"}, "Secrets": {"key": "value"}}
    both = capabilities(WRITER, SHARED)
    register(agent, "known", ExternalID="vol-known", RequestedCapabilities=both, **fields)
    request = storage.calls("ValidateVolumeCapabilities")[-1]["request"]
    modes = [capability["access_mode"]["mode"] for capability in request["volume_capabilities"]]
    assert modes == ["SINGLE_NODE_WRITER", "MULTI_NODE_MULTI_WRITER"]
    assert [request["volume_context"], request["secrets"]] == list(fields.values())


def test_an_update_keeps_the_context_and_what_its_users_depend_on(agent, storage):
    create_volume(agent, "kept", Secrets={"key": "old"}, Parameters={"tier": "fast"})
    register(agent, "kept", Secrets={"key": "new"})
    start_user(agent, "kept")
    for call in calls_for(storage, "kept")[-len(UP) :]:
        assert call["request"]["volume_context"] == {"name": "kept", "tier": "fast"}
        assert call["request"]["secrets"] == {"key": "new"}
    for change, refusal in (
        ({"ExternalID": "vol-other"}, "external ID cannot be updated"),
        ({"Parameters": {"tier": "slow"}}, "parameters cannot be updated"),
        ({"RequestedCapabilities": capabilities(SHARED)}, "existing capability in use"),
        ({"MountOptions": {"FSType": "xfs"}}, "mount options while volume is in use"),
    ):
        with pytest.raises(AssertionError, match=refusal):
            register(agent, "kept", **change)
    agent.cli("volume", "snapshot", "create", "-secret", "more=yes", "kept", "daily")
    request = storage.calls("CreateSnapshot")[-1]["request"]
    assert request["secrets"] == {"key": "new", "more": "yes"}
    purge(agent, "kept")
    wait_undone(agent, storage, "kept")


def test_a_failed_allocation_hands_its_volume_to_its_replacement(agent, storage):
    create_volume(agent, "failing")
    policies = 'reschedule {\n delay = "5s"\n unlimited = true\n}'
    script = f"test -e /data/tried && {SLEEP}; touch /data/tried; exit 1"
    text = user_job("failing", "failing", script, in_group=policies)
    agent.run_job(text.replace("attempts = 100", 'attempts = 0\n mode = "fail"'))
    wait_until(lambda: succeeded(storage, "failing") == UP + DOWN, what="the first release")
    agent.cli("job", "eval", "-detach", "-force-reschedule", "failing")
    wait_until(lambda: succeeded(storage, "failing") == UP + DOWN + UP, what="the second mount")
    wait_until(lambda: [a["ClientStatus"] for a in agent.allocs("failing")].count("running"))
    assert sorted(a["ClientStatus"] for a in agent.allocs("failing")) == ["failed", "running"]
    purge(agent, "failing")
    wait_undone(agent, storage, "failing")


@pytest.mark.parametrize("make", [job, exec_job], ids=["raw_exec", "exec"])
def test_a_block_volume_is_a_file_at_its_destination(agent, storage, make):
    name = f"block-{make.__name__}"
    create_volume(agent, name, attachment="block-device")
    text = user_job(name, name, f"printf written 1<>/disk; {SLEEP}", make=make)
    agent.run_job(text.replace("file-system", "block-device").replace('"/data"', '"/disk"'))
    block = storage.data_dir(f"vol-{name}") / "block"
    wait_until(lambda: block.read_bytes().startswith(b"written"), what="the task's write")
    assert all("block" in call["request"]["volume_capability"] for call in calls_for(storage, name))
    purge(agent, name)
    wait_undone(agent, storage, name)


def test_a_forced_detachment_skips_one_step_at_a_time(agent, storage):
    create_volume(agent, "forced")
    detach = ("volume", "detach", "forced", start_user(agent, "forced")["NodeID"])
    force = (*detach[:2], "-force", *detach[2:])
    assert "volume in use" in agent.cli(*force, check=False).stderr
    for method in DOWN:
        storage.fail(method, message=f"{method} broke")
    purge(agent, "forced")
    wait_claim(agent, "forced", "unmounting", "broke")
    assert "NodeUnpublishVolume broke" in agent.cli(*detach, check=False).stderr
    assert "ControllerUnpublishVolume broke" in agent.cli(*force, check=False).stderr
    agent.cli(*force)
    assert csi.claims(agent, "forced") == [] and storage.attachments("vol-forced")

    # The node still unmounts, and a detachment needs no claim.
    for method in DOWN:
        storage.heal(method)
    wait_until(lambda: not storage.mounts("vol-forced"), what="the unmounting")
    agent.cli(*detach)
    assert succeeded(storage, "forced") == UP + DOWN


def test_a_forced_deregistration_drops_only_the_claims_of_ended_allocations(agent, storage):
    def deregister(query=""):
        return agent.http("DELETE", csi.volume_path("dropped") + query)[0]

    create_volume(agent, "dropped")
    start_user(agent, "dropped")
    assert deregister("?force=true") == 500
    storage.fail("NodeUnpublishVolume", message="target is busy")
    purge(agent, "dropped")
    wait_claim(agent, "dropped", "unmounting", "target is busy")
    assert (deregister(), deregister("?force=true"), deregister()) == (500, 200, 500)
    storage.heal("NodeUnpublishVolume")
    wait_until(lambda: not storage.mounts("vol-dropped"), what="the unmounting")
