# SPDX-License-Identifier: Apache-2.0
"""Volumes whose size a real file system enforces, and snapshots of them."""

import ast
import itertools
import json
import re

import alike
import pytest
import thin
from test_agent import NOMAD, start_agent, until
from vm import DISKS, ROOT

HERE = "/mnt/volumes"
CALL = "/tmp/agents_call.py"
MB = 1 << 20
EXT4, XFS, BTRFS, LVM = DISKS
KINDS = {
    EXT4: ("quota", f"mount -o prjquota {EXT4} {HERE}"),
    XFS: ("quota", f"mount -o prjquota {XFS} {HERE}"),
    BTRFS: ("btrfs", f"mount {BTRFS} {HERE}"),
    LVM: ("lvm", thin.PREPARE),
}
# Appends the given number of MB as the volume's user, and prints how many were written.
FILL = (
    "setpriv --reuid=nobody --clear-groups "
    "dd if=/dev/zero bs=1M count={0} oflag=append conv=notrunc of={1}"
)
IDS = (f"00000000-0000-4000-8000-{number:012d}" for number in itertools.count(1))


class Volumes:
    def __init__(self, vm, plugin):
        self.vm = vm
        self.plugin = plugin
        self.id = next(IDS)
        self.path = f"{HERE}/{self.id}"

    def call(self, verb, mb=0, **more):
        spec = {
            "ID": self.id,
            "Name": "data",
            "PluginID": self.plugin,
            "Parameters": {"uid": "65534"},
        }
        spec |= {"RequestedCapacityMaxBytes": mb * MB} | more
        argv = ["python3", CALL, f"ClientHostVolume.{verb}", repr(spec)]
        out, code = self.vm.run(*argv, check=False)
        if code:
            raise RuntimeError(out)
        return ast.literal_eval(out)

    def fill(self, mb, name="file"):
        """Appends to a file in the volume, and returns whether the data fit."""
        out, code = self.vm.sh(FILL.format(mb, f"{self.path}/{name}"), check=False)
        self.vm.run("sync", "-f", self.path)
        assert code == 0 or "Disk quota exceeded" in out or "No space left" in out, out
        return code == 0


def extended(*disks):
    return [pytest.param(disk, marks=pytest.mark.extended) for disk in disks]


@pytest.fixture(
    scope="module",
    params=[EXT4, *extended(XFS), BTRFS, *extended(LVM)],
    ids=["ext4", "xfs", "btrfs", "lvm"],
)
def plugin(request, vm):
    """An agent whose volumes are on that disk."""
    name, prepare = KINDS[request.param]
    with open(f"{ROOT}/tests/support/agents_call.py", encoding="utf-8") as file:
        vm.sh(f"cat >{CALL} <<'END'\n{file.read()}\nEND")
    vm.sh(f"mkdir -p {HERE}; {prepare}")
    options = [f"-config={thin.CONFIG}"] if name == "lvm" else []
    start_agent(vm, "-dev", f"-host-volumes-dir={HERE}", *options)
    yield name
    vm.sh("systemctl stop nomad-agent nomad.slice", check=False)
    vm.sh(f"! mountpoint -q {HERE} || umount {HERE}")
    assert name != "lvm" or thin.volumes(vm) == []


@pytest.fixture
def volume(vm, plugin):
    return Volumes(vm, plugin)


def test_a_volume_takes_no_more_than_its_size(volume):
    """The volume can grow in place, and reports its usage."""
    assert volume.call("Create", 20)["CapacityBytes"] == 20 * MB
    assert volume.fill(12) and not volume.fill(12)
    assert 12 * MB <= volume.call("Usage")["UsedBytes"] <= 20 * MB
    with pytest.raises(RuntimeError, match="more than its new size"):
        volume.call("Create", 5)
    volume.call("Create", 40)
    assert volume.fill(12) and not volume.fill(20)
    volume.call("Delete")
    volume.vm.sh(f"while ls -A {HERE} | grep -vxF -e lost+found -e .snapshots; do sleep 0.1; done")


