# SPDX-License-Identifier: Apache-2.0
"""Tests the registration and update of CSI volumes, the namespaces of their storage, and the
commands that force their release."""

import copy
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import csi
import pytest
from cluster import Agent, wait_until
from conftest import boot, drop, need_binary
from csi import SHARED, WRITER, create_volume, plugin_job, user_job, wait_claim, wait_undone
from csi_storage import Storage
from jobs import CONFIG, SLEEP, exec_job, job, purge, ready
from test_access import new_token
from test_csi import DOWN, UP, calls_for, succeeded
from test_csi import follows_the_specification  # noqa: F401


@pytest.fixture(scope="module")
def storage(tmp_path_factory):
    return Storage(tmp_path_factory.mktemp("storage"))


@pytest.fixture(scope="module")
def agent(storage):
    need_binary()
    host = boot("csi-volumes", binds=csi.host_binds(storage))
    one = Agent(host, args=[], config=CONFIG + "acl {\n enabled = true\n}\n").start()
    one.wait_leader()
    one.token = wait_until(lambda: one.put("/v1/acl/bootstrap"))["SecretID"]
    ready(one).run_job(plugin_job())
    one.run_job(plugin_job("basic", flags="-without clone,snapshot,controller-expand"))
    one.run_job(plugin_job("offline", flags="-without online"))
    for plugin in ("test", "basic", "offline"):
        csi.wait_plugin(one, plugin)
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


@pytest.fixture(scope="module")
def tenants(agent):
    """The agent as two teams see it. Each may write in the namespace that has its name."""
    found = []
    for name in "ab":
        agent.put("/v1/namespace", {"Name": name})
        rules = f'namespace "{name}" {{ policy = "write" }}\nplugin {{ policy = "read" }}'
        found.append(copy.copy(agent))
        found[-1].token = new_token(agent, name, rules)
    return found


def listed(tenant, namespace, kind, query=""):
    page = tenant.get(f"/v1/volumes/{kind}?plugin_id=test&namespace={namespace}{query}")
    key, field = ("Snapshots", "ID") if kind == "snapshot" else ("Volumes", "ExternalID")
    return [item[field] for item in page[key]]


def take_snapshot(tenant, namespace, volume, name):
    tenant.cli("volume", "snapshot", "create", f"-namespace={namespace}", volume, name)


def create_in(tenant, namespace, name, **fields):
    volume = {"ID": name, "Name": name, "PluginID": "test"}
    volume |= {"RequestedCapabilities": capabilities(WRITER)} | fields
    verb = "" if "ExternalID" in fields else "/create"
    path = f"{csi.volume_path(name)}{verb}?namespace={namespace}"
    return tenant.http("PUT", path, {"Volumes": [volume]})[0]


def delete_snapshot(tenant, namespace, snapshot):
    query = f"plugin_id=test&snapshot_id={snapshot}&namespace={namespace}"
    return tenant.http("DELETE", f"/v1/volumes/snapshot?{query}")[0]


def test_the_storage_of_another_namespace_is_out_of_reach(agent, tenants):
    a, b = tenants
    assert create_in(b, "b", "payroll") == create_in(a, "a", "zoo") == 200
    take_snapshot(b, "b", "payroll", "nightly")
    storage = {"ExternalID": "vol-payroll", "Context": {"name": "payroll"}}
    for is_registered in (True, False):
        assert "vol-payroll" not in listed(a, "a", "external")
        assert listed(a, "a", "snapshot") == []
        assert "vol-payroll" in listed(b, "b", "external")
        assert listed(b, "b", "snapshot") == ["snap-nightly"]
        for fields in (storage, {"CloneID": "vol-payroll"}, {"SnapshotID": "snap-nightly"}):
            assert create_in(a, "a", "stolen", **fields) == 403, fields
        assert create_in(a, "a", "stolen", Name="payroll") == (500 if is_registered else 403)
        assert delete_snapshot(a, "a", "snap-nightly") == 403
        if is_registered:
            b.cli("volume", "deregister", "-namespace=b", "payroll")
    assert create_in(agent, "a", "stolen", Name="payroll") == 403
    assert listed(a, "a", "external", "&per_page=1") == ["vol-zoo"]

    # The owner and an operator keep their access, also to a snapshot that outlives its volume.
    assert create_in(b, "b", "payroll", **storage) == 200
    assert create_in(agent, "a", "handed-over", CloneID="vol-payroll") == 200
    b.cli("volume", "delete", "-namespace=b", "payroll")
    assert create_in(a, "a", "payroll") == 200
    with pytest.raises(AssertionError, match="a snapshot of another namespace"):
        take_snapshot(a, "a", "payroll", "nightly")
    assert create_in(a, "a", "stolen", SnapshotID="snap-nightly") == 403
    assert create_in(b, "b", "restored", SnapshotID="snap-nightly") == 200
    assert delete_snapshot(b, "b", "snap-nightly") == 200


