// SPDX-License-Identifier: Apache-2.0
/* Implements the rules for periodic and parameterized jobs: when the next launch is due, whether a
 * dispatch is valid, which child job is created, and how its run ended. Also evaluates a task's
 * `schedule` block. The functions keep no state and allocate in the caller's arena. */
#pragma once
#include "calendar/cron.h"
#include "model/eval.h"
#include "model/ending.h"

/* A child job's ID is the parent's ID, one of these infixes, and a unique suffix. */
#define PERIODIC_INFIX "/periodic-"
#define DISPATCH_INFIX "/dispatch-"
enum { PAYLOAD_MAX = 16384 };

static inline bool job_awaits_dispatch(const struct job *j)
{
    return j->parameterized && !j->dispatched;
}
/* Returns whether the job launches children periodically. A job that is also parameterized does
 * not; its dispatched children inherit the schedule. */
static inline bool job_launches_periodically(const struct job *j)
{
    return j && j->periodic && j->periodic->enabled && !j->stop && !job_awaits_dispatch(j);
}

/* Parses a `periodic` block. Returns 0, -EINVAL or -ENOMEM. This function and the next two read a
 * time zone file. */
int periodic_timetable(struct arena *a, const struct periodic_config *p, struct timetable *ret,
                       struct err *err);
/* Returns the first launch time after `now`, or 0 if there is none. */
nsec_t job_next_launch(struct arena *a, const struct job *j, nsec_t now);
/* Returns 1 if the task should run at `now`, 0 if not, or -EINVAL or -ENOMEM. *ret_until is the
 * next time at which the result may change, or INT64_MAX. */
int schedule_is_open(struct arena *a, const struct task_schedule *s, nsec_t now, nsec_t *ret_until,
                     struct err *err);

/* The parameters of one dispatch. */
struct dispatch {
    struct str payload;
    struct smap meta;
    /* The idempotency token. */
    const char *token;
    int64_t priority, count; /* 0 keeps the job's own value. */
    struct strs depends_on;
};
/* Returns 0 if the job accepts the dispatch, or -EINVAL. */
int dispatch_check(const struct job *j, const struct dispatch *d, struct err *err);
/* Returns the child job to register, or NULL if out of memory. `d` is NULL for a periodic
 * launch. */
struct job *job_child(struct arena *a, const struct job *parent, const char *id,
                      const struct dispatch *d);

/* Returns the outcome of a run, given the statuses of a terminal allocation that was not
 * replaced. It serves earlier log formats, which have no instances. */
enum run_outcome outcome_of(int32_t desired, int32_t client, const char *client_description);
