// SPDX-License-Identifier: Apache-2.0
#pragma once
#include "drivers/driver.h"

/* Implements `warn` of struct driver. */
int docker_warn(const struct task *t, const void *config, struct arena *a, struct strs *ret);
