// SPDX-License-Identifier: Apache-2.0
/* What a variable may be called and may hold; rules and texts are Nomad's. */
#pragma once
#include "base/err.h"
#include "model/variable.h"
#include "server/apply/command.h"

/* An enum variable_op, from the word for it in messages; -1: there is none. */
int variable_op(const char *word);
/* Completes a lock that is asked for, in `a`, whose ID is new if it has none. -EINVAL with text,
 * and -ENOMEM. */
int variable_check(struct arena *a, enum variable_op op, struct variable *v, const struct uuid *id,
                   struct err *err);
