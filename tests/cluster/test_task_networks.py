# SPDX-License-Identifier: Apache-2.0
"""Tests a task's view of its network: /etc/hosts and resolv.conf, the pause container ("holder"),
and the addresses of its services."""

import json

import dockerd
import pytest
from cluster import Agent, wait_until
from conftest import drop
from jobs import CONFIG, LIFE, outages, purge, ready, restart_hard, said, task, task_state
from test_checks import wait_status
from test_networks import driver_is_healthy, has_network

SETTINGS = 'bridge_network_subnet_ipv6 = "fd0a::/64"\n meta {'
GROUP = 'job "%s" {\n group "g" {\n %s\n }\n}'
BRIDGE = 'network {\n mode = "bridge"\n port "http" { static = 7200 }\n}\n'
SLEEP = "trap exit INT TERM; sleep 100000 & wait"
EXEC = task("t", "exec", SLEEP)
SERVER = "echo hello >/tmp/index.html; trap exit TERM; httpd -f -p %d -h /tmp & wait"
TEMPLATE = 'template {\n data = "DB=192.0.2.8"\n destination = "local/env"\n env = true\n}'
NETWORKS = {
    "named": {"cniVersion": "1.0.0", "dns": {"nameservers": ["10.7.0.53"], "search": ["cni.test"]}},
    "old": {"cniVersion": "0.2.0"},
}


@pytest.fixture(scope="module")
def agent():
    host = dockerd.docker_host("tn", dockerd.AS_PACKAGED)
    host.run("sh", "-c", "echo 192.0.2.7 dbhost >>/etc/hosts")
    host.write("/etc/resolv.conf", "nameserver 127.0.0.1\n")
    for i, (name, own) in enumerate(NETWORKS.items()):
        ipam = {"type": "host-local", "subnet": f"10.7.{i}.0/24"}
        network = {"name": name, "type": "ptp", "ipam": ipam} | own
        host.write(f"/opt/cni/config/{name}.conf", json.dumps(network))
    agent = ready(Agent(host, args=[], config=CONFIG.replace("meta {", SETTINGS)).start())
    wait_until(lambda: driver_is_healthy(agent, "docker") and has_network(agent, "cni/old"))
    yield agent
    drop(host)


def container(name, script=SLEEP, config="", more=""):
    text = task(name, "docker", script, more)
    return text.replace("config {", f'config {{\n image = "box:1"\n {config}\n')


def run(agent, name, *parts):
    agent.run_job(GROUP % (name, "\n".join(parts)))
    (alloc,) = agent.wait_allocs(name)

    def all_run():
        whole = agent.get(f"/v1/allocation/{alloc['ID']}")
        return all(s["State"] == "running" for s in whole["TaskStates"].values()) and whole

    return wait_until(all_run, what="all tasks")


def sh(agent, alloc, name, script):
    return agent.cli("alloc", "exec", "-task", name, alloc["ID"], "/bin/sh", "-c", script).stdout


def seen_by_process(agent, alloc, name, path):
    """A raw_exec session has its own mounts, so this reads through the task's process."""
    (unit,) = agent.host.units(f"nomad-{alloc['ID'].replace('-', '')}-{name}-*.service")
    pid = agent.host.unit(unit, "MainPID")["MainPID"]
    return agent.host.run("nsenter", f"-t{pid}", "-m", "cat", path).stdout


