// SPDX-License-Identifier: Apache-2.0
/* What is special to a kind of model/kinds.h. A kind without a row has none of it. */
#pragma once
#include "server/apply/fsm_parts.h"

struct object_rules {
    const char *punctuation; /* what names may hold beside letters and digits; NULL: "-_" */
    const char *fixed[3];    /* always there (state_get_named): cannot be deleted */
    bool fixed_changes;      /* but changed */
    const char *fixed_stays; /* the answer to who deletes one; NULL: the usual one */
    bool access;             /* there are none without access control */
    /* Why this object is not stored; NULL: it is. Until the next question of this thread. */
    const char *(*refusal)(const void *object);
    /* The version of log entries that says all of this object; NULL: whichever has the kind. */
    uint8_t (*version)(const void *object);
    /* Adds what the servers know better than who sends the object. -ENOMEM. */
    int (*complete)(struct arena *a, void *object);
    /* Returns whether the object may be stored in this state, and false after fsm_refuse(). */
    bool (*is_sound)(struct fsm_apply *f, const void *object);
};
extern const struct object_rules object_rules[STATE_TABLE_MAX];
