// SPDX-License-Identifier: Apache-2.0
/* Work that starts by the clock or on demand: when, with what, and how it ended. */
#pragma once
#include "calendar/cron.h"
#include "model/eval.h"

/* Between a job's ID and what tells its children apart. */
#define PERIODIC_INFIX "/periodic-"
#define DISPATCH_INFIX "/dispatch-"
#define ALLOC_TIMED_OUT "allocation exceeded max_run_duration" /* its client_description */
enum { PAYLOAD_MAX = 16384 };

static inline bool job_awaits_dispatch(const struct job *j)
{
    return j->parameterized && !j->dispatched;
}
/* One that is parameterized, too, passes its times on to those that are dispatched. */
static inline bool job_follows_clock(const struct job *j)
{
    return j && j->periodic && j->periodic->enabled && !j->stop && !job_awaits_dispatch(j);
}

/* These three read a time zone's file. -EINVAL, -ENOMEM. */
int periodic_timetable(struct arena *a, const struct periodic_config *p, struct timetable *ret,
                       struct err *err);
nsec_t job_next_launch(struct arena *a, const struct job *j, nsec_t now); /* 0: none */
/* 1: the task is to run at that time, 0: not. *ret_until: ask again then; INT64_MAX: never. */
int schedule_is_open(struct arena *a, const struct task_schedule *s, nsec_t now, nsec_t *ret_until,
                     struct err *err);

struct dispatch {
    struct str payload;
    struct smap meta;
    const char *token;
    int64_t priority, count; /* 0: as the job says */
};
int dispatch_check(const struct job *j, const struct dispatch *d, struct err *err); /* -EINVAL */
/* What is launched; `d` NULL: by the clock. NULL: memory. */
struct job *job_child(struct arena *a, const struct job *parent, const char *id,
                      const struct dispatch *d);

/* What an allocation that has ended, and was not replaced, says of its run. */
enum run_outcome outcome_of(int32_t desired, int32_t client, const char *client_description);