def test_each_task_resolves_its_own_name_and_the_machines_entries(agent):
    extra_hosts = 'extra_hosts = ["db:${DB}", "gw:host-gateway"]'
    first = container("first", config=extra_hosts, more=TEMPLATE)
    second = container("second", config='extra_hosts = ["six:fd00::6"]\n dns_options = ["ndots:3"]')
    processes = [task(driver, driver, SLEEP) for driver in ("exec", "raw_exec")]
    alloc = run(agent, "names", BRIDGE, first, second, *processes)
    address = alloc["NetworkStatus"]["Address"]
    for name in "first", "second", "exec", "raw_exec":
        assert address in sh(agent, alloc, name, "hostname -i").split(), name
        assert "192.0.2.7 dbhost\n" in sh(agent, alloc, name, "cat /etc/hosts"), name
    hosts = sh(agent, alloc, "first", "cat /etc/hosts")
    assert "192.0.2.8 db\n" in hosts and "172.17.0.1 gw\n" in hosts
    assert agent.host.name not in hosts
    files = sh(agent, alloc, "second", "cat /etc/hosts /etc/resolv.conf")
    assert "fd00::6 six\n" in files and files.endswith("nameserver 172.26.64.1\noptions ndots:3\n")
    purge(agent, "names")


@pytest.mark.parametrize("link", [False, True], ids=["file", "link"])
@pytest.mark.extended
def test_tasks_keep_their_files_when_the_machines_are_replaced(agent, link):
    if link:
        script = "mkdir /run/dhcp; mv /etc/resolv.conf /run/dhcp; ln -s /run/dhcp/resolv.conf /etc"
        agent.host.run("sh", "-ec", script)
    drivers = ["exec", "raw_exec"]
    alloc = run(agent, "kept", BRIDGE, *(task(driver, driver, SLEEP) for driver in drivers))
    agent.stop()
    if link:
        agent.host.run("rm", "-r", "/run/dhcp")
        agent.host.run("systemctl", "restart", "nomad-helper")
        agent.host.write("/run/dhcp/resolv.conf", "nameserver 127.0.0.1\n")
    agent.host.run("sed", "-i", "--follow-symlinks", "s/a/a/", "/etc/resolv.conf", "/etc/hosts")
    own = {"/etc/resolv.conf": "172.26.64.1", "/etc/hosts": alloc["NetworkStatus"]["Address"]}
    for path, text in own.items():
        assert text in seen_by_process(agent, alloc, "exec", path)
        wait_until(lambda: text in seen_by_process(agent, alloc, "raw_exec", path), what=path)
        assert text not in agent.host.read(path)
    purge(ready(agent.start()), "kept")


def test_the_files_of_a_task_that_is_starting_do_not_cover_the_machines(agent):
    """The unit "early" stays where systemd has created a namespace but not yet made it a slave."""
    host, pids = agent.host, {}
    for unit, propagation in (("early", "unchanged"), ("late", "slave")):
        host.start_unit(unit, "unshare", "--mount", f"--propagation={propagation}", "sleep", "1000")
        pids[unit] = host.unit(unit, "MainPID")["MainPID"]
        wait_until(lambda: host.read(f"/proc/{pids[unit]}/comm") == "sleep\n", what="its namespace")
        files = f"/run/nomad/etc/starting/{unit}"
        host.write(f"{files}/hosts", unit)
        host.run("ln", "-s", f"/sys/fs/cgroup/system.slice/{unit}.service", f"{files}/cgroup")
    before = host.read("/etc/hosts")
    host.run("systemctl", "restart", "nomad-helper")
    wait_until(lambda: host.read(f"/proc/{pids['late']}/root/etc/hosts") != before, what="a mount")
    run(agent, "next", BRIDGE, EXEC)  # The helper serves this after it has visited both units.
    assert host.read("/etc/hosts") == before
    host.run("systemctl", "stop", *pids)
    host.run("rm", "-rf", "/run/nomad/etc/starting")
    purge(agent, "next")


def run_sandboxed(agent, name):
    """A task counts as running while its sandbox is still being set up, so this waits longer."""
    alloc = run(agent, name, EXEC)
    wait_until(lambda: "sleep" in sh(agent, alloc, "t", "cat /proc/*/comm"), what="its program")
    return alloc


