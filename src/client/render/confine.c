// SPDX-License-Identifier: Apache-2.0
/* The sandbox of nomad-render: resource limits, no capabilities and a seccomp filter. */
#include <errno.h>
#include <linux/audit.h>
#include <linux/capability.h>
#include <linux/close_range.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "client/render/render.h"

#ifdef __aarch64__
#define ARCH AUDIT_ARCH_AARCH64
#else
#define ARCH AUDIT_ARCH_X86_64 /* On other architectures the filter kills the process. */
#endif

/* Sanitizers map terabytes and need more system calls. */
#if defined(__SANITIZE_ADDRESS__)
#define SANITIZED 1
#elif defined(__has_feature)
#if __has_feature(address_sanitizer)
#define SANITIZED 1
#endif
#endif
#ifndef SANITIZED
#define SANITIZED 0
#endif

#define ALLOW(name)                                                                                \
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_##name, 0, 1),                                         \
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)

/* Other system calls fail with EPERM, which the C library tolerates. */
static int install_seccomp_filter(void)
{
    static struct sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, arch)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ARCH, 1, 0),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_KILL_PROCESS),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        ALLOW(read),
        ALLOW(write),
        ALLOW(brk),
        ALLOW(mmap),
        ALLOW(munmap),
        ALLOW(mremap),
        ALLOW(madvise),
        ALLOW(futex),
        ALLOW(getrandom),
        ALLOW(clock_gettime),
        ALLOW(rt_sigreturn),
        ALLOW(exit),
        ALLOW(exit_group),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM),
    };
    const struct sock_fprog program = {ARRAY_LEN(code), code};
    return prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) < 0 ? -errno : 0;
}

static int set_rlimit(int what, rlim_t most)
{
    const struct rlimit l = {most, most};
    return setrlimit(what, &l) < 0 ? -errno : 0;
}

static int drop_privileges(void)
{
    struct __user_cap_header_struct h = {.version = _LINUX_CAPABILITY_VERSION_3};
    const struct __user_cap_data_struct none[2] = {0};
    return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0 || prctl(PR_SET_DUMPABLE, 0) < 0 ||
                   syscall(SYS_capset, &h, none) < 0
               ? -errno
               : 0;
}

int render_confine(struct err *err)
{
    const rlim_t mb = 1 << 20;
    (void)close_range(3, ~0U, 0);
    alarm(RENDER_SECONDS);
    int r = set_rlimit(RLIMIT_CORE, 0);
    if (r == 0)
        r = set_rlimit(RLIMIT_FSIZE, RENDER_OUTPUT_MB * mb);
    if (r == 0 && !SANITIZED)
        r = set_rlimit(RLIMIT_AS, RENDER_MEMORY_MB * mb);
    if (r == 0)
        r = drop_privileges();
    if (r == 0 && !SANITIZED)
        r = install_seccomp_filter();
    return r < 0 ? err_errno(err, r, "nomad-render cannot give up its rights") : 0;
}
