// SPDX-License-Identifier: Apache-2.0
/* One run of the fetcher: a one-shot unit with nobody's rights and one writable directory. */
#pragma once
#include "client/env/oneshot.h"
#include "client/fetch/fetch.h"

struct fetch_unit;

/* The network of an allocation that a download runs in. All NULL: the host's. */
struct fetch_network {
    const char *namespace_path;
    const char *etc_dir; /* Has its `hosts` and `resolv.conf`. */
};

struct fetch_unit_spec {
    const struct fetch_spec *order; /* without target and local, which follow from these: */
    const char *target;             /* absolute path of the empty directory it writes to */
    const char *content;            /* absolute path of a file that holds it; NULL: as ordered */
    const struct uuid *alloc;       /* whose slice it runs in; NULL: the node's own */
    const char *task;               /* for its name */
    struct fetch_network network;
    int64_t extra_memory_mb; /* It is added to the fetcher's own memory limit; -1 lifts that. */
    struct slot_request slot;
};

struct fetch_unit_ops {
    void (*progress)(void *user, int64_t done, int64_t total);     /* as oneshot_ops have it */
    void (*done)(void *user, const struct oneshot_result *result); /* fetch_may_go_away(error) */
    void (*stalled)(void *user, const char *why); /* Optional. Only a migration reports stalls. */
};

/* Everything is copied but `ops`. */
int fetch_unit_start(struct client_env *env, const struct fetch_unit_spec *spec,
                     const struct fetch_unit_ops *ops, void *user, struct fetch_unit **ret,
                     struct err *err);
/* Ends it; no callback follows. Accepts NULL, returns NULL. */
struct fetch_unit *fetch_unit_cancel(struct fetch_unit *u);
/* The same, and the target is removed once nobody can write to it any more. */
struct fetch_unit *fetch_unit_discard(struct fetch_unit *u);
/* An empty directory that the fetcher may write to. What is there already is an error. */
int fetch_unit_make_target(const struct client_env *env, const char *path, struct err *err);
