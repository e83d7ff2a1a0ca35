// SPDX-License-Identifier: Apache-2.0
#include "drivers/docker/shutdown.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>

#include "base/child.h"
#include "drivers/csi_order.h"
#include "drivers/docker/scope.h"

#define CLEANUP_TIMEOUT (30 * NSEC_SEC)

static int run_command(const char *const *argv, struct buf *output)
{
    const struct child_spec spec = {.argv = argv,
                                    .env = (const char *[]){NULL},
                                    .output_max = 4096,
                                    .stderr_mode = CHILD_STDERR_MERGE,
                                    .timeout = NSEC_MIN};
    return child_run(&spec, output, NULL, NULL);
}

/* A running unit cannot get new dependencies, so a third unit has them. It ends with the scope, and
 * fails to start if that has already ended. */
static void stop_before_scope(const char *unit, const char *prefix, const char *id)
{
    char name[48], bond[128], after[128];
    cleanup_buf struct buf output = {0}, before = {0};
    snprintf(name, sizeof(name), "--unit=%.*s-order-%.12s", (int)strcspn(prefix, "-"), prefix, id);
    snprintf(bond, sizeof(bond), "-pBindsTo=%s-%.64s.scope", prefix, id);
    snprintf(after, sizeof(after), "-pAfter=%s-%.64s.scope", prefix, id);
    buf_addz(&before, "-pBefore=");
    for (const char *p = unit; *p; p++) { /* systemd-run removes one level of backslashes. */
        if (*p == '\\')
            buf_addc(&before, *p);
        buf_addc(&before, *p);
    }
    const char *const argv[] = {"systemd-run",
                                "--no-block",
                                "--collect",
                                "--remain-after-exit",
                                "--description=nomad stop order of a container",
                                "-pDefaultDependencies=no",
                                name,
                                bond,
                                after,
                                before.p,
                                "true",
                                NULL};
    (void)run_command(argv, &output);
}

void shutdown_order_conmon(const char *unit, const char *id)
{
    stop_before_scope(unit, "libpod-conmon", id);
}

void shutdown_order_docker_plugin(const char *id)
{
    stop_before_scope(CSI_ORDER_UNIT, "docker", id);
}

static bool is_populated(int events_fd)
{
    char text[64] = "";
    return pread(events_fd, text, sizeof(text) - 1, 0) > 0 && strstr(text, "populated 1");
}

void shutdown_await_conmon(const char *id)
{
    char slice[4096], path[4300];
    const nsec_t end = now_mono() + CLEANUP_TIMEOUT;
    if (!scope_of_allocation(0, slice))
        return;
    snprintf(path, sizeof(path), "/sys/fs/cgroup%s/libpod-conmon-%.64s.scope/cgroup.events", slice,
             id);
    cleanup_fd int fd = open(path, O_RDONLY | O_CLOEXEC);
    while (fd >= 0 && is_populated(fd) && now_mono() < end)
        (void)poll(&(struct pollfd){.fd = fd, .events = POLLPRI}, 1, 100);
}

bool shutdown_of_user_has_begun(uid_t user)
{
    char unit[40];
    cleanup_buf struct buf state = {0};
    snprintf(unit, sizeof(unit), "user@%u.service", user);
    /* The states are "inactive", "activating" and "deactivating". */
    return run_command((const char *[]){"systemctl", "is-active", unit, NULL}, &state) == -EIO &&
           (strstr(nonull(state.p), "activ") || has_prefix(state.p, "failed"));
}
