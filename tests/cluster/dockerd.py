# SPDX-License-Identifier: Apache-2.0
"""Hosts with a dockerd, an image and a registry; jobs that run containers there."""

import json
import os
import shutil

import cluster
import pytest
from cluster import wait_until
from conftest import boot, drop, need_binary
from jobs import CONFIG, events, job, ready

SOCKET = "/run/docker.sock"
# Another Docker than the system's: CONTRIBUTING.md.
OTHER = os.environ.get("NOMAD_TEST_DOCKER", "")
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
DOCKERD = f"""
[Service]
Environment=PATH={OTHER and f"{OTHER}:{OTHER}/usr/sbin:{OTHER}/usr/bin:"}{PATH}
ExecStart=/usr/bin/env dockerd --host unix://{SOCKET} --pidfile /run/dockerd.pid \\
    --data-root /var/lib/docker-test --exec-root /run/docker-test --log-level error \\
    --storage-driver vfs --live-restore --add-runtime slow=/usr/local/bin/slow-runc
KillMode=process
Delegate=yes
"""
# As packaged, dockerd has no live-restore, and its unit's name orders it at shutdown.
AS_PACKAGED = """
cd /etc/systemd/system
sed -i 's/--live-restore//' dockerd.service
ln -sf dockerd.service docker.service
systemctl daemon-reload
"""
# Waits before the step that {BLOCK} names, such as "start".
BLOCK = "/run/runc-block"
SLOW_RUNC = f"""#!/bin/sh
for word; do
  while [ "$word" = "$(cat {BLOCK} 2>/dev/null)" ]; do touch {BLOCK}ed; sleep .05; done
done
exec runc "$@"
"""
# A root file system of one program.
ROOT_FILES = """
set -e
mkdir -p /tmp/root/bin /tmp/root/tmp /tmp/root/etc
echo nobody:x:65534:65534::/:/bin/sh >/tmp/root/etc/passwd
cp /bin/busybox /tmp/root/bin/
for name in $(/bin/busybox --list | grep -vx busybox); do ln -sf busybox /tmp/root/bin/$name; done
tar -C /tmp/root -cf /tmp/root.tar .
"""
IMAGE = ROOT_FILES + """
curl -sf --unix-socket %s -X POST --data-binary @/tmp/root.tar \\
    -H 'Content-Type: application/x-tar' 'http://d/images/create?fromSrc=-&repo=box&tag=1'
"""
SLEEP = "trap 'exit 0' TERM; sleep 100000 & wait"


# A registry with that image as any/box:1, and slow/box:1, which comes once there is /run/answer. Those on the other ports
# want a name, and "secret".
REGISTRY = """
import base64, hashlib, http.server, json, os, threading, time

layer = open("/tmp/root.tar", "rb").read()
digest = lambda data: "sha256:" + hashlib.sha256(data).hexdigest()
config = json.dumps({"architecture": "amd64", "os": "linux", "config": {},
                     "rootfs": {"type": "layers", "diff_ids": [digest(layer)]}}).encode()
TYPE = "application/vnd.docker."
part = lambda kind, data: {"mediaType": TYPE + kind, "size": len(data), "digest": digest(data)}
manifest = json.dumps({"schemaVersion": 2, "mediaType": TYPE + "distribution.manifest.v2+json",
    "config": part("container.image.v1+json", config),
    "layers": [part("image.rootfs.diff.tar", layer)]}).encode()
blobs = {digest(data): data for data in (layer, config)}
names = {5001: "job", 5002: "file", 5003: "helper"}
login = lambda port: "Basic " + base64.b64encode(f"{names[port]}:secret".encode()).decode()

class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        parts = self.path.strip("/").split("/")
        if "slow" in parts:
            open("/run/asked", "w").close()
            while not os.path.exists("/run/answer"):
                time.sleep(.1)
        port = self.server.server_port
        if port in names and self.headers["Authorization"] != login(port):
            return self.answer(401, b"{}")
        if "manifests" in parts and parts[2] == "box":
            return self.answer(200, manifest, TYPE + "distribution.manifest.v2+json")
        data = blobs.get(parts[-1], b"")
        self.answer(200 if data or parts == ["v2"] else 404, data or b"{}")

    do_HEAD = do_GET

    def answer(self, status, data, kind="application/octet-stream"):
        self.send_response(status)
        self.send_header("WWW-Authenticate", 'Basic realm="test"')
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(data)))
        self.send_header("Docker-Content-Digest", digest(data))
        self.end_headers()
        if self.command == "GET":
            self.wfile.write(data)

    def log_message(self, *_):
        pass

for port in (5000, *names):
    server = http.server.ThreadingHTTPServer(("127.0.0.1", port), Handler)
    threading.Thread(target=server.serve_forever).start()
"""


