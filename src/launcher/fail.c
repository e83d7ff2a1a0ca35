// SPDX-License-Identifier: Apache-2.0
/* Reports the error and exits when the launcher cannot start its task. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "launcher/launcher.h"
#include "relay/notify_fd.h"
#include "systemd/elf_machine.h"

/* Sends the error to systemd as the unit's status, if systemd is still reachable. The agent turns
 * it into a task event. */
static void notify_failure(const char *what, const char *which, int error)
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
        notify_failure(what, which, error);
    dprintf(2, "nomad: %s%s%s: %s\n", what, *which ? " " : "", which, strerror(error));
    _exit(status);
}

_Noreturn void fail_exec(const char *program, const char *path, int error)
{
    const uint16_t machine = error == ENOEXEC ? elf_machine_read_foreign(path) : 0;
    if (!machine)
        fail(error == ENOENT ? LAUNCH_EXIT_NOT_FOUND : LAUNCH_EXIT_EXEC, "executing", program,
             error);
    char text[128];
    elf_machine_format_mismatch(machine, text, sizeof(text));
    lseek(0, LAUNCH_FAILED_POSITION + machine, SEEK_SET);
    dprintf(2, "nomad: executing %s: %s: %s\n", program, strerror(error), text);
    _exit(LAUNCH_EXIT_EXEC);
}
