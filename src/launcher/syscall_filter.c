// SPDX-License-Identifier: Apache-2.0
/* A seccomp filter for the system calls that let a task escape its limits without any capability.
 * It covers every system call table of the machine, including those of 32-bit programs. */
#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/macros.h"
#include "launcher/launcher.h"

/* compile_filters.c has the rules. The index is a combination of enum syscall_filter_set. */
extern const struct sock_fprog compiled_filters[];

static int load_filter(const struct sock_fprog *program)
{
    /* Otherwise older kernels restrict speculation, which is slow. */
    const unsigned flags = SECCOMP_FILTER_FLAG_SPEC_ALLOW;
    return syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, program) < 0 ? -errno : 0;
}

static int load_rules(unsigned sets)
{
    int r = load_filter(&compiled_filters[sets]);
    /* A process without CAP_SYS_ADMIN has to give up set-id programs first. */
    if (r == -EACCES)
        r = prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0 ? -errno
                                                       : load_filter(&compiled_filters[sets]);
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
    return load_filter(&(struct sock_fprog){ARRAY_LEN(code), code});
}

void syscall_filter_install(unsigned sets)
{
    int r = sets ? load_rules(sets) : 0;
    if (r == 0 && sets & FILTER_PROJECTS)
        r = refuse_file_setattr();
    if (r < 0)
        fail(LAUNCH_EXIT_SANDBOX, "installing the filter of system calls", "", -r);
}
