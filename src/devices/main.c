// SPDX-License-Identifier: Apache-2.0
/* The entry point of nomad-devices. See report.h. */
#include <errno.h>
#include <linux/netlink.h>
#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>

#include "base/child.h"
#include "base/read.h"
#include "base/write.h"
#include "devices/nvml.h"
#include "devices/scan.h"

/* After an event, drivers get this long to create the device's other files. */
#define SETTLE_TIME (500 * NSEC_MSEC)

/* sd_device_monitor hears only udev, which a host may lack. An event merely triggers a scan, so its
 * sender need not be checked. Without the socket, the periodic scans still find every change. */
static int open_uevents(void)
{
    enum { GROUP_KERNEL = 1, GROUP_UDEV = 2 };
    const struct sockaddr_nl address = {.nl_family = AF_NETLINK,
                                        .nl_groups = GROUP_KERNEL | GROUP_UDEV};
    cleanup_fd int fd =
        socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_KOBJECT_UEVENT);
    return fd < 0 || bind(fd, (const struct sockaddr *)&address, sizeof(address)) < 0
               ? -1
               : take_fd(&fd);
}

/* Returns whether the event may concern a device file. Most are about the interfaces of tasks. */
static bool receive_uevent(int fd)
{
    char event[8192];
    const ssize_t n = recv(fd, event, sizeof(event), 0);
    return n < 0 ? errno == ENOBUFS
                 : memmem(event, (size_t)n, "DEVNAME=", strlen("DEVNAME=")) != NULL;
}

/* Returns false if the agent has gone. */
static bool wait_for_next_scan(int out, int uevents, nsec_t interval)
{
    const nsec_t latest = now_mono() + interval;
    for (nsec_t until = latest, left; (left = until - now_mono()) > 0;) {
        struct pollfd fds[] = {{.fd = out}, {.fd = uevents, .events = POLLIN}};
        (void)poll(fds, ARRAY_LEN(fds), (int)(left / NSEC_MSEC) + 1);
        if (fds[0].revents)
            return false;
        if (fds[1].revents && receive_uevent(uevents))
            until = MIN(now_mono(), latest + NSEC_SEC) + SETTLE_TIME;
    }
    return true;
}

/* CUDA loads this module at its first use, which a sandboxed task cannot do. */
static void load_nvidia_uvm(void)
{
    const struct child_spec spec = {.argv =
                                        (const char *[]){"nvidia-modprobe", "-u", "-c", "0", NULL},
                                    .timeout = 20 * NSEC_SEC};
    if (access(NVIDIA_UVM, F_OK) < 0)
        (void)child_run(&spec, NULL, NULL, NULL);
}

/* The order decides under which name hardware is offered that several sources describe. */
static void scan_host(struct scan *s)
{
    scan_check(scan_enumerate(s));
    scan_listed(s);
    scan_drm(s);
    scan_usb(s);
    scan_cdi(s);
}

static void report_until_closed(const struct device_settings *settings, bool is_nvidia, int out)
{
    const nsec_t period =
        is_nvidia ? settings->nvidia.fingerprint_period : settings->usb.fingerprint_period;
    cleanup_fd int uevents = open_uevents();
    struct scan last = {0};
    for (bool is_open = true; is_open;) {
        struct scan s = {.arena = scan_need(arena_new(0)), .settings = settings, .root = ""};
        cleanup_buf struct buf message = {0};
        /* The driver may have been loaded since the first attempt. */
        if (is_nvidia && (!last.arena || last.report.devices.n))
            load_nvidia_uvm();
        if (is_nvidia)
            scan_nvidia(&s, NVML_LIBRARY, last.report.devices);
        else
            scan_host(&s);
        scan_drop_ignored(&s);
        arena_free(last.arena);
        last = s;
        model_encode_framed(&device_report_schema, &s.report, &message);
        is_open = !message.failed && write_all(out, buf_str(&message)) == 0 &&
                  wait_for_next_scan(out, uevents, MIN(period, DEVICE_REPORT_INTERVAL));
    }
    arena_free(last.arena);
}

int main(int argc, char **argv)
{
    cleanup_arena struct arena *a = scan_need(arena_new(0));
    cleanup_buf struct buf input = {0};
    void *settings;
    if (argc != 2 || read_all(STDIN_FILENO, 16 << 20, &input) < 0) {
        fputs(DEVICE_PROGRAM " is started by the Nomad agent.\n", stderr);
        return EXIT_FAILURE;
    }
    struct reader r = reader_of(input.p, input.n);
    /* Nothing that a library prints may get into the reports. */
    cleanup_fd int out = dup(STDOUT_FILENO);
    if (out < 0 || dup2(STDERR_FILENO, STDOUT_FILENO) < 0 ||
        model_decode(&device_settings_schema, a, &r, &settings) < 0)
        return EXIT_FAILURE;
    report_until_closed(settings, streq(argv[1], DEVICE_SOURCE_NVIDIA), out);
    return EXIT_SUCCESS;
}
