// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/periodic.h"

#include <errno.h>

#include "base/log.h"

enum { LATE_MAX = 60, COUNTED_MAX = 10000 };
#define CLOCK_JUMP_MAX (3 * NSEC_HOUR)
#define POLL_INTERVAL (30 * NSEC_SEC) /* Timers do not notice when the clock is set. */

struct periodic_pass {
    struct arena *a;
    nsec_t now;
    uint64_t *seed;
    struct controller_result *out;
};

struct evaluation *periodic_eval(struct arena *a, uint64_t seed[2], const struct job *j,
                                 int64_t second)
{
    struct evaluation *e = controller_new_eval(a, seed, j, TRIGGER_PERIODIC);
    if (e)
        e->job_id = arena_printf(a, "%s" PERIODIC_INFIX "%lld", j->id, (long long)second);
    return e && e->job_id ? e : NULL;
}

static struct command *advance_schedule(struct periodic_pass *l, const struct job *j, nsec_t after,
                                        nsec_t until)
{
    struct command *c = command_new(l->a, CMD_PERIODIC);
    if (!c || objs_add(l->a, &l->out->commands, c) < 0)
        return NULL;
    c->launch.ns = j->ns;
    c->launch.job_id = j->id;
    c->launch.job_modify_index = j->job_modify_index;
    c->launch.after = after;
    c->launch.until = until;
    return c;
}

static int64_t count_between(const struct timetable *t, int64_t after, int64_t before)
{
    int64_t n = 0;
    while (n < COUNTED_MAX && (after = timetable_next(t, after)) < before)
        n++;
    return n;
}

static int launch_due(struct periodic_pass *l, const struct job *j, const struct timetable *t,
                      nsec_t done)
{
    int64_t now = l->now / NSEC_SEC, at = timetable_next(t, done / NSEC_SEC);
    if (at < now - LATE_MAX)
        at = MIN(timetable_next(t, now - LATE_MAX - 1), timetable_last(t, at, now));
    for (; at <= now; at = timetable_next(t, at)) {
        struct command *c = advance_schedule(l, j, done, at * NSEC_SEC);
        struct evaluation *e = periodic_eval(l->a, l->seed, j, at);
        if (!c || !e || objs_add(l->a, &c->evals, e) < 0)
            return -ENOMEM;
        c->launch.missed = count_between(t, done / NSEC_SEC, at);
        done = c->launch.until;
    }
    if (at != CRON_NEVER)
        controller_wake_at(l->out, at * NSEC_SEC);
    return 0;
}

static int check_periodic_job(struct periodic_pass *l, const struct job *j, nsec_t done)
{
    struct timetable t;
    struct err err;
    controller_wake_at(l->out, l->now + POLL_INTERVAL);
    if (done > l->now + CLOCK_JUMP_MAX)
        return advance_schedule(l, j, done, l->now) ? 0 : -ENOMEM;
    if (periodic_timetable(l->a, j->periodic, &t, &err) == 0)
        return launch_due(l, j, &t, done);
    log_error("server", "job %s of namespace %s is not launched: %s", j->id, j->ns, err.text);
    return 0;
}

static int reconcile_periodic(void *ctx unused_arg, struct arena *a, const struct snap *snap,
                              nsec_t now, uint64_t seed[2], struct controller_result *ret)
{
    struct periodic_pass l = {a, now, seed, ret};
    struct state_iter it;
    const struct periodic_launch *last;
    int r = 0;
    state_iter_all(&it, snap, TABLE_PERIODIC_LAUNCHES);
    while (r == 0 && (last = state_next(&it))) {
        const struct job *j = state_get_job(snap, last->ns, last->id);
        if (job_launches_periodically(j))
            r = check_periodic_job(&l, j, last->launch);
    }
    return r;
}

static bool is_relevant_change(const struct store_change *c, bool busy unused_arg)
{
    return c->table == TABLE_PERIODIC_LAUNCHES;
}

const struct controller_ops periodic_controller = {is_relevant_change, reconcile_periodic};
