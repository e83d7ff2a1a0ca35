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
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/capability.h>
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "launcher/launcher.h"
#include "systemd/volume_open.h"

#define PLAIN (MS_NOSUID | MS_NODEV)
#define PLAIN_ATTR (MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV)
#define DATA (PLAIN | MS_NOEXEC)
/* Device files work on a read-only mount, but their owner and mode, the host's, cannot change. */
#define DEVICE_ATTR (MOUNT_ATTR_NOSUID | MOUNT_ATTR_NOEXEC | MOUNT_ATTR_RDONLY)
/* An empty root is mounted here at first: every host has it, and no mount has its source in it. */
#define EMPTY_ROOT "/sys"
/* This file of the task's /dev exists only while the masks are mounted. */
#define EMPTY_FILE "dev/.empty"
#define UNREADABLE "/run/systemd/inaccessible/" /* objects of no type's use, made by systemd */

static int root = -1;

static _Noreturn void cannot(const char *what, const char *which)
{
    fail(LAUNCH_EXIT_SANDBOX, what, which, errno);
}

/* Made where it is missing. */
static int open_entry(int at, const char *name, bool dir)
{
    int flags = O_PATH | O_NOFOLLOW | O_CLOEXEC | (dir ? O_DIRECTORY : 0);
    int fd = openat(at, name, flags);
    if (fd >= 0 || errno != ENOENT)
        return fd;
    if (dir)
        return mkdirat(at, name, 0755) < 0 ? -1 : openat(at, name, flags);
    return openat(at, name, O_CREAT | O_EXCL | O_CLOEXEC, 0644);
}

/* The place of a mount. */
static int find_target(const char *path, bool dir)
{
    char name[NAME_MAX + 1];
    int at = fcntl(root, F_DUPFD_CLOEXEC, 3);
    for (const char *p = path + strspn(path, "/"); at >= 0 && *p;) {
        size_t n = strcspn(p, "/");
        const char *next = p + n + strspn(p + n, "/");
        snprintf(name, sizeof(name), "%.*s", (int)n, p);
        int fd = open_entry(at, name, *next || dir);
        close(at);
        at = fd;
        p = next;
    }
    return at;
}

static int open_target(const char *path, bool dir)
{
    int at = find_target(path, dir);
    if (at < 0)
        cannot("mounting on", path);
    return at;
}

static int write_map(const char *file, const char *text)
{
    int fd = open(file, O_WRONLY | O_CLOEXEC);
    ssize_t n = fd < 0 ? -1 : write(fd, text, strlen(text));
    close(fd);
    return n < 0 ? -1 : 0;
}

/* In a user namespace that knows the task's user and group only; its descriptor appears in our
 * table, its number is the exit status, 0 for none. */
static _Noreturn void open_own_ids(void)
{
    char users[40], groups[40];
    snprintf(users, sizeof(users), "%u %u 1", geteuid(), geteuid());
    snprintf(groups, sizeof(groups), "%u %u 1", getegid(), getegid());
    if (unshare(CLONE_NEWUSER) < 0 || write_map("/proc/self/setgroups", "deny") < 0 ||
        write_map("/proc/self/uid_map", users) < 0 || write_map("/proc/self/gid_map", groups) < 0)
        _exit(0);
    int fd = open("/proc/self/ns/user", O_RDONLY | O_CLOEXEC);
    _exit(fd > 0 && fd < 256 ? fd : 0);
}

/* To the kernel, the files of all others then belong to nobody, over whom no capability has power.
 * Returns false if the file system at the top of the tree cannot map owners. */
static bool hide_owners(int tree)
{
    int status = 0;
    long child = syscall(SYS_clone, CLONE_FILES | SIGCHLD, 0, 0, 0, 0);
    if (child == 0)
        open_own_ids();
    if (child < 0 || waitpid((pid_t)child, &status, 0) < 0 || !WIFEXITED(status) ||
        WEXITSTATUS(status) == 0)
        return false;
    return owner_map_set(tree, WEXITSTATUS(status));
}

