# SPDX-License-Identifier: Apache-2.0
"""Tests CSI plugins and volumes on one host. region_sim --csi covers combinations of faults."""

import json
from functools import partial
from pathlib import Path

import csi
import pytest
from cluster import Agent, wait_until
from conftest import boot, drop, need_binary
from csi import SHARED, STORAGE, create_volume, plugin_job, user_job, wait_claim, wait_released
from csi_storage import Storage, plugin_binary
from dockerd import AS_PACKAGED, docker_job
from jobs import CONFIG, SLEEP, events, exec_job, main_pid, purge, put, ready, restart_hard
from podman_host import engine_host

VOLUME = """
type         = "csi"
id           = "db[0]"
name         = "db"
plugin_id    = "test"
capacity_min = "%s"

capability {
  access_mode     = "single-node-writer"
  attachment_mode = "file-system"
}
mount_options {
  fs_type     = "ext4"
  mount_flags = ["password=flag-secret"]
}
secrets {
  key = "top=secret"
}
parameters {
  tier = "fast"
}
topology_request {
  required {
    topology {
      segments {
        rack = "r1"
      }
    }
  }
}
"""
PRIVILEGED = """
plugin "%s" {
  config {
    allow_privileged = true
    allow_caps       = ["all"]
    volumes {
      enabled = true
    }
  }
}
"""
STOPS_SLOWLY = "trap 'sleep 1; touch /data/stopped; exit' INT; echo >>/data/starts"
STOPS_SLOWLY += "; while :; do sleep .1; done"
UP = ["ControllerPublishVolume", "NodeStageVolume", "NodePublishVolume"]
DOWN = ["NodeUnpublishVolume", "NodeUnstageVolume", "ControllerUnpublishVolume"]


@pytest.fixture(scope="module")
def storage(tmp_path_factory):
    return Storage(tmp_path_factory.mktemp("storage"))


@pytest.fixture(scope="module")
def agent(storage):
    need_binary()
    host = boot("csi", binds=csi.host_binds(storage))
    one = ready(Agent(host, args=[], config=CONFIG).start())
    one.run_job(plugin_job(flags="-topology rack=r1,zone=a"))
    csi.wait_plugin(one)
    yield one
    drop(host)


@pytest.fixture(autouse=True)
def follows_the_specification(storage):
    known = len(storage.violations())
    yield
    for method in UP + DOWN:
        storage.heal(method)
    assert storage.violations()[known:] == []


def calls_for(storage, name):
    return [c for c in storage.calls() if c["request"].get("volume_id") == f"vol-{name}"]


def succeeded(storage, name):
    return [c["method"] for c in calls_for(storage, name) if c["code"] == "OK"]


def assert_plugin_stopped_last(storage, name):
    user_stopped = (storage.data_dir(f"vol-{name}") / "stopped").stat().st_mtime
    assert storage.events("signal")[-1]["time"] > user_stopped


