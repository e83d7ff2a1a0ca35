# SPDX-License-Identifier: Apache-2.0
"""The podman driver, with root's podman and a rootless one on the same node.

test_docker.py and test_docker_config.py test the code that it shares with the Docker driver.
"""

import itertools
import json

import cluster
import dockerd
import pytest
from cluster import wait_until
from conftest import drop
from dockerd import REGISTRY, SLEEP, api, containers, inspect, messages, output
from jobs import CONFIG, LIFE, NO_RETRY, commands, events, example, exits, purge, ready
from jobs import restart_hard, task
from podman_host import OTHER, SOCKET, UID, USER_SOCKET, podman_host

PLUGIN = f"""
plugin "nomad-driver-podman" {{
  config {{
    socket {{
      socket_path = "unix://{SOCKET}"
    }}
    socket {{
      name        = "app-1"
      socket_path = "unix:/{USER_SOCKET}"
    }}
    extra_labels = ["task*"]
    dns_servers  = ["10.0.0.53"]
  }}
}}
"""
SOCKETS = {"default": SOCKET, "app-1": USER_SOCKET}
SERIAL = itertools.count()
ONCE = {"kind": "batch", "in_group": NO_RETRY}
RESTARTS = 'restart {\n attempts = 5\n delay = "1ms"\n interval = "1h"\n mode = "fail"\n}'


@pytest.fixture(scope="module")
def agent():
    host = podman_host("podman", rootless=True)
    host.run("systemctl", "stop", "podman.socket")
    host.run("sh", "-ec", commands("podman.md", "socket"))
    host.write("/tmp/registry.py", REGISTRY)
    host.start_unit("registry", "/usr/bin/python3", "/tmp/registry.py")
    host.start_unit("files", "/usr/bin/python3", "-m", "http.server", "-d", "/srv", "5080")
    yield ready(cluster.Agent(host, args=[], config=CONFIG + PLUGIN).start())
    drop(host)


@pytest.fixture(params=SOCKETS)
def socket(request, agent):
    """The name of a socket. The helpers of dockerd.py use that socket during the test."""
    agent.host.socket = SOCKETS[request.param]
    yield request.param
    agent.host.socket = SOCKET


def wait_status(agent, name, status):
    def reached():
        return [a for a in agent.allocs(name) if a["ClientStatus"] in (status, "failed")]

    (alloc,) = wait_until(reached, what=f"a {status} allocation")
    assert alloc["ClientStatus"] == status, "\n".join(
        e["DisplayMessage"] for state in alloc["TaskStates"].values() for e in state["Events"]
    )
    return alloc


def run(agent, name, script=SLEEP, config="", socket="default", status="running", **more):
    more.setdefault("in_group", NO_RETRY)
    config += f'\nsocket = "{socket}"'
    agent.run_job(dockerd.docker_job(name, script, config, driver="podman", **more))
    return wait_status(agent, name, status)


def print_once(agent, script, *args, **more):
    """Returns the lines of a container's output."""
    name, script = f"once-{next(SERIAL)}", f"exec 2>&1; {script}; echo end"
    alloc = run(agent, name, script, *args, status="complete", **ONCE, **more)
    wait_until(lambda: output(agent, alloc).endswith("end\n"), what="the output")
    lines = output(agent, alloc).splitlines()[:-1]
    purge(agent, name)
    return lines


def container(name, socket, script, more="", **config):
    config |= {"image": "box:1", "socket": socket, "command": "sh", "args": ["-c", script]}
    return task(name, "podman", None, more, **config)


def run_group(agent, name, *parts):
    agent.run_job(f'job "{name}" {{\n group "g" {{\n' + "\n".join(parts) + "\n}\n}\n")
    return wait_status(agent, name, "running")


def execute(agent, alloc, name, script):
    return agent.cli("alloc", "exec", "-task", name, alloc["ID"], "sh", "-c", script).stdout


def test_the_node_has_the_attributes_of_nomads_driver(agent):
    path = f"/v1/node/{agent.get('/v1/nodes')[0]['ID']}"
    wait_until(lambda: agent.get(path)["Drivers"]["podman"]["Healthy"], what="a healthy driver")
    wanted = {
        "": "1",
        ".version": agent.host.run("podman", "--version").stdout.split()[-1],
        ".rootless": "false",
        ".defaultPodman": "true",
        ".cgroupVersion": "v2",
        ".app_1.rootless": "true",
        ".app_1.socketName": "app-1",
        ".app_1.health": "healthy",
    }
    found = agent.get(path)["Attributes"]
    assert {key: found.get(f"driver.podman{key}") for key in wanted} == wanted


