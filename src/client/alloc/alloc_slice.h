// SPDX-License-Identifier: Apache-2.0
/* Creates the slice in which all units of an allocation run. */
#pragma once
#include "client/alloc/alloc_runner.h"

/* Does nothing to a slice that exists, except for setting its limits. Returns as
 * units_ensure_slice(). */
int alloc_slice_ensure(struct alloc_runner *ar, bool sets_limits, units_done_cb cb, void *user,
                       struct err *err);
