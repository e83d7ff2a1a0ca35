// SPDX-License-Identifier: Apache-2.0
#include "relay/notify_state.h"

/* Durations are capped so that they can be added to a time. */
#define DURATION_MAX (INT64_MAX / 2)
/* An extension is published this long before the previous one ends. */
#define EXTENSION_MARGIN NSEC_SEC
/* After STOPPING=1, systemd replaces the watchdog by TimeoutStopSec, which has this default. */
#define STOPPING_TIMEOUT (90 * NSEC_SEC)

void notify_state_init(struct notify_state *s, const struct notify_report *stored, nsec_t now)
{
    *s = (struct notify_state){.report = *stored, .last_ping = now};
    s->report.flags |= NOTIFY_SERVED;
    s->report.watchdog = MIN(stored->watchdog, DURATION_MAX);
}

static bool take_prefix(struct str *line, const char *prefix)
{
    if (!str_has_prefix(*line, prefix))
        return false;
    *line = str_n(line->p + strlen(prefix), line->n - strlen(prefix));
    return true;
}

static bool parse_microseconds(struct str line, const char *prefix, nsec_t *ret)
{
    uint64_t usec;
    if (!take_prefix(&line, prefix) || parse_u64(line, &usec) < 0)
        return false;
    *ret = (nsec_t)MIN(usec, (uint64_t)(DURATION_MAX / NSEC_USEC)) * NSEC_USEC;
    return true;
}

static void apply_assignment(struct notify_state *s, struct str line, nsec_t now)
{
    struct notify_report *r = &s->report;
    const bool is_starting = !(r->flags & NOTIFY_READY);
    nsec_t extension;
    if (str_eqz(line, "WATCHDOG=1") || parse_microseconds(line, "WATCHDOG_USEC=", &r->watchdog)) {
        s->last_ping = now;
        if (!is_starting && !s->is_stopping)
            r->extended_until = 0;
    } else if (str_eqz(line, NOTIFY_END_MARK)) {
        r->flags |= NOTIFY_DRAINED;
    } else if (str_eqz(line, "WATCHDOG=trigger")) {
        r->flags |= NOTIFY_WATCHDOG_TRIGGERED;
    } else if (!is_starting && str_eqz(line, "STOPPING=1")) {
        s->is_stopping = true;
        r->extended_until = MAX(r->extended_until, now + STOPPING_TIMEOUT);
    } else if (parse_microseconds(line, "EXTEND_TIMEOUT_USEC=", &extension)) {
        r->extended_until = MAX(r->extended_until, now + extension);
    } else if (take_prefix(&line, "STATUS=")) {
        memset(r->status, 0, sizeof(r->status));
        memcpy(r->status, line.p, MIN(line.n, sizeof(r->status) - 1));
    }
}

void notify_state_receive(struct notify_state *s, struct str message, nsec_t now)
{
    /* As in systemd, READY=1 takes effect before the other lines of its message. */
    for (struct str rest = message; rest.n && !(s->report.flags & NOTIFY_READY);)
        if (str_eqz(str_take_line(&rest), "READY=1")) {
            s->report.flags |= NOTIFY_READY;
            s->report.extended_until = 0;
            s->last_ping = now;
        }
    while (message.n)
        apply_assignment(s, str_take_line(&message), now);
}

static nsec_t watchdog_deadline(const struct notify_state *s)
{
    const bool is_armed =
        s->report.watchdog > 0 &&
        (s->report.flags & (NOTIFY_READY | NOTIFY_WATCHDOG_MISSED)) == NOTIFY_READY;
    return is_armed ? MAX(s->last_ping + s->report.watchdog, s->report.extended_until) : INT64_MAX;
}

/* Returns when the changes of the status and the interval are due, or INT64_MAX without any. */
static nsec_t paced_deadline(const struct notify_state *s)
{
    const bool has_changed =
        s->report.watchdog != s->published.watchdog ||
        memcmp(s->report.status, s->published.status, sizeof(s->report.status)) != 0;
    return has_changed ? s->pace.until : INT64_MAX;
}

static nsec_t extension_deadline(const struct notify_state *s)
{
    return s->report.extended_until > s->published.extended_until
               ? s->published.extended_until - EXTENSION_MARGIN
               : INT64_MAX;
}

bool notify_state_advance(struct notify_state *s, nsec_t now)
{
    if (now >= watchdog_deadline(s))
        s->report.flags |= NOTIFY_WATCHDOG_MISSED;
    const bool extends = now >= extension_deadline(s), is_due = now >= paced_deadline(s);
    if (extends) /* Rounding up limits how often a task can make the agent read the report. */
        s->published.extended_until = s->report.extended_until =
            MAX(s->report.extended_until, now + 2 * EXTENSION_MARGIN);
    if (is_due)
        pace_done(&s->pace, now, NOTIFY_LONGEST_PAUSE);
    if (!is_due && s->report.flags == s->published.flags)
        return extends;
    s->published = s->report;
    return true;
}

nsec_t notify_state_next(const struct notify_state *s)
{
    return MIN(watchdog_deadline(s), MIN(paced_deadline(s), extension_deadline(s)));
}
