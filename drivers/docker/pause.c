// SPDX-License-Identifier: Apache-2.0
/* nomad-pause is the only program in the container that holds an allocation's network namespace. It
 * sleeps until it gets a signal. */
#include <fcntl.h>
#include <linux/capability.h>
#include <sched.h>
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "pause.h"

static void on_signal(int sig)
{
    _exit(sig == SIGTERM ? 0 : 128 + sig);
}

/* If it fails, the agent moves the allocation into the container's own namespace. */
static void enter_namespace(void)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    const struct __user_cap_data_struct none[_LINUX_CAPABILITY_U32S_3] = {0};
    const int ns = open(PAUSE_NAMESPACE, O_RDONLY | O_CLOEXEC);
    if (ns < 0)
        return;
    (void)setns(ns, CLONE_NEWNET);
    close(ns);
    if (syscall(SYS_capset, &header, none) < 0)
        _exit(1);
}

int main(void)
{
    static const int ends[] = {SIGTERM, SIGINT, SIGHUP};
    for (unsigned i = 0; i < sizeof(ends) / sizeof(*ends); i++)
        signal(ends[i], on_signal);
    enter_namespace();
    for (;;)
        pause();
}
