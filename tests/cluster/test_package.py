# SPDX-License-Identifier: Apache-2.0
"""The Debian package as an administrator meets it: installed, enabled, restarted, upgraded, rebooted,
removed and purged. What runs goes on running until it is told to stop."""

import json
import subprocess
from pathlib import Path

import pytest
from cluster import ROOT, wait_until
from deb import install, installed_version
from jobs import blocks_of, commands

TASKS = "nomad-*-*.service"
JOB = """
job "web" {
  group "app" {
    task "main" {
      driver = "exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "n=0; while :; do n=$((n+1)); echo line $n; sleep 0.2; done"]
      }
      resources {
        memory = 32
      }
    }
  }
}
"""

NOMADS_CONTROL = """\
Package: nomad
Version: 2.0.5-1
Architecture: all
Maintainer: test
Description: stands in for HashiCorp's package
"""

FETCHES = """
job "fetches" {
  type = "batch"
  group "app" {
    task "main" {
      driver = "exec"
      artifact {
        source = "http://127.0.0.1:8123/program"
        options {
          checksum = "sha256:%s"
        }
      }
      config {
        command = "local/program"
      }
    }
  }
}
"""

FINISHES = """
job "finishes" {
  type = "batch"
  group "app" {
    task "main" {
      driver = "exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "echo ran >>/alloc/runs; until [ -e /alloc/go ]; do sleep 0.1; done"]
      }
    }
  }
}
"""


@pytest.fixture(scope="module")
def installed(host, package):
    """A host where the package was just installed."""
    install(host, package)
    return host


def main_pid(host):
    """Of the one task that runs; None while there is none."""
    units = [u for u in host.units(TASKS) if host.unit(u, "SubState")["SubState"] == "running"]
    return int(host.unit(units[0], "MainPID")["MainPID"]) if len(units) == 1 else None


def agent_is_ready(host):
    """The servers have heard of its node since it started."""
    return host.http("GET", "/v1/agent/self")[2]["stats"]["client"]["heartbeat_ttl"] != "0s"


def test_it_ships_the_whole_manual_uncompressed(package, tmp_path):
    subprocess.run(["dpkg-deb", "--extract", package, tmp_path], check=True)
    docs = Path(ROOT, "docs")
    for source in [*docs.rglob("*.md"), *docs.rglob("*.png")]:
        shipped = tmp_path / "usr/share/doc/nomad" / source.relative_to(docs)
        assert shipped.read_bytes() == source.read_bytes(), source


def test_nothing_starts_by_itself(installed):
    state = installed.unit("nomad.service", "ActiveState", "UnitFileState")
    assert state == {"ActiveState": "inactive", "UnitFileState": "disabled"}
    installed.run("nomad", "config", "validate", "/etc/nomad.d")


def test_it_calls_itself_by_the_packages_version(installed):
    version = installed.run("dpkg-query", "-W", "-f", "${source:Upstream-Version}", "nomad").stdout
    assert installed.run("nomad", "version").stdout == f"Nomad v{version}\n"


def test_its_version_sorts_after_earlier_packages_and_before_a_later_debian(installed):
    version = installed_version(installed)
    base, _, release = version.rpartition("~debian")
    installed.run("dpkg", "--compare-versions", version, "gt", "0.2.0-1")
    installed.run("dpkg", "--compare-versions", version, "lt", f"{base}~debian{int(release) + 1}")


def test_it_declares_the_libraries_that_it_contains(installed):
    for field in "Built-Using", "Static-Built-Using":
        sources = installed.run("dpkg-deb", "--field", "/root/nomad.deb", field).stdout
        assert "glibc (= " in sources and ("node-xterm (= " in sources) == (field != "Built-Using")


def test_enabled_it_runs_a_job(installed):
    installed.run("systemctl", "enable", "--now", "nomad")
    wait_until(lambda: agent_is_ready(installed), 60, "a ready node")
    listening = installed.run("ss", "-Hltn").stdout.split()
    assert [a for a in listening if a.endswith(":4646")] == ["127.0.0.1:4646"]
    assert installed.run("stat", "-c", "%a %U %G", "/run/nomad/http.sock").stdout == (
        "660 root nomad\n"
    )
    installed.write("/root/web.nomad", JOB)
    installed.run("nomad", "job", "run", "-detach", "/root/web.nomad")
    wait_until(lambda: main_pid(installed), 60, "the task")