def api(host, path, method="GET", body=None):
    socket = getattr(host, "socket", SOCKET)
    argv = ["curl", "-s", "-X", method, "--unix-socket", socket, f"http://d{path}"]
    if body is not None:
        argv += ["-H", "Content-Type: application/json", "-d", "@-"]
    out = host.run(*argv, stdin="" if body is None else json.dumps(body)).stdout
    return json.loads(out) if out.strip() else None


def docker_host(label, before="true", options="", net="private"):
    """A host that runs dockerd, once that script has ended, and has the image box:1."""
    need_binary()
    if not OTHER and not shutil.which("dockerd"):
        pytest.skip("dockerd is not installed (dist/deps test)")
    host = boot(label, net, containers=True)
    host.engine, host.socket = "dockerd", SOCKET
    host.write("/etc/systemd/system/dockerd.service", DOCKERD.replace("--log", f"{options} --log"))
    host.run("sh", "-ec", before)
    host.write("/usr/local/bin/slow-runc", SLOW_RUNC, "0755")
    start_dockerd(host)
    host.run("sh", "-c", IMAGE % SOCKET)
    return host


def start_dockerd(host):
    """A start does nothing while a killed dockerd is still exiting, so it is repeated."""
    start = ("systemctl", "start", getattr(host, "engine", "dockerd"))
    wait_until(lambda: host.run(*start) and api(host, "/version"), what="dockerd")


def kill_engine(host):
    """podman's socket would start the service again at once."""
    host.run("systemctl", "kill", "--kill-whom=main", "--signal=KILL", host.engine)
    if host.engine == "podman":
        host.run("systemctl", "stop", "podman.socket")


def docker_job(name, script=SLEEP, config="", image="box:1", network="host", driver="docker", **more):
    text = job(name, script, **more).replace('"raw_exec"', f'"{driver}"')
    options = f'image = "{image}"\n network_mode = "{network}"\n {config}\n'
    return text.replace("config {", "config {\n" + options)


def inspect(host, alloc, task="t"):
    return api(host, f"/containers/{task}-{alloc['ID']}/json")


def containers(host, alloc=None):
    """{name: state} of those there are, of one allocation or all."""
    found = api(host, "/containers/json?all=1")
    names = {one["Names"][0].strip("/"): one["State"] for one in found}
    return {n: s for n, s in names.items() if alloc is None or alloc["ID"] in n}


def output(agent, alloc, stream="stdout"):
    base = f"/v1/client/fs/logs/{alloc['ID']}?task=t&plain=true&type="
    return agent.host.http("GET", base + stream)[2]


def messages(agent, alloc):
    return [event["DisplayMessage"] for event in events(agent, alloc)]


def waits(agent, name):
    """For a node that can run it."""
    return any(e["Status"] == "blocked" for e in agent.get(f"/v1/job/{name}/evaluations"))


def run(agent, name, *args, status="running", **more):
    agent.run_job(docker_job(name, *args, **more))
    (alloc,) = agent.wait_allocs(name, status=status)
    return alloc
