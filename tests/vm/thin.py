# SPDX-License-Identifier: Apache-2.0
"""Manages an LVM thin pool for volumes in the VM."""

from vm import DISKS

DISK = list(DISKS)[-1]
CONFIG = "/etc/nomad-thin.hcl"
PREPARE = f"""
lvs disks/pool 2>/dev/null || {{
    vgcreate --quiet disks {DISK}
    lvcreate --yes --quiet --type thin-pool --extents 100%FREE --name pool disks
}}
echo 'client {{ host_volume_thin_pool = "disks/pool" }}' >{CONFIG}
"""

SPEC = """
type         = "host"
name         = "%s"
plugin_id    = "lvm"
capacity_min = "20MiB"
capability {
  access_mode     = "single-node-writer"
  attachment_mode = "file-system"
}
"""


def volumes(vm):
    names = vm.run("lvs", "--noheadings", "--options", "lv_name").split()
    return [name for name in names if name != "pool"]


def remove_volumes(vm):
    """Removes what a failed test has left in the pool, so that later tests find it empty."""
    for name in volumes(vm):
        vm.sh(f"umount --all-targets --quiet /dev/disks/{name}; lvremove --yes disks/{name}")
