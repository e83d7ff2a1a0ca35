// SPDX-License-Identifier: Apache-2.0
/* What Vault has made for a task alone, such as a user of a database, outlives the agent that asked
 * for it: else its next start would have another one made, and tasks restarted. It lies beside the
 * task's own secrets, in memory, for root alone. */
#pragma once
#include "client/template/source.h"

struct kept_secret {
    const char *lease_id; /* NULL: it is not renewed */
    nsec_t lease, until;  /* until: wall clock; it is good for nothing then */
    int64_t token;        /* a hash of the one that it was made for, and ends with */
    struct str answer;    /* as templates have it */
};

/* In `a`; NULL: there is none that is still good. */
const struct kept_secret *kept_secret_find(struct arena *a, const struct template_watch *w,
                                           int64_t token);
/* What cannot be kept is asked for anew by the next agent. */
void kept_secret_put(const struct template_watch *w, const struct kept_secret *k);
/* The one that is kept is good for so long again. */
void kept_secret_renew(const struct template_watch *w, int64_t token, nsec_t lease);
