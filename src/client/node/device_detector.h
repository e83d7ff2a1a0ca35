// SPDX-License-Identifier: Apache-2.0
/* Runs nomad-devices (devices/report.h) for one source, and starts it again if it ends or hangs. It
 * has its own unit, because the agent's unit may not open devices. Everything runs on the event
 * loop. */
#pragma once
#include "client/env/env.h"
#include "devices/report.h"

/* Set the first three members and zero the others. The owner may read `report` and `is_awaited`. */
struct device_detector {
    struct client_env *env;
    const char *source;
    void (*changed)(struct client *c); /* It is called after each change of the next two. */
    struct device_report report;       /* If reports stop arriving, its devices become unhealthy. */
    bool is_awaited;                   /* The first report is due. */

    struct arena *arena;
    struct oneshot *unit;
    struct client_timer *watchdog, *restart_timer;
    struct buf input;
    const char *argv[3];
    unsigned failures;
};

/* Starts the detector, unless it has been started or a cheap check shows that it would find
 * nothing. */
void device_detector_start_if_needed(struct device_detector *d);
/* Replaces the report, which is allocated in `a`, and takes over that arena. */
void device_detector_set_report(struct device_detector *d, struct arena *a,
                                const struct device_report *report);
/* Stops the program and frees the report. */
void device_detector_stop(struct device_detector *d);