def test_storage_has_an_owner_although_the_plugins_response_is_lost(agent, storage, tenants):
    a, b = tenants
    assert create_in(b, "b", "ledger") == 200
    storage.fail("CreateSnapshot", after=True, times=1)
    with pytest.raises(AssertionError, match="could not create snapshot"):
        take_snapshot(b, "b", "ledger", "unrecorded")
    assert "snap-unrecorded" not in listed(a, "a", "snapshot")
    assert delete_snapshot(a, "a", "snap-unrecorded") == 403
    assert delete_snapshot(b, "b", "snap-unrecorded") == 200

    # A copy stays out of reach until its creation has been repeated.
    storage.fail("CreateVolume", after=True, times=1)
    assert create_in(b, "b", "copy", CloneID="vol-ledger") == 500
    assert "vol-copy" not in listed(a, "a", "external")
    assert create_in(a, "a", "stolen", CloneID="vol-copy") == 403
    assert create_in(a, "a", "stolen", ExternalID="vol-copy", Context={"name": "copy"}) == 403
    calls = len(storage.calls("CreateVolume"))
    assert create_in(a, "a", "stolen", Name="copy") == 403
    assert len(storage.calls("CreateVolume")) == calls
    assert create_in(a, "a", "unrelated") == 200
    storage.fail("CreateVolume", after=True, times=1)
    assert create_in(agent, "default", "unowned") == 500
    ledger = {"ExternalID": "vol-ledger", "Context": {"name": "ledger"}}
    assert create_in(b, "b", "namesake", Name="copy", **ledger) == 200
    b.cli("volume", "deregister", "-namespace=b", "namesake")
    assert "vol-unowned" not in listed(a, "a", "external")
    assert create_in(b, "b", "copy", CloneID="vol-ledger") == 200
    assert "vol-unowned" in listed(a, "a", "external")
    storage.fail("CreateVolume", times=1)
    assert create_in(b, "b", "given-up", CloneID="vol-ledger") == 500
    assert "vol-unowned" not in listed(a, "a", "external")
    assert b.http("DELETE", csi.volume_path("given-up") + "?namespace=b")[0] == 500
    assert create_in(b, "b", "given-up", Name="another", CloneID="vol-ledger") == 200
    b.cli("volume", "deregister", "-namespace=b", "-unconfirmed", "-force", "given-up")
    assert create_in(b, "b", "twin", Name="another", CloneID="vol-ledger") == 500
    wait_until(lambda: "vol-unowned" in listed(a, "a", "external"))
    assert "vol-unowned" in listed(a, "a", "external")

    # Another namespace has registered the ID that the copy would get.
    assert create_in(a, "a", "any", ExternalID="vol-unowned", Context={"name": "unowned"}) == 200
    calls = len(storage.calls("CreateVolume"))
    for caller in (b, agent):
        assert create_in(caller, "b", "unowned", CloneID="vol-ledger") == 500
    assert create_in(a, "a", "early", CloneID="vol-future") == 403
    assert len(storage.calls("CreateVolume")) == calls
    assert create_in(a, "a", "old-report") == 200
    assert create_in(b, "b", "report", CloneID="vol-ledger") == 200

    # The record of a snapshot that is gone must not cover a new one.
    take_snapshot(a, "a", "unrelated", "weekly")
    storage.fail("DeleteSnapshot", after=True, times=1)
    assert delete_snapshot(a, "a", "snap-weekly") == 500
    for caller in (b, agent):
        with pytest.raises(AssertionError, match="another namespace"):
            take_snapshot(caller, "b", "ledger", "weekly")
    assert "snap-weekly" not in listed(agent, "a", "snapshot")

    # Neither a snapshot nor the ID of its source passes to another namespace.
    storage.fail("CreateSnapshot", after=True, times=1)
    with pytest.raises(AssertionError, match="could not create snapshot"):
        take_snapshot(b, "b", "ledger", "last")
    b.cli("volume", "delete", "-namespace=b", "ledger")
    assert create_in(b, "b", "from-last", SnapshotID="snap-last") == 200
    assert create_in(a, "a", "ledger") == 403
    assert create_in(agent, "a", "ledger", **ledger) == 409
    with pytest.raises(AssertionError, match="another namespace"):
        take_snapshot(a, "a", "unrelated", "last")
    assert create_in(a, "a", "stolen", SnapshotID="snap-last") == 403
    assert delete_snapshot(a, "a", "snap-last") == 403


