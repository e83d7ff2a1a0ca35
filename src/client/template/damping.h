// SPDX-License-Identifier: Apache-2.0
/* Breaks restart loops that templates cause. Suppose a task's template lists the task's own
 * service, or that of a task which lists it in turn. Each restart then changes the list, which
 * causes the next restart.
 *
 * This module detects list members that disappear and return after each restart. The next time such
 * a member disappears, rendering waits for it to return. The "reader" is the task whose template
 * reads the list. service_lists.c is the caller. The functions are pure, and all times are
 * monotonic. */
#pragma once
#include "base/clock.h"
#include "client/template/members.h"

/* The history ends when no list has restarted the task for this long. */
#define DAMPING_MEMORY (10 * NSEC_MIN)

struct damped_member {
    int64_t id;
    nsec_t missing_since; /* 0 while the member is listed. */
    nsec_t returned_at, longest_absence;
    int64_t returns; /* How often it has returned after a disruption of the reader's services. */
    /* The member was in the list at the last rendering. */
    bool is_rendered;
};

/* The history of one list, as one template has seen it. The caller sets all members but
 * `members`. */
struct damping {
    nsec_t restarted_at; /* When the template last restarted its task. */
    nsec_t disrupted_at; /* The last such restart that removed the task's services from lists. */
    bool lists_reader;   /* The task's own allocation has been in the list. */
    VEC(struct damped_member) members;
};

/* Records the current members. Call it whenever the list changes. */
void damping_update(struct damping *d, const member_ids *ids, nsec_t now);
/* Returns the time until which the rendering should wait for a member to return. A template may
 * read several lists: 0 means that this list needs a rendering now, and INT64_MAX that it leaves
 * the decision to the others. */
nsec_t damping_deadline(const struct damping *d);
/* Records that the template has been rendered with the members of the last update. */
void damping_rendered(struct damping *d);
/* Accepts NULL and returns NULL. */
struct damping *damping_free(struct damping *d);
