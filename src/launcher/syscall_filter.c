// SPDX-License-Identifier: Apache-2.0
/* The owner of a file may put it into another project of ext4's or XFS's, where nobody counts it.
 * The kernel has no right that could be taken away for that, so a filter refuses the calls that do
 * it, whichever of the machine's call tables they come by. `chattr` does not work there either: the
 * same call clears the flag by which new files are of the project. */
#include <errno.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/fs.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "launcher/launcher.h"

#define FILE_SETATTR 469 /* Linux 6.17; the same number on all machines */
#define X32 0x40000000U
#define X32_IOCTL (X32 + 514)
#define OLD_IOCTL 54
#ifdef __aarch64__
#define OWN_ARCH AUDIT_ARCH_AARCH64
#else
#define OWN_ARCH AUDIT_ARCH_X86_64
#endif

#define LOAD(FIELD) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, FIELD))
#define JUMP_IF(VALUE, SAME, OTHER) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, (VALUE), (SAME), (OTHER))
#define RETURN(WHAT) BPF_STMT(BPF_RET | BPF_K, (WHAT))

void projects_keep(void)
{
    static struct sock_filter code[] = {
        LOAD(nr),
        JUMP_IF(FILE_SETATTR, 12, 0),
        JUMP_IF(X32 + FILE_SETATTR, 11, 0),
        JUMP_IF(X32_IOCTL, 4, 0),
        JUMP_IF(SYS_ioctl, 3, 0),
        JUMP_IF(OLD_IOCTL, 0, 6), /* of 32-bit programs; else that is another call */
        LOAD(arch),
        JUMP_IF(OWN_ARCH, 4, 0),
        LOAD(args[1]), /* its lower half: little endian */
        JUMP_IF(FS_IOC_FSSETXATTR, 3, 0),
        JUMP_IF(FS_IOC_SETFLAGS, 2, 0),
        JUMP_IF(FS_IOC32_SETFLAGS, 1, 0),
        RETURN(SECCOMP_RET_ALLOW),
        RETURN(SECCOMP_RET_ERRNO | EPERM),
        RETURN(SECCOMP_RET_ERRNO | ENOSYS),
    };
    const struct sock_fprog program = {sizeof(code) / sizeof(*code), code};
    if (syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, 0, &program) == 0)
        return;
    /* Who may not do it else gives up programs that change their user. */
    if (errno != EACCES || prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0 ||
        syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, 0, &program) < 0)
        fail(LAUNCH_EXIT_SANDBOX, "keeping the task's files", "in their project", errno);
}
