// SPDX-License-Identifier: Apache-2.0
/* Alone in its file, so that a test can have other drivers. */
#include "drivers/table.h"

#define ROW(NAME) &(NAME),
const struct driver *const driver_table[] = {DRIVERS(ROW) NULL};