@pytest.mark.extended
def test_the_example_of_the_manual_serves_its_port(agent, socket):
    changes = {'"docker.io/library/busybox:1.36"': f'"docker://box:1"\n socket = "{socket}"'}
    agent.run_job(example("podman.md", 'job "hello"', changes))
    alloc = wait_status(agent, "hello", "running")
    address = execute(agent, alloc, "web", "echo hi >/local/index.html; echo $NOMAD_ADDR_http")
    page = wait_until(lambda: agent.host.run("curl", "-sfm5", address.strip()), what="the page")
    assert page.stdout == "hi\n"
    purge(agent, "hello")


def test_a_task_survives_the_agent_and_reports_its_exit(agent, socket):
    script = "trap 'echo bye >&2; exit 7' HUP; echo up; while :; do :; done"
    alloc = run(agent, "life", script, socket=socket)
    wait_until(lambda: output(agent, alloc) == "up\n", what="its handler")
    restart_hard(agent)
    path = f"/v1/client/allocation/{alloc['ID']}/stats"
    wait_until(lambda: agent.get(path)["Tasks"]["t"]["ResourceUsage"]["CpuStats"]["Percent"] > 1)
    agent.cli("job", "resize", "-detach", "-memory=40", "life")
    wait_until(lambda: any("resized in place" in text for text in messages(agent, alloc)))
    agent.cli("alloc", "signal", "-s", "SIGHUP", alloc["ID"])
    wait_status(agent, "life", "failed")
    assert exits(agent, alloc) == [(7, 0)]
    wait_until(lambda: output(agent, alloc, "stderr") == "bye\n", what="its last line")
    wait_until(lambda: not containers(agent.host, alloc), what="the container's removal")
    assert "/run/nomad/mounts" not in agent.host.read("/proc/mounts")
    purge(agent, "life")


@pytest.mark.parametrize(
    "name, userns",
    [("default", ""), ("default", "auto:size=2000"), ("app-1", ""), ("app-1", "keep-id:uid=200")],
)
def test_any_user_has_the_directories_and_the_token_but_no_capabilities(agent, name, userns):
    script = "id -u; touch /alloc/x /local/x /secrets/x; cut -c-3 /secrets/nomad_token"
    script += "; grep CapEff /proc/self/status; grep -c 4294967295 /proc/self/uid_map"
    more = 'user = "200"\n identity {\n file = true\n}'
    seen = print_once(agent, script, f'userns = "{userns}"', name, in_task=more, network="none")
    is_mapped = name != "default" or userns
    assert seen == ["200", "eyJ", "CapEff:\t" + 16 * "0", "0" if is_mapped else "1"]


OPTIONS = """
entrypoint      = "/bin/env"
working_dir     = "/local"
hostname        = "till"
init            = true
readonly_rootfs = true
cap_add         = ["NET_ADMIN"]
cap_drop        = ["ALL"]
security_opt    = ["no-new-privileges", "mask=/etc/passwd"]
devices         = ["/dev/zero:/dev/nothing:rw"]
tmpfs           = ["/scratch:mode=0700"]
volumes         = ["/srv:/srv:ro,noexec", "local/a/b:/data"]
shm_size        = "1m"
oom_score_adj   = 700
extra_hosts     = ["db:10.0.0.7"]
sysctl          = { "net.core.somaxconn" = "77" }
ulimit {
  nofile = "512:1024"
  nproc  = "4242"
}
"""
SEEN = {
    "pwd": "/local",
    "hostname": "till",
    "echo $PPID": "1",
    "touch /x": "touch: /x: Read-only file system",
    "grep CapBnd /proc/self/status": "CapBnd:\t0000000000001000",
    "grep NoNewPrivs /proc/self/status": "NoNewPrivs:\t1",
    "wc -c </etc/passwd": "0",
    "head -c3 /dev/nothing | wc -c": "3",
    "stat -c %a /scratch": "700",
    "grep -c ' /srv .* ro,.*noexec' /proc/mounts": "1",
    "touch /data/x; ls /local/a/b": "x",
    "grep -c '/dev/shm.*size=1024k' /proc/mounts": "1",
    "cat /proc/self/oom_score_adj": "700",
    "grep -w db /etc/hosts": "10.0.0.7\tdb",
    "grep nameserver /etc/resolv.conf": "nameserver 10.0.0.53",
    "cat /proc/sys/net/core/somaxconn": "77",
    "echo $(ulimit -n) $(ulimit -Hn)": "512 1024",
}


