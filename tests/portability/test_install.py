# SPDX-License-Identifier: Apache-2.0
"""The commands of docs/building.md, on hosts where the source is deleted afterwards."""

import re
import subprocess

import lifecycle
import pytest
from cluster import ROOT
from conftest import boot, drop
from jobs import commands

CLONE = "git config --global safe.directory '*'; git clone -q file:///srv/nomad.git /root/source"


def shell(host, script):
    host.run("sh", "-ec", script, timeout=3600)


@pytest.fixture
def host(tmp_path):
    subprocess.run(["git", "init", "-q", "--bare", "-b", "main", tmp_path], check=True)
    push = ["git", "-c", "safe.directory=*", "push", "-q", tmp_path, "HEAD:refs/heads/main"]
    subprocess.run(push, cwd=ROOT, check=True)
    one = boot("install", binds=[f"{tmp_path}:/srv/nomad.git"])
    shell(one, CLONE)
    yield one
    drop(one)


def install_and_run(host, prefix, options=""):
    script = commands("building.md", "install")
    script = script.replace("meson setup", f"meson setup --buildtype=plain {options}")
    shell(host, f"cd /root/source; {script}")
    shell(host, "cd /root; tar --format=posix -cf saved.tar source; rm -r source")
    lifecycle.check_defaults(host)
    host.run("umount", "--lazy", ROOT)
    host.run("systemctl", "restart", "nomad")
    lifecycle.run_example(host)
    assets = re.search(r"/ui/assets/\w+", host.http("GET", "/ui/")[2])[0]
    assert "Terminal" in host.http("GET", f"{assets}/vendor/xterm.js")[2]
    again = "cd /root; tar -xf saved.tar; meson install -C source/build; rm -r source"
    lifecycle.check_upgrade(host, lambda: shell(host, again))
    host.run("systemctl", "reload", "nomad")
    program = host.run("readlink", f"/proc/{lifecycle.service_pid(host, 'nomad')}/exe").stdout
    assert program == f"{prefix}/bin/nomad\n"


def test_a_tarball_installs_to_the_default_prefix_without_javascript_tools(host):
    shell(host, "cd /root/source; " + commands("building.md", "dist"))
    shell(host, "cd /root; tar -xf source/build/meson-dist/*.xz; rm -r source; mv nomad-* source")
    host.run("rm", "-r", "/usr/bin/esbuild", "/usr/share/nodejs")
    install_and_run(host, "/usr/local")


def test_a_clone_installs_to_usr_without_the_libraries_that_rhel_lacks(host):
    shell(host, "rm -r /usr/include/wslay /usr/include/libcgroup*")
    shell(host, "cd /usr/lib/$(gcc -print-multiarch); rm libwslay* libcgroup* libseccomp.a")
    shell(host, "rm -f /usr/lib/*/pkgconfig/libcgroup.pc")
    refused = host.run("meson", "setup", "/root/refused", "/root/source", check=False)
    assert refused.returncode != 0 and "-Dwebsocket=false" in refused.stdout
    install_and_run(host, "/usr", "--prefix=/usr -Dwebsocket=false")
    (alloc,) = host.http("GET", "/v1/job/example/allocations")[2]
    done = host.run("nomad", "alloc", "exec", alloc["ID"], "true", check=False)
    assert done.returncode != 0 and "not supported" in done.stderr
    query = f"task={min(alloc['TaskStates'])}&command=%5B%22true%22%5D"
    status, _, text = host.http("GET", f"/v1/client/allocation/{alloc['ID']}/exec?{query}")
    assert status == 501 and "without wslay" in text
