// SPDX-License-Identifier: Apache-2.0
/* Judges systemd, cgroups, the clock and the disks. */
#include <errno.h>

#include "doctor/judge.h"

void judge_systemd(struct doctor_report *r, const char *version, bool runs_tasks)
{
    if (version) {
        doctor_add(r, "systemd", DOCTOR_OK, "runs as PID 1 (version %s)", version);
        return;
    }
    doctor_add(r, "systemd", runs_tasks ? DOCTOR_FAILED : DOCTOR_WARNING,
               "PID 1 is not systemd, so this machine cannot run tasks");
    doctor_set_fix(r, "Boot the machine or container with systemd as its init process.");
}

static void advise_kernel_parameters(struct doctor_report *r, const struct cgroup_facts *f,
                                     const char *parameters)
{
    if (f->is_container) {
        doctor_set_fix(r, "This is a container. Enable cgroup v2 on its host, and delegate the "
                          "controllers to it.");
    } else if (!parameters) {
        doctor_set_fix(r, "Remove any cgroup_disable= from the kernel command line, or install a "
                          "kernel with these controllers, and reboot.");
    } else if (f->firmware_cmdline) {
        doctor_set_fix(r, "Append the kernel parameters to the single line of %s, and reboot.",
                       f->firmware_cmdline);
        doctor_add_command(r, "sed", "-i", arena_printf(r->arena, "1s/\\s*$/ %s/", parameters),
                           f->firmware_cmdline);
    } else if (f->has_grubby) {
        doctor_set_fix(r, "Add the kernel parameter, and reboot.");
        doctor_add_command(r, "grubby", "--update-kernel=ALL", "--args", parameters);
    } else {
        doctor_set_fix(
            r, "Add %s to GRUB_CMDLINE_LINUX in /etc/default/grub, run update-grub, and reboot.",
            parameters);
    }
}

void judge_cgroups(struct doctor_report *r, const struct cgroup_facts *f)
{
    static const char *const needed[] = {"cpu", "cpuset", "io", "memory", "pids"};
    const char *missing = NULL, *all = NULL;
    if (!streq(f->version, "2")) {
        doctor_add(r, "cgroups", DOCTOR_FAILED, "/sys/fs/cgroup is not a cgroup v2 hierarchy");
        advise_kernel_parameters(r, f, "systemd.unified_cgroup_hierarchy=1");
        return;
    }
    for (size_t i = 0; i < ARRAY_LEN(needed); i++) {
        all = doctor_join(r->arena, all, needed[i]);
        if (!list_has(f->controllers, needed[i]))
            missing = doctor_join(r->arena, missing, needed[i]);
    }
    if (!missing) {
        doctor_add(r, "cgroups", DOCTOR_OK, "v2 with %s", all);
        return;
    }
    doctor_add(r, "cgroups", DOCTOR_WARNING,
               "tasks run without limits for these missing controllers: %s", missing);
    /* Only the kernel of Raspberry Pi OS knows these parameters. */
    const bool can_enable = f->firmware_cmdline && list_has(missing, "memory");
    advise_kernel_parameters(r, f, can_enable ? "cgroup_enable=memory cgroup_memory=1" : NULL);
}

void judge_clock(struct doctor_report *r, int error, nsec_t max_error)
{
    if (error) {
        doctor_add(r, "clock", DOCTOR_INCOMPLETE, "not checked: adjtimex: %s", strerror(-error));
    } else if (max_error < 16 * NSEC_SEC) { /* timedatectl applies the same rule. */
        doctor_add(r, "clock", DOCTOR_OK, "synchronized");
    } else {
        doctor_add(r, "clock", DOCTOR_WARNING,
                   "not synchronized; certificates and tokens depend on the time");
        doctor_set_fix(r, "Install systemd-timesyncd or chrony, and enable it. A container uses "
                          "its host's clock.");
        doctor_add_command(r, "timedatectl", "set-ntp", "true");
    }
}

/* Rates a resource by the amount that is needed, and warns below ten times that or below 10 %. */
static enum doctor_status rate_capacity(uint64_t available, uint64_t total, uint64_t needed)
{
    if (available < needed)
        return DOCTOR_FAILED;
    return available < 10 * needed || available < total / 10 ? DOCTOR_WARNING : DOCTOR_OK;
}

void judge_disk(struct doctor_report *r, const struct disk_facts *f)
{
    enum { BYTES_NEEDED = 100 << 20, INODES_NEEDED = 1000 };
    char available[24], total[24];
    if (f->error == -EACCES) {
        doctor_add_needs_root(r, "disk", arena_printf(r->arena, "access %s", f->path));
        return;
    }
    if (f->error || f->is_read_only) {
        doctor_add(r, "disk", DOCTOR_FAILED, "%s: %s", f->path,
                   strerror(f->error ? -f->error : EROFS));
        doctor_set_fix(
            r, "The agent needs a writable directory there. `journalctl -k` shows disk errors.");
        return;
    }
    const enum doctor_status space = rate_capacity(f->free_bytes, f->bytes, BYTES_NEEDED);
    const enum doctor_status inodes =
        f->inodes ? rate_capacity(f->free_inodes, f->inodes, INODES_NEEDED) : DOCTOR_OK;
    doctor_add(r, "disk", MAX(space, inodes), "%s has %s of %s%s free", f->path,
               size_text(f->free_bytes, available), size_text(f->bytes, total),
               f->inodes
                   ? arena_printf(r->arena, " and %llu inodes", (unsigned long long)f->free_inodes)
                   : "");
    if (space != DOCTOR_OK || inodes != DOCTOR_OK)
        doctor_set_fix(r,
                       "Free some %s, or enlarge the file system. `nomad system gc` removes "
                       "finished allocations.",
                       inodes > space ? "inodes" : "space");
}
