// SPDX-License-Identifier: Apache-2.0
/* The directory with the owner's files: *.conflist, *.conf and *.json. Of two networks with the
 * same name the first counts, by the files' names. */
#pragma once
#include "helper/cni.h"

/* No directory is no network. A file that is of no use is left out, and told in `err`. In `a`. */
int cni_dir_names(const char *dir, struct arena *a, struct strs *ret, struct err *err);
int cni_dir_find(const char *dir, const char *name, json_t **ret, struct err *err);
