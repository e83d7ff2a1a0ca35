# SPDX-License-Identifier: Apache-2.0
"""Tests dist/make-repo with the real apt and dnf, over HTTP on the loopback of a throwaway host."""

import contextlib

import deb
import pytest
from cluster import ROOT, Agent, wait_until
from jobs import commands, main_pid, ready

URL = "http://127.0.0.1:8123"
REPO = "/srv/packages"
KEY = "packages@example.com"
# This makes a package with other contents. The arguments are a sed script and the new file's name.
REPACK = """
cd /root; rm -rf tree; dpkg-deb -R nomad.deb tree
sed -i "$0" tree/DEBIAN/control
dpkg-deb -Znone -b tree "$1"
"""
SIGN_WITH_OTHER_KEY = """
for f in apt/dists/*/InRelease; do gpg -d $f | gpg -u other@ --clearsign >x; mv x $f; done
"""
SPEC = """
Name: sample
Version: %s
Release: 1.el9
Summary: A sample
License: Apache-2.0
BuildArch: noarch
%%description
%s
%%files
"""
DNF = ["dnf", "-y", "--installroot=/srv/el9", "--releasever=9", "--setopt=skip_if_unavailable=0"]


def make_repo(host, *args, check=True):
    return host.run(f"{ROOT}/dist/make-repo", "--key", KEY, "--url", URL, REPO, *args, check=check)


def run_script(host, script):
    host.run("sh", "-ec", "cd /root\n" + script.replace("https://packages.example.com", URL))


def build_rpm(host, version, description="Nothing."):
    host.write("/root/sample.spec", SPEC % (version, description))
    host.run("rpmbuild", "-bb", "/root/sample.spec")
    return f"/root/rpmbuild/RPMS/noarch/sample-{version}-1.el9.noarch.rpm"


@contextlib.contextmanager
def changed_repository(host, script):
    host.run("cp", "-a", REPO, f"{REPO}.intact")
    host.run("sh", "-ec", f"cd {REPO}; {script}")
    try:
        yield
    finally:
        host.run("sh", "-ec", f"rm -r {REPO}; mv {REPO}.intact {REPO}")


@pytest.fixture(scope="module")
def served(host, package):
    deb.upload(host, package)
    host.run("install", "-D", "/root/nomad.deb", "/root/dist/out/nomad_1.deb")
    host.run("ln", "-s", f"{ROOT}/dist/make-repo", "/root/dist/")
    host.write("/root/.gnupg/gpg.conf", "batch\npinentry-mode loopback\npassphrase-file /dev/null")
    host.write("/etc/apt/apt.conf.d/99test", 'Acquire::http::Proxy::127.0.0.1 "DIRECT";\n')
    run_script(host, "umask 077\n" + commands("packages.md", "publish"))
    host.run("gpg", "--quick-generate-key", "other@example.com", "ed25519")
    server = ["python3", "-m", "http.server", "8123", "-b", "127.0.0.1", "-d", REPO]
    host.start_unit("files", *server, properties=["User=nobody"])
    wait_until(lambda: host.http("GET", "/nomad.asc", port=8123)[0] == 200, what="the web server")
    return host


def test_apt_installs_and_upgrades_while_a_task_runs(served):
    run_script(served, commands("packages.md", "apt"))
    first = deb.installed_version(served)
    served.run("systemctl", "start", "nomad")
    agent = ready(Agent(served))
    run_script(served, "nomad job init -short; nomad job run -detach example.nomad")
    (alloc,) = agent.wait_allocs("example")
    pid = wait_until(lambda: main_pid(agent, alloc), what="the task")

    second = first.replace("~debian", ".1~debian")
    native = served.run("dpkg", "--print-architecture").stdout.strip()
    foreign = "amd64" if native == "arm64" else "arm64"
    variants = {
        "/root/newer.deb": f"/^Version/s/ .*/ {second}/",
        "/root/suite.deb": "/^Version/s/ .*/ 9-1~debian99/",
        "/root/arch.deb": f"/^Version/s/ / 9/; /^Architecture/s/ .*/ {foreign}/",
    }
    for path, script in variants.items():
        served.run("sh", "-ec", REPACK, script, path)
    make_repo(served, "/root/nomad.deb", *variants)
    run_script(served, commands("packages.md", "upgrade"))
    assert deb.installed_version(served) == second
    assert main_pid(ready(agent), alloc) == pid
    offered = served.run("apt-cache", "madison", "nomad").stdout.splitlines()
    assert [line.split()[2] for line in offered] == [second, first]
    for suite, arch in ("debian99", native), (first.split("~")[-1], foreign):
        index = served.read(f"{REPO}/apt/dists/{suite}/main/binary-{arch}/Packages")
        assert index.count("\nVersion: ") == index.count("\nVersion: 9") == 1


