# SPDX-License-Identifier: Apache-2.0
"""Tests static host volumes: client.host_volume, volume and volume_mount."""

import shutil
import signal

import cluster
import pytest
from cluster import wait_until
from conftest import drop
from dockerd import SLEEP, docker_host, start_dockerd
from jar import jar_file
from jobs import CONFIG, NO_RETRY, events, purge, put, ready, task
from machine import boot_image

VOLUMES = """
client {
  host_volume "data" {
    path = "/srv/data"
  }

  host_volume "fixed" {
    path      = "/srv/fixed"
    read_only = true
  }

  host_volume "rooted" {
    path = "/srv/rooted"
  }

  host_volume "inner" {
    path = "/srv/data/inner"
  }

  host_volume "made" {
    path   = "/srv/made"
    create = true
    owner  = "daemon:mail"
    mode   = "2750"
  }

  host_volume "one[0]" {
    path = "/srv/one"
  }

  host_volume "gone" {
    path = "/srv/gone"
  }
}
"""
BEFORE = """
mkdir -p /srv/data /srv/fixed /srv/one /srv/rooted
echo fixed | tee /srv/fixed/it >/srv/rooted/it
chmod 777 /srv/data
"""
DRIVERS = ["exec", "raw_exec", "docker"]


def volume(name, source=None, more=""):
    return f'volume "{name}" {{\n type = "host"\n source = "{source or name}"\n {more}\n }}\n'


def mount(name, destination, more=""):
    return f'volume_mount {{\n volume = "{name}"\n destination = "{destination}"\n {more}\n }}\n'


@pytest.fixture(scope="module")
def agent():
    host = docker_host("volumes", BEFORE)
    yield ready(cluster.Agent(host, args=[], config=CONFIG + VOLUMES).start())
    drop(host)


def group(name, *parts):
    """A batch job of one group with these blocks."""
    inner = "\n".join(parts)
    return f'job "{name}" {{\n type = "batch"\n group "g" {{\n {NO_RETRY}\n {inner}\n }}\n }}\n'


def tasks(script, mounts, drivers=DRIVERS):
    """Yields one task for each driver, with the driver's name in $DRIVER."""
    for driver in drivers:
        more = mounts + f'env {{\n DRIVER = "{driver}"\n }}\n'
        config = {"image": "box:1", "network_mode": "host"} if driver == "docker" else {}
        yield task(driver, driver, None, more, command="/bin/sh", args=["-c", script], **config)


def log(agent, alloc, name, stream="stdout"):
    base = f"/v1/client/fs/logs/{alloc['ID']}?task={name}&plain=true&type="
    return agent.host.http("GET", base + stream)[2]


SEE = """
cat fixed/it; touch fixed/x 2>/dev/null || echo fixed is read-only
echo $DRIVER >/data/$DRIVER; cat local/here/$DRIVER; touch /see/x 2>/dev/null || echo so is this
"""


def test_every_driver_mounts_host_volumes(agent):
    """Covers absolute paths, paths in the task's directory, and every way to set read-only."""
    mounts = mount("data", "/data") + mount("data", "${NOMAD_TASK_DIR}/here")
    mounts += mount("data", "/see", "read_only = true") + mount("fixed", "fixed")
    agent.run_job(
        group("all", volume("data"), volume("fixed", more="read_only = true"), *tasks(SEE, mounts))
    )
    (alloc,) = agent.wait_allocs("all", status="complete")
    for driver in DRIVERS:
        said = ["fixed", "fixed is read-only", driver, "so is this"]
        wait_until(
            lambda: log(agent, alloc, driver).splitlines() == said, what=f"what {driver} saw"
        )
        assert agent.host.read(f"/srv/data/{driver}") == f"{driver}\n"
    purge(agent, "all")


PLACES = [
    "/etc/app",
    "/secrets/app",
    "/usr/share/app",
    "/var/lib/app",
    "/run/app",
    "/tmp/app",
    "/alloc/app",
    "/a/b/c",
]


