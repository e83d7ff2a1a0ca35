# SPDX-License-Identifier: Apache-2.0
"""Tests CSI on one host with failing plugins, broken mounts, competing jobs and similar names."""

import os

import csi
import pytest
from cluster import Agent, wait_until
from conftest import boot, drop, need_binary
from csi import create_volume, plugin_job, user_job, wait_claim, wait_undone
from csi_storage import Storage
from jobs import CONFIG, LIFE, SLEEP, main_pid, purge, ready, restart_hard, task, wait_evals
from test_csi import DOWN, STOPS_SLOWLY, UP, calls_for, succeeded
from test_csi import follows_the_specification  # noqa: F401

FUSE = ["/dev/fuse"] if os.path.exists("/dev/fuse") else []
needs_fuse = pytest.mark.skipif(not FUSE, reason="the machine has no /dev/fuse")
# Nobody serves the descriptor. The mount hangs while it is open, and gives ENOTCONN afterwards.
REPLACE_WITH_FUSE = """
exec 3<>/dev/fuse
umount %(path)s
mount -ic -t fuse -o fd=3,rootmode=40000,user_id=0,group_id=0 unserved %(path)s
"""
COUNTS_STARTS = f"echo >>/data/starts; {SLEEP}"


@pytest.fixture(scope="module")
def storage(tmp_path_factory):
    return Storage(tmp_path_factory.mktemp("storage"))


@pytest.fixture(scope="module")
def agent(storage):
    need_binary()
    host = boot("csi-faults", binds=csi.host_binds(storage) + FUSE)
    one = ready(Agent(host, args=[], config=CONFIG).start())
    one.run_job(plugin_job())
    csi.wait_plugin(one)
    yield one
    drop(host)


def wait_starts(storage, name, count):
    starts = storage.data_dir(f"vol-{name}") / "starts"
    wait_until(lambda: starts.read_text() == count * "\n", what=f"start {count} of {name}")


def start_user(agent, storage, name, plugin="test", script=COUNTS_STARTS, **parts):
    """Creates a volume and a job of that name, and returns the running allocation."""
    create_volume(agent, name, plugin=plugin)
    agent.run_job(user_job(name, name, script, **parts))
    wait_starts(storage, name, 1)
    return agent.wait_allocs(name)[0]


def end_user(agent, storage, name):
    purge(agent, name)
    wait_undone(agent, storage, name)


def mount_paths(storage, name):
    return {mount["kind"]: mount["path"] for mount in storage.mounts(f"vol-{name}")}


def restart_plugin(agent, storage):
    starts = len(storage.events("start"))
    agent.cli("alloc", "restart", agent.allocs("test-monolith")[0]["ID"])
    wait_until(lambda: storage.events("start")[starts:], what="the plugin's start")


def test_a_volume_stays_mounted_for_a_stopping_task_and_a_poststop_task(agent, storage):
    more = LIFE % ("poststop", "false") + 'volume_mount {\n volume = "data"\n destination = "/d"\n}'
    script = "mv /d/stopped /d/waiting; until rm /d/proceed; do sleep .1; done; touch /d/done"
    poststop = task("last", "raw_exec", script, more)
    start_user(agent, storage, "post", script=STOPS_SLOWLY, in_group=poststop)
    data = storage.data_dir("vol-post")
    agent.cli("job", "stop", "-detach", "post")
    wait_until((data / "waiting").exists, what="the poststop task")
    assert succeeded(storage, "post") == UP
    (data / "proceed").touch()
    wait_undone(agent, storage, "post")
    assert succeeded(storage, "post") == UP + DOWN
    assert calls_for(storage, "post")[len(UP)]["start"] > (data / "done").stat().st_mtime


def test_jobs_that_want_two_volumes_in_opposite_orders_take_turns(agent, storage):
    create_volume(agent, "a")
    for name in ("ab", "ba"):
        parsed = agent.put("/v1/jobs/parse", {"JobHCL": user_job(name, name[0])})
        (group,) = parsed["TaskGroups"]
        group["Volumes"]["more"] = group["Volumes"]["data"] | {"Name": "more", "Source": name[1]}
        agent.put("/v1/jobs", {"Job": parsed})
        wait_evals(agent, name)
    assert agent.allocs("ab") == agent.allocs("ba") == csi.claims(agent, "a") == []
    create_volume(agent, "b")  # This unblocks both jobs at once.
    waiting = {"ab", "ba"}
    while waiting:
        (alloc,) = wait_until(
            lambda: [a for j in waiting for a in agent.allocs(j) if a["ClientStatus"] == "running"]
        )
        for name in "ab":
            assert list(agent.get(csi.volume_path(name))["WriteAllocs"]) == [alloc["ID"]]
        waiting.remove(alloc["JobID"])
        purge(agent, alloc["JobID"])
    for name in "ab":
        wait_undone(agent, storage, name)
        assert succeeded(storage, name) == 2 * (UP + DOWN)


