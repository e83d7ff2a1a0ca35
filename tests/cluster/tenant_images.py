# SPDX-License-Identifier: Apache-2.0
"""Images and archives that a tenant has prepared, and an agent that separates namespaces."""

import contextlib
import itertools

import cluster
from cluster import wait_until
from dockerd import docker_job
from jobs import CONFIG, NO_RETRY, ready
from podman_host import engine_config

SERIAL = itertools.count()
WHOSE = 'test "$WHOSE" && echo $WHOSE || echo operator'
SHARED_NODE = """
acl {
  enabled = true
}

plugin "docker" {
  config {
    allow_load = true
  }
}

plugin "podman" {
  config {
    allow_load = true
  }
}
"""
# Serves OCI images whose variable WHOSE is "tenant". The last part of a name selects the metadata.
# "multi" has several platforms, and the blobs of "slow" wait while there is /run/hold. Port 5006
# needs credentials. /archive.tar.gz has such an image under the names of two of the
# operator's images.
REGISTRY = """
import base64, hashlib, http.server, io, itertools, json, os, tarfile, threading, time

layer = open("/tmp/root.tar", "rb").read()
digest = lambda data: "sha256:" + hashlib.sha256(data).hexdigest()
TYPE = "application/vnd.oci.image."
part = lambda kind, data: {"mediaType": TYPE + kind, "size": len(data), "digest": digest(data)}
CONFIGS = {
    "environ": {"Env": ["*"]},
    "ports": {"ExposedPorts": {"3868/sctp": {}, "53/UDP": {}}},
    "linked-workdir": {"WorkingDir": "/link/a/b"},
    "linked-dev": {"Volumes": {"/": {}}},
    "linked-fifo": {"Volumes": {"/etc": {}}},
    "nul": {"Labels": {"x" + chr(0): "y"}},
}
ANNOTATIONS = {
    "wants": {"org.systemd.property.Wants": "['marker.service']"},
    "annotated-base": {"run.oci.example": "1"},
    "hook": {"com.example.hook": "true", "org.opencontainers.image.title": "hook"},
}
LOGIN = "Basic " + base64.b64encode(b"job:secret").decode()
blobs = {digest(layer): layer}
releases = itertools.count(1)

FILES = {  # An entry without a target is a pipe.
    "fifo": {"etc/passwd": ""},
    "linked-fifo": {"pipe": "", "etc/group": "/pipe"},
    "linked-device": {"etc/group": "/dev/ptmx"},
    "linked-passwd": {"etc/passwd": "/srv/host/passwd"},
    "linked-dev": {"dev": "/srv/host"},
    "linked-workdir": {"link": "/srv/host"},
    "linked-policies": {"usr/share/crypto-policies/back-ends/FIPS": "/srv/host"},
}

def make_layer(files):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as tar:
        for path, target in files.items():
            entry = tarfile.TarInfo(path)
            entry.type, entry.linkname = tarfile.SYMTYPE if target else tarfile.FIFOTYPE, target
            tar.addfile(entry)
    blobs[digest(out.getvalue())] = out.getvalue()
    return out.getvalue()

def layers_of(name):
    return [layer, make_layer(FILES[name])] if name in FILES else [layer]

def make_config(name):
    name = name.removeprefix("annotated-")  # It gets the ID of the image without that prefix.
    config = {"Env": ["WHOSE=tenant", "NAME=" + name, "PATH=/bin"]} | CONFIGS.get(name, {})
    if name == "moving":  # Each pull finds a new release.
        config["Env"].append(f"RELEASE={next(releases)}")
    data = json.dumps({"architecture": "amd64", "os": "linux", "config": config,
                       "rootfs": {"type": "layers", "diff_ids": [*map(digest, layers_of(name))]}}
                      ).encode()
    blobs[digest(data)] = data
    return data

def make_manifest(name):
    data = json.dumps({"schemaVersion": 2, "mediaType": TYPE + "manifest.v1+json",
        "config": part("config.v1+json", make_config(name)),
        "layers": [part("layer.v1.tar", one) for one in layers_of(name)],
        "annotations": ANNOTATIONS.get(name, {})}).encode()
    blobs[digest(data)] = data
    return data

def make_index():
    platforms = [("arm64", ""), ("amd64", ""), ("amd64", "v2")]
    manifests = [part("manifest.v1+json", make_manifest(arch + variant))
                 | {"platform": {"os": "linux", "architecture": arch, "variant": variant}}
                 for arch, variant in platforms]
    data = json.dumps({"schemaVersion": 2, "mediaType": TYPE + "index.v1+json",
                       "manifests": manifests}).encode()
    blobs[digest(data)] = data
    return data

def make_forgery(claimed):
    # podman takes the digest of a signed manifest from its payload.
    base = part("manifest.v1+json", make_manifest("base"))
    encode = lambda data: base64.urlsafe_b64encode(data).rstrip(b"=").decode()
    payload = json.dumps({"formatLength": 0, "formatTail": encode(claimed)}).encode()
    signature = {"header": {"alg": "ES256"}, "signature": "AA", "protected": encode(payload)}
    manifests = [base | {"platform": {"os": "linux", "architecture": "amd64"}}]
    forgery = {"schemaVersion": 1, "manifests": manifests, "signatures": [signature]}
    return json.dumps(forgery).encode()

def make_archive(name):
    tags = ["packed:1", "box:1", "localhost/box:1"]
    manifest = [{"Config": "c.json", "Layers": ["l.tar"], "RepoTags": tags}]
    files = {"c.json": make_config(name), "l.tar": layer,
             "./manifest.json": json.dumps(manifest).encode()}
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w:gz", compresslevel=1) as tar:
        for name, data in files.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(data)
            tar.addfile(entry, io.BytesIO(data))
    return out.getvalue()

class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        parts = self.path.strip("/").split("/")
        data = blobs.get(parts[-1], b"{}")
        if parts[-1] == "archive.tar.gz":
            data = make_archive(parts[0])
        elif "manifests" in parts and ":" not in parts[-1]:
            data = make_index() if parts[-3] == "multi" else make_manifest(parts[-3])
        elif "forged" in parts and "manifests" in parts and data != make_manifest("base"):
            data = make_forgery(data)
        elif "slow" in parts and "blobs" in parts and os.path.exists("/run/hold"):
            open("/run/asked", "w").close()
            while os.path.exists("/run/hold"):
                time.sleep(.05)
        is_unknown = parts[-1].startswith("sha256:") and parts[-1] not in blobs
        status = 404 if is_unknown or "nothing" in parts else 200
        if self.server.server_port == 5006 and self.headers["Authorization"] != LOGIN:
            status, data = 401, b"{}"
        self.send_response(status)
        self.send_header("WWW-Authenticate", 'Basic realm="test"')
        kind = "index" if b'"manifests"' in data[:200] else "manifest"
        self.send_header("Content-Type", TYPE + kind + ".v1+json")
        self.send_header("Content-Length", str(len(data)))
        self.send_header("Docker-Content-Digest", digest(data))
        self.end_headers()
        if self.command == "GET":
            self.wfile.write(data)

    do_HEAD = do_GET

    def log_message(self, *_):
        pass

for port in (80, 5005, 5006):
    server = http.server.ThreadingHTTPServer(("127.0.0.1", port), Handler)
    threading.Thread(target=server.serve_forever).start()
"""
ARCHIVE = """
artifact {
  source = "http://127.0.0.1:5005/archive.tar.gz"
  options {
    archive = false
  }
}
"""


