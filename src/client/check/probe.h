// SPDX-License-Identifier: Apache-2.0
/* One run of a check over the network: tcp, http (https) or grpc. It never blocks the loop and ends
 * within the check's timeout. */
#pragma once
#include "client/check/check_rules.h"
#include "client/check/lookup_quota.h"
#include "client/check/reach.h"
#include "client/check/socket_guard.h"
#include "net/curl_loop.h"

/* What a run found. */
struct check_finding {
    enum check_status status;
    int http_status;  /* 0: there was none */
    int64_t code;     /* of a script; -1: it did not end by itself */
    const char *text; /* for people; borrowed */
};

struct check_probe;
typedef void (*check_found_cb)(void *user, const struct check_finding *f);

struct check_target {
    const char *address;
    int64_t port;
    const struct check_reach *reach; /* It limits every connection, those of redirects too. */
    struct lookup_quota *lookups;
    struct socket_guard *guard;
};

/* The check's texts and the target's members are borrowed until the end. `found` comes once, later,
 * and then the probe is gone. -ENOMEM; -EINVAL: nobody asks such a check over the network. */
int check_probe_start(struct curl_loop *l, const struct service_check *c,
                      const struct check_target *to, check_found_cb found, void *user,
                      struct check_probe **ret);
/* Nothing is called any more. Accepts NULL; returns NULL. */
struct check_probe *check_probe_cancel(struct check_probe *p);
