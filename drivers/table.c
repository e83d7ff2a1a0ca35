// SPDX-License-Identifier: Apache-2.0
/* The table has a file of its own so that a test can link other drivers. */
#include "drivers/table.h"

#define ROW(NAME) &(NAME),
const struct driver *const driver_table[] = {DRIVERS(ROW) NULL};
