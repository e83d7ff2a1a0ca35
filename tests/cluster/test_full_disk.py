# SPDX-License-Identifier: Apache-2.0
"""Tests a client whose data directory has no space left."""

import fleet
from cluster import wait_until
from test_drain import VOLUME, node_of

pool = fleet.pool_fixture()
DATA_DIR = "/var/lib/nomad"


def test_a_volume_that_has_filled_the_disk_can_be_deleted(pool):
    server, client = pool.fleet(2)
    client.stop()
    client.host.run("mount", "-t", "tmpfs", "-o", "size=20m", "none", "/mnt")
    client.host.run("sh", "-ec", f"cp -a {DATA_DIR}/. /mnt; mount --bind /mnt {DATA_DIR}")
    client.start()
    stats = f"/v1/client/stats?node_id={node_of(server, client)['ID']}"
    wait_until(lambda: server.cli("operator", "api", stats, check=False).stdout.startswith("{"))
    server.host.write("/tmp/db.hcl", VOLUME % node_of(server, client)["ID"])
    server.cli("volume", "create", "/tmp/db.hcl")
    (volume,) = server.get("/v1/volumes?type=host")
    path = f"{DATA_DIR}/host_volumes/{volume['ID']}"
    assert client.host.run("cp", "/dev/zero", f"{path}/filler", check=False).returncode != 0
    server.cli("volume", "delete", "-type", "host", volume["ID"])
    wait_until(lambda: client.host.run("test", "-e", path, check=False).returncode != 0)