def test_the_example_runs_as_it_is(installed):
    """job init, job run: with the configuration of the package and nothing edited."""
    installed.run("sh", "-ec", "cd /root; nomad job init; nomad job run example.nomad")

    def status():
        (alloc,) = installed.http("GET", "/v1/job/example/allocations")[2]
        return alloc["ClientStatus"]

    wait_until(lambda: status() == "running", 60, "the example")
    installed.run("nomad", "job", "stop", "example")
    wait_until(lambda: status() == "complete", 60, "its end")


def test_a_mistake_in_the_configuration_is_shown_where_one_looks(installed):
    """The reload fails and the agent goes on; the status of one that cannot start says why."""
    mistake = "/etc/nomad.d/zz.hcl"
    before = installed.unit("nomad.service", "MainPID")
    installed.write(mistake, "datacentre = 1\n")
    assert installed.run("systemctl", "reload", "nomad", check=False).returncode != 0
    assert installed.unit("nomad.service", "MainPID") == before
    assert installed.run("systemctl", "restart", "nomad", check=False).returncode != 0
    assert f'{mistake}:1:1: unknown setting "datacentre"' in (
        installed.unit("nomad.service", "StatusText")["StatusText"]
    )
    installed.run("rm", mistake)
    installed.run("systemctl", "restart", "nomad")
    wait_until(lambda: agent_is_ready(installed), 60, "the agent's return")
    ends = installed.run("sh", "-c", "journalctl -u nomad -o cat | grep ' ended: '").stdout.split("\n")
    assert len(ends) == len(set(ends)), "an end is told again by the next agent"


def test_a_member_of_the_group_uses_the_socket(installed):
    installed.run("useradd", "-M", "-G", "nomad", "operator1")
    command = "NOMAD_ADDR=unix:///run/nomad/http.sock nomad job status web"
    assert "running" in installed.run("su", "-s", "/bin/sh", "operator1", "-c", command).stdout


def test_only_root_and_the_group_change_things(installed):
    """From the first minute, at the port that every user reaches."""
    installed.run("useradd", "-M", "stranger1")
    change = "curl -sS -o /dev/null -w '%{http_code}' -X PUT http://127.0.0.1:4646/v1/system/gc"
    users = {"root": "200", "operator1": "200", "stranger1": "403"}
    for user, code in users.items():
        assert installed.run("su", "-s", "/bin/sh", user, "-c", change).stdout == code


def test_the_hardened_agent_opens_sessions(installed):
    """Its unit leaves it what `alloc exec` and `alloc fs` need."""
    alloc = installed.http("GET", "/v1/job/web/allocations")[2][0]["ID"]
    assert installed.run("nomad", "alloc", "exec", alloc, "cat", "/proc/1/comm").stdout == "sh\n"
    on_socket = ["env", "NOMAD_ADDR=unix:///run/nomad/http.sock", "nomad", "alloc", "exec", "-t=false"]
    assert installed.run(*on_socket, alloc, "id", "-un").stdout == "nomad-ns-default\n"
    assert "stdout.0" in installed.run("nomad", "alloc", "fs", alloc, "alloc/logs/").stdout


def test_the_hardened_agent_fetches_and_makes_room(installed):
    """Its unit leaves it what artifacts, their cache and the end of allocations need."""
    installed.write("/srv/files/program", "#!/bin/sh\nexit 0\n")
    installed.start_unit("files", "python3", "-m", "http.server", "8123", "-d", "/srv/files")
    wait_until(lambda: installed.http("GET", "/program", port=8123)[0] == 200, 60, "a file server")
    digest = installed.run("sha256sum", "/srv/files/program").stdout.split()[0]
    installed.write("/root/fetches.nomad", FETCHES % digest)
    installed.run("nomad", "job", "run", "-detach", "/root/fetches.nomad")

    def ended():
        (alloc,) = installed.http("GET", "/v1/job/fetches/allocations")[2]
        return alloc if alloc["ClientStatus"] in ("complete", "failed") else None

    alloc = wait_until(ended, 60, "the end of the program")
    assert alloc["ClientStatus"] == "complete", alloc["TaskStates"]
    directory = f"/var/lib/nomad/alloc/{alloc['ID']}"
    installed.run("test", "-d", directory)
    assert installed.http("PUT", "/v1/client/gc")[0] == 200
    wait_until(lambda: installed.run("test", "-d", directory, check=False).returncode, 60, "room")


