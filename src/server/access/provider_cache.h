// SPDX-License-Identifier: Apache-2.0
/* What providers say of themselves and their keys, kept for a few minutes: whoever signs in asks
 * nobody then, and whoever only tries cannot make the servers ask again and again. */
#pragma once
#include "base/clock.h"
#include "base/list.h"
#include "base/str.h"

struct documents {
    struct list all;
    size_t n;
};

void documents_init(struct documents *d);
void documents_free(struct documents *d);
/* NULL: ask for it. `ca`: who vouches for the server, a part of the question. Times are monotonic.
 */
const struct str *documents_find(struct documents *d, const char *url, const char *ca, nsec_t now);
/* A copy; without memory there is none. */
void documents_keep(struct documents *d, const char *url, const char *ca, struct str text,
                    nsec_t now);
/* It may be outdated. False: it is not there, or so new that asking again would change nothing. */
bool documents_forget(struct documents *d, const char *url, const char *ca, nsec_t now);
