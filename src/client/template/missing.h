// SPDX-License-Identifier: Apache-2.0
/* Names what a template waits for as Nomad does, "Missing: kv.block(app/port)", because scripts and
 * alerts look for those words in task events. */
#pragma once
#include "base/strs.h"

/* Adds Nomad's name for a key of template/template.h. `is_secret` hides its arguments, and
 * `home` is the "@namespace.region" that the path of a variable gets if it has none. */
int missing_add(struct arena *a, struct strs *missing, const char *key, const char *home,
                bool is_secret);

/* Sorts the names, and returns the text of the event with the explanation after them. */
const char *missing_event(struct arena *a, struct strs *missing, const char *explanation);
