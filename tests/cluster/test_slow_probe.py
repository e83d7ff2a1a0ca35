# SPDX-License-Identifier: Apache-2.0
"""A client whose driver is slow to answer its version check keeps its tasks."""

import fleet
from cluster import wait_until
from conftest import need_binary
from jobs import JAR, events, task

JAVA = """#!/bin/sh
if [ "$1" = -version ] && [ ! -e /srv/slow ]; then
    echo 'openjdk version "17.0.1"'
    exit
fi
exec sleep 100000
"""


def test_a_client_that_restarts_during_a_slow_version_check_is_not_lost(hosts):
    need_binary()
    one, two = hosts(2)
    two.write("/usr/local/bin/java", JAVA, "0755")
    two.write(JAR, "")
    server, client = fleet.start([one, two])
    server.run_job('job "j" {\n group "g" {\n %s }\n }\n' % task("t", "java", None, jar_path=JAR))
    (alloc,) = server.wait_allocs("j")

    def java():
        return server.get(f"/v1/node/{alloc['NodeID']}")["Drivers"]["java"]

    homes = java()["Attributes"].get("driver.java.homes")
    two.write("/srv/slow", "")
    client.stop()
    client.start()
    wait_until(lambda: not java()["Healthy"], what="the unhealthy driver")
    assert [(one["ID"], one["ClientStatus"]) for one in server.allocs("j")] == [
        (alloc["ID"], "running")
    ]
    assert (java()["Attributes"] or {}).get("driver.java.homes") == homes
    server.cli("alloc", "restart", alloc["ID"])
    wait_until(lambda: len(events(server, alloc, "Started")) == 2, what="the second start")