def test_a_volume_is_restored_from_its_snapshot(volume):
    volume.call("Create", 50)
    volume.fill(20, "early")
    if volume.plugin == "quota" and volume.vm.run("stat", "-fc", "%T", HERE) == "ext2/ext3\n":
        with pytest.raises(RuntimeError, match="not supported: snapshots on the file system"):
            volume.call("Snapshot", Snapshot="monday")
        volume.call("Delete")
        return
    volume.call("SnapshotDelete", Snapshot="monday")  # The servers always send this first.
    volume.call("Snapshot", Snapshot="monday")
    assert volume.vm.run("ls", f"{HERE}/.snapshots/{volume.id}/monday") == "early\n"
    volume.call("Usage", CreateMarker=7)
    assert volume.call("Usage", Vouches=True)["SnapshotNames"] == ["monday"]
    assert volume.vm.run("find", volume.path, "-name", ".nomad-move-*") == ""
    volume.vm.run("rm", f"{volume.path}/early")
    assert volume.fill(20, "late")
    volume.call("Restore", Snapshot="monday")
    assert volume.vm.run("ls", volume.path) == "early\n"
    assert volume.fill(20, "later") and not volume.fill(20, "later")
    volume.call("SnapshotDelete", Snapshot="monday")
    with pytest.raises(RuntimeError, match="monday"):
        volume.call("Restore", Snapshot="monday")
    volume.call("Delete")


@pytest.mark.parametrize("plugin", [LVM], indirect=True, ids=["lvm"])
def test_a_thin_volume_is_as_restricted_as_its_directory(vm, volume):
    vm.sh(f"mount --bind -o nosuid,nodev {HERE} {HERE}")
    volume.call("Create", 20)
    options = vm.run("findmnt", "-no", "OPTIONS", volume.path)
    volume.call("Delete")
    vm.run("umount", HERE)
    assert "nosuid,nodev" in options


@pytest.mark.parametrize("plugin", [EXT4], indirect=True, ids=["ext4"])
def test_a_volume_does_not_share_the_project_of_its_directory(vm, volume):
    vm.run("chattr", "+P", "-p", "42", HERE)
    with pytest.raises(RuntimeError, match="passes its project 42 on"):
        volume.call("Create", 20)
    vm.run("chattr", "-P", HERE)
    volume.call("Create", 20)
    assert volume.fill(12) and not volume.fill(12)
    volume.call("Delete")


@pytest.mark.parametrize("plugin", [EXT4], indirect=True, ids=["ext4"])
def test_a_volume_that_claims_anothers_project_does_not_change_its_size(vm, plugin, volume):
    """A container can set the project of its volume's directory."""
    other = Volumes(vm, plugin)
    other.id = "12345678" + other.id[8:]
    other.path = f"{HERE}/{other.id}"
    other.call("Create", 20, Name="other")
    project = vm.run("lsattr", "-dp", other.path).split()[0]
    volume.call("Create", 1)
    vm.run("chattr", "-p", project, volume.path)
    volume.call("Create", 2)
    has_room = other.fill(12)
    vm.run("chattr", "-p", project, volume.path)
    volume.call("Delete")
    is_limited = not other.fill(12)
    other.call("Delete")
    assert has_room and is_limited


@pytest.mark.parametrize("plugin", [EXT4, BTRFS], indirect=True, ids=["ext4", "btrfs"])
@pytest.mark.extended
def test_a_node_reports_whether_it_shares_a_volumes_directory(volume):
    """Otherwise a drain would delete the only copy."""
    volume.call("Create", 20)
    marked, found = volume.call("Usage", CreateMarker=7), volume.call("Usage", RemoveMarker=7)
    volume.call("Delete")
    assert marked["MarkerDone"] and found["MarkerDone"] and found["Inode"] and found["BirthTime"]


@pytest.mark.parametrize("plugin", [LVM], indirect=True, ids=["lvm"])
@pytest.mark.extended
def test_a_thin_volume_is_not_far_larger_than_its_pool(volume):
    """Formatting alone would take the node's memory and fill the pool."""
    with pytest.raises(RuntimeError, match="10 times the size of its thin pool"):
        volume.call("Create", 8000)
    volume.call("Create", 20)
    with pytest.raises(RuntimeError, match="10 times the size of its thin pool"):
        volume.call("Create", 8000)
    volume.call("Delete")


@pytest.mark.parametrize("plugin", [LVM], indirect=True, ids=["lvm"])
def test_the_files_of_a_thin_volume_do_not_decide_its_type(vm, volume):
    volume.call("Create", 20)
    raid = "struct.pack('<9I', 0xA92B4EFC, 0, 90, 0, 0, 1, 1, 1, 1024).ljust(1024, bytes(1))"
    script = f"import struct; open('{volume.path}/f', 'wb').write({raid} * 30000)"
    vm.run("python3", "-c", script, check=False)
    vm.run("sync")
    assert "linux_raid_member" in vm.run("blkid", "-p", f"/dev/disks/nomad-{volume.id}")
    volume.call("Snapshot", Snapshot="odd")
    volume.call("Delete")


