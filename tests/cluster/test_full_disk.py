# SPDX-License-Identifier: Apache-2.0
"""Tests a client whose data directory has no space left."""

import fleet
import pytest
from cluster import wait_until
from jobs import job
from test_drain import ASKS, MOUNTS, QUICK, VOLUME, drain, node_of

pool = fleet.pool_fixture()
DATA_DIR = "/var/lib/nomad"


def shrink_disk(server, client):
    """Moves the client's data directory to a file system of 20 MiB."""
    client.stop()
    client.host.run("mount", "-t", "tmpfs", "-o", "size=20m", "none", "/mnt")
    client.host.run("sh", "-ec", f"cp -a {DATA_DIR}/. /mnt; mount --bind /mnt {DATA_DIR}")
    client.start()
    stats = f"/v1/client/stats?node_id={node_of(server, client)['ID']}"
    wait_until(lambda: server.cli("operator", "api", stats, check=False).stdout.startswith("{"))


def test_a_volume_that_has_filled_the_disk_can_be_deleted(pool):
    server, client = pool.fleet(2)
    shrink_disk(server, client)
    server.host.write("/tmp/db.hcl", VOLUME % node_of(server, client)["ID"])
    server.cli("volume", "create", "/tmp/db.hcl")
    (volume,) = server.get("/v1/volumes?type=host")
    path = f"{DATA_DIR}/host_volumes/{volume['ID']}"
    assert client.host.run("cp", "/dev/zero", f"{path}/filler", check=False).returncode != 0
    server.cli("volume", "delete", "-type", "host", volume["ID"])
    wait_until(lambda: client.host.run("test", "-e", path, check=False).returncode != 0)


@pytest.mark.extended
def test_a_drain_keeps_a_service_until_its_volume_fits_on_the_target(pool):
    server, source, target = fleet.start(pool.fresh_hosts(3))
    shrink_disk(server, target)
    node = node_of(server, source)["ID"]
    server.host.write("/tmp/db.hcl", VOLUME % node)
    server.cli("volume", "create", "/tmp/db.hcl")
    group = QUICK + ASKS + "ephemeral_disk { size = 10 }"
    logs = "logs {\n max_files = 1\n max_file_size = 1\n}\n"
    server.run_job(job("db", in_group=group, in_task=logs + MOUNTS))
    (first,) = server.wait_allocs("db")
    (volume,) = server.get("/v1/volumes?type=host")
    path = f"{DATA_DIR}/host_volumes/{volume['ID']}"
    script = f"cd {path}; head -c 32M /dev/urandom > big; ln big link; truncate -s 100M sparse"
    source.host.run("sh", "-ec", script)
    source.kill()
    source.start()

    def attribute(name):
        return server.get(f"/v1/node/{node}")["Attributes"].get(name)

    wait_until(lambda: attribute(f"unique.volume_size.{volume['ID']}") == str(32 << 20))
    why = "not enough disk space: it holds at least 32 MiB"
    wait_until(lambda: why in drain(server, source, "-dry-run", check=False).stdout)
    drain(server, source, "-detach")
    wait_until(lambda: attribute("unique.volumes_measured_for_drain"), what="a new measurement")
    wait_until(lambda: why in str(server.get("/v1/job/db/moves")), what="the blocked move")
    assert [(a["ID"], a["DesiredStatus"]) for a in server.allocs("db")] == [(first["ID"], "run")]
    source.host.run("truncate", "-s", "2M", f"{path}/big")
    assert "Drain complete" in server.cli("node", "drain", "-monitor", node).stdout
    assert server.wait_allocs("db")[0]["NodeName"] == "h3"
