# SPDX-License-Identifier: Apache-2.0
"""Tests the volume backends of a node: plain directories and the operator's plugins."""

import signal
import socket
import uuid
from concurrent.futures import ThreadPoolExecutor, as_completed

import cluster
import pytest
from agents_call import exchange
from cluster import Namespace, wait_until
from conftest import need_binary
from jobs import CONFIG, NO_RETRY, blocks_of, commands, events, job, purge, ready, task_state

PLUGINS = "/srv/plugins"
VOLUMES = "/srv/volumes"
SETTINGS = f"""
client {{
  host_volumes_dir       = "{VOLUMES}"
  host_volume_plugin_dir = "{PLUGINS}"
}}
"""
# This plugin creates a directory for each volume and records its request in /srv/said. It is slow
# while /srv/wait exists.
PLUGIN = r"""#!/bin/sh
set -eu
case $1 in
fingerprint) echo '{"version": "v1.2"}' ;;
create)
    env | grep ^DHV_ | sort >/srv/said
    if [ "$DHV_VOLUME_NAME" = broken ]; then
        echo "no disk" >&2
        echo '{"error": "the shelf is empty"}'
        exit 3
    fi
    mkdir -p "$DHV_VOLUMES_DIR/$DHV_VOLUME_ID"
    while [ -e /srv/wait ]; do sleep 0.05; done
    printf '{"path": "%s", "bytes": %d}' "$DHV_VOLUMES_DIR/$DHV_VOLUME_ID" "$DHV_CAPACITY_MIN_BYTES"
    ;;
delete)
    env | grep ^DHV_ | sort >/srv/said
    while [ -e /srv/wait ]; do sleep 0.05; done
    rm -rf "$DHV_VOLUMES_DIR/$DHV_VOLUME_ID"
    ;;
esac
"""


BLOCKS = blocks_of("volumes.md", "Dynamic host volumes")
(SPEC,) = [block for block in BLOCKS if "plugin_id" in block]
OF_THE_GUIDE = commands("volumes.md", "plugin")


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    host.write(f"{PLUGINS}/guide", OF_THE_GUIDE, "0755")
    host.write(f"{PLUGINS}/shelf", PLUGIN, "0755")
    host.write(f"{PLUGINS}/README", "no program\n")
    host.write("/etc/nomad-test/volumes.hcl", SETTINGS)
    args = ["-config=/etc/nomad-test/volumes.hcl"]
    return ready(cluster.Agent(host, args=args, config=CONFIG).start())


class Volume:
    def __init__(self, agent, name, plugin="mkdir", **more):
        self.agent = agent
        self.id = str(uuid.uuid4())
        self.spec = {"ID": self.id, "Name": name, "PluginID": plugin, "Namespace": "default"} | more

    def request(self, verb, patience=90):
        with Namespace(self.agent.host.leader):
            connection = socket.create_connection(("127.0.0.1", 4647), timeout=patience)
        return exchange(connection, f"ClientHostVolume.{verb}", self.spec)

    def on_node(self):
        (node,) = self.agent.get("/v1/nodes")
        return self.agent.get(f"/v1/node/{node['ID']}")["HostVolumes"].get(self.spec["Name"])


def path_exists(agent, path):
    return agent.host.run("test", "-e", path, check=False).returncode == 0


def test_a_directory_is_made_once_and_removed(agent):
    one = Volume(agent, "data", Parameters={"uid": "1000", "gid": "100", "mode": "0750"})
    made = one.request("Create")
    path = f"{VOLUMES}/{one.id}"
    assert made["HostPath"] == path and made["VolumeID"] == one.id
    assert agent.host.run("stat", "-c", "%u %g %a", path).stdout == "1000 100 750\n"
    wait_until(lambda: one.on_node()["Path"] == path, what="the volume on its node")
    assert one.on_node()["ID"] == one.id
    agent.host.write(f"{path}/file", "kept\n")
    assert one.request("Create")["HostPath"] == path
    assert agent.host.read(f"{path}/file") == "kept\n"
    assert one.request("Usage")["UsedBytes"] >= 4096
    with pytest.raises(RuntimeError, match='"data" already exists on this node'):
        Volume(agent, "data").request("Create")
    with pytest.raises(RuntimeError, match="unknown parameter"):
        Volume(agent, "other", Parameters={"size": "1"}).request("Create")
    one.request("Delete")
    one.request("Delete")
    assert not path_exists(agent, path)
    wait_until(lambda: one.on_node() is None, what="the node without the volume")


