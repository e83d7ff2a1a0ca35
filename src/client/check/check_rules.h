// SPDX-License-Identifier: Apache-2.0
/* What follows from the results of a health check: its state, when it is due again, whether its
 * task restarts, and what it means for a deployment. Pure. Thresholds are Consul's, the rest is
 * Nomad's. */
#pragma once
#include "model/job.h"

enum check_status { CHECK_PENDING, CHECK_CRITICAL, CHECK_WARNING, CHECK_PASSING, CHECK_STATUS_MAX };

/* "passing", "critical", …; as Consul and `initial_status` have them. */
const char *check_status_name(enum check_status s);
/* The other way round; CHECK_PENDING for all else. */
enum check_status check_status_of(struct str name);
/* As Nomad's API has them: "success", "failure", "pending"; and "warning", which it lacks. */
const char *check_result_name(enum check_status s);
/* Nomad's: a "readiness" check does not hold a deployment up. */
const char *check_mode_name(const struct service_check *c);

/* What all results so far amount to. */
struct check_state {
    enum check_status status;
    int64_t successes, failures; /* in a row; a warning is a success */
};
/* Before the first result. */
struct check_state check_state_begin(const struct service_check *c);
/* result: not CHECK_PENDING. True if the status is another than before. */
bool check_state_add(struct check_state *s, const struct service_check *c,
                     enum check_status result);

/* The first run: half an interval after the start, as an application needs a moment, and up to a
 * quarter earlier or later by `seed`, so that checks that began together run spread out. */
nsec_t check_first_due(nsec_t start, nsec_t interval, uint64_t seed);
/* After the run that was due at `due` has ended: on the same beat, whatever the run took. */
nsec_t check_next_due(nsec_t due, nsec_t interval, nsec_t now);

/* check_restart: how often in a row the check was bad, after the grace. */
struct check_restarts {
    nsec_t grace_until;
    int64_t bad;
};
struct check_restarts check_restarts_begin(const struct service_check *c, nsec_t start);
/* After each run: must the task restart? Then it begins anew with the task. */
bool check_restarts_due(struct check_restarts *r, const struct service_check *c,
                        enum check_status status, nsec_t now);

/* Does a deployment go on with this one? `on_update` says what it overlooks. */
bool check_lets_pass(const struct service_check *c, enum check_status s);