def test_a_volume_may_be_anywhere_in_an_isolated_task(agent):
    """This includes paths in the host's read-only directories, which stay unchanged. The default
    capabilities suffice for a volume that root owns."""
    script = f"for d in {' '.join(PLACES)}; do touch $d/mine 2>&1; ls -d $d/it; done"
    script += "; ls -d /etc/passwd /usr/share/doc"
    mounts = "".join(mount("rooted", place) for place in PLACES)
    agent.run_job(group("places", volume("rooted"), *tasks(script, mounts, ["exec"])))
    (alloc,) = agent.wait_allocs("places", status="complete")
    said = [place + "/it" for place in PLACES] + ["/etc/passwd", "/usr/share/doc"]
    wait_until(lambda: log(agent, alloc, "exec").splitlines() == said, what="what the task saw")
    assert agent.host.run("test", "-e", "/etc/app", check=False).returncode == 1
    purge(agent, "places")


NESTED = """
cat /led/it; touch /led/in/by-user && echo written; touch /led/x 2>/dev/null || echo read-only
grep -cE '^Cap(Inh|Prm|Eff|Amb):.0+$' /proc/self/status; stat -c %U:%G /led/in/by-user
"""


def test_a_raw_exec_user_gets_nested_volumes_and_no_privileges(agent):
    """The inner volume is listed first, and the outer one's destination is a dangling link."""
    host = agent.host
    host.run("sh", "-c", "ln -s srv/far/away /led; chmod 777 /srv/rooted")
    mounts = mount("data", "/led/in") + mount("rooted", "/led", "read_only = true")
    user = tasks(NESTED, mounts + 'user = "daemon"\n', ["raw_exec"])
    agent.run_job(group("user", volume("data"), volume("rooted"), *user))
    (alloc,) = agent.wait_allocs("user", status="complete")
    host.run("chmod", "755", "/srv/rooted")
    said = ["fixed", "written", "read-only", "4", "daemon:daemon"]
    wait_until(lambda: log(agent, alloc, "raw_exec").split() == said, what="what the task saw")
    points = ["/srv/far", "/srv/far/away", "/srv/rooted/in"]
    assert host.run("stat", "-c", "%U:%G:%a", *points).stdout.split() == ["root:root:755"] * 3
    assert mounts_below(host, "/srv/") == []
    purge(agent, "user")


def test_raw_exec_orders_its_mounts_by_where_their_paths_lead(agent):
    host = agent.host
    host.run("sh", "-ec", "mkdir -p /r /s /srv/one/m; ln -s r /long-link; ln -s / /s/covered")
    host.run("sh", "-ec", "ln -s / /r/out; mount -t tmpfs none /srv/one/m")
    places = ["/r/in", "/r/out", "/s/covered", "/s/m/new", "/run", "/twice"]
    mounts = "".join(mount("rooted", place) for place in places) + mount("data", "/long-link")
    mounts += mount("one", "/s", "read_only = true") + mount("data", "/twice", "read_only = true")
    script = f"for d in {' '.join(places)} /s/m; do cat $d/it; test -w $d || echo read-only; done"
    volumes = volume("data") + volume("rooted") + volume("one", "one[0]")
    agent.run_job(group("order", volumes, *tasks(script, mounts, ["raw_exec"])))
    (alloc,) = agent.wait_allocs("order", status="complete")
    host.run("umount", "/srv/one/m")
    said = ["fixed"] * len(places) + ["read-only"] * 2
    wait_until(lambda: log(agent, alloc, "raw_exec").split() == said, what="what the task saw")
    purge(agent, "order")


def test_a_raw_exec_task_whose_mount_fails_has_not_started(agent):
    mounts = mount("data", "/etc/passwd")
    agent.run_job(group("unmounted", volume("data"), *tasks("true", mounts, ["raw_exec"])))
    (alloc,) = agent.wait_allocs("unmounted", status="failed")
    said = {e["Type"]: e["DisplayMessage"] for e in events(agent, alloc, task="raw_exec")}
    assert "Started" not in said
    assert "mounting on /etc/passwd: Not a directory" in said["Driver Failure"]
    purge(agent, "unmounted")


