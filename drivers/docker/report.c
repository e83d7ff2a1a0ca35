// SPDX-License-Identifier: Apache-2.0
#include <stdio.h>

#include "drivers/docker/attendant.h"
#include "relay/notify_fd.h"
#include "systemd/launch_format.h"

void report_ready(void)
{
    notify_fd_text("READY=1");
}

void report_takes(nsec_t time)
{
    char text[64];
    snprintf(text, sizeof(text), "EXTEND_TIMEOUT_USEC=%lld", (long long)(time / NSEC_USEC));
    notify_fd_text(text);
}

void report_why(int error, const char *text)
{
    char all[ERR_TEXT_MAX + 64];
    int n = snprintf(all, sizeof(all), "ERRNO=%d\nSTATUS=", -error);
    /* The agent keeps 255 bytes, and dockerd names the cause last. */
    enum { HEAD = 80, TAIL = 165 };
    const size_t length = strlen(text);
    if (length > HEAD + TAIL + 5 && !(text[HEAD] & 0x80) && !(text[length - TAIL] & 0x80))
        snprintf(all + n, sizeof(all) - (size_t)n, "%.*s ... %s", HEAD, text, text + length - TAIL);
    else
        snprintf(all + n, sizeof(all) - (size_t)n, "%s", text);
    for (char *p = all + n; *p; p++)
        if (*p == '\n')
            *p = ' ';
    notify_fd_text(all);
}

void report_never_ran(int error, const char *text)
{
    report_why(error, text);
    lseek(0, LAUNCH_FAILED_POSITION, SEEK_SET);
    _exit(LAUNCH_EXIT_DRIVER);
}