def test_a_canary_of_the_only_writer_says_why_it_waits(agent, storage):
    alloc = start_user(agent, storage, "canary")
    pid = main_pid(agent, alloc)
    shown = agent.run_job(user_job("canary", "canary").replace("max_parallel = 0", "canary = 1"))
    assert "a canary cannot start" in shown.stdout + shown.stderr
    wait_claim(agent, "canary", "waiting", f"allocation {alloc['ID'][:8]}")
    why = agent.cli("job", "why", "canary", check=False).stdout
    assert "Set canary = 0." in " ".join(why.split())
    assert main_pid(agent, alloc) == pid
    end_user(agent, storage, "canary")
    assert succeeded(storage, "canary") == UP + DOWN


@pytest.mark.parametrize("after", [False, True], ids=["before_its_effect", "after_its_effect"])
@pytest.mark.parametrize("role", ["Node", pytest.param("Controller", marks=pytest.mark.extended)])
def test_each_call_is_repeated_if_the_plugin_crashes(agent, storage, role, after):
    name, known = f"crash-{role}-{after}", len(storage.events("crash"))
    methods = [method for method in UP + DOWN if method.startswith(role)]
    for method in methods:
        storage.fail(method, crash=True, after=after, times=1)
    start_user(agent, storage, name)
    restart_hard(agent)
    assert [alloc["TaskStates"]["t"]["Restarts"] for alloc in agent.allocs(name)] == [0]
    end_user(agent, storage, name)
    assert [crash["method"] for crash in storage.events("crash")[known:]] == methods
    assert succeeded(storage, name) == UP + DOWN


def test_the_agent_exits_during_a_call_and_undoes_it_later(agent, storage):
    create_volume(agent, "exit")
    storage.fail("NodeStageVolume", hold=True, after=True)
    agent.run_job(user_job("exit", "exit"))
    csi.wait_held(storage, "exit")
    purge(agent, "exit")
    agent.stop()
    result = agent.host.unit(agent.unit, "Result")
    storage.heal("NodeStageVolume")
    ready(agent.start())
    wait_undone(agent, storage, "exit")
    assert result == {"Result": "success"} and calls_for(storage, "exit")[1]["abandoned"]
    assert succeeded(storage, "exit") == UP[:2] + DOWN


@pytest.mark.parametrize("stopped, kept", [("old", "new"), ("new", "old")])
def test_either_of_two_instances_on_a_node_can_be_stopped(agent, storage, stopped, kept):
    plugin = f"keeps-{kept}"

    def wait_serving(age):
        (alloc,) = agent.wait_allocs(f"{plugin}-{age}")
        path, node = f"/v1/plugin/csi/{plugin}", alloc["NodeID"]
        wait_until(lambda: agent.get(path)["Nodes"][node]["AllocID"] == alloc["ID"])

    for age in ("old", "new"):
        agent.run_job(plugin_job(plugin).replace("-monolith", f"-{age}"))
        wait_serving(age)
        start_user(agent, storage, f"{plugin}-by-{age}", plugin)
    purge(agent, f"{plugin}-{stopped}")
    wait_serving(kept)
    csi.wait_counts(agent, plugin, 1, 1)
    start_user(agent, storage, f"{plugin}-by-survivor", plugin)
    for age in ("old", "new", "survivor"):
        end_user(agent, storage, f"{plugin}-by-{age}")
        assert succeeded(storage, f"{plugin}-by-{age}") == UP + DOWN
    purge(agent, f"{plugin}-{kept}")


def test_a_plugins_record_follows_its_type_and_id_although_it_has_a_volume(agent):
    def list_plugins():
        return [plugin["ID"] for plugin in agent.get("/v1/plugins?type=csi&prefix=id")]

    text = plugin_job("id1")
    agent.run_job(text)
    csi.wait_counts(agent, "id1", 1, 1)
    create_volume(agent, "orphan", plugin="id1")
    agent.run_job(text.replace('"monolith"', '"node"'))
    csi.wait_counts(agent, "id1", 1, 0)
    agent.run_job(text.replace('"id1"', '"id2"'))
    csi.wait_counts(agent, "id2", 1, 1)
    wait_until(lambda: list_plugins() == ["id2"], what="the removal of the old ID")
    purge(agent, "id1-monolith")
    wait_until(lambda: list_plugins() == [], what="the removal of the new ID")
    assert not agent.get(csi.volume_path("orphan"))["Schedulable"]
    agent.cli("volume", "deregister", "orphan")


