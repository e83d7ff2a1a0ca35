// SPDX-License-Identifier: Apache-2.0
/* Interprets the sd_notify(3) messages of one task, and runs its watchdog. The result is a report
 * that the relay writes to a file for the agent. The module is pure, and all times are monotonic.
 *
 * It implements READY, STOPPING, STATUS, WATCHDOG, WATCHDOG_USEC and EXTEND_TIMEOUT_USEC, and
 * ignores the other assignments. */
#pragma once
#include "base/pace.h"
#include "base/str.h"

/* Each new status costs a Raft entry, so the pause between reports grows to this. */
#define NOTIFY_LONGEST_PAUSE (16 * NSEC_SEC)

/* The agent sends this after the task's exit, to learn when the report is complete. */
#define NOTIFY_END_MARK "X_NOMAD_END=1"

enum notify_flags {
    NOTIFY_SERVED = 1 << 0, /* A relay has received the socket. */
    NOTIFY_READY = 1 << 1,
    NOTIFY_WATCHDOG_MISSED = 1 << 2,
    NOTIFY_WATCHDOG_TRIGGERED = 1 << 3,
    NOTIFY_DRAINED = 1 << 4, /* NOTIFY_END_MARK has arrived. */
};

/* The content of <id>.notify. An agent and a relay of different releases may share the file, so the
 * layout must not change. */
struct notify_report {
    uint64_t flags;
    nsec_t watchdog;       /* The interval, or 0. The agent sets the first value. */
    nsec_t extended_until; /* Until then, the task need not become ready or ping the watchdog. */
    char status[256];
};

struct notify_state {
    struct notify_report report, published;
    nsec_t last_ping;
    bool is_stopping;
    struct pace pace;
};

/* Continues from a stored report, which is published again. The watchdog's interval begins again.
 */
void notify_state_init(struct notify_state *s, const struct notify_report *stored, nsec_t now);
void notify_state_receive(struct notify_state *s, struct str message, nsec_t now);
/* Checks the watchdog, and returns whether `published` has changed and must be written. Call it
 * after receiving the waiting messages, so that a delayed relay does not blame the task. */
bool notify_state_advance(struct notify_state *s, nsec_t now);
/* Returns when notify_state_advance() must be called again, or INT64_MAX. */
nsec_t notify_state_next(const struct notify_state *s);