def test_raw_exec_runs_a_program_in_its_volume(agent):
    put(agent.host, "/srv/rooted/hello", b"#!/bin/sh\necho hello $1\n")
    agent.host.run("chmod", "755", "/srv/rooted/hello")
    places = {"absolute": ("/opt/v", "/opt/v/hello"), "relative": ("local/v", "v/hello")}
    programs = [
        task(name, "raw_exec", None, mount("rooted", place), command=command, args=[name])
        for name, (place, command) in places.items()
    ]
    line = "/mnt/hello split"
    programs += [task("split", "raw_exec", None, mount("rooted", "/mnt"), command=line)]
    agent.run_job(group("program", volume("rooted"), *programs))
    (alloc,) = agent.wait_allocs("program", status="complete")
    for name in [*places, "split"]:
        wait_until(lambda: log(agent, alloc, name) == f"hello {name}\n", what="the output")
    purge(agent, "program")


@pytest.mark.parametrize("limit", ['allowed_users = ["daemon"]', 'denied_host_uids = "0"'])
def test_root_creates_no_mount_point_for_a_job_that_may_not_be_root(fresh_host, limit):
    host = fresh_host
    host.run("sh", "-ec", BEFORE)
    config = f'{CONFIG}{VOLUMES}plugin "raw_exec" {{\n config {{\n {limit}\n }}\n}}\n'
    agent = ready(cluster.Agent(host, args=[], config=config).start())

    def run(name, places, status):
        mounts = "".join(mount("rooted", place) for place in places) + 'user = "daemon"\n'
        script = "cat " + " ".join(f"{place}/it" for place in places)
        agent.run_job(group(name, volume("rooted"), *tasks(script, mounts, ["raw_exec"])))
        return agent.wait_allocs(name, status=status)[0]

    refused = run("refused", ["/etc/made"], "failed")
    said = events(agent, refused, "Driver Failure", task="raw_exec")[0]["DisplayMessage"]
    assert "as the task's user, the mount point /etc/made: Permission denied" in said
    host.run("test", "!", "-e", "/etc/made")
    run("allowed", ["/mnt", "/srv/data/own", "local/in", "beside"], "complete")


def test_a_machine_and_a_jvm_find_their_files_in_a_volume(agent):
    for program in ("java", "qemu-system-x86_64"):
        if not shutil.which(program):
            pytest.skip(f"{program} is not installed (dist/deps test)")
    put(agent.host, "/srv/rooted/disk", boot_image())
    put(agent.host, "/srv/rooted/run.jar", jar_file())
    mounts = mount("rooted", "/files")
    jar = {"jar_path": "/files/run.jar", "args": ["/bin/sh", "-c", "echo up; exec sleep 100000"]}
    disk = {"image_path": "/files/disk", "accelerator": "tcg"}
    jobs = task("jvm", "java", None, mounts, **jar) + task("vm", "qemu", None, mounts, **disk)
    agent.run_job(group("files", volume("rooted"), jobs))
    (alloc,) = agent.wait_allocs("files", status="running")
    for name in ("jvm", "vm"):
        wait_until(lambda n=name: "up" in log(agent, alloc, n), what=f"the output of {name}")
    purge(agent, "files")


def offered(agent):
    (node,) = agent.get("/v1/nodes")
    return agent.get(f"/v1/node/{node['ID']}")["HostVolumes"]


