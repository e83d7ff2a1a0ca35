# SPDX-License-Identifier: Apache-2.0
"""Tests that a client keeps its tasks if it restarts while drivers and volume plugins are slow."""

import fleet
import pytest
from cluster import wait_until
from conftest import need_binary
from jobs import JAR, events, task
from test_volume_backends import PLUGIN, PLUGINS, SETTINGS, SPEC, path_exists

pytestmark = pytest.mark.extended

JAVA = """#!/bin/sh
if [ "$1" = -version ] && [ ! -e /srv/slow ]; then
    echo 'openjdk version "17.0.1"'
    exit
fi
exec sleep 100000
"""
# A healthy dockerd that never lists its containers, which is how the driver's clean-up begins.
DOCKERD = """
import http.server, socketserver, threading

class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if "/containers/json" in self.path:
            threading.Event().wait()
        body = b'{"CgroupDriver": "systemd"}'
        self.send_response(200)
        self.send_header("Api-Version", "1.43")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *args):
        pass

socketserver.ThreadingUnixStreamServer("/run/slow-dockerd.sock", Handler).serve_forever()
"""
DOCKER = """
plugin "docker" {
  config {
    endpoint = "unix:///run/slow-dockerd.sock"
  }
}
"""
# The restart has little more than heartbeat_grace, as when it comes just before a heartbeat is due.
SHORT_TTL = 'min_heartbeat_ttl = "1s"'


def test_a_client_that_restarts_during_slow_checks_is_not_lost(hosts):
    need_binary()
    one, two = hosts(2)
    two.write("/usr/local/bin/java", JAVA, "0755")
    two.write(JAR, "")
    two.write(f"{PLUGINS}/shelf", PLUGIN, "0755")
    server = fleet.server(one, in_server=SHORT_TTL).start()
    server.wait_leader()
    client = fleet.client(two, [one], more=SETTINGS + DOCKER).start()
    server.wait_nodes(1)
    one.write("/tmp/volume.hcl", SPEC.replace('"quota"', '"shelf"'))
    server.cli("volume", "create", "/tmp/volume.hcl")
    server.run_job('job "j" {\n group "g" {\n %s }\n }\n' % task("t", "java", None, jar_path=JAR))
    (alloc,) = server.wait_allocs("j")

    def node():
        return server.get(f"/v1/node/{alloc['NodeID']}")

    two.write("/srv/dockerd.py", DOCKERD)
    two.start_unit("slow-dockerd", "/usr/bin/python3", "/srv/dockerd.py")
    wait_until(lambda: path_exists(client, "/run/slow-dockerd.sock"), what="dockerd's socket")
    two.write("/srv/slow", "")
    two.write("/srv/wait", "")
    client.stop()
    client.start()
    wait_until(lambda: not node()["Drivers"]["java"]["Healthy"], 90, "the unhealthy driver")
    assert [(one["ID"], one["ClientStatus"]) for one in server.allocs("j")] == [
        (alloc["ID"], "running")
    ]
    assert node()["Drivers"]["docker"]["Healthy"]
    server.cli("alloc", "restart", alloc["ID"])
    wait_until(lambda: len(events(server, alloc, "Started")) == 2, what="the second start")
