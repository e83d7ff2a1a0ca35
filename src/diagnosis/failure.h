// SPDX-License-Identifier: Apache-2.0
/* Explains the failures and crash loops of an allocation, for alloc.c. */
#pragma once
#include "diagnosis/alloc.h"

/* This is the default healthy_deadline. It applies to allocations that get no health report. */
#define START_TIMEOUT (5 * NSEC_MIN)

static inline struct task_view task_at(const struct allocation *x, size_t i)
{
    static const struct task_state none;
    const struct okv *item = &x->task_states.items[i];
    return (struct task_view){x, nonull(item->key), item->value ?: &none};
}

/* The node's clock may be ahead. */
static inline nsec_t time_since(const struct diagnoser *d, const struct allocation *x,
                                nsec_t node_time)
{
    return d->in.now - MIN(MAX(node_time, (nsec_t)0), x->modify_time);
}

/* Adds the allocation and a default command to a cause, which may be NULL. */
struct cause *cause_complete(struct diagnoser *d, struct cause *c, const struct allocation *x);
struct cause *alloc_check_cause(struct diagnoser *d, const struct allocation *x);
struct cause *alloc_unhealthy_cause(struct diagnoser *d, const struct allocation *x);
/* The remaining functions return NULL if they find nothing. */
struct cause *alloc_final_failure(struct diagnoser *d, const struct allocation *x);
struct cause *alloc_prestart_cause(struct diagnoser *d, const struct allocation *x);
struct cause *alloc_inherited_cause(struct diagnoser *d, const struct allocation *x);
struct cause *task_restart_cause(struct diagnoser *d, struct task_view t);