def test_one_id_in_two_namespaces_names_two_volumes(agent, storage):
    def create(space, size):
        fields = {"Namespace": space, "Name": space, "RequestedCapacityMin": size}
        create_volume(agent, "same", **fields)

    for space, kind in (("left", "service"), ("right", "system")):
        agent.put("/v1/namespace", {"Name": space})
        create(space, 1024)
        in_job = f'namespace = "{space}"'
        agent.run_job(user_job("same", "same", COUNTS_STARTS, kind=kind, in_job=in_job))
        wait_starts(storage, space, 1)
    assert mount_paths(storage, "left")["stage"] != mount_paths(storage, "right")["stage"]
    create("right", 2048)
    expanded = UP + ["ControllerExpandVolume", "NodeExpandVolume"]
    wait_until(lambda: succeeded(storage, "right") == expanded, what="the expansion")
    for space, size, calls in (("left", 1024, UP), ("right", 2048, expanded)):
        path = f"{csi.volume_path('same')}?namespace={space}"
        assert (agent.get(path)["Capacity"], succeeded(storage, space)) == (size, calls)
        agent.cli("job", "stop", "-detach", f"-namespace={space}", "same")
        wait_until(lambda: not agent.get(path)["Claims"], what="the release")
        agent.cli("volume", "delete", f"-namespace={space}", "same")
        assert succeeded(storage, space) == calls + DOWN + ["DeleteVolume"]


def test_an_id_must_be_usable_as_a_file_name(agent, storage):
    created = storage.calls("CreateVolume")
    for name in (".", "..", "../up", "a/b", 129 * "x"):
        with pytest.raises(AssertionError, match="a volume id has at most 128 bytes, no slash"):
            create_volume(agent, "invalid", ID=name)
    assert storage.calls("CreateVolume") == created
    name, plugin = ".. a:b%c[0]".ljust(128, "x"), 100 * "p"
    agent.run_job(plugin_job(plugin))
    csi.wait_plugin(agent, plugin)
    create_volume(agent, name, plugin=plugin, Name="odd")
    agent.run_job(user_job("odd", name, COUNTS_STARTS))
    wait_starts(storage, "odd", 1)
    purge(agent, "odd")
    csi.wait_released(agent, name)
    assert succeeded(storage, "odd") == UP + DOWN
    purge(agent, f"{plugin}-monolith")


def test_the_agent_neither_creates_the_target_nor_deletes_files_in_a_mount(agent, storage):
    create_volume(agent, "paths")
    storage.fail("NodePublishVolume", hold=True)
    agent.run_job(user_job("paths", "paths", COUNTS_STARTS))
    csi.wait_held(storage, "paths")
    request = storage.events("hold")[-1]["request"]
    assert agent.host.run("ls", "-A", os.path.dirname(request["target_path"])).stdout == ""
    storage.heal("NodePublishVolume")
    wait_starts(storage, "paths", 1)

    # The plugin has forgotten the volume, which is still mounted.
    staging = request["staging_target_path"]
    storage.fail("NodeUnstageVolume", code="NOT_FOUND")
    purge(agent, "paths")
    wait_claim(agent, "paths", "unmounting", f"unmount this path on the node: {staging}")
    agent.put("/v1/client/gc")
    assert agent.host.read(f"{staging}/starts") == "\n"
    storage.heal("NodeUnstageVolume")
    wait_undone(agent, storage, "paths")
    agent.host.run("test", "!", "-e", os.path.dirname(staging))


def test_a_volume_whose_deletion_may_still_happen_cannot_be_used_again(agent, storage):
    volume = create_volume(agent, "doomed")
    storage.fail("DeleteVolume", code="DEADLINE_EXCEEDED", times=1)
    assert "unfinished" in agent.cli("volume", "delete", "doomed", check=False).stderr
    with pytest.raises(AssertionError, match="may still happen"):
        agent.put(csi.volume_path("doomed"), {"Volumes": [volume]})
    agent.cli("volume", "delete", "doomed")
    assert not storage.data_dir("vol-doomed").exists()