def test_a_sandbox_has_the_machines_resolv_conf_wherever_it_leads(agent):
    agent.host.write("/run/manager/resolv.conf", "nameserver 127.0.0.1\n")
    agent.host.write("/run/manager/secret", "")
    agent.host.run("ln", "-sf", "/var/run/manager/resolv.conf", "/etc/resolv.conf")
    alloc = run(agent, "linked", EXEC)
    seen = sh(agent, alloc, "t", "cat /etc/resolv.conf; ls /run/manager; true")
    assert seen == "nameserver 127.0.0.1\n"
    purge(agent, "linked")


@pytest.mark.extended
def test_a_sandbox_follows_a_link_that_the_machine_changes_later(agent):
    agent.host.write("/run/resolvconf/resolv.conf", "nameserver 127.0.0.2\n")
    agent.host.run("ln", "-sf", "/run/resolvconf/resolv.conf", "/etc/resolv.conf")
    alloc = run_sandboxed(agent, "later")
    script = "rm -r /run/resolvconf; ln -sf /run/manager/resolv.conf /etc"
    agent.host.write("/run/manager/resolv.conf", "nameserver 127.0.0.1\n", "0666")
    agent.host.run("sh", "-ec", script)
    script = "(echo changed >/etc/resolv.conf); cat /etc/resolv.conf; ls /run/manager; true"
    wait_until(lambda: "127.0.0.1" in sh(agent, alloc, "t", "cat /etc/resolv.conf"), what="a file")
    assert sh(agent, alloc, "t", script) == "nameserver 127.0.0.1\n"
    assert agent.host.run("readlink", "/etc/resolv.conf").stdout == "/run/manager/resolv.conf\n"
    purge(agent, "later")


@pytest.mark.extended
def test_a_sandbox_has_the_machines_hosts_wherever_it_leads(agent):
    early = run_sandboxed(agent, "early")
    agent.host.run("sh", "-ec", "cp /etc/hosts /srv; ln -sf /srv/hosts /etc")
    assert "dbhost" in sh(agent, run(agent, "late", EXEC), "t", "cat /etc/hosts")
    wait_until(lambda: "dbhost" in sh(agent, early, "t", "cat /etc/hosts"), what="the file")
    agent.host.run("mv", "/srv/hosts", "/etc")
    purge(agent, "early", "late")


def test_a_network_is_set_up_again_after_its_slice_was_stopped(agent):
    """The failed unit of the task keeps the stopped slice in systemd's list."""
    server = SERVER.replace("exit TERM;", "'exit 1' INT TERM; busybox") % 7200
    alloc = run(agent, "stopped", BRIDGE, task("t", "exec", server))
    wait_for_page(agent)
    agent.stop()
    script = "systemctl stop nomad.slice; systemctl daemon-reload; umount /run/nomad/netns/$0"
    agent.host.run("sh", "-ec", script, alloc["ID"])
    ready(agent.start())
    wait_until(lambda: len(said(agent, alloc, "Task started")) == 2)
    wait_for_page(agent)
    purge(agent, "stopped")


def test_a_dns_block_leaves_the_machines_hosts_in_place(agent):
    network = 'network {\n dns { servers = ["10.0.0.53"] }\n}'
    alloc = run(agent, "dns", network, task("t", "exec", SLEEP))
    assert sh(agent, alloc, "t", "cat /etc/hosts") == agent.host.read("/etc/hosts")
    purge(agent, "dns")


def test_a_cni_result_names_the_servers_or_the_task_is_warned(agent):
    named, old = (
        run(agent, name, f'network {{ mode = "cni/{name}" }}', task("t", "exec", SLEEP))
        for name in NETWORKS
    )
    assert named["NetworkStatus"]["DNS"]["Servers"] == ["10.7.0.53"]
    assert old["NetworkStatus"]["Address"] == "10.7.1.2" and said(agent, old, "no name server")
    restart_hard(agent)
    agent.cli("alloc", "restart", named["ID"])
    wait_until(lambda: len(said(agent, named, "Task started")) == 2)
    resolv_conf = sh(agent, named, "t", "cat /etc/resolv.conf")
    assert resolv_conf == "nameserver 10.7.0.53\nsearch cni.test\n"
    purge(agent, *NETWORKS)


