// SPDX-License-Identifier: Apache-2.0
/* The task's file system: its own directory as "/", the host's programs mounted into it read-only,
 * and a /proc, /sys, /dev and /run of its own. Nothing is copied.
 *
 * systemd can do this too, but takes 10 ms of CPU time for what is 1 ms here, and gives a task the
 * host's terminals and shared memory. What needs no mount stays with systemd: user, limits,
 * devices, no_new_privs.
 *
 * The root belongs to the task, which may have left anything in it before a restart: no link in it
 * is followed. All of it is mounted without device files, so the few devices of /dev are all there
 * are. */
#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <sched.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "launcher/launcher.h"
#include "launcher/mounts.h"

#define PLAIN (MS_NOSUID | MS_NODEV)
/* An empty root is mounted here at first: every host has it, and no mount has its source in it. */
#define EMPTY_ROOT "/sys"

static int root = -1;

static void make_run(void)
{
    const int run = mounts_create("tmpfs", "mode=755");
    const int own = mounts_cover(run, root, "/run", ATTR_PLAIN);
    merge_into(own, run);
    close(own);
    close(run);
}

/* The task's own files in a directory of the machine's are seen there, too. */
static void share(int proc, int tree, const struct launch_mount *m, const struct launch_mount *end)
{
    struct stat st;
    const bool shows_owners = *m->kind != *LAUNCH_MOUNT_PUBLIC || !user_ns_hide_owners(proc, tree);
    const int own = mounts_cover(tree, root, m->target, ATTR_PLAIN | MOUNT_ATTR_RDONLY);
    if (fstat(tree, &st) < 0)
        mounts_fail("mounting", m->target);
    if (S_ISDIR(st.st_mode)) {
        tree = hide_secrets(tree, shows_owners, m, end);
        merge_over(own, tree);
    }
    close(tree);
    close(own);
}

/* ---- volumes ---- */

static bool is_volume(const struct launch_mount *m)
{
    return *m->kind == *LAUNCH_MOUNT_VOLUME;
}

/* While the mounts are still those that the host has, since only those can be shared with it. */
static void take_volume(struct launch_mount *m)
{
    m->tree = mounts_clone_volume(m->source);
    owner_map_apply(m->tree, m->kind);
}

/* In the task's own root, also where the machine's directories will be over it: so a volume can be
 * anywhere. What goes wrong here is told when it is mounted. */
static void make_place(const struct launch_mount *m)
{
    struct stat st;
    if (fstat(m->tree, &st) == 0)
        close(mounts_find_target(root, m->target, S_ISDIR(st.st_mode)));
}

static void add_volume(const struct launch_mount *m)
{
    struct mount_attr attr = {.propagation = strchr(m->kind, LAUNCH_VOLUME_SHARE)  ? MS_SHARED
                                             : strchr(m->kind, LAUNCH_VOLUME_HEAR) ? MS_SLAVE
                                                                                   : MS_PRIVATE};
    if (mount_setattr(m->tree, "", AT_EMPTY_PATH | AT_RECURSIVE, &attr, sizeof(attr)) < 0)
        mounts_fail("mounting the volume", m->source);
    mounts_attach(m->tree, root, m->target,
                  ATTR_PLAIN | (strchr(m->kind, LAUNCH_VOLUME_READ) ? MOUNT_ATTR_RDONLY : 0));
}

/* ---- all of them ---- */

static void add_mount(int proc, const struct launch_mount *m, const struct launch_mount *end)
{
    const bool read_only = *m->kind == *LAUNCH_MOUNT_PUBLIC || *m->kind == *LAUNCH_MOUNT_READ ||
                           *m->kind == *LAUNCH_MOUNT_OWN_FILE;
    if (*m->kind == *LAUNCH_MOUNT_HIDE || *m->kind == *LAUNCH_MOUNT_NODE || hide_covers(m, end))
        return;
    if (is_volume(m)) {
        add_volume(m);
        return;
    }
    const int tree = mounts_clone(AT_FDCWD, m->source);
    if (tree < 0 && errno == ENOENT && read_only)
        return;
    if (tree < 0)
        mounts_fail("mounting", m->source);
    owner_map_apply(tree, m->kind);
    if (read_only)
        share(proc, tree, m, end);
    else
        mounts_attach(tree, root, m->target,
                      *m->kind == *LAUNCH_MOUNT_DEVICE ? ATTR_DEVICE : ATTR_PLAIN);
}