def test_a_snapshot_of_the_storage_system_stays_with_the_former_owners(agent, storage, tenants):
    """The plugin "offline" has the same storage, and stands in for the system's own schedule."""
    a, b = tenants
    for name in ("deleted", "moved"):
        assert create_in(b, "b", name) == 200
        volume = {"ExternalID": f"vol-{name}", "Context": {"name": name}, "PluginID": "offline"}
        assert create_in(agent, "default", f"of-{name}", **volume) == 200
        take_snapshot(agent, "default", f"of-{name}", f"scheduled-{name}")
    b.cli("volume", "delete", "-namespace=b", "deleted")
    assert create_in(a, "a", "deleted") == 200
    b.cli("volume", "deregister", "-namespace=b", "moved")
    assert create_in(agent, "a", "moved", ExternalID="vol-moved", Context={"name": "moved"}) == 200
    for name in ("deleted", "moved"):
        assert create_in(a, "a", "stolen", SnapshotID=f"snap-scheduled-{name}") == 403
        for caller in (agent, a):
            with pytest.raises(AssertionError, match="another namespace"):
                take_snapshot(caller, "a", name, f"scheduled-{name}")
    # The plugin's dates have whole seconds, and these requests probably share one.
    for name in ("own", "own-too"):
        a.cli("volume", "deregister", "-namespace=a", "moved")
        assert create_in(a, "a", "moved", ExternalID="vol-moved", Context={"name": "moved"}) == 200
        take_snapshot(a, "a", "moved", name)


def held_creation(storage, method, *args, **fields):
    return held_request(storage, method, lambda: create_in(*args, **fields))


@contextmanager
def held_request(storage, method, send, **fault):
    """Yields the future of send() while the plugin holds its call of the method."""
    holds = len(storage.events("hold"))
    storage.fail(method, hold=True, times=1, **fault)
    with ThreadPoolExecutor() as pool:
        try:
            request = pool.submit(send)
            wait_until(lambda: len(storage.events("hold")) > holds, what=f"the call of {method}")
            yield request
        finally:
            storage.heal(method)


def test_storage_stays_with_its_namespace_while_a_call_may_use_it(agent, storage, tenants):
    a, b = tenants
    assert create_in(a, "a", "source") == create_in(a, "a", "second") == 200
    assert create_in(b, "b", "other") == 200
    take_snapshot(a, "a", "source", "base")
    # The plugin "offline" has the same storage, so this snapshot has no record for "test".
    twin = {"ExternalID": "vol-source", "Context": {"name": "source"}, "PluginID": "offline"}
    assert create_in(agent, "default", "of-source", **twin) == 200
    take_snapshot(agent, "default", "of-source", "scheduled")
    for name in ("base", "scheduled"):
        with held_creation(storage, "CreateVolume", a, "a", name, SnapshotID=f"snap-{name}"):
            assert delete_snapshot(a, "a", f"snap-{name}") == 200
            with pytest.raises(AssertionError, match="another namespace"):
                take_snapshot(b, "b", "other", name)
        take_snapshot(b, "b", "other", name)

    with held_creation(storage, "CreateVolume", a, "a", "clone", CloneID="vol-source") as clone:
        # No other request ends the protection.
        assert create_in(a, "a", "clone", CloneID="vol-second") == 500
        give_up = ("volume", "deregister", "-namespace=a", "-unconfirmed")
        assert "may still be working" in a.cli(*give_up, "clone", check=False).stderr
        a.cli(*give_up, "-force", "clone")
        a.cli("volume", "delete", "-namespace=a", "source")
        assert create_in(b, "b", "source", CloneID="vol-other") == 500
        assert create_in(b, "b", "source") == 403
        assert create_in(agent, "b", "source", **twin | {"PluginID": "test"}) == 409
    assert clone.result() == 200
    assert create_in(b, "b", "source") == 200

    # The plugin may still be working on a deletion that has timed out.
    storage.fail("DeleteVolume", code="DEADLINE_EXCEEDED", times=1)
    assert a.cli("volume", "delete", "-namespace=a", "second", check=False).returncode == 1
    a.cli("volume", "delete", "-namespace=a", "second")
    assert create_in(b, "b", "second") == 403
    assert create_in(a, "a", "second") == 200