def test_the_options_take_effect(agent, socket):
    assert print_once(agent, "; ".join(SEEN), OPTIONS, socket, network="") == list(SEEN.values())


@pytest.mark.extended
def test_a_named_network_has_static_addresses_that_services_advertise(agent):
    agent.host.run("podman", "network", "create", "--disable-dns", "--subnet=10.77.0.0/24", "shop")
    config = 'static_ips = ["10.77.0.9"]\n static_mac = "02:00:00:00:00:07"\n labels = { a = "b" }'
    if not OTHER:  # The conmon of conda-forge is built without journald.
        config += '\n logging = {\n driver = "journald"\n options = [{ tag = "till" }]\n}'
    service = 'service {\n name = "till"\n provider = "nomad"\n}'
    script = f"cat /sys/class/net/eth0/address; {SLEEP}"
    alloc = run(agent, "named", script, config, network="shop", in_task=service)
    assert wait_until(lambda: output(agent, alloc)) == "02:00:00:00:00:07\n"
    assert wait_until(lambda: agent.get("/v1/service/till"))[0]["Address"] == "10.77.0.9"
    if not OTHER:
        wait_until(lambda: "00:07" in agent.host.run("journalctl", "-ocat", "-t", "till").stdout)
    labels = inspect(agent.host, alloc)["Config"]["Labels"]
    assert (labels["a"], labels["com.hashicorp.nomad.task_name"]) == ("b", "t")
    purge(agent, "named")


@pytest.mark.extended
def test_containers_and_processes_share_the_groups_bridge(agent, socket):
    """Only a rootless podman needs a container that holds the network."""
    network = 'network {\n mode = "bridge"\n port "http" {\n to = 80\n }\n}'
    web = container("web", socket, "hostname -i >/local/index.html; exec httpd -f -h /local")
    side = task("side", "raw_exec", "exec sleep 100000")
    alloc = run_group(agent, "bridge", network, NO_RETRY, web, side)
    inside = wait_until(lambda: execute(agent, alloc, "side", "curl -sfm5 127.0.0.1"))
    address = agent.get(f"/v1/allocation/{alloc['ID']}")["NetworkStatus"]["Address"]
    assert inside.strip() == address
    published = execute(agent, alloc, "web", "echo $NOMAD_ADDR_http").strip()
    assert agent.host.run("curl", "-sfm5", published).stdout == inside
    holders = [name for name in containers(agent.host, alloc) if name.startswith("nomad_init_")]
    assert len(holders) == (socket != "default")
    for name in holders:
        api(agent.host, f"/containers/{name}/kill", "POST")
    agent.cli("alloc", "restart", "-task", "web", alloc["ID"])
    wait_until(lambda: len(events(agent, alloc, "Started", task="web")) > 1, what="the restart")
    wait_until(lambda: agent.host.run("curl", "-sfm5", published), what="the page")
    purge(agent, "bridge")
    wait_until(lambda: not containers(agent.host, alloc), what="the containers' removal")


@pytest.mark.extended
def test_a_task_restarts_while_another_has_joined_it(agent, socket):
    """podman refuses to remove a container that another one depends on."""
    script = "echo shared >/dev/shm/index.html; exec httpd -f -h /dev/shm"
    main = container("main", socket, script, network_mode="none", ipc_mode="shareable")
    modes = {"network_mode": "task:main", "ipc_mode": "task:main"}
    side = container("side", socket, SLEEP, LIFE % ("poststart", "true"), **modes)
    alloc = run_group(agent, "pod", RESTARTS, main, side)
    look = "cat /dev/shm/index.html; wget -qO- 127.0.0.1"
    assert wait_until(lambda: execute(agent, alloc, "side", look)) == 2 * "shared\n"
    agent.cli("alloc", "restart", "-task", "main", alloc["ID"])
    wait_until(lambda: len(events(agent, alloc, "Started", task="main")) == 2, what="the restart")
    assert not events(agent, alloc, "Driver Failure", task="main")
    purge(agent, "pod")
    wait_until(lambda: not containers(agent.host, alloc), what="the containers' removal")