def test_a_volume_is_created_used_expanded_copied_and_deleted(agent, storage):
    options = 'per_alloc = true\n mount_options {\n fs_type = "xfs"\n}'
    script = f"echo kept >/data/file; {SLEEP}"
    agent.run_job(user_job("db", "db", script, in_volume=options, make=exec_job))
    wait_until(lambda: "not registered" in agent.cli("job", "why", "db", check=False).stdout)
    created = agent.cli("volume", "create", "-", stdin=VOLUME % "1MiB").stdout
    assert created == "Created external volume vol-db with ID db[0]\n"
    (alloc,) = agent.wait_allocs("db")
    wait_until((storage.data_dir("vol-db") / "file").read_text)
    for call in calls_for(storage, "db"):
        mount = {"fs_type": "xfs", "mount_flags": ["password=flag-secret"]}
        assert call["request"]["volume_capability"]["mount"] == mount
        assert call["request"]["secrets"] == {"key": "top=secret"}
        assert call["request"]["volume_context"] == {"name": "db", "tier": "fast"}
    wait_claim(agent, "db[0]", "mounted")
    volume = agent.get(csi.volume_path("db[0]"))
    assert volume["WriteAllocs"] == {alloc["ID"]: None} and volume["Schedulable"]
    assert "secret" not in json.dumps(volume)

    agent.cli("volume", "create", "-", stdin=VOLUME % "2MiB")
    assert succeeded(storage, "db") == UP + ["ControllerExpandVolume", "NodeExpandVolume"]
    assert agent.get(csi.volume_path("db[0]"))["Capacity"] == 2 << 20

    agent.cli("volume", "snapshot", "create", "db[0]", "monday")
    assert "snap-monday" in agent.cli("volume", "snapshot", "list", "-plugin", "test").stdout
    create_volume(agent, "copy", SnapshotID="snap-monday")
    assert (storage.data_dir("vol-copy") / "file").read_text() == "kept\n"
    agent.cli("volume", "snapshot", "delete", "test", "snap-monday")
    assert agent.get("/v1/volumes/snapshot?plugin_id=test")["Snapshots"] == []

    twin = (VOLUME % "2MiB").replace("db[0]", "twin")
    assert "another volume" in agent.cli("volume", "create", "-", stdin=twin, check=False).stderr
    agent.cli("volume", "register", "-", stdin=twin + 'external_id = "vol-db"')
    assert "same storage" in agent.cli("volume", "delete", "twin", check=False).stderr
    agent.cli("volume", "deregister", "twin")
    assert agent.cli("volume", "delete", "cop", stdin="", check=False).returncode == 1
    assert "volume in use" in agent.cli("volume", "delete", "db[0]", check=False).stderr
    assert not storage.calls("DeleteVolume")
    agent.cli("job", "stop", "-detach", "-purge", "db")
    agent.cli("volume", "delete", "-secret", "more=a=b", "db[0]")
    assert succeeded(storage, "db")[-4:] == DOWN + ["DeleteVolume"]
    detached, deleted = (call["request"]["secrets"] for call in calls_for(storage, "db")[-2:])
    assert (detached, deleted) == ({"key": "top=secret"}, {"key": "top=secret", "more": "a=b"})
    agent.cli("volume", "deregister", "copy")
    assert agent.get("/v1/volumes?type=csi") == [] and storage.data_dir("vol-copy").exists()


def test_each_failing_step_is_shown_and_outlives_the_agent_and_the_job(agent, storage):
    create_volume(agent, "flaky", Secrets={"key": "hunter22"})
    for method in UP + DOWN:
        storage.fail(method, message=f"{method} broke" + " on hunter22" * (method in UP))
    agent.run_job(user_job("flaky", "flaky"))
    for method, step in zip(UP, ("attaching", "mounting", "mounting")):
        wait_claim(agent, "flaky", step, f"{method} broke")
        for command in (("volume", "status", "flaky"), ("job", "why", "flaky")):
            shown = " ".join(agent.cli(*command, check=False).stdout.split())
            assert f"{method} broke on [REDACTED]" in shown and step in shown
        storage.heal(method)
    agent.wait_allocs("flaky")
    assert "hunter22" not in agent.host.journal("nomad")
    purge(agent, "flaky")
    for method, step in zip(DOWN, ("unmounting", "unmounting", "detaching")):
        wait_claim(agent, "flaky", step, f"{method} broke")
        agent.cli("system", "gc")
        agent.kill()
        storage.heal(method)
        ready(agent.start())
    wait_released(agent, "flaky")
    assert storage.attachments("vol-flaky") == storage.mounts("vol-flaky") == []
    assert "flaky" not in agent.host.run("find", "/var/lib/nomad/client/csi").stdout


def test_users_share_one_staging_and_a_hanging_call_delays_no_other_volume(agent, storage):
    create_volume(agent, "shared", SHARED)
    create_volume(agent, "slow")
    storage.fail("NodeStageVolume", hold=True, volume="vol-slow")
    agent.run_job(user_job("slow", "slow"))
    wait_until(lambda: storage.events("hold"))
    agent.run_job(user_job("writers", "shared", mode=SHARED, count=4))
    script = f"touch /data/forbidden || {SLEEP}"
    agent.run_job(user_job("reader", "shared", script, SHARED, "read_only = true"))
    agent.wait_allocs("writers", count=4)
    (reader,) = agent.wait_allocs("reader")
    pid = main_pid(agent, reader)
    purge(agent, "slow")
    restart_hard(agent)
    storage.heal("NodeStageVolume")
    purge(agent, "writers")
    wait_until(lambda: len(csi.claims(agent, "shared")) == 1)
    assert succeeded(storage, "shared") == UP + 4 * UP[2:] + 4 * DOWN[:1]
    assert main_pid(agent, reader) == pid and not list(storage.data_dir("vol-shared").iterdir())
    purge(agent, "reader")
    for name in ("shared", "slow"):
        wait_released(agent, name)
        assert storage.attachments(f"vol-{name}") == storage.mounts(f"vol-{name}") == []