def test_a_node_does_not_confirm_a_volume_whose_directory_is_missing(agent):
    """The servers rely on this response when they delete the other copy of a volume. An empty
    directory in its place, which a plugin or an unmounted disk leaves, is not the volume either."""
    one = Volume(agent, "missing")
    agent.host.run("rmdir", one.request("Create")["HostPath"])
    with pytest.raises(RuntimeError, match="unknown volume .* cannot read /srv/volumes/"):
        one.request("Usage")
    one.request("Delete")

    host = agent.host
    names = ("returns", "restored", "given-up", "unused")
    returns, restored, given_up, unused = (Volume(agent, name, "shelf") for name in names)
    paths = {v: v.request("Create")["HostPath"] for v in (returns, restored, given_up)}
    unused.request("Create")
    registered = Volume(agent, "registered", plugin="", HostPath="/srv/disk")
    paths[registered] = "/srv/disk"
    for path in paths.values():
        host.write(f"{path}/file", "kept\n")
    registered.request("Register")
    for path in paths.values():
        host.run("mv", path, f"{path}.away")
    host.run("mkdir", "/srv/disk")
    for _ in range(2):  # The second agent finds the directories that the plugin has made.
        agent.kill()
        ready(agent.start())
        wait_until(unused.on_node, what="the volume that has always been empty")
        for volume, path in paths.items():
            with pytest.raises(RuntimeError, match=f"{path} has been replaced by an empty"):
                volume.request("Usage")
            assert not volume.on_node()
    host.run("mv", "-T", f"{paths[returns]}.away", paths[returns])
    host.write(f"{paths[restored]}/file", "from a backup\n")
    agent.send(signal.SIGHUP)
    wait_until(lambda: returns.on_node() and restored.on_node(), what="the volumes with data")
    assert not given_up.on_node() and not registered.on_node()
    registered.request("Register")
    wait_until(registered.on_node, what="the directory that was registered again")
    for volume in (*paths, unused):
        volume.request("Delete")


def test_deleting_a_volume_ends_the_transfer_into_it(agent):
    """Otherwise a later move to this node would take that transfer's success for its own."""
    with Namespace(agent.host.leader):
        silent = socket.create_server(("127.0.0.1", 0))
    one = Volume(agent, "filled", FromAddress=f"127.0.0.1:{silent.getsockname()[1]}", FromToken="t")
    one.request("Create")
    wait_until(one.on_node)
    silent.settimeout(30)
    with silent, ThreadPoolExecutor() as pool:
        fill = pool.submit(one.request, "Fill", 30)
        with silent.accept()[0]:
            show = ("systemctl", "show", f"nomad*volume-{one.id}*", "-pMemoryMax,OOMScoreAdjust")
            limits = agent.host.run(*show).stdout.split()
            one.request("Delete")
            assert limits == [f"MemoryMax={1 << 30}", "OOMScoreAdjust=1000"]
            assert "the volume is being deleted" in str(fill.exception())
            wait_until(lambda: not agent.host.units(f"nomad*volume-{one.id}*"))


def test_the_source_of_a_move_does_not_choose_the_request(agent):
    """The source node reports its own address, and the receiver runs as root."""
    with Namespace(agent.host.leader):
        source = socket.create_server(("127.0.0.1", 0))
    source.settimeout(30)
    address = f"127.0.0.1:{source.getsockname()[1]}"
    one = Volume(agent, "led", FromAddress=address + "/chosen#", FromToken="t")
    one.request("Create")
    wait_until(one.on_node)
    with source, ThreadPoolExecutor() as pool:
        with pytest.raises(RuntimeError, match="is not a host and a port"):
            one.request("Fill", 10)
        one.spec["FromAddress"] = address.replace(":", ":" + "0" * 200)  # Long ones are valid.
        fill = pool.submit(one.request, "Fill", 10)
        with source.accept()[0] as connection:
            connection.recv(4096)
            connection.sendall(b"HTTP/1.0 302 Found\r\nLocation: /chosen\r\n\r\n")
        assert "bad response code: 302" in str(fill.exception())
    one.request("Delete")