def test_directories_are_made_once(agent):
    """A configured directory that disappears is no longer offered as a volume, and is not recreated
    empty. A reload checks immediately."""
    host = agent.host
    wait_until(
        lambda: "made" in offered(agent) and "gone" not in offered(agent), what="the volumes"
    )
    assert host.run("stat", "-c", "%U %G %a", "/srv/made").stdout == "daemon mail 2750\n"
    assert "/srv/made" in agent.cli("node", "status", "-self", "-verbose").stdout
    host.run("mv", "/srv/made", "/srv/lost")
    agent.send(signal.SIGHUP)
    wait_until(lambda: "made" not in offered(agent), what="the lost volume to go")
    assert "/srv/made was there and is gone: is its disk mounted?" in host.journal(agent.unit)
    host.run("mv", "/srv/lost", "/srv/made")
    agent.send(signal.SIGHUP)
    wait_until(lambda: "made" in offered(agent), what="the volume to come back")
    new = 'client {\n host_volume "new" {\n path = "/srv/new"\n create = true\n }\n}\n'
    host.write("/etc/nomad.d/nomad.hcl", CONFIG + VOLUMES + new)
    agent.send(signal.SIGHUP)
    wait_until(lambda: "new" in offered(agent), what="a volume that a reload brings")


@pytest.mark.parametrize("driver", DRIVERS)
def test_a_directory_that_vanishes_is_named(agent, driver):
    """No driver recreates it, because an empty directory would hide the loss of a disk."""
    host = agent.host
    host.run("mkdir", "-p", "/srv/gone")
    agent.send(signal.SIGHUP)
    wait_until(lambda: "gone" in offered(agent), what="the volume")
    host.run("rmdir", "/srv/gone")
    agent.run_job(group("gone", volume("gone"), *tasks("true", mount("gone", "/data"), [driver])))
    (alloc,) = agent.wait_allocs("gone", status="failed")
    said = [event["DisplayMessage"] for event in events(agent, alloc, task=driver)]
    assert any(
        "mounting the volume /srv/gone: No such file or directory" in one for one in said
    ), said
    assert host.run("test", "-e", "/srv/gone", check=False).returncode == 1
    purge(agent, "gone")


def test_no_link_of_a_tasks_leads_out_of_a_volume(agent):
    """With nested volumes, a task that writes to the outer one cannot redirect the inner one."""
    agent.host.run("ln", "-sfn", "/etc", "/srv/data/inner")
    agent.send(signal.SIGHUP)
    wait_until(lambda: "inner" in offered(agent), what="the volume")
    for driver in DRIVERS:
        agent.run_job(group("led", volume("inner"), *tasks("true", mount("inner", "/x"), [driver])))
        (alloc,) = agent.wait_allocs("led", status="failed")
        said = [event["DisplayMessage"] for event in events(agent, alloc, task=driver)]
        assert any("Too many levels of symbolic links" in one for one in said), said
        purge(agent, "led")


WATCH = "echo up; until [ -e $AT/sub/new ]; do sleep .1; done; echo $AT"


def test_mounts_propagate_as_the_job_specifies(agent):
    """Later host mounts below a volume are visible with host-to-task and bidirectional."""
    host, modes = agent.host, ["private", "host-to-task", "bidirectional"]
    host.run("mkdir", "-p", "/srv/one/sub")
    for driver in ["exec", "docker"]:
        parts = [volume("one", "one[0]")]
        for mode in modes:
            more = mount("one", "/" + mode, f'propagation_mode = "{mode}"')
            (text,) = tasks(WATCH.replace("$AT", "/" + mode), more, [driver])
            parts.append(text.replace(f'task "{driver}"', f'task "{mode}"'))
        agent.run_job(group("passed", *parts))
        (alloc,) = agent.wait_allocs("passed", status="running")
        for mode in modes:
            wait_until(lambda m=mode: log(agent, alloc, m) == "up\n", what=f"{driver} with {mode}")
        host.run("mount", "-t", "tmpfs", "none", "/srv/one/sub")
        host.run("touch", "/srv/one/sub/new")
        for mode in modes[1:]:
            wait_until(
                lambda m=mode: log(agent, alloc, m) == f"up\n/{m}\n", what=f"{driver} with {mode}"
            )
        assert log(agent, alloc, "private") == "up\n"
        purge(agent, "passed")
        host.run("test", "-e", "/srv/one/sub/new")
        host.run("umount", "/srv/one/sub")


