// SPDX-License-Identifier: Apache-2.0
/* Formats the task event that says what a template waits for. It uses Nomad's wording, as in
 * "Missing: kv.block(app/port)", because scripts and alerts look for that. Call missing_add() for
 * each key, then missing_event(). The functions are pure and allocate in `a`. */
#pragma once
#include "base/strs.h"

/* Appends Nomad's name for a template key (keys.h) to `missing`. `is_secret` hides its arguments.
 * `suffix` is the "@namespace.region" to add to a variable's path that has none. */
int missing_add(struct arena *a, struct strs *missing, const char *key, const char *suffix,
                bool is_secret);

/* Sorts the names, and returns the text of the event with the explanation after them. */
const char *missing_event(struct arena *a, struct strs *missing, const char *explanation);
