// SPDX-License-Identifier: Apache-2.0
/* Helpers shared by the files that implement the template functions of the sprig library
 * (sprig_*). */
#pragma once
#include "template/functions/text.h"

/* Converts any value to a string, like sprig's strval(). Returns 0 or a negative errno. */
int sprig_text(const struct call *c, struct any v, struct str *ret);
/* Converts a list to a []string, dropping nils. Any other value is treated as a list of one.
 * Returns 0 or a negative errno. */
int sprig_texts(const struct call *c, struct any v, struct any *ret);
/* Charges a step for each value nested in `v`. Call this before a deep comparison, because a small
 * value can refer to another many times. Returns 0 or -EINVAL. */
int sprig_charge_value(const struct call *c, struct any v);
/* Returns whether the value is nil, 0, false, "" or an empty list or map. A struct is never
 * empty. */
bool sprig_is_empty(struct any v);
/* Fails the call for an argument that is not a list, with a message such as "Cannot push on type
 * int". */
int sprig_list_error(const struct call *c, const char *verb, struct any v);
