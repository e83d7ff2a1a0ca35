// SPDX-License-Identifier: Apache-2.0
/* This module limits how many host names the checks of one namespace look up at a time. Each lookup
 * takes a thread, which goes on after the check's timeout until the resolver gives up. Nothing
 * reports that moment, so abandoned lookups give their places back at a fixed rate. Pure. */
#pragma once
#include <stdbool.h>

#include "base/clock.h"

#define LOOKUP_QUOTA_MAX 256

struct lookup_quota {
    unsigned running;
    nsec_t abandoned_until; /* All abandoned lookups have given their places back by then. */
};

/* Returns false if there is no place for another lookup. Times are monotonic. */
bool lookup_quota_take(struct lookup_quota *q, nsec_t now);
void lookup_quota_give_back(struct lookup_quota *q, bool is_abandoned, nsec_t now);
