// SPDX-License-Identifier: Apache-2.0
/* Ends restart loops. A task that reads its own service, or that of a task which reads it, changes
 * the list with each restart and so causes the next one. That shows as members which leave the list
 * and return after each restart. The next absence of such a member is waited out. It is pure, and
 * all times are monotonic. */
#pragma once
#include "base/clock.h"
#include "client/template/members.h"

/* The history ends when no list has restarted the task for this long. */
#define DAMPING_MEMORY (10 * NSEC_MIN)

struct damped_member {
    int64_t id;
    nsec_t missing_since; /* It is 0 while the member is listed. */
    nsec_t returned_at, longest_absence;
    int64_t returns; /* Those that have followed a disruption of the reader's own services. */
    bool is_rendered;
};

/* The history of one list, as one template has seen it. The caller sets the first three fields. */
struct damping {
    nsec_t restarted_at; /* The template has last restarted its task then. */
    nsec_t disrupted_at; /* The last of those restarts that has taken its services out of lists. */
    bool lists_reader;   /* The task's own allocation has been in the list. */
    VEC(struct damped_member) members;
};

/* Records the present members. */
void damping_update(struct damping *d, const member_ids *ids, nsec_t now);
/* Returns the time until which the rendering should wait for a member to return. It is 0 if the
 * rendering must not wait, and INT64_MAX if it may wait for the members of other lists. */
nsec_t damping_deadline(const struct damping *d);
/* The template is rendered with the members of the last update. */
void damping_rendered(struct damping *d);
/* Accepts NULL and returns NULL. */
struct damping *damping_free(struct damping *d);
