// SPDX-License-Identifier: Apache-2.0
/* Pending evaluations in the order they are worked on: by priority, then age; never two of one job
 * at a time; delayed ones when their time comes. Pure: time comes in. It holds references, takes
 * nothing from the state. A nacked evaluation comes back after a pause: a second, later twenty. */
#pragma once
#include "model/eval.h"

struct broker;

struct broker *broker_new(void);
void broker_free(struct broker *b);

/* A pending evaluation; again is harmless. Keeps a copy of what it needs. -ENOMEM. */
int broker_enqueue(struct broker *b, const struct evaluation *e, nsec_t now);
/* Not pending any more (finished, cancelled, deleted). While it is outstanding its job stays busy
 * until ack or nack: what is under way for it still holds claims. */
void broker_remove(struct broker *b, const struct uuid *eval_id);
/* Makes a delayed evaluation due now. This does not shorten the pause after a nack. */
void broker_end_delay(struct broker *b, const struct uuid *eval_id);
/* The next one to work on, now outstanding; false: nothing is due. */
bool broker_next(struct broker *b, nsec_t now, struct uuid *ret_id);
/* For a caller whose regular runs are all busy. A namespace that has had evaluations ready for a
 * second and has none outstanding gets its best one, whatever the priorities of other namespaces.
 * Such namespaces take turns, and at most two of their evaluations are outstanding. */
bool broker_next_overdue(struct broker *b, nsec_t now, struct uuid *ret_id);
size_t broker_count_overdue(const struct broker *b); /* It counts the outstanding ones. */
void broker_ack(struct broker *b, const struct uuid *eval_id);
void broker_nack(struct broker *b, const struct uuid *eval_id, nsec_t now);
/* When either function may have something again; INT64_MAX: only after a change. */
nsec_t broker_wake_time(const struct broker *b);

/* As broker_next() saw them last: `ready` ones may turn out to be behind their job. */
struct broker_stats {
    size_t ready, waiting, outstanding, behind_job;
};
struct broker_stats broker_stats(const struct broker *b);
