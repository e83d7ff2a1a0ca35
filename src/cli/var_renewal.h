// SPDX-License-Identifier: Apache-2.0
/* Renews the lock of a variable without blocking. While no renewal succeeds, further ones are sent
 * beside those that are outstanding, so that neither a slow agent nor a dead connection uses up the
 * TTL. All times are those of lease_clock(). */
#pragma once
#include "cli/var.h"
#include "cli/var_lease.h"

enum { RENEWALS_MAX = 4 };

struct renewal_request;

/* The caller sets the members up to `confirmed_at`, and zeroes the rest. */
struct renewal {
    struct cli *c;
    const struct variable *v; /* It has the lock, and no items. */
    struct lease_schedule schedule;
    nsec_t confirmed_at; /* The latest successful request was sent at this time. */
    bool is_lost;        /* The servers have said that the lock is not ours. */
    struct err err;      /* The reason for that, or the last error since the last success. */
    /* The remaining members are private. */
    nsec_t sent_at;
    bool has_lapsed; /* The TTL has passed on the servers, which still reserve the lock for us. */
    void *multi;
    struct renewal_request *requests[RENEWALS_MAX];
};

/* Sends a request if one is due, waits a short time for responses or until `fd` is readable, and
 * updates the public members. */
void renewal_step(struct renewal *r, int fd);
/* Cancels the outstanding requests, and frees all resources. */
void renewal_clear(struct renewal *r);
