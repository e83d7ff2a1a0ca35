// SPDX-License-Identifier: Apache-2.0
#include "systemd/notify.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <systemd/sd-daemon.h>

#include "base/buf.h"
#include "base/clock.h"

bool notify_is_listened_to(void)
{
    return !isempty(getenv("NOTIFY_SOCKET"));
}

void notify_ready(const char *status)
{
    sd_notifyf(0, "READY=1\nSTATUS=%s", nonull(status));
}

void notify_status(const char *fmt, ...)
{
    char text[512];
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    sd_notifyf(0, "STATUS=%s", text);
}

void notify_reloading(void)
{
    sd_notifyf(0, "RELOADING=1\nMONOTONIC_USEC=%lld", (long long)(now_mono() / NSEC_USEC));
}

void notify_stopping(void)
{
    sd_notify(0, "STOPPING=1");
}

void notify_wait_for(nsec_t time)
{
    sd_notifyf(0, "EXTEND_TIMEOUT_USEC=%lld", (long long)(time / NSEC_USEC));
}

struct notify_watchdog {
    uv_timer_t timer;
};

static void kick_cb(uv_timer_t *t)
{
    sd_notify(0, "WATCHDOG=1");
}

int notify_watchdog_start(uv_loop_t *loop, struct notify_watchdog **ret)
{
    uint64_t usec;
    int r = sd_watchdog_enabled(0, &usec);
    if (r < 0)
        return r;
    if (r == 0) {
        *ret = NULL;
        return 0;
    }
    struct notify_watchdog *w = calloc(1, sizeof(*w));
    if (!w)
        return -ENOMEM;
    uv_timer_init(loop, &w->timer);
    w->timer.data = w;
    uint64_t every = MAX(usec / 2000, UINT64_C(1));
    uv_timer_start(&w->timer, kick_cb, 0, every);
    uv_unref((uv_handle_t *)&w->timer);
    *ret = w;
    return 0;
}

static void closed_cb(uv_handle_t *h)
{
    free(h->data);
}

struct notify_watchdog *notify_watchdog_free(struct notify_watchdog *w)
{
    if (w)
        uv_close((uv_handle_t *)&w->timer, closed_cb);
    return NULL;
}
