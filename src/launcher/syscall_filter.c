// SPDX-License-Identifier: Apache-2.0
/* A seccomp filter for the system calls that let a task escape its limits without any capability.
 * It covers every system call table of the machine, including those of 32-bit programs. */
#include <errno.h>
#include <linux/btrfs.h>
#include <linux/filter.h>
#include <linux/fs.h>
#include <linux/sched.h>
#include <linux/seccomp.h>
#include <seccomp.h>
#include <stddef.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/macros.h"
#include "launcher/launcher.h"

/* A rule refuses a call if the masked argument equals the value. */
#define WITH_FLAG(call, flag)                                                                      \
    SCMP_SYS(call), EPERM,                                                                         \
    {                                                                                              \
        0, SCMP_CMP_MASKED_EQ, flag, flag                                                          \
    }
/* The kernel ignores the upper half of the request. */
#define IOCTL(request)                                                                             \
    SCMP_SYS(ioctl), EPERM,                                                                        \
    {                                                                                              \
        1, SCMP_CMP_MASKED_EQ, UINT32_MAX, request                                                 \
    }

static const struct rule {
    int call;
    unsigned error;
    struct scmp_arg_cmp test;
    enum syscall_filter_set set;
} rules[] = {
    /* The owner of a cgroup namespace can mount its cgroup writable and change its limits. */
    {WITH_FLAG(clone, CLONE_NEWCGROUP), FILTER_SANDBOX},
    {WITH_FLAG(unshare, CLONE_NEWCGROUP), FILTER_SANDBOX},
    /* A filter cannot read the flags of clone3(). After ENOSYS, programs fall back to clone(). */
    {SCMP_SYS(clone3), ENOSYS, {0}, FILTER_SANDBOX},
    /* A subvolume is outside the quota and the snapshots of the one that contains it. */
    {IOCTL(BTRFS_IOC_SUBVOL_CREATE), FILTER_SANDBOX},
    {IOCTL(BTRFS_IOC_SUBVOL_CREATE_V2), FILTER_SANDBOX},
    {IOCTL(BTRFS_IOC_SNAP_CREATE), FILTER_SANDBOX},
    {IOCTL(BTRFS_IOC_SNAP_CREATE_V2), FILTER_SANDBOX},
    /* The owner of a file may move it to a project of ext4 or XFS that has no quota. The call of
     * `chattr` can also clear the flag by which new files inherit the project. */
    {IOCTL(FS_IOC_FSSETXATTR), FILTER_PROJECTS},
    {IOCTL(FS_IOC_SETFLAGS), FILTER_PROJECTS},
    {IOCTL(FS_IOC32_SETFLAGS), FILTER_PROJECTS},
};

static int add_compat_abis(scmp_filter_ctx filter)
{
    if (seccomp_arch_native() == SCMP_ARCH_X86_64)
        return seccomp_arch_add(filter, SCMP_ARCH_X86) ?: seccomp_arch_add(filter, SCMP_ARCH_X32);
    return seccomp_arch_native() == SCMP_ARCH_AARCH64 ? seccomp_arch_add(filter, SCMP_ARCH_ARM) : 0;
}

static int load_rules(unsigned sets)
{
    static const uint32_t attributes[][2] = {
        {SCMP_FLTATR_ACT_BADARCH, SCMP_ACT_ALLOW},
        {SCMP_FLTATR_API_SYSRAWRC, 1},
        {SCMP_FLTATR_CTL_NNP, 0},
        {SCMP_FLTATR_CTL_SSB, 1}, /* Otherwise older kernels restrict speculation, which is slow. */
    };
    scmp_filter_ctx filter = seccomp_init(SCMP_ACT_ALLOW);
    int r = filter ? add_compat_abis(filter) : -ENOMEM;
    for (size_t i = 0; r == 0 && i < ARRAY_LEN(attributes); i++)
        r = seccomp_attr_set(filter, attributes[i][0], attributes[i][1]);
    for (const struct rule *x = rules; r == 0 && x < rules + ARRAY_LEN(rules); x++)
        if (x->set & sets)
            r = seccomp_rule_add(filter, SCMP_ACT_ERRNO(x->error), x->call, x->test.op ? 1 : 0,
                                 x->test);
    if (r == 0)
        r = seccomp_load(filter);
    /* A process without CAP_SYS_ADMIN has to give up set-id programs first. */
    if (r == -EACCES)
        r = prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0 ? -errno : seccomp_load(filter);
    seccomp_release(filter);
    return r;
}

/* file_setattr() also changes a file's project. libseccomp 2.5 does not know this call and cannot
 * refuse it to 32-bit programs, so it has a filter of its own. Its number is the same in each ABI.
 */
static int refuse_file_setattr(void)
{
    enum { FILE_SETATTR = 469, X32_BIT = 0x40000000 };
    static struct sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_STMT(BPF_ALU | BPF_AND | BPF_K, ~(uint32_t)X32_BIT),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, FILE_SETATTR, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | ENOSYS),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    const struct sock_fprog program = {ARRAY_LEN(code), code};
    const unsigned flags = SECCOMP_FILTER_FLAG_SPEC_ALLOW;
    return syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &program) < 0 ? -errno : 0;
}

void syscall_filter_install(unsigned sets)
{
    int r = sets ? load_rules(sets) : 0;
    if (r == 0 && sets & FILTER_PROJECTS)
        r = refuse_file_setattr();
    if (r < 0)
        fail(LAUNCH_EXIT_SANDBOX, "installing the filter of system calls", "", -r);
}