def last_log_index(agent):
    return int(agent.get("/v1/agent/self")["stats"]["raft"]["last_log_index"])


def test_a_slow_call_neither_takes_nor_blocks_the_storage_of_others(agent, storage, tenants):
    a, b = tenants
    fields = {"ExternalID": "vol-late", "Context": {"name": "late"}}
    assert create_in(b, "b", "active") == 200
    storage.fail("CreateVolume", after=True, times=2)
    assert create_in(a, "a", "late") == 500
    with held_creation(storage, "ValidateVolumeCapabilities", a, "a", "late", **fields) as late:
        assert create_in(b, "b", "lost", CloneID="vol-active") == 500
    assert late.result() == 403
    assert create_in(b, "b", "lost", CloneID="vol-active") == 200

    with held_creation(storage, "CreateVolume", a, "a", "vol-active") as slow:
        take_snapshot(b, "b", "active", "meanwhile")
        assert not slow.done()

    def snapshot():
        with pytest.raises(AssertionError, match="could not create snapshot"):
            take_snapshot(b, "b", "active", "twice")

    # The refusal of one request says nothing about another one with the same name.
    refusing = held_request(storage, "CreateSnapshot", snapshot, code="INVALID_ARGUMENT")
    with refusing as first, ThreadPoolExecutor() as pool:
        index = last_log_index(agent)
        second = pool.submit(snapshot)
        wait_until(lambda: last_log_index(agent) >= index + 2, what="its hold and its record")
        storage.fail("CreateSnapshot", after=True, times=1)
        first.result()
        second.result()
    b.cli("volume", "deregister", "-namespace=b", "-unconfirmed", "-force", "twice")


def test_a_record_follows_its_namespace_and_not_its_name(agent, storage):
    def member(namespace, token_name):
        rules = f'namespace "{namespace}" {{ policy = "write" }}\nplugin {{ policy = "read" }}'
        one = copy.copy(agent)
        one.token = new_token(agent, token_name, rules)
        return one

    team = member("default", "team")
    assert create_in(team, "default", "edited") == 200
    take_snapshot(team, "default", "edited", "before-edit")
    agent.cli("namespace", "apply", "-description=Edited", "default")
    assert "snap-before-edit" in listed(team, "default", "snapshot")

    agent.put("/v1/namespace", {"Name": "c"})
    c = member("c", "c")
    assert create_in(c, "c", "old") == 200
    storage.fail("CreateSnapshot", times=1)
    with pytest.raises(AssertionError, match="could not create snapshot"):
        take_snapshot(c, "c", "old", "old/delete")
    c.cli("volume", "deregister", "-namespace=c", "-unconfirmed", "-force", "old/delete")
    storage.fail("CreateSnapshot", after=True, times=1)
    with pytest.raises(AssertionError, match="could not create snapshot"):
        take_snapshot(c, "c", "old", "left")
    c.cli("volume", "delete", "-namespace=c", "old")
    agent.cli("namespace", "delete", "c")
    agent.put("/v1/namespace", {"Name": "c"})
    give_up = ("volume", "deregister", "-namespace=c", "-unconfirmed", "-force", "left")
    assert c.cli(*give_up, check=False).returncode == 1
    agent.cli(*give_up)
    assert create_in(c, "c", "old") == 403
    assert create_in(agent, "c", "old", ExternalID="vol-old", Context={"name": "old"}) == 200
    c.cli("volume", "delete", "-namespace=c", "old")
    assert create_in(c, "c", "stolen", SnapshotID="snap-left") == 403

    assert create_in(c, "c", "slow") == 200
    second = agent.get(csi.volume_path("slow") + "?namespace=c")["CreateTime"] // 10**9
    wait_until(lambda: time.time() > second + 1, what="a later second than the volume's")
    with held_request(storage, "CreateSnapshot", lambda: take_snapshot(c, "c", "slow", "late")):
        c.cli("volume", "deregister", "-namespace=c", "slow")
        agent.cli("namespace", "delete", "c")
        agent.put("/v1/namespace", {"Name": "c"})
    assert "snap-late" in listed(agent, "c", "snapshot")
    assert create_in(c, "c", "stolen", SnapshotID="snap-late") == 403


