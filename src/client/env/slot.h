// SPDX-License-Identifier: Apache-2.0
/* This module limits how much work of one kind the agent does for a job at a time, such as checks
 * or downloads. Such work takes memory, sockets and processes that the job's resources do not
 * cover. Each piece of work holds a slot while it runs, and the others wait in the order of their
 * arrival.
 *
 * Each version of a job has its own slots, so work that hangs delays neither another job nor the
 * version that corrects it. All functions must be called on the event loop. */
#pragma once
#include "base/clock.h"
#include "base/err.h"

struct allocation;
struct client_env;
struct slot;

struct slot_limits {
    const char *kind; /* A plural for messages, such as "downloads". It must be unique. */
    unsigned per_alloc, per_job;
    /* If set, this limit replaces the other two. Use it for work that several jobs share. */
    unsigned per_namespace;
};

/* `timeout` is NULL when the slot has been granted. Otherwise it names the limit, and the caller
 * must release the slot. */
typedef void (*slot_cb)(void *user, const struct err *timeout);

struct slot_request {
    const struct slot_limits *limits; /* Borrowed until the slot is released. */
    const struct allocation *alloc;
    nsec_t max_wait; /* 0 means that there is no timeout. */
    const char *ns;  /* Used instead of `alloc` if the limit is per_namespace. */
};

enum { SLOT_WAITS = 1 };

/* Returns 0 if the work may begin at once, or -ENOMEM. After SLOT_WAITS, `cb` is called once from a
 * timer, unless the slot is released first. */
int slot_acquire(struct client_env *env, const struct slot_request *request, slot_cb cb, void *user,
                 struct slot **ret);
/* Frees a slot, whether it was granted or not. Accepts NULL and returns NULL. */
struct slot *slot_release(struct slot *s);
/* Stops and reaps the unit, and releases the granted slot when its processes have ended. */
void slot_release_after_unit(struct slot *s, const char *unit);
/* Frees this module's state when the client ends, after all users have released their slots. */
void slots_free(struct client_env *env);