def test_an_existing_directory_is_registered_and_preserved(agent):
    agent.host.write("/srv/old/file", "kept\n")
    one = Volume(agent, "old", plugin="", HostPath="/srv/old")
    one.request("Register")
    wait_until(lambda: one.on_node()["Path"] == "/srv/old", what="the volume on its node")
    one.request("Delete")
    assert agent.host.read("/srv/old/file") == "kept\n"
    with pytest.raises(RuntimeError, match="could not verify host path"):
        Volume(agent, "none", plugin="", HostPath="/srv/none").request("Register")


def test_plugins_are_called_as_nomad_calls_them(agent):
    (node,) = agent.get("/v1/nodes")
    found = agent.get(f"/v1/node/{node['ID']}")["Attributes"]
    versions = {k: v for k, v in found.items() if k.startswith("plugins.host_volume.")}
    assert versions == {
        "plugins.host_volume.guide.version": "1.0.0",
        "plugins.host_volume.mkdir.version": "0.0.1",
        "plugins.host_volume.shelf.version": "1.2.0",
    }
    sizes = {"RequestedCapacityMinBytes": 5000, "RequestedCapacityMaxBytes": 9000}
    one = Volume(agent, "books", "shelf", Parameters={"color": "red"}, **sizes)
    assert one.request("Create")["CapacityBytes"] == 5000
    said = dict(line.split("=", 1) for line in agent.host.read("/srv/said").splitlines())
    assert said == {
        "DHV_OPERATION": "create",
        "DHV_VOLUMES_DIR": VOLUMES,
        "DHV_PLUGIN_DIR": PLUGINS,
        "DHV_NAMESPACE": "default",
        "DHV_VOLUME_NAME": "books",
        "DHV_VOLUME_ID": one.id,
        "DHV_NODE_ID": node["ID"],
        "DHV_NODE_POOL": "default",
        "DHV_CAPACITY_MIN_BYTES": "5000",
        "DHV_CAPACITY_MAX_BYTES": "9000",
        "DHV_PARAMETERS": '{"color":"red"}',
    }
    one.request("Delete")
    assert f"DHV_CREATED_PATH={VOLUMES}/{one.id}\n" in agent.host.read("/srv/said")
    assert not path_exists(agent, f"{VOLUMES}/{one.id}")
    with pytest.raises(RuntimeError, match="no disk: the shelf is empty"):
        Volume(agent, "broken", "shelf").request("Create")
    with pytest.raises(RuntimeError, match='no such plugin: "box"'):
        Volume(agent, "boxed", "box").request("Create")


def abandon_request(volume, verb):
    with pytest.raises((OSError, EOFError, RuntimeError)):
        volume.request(verb, patience=0.5)


def kill_agent_during(agent, volume, verb):
    """Kills the agent while the plugin handles the request, and starts it again."""
    agent.host.run("rm", "-f", "/srv/said")
    agent.host.write("/srv/wait", "")
    abandon_request(volume, verb)
    wait_until(lambda: path_exists(agent, "/srv/said"), what="the program to run")
    agent.kill()
    agent.host.run("rm", "/srv/wait")
    ready(agent.start())


def test_an_interrupted_operation_is_rolled_back_or_completed(agent):
    kept, new = Volume(agent, "kept", "shelf"), Volume(agent, "new", "shelf")
    path = kept.request("Create")["HostPath"]
    agent.host.write(f"{path}/file", "kept\n")
    kill_agent_during(agent, new, "Create")
    wait_until(
        lambda: not path_exists(agent, f"{VOLUMES}/{new.id}"), what="the end of the new volume"
    )
    assert kept.on_node()["Path"] == path and new.on_node() is None
    assert agent.host.read(f"{path}/file") == "kept\n"
    assert new.request("Create")["HostPath"] == f"{VOLUMES}/{new.id}"
    kill_agent_during(agent, kept, "Delete")
    wait_until(lambda: not path_exists(agent, path), what="the end of the deleted volume")
    assert kept.on_node() is None and new.on_node()["ID"] == new.id
    new.request("Delete")