@pytest.mark.parametrize("plugin", [LVM], indirect=True, ids=["lvm"])
@pytest.mark.extended
def test_a_thin_volume_may_have_xfs(vm, volume):
    volume.call("Create", 320, Parameters={"fs": "xfs"})
    volume.call("Snapshot", Snapshot="beside")
    kinds = vm.run("stat", "-fc", "%T", volume.path, f"{HERE}/.snapshots/{volume.id}/beside")
    volume.call("Delete")
    assert kinds == "xfs\nxfs\n"


@pytest.mark.parametrize("plugin", [LVM], indirect=True, ids=["lvm"])
def test_a_parameter_cannot_forge_the_response_of_a_plugin(volume):
    with pytest.raises(RuntimeError, match="fs"):
        volume.call("Create", 20, Parameters={"fs": "x\nOK 1\n"})


@pytest.mark.parametrize("plugin", [XFS, BTRFS], indirect=True, ids=["xfs", "btrfs"])
@pytest.mark.extended
def test_a_copied_snapshot_has_every_kind_of_file(vm, plugin):
    volume = Volumes(vm, plugin if plugin == "quota" else "mkdir")
    volume.call("Create", 20)
    vm.sh(
        f"cd {volume.path}; mkdir d; touch db; chattr +C db || true; echo rows >db; ln db d/again;"
        "mkfifo d/pipe; ln d/pipe pipe; ln -s /etc d/link; chown -hR 12:34 d; chmod 4750 db"
    )
    listing = f"cd {volume.path}; cat db; find -printf '%P %y %m %U %G %n %T@ %l\\n' | sort"
    before = vm.sh(listing)
    volume.call("Snapshot", Snapshot="all")
    vm.sh(f"rm -r {volume.path}/*")
    volume.call("Restore", Snapshot="all")
    after = vm.sh(listing)
    volume.call("Delete")
    assert after == before


# A fake source node that serves the volume's current data and its snapshot "monday".
SOURCE = """
import socket
server = socket.create_server(("127.0.0.1", 7070))
while True:
    connection, _ = server.accept()
    early = "snapshot=monday" in connection.recv(4096).decode()
    with open("/tmp/early.tar" if early else "/tmp/late.tar", "rb") as file:
        connection.sendall(b"HTTP/1.0 200 OK\\r\\n\\r\\n" + file.read())
    connection.close()
"""
MAKE = """
mkdir -p /tmp/there; cd /tmp/there
head -c 40000000 /dev/urandom >big; echo early >day; tar -cf /tmp/early.tar .
printf late | dd of=big bs=1 seek=9000000 conv=notrunc; rm day; tar -cf /tmp/late.tar .
"""


def transfer(volume, archive, **source):
    """The archive of tar lacks the digest that an agent appends, and the refusal names it."""
    with pytest.raises(RuntimeError, match="the archive has none") as refusal:
        volume.call("Fill", **source)
    digest = re.search("[0-9a-f]{64}", str(refusal.value))[0]
    volume.vm.sh(f"printf {digest} >>{archive}")
    volume.call("Fill", **source)


@pytest.mark.parametrize("plugin", [XFS, BTRFS], indirect=True, ids=["xfs", "btrfs"])
@pytest.mark.extended
def test_a_volume_comes_from_another_node_with_its_snapshots(vm, volume):
    """The snapshots share unchanged data, as they did on the source node."""
    vm.sh(f"{MAKE}\ncat >/tmp/source.py <<'END'\n{SOURCE}\nEND")
    vm.sh("systemd-run --unit=source python3 /tmp/source.py")
    there = {"FromAddress": "127.0.0.1:7070", "FromToken": "x", "FromNodeID": volume.id}
    used = f"sync -f {HERE}; df --output=used -BM {HERE} | tail -1"
    before = int(vm.sh(used).strip("M \n"))
    volume.call("Create")
    transfer(volume, "/tmp/early.tar", Snapshot="monday", **there)
    volume.call("Snapshot", Snapshot="monday")
    transfer(volume, "/tmp/late.tar", **there)
    assert int(vm.sh(used).strip("M \n")) - before < 60
    assert vm.run("ls", volume.path) == "big\n"
    vm.run("cmp", f"{volume.path}/big", "/tmp/there/big")
    volume.call("Restore", Snapshot="monday")
    assert vm.run("cat", f"{volume.path}/day") == "early\n"
    volume.call("Delete")
    vm.sh("systemctl stop source; rm -r /tmp/there /tmp/*.tar")