@pytest.mark.parametrize("how", ["restart", "daemon-reexec", "upgrade"])
def test_the_task_is_the_same_process_afterwards(installed, how):
    before = wait_until(lambda: main_pid(installed), what="the task")
    agent = installed.unit("nomad.service", "MainPID")["MainPID"]
    if how == "restart":
        installed.run("systemctl", "restart", "nomad")
    elif how == "daemon-reexec":
        installed.run("systemctl", "daemon-reexec")
    else:
        installed.run(
            "sh", "-ec",
            "cd /root; dpkg-deb -R nomad.deb new; sed -i 's/^Version: .*/&.1/' new/DEBIAN/control;"
            "dpkg-deb --root-owner-group -b new newer.deb; dpkg -i newer.deb",
        )  # fmt: skip
    wait_until(lambda: agent_is_ready(installed), 60, "the agent's return")
    restarted = installed.unit("nomad.service", "MainPID")["MainPID"] != agent
    assert restarted == (how != "daemon-reexec")
    assert main_pid(installed) == before


def test_an_upgrade_keeps_what_the_administrator_has_decided(installed):
    look = ["stat", "-c", "%a %U %G", "/etc/nomad.d", "/etc/nomad.d/nomad.hcl"]
    assert installed.run(*look).stdout == "750 root nomad\n640 root nomad\n"
    override = ["dpkg-statoverride", "--update", "--add"]
    installed.run(*override, "root", "adm", "0710", "/etc/nomad.d")
    installed.run("chown", "root:adm", "/etc/nomad.d/nomad.hcl")
    installed.run("rm", *(f"/etc/nomad.d/{n}.hcl" for n in ("journal", "local_operators", "users")))
    installed.run("dpkg", "-i", "/root/newer.deb")
    installed.run("systemd-tmpfiles", "--create")  # as each boot does
    assert installed.run(*look).stdout == "710 root adm\n640 root adm\n"
    assert installed.run("ls", "/etc/nomad.d").stdout == "nomad.hcl\n"
    wait_until(lambda: agent_is_ready(installed), 60, "the agent's return")


def test_it_protects_a_nomad_server_whose_package_it_replaces(installed):
    """dpkg passes the version of HashiCorp's package as the previous one."""
    installed.run("sh", "/var/lib/dpkg/info/nomad.postinst", "configure", "2.0.5-1")
    defaults = [f"/etc/nomad.d/{name}.hcl" for name in ("journal", "local_operators", "users")]
    installed.run("rm", *defaults)
    installed.write("/srv/old/server/raft/raft.db", "")
    installed.write("/srv/old.hcl", 'data_dir = "/srv/old"\nserver {\n enabled = true\n}\n')
    for command in ("agent", "doctor"):
        done = installed.run("timeout", "30", "nomad", command, "-config=/srv/old.hcl", check=False)
        assert "data of a HashiCorp Nomad server" in " ".join((done.stdout + done.stderr).split())
    assert installed.run("find", "/srv/old", "-type", "f").stdout.count("\n") == 1

    # The package's nomad.hcl has replaced Nomad's, and names a directory that is still empty.
    start = "mount -t tmpfs none /var/lib/nomad; timeout 5 nomad agent -config=/etc/nomad.d"
    for file, text in (
        ("/opt/nomad/data/server/raft/raft.db", ""),
        ("/etc/nomad.d/nomad.hcl.dpkg-old", 'data_dir = "/srv/old"\n'),
        ("/etc/nomad.d/base.hcl", 'data_dir = "/srv/old"\n'),
    ):
        installed.write(file, text)
        done = installed.run("unshare", "--mount", "sh", "-c", start, check=False)
        installed.run("rm", file)
        assert "data of a HashiCorp Nomad server" in " ".join((done.stdout + done.stderr).split())

    # systemd would give a state directory to root, with all that is in it.
    installed.write("/var/lib/nomad/volume/file", "")
    installed.run("chown", "-R", "nomad:", "/var/lib/nomad/volume")
    installed.run("chown", "nomad:", "/var/lib/nomad")
    installed.run("chmod", "755", "/var/lib/nomad")
    installed.run("systemctl", "restart", "nomad")
    look = ["stat", "-c", "%a %U", "/var/lib/nomad", "/var/lib/nomad/volume/file"]
    assert installed.run(*look).stdout == "700 nomad\n644 nomad\n"
    installed.run("sh", "-c", "chown root: /var/lib/nomad; rm -r /var/lib/nomad/volume")
    wait_until(lambda: agent_is_ready(installed), 60, "the agent's return")