WANTS = 'volume "v" {\n type = "host"\n source = "data"\n}'
MOUNT = 'volume_mount {\n volume = "v"\n destination = "data"\n}'


def test_a_job_writes_to_a_volume_that_a_plugin_created(agent):
    """Uses the manual's volume and plugin, across a restart of the agent."""
    agent.host.write("/tmp/shop.hcl", SPEC.replace('"quota"', '"guide"'))
    agent.cli("volume", "create", "/tmp/shop.hcl")

    def volume():
        return agent.get("/v1/volumes?type=host")[0]

    wait_until(lambda: volume()["State"] == "ready", what="the volume")
    made = volume()
    agent.run_job(
        job("shop", "echo sold >>data/list; exec sleep 100000", in_group=WANTS, in_task=MOUNT)
    )
    agent.wait_allocs("shop")

    def read_list():
        return agent.host.run("cat", f"{VOLUMES}/{made['ID']}/list", check=False).stdout

    wait_until(lambda: read_list() == "sold\n", what="the file")

    def delete():
        return agent.cli("volume", "delete", "-type=host", made["ID"], check=False)

    refused = delete()
    assert refused.returncode != 0 and "in use" in refused.stderr, refused
    agent.kill()
    ready(agent.start())
    agent.wait_allocs("shop")
    assert read_list() == "sold\n" and volume()["State"] == "ready"
    purge(agent, "shop")
    wait_until(lambda: delete().returncode == 0, what="the end of the volume")
    assert not path_exists(agent, f"{VOLUMES}/{made['ID']}")
    assert agent.get("/v1/volumes?type=host") == []


def test_a_task_waits_for_a_volume_that_comes_back_slowly(agent):
    """A starting agent does not wait for a slow volume. The task waits without using an attempt."""
    agent.host.write("/tmp/slow.hcl", SPEC.replace('"quota"', '"shelf"'))
    agent.cli("volume", "create", "/tmp/slow.hcl")
    (made,) = agent.get("/v1/volumes?type=host")
    script = "echo ran >>data/runs; exec sleep 100000"
    for name in ("patient", "stopped"):
        agent.run_job(job(name, script, in_group=WANTS + NO_RETRY, in_task=MOUNT))
    patient, stopped = (agent.wait_allocs(name)[0] for name in ("patient", "stopped"))

    def runs():
        return agent.host.read(f"{VOLUMES}/{made['ID']}/runs").count("ran")

    def restart(alloc):
        return agent.cli("alloc", "restart", alloc["ID"], check=False).returncode == 0

    def waits(alloc):
        assert not task_state(agent, alloc)["Failed"], events(agent, alloc)
        return any('waiting for volume "data"' in e["DisplayMessage"] for e in events(agent, alloc))

    wait_until(lambda: runs() == 2, what="the first runs")
    agent.kill()
    agent.host.write("/srv/wait", "")
    agent.start()
    # A running task still has its volume, so exec sessions and script checks keep working.
    command = ["alloc", "exec", "-i=false", patient["ID"], "cat", "data/runs"]
    wait_until(lambda: agent.cli(*command, check=False).stdout == "ran\nran\n", what="a command")
    for alloc in (patient, stopped):
        wait_until(lambda a=alloc: restart(a), what="the agent to know the allocation")
        wait_until(lambda a=alloc: waits(a), what="the task to wait")
    agent.cli("job", "stop", "-detach", "stopped")
    wait_until(lambda: task_state(agent, stopped)["State"] == "dead", what="the end of the wait")
    agent.host.run("rm", "/srv/wait")
    wait_until(lambda: runs() == 3, what="the second run")
    assert [alloc["ID"] for alloc in agent.wait_allocs("patient")] == [patient["ID"]]
    purge(agent, "patient", "stopped")
    delete_when_unused(agent, made)


