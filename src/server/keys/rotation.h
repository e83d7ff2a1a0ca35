// SPDX-License-Identifier: Apache-2.0
/* The leader's duty towards the root keys: makes the first one, replaces it when it is old, seals
 * variables and auth methods anew after a full rotation, a piece at a time, and forgets what nobody
 * needs. */
#pragma once
#include "server/controllers/controller.h"
#include "server/keys/keyring.h"

struct key_care {
    struct region_keys *ring;
    const char *dir;     /* of outer keys; NULL: memory alone */
    nsec_t rotate_after; /* age at which a key is replaced */
    nsec_t keep_for;     /* beyond that, one that is not used any more */
    /* So many servers have the outer key that it can only be lost with the log, and all of them
     * read entries about keys. Set by the loop. */
    _Atomic bool ready;
    _Atomic bool may_publish_rsa_only; /* All servers store that field. Set by the loop. */
    bool told;                         /* that a key does not open */
    nsec_t closed_since;               /* when that was seen first; 0: it opens */
};

extern const struct duty_rules key_care_rules; /* for a struct key_care */