@contextlib.contextmanager
def shared_node(agent, image_delay="1h"):
    """Replaces the agent with one that has ACLs, restrictions and the namespaces `a` and `b`."""
    host = agent.host
    agent.stop()
    host.write("/tmp/tenant.py", REGISTRY)
    host.start_unit("tenant", "/usr/bin/python3", "/tmp/tenant.py")
    gc = f'gc {{\n image = true\n image_delay = "{image_delay}"\n }}'
    config = CONFIG + SHARED_NODE.replace("config {", "config {\n" + gc)
    shared = cluster.Agent(host, args=[], config=config + engine_config(host.engine))
    try:
        shared.start().wait_leader()
        agent.management_token = shared.token = (
            getattr(agent, "management_token", None) or shared.put("/v1/acl/bootstrap")["SecretID"]
        )
        for name in "ab":
            shared.put(f"/v1/namespace/{name}", {"Name": name})
        yield ready(shared)
    finally:
        shared.stop()
        host.run("systemctl", "stop", "tenant")
        ready(agent.start())


def pull_as_operator(host, image):
    if host.engine == "podman":
        host.run("podman", "pull", "--tls-verify=false", image)
    else:
        url = f"http://d/images/create?fromImage={image}"
        host.run("curl", "-sf", "-X", "POST", "--unix-socket", host.socket, url)


def start_once(agent, namespace, image, config="", script=WHOSE, **more):
    name = f"once-{next(SERIAL)}"
    more |= {"kind": "batch", "in_job": f'namespace = "{namespace}"', "in_group": NO_RETRY}
    agent.run_job(docker_job(name, script, config, image, **more))
    return name


def run_once(agent, namespace, image, config="", script=WHOSE, **more):
    """Returns the first line of the task's output, or the messages of its events if it fails."""
    return outcome(agent, namespace, start_once(agent, namespace, image, config, script, **more))


def outcome(agent, namespace, name):
    query = f"namespace={namespace}"

    def ended():
        found = agent.get(f"/v1/job/{name}/allocations?{query}")
        return [a for a in found if a["ClientStatus"] in ("complete", "failed")]

    (alloc,) = wait_until(ended, what="the task's end")
    if alloc["ClientStatus"] == "failed":
        return " ".join(e["DisplayMessage"] for e in alloc["TaskStates"]["t"]["Events"])
    logs = f"/v1/client/fs/logs/{alloc['ID']}?task=t&plain=true&type=stdout&{query}"
    return wait_until(lambda: agent.get(logs), what="its output").splitlines()[0]