/* Takes the tree. Returns what it covers. */
static int attach_over(int tree, const char *target, uint64_t set)
{
    struct stat st;
    struct mount_attr attr = {.attr_set = set};
    const unsigned here = AT_EMPTY_PATH | AT_RECURSIVE;
    if (fstat(tree, &st) < 0 || mount_setattr(tree, "", here, &attr, sizeof(attr)) < 0)
        cannot("mounting", target);
    int at = open_target(target, S_ISDIR(st.st_mode));
    if (move_mount(tree, "", at, "", MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH) < 0)
        cannot("mounting", target);
    close(tree);
    return at;
}

static void attach(int tree, const char *target, uint64_t set)
{
    close(attach_over(tree, target, set));
}

static int tree_of(int at, const char *path)
{
    return open_tree(at, path, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE);
}

static void mount_fs(const char *type, const char *target, unsigned long flags, const char *options)
{
    char path[40];
    int at = open_target(target, true);
    snprintf(path, sizeof(path), "/proc/self/fd/%d", at);
    if (mount(type, path, type, flags, options) < 0)
        cannot("mounting", target);
    close(at);
}

/* Covers a file or directory of the kernel, if it exists, with an empty one. */
static void mask(const char *target)
{
    struct stat st;
    if (fstatat(root, target + 1, &st, AT_SYMLINK_NOFOLLOW) < 0)
        return;
    if (S_ISDIR(st.st_mode))
        mount_fs("tmpfs", target, DATA | MS_RDONLY, "size=4k");
    else
        attach(tree_of(root, EMPTY_FILE), target, PLAIN_ATTR | MOUNT_ATTR_RDONLY);
}

/* `proc` is still read-only, and a bind mount inherits that. */
static void protect_proc_entry(int proc, const char *name)
{
    char target[NAME_MAX + 8];
    struct stat st;
    snprintf(target, sizeof(target), "/proc/%s", name);
    if (fstatat(proc, name, &st, AT_SYMLINK_NOFOLLOW) < 0 || S_ISLNK(st.st_mode))
        return;
    if (!(st.st_mode & S_IROTH) || strcmp(name, "keys") == 0)
        mask(target);
    else if (mount(name, name, NULL, MS_BIND, NULL) < 0)
        cannot("mounting", target);
}

/* Only the directories of processes are the task's. All other entries are the host's, and with its
 * default capabilities a task could write to them, change their modes, or read those that are for
 * root. The kernel lists them before the processes. */
