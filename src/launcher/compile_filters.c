// SPDX-License-Identifier: Apache-2.0
/* Compiles the launcher's seccomp filters during the build, and prints them as C. The launcher is
 * linked statically, and not every distribution has a static libseccomp. */
#include <errno.h>
#include <linux/btrfs.h>
#include <linux/filter.h>
#include <linux/fs.h>
#include <linux/sched.h>
#include <seccomp.h>
#include <stdio.h>
#include <string.h>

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

static int export_rules(unsigned sets, int fd)
{
    scmp_filter_ctx filter = seccomp_init(SCMP_ACT_ALLOW);
    int r = filter ? add_compat_abis(filter) : -ENOMEM;
    if (r == 0)
        r = seccomp_attr_set(filter, SCMP_FLTATR_ACT_BADARCH, SCMP_ACT_ALLOW);
    for (const struct rule *x = rules; r == 0 && x < rules + ARRAY_LEN(rules); x++)
        if (x->set & sets)
            r = seccomp_rule_add(filter, SCMP_ACT_ERRNO(x->error), x->call, x->test.op ? 1 : 0,
                                 x->test);
    if (r == 0)
        r = seccomp_export_bpf(filter, fd);
    seccomp_release(filter);
    return r;
}

static int print_filter(unsigned sets)
{
    FILE *code = tmpfile();
    size_t n = 0;
    if (!code)
        return -errno;
    const int r = export_rules(sets, fileno(code));
    rewind(code);
    printf("[%u] = {.filter = (struct sock_filter[]){\n", sets);
    for (struct sock_filter i; fread(&i, sizeof(i), 1, code) == 1; n++)
        printf("{%d, %d, %d, %uU},\n", i.code, i.jt, i.jf, i.k);
    printf("}, .len = %zu},\n", n);
    fclose(code);
    return r;
}

int main(void)
{
    int r = 0;
    puts("#include <linux/filter.h>\nconst struct sock_fprog compiled_filters[] = {");
    for (unsigned sets = 1; r == 0 && sets <= (FILTER_SANDBOX | FILTER_PROJECTS); sets++)
        r = print_filter(sets);
    puts("};");
    if (r < 0)
        fprintf(stderr, "cannot compile the seccomp filters: %s\n", strerror(-r));
    return r < 0 || fflush(stdout) != 0;
}
