// SPDX-License-Identifier: Apache-2.0
/* Reads the operator's CNI configuration directory: the files *.conflist, *.conf and *.json. If two
 * files define the same network name, the first in alphabetical order wins. These calls block on
 * file I/O. */
#pragma once
#include "helper/cni.h"

/* Lists the network names, allocated in `a`. A missing directory gives an empty list. An invalid
 * file is skipped and described in `err`, but the call succeeds. */
int cni_dir_names(const char *dir, struct arena *a, struct strs *ret, struct err *err);
/* Gets the plugin list (cni.h) of the named network, which the caller releases. Returns -ENOENT if
 * no file defines it. */
int cni_dir_find(const char *dir, const char *name, json_t **ret, struct err *err);