def test_a_plugin_that_never_becomes_ready_is_restarted_and_then_forgotten(agent):
    update = 'update {\n min_healthy_time = "1ms"\n}'
    text = plugin_job("mute", in_group=update)
    text = text.replace("exec /usr/local/bin/csi-plugin", f"{SLEEP} #")
    agent.run_job(text.replace("csi_plugin {", 'csi_plugin {\n health_timeout = "1s"'))
    (alloc,) = wait_until(lambda: agent.allocs("mute-monolith"))
    restart = wait_until(lambda: events(agent, alloc, "Restart Signaled"))[0]
    assert "before configured 1s health timeout" in restart["DisplayMessage"]
    assert not (agent.allocs("mute-monolith")[0]["DeploymentStatus"] or {}).get("Healthy")
    assert agent.get("/v1/plugin/csi/mute")["NodesExpected"] == 1
    purge(agent, "mute-monolith")
    assert [plugin["ID"] for plugin in agent.get("/v1/plugins?type=csi")] == ["test"]


def test_a_task_waits_until_its_mount_has_reached_the_host(agent, storage):
    text = plugin_job("private", flags="-without attach,stage")
    agent.run_job(text.replace("exec /usr", "exec unshare --mount /usr"))
    csi.wait_plugin(agent, "private")
    create_volume(agent, "private", plugin="private")
    agent.run_job(user_job("private", "private"))
    wait_claim(agent, "private", "mounting", "has not reached the host")
    agent.wait_allocs("private", "pending")
    # The mount of a slow FUSE daemon looks the same until it appears.
    target = "/var/lib/nomad/client/csi/node/private/per-alloc/*/*/*"
    agent.host.run("sh", "-c", f"mount -t tmpfs late {target}")
    agent.wait_allocs("private")
    assert succeeded(storage, "private") == ["NodePublishVolume"]
    purge(agent, "private")
    wait_released(agent, "private")
    purge(agent, "private-monolith")


def test_stopping_a_plugin_that_is_in_use_causes_a_warning(agent):
    text = plugin_job("used", flags="-without attach", kind="service", count=2)
    agent.run_job(text)
    csi.wait_plugin(agent, "used")
    create_volume(agent, "used", plugin="used")
    agent.run_job(user_job("used", "used"))
    agent.wait_allocs("used")
    warning = 'can stop CSI plugin "used" while its volumes are in use'
    plan = partial(agent.cli, "job", "plan", "-", check=False)
    assert warning not in plan(stdin=plugin_job("used", kind="service", count=3)).stdout
    assert warning in plan(stdin=plugin_job("used", kind="service", count=1)).stdout
    assert warning in plan(stdin=text.replace("dc1", "other")).stdout
    assert warning in plan(stdin=text.replace("max_parallel = 0", "canary = 1")).stdout
    agent.run_job(text.replace("count = 2", "count = 3"))
    assert warning in agent.cli("job", "revert", "-detach", "used-monolith", "0").stderr
    assert warning in agent.cli("job", "stop", "-detach", "used-monolith").stderr
    wait_claim(agent, "used", "mounted", 'cannot be released while plugin "used" is not running')
    purge(agent, "used")
    agent.run_job(text)
    wait_released(agent, "used")
    assert agent.cli("job", "stop", "-detach", "-purge", "used-monolith").stderr == ""


@pytest.fixture
def plain_agent(storage):
    """The package's unit has a new /proc, which hides the boot ID of a throwaway host."""
    host = boot("csi-plain", binds=csi.host_binds(storage))
    yield ready(Agent(host, args=[], config=CONFIG, packaged=False).start())
    drop(host)


@pytest.mark.extended
def test_a_claim_ends_after_a_reboot_and_its_plugin_cleans_up_later(plain_agent, storage):
    agent = plain_agent
    agent.run_job(plugin_job("late", flags="-without attach"))
    csi.wait_plugin(agent, "late")
    create_volume(agent, "late", plugin="late")
    agent.run_job(user_job("late", "late"))
    agent.wait_allocs("late")
    purge(agent, "late-monolith")
    purge(agent, "late")
    wait_claim(agent, "late", "unmounting", "plugin")
    agent.host.restart()
    ready(agent.start())
    wait_released(agent, "late")
    agent.run_job(plugin_job("late", flags="-without attach"))
    wait_until(lambda: succeeded(storage, "late")[-2:] == DOWN[:2])