def holder_id(agent, alloc):
    found = dockerd.api(agent.host, f"/containers/nomad_init_{alloc['ID']}/json")
    return found.get("State", {}).get("Running") and found["Id"]


def kill_holder(agent, alloc):
    before = holder_id(agent, alloc)
    dockerd.api(agent.host, f"/containers/{before}/kill", "POST")
    return before


def wait_for_page(agent, url="http://127.0.0.1:7200/"):
    wait_until(lambda: agent.host.run("curl", "-sS", "-m2", url).stdout == "hello\n", what=url)


@pytest.mark.extended
def test_a_new_holder_enters_the_network_and_no_task_notices(agent):
    alloc = run(agent, "held", BRIDGE, container("t", SERVER % 7200), task("beside", "exec", SLEEP))
    for is_agent_stopped in False, True:
        if is_agent_stopped:
            agent.stop()
        before = kill_holder(agent, alloc)
        if is_agent_stopped:
            ready(agent.start())
        wait_until(lambda: holder_id(agent, alloc) not in (None, False, before), what="a holder")
    agent.cli("alloc", "restart", "-task", "t", alloc["ID"])
    wait_until(lambda: len(said(agent, alloc, "Task started")) == 2)
    wait_for_page(agent)
    assert sh(agent, alloc, "beside", "curl -s localhost:7200") == "hello\n"
    assert alloc["NetworkStatus"]["Address"] in sh(agent, alloc, "t", "hostname -i")
    assert task_state(agent, alloc, "beside")["Restarts"] == 0


@pytest.mark.extended
def test_the_network_moves_if_the_new_holder_cannot_enter_it(agent):
    (alloc,) = agent.allocs("held")
    agent.host.run("umount", "--lazy", f"/run/nomad/netns/{alloc['ID']}")
    kill_holder(agent, alloc)
    wait_until(lambda: len(said(agent, alloc, "Task started", "beside")) == 2)
    wait_for_page(agent)
    assert sh(agent, alloc, "beside", "curl -s localhost:7200") == "hello\n"
    purge(agent, "held")


@pytest.mark.extended
def test_while_dockerd_is_away_nothing_counts_as_running_that_does_not(agent):
    prestart = container("first", "true", more=LIFE % ("prestart", "false"))
    agent.run_job(GROUP % ("after", 'network { mode = "bridge" }' + "\n" + prestart + EXEC))
    alloc = run(agent, "waits", BRIDGE, container("t", more=service("waits", "driver")))
    (after,) = agent.allocs("after")
    wait_until(lambda: said(agent, after, "Task started") and registered(agent, "waits"))
    agent.host.restart()
    ready(agent.start())
    agent.wait_allocs("waits", "pending")
    wait_until(lambda: "Connection refused" in outages(agent, "waits"), what="the outage")
    wait_until(lambda: not agent.get("/v1/service/waits"), what="no service")
    wait_until(lambda: len(said(agent, after, "Task started")) == 2)
    agent.cli("job", "stop", "-detach", "waits")
    agent.wait_allocs("waits", "complete")
    dockerd.start_dockerd(agent.host)
    wait_until(lambda: driver_is_healthy(agent, "docker"))
    agent.cli("alloc", "restart", "-all-tasks", after["ID"])
    wait_until(lambda: len(said(agent, after, "Task started")) == 3, what="the prestart task again")
    assert not said(agent, alloc, "address_mode")
    purge(agent, "waits", "after")