@pytest.mark.extended
def test_an_image_without_a_tag_is_pulled_only_once(agent, socket):
    auth = 'auth {\n username = "job"\n password = "secret"\n}'
    for config, pulls in ((auth, True), ("", False), (auth + "\nforce_pull = true", True)):
        alloc = run(agent, "pull", SLEEP, config, socket, image="docker://127.0.0.1:5001/any/box")
        assert ("Downloading image" in messages(agent, alloc)) == pulls
        purge(agent, "pull")


@pytest.mark.extended
def test_an_image_of_another_platform_is_pulled_again(agent):
    """Another job's `arch` can have left it under the same name."""
    image = "127.0.0.1:5000/any/box:2"
    agent.host.run("podman", "import", "--arch=s390x", "-cENV=FOREIGN=1", "/tmp/root.tar", image)
    assert print_once(agent, "echo x$FOREIGN", image=image) == ["x"]


@pytest.mark.parametrize(
    "kind, place", [("oci-archive", "http://127.0.0.1:5080"), ("docker-archive", "/srv")]
)
@pytest.mark.extended
def test_an_image_comes_from_an_archive(agent, kind, place):
    script = f"podman import -q -c 'ENV FROM={kind}' /tmp/root.tar packed\n"
    script += f"podman save -q --format {kind} -o /srv/{kind}.tar packed; podman rmi packed"
    agent.host.run("sh", "-ec", script)
    assert print_once(agent, "echo $FROM", image=f"{kind}:{place}/{kind}.tar") == [kind]


def test_a_cdi_device_arrives(agent):
    device = {"name": "0", "containerEdits": {"env": ["CARD=zero"]}}
    spec = {"cdiVersion": "0.5.0", "kind": "example.com/card", "devices": [device]}
    agent.host.write("/etc/cdi/card.json", json.dumps(spec))
    assert print_once(agent, "echo $CARD", 'devices = ["example.com/card=0"]') == ["zero"]


@pytest.mark.parametrize(
    "more, cause",
    [
        ({"socket": "absent"}, 'there is no socket "absent"'),
        ({"network": "absent"}, "network not found"),
        ({"config": 'entrypoint = ["/absent"]'}, "/absent"),
        ({"config": 'volumes = ["/absent:/x"]'}, "/absent"),
    ],
)
def test_a_failed_start_names_its_cause_and_leaves_no_container(agent, more, cause):
    alloc = run(agent, "fails", status="failed", **ONCE, **more)
    assert cause in events(agent, alloc, "Driver Failure")[0]["DisplayMessage"]
    wait_until(lambda: not containers(agent.host, alloc), what="the container's removal")
    purge(agent, "fails")


@pytest.mark.extended
def test_a_task_restarts_when_its_conmon_is_killed(agent, socket):
    """podman would report it as running for ever, and its output would be lost."""
    alloc = run(agent, "conmon", f"echo up; {SLEEP}", socket=socket, in_group=RESTARTS)
    wait_until(lambda: output(agent, alloc), what="its output")
    state = api(agent.host, f"/v4.0.0/libpod/containers/t-{alloc['ID']}/json")["State"]
    agent.host.run("kill", "-KILL", str(state["ConmonPid"]))
    wait_until(lambda: output(agent, alloc) == "up\nup\n", what="the second attempt")
    (end,) = wait_until(lambda: events(agent, alloc, "Terminated"), what="the node's report")
    assert "conmon" in end["DisplayMessage"]
    assert not events(agent, alloc, "Driver Failure")
    purge(agent, "conmon")


@pytest.fixture
def slow_cleanup(agent):
    """conmon's exit command takes a second longer, and then creates /tmp/cleaned."""
    host, conmon = agent.host, f"{OTHER or '/usr'}/bin/conmon"
    host.write("/tmp/cleanup", '#!/bin/sh\npodman "$@"; sleep 1; touch /tmp/cleaned', "0755")
    wrapper = f'#!/bin/sh\nexec {conmon}~ "$@" --exit-command /tmp/cleanup'
    host.write("/tmp/conmon", wrapper, "0755")
    host.run("mv", "--backup=simple", "/tmp/conmon", conmon)
    yield
    host.run("mv", f"{conmon}~", conmon)


