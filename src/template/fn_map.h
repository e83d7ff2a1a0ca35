// SPDX-License-Identifier: Apache-2.0
/* Maps put together, for consul-template's functions and sprig's. */
#pragma once
#include "template/function.h"

/* Into `to`, deep. What both have stays as `to` has it, unless that is empty or `replace`. -ENOMEM,
 * -EINVAL. */
int map_merge(const struct call *c, struct any to, struct any from, bool replace);