# It creates a subvolume with a file and makes it read-only, as a container can.
NEST = """
import fcntl, os, struct, sys
os.chdir(sys.argv[1])
fcntl.ioctl(os.open(".", os.O_RDONLY), 0x5000940E, bytearray(struct.pack("8x4088s", b"sub")))
os.mkdir("sub/deep")
open("sub/deep/file", "w").close()
fcntl.ioctl(os.open("sub", os.O_RDONLY), 0x4008941A, struct.pack("Q", 2))
"""


@pytest.mark.parametrize("plugin", [BTRFS], indirect=True, ids=["btrfs"])
def test_a_nested_subvolume_is_neither_lost_nor_left_behind(vm, volume):
    volume.call("Create")
    volume.call("Snapshot", Snapshot="monday")
    vm.run("python3", "-c", NEST, volume.path)
    for verb, name in ("Snapshot", "tuesday"), ("Restore", "monday"):
        with pytest.raises(RuntimeError, match="contains subvolumes"):
            volume.call(verb, Snapshot=name)
    assert vm.run("ls", f"{volume.path}/sub/deep") == "file\n"
    volume.call("Delete")
    vm.sh(f"while ls -A {HERE} | grep -vxF .snapshots; do sleep 0.1; done")


SPEC = """
type         = "host"
name         = "held"
plugin_id    = "quota"
capacity_min = "20MiB"
capability {
  access_mode     = "single-node-writer"
  attachment_mode = "file-system"
}
parameters {
  uid = "65534"
}
"""
# This script reads the directory's attributes and then tries to change its project ID.
LEAVE = """
import fcntl, os
attributes = bytearray(28)
volume = os.open("/data", os.O_RDONLY)
fcntl.ioctl(volume, 0x801C581F, attributes)
assert any(attributes[12:16])
attributes[12:16] = bytes(4)
try:
    fcntl.ioctl(volume, 0x401C5820, bytes(attributes))
except PermissionError:
    print("held")
"""
JOB = f"""
job "leave" {{
  type = "batch"
  group "g" {{
    volume "v" {{
      type   = "host"
      source = "held"
    }}
    task "t" {{
      driver = "exec"
      user   = "nobody"
      config {{
        command = "/usr/bin/python3"
        args    = ["-c", {json.dumps(LEAVE)}]
      }}
      volume_mount {{
        volume      = "v"
        destination = "/data"
      }}
      resources {{
        cpu    = 20
        memory = 40
      }}
    }}
  }}
}}
"""


@pytest.mark.parametrize("plugin", [EXT4], indirect=True, ids=["ext4"])
def test_a_task_cannot_exempt_files_from_the_quota(vm, plugin):
    """This holds even though the task owns the files."""
    vm.sh(f"cat >/tmp/held.hcl <<'END'\n{SPEC}\nEND\ncat >/tmp/leave.hcl <<'END'\n{JOB}\nEND")
    vm.run(NOMAD, "volume", "create", "/tmp/held.hcl")
    until(vm, "volumes?type=host", 'all(.State == "ready")')
    vm.run(NOMAD, "job", "run", "-detach", "/tmp/leave.hcl")
    until(vm, "job/leave/allocations", 'any(.ClientStatus == "complete")')
    assert vm.run(NOMAD, "alloc", "logs", "-job", "leave") == "held\n"


@pytest.mark.parametrize("plugin", [EXT4], indirect=True, ids=["ext4"])
def test_a_task_without_the_volume_cannot_change_projects_either(vm, plugin):
    """Another task could pass it a descriptor."""
    call = "import fcntl; fcntl.ioctl(0, 0x401C5820, bytes(28))"
    config = {"command": "/usr/bin/python3", "args": ["-c", call]}
    text = alike.job_text("beside", {"exec": config}, kind="batch")
    vm.sh(f"{NOMAD} job run -detach - <<'END'\n{text}\nEND")
    until(vm, "job/beside/allocations", 'any(.ClientStatus == "failed")')
    assert "PermissionError" in vm.run(NOMAD, "alloc", "logs", "-stderr", "-job", "beside")