@pytest.mark.parametrize("script, status", [(SLEEP, "running"), ("true", "complete")])
def test_the_end_of_an_allocation_lets_podman_clean_up(agent, slow_cleanup, script, status):
    """podman 4.3 can start no more containers if its cleanup is killed at the wrong moment."""
    alloc = run(agent, "cleanup", script, status=status, **ONCE)
    purge(agent, "cleanup")
    cgroup = f"/sys/fs/cgroup/nomad.slice/nomad-{alloc['ID'].replace('-', '')}.slice"
    wait_until(lambda: agent.host.run("test", "!", "-e", cgroup), what="the end of the slice")
    agent.host.run("rm", "/tmp/cleaned")


def test_work_that_the_users_service_manager_has_ended_is_not_done(agent):
    script = "trap 'exit 0' TERM; echo up; while :; do sleep .1; done"
    alloc = run(agent, "ended", script, socket="app-1", **ONCE)
    wait_until(lambda: output(agent, alloc), what="its handler")
    agent.host.run("systemctl", "restart", f"user@{UID}")
    (ended,) = wait_until(lambda: events(agent, alloc, "Terminated"), what="its end")
    assert ended["ExitCode"] != 0 and f"user@{UID}.service" in ended["DisplayMessage"]
    purge(agent, "ended")

    # An older podman does not say whether it has stopped a container.
    if [int(n) for n in api(agent.host, "/version")["Version"].split(".")[:2]] >= [4, 7]:
        alloc = run(agent, "stopped", script, **ONCE)
        wait_until(lambda: output(agent, alloc), what="its handler")
        api(agent.host, f"/containers/t-{alloc['ID']}/stop", "POST")
        (ended,) = wait_until(lambda: events(agent, alloc, "Terminated"), what="its end")
        assert ended["ExitCode"] != 0 and "stopped from outside" in ended["DisplayMessage"]
        purge(agent, "stopped")


def test_a_user_cannot_pass_off_roots_socket_as_its_own(agent):
    path = f"/v1/node/{agent.get('/v1/nodes')[0]['ID']}"
    agent.host.run("ln", "-sb", SOCKET, USER_SOCKET)
    wanted = f"podman at /run/user/{UID}/podman/podman.sock: Operation not permitted"
    wait_until(lambda: agent.get(path)["Drivers"]["podman"]["HealthDescription"] == wanted)
    agent.host.run("mv", f"{USER_SOCKET}~", USER_SOCKET)
    wait_until(lambda: agent.get(path)["Drivers"]["podman"]["Healthy"], what="a healthy driver")


@pytest.mark.extended
def test_a_shutdown_sends_only_the_tasks_own_signal(agent, socket):
    """systemd would stop the container's scope at the same time, with SIGTERM for every process."""
    script = "trap 'echo term' TERM; trap 'sleep 1 && echo clean; exit' INT; echo up"
    script += "; while :; do sleep .1; done"
    more = 'kill_signal = "SIGINT"\n kill_timeout = "30s"'
    one = container("a b", socket, f"exec >>/alloc/said; {script}", more)
    alloc = run_group(agent, "down", RESTARTS, one)
    path = f"{agent.data_dir}/alloc/{alloc['ID']}/alloc/said"
    wait_until(lambda: agent.host.read(path), what="its handlers")
    agent.stop()
    agent.host.run("systemctl", "stop", "nomad.slice")
    said = agent.host.read(path)
    ready(agent.start())
    wait_until(lambda: len(events(agent, alloc, "Started", task="a b")) == 2, what="its restart")
    assert said == "up\nclean\n"
    purge(agent, "down")
    wait_until(lambda: not agent.host.units("*-order-*"), what="no unit that orders the stop")


def test_a_mount_in_the_shared_directory_reaches_the_host(agent):
    script = f"mkdir /m/x; mount -t tmpfs spread /m/x; echo seen >/m/x/file; {SLEEP}"
    config = 'privileged = true\n volumes = ["../alloc/data:/m:rshared"]'
    agent.run_job(dockerd.docker_job("spread", script, driver="podman", config=config))
    (alloc,) = agent.wait_allocs("spread")
    path = f"{agent.data_dir}/alloc/{alloc['ID']}/alloc/data/x"
    wait_until(lambda: "/run/nomad/mounts/" not in agent.host.read("/proc/1/mountinfo"))
    wait_until(lambda: agent.host.read(f"{path}/file") == "seen\n", what="the file")
    agent.host.run("umount", path)
    purge(agent, "spread")