def test_a_shutdown_stops_the_plugin_last_and_tasks_wait_for_their_volume(agent, storage):
    create_volume(agent, "boot")
    agent.run_job(user_job("boot", "boot", STOPS_SLOWLY))
    data = storage.data_dir("vol-boot")
    wait_until((data / "starts").read_text)
    storage.fail("NodeStageVolume", message="still booting")
    agent.host.restart()
    assert_plugin_stopped_last(storage, "boot")
    ready(agent.start())
    wait_claim(agent, "boot", "mounting", "still booting")
    (alloc,) = agent.wait_allocs("boot", "pending")
    storage.heal("NodeStageVolume")
    wait_until(lambda: (data / "starts").read_text() == "\n\n")
    assert succeeded(storage, "boot") == UP + DOWN[:2] + UP[1:]

    agent.host.run("sh", "-c", "umount /var/lib/nomad/client/csi/node/test/per-alloc/*/boot/*")
    agent.cli("alloc", "restart", alloc["ID"])
    wait_until(lambda: (data / "starts").read_text() == "\n\n\n")

    signals = len(storage.events("signal"))
    agent.cli("node", "drain", "-self", "-enable", "-force", "-yes", "-detach")
    stopped = wait_until(lambda: storage.events("signal")[signals:])[0]
    assert succeeded(storage, "boot")[-3:] == DOWN
    assert stopped["time"] > calls_for(storage, "boot")[-1]["end"]


@pytest.mark.parametrize("driver", ["docker", "podman"])
@pytest.mark.extended
def test_a_container_uses_a_volume_while_its_plugins_container_is_replaced(driver):
    before = AS_PACKAGED if driver == "docker" else "true"
    host = engine_host(driver, "csi-box", before, options="--exec-opt native.cgroupdriver=systemd")
    try:
        put(host, "/usr/local/bin/csi-plugin", Path(plugin_binary()).read_bytes())
        host.run("sh", "-c", f"chmod +x /usr/local/bin/csi-plugin; mkdir {STORAGE}")
        # With dockerd's vfs driver, runc makes the mount below the container's root private.
        host.run("sh", "-c", "mkdir -p /var/lib/nomad; mount --bind /var/lib/nomad /var/lib/nomad")
        storage = Storage(f"/proc/{host.leader}/root{STORAGE}")
        agent = ready(Agent(host, args=[], config=CONFIG + PRIVILEGED % driver).start())
        binds = json.dumps([f"{path}:{path}" for path in (STORAGE, "/usr/local/bin")])
        make = partial(docker_job, driver=driver)
        # dockerd starts no privileged container on a host that lacks some capability itself.
        rights = "privileged = true" if driver == "podman" else 'cap_add = ["sys_admin"]'
        agent.run_job(plugin_job(make=make, config=f"{rights}\n volumes = {binds}"))
        csi.wait_plugin(agent)
        create_volume(agent, "box")
        script = "trap exit TERM; echo >>/data/starts; sleep 100000 & wait"
        agent.run_job(user_job("box", "box", script, make=make))
        starts = storage.data_dir("vol-box") / "starts"
        wait_until(starts.read_text)
        agent.cli("alloc", "restart", agent.allocs("test-monolith")[0]["ID"])
        wait_until(lambda: len(storage.events("start")) == 2)
        agent.cli("alloc", "restart", agent.allocs("box")[0]["ID"])
        wait_until(lambda: starts.read_text() == "\n\n")
        purge(agent, "box")
        wait_released(agent, "box")
        assert succeeded(storage, "box") == UP + DOWN and storage.violations() == []
        assert "vol-box" not in host.read("/proc/1/mountinfo")

        agent.run_job(user_job("last", "box", STOPS_SLOWLY))
        wait_until(lambda: starts.read_text() == "\n\n\n")
        host.restart()
        assert_plugin_stopped_last(Storage(f"/proc/{host.leader}/root{STORAGE}"), "box")
    finally:
        drop(host)
