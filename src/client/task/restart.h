// SPDX-License-Identifier: Apache-2.0
/* Whether a task that ended runs again, and when. Pure: time and seed come in with the question.
 * Rules and texts are Nomad's (restart policy of the job specification). */
#pragma once
#include "model/job.h"

enum restart_verdict {
    RESTART_AGAIN,      /* after `delay` */
    RESTART_NOT,        /* policy used up or hopeless: the task failed */
    RESTART_TERMINATED, /* it ended well and is done */
    RESTART_KILLED,     /* it was killed on purpose */
    RESTART_VERDICT_MAX
};

/* What survives an agent restart. Zero is a fresh tracker. */
struct restart_tracker {
    int64_t count;         /* attempts used in this interval */
    nsec_t interval_start; /* wall clock; 0: at the first question */
    nsec_t next;           /* wall clock: when the last answer's delay is over */
};

struct restart_cause {
    bool killed;        /* the server or a sibling wanted it gone */
    bool triggered;     /* the user asked for a restart: no policy is consulted */
    bool start_error;   /* it never ran */
    bool unrecoverable; /* with start_error: trying again cannot help */
    bool success;       /* it ran and its exit was 0 */
};

struct restart_answer {
    enum restart_verdict verdict;
    nsec_t delay;
    char reason[160];
};

/* policy NULL: no restarts. `seed` feeds the jitter (up to a quarter of the delay). */
void restart_decide(struct restart_tracker *t, const struct restart_policy *policy, bool on_success,
                    const struct restart_cause *cause, nsec_t now, uint64_t seed,
                    struct restart_answer *ret);
/* What is left of the delay when the agent comes back; a clock that was set cannot stretch it. */
nsec_t restart_left(const struct restart_tracker *t, const struct restart_policy *policy,
                    nsec_t now);
