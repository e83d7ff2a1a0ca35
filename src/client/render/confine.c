// SPDX-License-Identifier: Apache-2.0
/* The sandbox of nomad-render: resource limits, no capabilities and a seccomp filter. */
#include <errno.h>
#include <linux/capability.h>
#include <linux/close_range.h>
#include <seccomp.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "client/render/render.h"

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

/* Other system calls fail with EPERM, which the C library tolerates. */
static int install_seccomp_filter(void)
{
    static const int allowed[] = {
        SCMP_SYS(read),       SCMP_SYS(write),         SCMP_SYS(brk),          SCMP_SYS(mmap),
        SCMP_SYS(munmap),     SCMP_SYS(mremap),        SCMP_SYS(madvise),      SCMP_SYS(futex),
        SCMP_SYS(getrandom),  SCMP_SYS(clock_gettime), SCMP_SYS(rt_sigreturn), SCMP_SYS(exit),
        SCMP_SYS(exit_group),
    };
    scmp_filter_ctx filter = seccomp_init(SCMP_ACT_ERRNO(EPERM));
    /* nomad.service refuses seccomp(2), so libseccomp falls back to prctl() and offers only its
     * oldest actions. Its default for an unknown ABI kills the thread, and this process has only
     * one. */
    int r = filter ? 0 : -ENOMEM;
    for (size_t i = 0; r == 0 && i < ARRAY_LEN(allowed); i++)
        r = seccomp_rule_add(filter, SCMP_ACT_ALLOW, allowed[i], 0);
    /* An ABI that is added after the rules has none, so every x32 call fails with EPERM. */
    if (r == 0 && seccomp_arch_native() == SCMP_ARCH_X86_64)
        r = seccomp_arch_add(filter, SCMP_ARCH_X32);
    if (r == 0)
        r = seccomp_load(filter);
    seccomp_release(filter);
    return r;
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
