// SPDX-License-Identifier: Apache-2.0
/* Tasks with a `vault` block have a token of Vault's: before each attempt, renewed while it runs,
 * and revoked once all tasks of the allocation have ended. The record keeps it, so neither a new
 * agent nor a new attempt needs another one. */
#pragma once
#include "client/task/steps.h"

extern const struct step step_vault, step_alloc_vault;
