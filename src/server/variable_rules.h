// SPDX-License-Identifier: Apache-2.0
/* Validates the path, items and lock of a submitted variable before the server encrypts it. The
 * rules and error messages follow Nomad's. The functions are pure. */
#pragma once
#include "base/err.h"
#include "model/variable.h"
#include "server/apply/command.h"

/* Returns the enum variable_op for an operation name such as "cas", or -1 if it is unknown. */
int variable_op(const char *word);
/* Validates `v` for the operation. For VARIABLE_LOCK it also fills in the lock's defaults,
 * allocated in `a`, and uses `id` if the lock has no ID. Returns 0, -EINVAL with a message, or
 * -ENOMEM. */
int variable_check(struct arena *a, enum variable_op op, struct variable *v, const struct uuid *id,
                   struct err *err);
