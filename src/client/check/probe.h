// SPDX-License-Identifier: Apache-2.0
/* A probe is one run of a tcp, http or grpc check, performed with libcurl. It never blocks, and
 * ends within the check's timeout. Call these functions on the thread of the curl_loop; the agent
 * does so through probe_thread.h. */
#pragma once
#include "client/check/check_rules.h"
#include "client/check/lookup_quota.h"
#include "client/check/reach.h"
#include "client/check/socket_guard.h"
#include "net/curl_loop.h"

/* The outcome of one run of a check. */
struct check_outcome {
    enum check_status status;
    int http_status;  /* 0 if there was no HTTP response. */
    int64_t code;     /* A script's exit code, or -1 if it did not exit by itself. */
    const char *text; /* The output for users, valid during the callback. */
};

struct check_probe;
typedef void (*check_done_cb)(void *user, const struct check_outcome *f);

/* The destination of a probe. `lookups` and `guard` belong to the probe thread; see lookup_quota.h
 * and socket_guard.h. */
struct check_target {
    const char *address;
    int64_t port;
    const struct check_reach *reach; /* Limits every connection, including those of redirects. */
    struct lookup_quota *lookups;
    struct socket_guard *guard;
};

/* Starts a probe, which borrows `c` and the members of `to` until it ends. `done` is called once,
 * never before this returns, and the probe is freed after it. Returns 0 or a negative errno, which
 * is -EINVAL if this is not a valid network check. */
int check_probe_start(struct curl_loop *l, const struct service_check *c,
                      const struct check_target *to, check_done_cb done, void *user,
                      struct check_probe **ret);
/* Stops and frees the probe. No callback follows. Accepts NULL and returns NULL. */
struct check_probe *check_probe_cancel(struct check_probe *p);
