// SPDX-License-Identifier: Apache-2.0
/* Warns of dynamic host volumes that share a name. A job can use any of them, so a database that
 * moves to another node may find other data there, or none. The functions are pure. */
#pragma once
#include "state/state.h"

/* Returns the warning for a volume that has just been added, or NULL if its name is unique in its
 * namespace or memory is short. */
const char *volume_warn_of_shared_name(const struct snap *snap, struct arena *a,
                                       const struct volume *v);
/* Adds a warning for each volume block whose only writer can change between such volumes. Returns 0
 * or -ENOMEM. */
int volume_warn_of_unsticky_writers(const struct snap *snap, struct arena *a, const struct job *j,
                                    struct strs *warnings);