def test_a_change_to_any_csi_field_replaces_the_allocation(agent, storage):
    def plan_change(parsed, block, field, value):
        old, block[field] = block[field], value
        plan = agent.put(f"/v1/job/{parsed['ID']}/plan", {"Job": parsed})
        block[field] = old
        updates = plan["Annotations"]["DesiredTGUpdates"]["g"]
        return [kind for kind, count in updates.items() if count]

    start_user(agent, storage, "fields")
    for name in ("fields2", "fields[0]"):
        create_volume(agent, name)
    user, plugin = agent.get("/v1/job/fields"), agent.get("/v1/job/test-monolith")
    (group,) = user["TaskGroups"]
    volume, mount = group["Volumes"]["data"], group["Tasks"][0]["VolumeMounts"][0]
    config = plugin["TaskGroups"][0]["Tasks"][0]["CSIPluginConfig"]
    for parsed in (user, plugin):
        assert plan_change(parsed, parsed, "Priority", 60) == ["InPlaceUpdate"]
    for parsed, block, changes in (
        (user, volume, {"Source": "fields2", "ReadOnly": True, "PerAlloc": True}),
        (user, volume, {"AccessMode": csi.SHARED, "AttachmentMode": "block-device"}),
        (user, volume, {"MountOptions": {"FSType": "xfs"}}),
        (user, mount, {"Destination": "/other", "ReadOnly": True}),
        (user, mount, {"PropagationMode": "host-to-task", "SELinuxLabel": "z"}),
        (plugin, config, {"ID": "other", "Type": "node", "HealthTimeout": 10**9}),
        (plugin, config, {"MountDir": "/other", "StagePublishBaseDir": "/csi-data"}),
    ):
        found = {key: plan_change(parsed, block, key, value) for key, value in changes.items()}
        assert found == dict.fromkeys(changes, ["DestructiveUpdate"])
    end_user(agent, storage, "fields")


@needs_fuse
@pytest.mark.parametrize("name", ["with-plugin", pytest.param("alone", marks=pytest.mark.extended)])
def test_a_mount_whose_daemon_has_died_is_replaced(agent, storage, name):
    alloc = start_user(agent, storage, name)
    for path in mount_paths(storage, name).values():
        agent.host.run("sh", "-ec", REPLACE_WITH_FUSE % {"path": path})
    if name == "with-plugin":
        restart_plugin(agent, storage)
    wait_starts(storage, name, 2)
    assert [a["ID"] for a in agent.allocs(name)] == [alloc["ID"]]
    end_user(agent, storage, name)
    assert succeeded(storage, name) == UP + DOWN[:2] + UP[1:] + DOWN


@needs_fuse
def test_a_hanging_mount_delays_no_other_volume_and_can_be_released(agent, storage):
    start_user(agent, storage, "hung")
    create_volume(agent, "beside")
    script = REPLACE_WITH_FUSE % {"path": mount_paths(storage, "hung")["publish"]}
    agent.host.start_unit("fuse", "sh", "-ec", script + SLEEP)
    try:
        wait_until(lambda: "unserved" in agent.host.read("/proc/1/mountinfo"))
        restart_plugin(agent, storage)  # The agent then checks all mounts.
        agent.run_job(user_job("beside", "beside"))
        agent.wait_allocs("beside")
        end_user(agent, storage, "beside")
        restart_hard(agent)  # Its check of the mount must not stay behind.
        wait_claim(agent, "hung", "mounting", "the mount does not respond")
        end_user(agent, storage, "hung")
    finally:
        agent.host.run("systemctl", "stop", "fuse")


# This daemon answers FUSE_INIT, and then only reads requests. Their senders cannot be killed.
SWALLOW_REQUESTS = """
import os, struct
unique = os.read(3, 1 << 20)[8:16]
os.write(3, struct.pack("Ii8s4I2HI", 40, 0, unique, 7, 22, 0, 0, 0, 0, 4096))
while os.read(3, 1 << 20):
    open("/tmp/swallowed", "w").close()
"""


@needs_fuse
def test_a_task_that_cannot_be_killed_keeps_its_volume_until_it_ends(agent, storage):
    host = agent.host
    host.write("/tmp/swallow.py", SWALLOW_REQUESTS)
    script = "mount -t tmpfs none /mnt" + REPLACE_WITH_FUSE % {"path": "/mnt"}
    host.start_unit("swallow", "sh", "-ec", script + "exec python3 /tmp/swallow.py")
    try:
        wait_until(lambda: "unserved" in host.read("/proc/1/mountinfo"))
        script = "echo >>/data/starts; exec cat /mnt/file"
        start_user(agent, storage, "blocked", script=script, in_task='kill_timeout = "200ms"')
        wait_until(lambda: host.run("test", "-e", "/tmp/swallowed"))
        agent.cli("job", "stop", "-detach", "blocked")
        wait_until(lambda: "-blocked-" in host.run("systemctl", "--failed", "--full").stdout)
        assert succeeded(storage, "blocked") == UP
    finally:
        host.run("sh", "-c", "systemctl stop swallow; umount -l /mnt")
    agent.wait_allocs("blocked", "complete")
    wait_undone(agent, storage, "blocked")
