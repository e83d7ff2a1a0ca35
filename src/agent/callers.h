// SPDX-License-Identifier: Apache-2.0
/* Whose a token is and what it allows, as servers said of it, for a while: for agents that have no
 * policies themselves. By the token's secret. Any thread. */
#pragma once
#include <pthread.h>

#include "acl/acl.h"
#include "base/clock.h"
#include "base/hash.h"
#include "base/uuid.h"

enum { CALLERS_MAX = 4096 }; /* then all are asked for again */

struct callers {
    pthread_mutex_t lock;
    struct map known; /* secret -> struct entry */
    nsec_t ttl;
};
struct caller {
    struct uuid accessor; /* zero: it is no token that has a name */
    const char *name;
    nsec_t expires;  /* wall clock; 0: it does not */
    struct acl *acl; /* NULL: nobody has asked for its rights yet */
};

void callers_init(struct callers *c, nsec_t ttl);
void callers_free(struct callers *c);
/* Copies, as far as there is memory. */
void callers_keep(struct callers *c, const char *secret, const struct caller *who);
/* A reference; NULL: not known, or no more. */
struct acl *callers_rights(struct callers *c, const char *secret);
/* The name is in `a`. False: likewise. */
bool callers_name(struct callers *c, const char *secret, struct arena *a, struct caller *ret);
