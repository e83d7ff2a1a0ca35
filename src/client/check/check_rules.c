// SPDX-License-Identifier: Apache-2.0
#include "client/check/check_rules.h"

static const struct {
    const char *status, *result;
} names[CHECK_STATUS_MAX] = {
    [CHECK_PENDING] = {"", "pending"},
    [CHECK_CRITICAL] = {"critical", "failure"},
    [CHECK_WARNING] = {"warning", "warning"},
    [CHECK_PASSING] = {"passing", "success"},
};

const char *check_status_name(enum check_status s)
{
    assert(s < CHECK_STATUS_MAX);
    return names[s].status;
}

enum check_status check_status_of(struct str name)
{
    for (int i = 0; i < CHECK_STATUS_MAX; i++)
        if (str_eqz(name, names[i].status))
            return (enum check_status)i;
    return CHECK_PENDING;
}

const char *check_result_name(enum check_status s)
{
    assert(s < CHECK_STATUS_MAX);
    return names[s].result;
}

const char *check_mode_name(const struct service_check *c)
{
    return streq(c->on_update, "ignore") ? "readiness" : "healthiness";
}

/* ---- state ---- */

struct check_state check_state_begin(const struct service_check *c)
{
    return (struct check_state){.status = check_status_of(str_of(c->initial_status))};
}

bool check_state_add(struct check_state *s, const struct service_check *c, enum check_status result)
{
    enum check_status before = s->status;
    assert(result != CHECK_PENDING);
    if (result != CHECK_CRITICAL) {
        s->failures = 0;
        if (++s->successes >= c->success_before_passing)
            s->status = result;
    } else {
        int64_t warn =
            c->failures_before_warning ? c->failures_before_warning : c->failures_before_critical;
        s->successes = 0;
        if (++s->failures >= c->failures_before_critical)
            s->status = CHECK_CRITICAL;
        else if (s->failures >= warn)
            s->status = CHECK_WARNING;
    }
    return s->status != before;
}

/* ---- time ---- */

nsec_t check_first_due(nsec_t start, nsec_t interval, uint64_t seed)
{
    uint64_t half = (uint64_t)MAX(interval / 2, (nsec_t)1);
    return start + interval / 4 + (nsec_t)(seed % half);
}

nsec_t check_next_due(nsec_t due, nsec_t interval, nsec_t now)
{
    nsec_t next = due + interval;
    return next > now ? next : next + (now - next) / interval * interval + interval;
}

/* ---- restarts ---- */

struct check_restarts check_restarts_begin(const struct service_check *c, nsec_t start)
{
    return (struct check_restarts){.grace_until =
                                       start + (c->check_restart ? c->check_restart->grace : 0)};
}

bool check_restarts_due(struct check_restarts *r, const struct service_check *c,
                        enum check_status status, nsec_t now)
{
    const struct check_restart *p = c->check_restart;
    if (!p || p->limit <= 0 || status == CHECK_PENDING)
        return false;
    if (status == CHECK_PASSING || (status == CHECK_WARNING && p->ignore_warnings))
        r->failures = 0;
    else if (now >= r->grace_until)
        r->failures++;
    return r->failures >= p->limit;
}

/* The shim exits with 255 if it cannot reach the engine. The client needs up to eight seconds to
 * notice an engine that hangs, so a healthy one is believed only after that time. */
bool check_restarts_excuse_run(struct check_restarts *r, int64_t exit_code, bool is_engine_healthy,
                               nsec_t now)
{
    const bool is_unanswered = exit_code < 0 || exit_code == 255;
    r->unanswered_since = is_unanswered && is_engine_healthy ? r->unanswered_since ?: now : 0;
    return is_unanswered && (!is_engine_healthy || now - r->unanswered_since < 10 * NSEC_SEC);
}

/* ---- deployments ---- */

bool check_is_acceptable(const struct service_check *c, enum check_status s)
{
    bool ignores = streq(c->on_update, "ignore");
    if (s == CHECK_WARNING)
        return ignores || streq(c->on_update, "ignore_warnings");
    return s == CHECK_PASSING || (s == CHECK_CRITICAL && ignores);
}
