// SPDX-License-Identifier: Apache-2.0
/* Runs a short-lived program, such as an artifact download, in its own transient systemd unit. A
 * start that systemd loses is retried. All functions and callbacks run on the event loop.
 *
 * Our own programs read a request from stdin and report on stdout, one line at a time: any number
 * of "P <done> <total>" for progress and "S <text>" for a stall, then "OK <bytes>" or "FAIL <errno>
 * <text>". Third-party programs are started through the launcher, and the request is then the
 * launcher's command. */
#pragma once
#include "base/err.h"
#include "base/str.h"
#include "base/uuid.h"
#include "client/env/slot.h"

struct client_env;
struct oneshot;
struct unit_spec;

/* Prefixes for oneshot_spec.name. The unit is named like a task's unit, with the prefix before the
 * task name, so that a restarted agent recognizes and stops it. */
#define ONESHOT_ARTIFACT "artifact:"
#define ONESHOT_IMAGE "image:"
#define ONESHOT_VOLUME "volume:"
#define ONESHOT_SECRET "secret:"
#define ONESHOT_USER "user:"
#define ONESHOT_RESIZE "resize:"
#define ONESHOT_DEVICES "devices:"

struct oneshot_result {
    /* 0 or a negative errno. -ECONNABORTED means that the program ended without reporting a result,
     * or that a third-party program failed. */
    int error;
    bool oom_killed;
    /* The number in the "OK" line. */
    int64_t bytes;
    /* The error message. */
    char text[ERR_TEXT_MAX];
};

struct oneshot_ops {
    /* Fills in the unit's settings, except for its name, slice, stdin and stdout. Called before
     * each start attempt. Memory that `s` points to must stay valid until the next call. */
    void (*describe)(void *user, struct unit_spec *s);
    /* Optional. Reports progress; `total` is 0 if it is unknown. */
    void (*progress)(void *user, int64_t done, int64_t total);
    /* Optional. Reports that the program is still trying, but has stopped making progress. */
    void (*stalled)(void *user, const char *why);
    /* Receives the raw stdout of a third-party program, piece by piece. Leave it NULL for our own
     * programs. */
    void (*output)(void *user, struct str bytes);
    /* Called once, never from inside oneshot_start(). The unit has ended and the oneshot has
     * already been freed. */
    void (*done)(void *user, const struct oneshot_result *result);
    /* Set this if one of our own programs is started through the launcher, which may fail before
     * the program runs. */
    bool uses_launcher;
};

struct oneshot_spec {
    /* The allocation whose slice contains the unit, or NULL for the node's slice. */
    const struct uuid *alloc;
    const char *name; /* For example "artifact:web". */
    struct str request;
    /* If this names an allocation or a namespace, the unit starts only once the slot is granted. */
    struct slot_request slot;
};

/* Starts the unit. `spec` is copied; `ops` is borrowed. */
int oneshot_start(struct client_env *env, const struct oneshot_spec *spec,
                  const struct oneshot_ops *ops, void *user, struct oneshot **ret, struct err *err);
/* Stops the unit and frees the oneshot. No callback follows. Accepts NULL and returns NULL. */
struct oneshot *oneshot_cancel(struct oneshot *os);
/* Cancels the oneshot, which must not be NULL, and removes the tree at `path` once the unit can no
 * longer write to it. Takes ownership of `path` and returns NULL. */
struct oneshot *oneshot_discard(struct oneshot *os, char *path);