static void become_root(void)
{
    if (fchdir(root) < 0 || syscall(SYS_pivot_root, ".", ".") < 0 || umount2(".", MNT_DETACH) < 0 ||
        chdir("/") < 0)
        mounts_fail("entering the task's root", "");
    close(root);
}

static void open_root(const char *directory)
{
    const char *path = *directory ? directory : EMPTY_ROOT;
    if (mount(NULL, "/", NULL, MS_SLAVE | MS_REC, NULL) < 0 ||
        (*directory ? mount(path, path, NULL, MS_BIND | MS_REC, NULL)
                    : mount("tmpfs", path, "tmpfs", 0, "mode=755,size=64k")) < 0 ||
        mount(NULL, path, NULL, MS_BIND | MS_REMOUNT | PLAIN, NULL) < 0)
        mounts_fail("preparing the root", path);
    root = open(path, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (root < 0)
        mounts_fail("opening the root", path);
}

bool sandbox_may_mount(const struct launch_input *in)
{
    return in->h.caps >> CAP_SYS_ADMIN & 1;
}

void sandbox_enter(const struct launch_input *in)
{
    bool own_ipc = in->h.flags & LAUNCH_FLAG_OWN_IPC;
    if (unshare(CLONE_NEWNS | CLONE_NEWCGROUP | (own_ipc ? CLONE_NEWIPC : 0)) < 0)
        mounts_fail("making the task's namespaces", "");
    for (uint32_t i = 0; i < in->h.n_mounts; i++)
        if (is_volume(&in->mounts[i]))
            take_volume(&in->mounts[i]);
        else if (*in->mounts[i].kind == *LAUNCH_MOUNT_HIDE)
            hide_resolve(&in->mounts[i]);
    open_root(in->root);
    for (uint32_t i = 0; i < in->h.n_mounts; i++)
        if (is_volume(&in->mounts[i]))
            make_place(&in->mounts[i]);
    const int proc = kernel_fs_mount(root, in);
    make_run();
    for (uint32_t i = 0; i < in->h.n_mounts; i++)
        add_mount(proc, &in->mounts[i], in->mounts + in->h.n_mounts);
    become_root();
    if (!*in->root && mount(NULL, "/", NULL, MS_BIND | MS_REMOUNT | MS_RDONLY | PLAIN, NULL) < 0)
        mounts_fail("making the root read-only", "");
    /* A task that may mount could remove the masks anyway, and its mounts must still propagate. */
    if (*in->root && !sandbox_may_mount(in))
        user_ns_lock_mounts(proc);
    close(proc);
    host_files_reopen_null();
}

void sandbox_set_caps(uint64_t keep)
{
    struct __user_cap_header_struct h = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct d[2];
    for (int i = 0; i < 2; i++) {
        uint32_t part = (uint32_t)(keep >> (32 * i));
        d[i] = (struct __user_cap_data_struct){part, part, part};
    }
    if (syscall(SYS_capset, &h, d) < 0)
        mounts_fail("dropping capabilities", "");
}

void sandbox_drop_caps(uint64_t keep)
{
    for (unsigned cap = 0; cap < 64; cap++)
        if (!(keep >> cap & 1) && prctl(PR_CAPBSET_READ, cap, 0, 0, 0) == 1 &&
            prctl(PR_CAPBSET_DROP, cap, 0, 0, 0) < 0)
            mounts_fail("dropping capabilities", "");
    sandbox_set_caps(keep);
}
