// SPDX-License-Identifier: Apache-2.0
/* Finds the options of a Docker task that are accepted but have no effect, for job validation. */
#pragma once
#include "drivers/driver.h"

/* Appends a warning to `ret` for each setting of a Docker task that is accepted but will not have
 * the expected effect. `config` is the task's decoded docker_config. This is the `warn` callback of
 * struct driver, which job validation calls. Returns 0 or -ENOMEM. */
int docker_warn(const struct task *t, const void *config, struct arena *a, struct strs *ret);