def mounts_below(host, text):
    """Returns the host's mount points whose path contains the text."""
    return [line for line in host.run("findmnt", "-rno", "TARGET").stdout.split() if text in line]


@pytest.mark.parametrize("driver", ["exec", "docker"])
def test_a_mount_below_a_bidirectional_volume_stays_in_the_task(agent, driver):
    mounts = mount("data", "/x", 'propagation_mode = "bidirectional"')
    mounts += mount("fixed", "/x/nested")
    volumes = volume("data") + volume("fixed", more="read_only = true")
    name = f"nested-{driver}"
    agent.run_job(group(name, volumes, *tasks("cat /x/nested/it; " + SLEEP, mounts, [driver])))
    (alloc,) = agent.wait_allocs(name, status="running")
    wait_until(lambda: log(agent, alloc, driver), what="the task's output")
    assert log(agent, alloc, driver) == "fixed\n"
    assert mounts_below(agent.host, "/nested") == []
    purge(agent, name)


def test_a_containers_mounts_do_not_propagate_to_the_host(agent):
    """The job asks for shared propagation on a node that allows no task to mount."""
    config = {"image": "box:1", "network_mode": "host", "volumes": ["../alloc/data:/x:rshared"]}
    script = ["-c", "until [ -e /alloc/go ]; do sleep .1; done; cat /x/inside/it 2>&1; " + SLEEP]
    inside = mount("fixed", "/x/inside")
    one = task("t", "docker", None, inside, command="/bin/sh", args=script, **config)
    agent.run_job(group("shares", volume("fixed", more="read_only = true"), one))
    (alloc,) = agent.wait_allocs("shares", status="running")
    wait_until(lambda: not mounts_below(agent.host, "/inside"), what="no mount on the host")
    # A mount that had propagated would have been removed from the container, too.
    agent.host.run("touch", f"{agent.data_dir}/alloc/{alloc['ID']}/alloc/go")
    assert wait_until(lambda: log(agent, alloc, "t"), what="the task's output") == "fixed\n"
    purge(agent, "shares")


def test_a_read_only_volume_is_read_only_with_all_its_mounts(agent):
    host = agent.host
    host.run("sh", "-c", "mkdir -p /srv/fixed/more && mount -t tmpfs none /srv/fixed/more")
    script = "touch /fixed/more/$DRIVER && echo writable || echo read-only"
    parts = tasks(script, mount("fixed", "/fixed"))
    agent.run_job(group("recursive", volume("fixed", more="read_only = true"), *parts))
    (alloc,) = agent.wait_allocs("recursive", status="complete")
    said = [wait_until(lambda d=d: log(agent, alloc, d), what=d) for d in DRIVERS]
    purge(agent, "recursive")
    host.run("sh", "-c", "umount /srv/fixed/more && rmdir /srv/fixed/more")
    assert said == ["read-only\n"] * len(DRIVERS)


MADE = """
type      = "host"
name      = "shelf"
plugin_id = "mkdir"

capability {
  access_mode     = "single-node-writer"
  attachment_mode = "file-system"
}
"""


def test_a_dynamic_volume_is_mounted_like_a_static_one(agent):
    agent.host.write("/tmp/shelf.hcl", MADE)
    agent.cli("volume", "create", "/tmp/shelf.hcl")
    asked = volume(
        "shelf", more='access_mode = "single-node-writer"\n attachment_mode = "file-system"'
    )
    for script, said in (("echo kept >/d/it", ""), ("cat /d/it", "kept\n")):
        agent.run_job(group("shelf", asked, *tasks(script, mount("shelf", "/d"), ["exec"])))
        (alloc,) = agent.wait_allocs("shelf", status="complete")
        wait_until(lambda a=alloc, s=said: log(agent, a, "exec") == s, what="what the task said")
        purge(agent, "shelf")