@pytest.mark.extended
def test_a_cni_address_is_released_if_its_job_was_stopped_during_a_reboot(agent):
    alloc = run(agent, "away", 'network { mode = "cni/named" }', EXEC)
    lease = f"/var/lib/cni/networks/named/{alloc['NetworkStatus']['Address']}"
    # The podman package deletes all leases at every boot.
    agent.host.write("/etc/tmpfiles.d/podman.conf", "")
    agent.host.restart()
    dockerd.start_dockerd(agent.host)
    config = agent.config
    agent.config = config.replace("client {\n  enabled = true", "client {\n  enabled = false")
    agent.start().wait_leader()
    agent.cli("job", "stop", "-detach", "away")
    wait_until(lambda: agent.allocs("away")[0]["DesiredStatus"] == "stop")
    agent.stop()
    agent.host.run("test", "-e", lease)
    agent.config = config
    ready(agent.start())
    wait_until(lambda: agent.host.run("test", "-e", lease, check=False).returncode, what="no lease")
    wait_until(lambda: driver_is_healthy(agent, "docker"))
    purge(agent, "away")


@pytest.mark.extended
def test_a_container_that_has_ended_with_dockerd_loses_its_service(agent):
    run(agent, "ends", BRIDGE, container("t", more=service("ends", "host")))
    registered(agent, "ends")
    agent.host.run("systemctl", "stop", "dockerd")
    wait_until(lambda: not agent.get("/v1/service/ends"), what="no service")
    dockerd.start_dockerd(agent.host)
    wait_until(lambda: driver_is_healthy(agent, "docker"))
    purge(agent, "ends")


@pytest.mark.extended
def test_a_holder_that_fails_last_leaves_no_unit(agent):
    alloc = run(agent, "last", BRIDGE, container("t"))
    pid = dockerd.api(agent.host, f"/containers/{holder_id(agent, alloc)}/json")["State"]["Pid"]
    agent.host.run("systemctl", "stop", "dockerd")
    agent.host.run("kill", "-KILL", str(pid), check=False)
    agent.cli("job", "stop", "-detach", "last")
    dockerd.start_dockerd(agent.host)
    agent.wait_allocs("last", "complete")
    purge(agent, "last")
    wait_until(lambda: driver_is_healthy(agent, "docker"))


def service(name, mode, more=""):
    return f"""service {{
      name = "{name}"
      provider = "nomad"
      port = "http"
      address_mode = "{mode}"
      {more}
    }}
    """


def registered(agent, name):
    (found,) = wait_until(lambda: agent.get(f"/v1/service/{name}"), what=name)
    return found["Address"], found["Port"]


def test_services_of_containers_get_the_address_of_their_driver(agent):
    subnets = [{"Subnet": "10.8.0.0/24"}, {"Subnet": "fd08::/64"}]
    body = {"Name": "backend", "EnableIPv6": True, "IPAM": {"Config": subnets}}
    dockerd.api(agent.host, "/networks/create", "POST", body)
    check = 'check {\n name = "http"\n type = "http"\n path = "/"\n address_mode = "driver"\n'
    check += 'interval = "1s"\n timeout = "1s"\n}'
    backend = 'network_mode = "backend"\n ipv4_address = "10.8.0.%d"\n ipv6_address = "fd08::%d"\n'
    both = service("auto", "auto") + service("in", "driver")
    alloc = run(
        agent,
        "own",
        'network {\n port "http" { to = 80 }\n}',
        container("named", SERVER % 80, backend % (5, 5), service("named", "auto", check)),
        container(
            "six", SLEEP, backend % (6, 6) + "advertise_ipv6_address = true", service("six", "auto")
        ),
        container("plain", SLEEP, "port_map { http = 81 }", both),
    )
    (port,) = alloc["AllocatedResources"]["Shared"]["Ports"]
    inside = dockerd.inspect(agent.host, alloc, "plain")["NetworkSettings"]["Networks"]["bridge"]
    wanted = {"named": ("10.8.0.5", 80), "six": ("fd08::6", 80), "in": (inside["IPAddress"], 81)}
    wanted["auto"] = port["HostIP"], port["Value"]
    assert {name: registered(agent, name) for name in wanted} == wanted
    restart_hard(agent)
    wait_status(agent, alloc, http="success")
    assert {name: registered(agent, name) for name in wanted} == wanted
    purge(agent, "own")
