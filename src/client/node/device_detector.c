// SPDX-License-Identifier: Apache-2.0
#include "client/node/device_detector.h"

#include <errno.h>
#include <glob.h>
#include <linux/capability.h>

#include "base/log.h"
#include "base/retry.h"
#include "client/env/oneshot.h"

enum { WATCHDOG_MS = 6 * DEVICE_REPORT_INTERVAL / NSEC_MSEC };

static bool matches_a_file(const char *pattern)
{
    glob_t found;
    if (glob(pattern, GLOB_BRACE | GLOB_NOSORT, NULL, &found) != 0)
        return false;
    globfree(&found);
    return true;
}

static bool may_find_devices(const struct device_detector *d)
{
    const struct device_settings *s = &d->env->config.settings->devices;
    if (streq(d->source, DEVICE_SOURCE_NVIDIA)) /* NVML itself may have to create the files. */
        return s->nvidia.enabled && matches_a_file("/{dev/nvidiactl,sys/module/nvidia}");
    return s->usb.enabled || s->listed.n || (s->cdi && matches_a_file(DEVICE_CDI_FILES)) ||
           (s->drm && matches_a_file("/dev/dri") &&
            matches_a_file("/sys/module/{amdgpu,radeon,i915,xe}"));
}

void device_detector_set_report(struct device_detector *d, struct arena *a,
                                const struct device_report *report)
{
    for (size_t i = 0; i < report->warnings.n; i++)
        if (!strs_has(&d->report.warnings, report->warnings.items[i]))
            log_warn("client", "devices: %s", report->warnings.items[i]);
    arena_free(d->arena);
    d->arena = a;
    d->report = *report;
    d->is_awaited = false;
    d->changed(d->env->client);
}

static void start_unit(void *user);

static void restart_later(struct device_detector *d, const char *reason)
{
    static const struct retry_policy policy = {NSEC_SEC, 5 * NSEC_MIN};
    log_warn("client", DEVICE_PROGRAM " %s has failed: %s", d->source, reason);
    d->unit = oneshot_cancel(d->unit);
    env_timer_start(d->restart_timer, start_unit, retry_delay_ms(&policy, &d->failures));
}

static void on_watchdog(void *user)
{
    struct device_detector *d = user;
    if (d->unit)
        restart_later(d, "it does not respond");
    OBJS_FOR (struct host_device, x, d->report.devices) {
        x->problem = "its detection does not respond";
        x->stats = val_null();
    }
    d->is_awaited = false;
    d->changed(d->env->client);
}

/* A malformed report is skipped, which leaves the matter to the watchdog. */
static void decode_report(struct device_detector *d, struct str frame)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct reader r = reader_of(frame.p, frame.n);
    void *report;
    if (!a || model_decode(&device_report_schema, a, &r, &report) < 0)
        return;
    d->failures = 0;
    env_timer_start(d->watchdog, on_watchdog, WATCHDOG_MS);
    device_detector_set_report(d, take_ptr(a), report);
}

static void on_output(void *user, struct str bytes)
{
    struct device_detector *d = user;
    buf_add_str(&d->input, bytes);
    for (;;) {
        struct reader r = reader_of(d->input.p, d->input.n);
        struct str frame;
        uint64_t size;
        if (reader_varint(&r, &size) < 0 || reader_bytes(&r, size, &frame) < 0)
            return;
        decode_report(d, frame);
        buf_consume(&d->input, d->input.n - reader_left(&r));
    }
}

static void on_unit_end(void *user, const struct oneshot_result *result)
{
    struct device_detector *d = user;
    d->unit = NULL;
    restart_later(d, result->text);
}

static void describe_unit(void *user, struct unit_spec *s)
{
    struct device_detector *d = user;
    buf_reset(&d->input);
    d->argv[0] = DEVICE_PROGRAM;
    d->argv[1] = d->source;
    s->description = "nomad device detection";
    s->exec = d->env->config.device_detector;
    s->argv = d->argv;
    s->vanishes_on_success = true; /* It exits when the agent has gone. */
    s->sandbox.no_new_privileges = true;
    /* NVML needs root's capabilities to create device files and to query MIG instances. */
    s->sandbox.set_cap_bounding = !streq(d->source, DEVICE_SOURCE_NVIDIA);
    s->sandbox.cap_bounding = 1U << CAP_DAC_READ_SEARCH;
}

static void start_unit(void *user)
{
    static const struct oneshot_ops ops = {
        .describe = describe_unit, .output = on_output, .done = on_unit_end};
    struct device_detector *d = user;
    struct err err = {"out of memory"};
    cleanup_buf struct buf request = {0};
    model_encode(&device_settings_schema, &d->env->config.settings->devices, &request);
    const struct oneshot_spec spec = {.name = ONESHOT_DEVICES "detect",
                                      .request = buf_str(&request)};
    if (!env_timer_is_set(d->watchdog))
        env_timer_start(d->watchdog, on_watchdog, WATCHDOG_MS);
    if (request.failed || oneshot_start(d->env, &spec, &ops, d, &d->unit, &err) < 0)
        restart_later(d, err.text);
}

void device_detector_start_if_needed(struct device_detector *d)
{
    if (d->watchdog || !d->env->config.device_detector || !may_find_devices(d))
        return;
    d->watchdog = env_timer_new(d->env, d);
    d->restart_timer = env_timer_new(d->env, d);
    d->is_awaited = d->watchdog && d->restart_timer;
    if (d->is_awaited)
        start_unit(d);
    else
        device_detector_stop(d);
}

void device_detector_stop(struct device_detector *d)
{
    d->unit = oneshot_cancel(d->unit);
    d->watchdog = env_timer_free(d->watchdog);
    d->restart_timer = env_timer_free(d->restart_timer);
    d->arena = arena_free(d->arena);
    d->report = (struct device_report){0};
    buf_free(&d->input);
}