def test_after_a_reboot_the_job_runs_again_once(installed):
    installed.run("systemctl", "set-default", "multi-user.target")
    installed.restart()
    wait_until(lambda: main_pid(installed), 60, "the task after the reboot")

    def told():
        (alloc,) = installed.http("GET", "/v1/job/web/allocations")[2]
        return "Task restarting in 0s" in json.dumps(alloc["TaskStates"]["main"]["Events"])

    wait_until(told, 60, "the restart among its events")
    # A shell that starts a program is two for a moment.
    shells = lambda: installed.run("pgrep", "-fc", "while :; do n=").stdout
    wait_until(lambda: shells() == "1\n", 60, "one shell")


def test_installed_again_its_services_restart_without_a_loss(installed):
    """Batch work that finishes without the package keeps its result."""

    def batch():
        (alloc,) = installed.http("GET", "/v1/job/finishes/allocations")[2]
        return alloc

    installed.run("nomad", "job", "run", "-detach", "-", stdin=FINISHES)
    wait_until(lambda: batch()["ClientStatus"] == "running")
    shared = f"/var/lib/nomad/alloc/{batch()['ID']}/alloc"
    installed.run("dpkg", "-r", "nomad")
    assert installed.unit("nomad-helper", "KillMode") == {"KillMode": "mixed"}
    installed.write(f"{shared}/go", "")
    wait_until(lambda: main_pid(installed), what="the end of the batch task")
    installed.run("dpkg", "-i", "/root/nomad.deb")
    wait_until(lambda: batch()["ClientStatus"] == "complete")
    assert installed.read(f"{shared}/runs") == "ran\n"
    assert "status: NOERROR" in installed.run("dig", "@127.0.0.46", "SOA", "nomad").stdout
    assert installed.unit("nomad", "ActiveState") == {"ActiveState": "active"}
    installed.run("systemctl", "restart", "nomad-relay")
    count = ["sh", "-c", "cat /var/lib/nomad/alloc/*/alloc/logs/main.stdout.* | wc -l"]
    before = installed.run(*count).stdout
    wait_until(lambda: installed.run(*count).stdout != before, what="more output")
    assert not installed.unit("nomad-relay", "FragmentPath")["FragmentPath"].startswith("/run")


def test_tasks_that_were_stopped_after_a_removal_start_again(installed):
    installed.run("dpkg", "-r", "nomad")
    installed.run("systemctl", "stop", "nomad.slice")
    wait_until(lambda: installed.unit("nomad-dns", "MainPID")["MainPID"] == "0", what="no DNS")
    installed.run("dpkg", "-i", "/root/nomad.deb")
    installed.run("systemctl", "start", "nomad")
    wait_until(lambda: main_pid(installed), what="the task")
    (alloc,) = installed.http("GET", "/v1/job/web/allocations")[2]
    assert alloc["ClientStatus"] != "failed"


