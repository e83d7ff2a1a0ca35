// SPDX-License-Identifier: Apache-2.0
/* Fetches the set of units that systemd has loaded, with a blocking D-Bus call on a connection of
 * its own. Do not use this on the event loop. */
#pragma once
#include "base/err.h"

struct units_loaded;

/* Lists the units whose names match a pattern such as "nomad-*.service". The caller frees the
 * result with units_loaded_free(). */
int units_loaded_query(const char *pattern, struct units_loaded **ret, struct err *err);
struct units_loaded *units_loaded_free(struct units_loaded *l);
bool units_loaded_has(const struct units_loaded *l, const char *name);
