// SPDX-License-Identifier: Apache-2.0
/* The end of a launcher that cannot start its task. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "launcher/launcher.h"
#include "relay/notify_fd.h"

/* For the task's events: systemd keeps it, where it can still be reached. */
static void tell_status(const char *what, const char *which, int error)
{
    char text[512];
    snprintf(text, sizeof(text), "STATUS=%s%s%s: %s", what, *which ? " " : "", which,
             strerror(error));
    notify_fd_text(text);
}

_Noreturn void fail(int status, const char *what, const char *which, int error)
{
    main_pid_wait();
    lseek(0, LAUNCH_FAILED_POSITION, SEEK_SET);
    if (status == LAUNCH_EXIT_SANDBOX)
        tell_status(what, which, error);
    dprintf(2, "nomad: %s%s%s: %s\n", what, *which ? " " : "", which, strerror(error));
    _exit(status);
}