static void make_proc(void)
{
    struct mount_attr writable = {.attr_clr = MOUNT_ATTR_RDONLY};
    mount_fs("proc", "/proc", DATA, NULL);
    int proc = openat(root, "proc", O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    DIR *list = proc < 0 ? NULL : fdopendir(proc);
    if (!list || fchdir(proc) < 0 ||
        mount(NULL, ".", NULL, MS_BIND | MS_REMOUNT | MS_RDONLY | DATA, NULL) < 0)
        cannot("mounting", "/proc");
    for (const struct dirent *e; (e = readdir(list)) && (*e->d_name < '0' || *e->d_name > '9');)
        if (*e->d_name != '.')
            protect_proc_entry(proc, e->d_name);
    if (mount_setattr(proc, "", AT_EMPTY_PATH, &writable, sizeof(writable)) < 0 || chdir("/") < 0)
        cannot("mounting", "/proc");
    closedir(list);
}

static void make_dev(bool own_ipc)
{
    static const char *const nodes[] = {"null", "zero", "full", "random", "urandom", "tty"};
    static const char *const links[][2] = {{"/proc/self/fd", "fd"},
                                           {"/proc/self/fd/0", "stdin"},
                                           {"/proc/self/fd/1", "stdout"},
                                           {"/proc/self/fd/2", "stderr"},
                                           {"pts/ptmx", "ptmx"}};
    char path[40];
    mount_fs("tmpfs", "/dev", DATA, "mode=755,size=64k");
    for (size_t i = 0; i < sizeof(nodes) / sizeof(*nodes); i++) {
        snprintf(path, sizeof(path), "/dev/%s", nodes[i]);
        int tree = tree_of(AT_FDCWD, path);
        if (tree < 0)
            cannot("opening", path);
        attach(tree, path, DEVICE_ATTR);
    }
    int dev = open_target("/dev", true);
    for (size_t i = 0; i < sizeof(links) / sizeof(*links); i++)
        if (symlinkat(links[i][0], dev, links[i][1]) < 0)
            cannot("making /dev/", links[i][1]);
    close(dev);
    mount_fs("devpts", "/dev/pts", MS_NOSUID | MS_NOEXEC,
             "newinstance,ptmxmode=0666,mode=0620,gid=5");
    mount_fs("mqueue", "/dev/mqueue", DATA, NULL);
    if (own_ipc)
        mount_fs("tmpfs", "/dev/shm", PLAIN, "mode=1777");
    else
        attach(tree_of(AT_FDCWD, "/dev/shm"), "/dev/shm", 0);
}

static void make_run(void)
{
    int own = open_target("/run", true);
    mount_fs("tmpfs", "/run", PLAIN, "mode=755");
    int run = open_target("/run", true);
    merge_into(own, run);
    close(own);
    close(run);
}

/* In its own cgroup namespace a program finds its limits where it looks for them first. */
static void make_sys(void)
{
    mount_fs("sysfs", "/sys", DATA | MS_RDONLY, NULL);
    mount_fs("cgroup2", "/sys/fs/cgroup", DATA | MS_RDONLY, NULL);
    mask("/sys/firmware");
    mask("/sys/devices/virtual/powercap");
}

static void hide(const char *target)
{
    struct stat st;
    if (fstatat(root, target + strspn(target, "/"), &st, AT_SYMLINK_NOFOLLOW) < 0 ||
        S_ISLNK(st.st_mode))
        return;
    int tree = tree_of(AT_FDCWD, S_ISDIR(st.st_mode) ? UNREADABLE "dir" : UNREADABLE "reg");
    if (tree < 0)
        cannot("hiding", target);
    attach(tree, target, MOUNT_ATTR_RDONLY);
}

/* The task's own files in a directory of the machine's are seen there, too. */
static void share(int tree, const char *target, uint64_t set)
{
    struct stat st;
    int own = attach_over(tree, target, set);
    if (fstat(own, &st) == 0 && S_ISDIR(st.st_mode)) {
        int dir = open_target(target, true);
        merge_over(own, dir);
        close(dir);
    }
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
    int fd = volume_open(m->source);
    m->tree =
        fd < 0
            ? fd
            : open_tree(fd, "", OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_EMPTY_PATH | AT_RECURSIVE);
    if (m->tree < 0) {
        errno = fd < 0 ? -fd : errno;
        cannot("mounting the volume", m->source);
    }
    close(fd);
    owner_map_apply(m->tree, m->kind);
}

/* In the task's own root, also where the machine's directories will be over it: so a volume can be
 * anywhere. What goes wrong here is told when it is mounted. */
static void make_place(const struct launch_mount *m)
{
    struct stat st;
    if (fstat(m->tree, &st) == 0)
        close(find_target(m->target, S_ISDIR(st.st_mode)));
}

static void add_volume(const struct launch_mount *m)
{
    struct mount_attr attr = {.propagation = strchr(m->kind, LAUNCH_VOLUME_SHARE)  ? MS_SHARED
                                             : strchr(m->kind, LAUNCH_VOLUME_HEAR) ? MS_SLAVE
                                                                                   : MS_PRIVATE};
    if (mount_setattr(m->tree, "", AT_EMPTY_PATH | AT_RECURSIVE, &attr, sizeof(attr)) < 0)
        cannot("mounting the volume", m->source);
    attach(m->tree, m->target,
           PLAIN_ATTR | (strchr(m->kind, LAUNCH_VOLUME_READ) ? MOUNT_ATTR_RDONLY : 0));
}

/* ---- all of them ---- */

static void add_mount(const struct launch_mount *m)
{
    if (is_volume(m)) {
        add_volume(m);
        return;
    }
    bool public = *m->kind == *LAUNCH_MOUNT_PUBLIC;
    bool device = *m->kind == *LAUNCH_MOUNT_DEVICE;
    bool read_only = public || *m->kind == *LAUNCH_MOUNT_READ;
    if (*m->kind == *LAUNCH_MOUNT_HIDE) {
        hide(m->target);
        return;
    }
    int tree = tree_of(AT_FDCWD, m->source);
    const bool is_exposed = tree >= 0 && public && !hide_owners(tree);
    if (tree >= 0)
        owner_map_apply(tree, m->kind);
    if (tree >= 0)
        (read_only ? share : attach)(tree, m->target,
                                     device ? DEVICE_ATTR
                                            : PLAIN_ATTR | (read_only ? MOUNT_ATTR_RDONLY : 0));
    else if (errno != ENOENT || !read_only)
        cannot("mounting", m->source);
    if (is_exposed) {
        /* The kernel removes the mask of hide() when the host replaces the file below it. */
        int dir = open_target(m->target, true);
        merge_without(dir, "shadow");
        close(dir);
    }
}

static void become_root(void)
{
    if (fchdir(root) < 0 || syscall(SYS_pivot_root, ".", ".") < 0 || umount2(".", MNT_DETACH) < 0 ||
        chdir("/") < 0)
        cannot("entering the task's root", "");
    close(root);
}

static void open_root(const char *directory)
{
    const char *path = *directory ? directory : EMPTY_ROOT;
    if (mount(NULL, "/", NULL, MS_SLAVE | MS_REC, NULL) < 0 ||
        (*directory ? mount(path, path, NULL, MS_BIND | MS_REC, NULL)
                    : mount("tmpfs", path, "tmpfs", 0, "mode=755,size=64k")) < 0 ||
        mount(NULL, path, NULL, MS_BIND | MS_REMOUNT | PLAIN, NULL) < 0)
        cannot("preparing the root", path);
    root = open(path, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (root < 0)
        cannot("opening the root", path);
}

void sandbox_enter(const struct launch_input *in)
{
    bool own_ipc = in->h.flags & LAUNCH_FLAG_OWN_IPC;
    if (unshare(CLONE_NEWNS | CLONE_NEWCGROUP | (own_ipc ? CLONE_NEWIPC : 0)) < 0)
        cannot("making the task's namespaces", "");
    for (uint32_t i = 0; i < in->h.n_mounts; i++)
        if (is_volume(&in->mounts[i]))
            take_volume(&in->mounts[i]);
    open_root(in->root);
    for (uint32_t i = 0; i < in->h.n_mounts; i++)
        if (is_volume(&in->mounts[i]))
            make_place(&in->mounts[i]);
    make_dev(own_ipc);
    if (mknodat(root, EMPTY_FILE, S_IFREG | 0444, 0) < 0)
        cannot("making /", EMPTY_FILE);
    make_proc();
    make_sys();
    if (unlinkat(root, EMPTY_FILE, 0) < 0)
        cannot("removing /", EMPTY_FILE);
    make_run();
    for (uint32_t i = 0; i < in->h.n_mounts; i++)
        add_mount(&in->mounts[i]);
    become_root();
    if (!*in->root && mount(NULL, "/", NULL, MS_BIND | MS_REMOUNT | MS_RDONLY | PLAIN, NULL) < 0)
        cannot("making the root read-only", "");
    host_files_reopen_null();
}

void sandbox_drop_caps(uint64_t keep)
{
    struct __user_cap_header_struct h = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct d[2];
    for (int i = 0; i < 2; i++) {
        uint32_t part = (uint32_t)(keep >> (32 * i));
        d[i] = (struct __user_cap_data_struct){part, part, part};
    }
    for (unsigned cap = 0; cap < 64; cap++)
        if (!(keep >> cap & 1) && prctl(PR_CAPBSET_READ, cap, 0, 0, 0) == 1 &&
            prctl(PR_CAPBSET_DROP, cap, 0, 0, 0) < 0)
            cannot("dropping capabilities", "");
    if (syscall(SYS_capset, &h, d) < 0)
        cannot("dropping capabilities", "");
}
