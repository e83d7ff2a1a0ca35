// SPDX-License-Identifier: Apache-2.0
/* A short run of a program in a unit of its own: its order in by descriptor 0, its lines out ("P
 * done total", then "OK bytes" or "FAIL errno text"). One that is not ours is run by the launcher,
 * whose command the order is then. Starts that systemd loses are made again. */
#pragma once
#include "base/err.h"
#include "base/str.h"
#include "base/uuid.h"
#include "client/env/slot.h"

struct client_env;
struct errand;
struct unit_spec;

/* Their units are named like a task's, with this before the task: the next agent ends them. */
#define ERRAND_ARTIFACT "artifact:"
#define ERRAND_IMAGE "image:"
#define ERRAND_VOLUME "volume:"
#define ERRAND_SECRET "secret:"
#define ERRAND_USER "user:"

struct errand_result {
    int error; /* 0 or a negative errno; -ECONNABORTED: it ended without a word, or badly */
    bool oom_killed;
    int64_t bytes;
    char text[ERR_TEXT_MAX];
};

struct errand_ops {
    /* What to run and how: everything but name, slice, descriptors. For each start; what `s` points
     * to must last until the next one. */
    void (*describe)(void *user, struct unit_spec *s);
    void (*progress)(void *user, int64_t done, int64_t total); /* total 0: not known. May be NULL */
    /* Of a program that is not ours: all that it writes, from the start. NULL: it is ours. */
    void (*output)(void *user, struct str bytes);
    /* Once, and not from inside start. The unit has ended and is freed already. */
    void (*done)(void *user, const struct errand_result *result);
    bool launched; /* It is ours, but the launcher starts it, and may fail before it runs. */
};

struct errand_spec {
    const struct uuid *alloc; /* whose slice it runs in; NULL: the node's own */
    const char *name;         /* "artifact:web" */
    struct str order;
    /* If it names an allocation or a namespace, the unit starts once this is granted. */
    struct slot_request slot;
};

/* Everything is copied but `ops`. */
int errand_start(struct client_env *env, const struct errand_spec *spec,
                 const struct errand_ops *ops, void *user, struct errand **ret, struct err *err);
/* Ends it; no callback follows. Accepts NULL, returns NULL. */
struct errand *errand_cancel(struct errand *e);
/* The same, and that tree is removed once nobody can write to it any more. Takes the path. */
struct errand *errand_discard(struct errand *e, char *path);