def delete_when_unused(agent, volume):
    delete = ("volume", "delete", "-type=host", volume["ID"])
    wait_until(lambda: agent.cli(*delete, check=False).returncode == 0, what="the volume's end")
    wait_until(lambda: not Volume(agent, volume["Name"]).on_node(), what="the node without it")


@pytest.fixture
def shelved(agent):
    """A volume that is registered with the servers, and whose plugin blocks from now on."""
    agent.host.write("/tmp/slow.hcl", SPEC.replace('"quota"', '"shelf"'))
    agent.cli("volume", "create", "/tmp/slow.hcl")
    (made,) = agent.get("/v1/volumes?type=host")
    agent.host.run("rm", "/srv/said")
    agent.host.write("/srv/wait", "")
    yield Volume(agent, "data", "shelf", ID=made["ID"])
    agent.host.run("rm", "-f", "/srv/wait")
    agent.cli("job", "stop", "-purge", "-detach", "user", check=False)
    delete_when_unused(agent, made)


USER = job("user", "exec sleep 100000", in_group=WANTS + NO_RETRY, in_task=MOUNT)


def test_no_task_starts_during_a_change_that_needs_the_volume_alone(agent, shelved):
    """A restore and a copy for a snapshot are such changes too."""
    abandon_request(shelved, "Delete")
    wait_until(lambda: path_exists(agent, "/srv/said"), what="the plugin to run")
    agent.run_job(USER)
    (alloc,) = wait_until(lambda: agent.get("/v1/job/user/allocations"))
    wait_until(lambda: any("waiting for" in e["DisplayMessage"] for e in events(agent, alloc)))
    agent.host.run("rm", "/srv/wait")
    agent.wait_allocs("user", status="failed")
    assert "Started" not in [e["Type"] for e in events(agent, alloc)]


def test_a_volume_in_use_is_safe_from_a_request_whose_caller_has_left(agent, shelved):
    agent.run_job(USER)
    agent.wait_allocs("user")
    abandon_request(shelved, "Create")
    abandon_request(shelved, "Delete")  # It waits for the first request.
    agent.host.run("rm", "/srv/wait")
    assert shelved.request("Usage")["UsedBytes"] >= 0


def test_a_namespace_runs_few_plugins_at_a_time(agent):
    volumes = [Volume(agent, f"many-{i}", "shelf", Namespace="a") for i in range(12)]
    other = Volume(agent, "other", "guide", Namespace="b")
    agent.host.write("/srv/wait", "")
    with ThreadPoolExecutor(len(volumes)) as pool:
        made = pool.map(lambda v: v.request("Create"), volumes)
        records = f"{agent.data_dir}/client/volumes"
        wait_until(lambda: all(v.id in agent.host.run("ls", records).stdout for v in volumes))
        other.request("Create")
        running = agent.host.units("nomad*shelf*")
        agent.host.run("rm", "/srv/wait")
        assert len(list(made)) == 12
    for volume in [*volumes, other]:
        volume.request("Delete")
    assert len(running) == 8


def test_a_plugin_is_not_given_the_path_that_another_node_reported(agent):
    """The servers pass that path on when a volume moves, and when they undo a failed move."""
    volume = Volume(agent, "broken", "shelf", HostPath="/srv/elsewhere")
    with pytest.raises(RuntimeError, match="the shelf is empty"):
        volume.request("Create")
    volume.request("Delete")
    assert "DHV_CREATED_PATH=\n" in agent.host.read("/srv/said")


def test_usage_queries_do_not_pile_up(agent, shelved):
    abandon_request(shelved, "Create")
    with ThreadPoolExecutor(65) as pool:
        questions = [pool.submit(shelved.request, "Usage", 20) for _ in range(65)]
        first = next(as_completed(questions)).exception()
        agent.host.run("rm", "/srv/wait")
    assert "429,too many requests for the usage" in str(first)
    assert sum(not question.exception() for question in questions) == 64
