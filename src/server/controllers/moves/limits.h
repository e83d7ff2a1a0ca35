// SPDX-License-Identifier: Apache-2.0
/* Reads the job of a move's member, once in each pass: how many allocations its groups' migrate
 * blocks allow to stop (sched/rules/availability.h), and which instances have a replacement. */
#pragma once
#include "server/controllers/moves/pass.h"

struct job_facts {
    struct map groups;   /* It has a struct group_limit for each name. */
    struct map by_name;  /* job_alloc_named() fills it. */
    struct map requests; /* member_request() fills it. */
    bool has_requests;
    bool has_one_version;  /* All live allocations have the newest version. */
    bool awaits_verdict;   /* The health of some allocation is about to be decided. */
    bool has_moving_alloc; /* A move counts against the limit of a group. */
    bool lends_place;      /* A move of this pass has a way back with a distinct place. */
    bool is_evaluated;     /* An evaluation is due. */
    bool is_pending;       /* An evaluation is due or delayed. */
    bool is_waiting;       /* An evaluation is due, delayed or blocked. */
};

struct job_facts *job_facts_of(struct move_pass *p, const struct job *j);
void job_facts_clear(struct move_pass *p);

/* Returns whether all running members of the move may stop now. With `commits`, they then count as
 * stopped. */
bool limit_take(struct move_pass *p, struct active_move *am, bool commits);
/* Returns why a group's limit can never allow all members of a drain's move to be down, or NULL.
 * Instances that may be about to be placed count only if the move `is_stuck` in any case. */
const char *limit_find_excess(struct move_pass *p, const struct active_move *am, bool is_stuck);
/* Returns whether a member without a reservation may be marked, and then counts it. Such marks have
 * a limit of their own, so that an instance without a target holds up no other. */
bool limit_offer(struct move_pass *p, const struct member *x, bool stops);

/* Returns the newest live allocation of that name that is no canary, or NULL. */
const struct allocation *job_alloc_named(struct move_pass *p, const struct job *j,
                                         const char *name);
/* Returns the live allocation that has taken the member's place, or NULL. */
const struct allocation *member_successor(struct move_pass *p, const struct active_move *am,
                                          const struct member *x);
/* Returns what the reconciler would request to replace a member that is a service, or NULL. */
const struct place_request *member_request(struct move_pass *p, const struct member *x);
/* Returns whether the scheduler is yet to place a replacement for the member. */
bool member_needs_room(struct move_pass *p, const struct active_move *am, const struct member *x);
bool alloc_awaits_verdict(const struct move_pass *p, const struct allocation *x);
