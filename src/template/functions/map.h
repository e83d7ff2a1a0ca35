// SPDX-License-Identifier: Apache-2.0
/* The deep merge of maps that consul-template's mergeMap and sprig's merge share. */
#pragma once
#include "template/function.h"

/* Merges `from` into `to` recursively and in place. For a key that both have, the value in `to`
 * stays unless it is empty or `replace` is set. Returns 0, -ENOMEM or -EINVAL. */
int map_merge(const struct call *c, struct any to, struct any from, bool replace);