def test_requests_that_a_plugin_would_mishandle_are_refused(agent):
    for source in ({"CloneID": "vol-kept"}, {"SnapshotID": "snap-daily"}):
        with pytest.raises(AssertionError, match="plugin does not support .*cannot be used"):
            create_volume(agent, "empty", plugin="basic", **source)
    volume = {"ID": "many", "Name": "many", "PluginID": "test"}
    volume["RequestedCapabilities"] = capabilities(WRITER)
    snapshot = {"SourceVolumeID": "many", "Name": "many"}
    for path, body in (
        (csi.volume_path("many") + "/create", {"Volumes": 17 * [volume]}),
        ("/v1/volumes/snapshot", {"Snapshots": 17 * [snapshot]}),
    ):
        with pytest.raises(AssertionError, match=r"400 .*too many items: 17 \(the limit is 16\)"):
            agent.put(path, body)
    with pytest.raises(AssertionError, match="at most 1024 bytes"):
        create_volume(agent, "long", Name=1025 * "x")
    with pytest.raises(AssertionError, match="at most 1024 bytes"):
        agent.put("/v1/volumes/snapshot", {"Snapshots": [snapshot | {"Name": 1025 * "x"}]})


def test_repeating_a_volume_file_keeps_the_context_of_the_plugin(agent):
    for _ in range(2):
        volume = create_volume(agent, "again", Context={"tier": "gold"})
        assert volume["Context"] == {"name": "again"}
    register(agent, "again", Context={"tier": "gold"})
    assert agent.get(csi.volume_path("again"))["Context"] == {"name": "again"}


def test_an_expansion_follows_the_capabilities_of_the_plugin(agent, storage):
    def expand(name, size):
        return create_volume(agent, name, plugin=name, RequestedCapacityMin=size << 20)

    for name in ("offline", "basic"):
        expand(name, 1)
        start_user(agent, name)
    with pytest.raises(AssertionError, match="only volumes that are not in use"):
        expand("offline", 2)
    purge(agent, "offline")
    wait_undone(agent, storage, "offline")
    assert expand("offline", 2)["Capacity"] == 2 << 20

    assert expand("basic", 2)["Capacity"] == 2 << 20
    assert succeeded(storage, "basic") == UP + ["NodeExpandVolume"]
    purge(agent, "basic")
    wait_undone(agent, storage, "basic")


def test_an_expansion_that_the_node_cannot_do_online_is_not_retried(agent, storage):
    def attempts(name):
        return [c for c in calls_for(storage, name) if c["method"] == "NodeExpandVolume"]

    # The retries of the second volume show that those of the first would have been due.
    for name, code in (("busy", "FAILED_PRECONDITION"), ("retried", "INTERNAL")):
        create_volume(agent, name, RequestedCapacityMin=1 << 20)
        start_user(agent, name)
        storage.fail("NodeExpandVolume", code=code)
        create_volume(agent, name, RequestedCapacityMin=2 << 20)
    wait_until(lambda: len(attempts("retried")) >= 3)
    assert len(attempts("busy")) == 1
    storage.heal("NodeExpandVolume")
    for name in ("busy", "retried"):
        purge(agent, name)
        wait_undone(agent, storage, name)
