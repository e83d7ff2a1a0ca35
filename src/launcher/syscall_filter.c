// SPDX-License-Identifier: Apache-2.0
/* A seccomp filter for the system calls that let a task escape its limits without any capability.
 * It covers every system call table of the machine, including those of 32-bit programs. */
#include <errno.h>
#include <linux/audit.h>
#include <linux/btrfs.h>
#include <linux/filter.h>
#include <linux/fs.h>
#include <linux/sched.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/macros.h"
#include "launcher/launcher.h"

#define X32 0x40000000U
#ifdef __aarch64__
#define COMPAT_ARCH AUDIT_ARCH_ARM
#define COMPAT_UNSHARE 337
#else
#define COMPAT_ARCH AUDIT_ARCH_I386
#define COMPAT_UNSHARE 310
#endif

struct call {
    uint32_t native, x32, compat; /* Its number in each table. */
    uint32_t argument;            /* The index of the argument that a rule tests. */
    uint16_t test;
    uint16_t error;
};

static const struct call ioctl_call = {SYS_ioctl, X32 + 514, 54, 1, BPF_JEQ, EPERM};
static const struct call clone_call = {SYS_clone, X32 + 56, 120, 0, BPF_JSET, EPERM};
static const struct call unshare_call = {SYS_unshare, X32 + 272, COMPAT_UNSHARE,
                                         0,           BPF_JSET,  EPERM};
/* A filter cannot read the structures that these two take. After ENOSYS, programs fall back to the
 * calls above. With the value 0, their test matches every argument. */
static const struct call clone3_call = {435, X32 + 435, 435, 0, BPF_JGE, ENOSYS};
static const struct call file_setattr_call = {469, X32 + 469, 469, 0, BPF_JGE, ENOSYS};

static const struct rule {
    const struct call *call;
    uint32_t value;
    enum syscall_filter_set set;
} rules[] = {
    /* The owner of a cgroup namespace can mount its cgroup writable and change its limits. */
    {&clone_call, CLONE_NEWCGROUP, FILTER_SANDBOX},
    {&unshare_call, CLONE_NEWCGROUP, FILTER_SANDBOX},
    {&clone3_call, 0, FILTER_SANDBOX},
    /* A subvolume is outside the quota and the snapshots of the one that contains it. */
    {&ioctl_call, BTRFS_IOC_SUBVOL_CREATE, FILTER_SANDBOX},
    {&ioctl_call, BTRFS_IOC_SUBVOL_CREATE_V2, FILTER_SANDBOX},
    {&ioctl_call, BTRFS_IOC_SNAP_CREATE, FILTER_SANDBOX},
    {&ioctl_call, BTRFS_IOC_SNAP_CREATE_V2, FILTER_SANDBOX},
    /* The owner of a file may move it to a project of ext4 or XFS that has no quota. The call of
     * `chattr` can also clear the flag by which new files inherit the project. */
    {&ioctl_call, FS_IOC_FSSETXATTR, FILTER_PROJECTS},
    {&ioctl_call, FS_IOC_SETFLAGS, FILTER_PROJECTS},
    {&ioctl_call, FS_IOC32_SETFLAGS, FILTER_PROJECTS},
    {&file_setattr_call, 0, FILTER_PROJECTS},
};

enum { INSTRUCTIONS_PER_RULE = 10 };

#define LOAD(FIELD, OFFSET)                                                                        \
    BPF_STMT(BPF_LD | BPF_W | BPF_ABS, (uint32_t)offsetof(struct seccomp_data, FIELD) + (OFFSET))
#define SKIP(TEST, VALUE, IF_TRUE, IF_FALSE)                                                       \
    BPF_JUMP(BPF_JMP | BPF_K | (TEST), (VALUE), (IF_TRUE), (IF_FALSE))

static void add_rule(struct sock_fprog *program, const struct rule *r)
{
    const struct sock_filter code[INSTRUCTIONS_PER_RULE] = {
        LOAD(arch, 0),
        SKIP(BPF_JEQ, COMPAT_ARCH, 0, 2),
        LOAD(nr, 0),
        SKIP(BPF_JEQ, r->call->compat, 3, 6),
        LOAD(nr, 0),
        SKIP(BPF_JEQ, r->call->native, 1, 0),
        SKIP(BPF_JEQ, r->call->x32, 0, 3),
        LOAD(args, 8 * r->call->argument), /* On little-endian machines this is its lower half. */
        SKIP(r->call->test, r->value, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | r->call->error),
    };
    memcpy(program->filter + program->len, code, sizeof(code));
    program->len += INSTRUCTIONS_PER_RULE;
}

/* Without the flag, older kernels turn off some speculation for the task, which slows it down. */
static bool install_filter(const struct sock_fprog *program)
{
    return syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW, program) ==
           0;
}

void syscall_filter_install(unsigned sets)
{
    struct sock_filter code[ARRAY_LEN(rules) * INSTRUCTIONS_PER_RULE + 1];
    struct sock_fprog program = {.filter = code};
    for (size_t i = 0; i < ARRAY_LEN(rules); i++)
        if (rules[i].set & sets)
            add_rule(&program, &rules[i]);
    code[program.len++] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW);
    if (!sets || install_filter(&program))
        return;
    /* A process without CAP_SYS_ADMIN has to give up set-id programs first. */
    if (errno != EACCES || prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0 || !install_filter(&program))
        fail(LAUNCH_EXIT_SANDBOX, "installing the filter of system calls", "", errno);
}
