// SPDX-License-Identifier: Apache-2.0
/* The rules that apply to the results of a health check: its status, when it runs next, whether its
 * task restarts, and whether a deployment may continue. The thresholds follow Consul, and the rest
 * follows Nomad. The functions are pure; check_run.c applies them. */
#pragma once
#include "model/job.h"

enum check_status { CHECK_PENDING, CHECK_CRITICAL, CHECK_WARNING, CHECK_PASSING, CHECK_STATUS_MAX };

/* Returns the name that Consul and `initial_status` use, such as "passing" or "critical". */
const char *check_status_name(enum check_status s);
/* Parses such a name. Returns CHECK_PENDING for any other text. */
enum check_status check_status_of(struct str name);
/* Returns the name in Nomad's API: "success", "failure" or "pending", or our addition "warning". */
const char *check_result_name(enum check_status s);
/* Returns Nomad's mode: "healthiness", or "readiness" if the check does not block deployments. */
const char *check_mode_name(const struct service_check *c);

/* The status that follows from all results so far. */
struct check_state {
    enum check_status status;
    int64_t successes, failures; /* Consecutive results. A warning counts as a success. */
};
/* Returns the state before the first result. */
struct check_state check_state_begin(const struct service_check *c);
/* Adds a result, which must not be CHECK_PENDING. Returns whether the status has changed. */
bool check_state_add(struct check_state *s, const struct service_check *c,
                     enum check_status result);

/* Returns the time of the first run. It is half an interval after `start`, to let the application
 * come up. `seed` moves it by up to a quarter interval either way, to spread out checks that start
 * together. */
nsec_t check_first_due(nsec_t start, nsec_t interval, uint64_t seed);
/* Returns the time of the run after the one that was due at `due`. Runs stay on the same schedule
 * however long they take. */
nsec_t check_next_due(nsec_t due, nsec_t interval, nsec_t now);

/* The state for check_restart: the number of consecutive failures after the grace period. */
struct check_restarts {
    nsec_t grace_until;
    int64_t failures;
    nsec_t unanswered_since; /* The first of the latest runs without an exit code, or 0. */
};
struct check_restarts check_restarts_begin(const struct service_check *c, nsec_t start);
/* Counts a result and returns whether the task must restart. Call it after each run, and reset the
 * state with check_restarts_begin() when the task restarts. */
bool check_restarts_due(struct check_restarts *r, const struct service_check *c,
                        enum check_status status, nsec_t now);

/* A container's script runs through its engine. Returns whether the run must not be counted because
 * the engine may have caused its failure. `exit_code` is -1 if the script has not exited. */
bool check_restarts_excuse_run(struct check_restarts *r, int64_t exit_code, bool is_engine_healthy,
                               nsec_t now);

/* Returns whether this status lets a deployment continue, according to the check's `on_update`. */
bool check_is_acceptable(const struct service_check *c, enum check_status s);