@pytest.mark.parametrize(
    ("namespace", "reason"),
    [
        ("other", "belongs to another namespace"),
        pytest.param("default", "came to this node after", marks=pytest.mark.extended),
    ],
)
def test_a_restart_does_not_mount_a_new_volume_of_the_same_name(agent, namespace, reason):
    def volumes_of_node():
        (node,) = agent.get("/v1/nodes")
        return agent.get(f"/v1/node/{node['ID']}")["HostVolumes"]

    def configure(text):
        agent.stop()
        agent.config = text
        ready(agent.start())

    configure(CONFIG + VOLUMES + 'client {\n host_volume "old" {\n path = "/srv/one"\n}\n}\n')
    parts = tasks("exec sleep 999", mount("old", "/d") + 'kill_timeout = "1s"\n', ["exec"])
    agent.run_job(group("old", volume("old"), *parts))
    (alloc,) = agent.wait_allocs("old")
    configure(CONFIG + VOLUMES)
    wait_until(lambda: "old" not in volumes_of_node())
    agent.put("/v1/namespace/other", {"Name": "other"})
    text = f'type = "host"\nname = "old"\nhost_path = "/srv"\nnode_id = "{alloc["NodeID"]}"\n'
    agent.host.write("/root/old.hcl", text)
    refused = agent.cli("volume", "register", "-namespace=other", "/root/old.hcl", check=False)
    assert "an allocation of another namespace still mounts" in refused.stderr
    spec = {"Name": "old", "Namespace": namespace, "PluginID": "mkdir"}
    created = agent.put("/v1/volume/host/create", {"Volume": spec})["Volume"]
    wait_until(lambda: "old" in volumes_of_node())
    agent.cli("alloc", "restart", alloc["ID"], check=False)
    path = f"/v1/allocation/{alloc['ID']}"
    wait_until(lambda: reason in str(agent.get(path)["TaskStates"]))
    purge(agent, "old")
    delete = ("volume", "delete", "-type=host", f"-namespace={namespace}", created["ID"])
    wait_until(lambda: agent.cli(*delete, check=False).returncode == 0)


LATE = """
job "late" {
  group "g" {
    network {
      mode = "bridge"
    }

    restart {
      attempts = 1000
      delay    = "1s"
    }
    %s
    %s
  }
}
"""


@pytest.mark.extended
def test_a_container_in_a_bridge_outlasts_a_volume_that_is_late_after_a_reboot(agent):
    """The container that holds the network mounts nothing, so only the task has to try again."""
    host = agent.host
    host.run("mkdir", "-p", "/srv/gone")
    agent.send(signal.SIGHUP)
    wait_until(lambda: "gone" in offered(agent), what="the volume")
    script = ["-c", f"echo ran >>/data/runs; {SLEEP}"]
    mounted = mount("gone", "/data")
    text = task("t", "docker", None, mounted, image="box:1", command="/bin/sh", args=script)
    agent.run_job(LATE % (volume("gone"), text))
    (alloc,) = agent.wait_allocs("late")

    def runs():
        return host.run("cat", "/srv/gone/runs", check=False).stdout.count("ran")

    def messages():
        return " ".join(event["DisplayMessage"] for event in events(agent, alloc))

    wait_until(lambda: runs() == 1, what="the first run")
    agent.kill()
    host.run("systemctl", "stop", "nomad.slice")  # Nothing orders it before the tests' dockerd.
    host.restart()
    host.run("mv", "/srv/gone", "/srv/away")
    start_dockerd(host)
    ready(agent.start())
    wait_until(lambda: "/srv/gone is missing" in messages(), what="an attempt without the volume")
    host.run("mv", "/srv/away", "/srv/gone")
    agent.send(signal.SIGHUP)
    wait_until(lambda: runs() == 2, what="the second run")
    assert [one["ID"] for one in agent.wait_allocs("late")] == [alloc["ID"]]
    purge(agent, "late")