def test_removed_the_task_goes_on_and_purged_nothing_is_left(installed):
    before = wait_until(lambda: main_pid(installed), what="the task")
    said = installed.run("dpkg", "-r", "nomad").stdout
    assert "tasks go on running: 1;" in said
    assert main_pid(installed) == before
    assert "status: NOERROR" in installed.run("dig", "@127.0.0.46", "SOA", "nomad").stdout
    installed.write("/etc/nomad.d/tls/global-server-nomad-key.pem", "secret", "0600")
    installed.run("dpkg", "-P", "nomad")
    wait_until(lambda: not installed.units("nomad-*"), 60, "no unit")
    left = installed.run("sh", "-c", "ls -d /var/lib/nomad /etc/nomad.d /run/nomad 2>/dev/null; true")
    assert left.stdout == ""
    assert "nomad" not in installed.run("ls", "/usr/libexec").stdout
    assert "nomad" not in installed.run("sh", "-c", "nft list ruleset; ip link").stdout

    # The agent may have refused to start on each of these, also after an earlier trial.
    key = "/etc/nomad.d/tls/key.pem"
    installed.run("dpkg", "--unpack", "/root/nomad.deb")
    for data in (
        "/var/lib/nomad/server/raft/raft.db",
        "/opt/nomad/data/client/state.db",
        "/srv/nomad/server/raft/raft.db",
        "/var/lib/nomad/server/server/raft/raft.db",
        "/usr/local/bin/nomad",
    ):
        for file in (data, key, "/var/lib/nomad/client/allocs/record"):
            installed.write(file, "")
        installed.write("/etc/nomad.d/nomad.hcl.dpkg-old", 'data_dir = "/srv/nomad"\n')
        # dpkg runs no prerm for a package that is only unpacked.
        said = installed.run("sh", "/var/lib/dpkg/info/nomad.postrm", "purge").stdout
        assert "HashiCorp Nomad" in said and "rm -rf" not in said
        installed.run("rm", data, key)
    installed.run("dpkg", "-P", "nomad")

    # dpkg itself deletes nomad.hcl in a purge.
    installed.write("/root/other/DEBIAN/control", NOMADS_CONTROL)
    installed.write("/root/other/DEBIAN/conffiles", "/etc/nomad.d/nomad.hcl\n")
    installed.write("/root/other/etc/nomad.d/nomad.hcl", "# Nomad's\n")
    link = "mv /etc/nomad.d/nomad.hcl /srv; ln -s /srv/nomad.hcl /etc/nomad.d"
    swap = f"dpkg -i other.deb; {link}; dpkg --unpack nomad.deb; dpkg -P nomad; rm -f /srv/nomad.hcl"
    installed.run("sh", "-ec", f"cd /root; dpkg-deb -b other other.deb; {swap}")
    saved = installed.run("sh", "-c", "cat /var/backups/nomad-config.*/nomad.d/nomad.hcl")
    assert saved.stdout == "# Nomad's\n"

    # Nothing else shows a Nomad that has its program and its data in places of its own.
    installed.write("/etc/nomad.d/server.hcl", "# installed by hand\n")
    # Nomad's podman driver puts its containers into the slice of our tasks.
    scope = "--scope --slice=nomad.slice --unit=libpod-other sleep 1000"
    installed.start_unit("other", "/usr/bin/systemd-run", *scope.split())
    installed.run("systemd-run", "--slice=nomad-0.slice", "--unit=nomad-0-task", "sleep", "1000")
    wait_until(lambda: installed.units("libpod-other.scope"), what="the other container")
    installed.run("sh", "-ec", "dpkg --unpack /root/nomad.deb; dpkg -P nomad")
    assert installed.units("libpod-other.scope") and not installed.units("nomad-0-task.service")
    saved = installed.run("sh", "-c", "cat /var/backups/nomad-config.*/nomad.d/server.hcl")
    assert saved.stdout == "# installed by hand\n"


@pytest.mark.extended
def test_the_guide_makes_a_cluster_with_tls(hosts, package):
    """Three servers and two clients, by the commands and files of docs/servers.md."""
    machines = hosts(5)
    server, client = blocks_of("servers.md", "Setting up a cluster with TLS")
    start, look = commands("servers.md", "start"), commands("servers.md", "verify")
    for host in machines:
        install(host, package)
    make = commands("servers.md", "certificates")
    machines[0].run("sh", "-ec", f"mkdir /root/ca; cd /root/ca; {make}")
    for i, host in enumerate(machines):
        role, text = ("server", server) if i < 3 else ("client", client)
        host.run("mkdir", "-m", "0700", "/etc/nomad.d/tls")
        for name in ("nomad-agent-ca.pem", f"global-{role}-nomad.pem", f"global-{role}-nomad-key.pem"):
            pem = machines[0].run("cat", f"/root/ca/{name}").stdout
            host.run("tee", f"/etc/nomad.d/tls/{name}", stdin=pem)
        if role == "server":
            host.write("/etc/nomad.d/gossip.hcl", machines[0].read("/root/ca/gossip.hcl"), "0600")
        host.run("tee", f"/etc/nomad.d/site.hcl", stdin=text.replace("10.0.0.", "10.99.0."))
    for host in machines:
        host.run("sh", "-ec", start)

    def complete():
        said = machines[4].run("sh", "-ec", look).stdout
        return said.count("alive") == 3 and said.count("ready") == 2

    wait_until(complete, 180, "three servers and two clients")