@pytest.mark.parametrize(
    "script, error",
    [
        ("sed -i s/^Label:.*/Label:x/ apt/dists/*/InRelease", "is not signed"),
        (SIGN_WITH_OTHER_KEY, "is not signed"),
        ("find apt/dists/*/main -type f | xargs shred -n1 --exact", "Hash Sum mismatch"),
        ("shred -n1 --size=16 apt/pool/*/*.deb", "Hash Sum mismatch"),
    ],
    ids=["release", "key", "index", "package"],
)
def test_apt_refuses_a_changed_repository(served, script, error):
    fetch = "rm -rf /var/lib/apt/lists/*; cd $(mktemp -d); apt-get update; apt-get download nomad"
    with changed_repository(served, script):
        done = served.run("sh", "-ec", fetch, check=False)
    assert done.returncode != 0 and error in done.stderr, done


def test_dnf_installs_and_upgrades(served):
    for version, verb in ("1", "install"), ("2", "upgrade"):
        rpm = build_rpm(served, version)
        make_repo(served, rpm, rpm)  # The second one meets its signed copy.
        served.write("/etc/yum.repos.d/nomad.repo", served.read(f"{REPO}/nomad-el9.repo"))
        served.run(*DNF, "--refresh", verb, "sample")
        found = served.run("rpm", "--root=/srv/el9", "-q", "sample").stdout
        assert found == f"sample-{version}-1.el9.noarch\n"


@pytest.mark.parametrize(
    "script, error",
    [
        ("echo >>rpm/el9/repodata/repomd.xml", "repomd.xml GPG signature verification error"),
        (
            f"rpmsign --delsign rpm/el9/*.rpm; {ROOT}/dist/make-repo --key {KEY} --url {URL} .",
            "is not signed",
        ),
    ],
    ids=["index", "package"],
)
def test_dnf_refuses_a_changed_repository(served, script, error):
    served.run("rm", "-rf", "/srv/el9")
    with changed_repository(served, script):
        done = served.run(*DNF, "install", "sample-1", check=False)
    assert done.returncode != 0 and error in done.stdout + done.stderr, done


def test_bad_input_changes_nothing(served):
    served.run("sh", "-ec", REPACK, "s/^Section.*/Section: net/", "same.deb")
    served.run("sh", "-ec", REPACK, "/^Version/s/ .*/ 0.1.0-1/", "plain.deb")
    run_script(served, "head -c 99999 nomad.deb >short.deb; echo x | tee x.deb x.rpm")
    digests = ["sh", "-c", f"find {REPO} -type f | sort | xargs cksum; ls -A {REPO}"]
    before = served.run(*digests).stdout
    for args, error in [
        ([build_rpm(served, "3"), "/root/same.deb"], "other contents for this version"),
        ([build_rpm(served, "1", "Another.")], "other contents for this version"),
        (["/root/plain.deb"], "names no distribution; use --suite"),
        (["/root/short.deb"], "is damaged"),
        (["/root/x.deb"], "is not a Debian package"),
        (["/root/x.rpm"], "is not an RPM package"),
        (["/root/missing.deb"], "no such file"),
        (["/root/sample.spec"], "neither a .deb nor an .rpm"),
        (["--key", "nobody@"], "gpg has no secret key"),
        (["--key", "example.com"], "several keys match"),
        (["--key", "other@"], "trust the key"),
        (["--suite", "a/b"], "--suite: use lowercase"),
        (["--url", "example.com"], "is no http, https or file URL"),
        (["--url"], "needs a value"),
    ]:
        done = make_repo(served, *args, check=False)
        assert done.returncode == 1 and error in done.stderr, done
    assert served.run(*digests).stdout == before
    assert "nomad-old.sources" in make_repo(served, "--suite", "old", "/root/plain.deb").stdout
